// The pages' tables of what each failure costs. With `HA_RECORD=1`, a test writes them from its runs.

/** @import { Cost } from "./failures.mjs" */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { SERVERS } from "../local.mjs";

const MEASURED = join(import.meta.dirname, "../../../book/src/traces/measured");
const COLUMNS = ["failure", "runs", "seconds without writes: median", "worst", "seconds of lost writes: worst"];
/** The further columns, each with the field that it sums. Under Sentinel a master has two replicas, and in the cluster one. */
const LOST_DESPITE_WAIT = /** @type {const} */ ({
    sentinel: [["writes lost despite `WAIT 1`", "lostDespiteSome"], ["despite `WAIT 2`", "lostDespiteAll"]],
    cluster: [["writes lost despite `WAIT 1`", "lostDespiteAll"]],
});

const round = (/** @type {number} */ seconds) => Math.round(seconds * 10) / 10;

/** @type {(kind: keyof typeof LOST_DESPITE_WAIT, label: string, costs: Cost[]) => (string | number)[]} */
function row(kind, label, costs) {
    if (!costs.length) throw new Error(`No run has measured "${label}", so the table stays as it is.`);
    const outages = costs.map(cost => cost.outage).sort((one, other) => one - other);
    const median = outages[Math.floor(outages.length / 2)];
    const lostSeconds = Math.max(...costs.map(cost => cost.lostSeconds));
    const lostDespiteWait = LOST_DESPITE_WAIT[kind].map(([, field]) => costs.reduce((sum, cost) => sum + cost[field], 0));
    return [label, costs.length, round(median), round(Math.max(...outages)), round(lostSeconds), ...lostDespiteWait];
}

/** The names and versions of the servers that the tests use. */
function serverVersions() {
    const programs = SERVERS.flatMap(([, program]) => program ?? []);
    return programs.map(program => execFileSync(program, ["--version"], { encoding: "utf8" }).replace(/ server v=(\S+)[^]*/, " $1")).join(", ");
}

/**
 * Writes the table that a page shows as `measured/NAME`. `test` is the file whose runs it has.
 * @param {{name: string, title: string, test: string, columns: string[], rows: (string | number)[][]}} table
 * @param {string[]} otherPrograms Those that have run besides the servers.
 */
export function writeTable({ name, title, test, columns, rows }, otherPrograms = []) {
    // `HA_MACHINE` describes a machine that is unusual, such as an emulator.
    const machine = process.env.HA_MACHINE ?? `${availableParallelism()} cores, Linux`;
    const measured = {
        command: `node --test tests/deployment/files/${test}`,
        machine: `${machine}, a network namespace for each host`,
        with: [serverVersions(), ...otherPrograms].join(", "),
        date: new Date().toISOString().slice(0, 10),
    };
    const table = { kind: "table", title, columns: columns.map(column => ({ name: column, unit: "" })), rows, measured };
    writeFileSync(join(MEASURED, `${name}.json`), `${JSON.stringify(table, null, 2)}\n`);
}

/**
 * @param {keyof typeof LOST_DESPITE_WAIT} kind
 * @param {Map<string, Cost[]>} rows The costs of all runs, by the row's label.
 */
export function record(kind, rows) {
    if (process.env.HA_RECORD !== "1") return;
    writeTable({
        name: `deploy-${kind}`,
        title: "What each failure costs",
        test: "failures.test.mjs",
        columns: [...COLUMNS, ...LOST_DESPITE_WAIT[kind].map(([column]) => column)],
        rows: [...rows].map(([label, costs]) => row(kind, label, costs)),
    });
}
