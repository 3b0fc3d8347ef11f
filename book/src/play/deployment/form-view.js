// The form that describes a deployment.

/** @import { Deployment, Host, RealNames } from "./types.js" */
/** @import { Source } from "./sources.js" */
import { make } from "../dom.js";
import { t, tParts } from "../language.js";
import { DEFAULTS, MAX_HOSTS, ownSettings, persistenceOf, promotionSetting, settingsOf, withRole, zonesOf } from "./deployment.js";
import { freeZone, withCorrectedZone, withDown, withHost, withOwnSettings, withReplica, withSettings, withoutHost } from "./edits.js";
import { unplacedHosts, withZonesConfirmed } from "./guesses.js";
import { hostSource, persistenceSource, sourceOf } from "./sources.js";
import { CLIENT_KINDS, KINDS, PERSISTENCE, SOURCES, roleName, zoneName } from "./words.js";

const CLIENTS = { replication: ["fixed"], sentinel: ["sentinel", "fixed"], cluster: ["cluster", "cluster-no-refresh"] };

/** @type {Record<string, string[]>} */
const CHOICES = {
    appendonly: ["no", "yes"],
    appendfsync: ["everysec", "always", "no"],
    "cluster-require-full-coverage": ["yes", "no"],
    "cluster-replica-no-failover": ["no", "yes"],
    "replica-priority": ["0", "1", "10", "50", "100", "200"],
};

/**
 * The directives behind each choice of a node's persistence. With the first, the node follows the common settings.
 * @type {Record<string, Record<string, string | null>>}
 */
const OWN_PERSISTENCE = {
    "": { appendonly: null, save: null },
    none: { appendonly: "no", save: "" },
    snapshots: { appendonly: "no", save: DEFAULTS.replication.save },
    aof: { appendonly: "yes", save: null },
};

/** Says whether the value beside it was read, set or assumed. */
const mark = (/** @type {Source} */ source) => make("small", { class: `deployment-source ${source}` }, SOURCES[source]);

/** A value from a paste is offered too, even if the list lacks it. */
const choicesOf = (/** @type {string} */ name, /** @type {string} */ value) => [...new Set([...CHOICES[name], value])].map(choice => [choice, choice]);

/**
 * @param {object} attributes
 * @param {(string | number)[][]} options Each is a value and its label.
 * @param {string | number} chosen
 * @param {(value: string) => void} onChoose
 * @returns {HTMLSelectElement}
 */
export function select(attributes, options, chosen, onChoose) {
    const items = options.map(([value, label]) => make("option", { value, selected: value === chosen }, label));
    const element = make("select", { ...attributes, onchange: () => onChoose(element.value) }, items);
    return element;
}

export class FormView {
    /** True during an edit that comes from a text field. Building the form again would move that field's caret. */
    isTyping = false;

    /**
     * @param {(edit: (deployment: Deployment) => Deployment) => void} onEdit
     * @param {(kind: Deployment["kind"]) => void} onMode
     */
    constructor(onEdit, onMode) {
        this.onEdit = onEdit;
        this.onMode = onMode;
        /** @type {HTMLElement} */
        this.root = make("div", { class: "deployment-form" });
    }

    /**
     * Builds the form again. The control with the same `name` keeps the keyboard's focus, or else its neighbour gets it.
     * @param {Deployment} deployment
     * @param {RealNames} names
     */
    show(deployment, names) {
        if (this.isTyping) return;
        const before = this.controls();
        const focused = before.findIndex(control => control === document.activeElement);
        const last = Math.max(...zonesOf(deployment.hosts), ...deployment.clientZones);
        const zones = Array.from({ length: Math.min(last + 1, MAX_HOSTS + 1) }, (_, index) => index + 1);
        this.root.replaceChildren(this.hosts(deployment, names, zones), this.clients(deployment, zones), this.settings(deployment));
        const after = new Map(this.controls().map(control => [control.name, control]));
        const remaining = before.slice(0, focused + 1).map(({ name }) => after.get(name)).filter(Boolean);
        remaining.at(-1)?.focus();
    }

    controls() {
        return /** @type {HTMLInputElement[]} */ ([...this.root.querySelectorAll("[name]:enabled")]);
    }

