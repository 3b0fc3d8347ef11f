// The tables of the proxies' page. With `HA_RECORD=1`, a test writes them from its runs.

/** @import { Cost } from "./proxy-failures.mjs" */
import process from "node:process";
import { writeTable } from "./costs.mjs";

const COLUMNS = ["failure", "runs", "seconds of failed writes: median", "worst", "servers that lost their keys"];

/** @type {(label: string, costs: Cost[]) => (string | number)[]} */
function row(label, costs) {
    const outages = costs.map(cost => Math.round(Math.max(...cost.outages) * 10) / 10).sort((one, other) => one - other);
    const emptied = costs.map(cost => cost.lostShare.filter(share => share > 0).length);
    return [label, costs.length, outages[Math.floor(outages.length / 2)], Math.max(...outages), Math.max(...emptied)];
}

/**
 * Leaves a table as it is if its scenarios were skipped.
 * @param {string} name The page shows it as `measured/NAME`.
 * @param {string} title
 * @param {Map<string, Cost[]>} rows The costs of all runs, by the row's label.
 */
export function recordCosts(name, title, rows) {
    if (process.env.HA_RECORD !== "1" || rows.values().some(costs => !costs.length)) return;
    const table = { name, title, test: "proxy.test.mjs", columns: COLUMNS, rows: [...rows].map(([label, costs]) => row(label, costs)) };
    writeTable(table, ["Debian's Twemproxy and keepalived"]);
}
