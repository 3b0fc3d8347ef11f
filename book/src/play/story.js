// The log of a scene: what the reader did, and what happened then. One line for each.

import { matches, words } from "./acts.js";
import { t } from "./language.js";

const AT_ONCE = 300;
/** These moments are never merged, because each candidate and each voter matters. */
const ELECTION = ["election-started", "vote-refused"];
/** In a second run things go well. The reader sees them go well for so long before the time stops. */
const AFTERWARDS = 3400;

/** Is it this moment? Authors write `cluster-down`, or `cluster-down A` if it must be A's. */
export function is({ name, host }, wanted) {
    const [wantedName, wantedHost = host] = wanted.split(" ");
    return name === wantedName && host === wantedHost;
}

/** When a run answers the scene's question or gives the result of its second run: `{at, isSecond}`, or `null` if it does not. */
export function settlement(run, block) {
    const isSecond = Boolean(block.again) && run.plan.settings[block.again.setting] === block.again.value;
    const { settled, times = 1 } = isSecond ? block.again : block;
    const moment = settled && run.moments.filter(moment => is(moment, settled))[times - 1];
    return moment ? { at: moment.at + (isSecond ? AFTERWARDS : 0), isSecond } : null;
}

/**
 * One line for each act of the reader. The acts of a button share one line if the scene has words for that button.
 * @param {{at: number}[]} acts
 * @param {{steps?: {acts: object[]}[], words: Record<string, string>}} block
 */
function actLines(acts, block) {
    const lines = acts.map(act => ({ at: act.at, kind: "act", text: words(act) }));
    let next = 0;
    for (const [index, step] of (block.steps ?? []).entries()) {
        const isPressed = ({ at }, start) => start >= next && step.acts.every((act, offset) => matches(acts[start + offset] ?? {}, { ...act, at }));
        const first = acts.findIndex(isPressed);
        if (first < 0) break;
        next = first + step.acts.length;
        const text = block.words[`button-${index + 1}`];
        if (text) lines.slice(first, next).forEach((line, offset) => { line.text = offset ? "" : text; });
    }
    return lines;
}

/** The lines of a run: `{at, kind, text}`. `kind` is `act`, `moment` or `message`. */
export function story(run, block) {
    // Acts at time 0 belong to the scene, not to the reader.
    const lines = actLines(run.plan.acts.filter(act => act.at > 0), block);
    const last = new Map();
    for (const moment of run.moments) {
        const { at, name, text } = moment;
        // If the same happens to several hosts at once, one line is enough.
        if (ELECTION.includes(name) || at - (last.get(name) ?? -Infinity) > AT_ONCE) {
            lines.push({ at, kind: "moment", moment, text: block.words?.[name] ?? text });
        }
        last.set(name, at);
    }
    for (const { act, lost } of run.typed.filter(write => write.lost !== null)) {
        const text = t("The write `{command}` is lost: it was acknowledged, but no node has it now.", run.plan.acts[act]);
        lines.push({ at: lost, kind: "moment", text });
    }
    lines.push(...run.highlights.map(({ at, text }) => ({ at, kind: "message", text })));
    // In the same millisecond, the reader's action comes before its effects.
    const order = { act: 0, moment: 1, message: 2 };
    return lines.filter(line => line.text).sort((one, other) => one.at - other.at || order[one.kind] - order[other.kind]);
}

/** A moment of a run as a reader sees it: `0:07.4`. */
export function clock(at) {
    const tenths = Math.floor(at / 100);
    return `${Math.floor(tenths / 600)}:${String(Math.floor(tenths / 10) % 60).padStart(2, "0")}.${tenths % 10}`;
}
