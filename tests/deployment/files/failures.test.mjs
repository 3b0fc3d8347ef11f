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
/** With little data, a full synchronisation is mostly `repl-diskless-sync-delay`. */
const FULL_SYNC = 5 + 2;
const UNIT_WAITS = 30;

const inTurn = (label, fault, victims, limits) => ({ label, scenario: "failInTurn", options: { fault, victims }, limits });
const REPLICA_ROW = "Any of these four happens to a replica";

/** Each has the label of its row in the table, and the limits that differ from those of a plain failover. */
const CASES = {
    sentinel: [
        inTurn("The master's host loses power", "dies", "host"),
        { ...inTurn("The master's host is cut off, with a client", "cut", "host", { lostSeconds: ISOLATION.sentinel + IN_FLIGHT }), loses: "lostSeconds" },
        inTurn("The master freezes", "freezes", "host"),
        inTurn("The master crashes, and its AOF is gone", "empty", "host"),
        // In these two, the other replica goes on with the old master for a moment, and then needs a full synchronisation.
        {
            label: "The master freezes, and wakes during its failover",
            scenario: "wakeDuringFailover",
            limits: { outage: FAILOVER.sentinel + FULL_SYNC, lostSeconds: FAILOVER.sentinel, lostDespiteSome: Infinity },
            loses: "lostDespiteSome",
        },
        { label: "`SENTINEL FAILOVER` under writes", scenario: "plannedFailover", limits: { lostSeconds: ISOLATION.sentinel, lostDespiteSome: Infinity } },
        inTurn("All three hosts lose power for 15 s", "blackout", "all", { outage: FAILOVER.sentinel + FULL_SYNC }),
    ],
    cluster: [
        inTurn("A master's host loses power", "dies", "host"),
        { ...inTurn("A master's host is cut off, with a client", "cut", "host", { lostSeconds: ISOLATION.cluster + IN_FLIGHT }), loses: "lostSeconds" },
        inTurn("A master freezes", "freezes", "host"),
        inTurn("A master crashes, and its AOF is gone", "empty", "host"),
        { label: "A master crashes, and its `nodes.conf` is gone too", scenario: "loseDisk" },
        inTurn("A rack loses power", "dies", "rack"),
        { ...inTurn("A rack is cut off, with a client", "cut", "rack", { lostSeconds: ISOLATION.cluster + IN_FLIGHT }), loses: "lostSeconds" },
        { label: "`CLUSTER FAILOVER` under writes", scenario: "plannedFailover", limits: { lostSeconds: 0, outage: UNNOTICED } },
        inTurn("All six hosts lose power for 15 s", "blackout", "all", { outage: UNIT_WAITS + 10 }),
    ],
};
/** This case has no row. */
const BEHIND_NAT = { label: "behind NAT, each host loses power", scenario: "failInTurn", options: { fault: "dies", victims: "host", behindNat: true } };

function assertWithinLimits(kind, cost, limits) {
    const ofRole = cost.role === "replica" ? { outage: UNNOTICED, lostSeconds: 0 } : { outage: FAILOVER[kind], lostSeconds: IN_FLIGHT, ...limits };
    const expected = { lostDespiteSome: 0, ...ofRole, lostDespiteAll: 0 };
    expected.outage += (cost.allOff ?? 0) + cost.failedElections * ELECTION_RETRY[kind];
    for (const [name, limit] of Object.entries(expected)) assert.ok(cost[name] <= limit, `${name} exceeds ${limit}: ${JSON.stringify(cost)}`);
    assert.ok(cost.confirmed > 0, "WAIT has confirmed no write");
}

// The scenarios mostly wait for timers, so many run at once. The cluster's take longest, and begin first.
describe("the shipped files", { concurrency: 30 }, () => {
    for (const kind of ["cluster", "sentinel"]) {
        const labels = CASES[kind].map(({ label }) => label).toSpliced(4, 0, REPLICA_ROW);
        const rows = new Map(labels.map(label => [label, []]));
        after(() => record(kind, rows));

        for (const { label, scenario, options, limits, loses } of [BEHIND_NAT, ...CASES[kind]]) {
            for (const [name, server] of SERVERS) {
                test(`${name}, ${kind}: ${label}`, { timeout: 1_200_000 }, async t => {
                    if (!canRun(t, server, "openssl", "nft")) return;
                    const costs = await runScenario(server, SCENARIOS, scenario, { kind, ...options });
                    t.diagnostic(JSON.stringify(costs));
                    if (rows.has(label)) costs.forEach(cost => rows.get(cost.role === "replica" ? REPLICA_ROW : label).push(cost));
                    assert.ok(costs.some(cost => cost.role !== "replica"), "no master has failed");
                    costs.forEach(cost => assertWithinLimits(kind, cost, limits));
                    if (loses) assert.ok(costs.some(cost => cost[loses] > 0), `${loses} is 0, although the page warns of this loss`);
                });
            }
        }
    }
});