    /** @type {(attributes: object, label: string, edit: (deployment: Deployment) => Deployment) => HTMLElement} */
    button(attributes, label, edit) {
        return make("button", { type: "button", ...attributes, onclick: () => this.onEdit(edit) }, label);
    }

    /** @type {(deployment: Deployment, host: Host, names: RealNames, zones: number[]) => HTMLElement} */
    host(deployment, host, { addresses, zoneNames }, zones) {
        const { name, role } = host;
        const address = addresses.has(name) ? [addresses.get(name) || t("address unknown")] : [];
        const zoneOptions = zones.map(zone => [zone, [zoneName(zone), zoneNames.get(zone)].filter(Boolean).join(": ")]);
        const move = (/** @type {string} */ zone) => this.onEdit(now => withCorrectedZone(now, host, Number(zone)));
        const zone = select({ name: `zone ${name}`, "aria-label": t("Zone of {name}", host) }, zoneOptions, host.zone, move);
        const isLastMaster = role === "master" && withRole(deployment, "master").length === 1;
        const removal = { name: `remove ${name}`, "aria-label": t("Remove {name}", host), disabled: isLastMaster };
        const onchange = () => this.onEdit(now => withDown(now, host, !host.down));
        const down = make("input", { type: "checkbox", name: `down ${name}`, "aria-label": t("{name} is already down", host), checked: host.down, onchange });
        return make(
            "li",
            {},
            make("span", {}, make("b", {}, name), " ", roleName(host), " ", mark(sourceOf(deployment, name)), make("small", {}, [...address, ...host.config ?? []].join(", "))),
            this.button(removal, "×", now => withoutHost(now, host)),
            make(
                "div",
                {},
                make("span", {}, zone, mark(sourceOf(deployment, `${name} zone`))),
                role === "sentinel" ? null : [this.persistence(deployment, host), this.promotion(deployment, host)],
                role === "master" ? null : make("label", {}, down, t("already down")),
            ),
        );
    }

    /** @type {(deployment: Deployment, node: Host) => HTMLElement} */
    persistence(deployment, node) {
        const own = ownSettings(node);
        const options = [["", t("common persistence" /* A node follows the settings of all nodes. */)], ...Object.entries(PERSISTENCE)];
        const chosen = "appendonly" in own || "save" in own ? persistenceOf(deployment, node) : "";
        const set = (/** @type {string} */ value) => this.onEdit(now => withOwnSettings(now, node, OWN_PERSISTENCE[value]));
        const control = select({ name: `persistence ${node.name}`, "aria-label": t("Persistence of {name}", node) }, options, chosen, set);
        return make("span", {}, control, mark(persistenceSource(deployment, node)));
    }

    /**
     * A master has this setting too, because a failover makes it a replica.
     * @type {(deployment: Deployment, node: Host) => HTMLElement}
     */
    promotion(deployment, node) {
        const { name, never } = promotionSetting(deployment);
        const value = settingsOf(deployment, node)[name];
        const describe = (/** @type {string} */ choice) => {
            if (deployment.kind !== "cluster") return t("priority {choice}", { choice });
            return choice === never ? t("never takes over") : t("may take over");
        };
        const options = choicesOf(name, value).map(([choice]) => [choice, describe(choice)]);
        const set = (/** @type {string} */ choice) => this.onEdit(now => withOwnSettings(now, node, { [name]: choice }));
        const control = select({ name: `${name} ${node.name}`, "aria-label": t("{setting} of {name}", { setting: name, name: node.name }) }, options, value, set);
        return make("span", {}, control, mark(hostSource(deployment, node, name)));
    }

