// All that the page shows, as one immutable value, and the reader's actions as functions that return the next value.
//
// Reading a text builds the next state from `INITIAL` and the current pastes, and never from the form or the table. So a
// result cannot be about the hosts of an example or of a forgotten paste, and a new field is reset without further code.

/** @import { Ask, Deployment, RealNames, Report } from "./types.js" */
/** @import { Pasted } from "./paste.js" */
import { PRESETS } from "./deployment.js";
import { withKind } from "./edits.js";
import { addPaste } from "./paste-history.js";
import { cleanWithinLimit } from "./paste.js";
import { withChangesMarked } from "./sources.js";

/**
 * @typedef {object} State
 * @property {string} text The content of the text area.
 * @property {string} readText The text that was last read, whether or not it was accepted.
 * @property {boolean} isEditing The text is the latest paste, or the reader has made it by editing that paste.
 * @property {string[][]} pastes The files of each current paste, the latest first.
 * @property {boolean} hasForgotten The last text did not fit the earlier pastes, so it has replaced them.
 * @property {Pasted | Error | null} reading What the last read has made of the pastes.
 * @property {Deployment | null} deployment The content of the form. There is none after an error.
 * @property {RealNames} names
 * @property {string} presetName Empty unless the deployment is a preset.
 * @property {Report[]} reports The last one is shown. Each is compared with the one before it.
 * @property {boolean} isOwn The reader has pasted or edited something since the last choice of a preset or a mode.
 * @property {State | null} saved The reader's work before such a choice. In a closed list, an arrow key chooses each
 * option that it passes, so the way back must restore the work.
 */

const FIRST_PRESET = "sentinel-two-zones";

/** @type {State} The state of a fresh page, and after “Start over”. */
export const INITIAL = {
    text: "",
    readText: "",
    isEditing: false,
    pastes: [],
    hasForgotten: false,
    reading: null,
    deployment: PRESETS[FIRST_PRESET].deployment,
    names: { addresses: new Map(), zoneNames: new Map(), masterName: null },
    presetName: FIRST_PRESET,
    reports: [],
    isOwn: false,
    saved: null,
};

/** True if the text area has a text that the rest of the state is not about. */
export const isUnread = (/** @type {State} */ { text, readText }) => text.trim() !== "" && text.trim() !== readText.trim();

/** The deployment that a test would play, or `null` if a text has to be read first. */
export const testable = (/** @type {State} */ state) => isUnread(state) ? null : state.deployment;

/**
 * @param {State} state
 * @param {string} text
 * @param {boolean} isReplacement The reader has overwritten the whole text, instead of editing it.
 * @returns {State}
 */
export function withText(state, text, isReplacement) {
    // A table goes with the text that it is about. The pastes stay, because the reader may be making room for the next one.
    const isEmptied = text.trim() === "" && state.readText.trim() !== "";
    return { ...state, text, isEditing: state.isEditing && !isReplacement, reports: isEmptied ? [] : state.reports };
}

/**
 * Reads the text area. The parameter names the only fields that the next state depends on.
 * @param {Ask} ask
 * @param {Pick<State, "text" | "isEditing" | "pastes">} state
 * @returns {Promise<State>}
 */
export async function withTextRead(ask, { text, isEditing, pastes }) {
    const blank = { ...INITIAL, text, readText: text, pastes, deployment: null, presetName: "", isOwn: true };
    let cleaned;
    try {
        cleaned = cleanWithinLimit(text);
    } catch (error) {
        return { ...blank, reading: /** @type {Error} */ (error) };
    }
    const added = await addPaste(ask, pastes, cleaned.files, isEditing);
    const next = { ...blank, ...added, text: cleaned.shown, readText: cleaned.shown, isEditing: added.pastes[0] === cleaned.files };
    if (added.reading instanceof Error) return next;
    const { deployment, addresses, zoneNames, masterName } = added.reading;
    return { ...next, deployment, names: { addresses, zoneNames, masterName } };
}

/**
 * Puts a deployment into the form. The reports stay, so that the next test is compared with them.
 * @type {(state: State, deployment: Deployment) => State}
 */
function withDeployment(state, deployment) {
    // A new host may get the name of a removed one, but must not get its address.
    const addresses = [...state.names.addresses].filter(([name]) => deployment.hosts.some(host => host.name === name));
    return { ...state, deployment, names: { ...state.names, addresses: new Map(addresses) }, presetName: "", isOwn: true };
}

/**
 * Changes the deployment in the form, and marks what has changed as set by the reader.
 * @type {(state: State, edit: (deployment: Deployment) => Deployment) => State}
 */
export function withEdit(state, edit) {
    return state.deployment ? withDeployment(state, withChangesMarked(state.deployment, edit(state.deployment))) : state;
}

/** The reader's work, which a choice of a preset or a mode sets aside. */
const workOf = (/** @type {State} */ state) => state.isOwn || isUnread(state) ? { ...state, saved: null } : state.saved;

/**
 * The empty name stands for “Your own”.
 * @type {(state: State, name: string) => State}
 */
export function withPreset(state, name) {
    if (!name) return state.saved ?? { ...state, presetName: "" };
    return { ...INITIAL, deployment: PRESETS[name].deployment, presetName: name, saved: workOf(state) };
}

/** @type {(state: State, kind: Deployment["kind"]) => State} */
export function withMode(state, kind) {
    const before = state.deployment;
    if (!before) return state;
    const saved = workOf(state);
    if (saved?.deployment?.kind === kind) return saved;
    const after = withKind(before, kind);
    // A cluster shares no nodes with the other modes, so the pastes do not describe the new hosts.
    const hasOtherNodes = before.hosts.length > 0 && (kind === "cluster") !== (before.kind === "cluster");
    if (hasOtherNodes) return { ...INITIAL, deployment: { ...after, sources: { kind: "set" } }, presetName: "", saved };
    return { ...withEdit(state, () => after), isOwn: false, saved };
}

/**
 * A new report of a deployment that has not changed replaces the last one.
 * @type {(state: State) => State}
 */
export function withoutCurrentReport(state) {
    return state.reports.at(-1)?.deployment === state.deployment ? { ...state, reports: state.reports.slice(0, -1) } : state;
}

/** @type {(state: State, report: Report) => State} */
export const withReport = (state, report) => ({ ...state, reports: [...state.reports, report] });

/**
 * Returns to the report before the last one, and to its deployment.
 * @type {(state: State) => State}
 */
export function withLastChangeUndone(state) {
    const reports = state.reports.slice(0, -1);
    return withDeployment({ ...state, reports }, reports[reports.length - 1].deployment);
}
