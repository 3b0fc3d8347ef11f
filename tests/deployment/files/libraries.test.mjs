// The connection code on the page "Client settings" works with the shipped deployments and their passwords:
// `node --test tests/deployment/files/libraries.test.mjs`. First install and build the wrappers, as `labs/clients/README.md` says.

import { join } from "node:path";
import process from "node:process";
import { describe, test } from "node:test";
import { SERVERS } from "../local.mjs";
import { canRun, runScenario } from "./scenario.mjs";

const SCENARIOS = join(import.meta.dirname, "libraries.mjs");
const path = relative => join(import.meta.dirname, "../../..", relative);

const COMMANDS = {
    "redis-py": [path("target/python/bin/python"), path("labs/clients/redis-py/fixed.py")],
    "ioredis": [process.execPath, path("labs/clients/ioredis/fixed.mjs")],
    "redis-rs": [path("labs/clients/redis-rs/target/debug/fixed")],
};
const WITHOUT_SENTINEL_PASSWORD = { "redis-py": "No master found", "ioredis": "NOAUTH", "redis-rs": "NOAUTH" };

// The scenarios mostly wait for timers, so the three of each server run at once.
for (const [name, server] of SERVERS) {
    describe(name, { concurrency: true, timeout: 600_000 }, () => {
        const isReady = t => canRun(t, server, "openssl", ...Object.values(COMMANDS).map(([program]) => program));

        for (const kind of ["sentinel", "cluster"]) {
            test(`${kind}: each library writes again after the master's host has lost power`, async t => {
                if (isReady(t)) t.diagnostic(JSON.stringify(await runScenario(server, SCENARIOS, "loseMaster", kind, COMMANDS)));
            });
        }

        test("without the sentinel password, no library finds the master", async t => {
            if (isReady(t)) await runScenario(server, SCENARIOS, "omitSentinelPassword", COMMANDS, WITHOUT_SENTINEL_PASSWORD);
        });
    });
}
