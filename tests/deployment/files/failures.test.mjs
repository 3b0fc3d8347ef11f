// The Sentinel group and the cluster of `book/deploy` survive each failure, at no more than the cost that their pages state:
// `node --test tests/deployment/files/failures.test.mjs`. With `HA_RECORD=1`, it also writes the pages' tables.

import assert from "node:assert/strict";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { SERVERS } from "../local.mjs";
import { record } from "./costs.mjs";
import { canRun, runScenario } from "./scenario.mjs";

const SCENARIOS = join(import.meta.dirname, "failures.mjs");

/** All limits are in seconds. A failover takes the timeout, then up to this long for the agreement, the election and the clients. */
const FAILOVER = { sentinel: 6 + 8, cluster: 1.5 * 5 + 5 };
const ELECTION_RETRY = { sentinel: 2 * 60, cluster: 4 * 5 };
/** For how long an isolated master accepts writes: `min-replicas-max-lag` + 2 s, or one and a half node timeouts. */
const ISOLATION = { sentinel: 4 + 2, cluster: 1.5 * 5 };
/** What a master has acknowledged, but not yet sent to a replica. */
const IN_FLIGHT = 0.5;
const UNNOTICED = 2;

/** The label of the table's row, the fault, its victims, and the limits that differ from those of a plain failover. */
const CASES = {
    sentinel: [
        ["The master's host loses power", "dies", "host"],
        ["The master's host is cut off, with a client", "cut", "host", { lostSeconds: ISOLATION.sentinel + IN_FLIGHT }],
        ["The master freezes", "freezes", "host"],
        ["The master crashes, and its data files are gone", "empty", "host"],
        ["All three hosts lose power for 15 s", "blackout", "all", { outage: 15 + FAILOVER.sentinel + 15 }],
    ],
    cluster: [
        ["A master's host loses power", "dies", "host"],
        ["A master's host is cut off, with a client", "cut", "host", { lostSeconds: ISOLATION.cluster + IN_FLIGHT }],
        ["A master freezes", "freezes", "host"],
        ["A master crashes, and its data files are gone", "empty", "host"],
        ["A rack loses power", "dies", "rack"],
        ["A rack is cut off, with a client", "cut", "rack", { lostSeconds: ISOLATION.cluster + IN_FLIGHT }],
        ["All six hosts lose power for 15 s", "blackout", "all", { outage: 15 + 30 + 10 }],
    ],
};
const REPLICA_ROW = "Any of the first four happens to a replica";
const PLANNED = {
    // This is the trap of which the page warns, so the writes that `WAIT` has confirmed are not safe.
    sentinel: ["`SENTINEL FAILOVER` under writes", { lostSeconds: 5, outage: 15, confirmedLost: Infinity }],
    cluster: ["`CLUSTER FAILOVER` under writes", { lostSeconds: 0, outage: UNNOTICED }],
};

function assertWithinLimits(kind, cost, limits) {
    const expected = cost.role === "replica"
        ? { outage: UNNOTICED, lostSeconds: 0, confirmedLost: 0 }
        : { outage: FAILOVER[kind], lostSeconds: IN_FLIGHT, confirmedLost: 0, ...limits };
    expected.outage += cost.failedElections * ELECTION_RETRY[kind];
    for (const [name, limit] of Object.entries(expected)) assert.ok(cost[name] <= limit, `${name} exceeds ${limit}: ${JSON.stringify(cost)}`);
    assert.ok(cost.confirmed > 0, "WAIT has confirmed no write");
}

// The scenarios mostly wait for timers, so many run at once.
describe("the shipped files", { concurrency: 24 }, () => {
    for (const kind of ["sentinel", "cluster"]) {
        const [plannedRow, plannedLimits] = PLANNED[kind];
        const labels = CASES[kind].map(([label]) => label).toSpliced(4, 0, REPLICA_ROW);
        const rows = new Map([...labels, plannedRow].map(label => [label, []]));
        after(() => record(`deploy-${kind}`, "failures.test.mjs", rows));

        for (const [name, server] of SERVERS) {
            const check = (title, scenario, options, limits, label) => test(`${name}, ${kind}: ${title}`, { timeout: 1_200_000 }, async t => {
                if (!canRun(t, server, "openssl", "nft")) return;
                const costs = await runScenario(server, SCENARIOS, scenario, { kind, ...options });
                t.diagnostic(JSON.stringify(costs));
                if (label) costs.forEach(cost => rows.get(cost.role === "replica" ? REPLICA_ROW : label).push(cost));
                assert.ok(costs.some(cost => cost.role !== "replica"), "no master has failed");
                costs.forEach(cost => assertWithinLimits(kind, cost, limits));
                if (options.fault === "cut") assert.ok(costs.some(cost => cost.lostSeconds > 1), "the client that was cut off has lost no writes");
            });
            for (const [label, fault, victims, limits] of CASES[kind]) check(label, "failInTurn", { fault, victims }, limits, label);
            check(plannedRow, "plannedFailover", {}, plannedLimits, plannedRow);
            check("behind NAT, each host loses power", "failInTurn", { fault: "dies", victims: "host", behindNat: true });
        }
    }
});
