// The buttons for the chosen host: what a reader can do to it in its present state.

import { list } from "./acts.js";
import { make } from "./dom.js";
import { t, tParts } from "./language.js";

const EVERYBODY = t("all other hosts");
/** Messages on a slow link take up to so long. */
const SLOW = 800;
const CLOCK = 30_000;

export class Hands {
    constructor(player) {
        this.player = player;
        const { hosts, names } = player.run;
        const changed = () => player.view.show();
        const options = names => names.map(name => make("option", {}, name));
        this.who = make("select", { "aria-label": t("Host"), onchange: () => player.view.choose(this.host) }, options(names));
        this.who.value = (hosts.find(host => host.kind === "node") ?? hosts[0]).name;
        /** The host that the reader has picked, if any. The picture does not mark the default. */
        this.picked = null;
        this.whom = make("select", { onchange: changed }, options([EVERYBODY, ...names]));
        [this.simple, this.links, this.others] = [0, 1, 2].map(() => make("span", { class: "play-row" }));
        /** The host and the most common actions. */
        this.root = make("div", { class: "play-row play-hands" }, this.who, this.simple);
        /** Faults that few readers need. */
        this.more = make("div", { class: "play-more" }, make("div", { class: "play-row" }, make("label", {}, tParts("The link to {host}", { host: this.whom })), this.links), this.others);
    }

    get host() {
        return this.who.value;
    }

    show() {
        const { run, at, past } = this.player;
        const { host } = this;
        const { up = true, paused = false } = run.host(host, at) ?? {};
        const broken = run.broken(at);
        const side = this.side(host);
        const key = JSON.stringify([host, side, this.whom.value, up, paused, [...broken], past.length > 0]);
        if (key === this.shown) return;
        this.shown = key;

        const isClient = run.hosts.find(({ name }) => name === host).kind === "client";
        const everybody = run.names.filter(name => name !== host);
        const others = this.whom.value === EVERYBODY ? everybody : everybody.filter(name => name === this.whom.value);
        const is = (what, others) => others.some(other => [`${host} ${other}`, `${other} ${host}`].some(pair => what(broken.get(pair))));
        const isCut = way => way === "cut";
        const isIntact = way => !isCut(way);
        const cut = { do: "cut", from: [host], to: [], oneWay: false };
        const heal = { do: "heal", from: [host], to: [], oneWay: false };
        const to = others.length === everybody.length ? [] : others;
        const partners = side.filter(name => name !== host);
        const outside = run.names.filter(name => !side.includes(name));
        const isSplit = is(isCut, partners);
        const canCutSide = partners.length > 0 && outside.length > 0 && (isSplit || is(isIntact, outside));
        const rejoin = isSplit ? [{ ...heal, to: partners }] : [];

        this.put(this.simple, [
            isClient && [t("Write once"), { do: "write", client: host }],
            !isClient && (up ? [t("Kill" /* A button: kill the chosen host. */), { do: "kill", host }] : [t("Start again" /* A button: restart the chosen host. */), { do: "restart", host }]),
            !isClient && up && (paused ? [t("Unfreeze"), { do: "resume", host }] : [t("Freeze"), { do: "pause", host }]),
            // A client whose node is cut off is offered only the cut that takes it to that node's side.
            is(isIntact, everybody) && !(isClient && isSplit) && [t("Cut off" /* A button: cut the chosen host off from all others. */), cut],
            is(isCut, everybody) && [t("Reconnect"), heal],
            canCutSide && [t("Cut off with {hosts}" /* A button: cut the chosen host and these hosts off together. */, { hosts: list(partners) }), ...rejoin, { ...cut, from: side }],
            broken.size > 0 && [t("Repair all links"), { do: "heal-all" }],
            past.length > 0 && [t("Undo")],
        ]);
        this.put(this.links, others.length ? [
            is(isIntact, others) && [t("Cut" /* A button: cut a link. */), { ...cut, to }],
            is(isCut, others) && [t("Repair" /* A button: repair a link. */), { ...heal, to }],
            [t("Cut one way"), { ...cut, to, oneWay: true }],
            is(Number, others) ? [t("Fast again" /* A button: make a slow link fast. */), { do: "fast", from: [host], to }] : [t("Slow" /* A button: make a link slow. */), { do: "slow", from: [host], to, ms: SLOW }],
        ] : []);
        this.put(this.others, isClient ? [
            [t("Write 10 times a second"), { do: "load", client: host, every: 100 }],
            [t("Stop writing"), { do: "load", client: host, every: 0 }],
        ] : [
            [t("Clock 30 s ahead"), { do: "jump", host, ms: CLOCK }],
            [t("Clock 30 s back"), { do: "jump", host, ms: -CLOCK }],
            [t("Fill the disk"), { do: "fill-disk", host }],
            [t("Free the disk"), { do: "free-disk", host }],
        ]);
    }

    /** A node and the clients whose last write it has acknowledged. `host` is the node, or one of these clients. */
    side(host) {
        const { run, at } = this.player;
        // A cluster client may use another node for each write, and a button that is replaced during a click loses that click.
        const clients = run.hosts.filter(({ kind, client }) => kind === "client" && !client?.startsWith("cluster")).map(({ name }) => name);
        const nodeOf = name => run.writes.findLast(write => write.client === name && write.outcome === "acknowledged" && write.answered <= at)?.node;
        const node = clients.includes(host) && nodeOf(host) || host;
        return [node, ...clients.filter(name => nodeOf(name) === node)];
    }

    /** Puts buttons in the place of others. Where one had the keyboard's focus, the one in its place gets it. */
    put(row, wanted) {
        const focused = [...row.children].indexOf(document.activeElement);
        const buttons = wanted.filter(Boolean).map(([label, ...acts]) => {
            const onclick = () => acts.length ? this.player.act(...acts) : this.player.undo();
            return make("button", { type: "button", onclick }, label);
        });
        row.replaceChildren(...buttons);
        if (focused >= 0) (buttons[focused] ?? buttons.at(-1) ?? this.who).focus();
    }
}
