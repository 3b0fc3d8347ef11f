// No advice makes a failure worse without saying so: `node --test tests/deployment/advice.test.mjs`.
// The check shares no runs with the page. It plays every failure, also the symmetric ones, with other seeds.
// That takes thousands of runs, so it uses the native engine, which `cargo build --profile reader -p book-engine` builds.

import assert from "node:assert/strict";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { explain } from "../../book/src/play/deployment/advice.js";
import { create } from "../../book/src/play/deployment/deployment.js";
import { failuresOf } from "../../book/src/play/deployment/failures.js";
import { toMarkdown } from "../../book/src/play/deployment/markdown.js";
import { rowsOf } from "../../book/src/play/deployment/rows.js";
import { cached, playAll, pool } from "../../book/src/play/deployment/runner.js";
import { play } from "../../book/src/play/deployment/runs.js";
import { adviceOf, costText } from "../../book/src/play/deployment/trades.js";
import { assertConsistent } from "../../book/tools/check/tests/deployment/consistency.mjs";
import { start } from "../../book/tools/check/tests/deployment/engine.mjs";
import { randomDeployment } from "../../book/tools/check/tests/deployment/random-deployment.mjs";

const DEPLOYMENTS = 30;
const SEEDS = [101, 102, 103];
const ENGINE = join(import.meta.dirname, "../../target/reader/book-engine");

const engines = pool(Array.from({ length: availableParallelism() }, () => start(ENGINE)));

/** A run is worse if it stays down, loses more, or takes longer, by more than seeds alone explain. */
function isWorse(before, after) {
    const exceeds = (now, old) => now > 1.5 * old + 3000;
    return before.recovered && !after.recovered
        || after.loss > 0 && (before.loss === 0 || exceeds(after.loss, before.loss))
        || before.recovered && after.recovered && exceeds(after.downtime, before.downtime);
}

/** True if the failure is worse with every seed. A failure that did not exist is worse if it stays down or loses data. */
async function becomesWorse(ask, old, failure) {
    for (const seed of SEEDS) {
        const after = await play(ask, failure, { seed });
        if (!(old ? isWorse(await play(ask, old, { seed }), after) : !after.recovered || after.loss > 0)) return false;
    }
    return true;
}

// An advice may have no costs, so the tests below would also pass if no run ever counted as worse.
test("a master's crash is worse than a replica's, and so is an empty restart", async () => {
    const hosts = [{ name: "redis-1", role: "master", zone: 1 }, { name: "redis-2", role: "replica", of: "redis-1", zone: 2 }];
    const failures = failuresOf(create("replication", hosts));
    const [harmless, ...harmful] = ["crash redis-2", "crash redis-1", "empty redis-1"].map(id => failures.find(failure => failure.id === id));
    for (const failure of harmful) assert.ok(await becomesWorse(engines, harmless, failure), failure.id);
    assert.ok(!await becomesWorse(engines, harmless, harmless));
});

for (let seed = 1; seed <= DEPLOYMENTS; seed++) {
    test(`the advice for the random deployment ${seed} names its costs`, async t => {
        const [ask, deployment] = [cached(engines), randomDeployment(seed)];
        const results = await playAll(ask, deployment);
        const report = { deployment, results, rows: rowsOf(results) };
        await explain(ask, report);
        assertConsistent(report);
        const [all, markdown] = [adviceOf(report.rows), toMarkdown(report)];
        assert.ok(all.length > 0, "there is no advice to check");
        let worse = 0;
        assert.equal(new Set(all.map(advice => advice.label)).size, all.length, `a change is shown twice:\n${markdown}`);
        for (const advice of all) {
            assert.ok(advice.gains.length > 0, `"${advice.label}" has no gain:\n${markdown}`);
            await Promise.all(failuresOf(advice.deployment).map(async failure => {
                const old = failuresOf(deployment).find(({ id }) => id === failure.id);
                if (!await becomesWorse(ask, old, failure)) return;
                const cost = advice.costs.find(row => row.failures.some(({ id }) => id === failure.id));
                assert.ok(cost && markdown.includes(costText(cost)), `"${advice.label}" makes ${failure.id} worse:\n${markdown}`);
                worse++;
            }));
        }
        t.diagnostic(`${all.length} pieces of advice make ${worse} failures worse`);
    });
}
