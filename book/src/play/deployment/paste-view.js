// The text area for pasted files, and what was understood of them.

/** @import { Note, Pasted } from "./paste.js" */
/** @import { State } from "./state.js" */
import { bringIntoView, button, make, withCode } from "../dom.js";
import { sentences, t } from "../language.js";
import { isUsable } from "./paste-history.js";
import { sentence } from "./paste-warnings.js";

/** A `redis.conf` has hundreds of lines, so each list names only its first entries. */
const MAX_LISTED = 12;

/** @type {Record<string, string>} */
const REASONS = {
    password: t("Removed, because it is a password"),
    "not-modelled": t("Ignored, because it is not modelled"),
    "per-host": t("Ignored, because the text does not say which node it belongs to"),
    "no-cluster": t("Ignored, because the mode is not Cluster"),
    handshake: t("Ignored, because the node is still in its handshake"),
    "no-slots": t("Ignored, because the node serves no slots"),
    dead: t("Ignored, because the node is dead and serves no slots"),
    unsupported: t("Ignored, because this format is not read"),
    unknown: t("Ignored, because it was not recognised"),
};

/** @type {(items: (string | number)[], max: number) => string} */
const abridged = (items, max) => [...items.slice(0, max), ...items.length > max ? ["…"] : []].join(", ");

/** @type {(heading: string, notes: Note[], maxNames: number) => HTMLElement[]} */
function group(heading, notes, maxNames) {
    if (!notes.length) return [];
    const names = [...new Set(notes.map(note => note.name))].filter(Boolean).map(name => `\`${name}\``);
    const lines = t("Lines: {lines}", { lines: abridged(notes.map(note => note.line), MAX_LISTED) });
    return [make("li", {}, make("b", {}, heading), " ", withCode(abridged(names, maxNames)), make("small", {}, lines))];
}

const paragraph = (/** @type {string} */ text, attributes = {}) => make("p", attributes, withCode(text));

/** @type {(pasted: Pasted, pastes: number) => HTMLElement[]} */
function summary({ understood, ignored, addresses, zoneNames, warnings }, pastes) {
    const reasons = Object.entries(REASONS).flatMap(([why, heading]) => group(heading, ignored.filter(note => note.why === why), MAX_LISTED));
    const zones = zoneNames.size
        ? t("Each zone or machine that the text names has become a zone. If several machines share a zone, correct that below.")
        : t("Each address has become a zone. If several machines share a zone, correct that below.");
    const combined = t("This result combines {count} pastes. To read another deployment, press “Start over” first.", { count: pastes });
    return [
        ...pastes > 1 ? [paragraph(combined)] : [],
        ...warnings.map(warning => paragraph(sentence(warning), { class: "deployment-warning" })),
        make("ul", {}, group(t("Understood"), understood, Infinity), reasons),
        ...addresses.size ? [paragraph(zones)] : [],
    ];
}

/** @type {(error: Error, pastes: number) => HTMLElement[]} */
function refusal(error, pastes) {
    const message = paragraph(error.message, { class: "deployment-error" });
    if (isUsable(error)) {
        const kept = pastes > 1
            ? t("This text and the earlier ones are kept, and your next paste adds to them. To read another deployment, press “Start over” first.")
            : t("This text is kept, and your next paste adds to it.");
        return [message, paragraph(kept)];
    }
    const earlier = t("Your earlier pastes are kept, and the next one adds to them. To read another deployment, press “Start over” first.");
    return pastes ? [message, paragraph(earlier)] : [message];
}

/** @type {(state: State) => HTMLElement[]} */
function statusOf({ reading, pastes, hasForgotten }) {
    if (!reading) return [];
    const forgotten = t("This text does not fit the earlier ones, so they were forgotten, and it was read alone.");
    return [
        ...hasForgotten ? [paragraph(forgotten, { class: "deployment-warning" })] : [],
        ...reading instanceof Error ? refusal(reading, pastes.length) : summary(reading, pastes.length),
    ];
}

/**
 * @typedef {object} Actions
 * @property {(text: string, isReplacement: boolean) => void} type
 * @property {() => void} read
 * @property {() => void} startOver
 */

export class PasteView {
    /** @type {State["reading"]} The reading that the status describes. */
    reading = null;
    /** @type {HTMLElement} */
    status = make("div", { role: "status" });

    constructor(/** @type {Actions} */ actions) {
        let isReplacement = false;
        const onbeforeinput = () => {
            isReplacement = this.area.selectionEnd - this.area.selectionStart >= this.area.value.trim().length;
        };
        const oninput = () => actions.type(this.area.value, isReplacement);
        const read = () => this.area.value.trim() ? actions.read() : this.area.focus();
        const startOver = () => {
            actions.startOver();
            this.status.replaceChildren(paragraph(t("The earlier pastes are forgotten. The next one starts a new deployment.")));
            this.area.focus();
        };
        // Without these attributes, a browser may store the text for its history, or send it to a spelling service.
        const privacy = { autocomplete: "off", autocapitalize: "off", spellcheck: "false" };
        /** @type {HTMLTextAreaElement} */
        this.area = make("textarea", { rows: 7, wrap: "off", ...privacy, class: "play-copied", onbeforeinput, oninput });
        const help = sentences(
            t("Paste the output of `CLUSTER NODES`, `INFO`, `SENTINEL MASTER`, `REPLICAS` and `SENTINELS`, `CONFIG GET` or `kubectl get pods -o wide`, or a `sentinel.conf` or `redis.conf`. Each paste adds to the earlier ones. Passwords are removed when the text is read."),
            t("Each paste also resets the form, so paste everything before you edit it."),
        );
        /** @type {HTMLElement} */
        this.root = make(
            "details",
            { class: "deployment-paste" },
            make("summary", {}, t("Or paste your configuration")),
            make("label", {}, withCode(help), this.area),
            make("div", { class: "play-row" }, button(t("Read the text"), read), button(t("Start over"), startOver)),
            this.status,
        );
    }

    /** Changes only what differs. Otherwise the caret would move, and a screen reader would repeat the status. */
    show(/** @type {State} */ state) {
        if (this.area.value !== state.text) this.area.value = state.text;
        if (this.reading !== state.reading) this.status.replaceChildren(...statusOf(state));
        this.reading = state.reading;
    }

    /** Scrolls to the result of the last read. */
    revealStatus() {
        this.root.setAttribute("open", "");
        bringIntoView(this.status);
    }
}
