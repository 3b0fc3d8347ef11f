// The pages' tables of what each failure costs. With `HA_RECORD=1`, a test writes them from its runs.

/** @import { Cost } from "./failures.mjs" */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { SERVERS } from "../local.mjs";

const MEASURED = join(import.meta.dirname, "../../../book/src/traces/measured");
const COLUMNS = ["failure", "runs", "seconds without writes: median", "worst", "seconds of lost writes: worst", "writes lost despite `WAIT 1`"];

const round = (/** @type {number} */ seconds) => Math.round(seconds * 10) / 10;

/** @type {(label: string, costs: Cost[]) => (string | number)[]} */
function row(label, costs) {
    if (!costs.length) throw new Error(`No run has measured "${label}", so the table stays as it is.`);
    const outages = costs.map(cost => cost.outage).sort((one, other) => one - other);
    const median = outages[Math.floor(outages.length / 2)];
    const lostSeconds = Math.max(...costs.map(cost => cost.lostSeconds));
    const confirmedLost = costs.reduce((sum, cost) => sum + cost.confirmedLost, 0);
    return [label, costs.length, round(median), round(Math.max(...outages)), round(lostSeconds), confirmedLost];
}

/** The names and versions of the servers that the tests use. */
export function serverVersions() {
    const programs = SERVERS.flatMap(([, program]) => program ?? []);
    return programs.map(program => execFileSync(program, ["--version"], { encoding: "utf8" }).replace(/ server v=(\S+)[^]*/, " $1")).join(", ");
}

/**
 * @param {string} name The page shows it as `measured/NAME`.
 * @param {string} test The path of the test file.
 * @param {Map<string, Cost[]>} rows The costs of all runs, by the row's label.
 */
export function record(name, test, rows) {
    if (process.env.HA_RECORD !== "1") return;
    const table = {
        kind: "table",
        title: "What each failure costs",
        columns: COLUMNS.map(column => ({ name: column, unit: "" })),
        rows: [...rows].map(([label, costs]) => row(label, costs)),
        measured: {
            command: `node --test tests/deployment/files/${test}`,
            machine: `${availableParallelism()} cores, Linux, a network namespace for each host`,
            with: serverVersions(),
            date: new Date().toISOString().slice(0, 10),
        },
    };
    writeFileSync(join(MEASURED, `${name}.json`), `${JSON.stringify(table, null, 2)}\n`);
}
