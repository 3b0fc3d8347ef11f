// Each alert of `book/deploy/monitoring` fires under its fault, and none fires in a healthy run or for a planned failover:
// `node --test tests/deployment/files/alerts.test.mjs`. It needs Debian's `prometheus` and `prometheus-redis-exporter`.

import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { SERVERS } from "../local.mjs";
import { canRun, runScenario } from "./scenario.mjs";

// The scenarios mostly wait for timers, so they all run at once.
describe("the shipped alerts", { concurrency: true }, () => {
    for (const [name, server] of SERVERS) {
        test(`${name}: each alert fires under its fault, and none without one`, { timeout: 1_200_000 }, async t => {
            if (!canRun(t, server, "openssl", "prometheus", "prometheus-redis-exporter")) return;
            const { rules, firings } = await runScenario(server, join(import.meta.dirname, "alerts.mjs"), "watchDeployments");
            for (const { alert, fault, seconds } of firings) t.diagnostic(`${alert} after ${seconds} s: ${fault}`);
            assert.deepEqual(new Set(firings.map(firing => firing.alert)), new Set(rules), "each rule needs a fault in alerts-faults.mjs");
        });
    }
});
