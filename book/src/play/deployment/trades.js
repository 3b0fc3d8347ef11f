// The advice of a report as trades: each change once, with what it gains and what it costs.

/** @import { Advice, RealNames, Row } from "./types.js" */
import { sentences, t } from "../language.js";
import { ranked } from "./rows.js";
import { COLUMNS, consequence, label, values } from "./words.js";

/** Each piece of advice once, beginning with that for the worst row. */
export const adviceOf = (/** @type {Row[]} */ rows) => [...new Set(ranked(rows).flatMap(row => row.advice ?? []))];

/** @type {(rows: Row[], advice: Advice) => string} */
export const adviceName = (rows, advice) => t("Change {number}" /* A numbered piece of advice. */, { number: adviceOf(rows).indexOf(advice) + 1 });

/** What a row says about its advice, which stands below the table. */
export function referenceText(/** @type {Row[]} */ rows, /** @type {Advice | null} */ advice) {
    return advice ? t("{change} helps here.", { change: adviceName(rows, advice) }) : t("None of the changes that this page knows has helped.");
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
