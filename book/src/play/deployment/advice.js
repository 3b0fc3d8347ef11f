// Explains the rows and finds advice for them, by playing their failures again with something changed.

/** @import { Advice, Ask, Bug, Change, Remedy, Report, Row } from "./types.js" */
import { ANY_BUG, BUGS } from "./bugs.js";
import { changesFor } from "./changes.js";
import { problem } from "./deployment.js";
import { sameFailure } from "./failures.js";
import { bySeverity, cures, differences, helps, outcomeOf } from "./outcomes.js";
import { isCost, isGain, ranked, rowsOf } from "./rows.js";
import { playAll, playFailures, playSeeds } from "./runner.js";
import { play } from "./runs.js";
import { helpsRow } from "./trades.js";

/**
 * Adds the cause and the bug to each row that needs attention, and then the advice, from the worst row down.
 * @param {Ask} ask
 * @param {Report} report
 * @param {(row: Row, share: number) => void} [onProgress] Gets a row that has gained something, and a number up to 1.
 */
export async function explain(ask, report, onProgress = () => {}) {
    const rows = ranked(report.rows);
    const diagnoses = await Promise.all(rows.map(async row => {
        const diagnosis = await diagnose(ask, row);
        row.cause = diagnosis.cause;
        row.bug = await bugOf(ask, row);
        onProgress(row, 0);
        return diagnosis;
    }));
    /** @type {Map<string, Advice>} By the changed deployment, because several rows often lead to the same change. */
    const trades = new Map();
    const evaluate = async (/** @type {Change} */ change) => {
        const key = JSON.stringify(change.deployment);
        const advice = trades.get(key) ?? await tradeOf(ask, report, change);
        trades.set(key, advice);
        return advice;
    };
    for (const [index, row] of rows.entries()) {
        row.advice = await cheapest(row, diagnoses[index].remedies, evaluate);
        onProgress(row, (index + 1) / rows.length);
    }
}

/**
 * The cause is the first suspect for which a change helps. If no change does, the layout's suspect remains.
 * @type {(ask: Ask, row: Row) => Promise<{cause: string, remedies: Remedy[]}>}
 */
export async function diagnose(ask, row) {
    for (const cause of row.suspects) {
        const tried = await Promise.all(changesFor(row.worst.failure, cause).map(change => asRemedy(ask, row, change)));
        const remedies = tried.filter(remedy => remedy !== null);
        if (remedies.length) return { cause, remedies };
    }
    return { cause: row.suspects[0], remedies: [] };
}

/** @type {(ask: Ask, row: Row, change: Change) => Promise<Remedy | null>} */
async function asRemedy(ask, { worst }, change) {
    const failure = sameFailure(change.deployment, worst.failure);
    if (!failure || problem(change.deployment)) return null;
    const [before, outcome] = [outcomeOf(worst.runs), outcomeOf(await playSeeds(ask, failure))];
    return cures(before, outcome) ? { ...change, outcome } : null;
}

/**
 * Plays the whole table with a change. The largest gains and the worst costs come first.
 * @type {(ask: Ask, report: Report, change: Change) => Promise<Advice>}
 */
async function tradeOf(ask, { results, rows }, { label, deployment, warning }) {
    const table = await playAll(ask, deployment);
    // A second failure leaves the table once it is harmless, which is a gain too.
    const dropped = ranked(rows).flatMap(row => row.failures).filter(({ id }) => !table.some(({ failure }) => failure.id === id));
    const unlisted = await playFailures(ask, dropped.flatMap(failure => sameFailure(deployment, failure) ?? []));
    const compared = rowsOf([...table, ...unlisted], results);
    const gains = compared.filter(isGain).sort((one, other) => bySeverity(one.before ?? one.outcome, other.before ?? other.outcome));
    const costs = compared.filter(isCost).sort((one, other) => bySeverity(one.outcome, other.outcome));
    return { label, deployment, warning, gains, costs };
}

/**
 * Evaluates each remedy in turn, and returns the one that does serious harm to the fewest rows. A remedy counts only
 * if the whole table confirms its gain for this row, because the reader sees the gains of that table.
 * @type {(row: Row, remedies: Remedy[], evaluate: (change: Change) => Promise<Advice>) => Promise<Advice | null>}
 */
async function cheapest(row, remedies, evaluate) {
    const harm = (/** @type {Advice} */ { costs }) => costs.filter(isSerious).length;
    /** @type {Advice | null} */
    let best = null;
    for (const remedy of remedies) {
        const advice = await evaluate(remedy);
        if (!helpsRow(advice, row)) continue;
        if (!best || harm(advice) < harm(best)) best = advice;
        if (!harm(best)) break;
    }
    return best;
}

/** True if a cost is more than a longer downtime. A new row is often a second failure where the first was fatal before. */
function isSerious(/** @type {Row} */ { before, outcome }) {
    if (!before) return false;
    const { recovery, loss, shards } = differences(before, outcome);
    return Math.max(recovery, loss, shards) > 0;
}

/**
 * The bug without which the row's worst run ends better, or `null`.
 * @type {(ask: Ask, row: Row) => Promise<Bug | null>}
 */
export async function bugOf(ask, { worst: { runs: [run] }, cause }) {
    const matters = async (/** @type {Bug} */ { fixes }) => {
        const fixed = await play(ask, run.failure, { seed: run.request.seed, fixes });
        return helps(outcomeOf([run]), outcomeOf([fixed]));
    };
    if (cause === "detection" || !await matters(ANY_BUG)) return null;
    for (const bug of BUGS.filter(({ kind }) => kind === run.failure.layout.kind)) {
        if (await matters(bug)) return bug;
    }
    return ANY_BUG;
}
