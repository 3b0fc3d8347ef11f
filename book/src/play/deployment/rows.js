// Turns runs into rows: alike failures are folded, and compared with the table before the last change.

/** @import { Outcome, Result, Row, Run } from "./types.js" */
import { bySeverity, directionsOf, extentOf, isBad, outcomeOf, trendOf } from "./outcomes.js";
import { NOTICEABLE } from "./runs.js";
import { suspectsOf } from "./suspects.js";

const MIN_FINDINGS = 3;

/** @type {(one: Run, other: Run) => number} */
function worstFirst(one, other) {
    return Number(one.recovered) - Number(other.recovered) || other.loss - one.loss || other.downtime - one.downtime;
}

/**
 * Folds the failures of one kind and role that have the same suspects and the same verdict in each column.
 * @param {Result[]} results
 * @param {Result[]} [earlier] The results before the last change.
 * @returns {Row[]}
 */
export function rowsOf(results, earlier = []) {
    /** @type {Map<string, {result: Result, old: Run[], suspects: string[]}[]>} */
    const groups = new Map();
    for (const { failure, runs } of results) {
        const result = { failure, runs: [...runs].sort(worstFirst) };
        const old = earlier.find(other => other.failure.id === failure.id)?.runs ?? [];
        const suspects = suspectsOf(failure, result.runs[0]);
        const outcome = outcomeOf(runs);
        const subject = failure.zone ? "zone" : failure.hosts[0].role;
        const history = old.length ? [verdict(outcomeOf(old)), trendOf(outcomeOf(old), outcome), directionsOf(outcomeOf(old), outcome)] : [];
        const key = JSON.stringify([failure.kind, subject, suspects, verdict(outcome), history]);
        groups.set(key, [...groups.get(key) ?? [], { result, old, suspects }]);
    }
    return [...groups.values()].map(members => {
        const folded = members.map(member => member.result);
        const outcome = outcomeOf(folded.flatMap(result => result.runs));
        const [{ result, old, suspects }] = members;
        return {
            failures: folded.map(({ failure }) => failure),
            outcome,
            worst: folded.sort((one, other) => worstFirst(one.runs[0], other.runs[0]))[0],
            suspects,
            ...earlier.length > 0 && { trend: "new" },
            ...old.length > 0 && {
                before: outcomeOf(members.flatMap(member => member.old)),
                trend: trendOf(outcomeOf(old), outcomeOf(result.runs)),
                directions: directionsOf(outcomeOf(old), outcomeOf(result.runs)),
            },
        };
    });
}

function verdict(/** @type {Outcome} */ { recovers, downtime, loss, shards }) {
    return [recovers, (downtime?.max ?? 0) > NOTICEABLE, extentOf(loss.max), shards.down, shards.losing];
}

/** The rows that need attention, the worst first. */
export function ranked(/** @type {Row[]} */ rows) {
    return rows.filter(row => row.suspects.length).sort((one, other) => bySeverity(one.outcome, other.outcome));
}

/** The three worst rows, and any that are as bad as the third, because nothing would justify leaving those out. */
export function worstRows(/** @type {Row[]} */ rows) {
    const all = ranked(rows);
    const last = all[MIN_FINDINGS - 1];
    return all.filter(row => !last || bySeverity(row.outcome, last.outcome) <= 0);
}

/** True if the last change has made a row better in any column. */
export const isGain = (/** @type {Row} */ { directions = [] }) => directions.includes(-1);

/** True if the last change has made a row worse in any column, or has added a bad one. */
export const isCost = (/** @type {Row} */ { trend, outcome }) => trend === "worse" || trend === "mixed" || trend === "new" && isBad(outcome);
