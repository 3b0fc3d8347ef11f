// The advice of a report as trades: each change once, with what it gains and what it costs.

/** @import { Advice, Row } from "./types.js" */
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
 * @type {(row: Row, direction: -1 | 1) => string}
 */
function effectText(row, direction) {
    const failure = label(row);
    if (!row.before) return t("{failure} is a new risk. {outcome}", { failure, outcome: consequence(row.outcome) });
    const [old, now] = [values(row.before), values(row.outcome)];
    const change = (/** @type {string} */ column, /** @type {number} */ index) =>
        row.directions?.[index] === direction && t("{column}: {before} → {after}.", { column, before: old[index], after: now[index] });
    return sentences(t("{failure}." /* A row of the table. What changes in it follows. */, { failure }), ...COLUMNS.slice(1).map(change));
}

export const costText = (/** @type {Row} */ row) => effectText(row, 1);

/** @returns {{name: string, heading: string, items: string[]}[]} The two sides of a trade. */
export function sidesOf(/** @type {Advice} */ { gains, costs, warning }) {
    const simulated = costs.length ? costs.map(costText) : [t("The change makes no failure in the table worse.")];
    return [
        { name: "gains", heading: t("What you gain"), items: gains.map(row => effectText(row, -1)) },
        { name: "costs", heading: t("What it costs"), items: [...warning ? [warning] : [], ...simulated] },
    ];
}
