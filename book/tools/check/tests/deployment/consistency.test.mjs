// The rows, the worst findings and the changes of a report never contradict each other.
// `tests/deployment/advice.test.mjs` checks the same for random deployments with the native engine, at night.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";

import { explain } from "../../../../src/play/deployment/advice.js";
import { CLIENT } from "../../../../src/play/deployment/requests.js";
import { rowsOf, worstRows } from "../../../../src/play/deployment/rows.js";
import { playAll } from "../../../../src/play/deployment/runner.js";
import { assertConsistent } from "./consistency.mjs";
import { ask } from "./helpers.mjs";
import { read } from "./paste-reading.mjs";
import { randomDeployment } from "./random-deployment.mjs";

const DEPLOYMENTS = 30;

async function explained(engine, deployment) {
    const results = await playAll(engine, deployment);
    const report = { deployment, results, rows: rowsOf(results) };
    await explain(engine, report);
    return report;
}

/**
 * Stands in for the engine, and answers each request with an arbitrary outcome. A report must agree with itself
 * whatever the runs show, and these answers often make a change help a row that it was not meant for.
 */
async function arbitraryEngine({ scene, settings, acts }) {
    const [outage, loss] = createHash("sha1").update(JSON.stringify([scene, settings, acts])).digest();
    const recovered = outage % 8 > 0;
    const downtime = [0, 0, 5000, 20_000][outage % 4];
    const shard = { waits: [[0, downtime]], lost: [[0], [1500], [4000]][loss % 16] ?? [] };
    return { clients: [{ name: CLIENT, recovered, writing: recovered, downtime, shards: [shard] }], repaired: 0, until: 0 };
}

test("reports of random deployments are consistent for arbitrary runs", async () => {
    for (let seed = 1; seed <= DEPLOYMENTS; seed++) assertConsistent(await explained(arbitraryEngine, randomDeployment(seed)));
});

test("two sentinels, whose timeout ends just as a rollout restarts the master, get a consistent report", async () => {
    const { deployment } = await read(`sentinel monitor m 192.0.2.1 6379 2
sentinel down-after-milliseconds m 10000
sentinel known-replica m 192.0.2.2 6379
sentinel known-sentinel m 192.0.2.2 26379 ${"b".repeat(40)}`);
    const report = await explained(ask, deployment);
    assertConsistent(report);
    assert.ok(worstRows(report.rows).some(row => row.worst.failure.id === "zone-lost 1"));
    assert.equal(report.rows.find(row => row.worst.failure.kind === "rolling").cause, "split-brain");
});
