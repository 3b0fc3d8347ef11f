// The text area for pasted files, and what was understood of them.

/** @import { Ask, Deployment } from "./types.js" */
/** @import { Note, Pasted } from "./paste.js" */
import { bringIntoView, button, make, withCode } from "../dom.js";
import { t } from "../language.js";
import { PasteHistory } from "./paste-history.js";
import { sentence } from "./paste-warnings.js";
import { Refusal, cleanWithinLimit } from "./paste.js";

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
        ...addresses ? [paragraph(zones)] : [],
    ];
}

/** @type {(error: Error, pastes: number) => HTMLElement[]} */
function refusal(error, pastes) {
    const kept = pastes > 1
        ? t("This text and the earlier ones are kept, and your next paste adds to them. To read another deployment, press “Start over” first.")
        : t("This text is kept, and your next paste adds to it.");
    const isKept = error instanceof Refusal && error.isIncomplete;
    return [paragraph(error.message, { class: "deployment-error" }), ...isKept ? [paragraph(kept)] : []];
}

/**
 * @typedef {object} PasteView
 * @property {HTMLElement} root
 * @property {() => boolean} isUnread The text area has a text that the deployment does not come from.
 * @property {() => Promise<boolean>} read Resolves to true if the text was accepted.
 * @property {() => void} showStatus Scrolls to the result of the last read.
 * @property {() => void} forget Drops the earlier pastes, and empties the text area.
 * @property {() => () => void} save Returns a function that brings back the present text and pastes.
 */

/**
 * @param {Ask} ask
 * @param {() => Deployment} current
 * @param {(pasted: Pasted) => void} onRead
 * @param {() => void} onInput The reader has changed the text.
 * @returns {PasteView}
 */
export function pasteView(ask, current, onRead, onInput) {
    const history = new PasteHistory(ask);
    /** @type {"unchanged" | "edited" | "replaced"} What the reader has done with the text that was last accepted. */
    let change = "replaced";
    /** The text that the deployment comes from. One that is only kept for the next paste does not count. */
    let accepted = "";
    /** Counts the reads and restarts, so that a late answer does not overwrite what came after it. */
    let turn = 0;
    const onbeforeinput = () => {
        const isAllSelected = area.selectionEnd - area.selectionStart >= area.value.trim().length;
        change = isAllSelected || change === "replaced" ? "replaced" : "edited";
    };
    // Without these attributes, a browser may store the text for its history, or send it to a spelling service.
    const area = make("textarea", { rows: 7, wrap: "off", autocomplete: "off", autocapitalize: "off", spellcheck: "false", class: "play-copied", onbeforeinput, oninput: onInput });
    const status = make("div", { role: "status" });
    const read = async () => {
        const own = ++turn;
        try {
            const { shown, files } = cleanWithinLimit(area.value);
            area.value = shown;
            const pasted = await history.read(files, current(), change === "edited");
            if (own !== turn) return false;
            [accepted, change] = [shown, "unchanged"];
            onRead(pasted);
            status.replaceChildren(...summary(pasted, history.pastes.length));
            return true;
        } catch (error) {
            if (own !== turn) return false;
            if (error instanceof Refusal && error.isIncomplete) change = "unchanged";
            status.replaceChildren(...refusal(/** @type {Error} */ (error), history.pastes.length));
            return false;
        }
    };
    const forget = () => {
        turn++;
        history.forget();
        [area.value, accepted, change] = ["", "", "replaced"];
        status.replaceChildren();
    };
    const save = () => {
        const [{ pastes, last }, saved] = [history, { text: area.value, accepted, change, status: [...status.children] }];
        return () => {
            Object.assign(history, { pastes, last });
            [area.value, accepted, change] = [saved.text, saved.accepted, saved.change];
            status.replaceChildren(...saved.status);
        };
    };
    const startAgain = () => {
        forget();
        onInput();
        status.replaceChildren(paragraph(t("The earlier pastes are forgotten. The next one starts a new deployment.")));
        area.focus();
    };
    const help = t("Paste the output of `CLUSTER NODES`, `INFO`, `SENTINEL MASTER`, `REPLICAS` and `SENTINELS`, `CONFIG GET` or `kubectl get pods -o wide`, or a `sentinel.conf` or `redis.conf`. Each paste adds to the earlier ones. Passwords are removed when the text is read.");
    const root = make(
        "details",
        { class: "deployment-paste" },
        make("summary", {}, t("Or paste your configuration")),
        make("label", {}, withCode(help), area),
        make("div", { class: "play-row" }, button(t("Read the text"), read), button(t("Start over"), startAgain)),
        status,
    );
    const isUnread = () => area.value.trim() !== "" && area.value.trim() !== accepted.trim();
    const showStatus = () => {
        root.setAttribute("open", "");
        bringIntoView(status);
    };
    return { root, isUnread, read, showStatus, forget, save };
}