    /** @type {(deployment: Deployment, names: RealNames, zones: number[]) => HTMLElement} */
    hosts(deployment, names, zones) {
        const { kind, hosts } = deployment;
        const masters = withRole(deployment, "master");
        const disabled = hosts.length >= MAX_HOSTS;
        const addReplica = (/** @type {Host} */ master) =>
            this.button({ name: `replica ${master.name}`, disabled }, t("+ replica of {name}", master), now => withReplica(now, master));
        const add = (/** @type {Host["role"]} */ role, /** @type {string} */ label) =>
            this.button({ name: role, disabled }, label, now => withHost(now, { role, zone: freeZone(now) }));
        const chooseKind = (/** @type {string} */ value) => this.onMode(/** @type {Deployment["kind"]} */ (value));
        return make(
            "fieldset",
            {},
            make("legend", {}, t("Hosts")),
            make("label", {}, tParts("Mode {choice}", { choice: select({ name: "kind" }, Object.entries(KINDS), kind, chooseKind) }), mark(sourceOf(deployment, "kind"))),
            make("ul", { class: "deployment-hosts" }, hosts.map(host => this.host(deployment, host, names, zones))),
            make(
                "div",
                { class: "play-row" },
                masters.map(addReplica),
                kind === "cluster" || !masters.length ? add("master", t("+ master")) : null,
                kind === "sentinel" && masters.length ? add("sentinel", t("+ sentinel")) : null,
                unplacedHosts(deployment).length ? this.button({ name: "confirm" }, t("Confirm the zones"), withZonesConfirmed) : null,
            ),
        );
    }

    /** @type {(deployment: Deployment, zones: number[]) => HTMLElement} */
    clients(deployment, zones) {
        const { kind, clientZones, settings } = deployment;
        const box = (/** @type {number} */ zone) => {
            const checked = clientZones.includes(zone);
            const toggled = zones.filter(other => other === zone ? !checked : clientZones.includes(other));
            const onchange = () => this.onEdit(now => ({ ...now, clientZones: toggled }));
            return make("label", {}, make("input", { type: "checkbox", name: `clients ${zone}`, checked, onchange }), zoneName(zone));
        };
        const options = CLIENTS[kind].map(value => [value, CLIENT_KINDS[value]]);
        const choice = select({ name: "clients" }, options, settings.clients, clients => this.onEdit(now => withSettings(now, { clients })));
        return make(
            "fieldset",
            {},
            make("legend", {}, t("Clients")),
            make("div", { class: "play-row" }, zones.map(box), mark(sourceOf(deployment, "clientZones"))),
            make("label", {}, tParts("The clients {choice}", { choice }), mark(sourceOf(deployment, "clients"))),
        );
    }

    /** @type {(deployment: Deployment) => HTMLElement} */
    settings(deployment) {
        const { kind, settings } = deployment;
        /** @type {(key: string, title: (Node | string | null)[], value: string, edit: (now: Deployment, value: string) => Deployment) => HTMLElement} */
        const field = (key, title, value, edit) => {
            const source = mark(sourceOf(deployment, key));
            const set = (/** @type {string} */ value) => {
                source.replaceWith(mark("set"));
                this.isTyping = !CHOICES[key];
                this.onEdit(now => edit(now, value.trim()));
                this.isTyping = false;
            };
            const text = { name: key, value, maxlength: 100, autocomplete: "off", spellcheck: "false", oninput: () => set(control.value) };
            const control = CHOICES[key] ? select({ name: key }, choicesOf(key, value), value, set) : make("input", text);
            return make("label", {}, make("span", {}, title), source, control);
        };
        const directive = (/** @type {[string, string]} */ [name, value]) => {
            // The quorum has no default in Redis.
            const standard = name === "quorum" ? undefined : DEFAULTS[kind][name];
            const hint = standard && standard !== value ? make("small", {}, t("default: {standard}", { standard })) : null;
            return field(name, [make("code", {}, name), hint], value, (now, value) => withSettings(now, { [name]: value }));
        };
        const seconds = (/** @type {"restartDelay" | "rolloutTime"} */ key, /** @type {string} */ title) =>
            field(key, [title], String(deployment[key]), (now, value) => ({ ...now, [key]: Number(value) }));
        return make(
            "fieldset",
            { class: "deployment-settings" },
            make("legend", {}, t("Settings")),
            Object.entries(settings).filter(([name]) => name !== "clients").map(directive),
            seconds("restartDelay", t("Seconds until a crashed node restarts")),
            seconds("rolloutTime", t("Seconds for which a rollout stops each host")),
        );
    }
}
