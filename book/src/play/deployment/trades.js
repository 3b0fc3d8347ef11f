// The advice of a report as trades: each change once, with what it gains and what it costs.

/** @import { Advice, RealNames, Row } from "./types.js" */
import { sentences, t } from "../language.js";
import { changesFor } from "./changes.js";
import { cures } from "./outcomes.js";
import { ranked } from "./rows.js";
import { COLUMNS, consequence, label, values } from "./words.js";

/** Each piece of advice once, beginning with that for the worst row. */
export const adviceOf = (/** @type {Row[]} */ rows) => [...new Set(ranked(rows).flatMap(row => row.advice ?? []))];

/** @type {(rows: Row[], advice: Advice) => string} */
export const adviceName = (rows, advice) => t("Change {number}" /* A numbered piece of advice. */, { number: adviceOf(rows).indexOf(advice) + 1 });

/**
 * The gains of a change that have a failure of this row. They are rows of another table, which folds differently.
 * @type {(advice: Advice, row: Row) => Row[]}
 */
function gainsFor({ gains }, { failures }) {
    return gains.filter(gain => gain.failures.some(({ id }) => failures.some(failure => failure.id === id)));
}

/**
 * True if a change cures a failure of this row. A gain in another column is not enough.
 * @type {(advice: Advice, row: Row) => boolean}
 */
export const helpsRow = (advice, row) => gainsFor(advice, row).some(({ before, outcome }) => before && cures(before, outcome));

/**
 * What a row says about the changes below the table, or `null`. It is derived from their gains, so it cannot
 * contradict them: a row whose own cause has no remedy refers to a change that was found for another row.
 * @type {(rows: Row[], row: Row) => {text: string, advice?: Advice} | null}
 */
export function referenceOf(rows, row) {
    if (row.advice === undefined) return null;
    const advice = row.advice ?? adviceOf(rows).find(other => helpsRow(other, row));
    if (advice) return { text: t("{change} helps here.", { change: adviceName(rows, advice) }), advice };
    const isComplete = ranked(rows).every(other => other.advice !== undefined);
    const hasTried = changesFor(row.worst.failure, row.cause ?? "unknown").length > 0;
    const hasGain = adviceOf(rows).some(other => gainsFor(other, row).length > 0);
    return isComplete && hasTried && !hasGain ? { text: t("None of the changes that this page knows has helped.") } : null;
}

/**
 * A row with only the columns that have moved in one direction, so that a gain never appears among the costs.
 * @type {(row: Row, direction: -1 | 1, names?: RealNames) => string}
 */
function effectText(row, direction, names) {
    const failure = label(row, names);
    if (!row.before) return t("{failure} is a new risk. {outcome}", { failure, outcome: consequence(row.outcome) });
    const [old, now] = [values(row.before), values(row.outcome)];
    const change = (/** @type {string} */ column, /** @type {number} */ index) =>
        row.directions?.[index] === direction && t("{column}: {before} → {after}.", { column, before: old[index], after: now[index] });
    return sentences(t("{failure}." /* A row of the table. What changes in it follows. */, { failure }), ...COLUMNS.slice(1).map(change));
}

/** @type {(row: Row, names?: RealNames) => string} */
export const costText = (row, names) => effectText(row, 1, names);

/**
 * The two sides of a trade.
 * @type {(advice: Advice, names?: RealNames) => {name: string, heading: string, items: string[]}[]}
 */
export function sidesOf({ gains, costs, warning }, names) {
    const simulated = costs.length ? costs.map(row => costText(row, names)) : [t("The change makes no failure in the table worse.")];
    return [
        { name: "gains", heading: t("What you gain"), items: gains.map(row => effectText(row, -1, names)) },
        { name: "costs", heading: t("What it costs"), items: [...warning ? [warning] : [], ...simulated] },
    ];
}
