// The book's deployment test finds no avoidable fatal failure in the files of `book/deploy`:
// `node --test tests/deployment/files/simulated.test.mjs`, after `cargo build --profile reader -p book-engine`.

import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { PRESETS } from "../../../book/src/play/deployment/deployment.js";
import { withSettings } from "../../../book/src/play/deployment/edits.js";
import { extentOf } from "../../../book/src/play/deployment/outcomes.js";
import { rowsOf } from "../../../book/src/play/deployment/rows.js";
import { playAll, pool } from "../../../book/src/play/deployment/runner.js";
import { start } from "../../../book/tools/check/tests/deployment/engine.mjs";
import { read, settingsOf } from "../../../book/tools/check/tests/deployment/paste-reading.mjs";
import { fill, template } from "./templates.mjs";

const ask = pool([start(join(import.meta.dirname, "../../../target/reader/book-engine"))]);

/** The test cannot read a unit, so this stands for its wait. Without the unit, a supervisor restarts a node within two seconds. */
const [WITH_UNIT, WITHOUT_UNIT] = [30, 2];

/** The kinds of failure after which writes stay down, or more than some seconds of writes are lost. */
async function fatalFailures(preset, files, restartDelay) {
    const pasted = await read(fill(files.map(template).join("\n"), { "this host": "10.0.0.1", "host 1": "10.0.0.1" }));
    const deployment = { ...withSettings(PRESETS[preset].deployment, settingsOf(pasted)), restartDelay };
    const isFatal = ({ outcome }) => outcome.recovers !== "yes" || ["snapshot", "all"].includes(extentOf(outcome.loss.max));
    return rowsOf(await playAll(ask, deployment)).filter(isFatal).map(({ failures }) => failures[0].id.split(" ")[0]);
}

test("no failure is fatal for the Sentinel group, but one is without its unit", async () => {
    const fatal = delay => fatalFailures("sentinel-three-zones", ["sentinel/redis.conf", "sentinel/sentinel.conf"], delay);
    assert.deepEqual(await fatal(WITH_UNIT), []);
    assert.deepEqual(await fatal(WITHOUT_UNIT), ["empty"]);
});

// With three racks, every failover puts two masters into one of them. The page states this limit, and an alert watches it.
test("only the loss of a rack after a failover is fatal for the cluster, and one more failure without its unit", async () => {
    const fatal = delay => fatalFailures("cluster", ["cluster/redis.conf"], delay);
    assert.deepEqual(await fatal(WITH_UNIT), ["second"]);
    assert.deepEqual(await fatal(WITHOUT_UNIT), ["empty", "second"]);
});
