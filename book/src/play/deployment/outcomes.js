// The outcome of several runs, and how two outcomes compare.

/** @import { Outcome, Range, Run, Trend } from "./types.js" */
import { ALL_DATA, SINCE_SNAPSHOT } from "./runs.js";

/** Two times differ only if they are further apart than both of these, because seeds alone move them that much. */
const NOISE_MILLIS = 2000;
const NOISE_SHARE = 0.25;

/** @returns {Range} */
const range = (/** @type {number[]} */ values) => ({ min: Math.min(...values), max: Math.max(...values) });

/** @returns {Outcome} */
export function outcomeOf(/** @type {Run[]} */ runs) {
    const recovered = runs.filter(run => run.recovered);
    const most = (/** @type {keyof Run["shards"]} */ name) => Math.max(...runs.map(run => run.shards[name]));
    return {
        recovers: recovered.length === runs.length ? "yes" : recovered.length ? "sometimes" : "no",
        downtime: recovered.length ? range(recovered.map(run => run.downtime)) : null,
        loss: range(runs.map(run => run.loss)),
        shards: { all: most("all"), down: most("down"), losing: most("losing") },
    };
}

/** The kinds of loss, from the mildest to the worst. */
export const EXTENTS = /** @type {const} */ (["none", "writes", "snapshot", "all"]);

export const extentOf = (/** @type {number} */ loss) => EXTENTS[[0, SINCE_SNAPSHOT - 1, ALL_DATA - 1].filter(limit => loss > limit).length];

/** An outcome is bad if it needs an operator or loses data. One that is only slow has a cause, too, but is not bad. */
export const isBad = (/** @type {Outcome} */ { recovers, loss }) => recovers !== "yes" || loss.max > 0;

/**
 * Compares the worst cases, in order of importance. A negative number is a gain.
 * @type {(before: Outcome, after: Outcome) => {recovery: number, loss: number, shards: number, downtime: number}}
 */
export function differences(before, after) {
    const rank = (/** @type {Outcome} */ { recovers }) => ["yes", "sometimes", "no"].indexOf(recovers);
    const bothStayDown = before.recovers !== "yes" && after.recovers !== "yes";
    return {
        recovery: rank(after) - rank(before),
        // The step between no loss and some always counts.
        loss: difference(before.loss.max, after.loss.max, before.loss.max && after.loss.max ? NOISE_MILLIS : 0),
        shards: bothStayDown ? after.shards.down / after.shards.all - before.shards.down / before.shards.all : 0,
        downtime: before.downtime && after.downtime ? difference(before.downtime.max, after.downtime.max, NOISE_MILLIS) : 0,
    };
}

/** @type {(before: number, after: number, noise: number) => number} */
function difference(before, after, noise) {
    return Math.abs(after - before) > Math.max(noise, NOISE_SHARE * Math.min(before, after)) ? after - before : 0;
}

/**
 * For recovery, downtime and loss: -1 if the column has become better, 1 if it has become worse, and otherwise 0.
 * @type {(before: Outcome, after: Outcome) => number[]}
 */
export function directionsOf(before, after) {
    const { recovery, loss, shards, downtime } = differences(before, after);
    // The downtime shows both the shards and the seconds. If they disagree, it counts as worse, so that no cost is hidden.
    const outage = Math.max(shards, downtime) > 0 ? 1 : shards || downtime || recovery;
    return [recovery, outage, loss].map(Math.sign);
}

/** @type {(before: Outcome, after: Outcome) => Trend} */
export function trendOf(before, after) {
    const all = Object.values(differences(before, after));
    const [gains, loses] = [all.some(change => change < 0), all.some(change => change > 0)];
    if (gains) return loses ? "mixed" : "better";
    return loses ? "worse" : "same";
}

/**
 * True if the most important column that has changed has improved.
 * @type {(before: Outcome, after: Outcome) => boolean}
 */
export const helps = (before, after) => (Object.values(differences(before, after)).find(Boolean) ?? 0) < 0;

/**
 * True if a change improves what is wrong with an outcome. One that only saves data does not cure an outage.
 * @type {(before: Outcome, after: Outcome) => boolean}
 */
export const cures = (before, after) => before.recovers === "yes" ? helps(before, after) : differences(before, after).recovery < 0;

/**
 * Sorts the worst outcome first. Lost data cannot be repaired, so a large loss ranks above an outage that an operator
 * can end. The loss of a few seconds of writes ranks below it.
 * @type {(one: Outcome, other: Outcome) => number}
 */
export function bySeverity(one, other) {
    const severity = (/** @type {Outcome} */ { recovers, downtime, loss, shards }) =>
        [loss.max >= SINCE_SNAPSHOT ? loss.max : 0, recovers === "yes" ? 0 : 1 + shards.down, loss.max, loss.max ? 0 : downtime?.max ?? 0];
    const [first, second] = [severity(one), severity(other)];
    return second.map((value, index) => value - first[index]).find(Boolean) ?? 0;
}
