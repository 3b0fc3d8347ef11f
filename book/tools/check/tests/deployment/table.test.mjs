// The table, played by the page's engine.
import assert from "node:assert/strict";
import { test } from "node:test";

import { PRESETS, problem } from "../../../../src/play/deployment/deployment.js";
import { withDown, withOwnSettings, withReplica, withSettings, withZone, withoutHost } from "../../../../src/play/deployment/edits.js";
import { failuresOf } from "../../../../src/play/deployment/failures.js";
import { toMarkdown } from "../../../../src/play/deployment/markdown.js";
import { narration } from "../../../../src/play/deployment/narration.js";
import { outcomeOf, trendOf } from "../../../../src/play/deployment/outcomes.js";
import { planOf, requestFor } from "../../../../src/play/deployment/requests.js";
import { rowsOf, worstRows } from "../../../../src/play/deployment/rows.js";
import { playAll, playSeeds, pool } from "../../../../src/play/deployment/runner.js";
import { sourceOf, withChangesMarked } from "../../../../src/play/deployment/sources.js";
import { equivalenceClasses } from "../../../../src/play/deployment/symmetry.js";
import { cells } from "../../../../src/play/deployment/words.js";
import { History } from "../../../../src/play/history.js";
import { ask, preset, reportOf, resultOf, rowOf } from "./helpers.mjs";

const SENTINEL = PRESETS["sentinel-three-zones"].deployment;
const AOF = withSettings(SENTINEL, { appendonly: "yes" });

const CELLS = [
    ["a quick restart loads the last snapshot", SENTINEL, "restart redis-1", "yes | 2 | everything since the last snapshot"],
    ["a quick restart without persistence", withSettings(SENTINEL, { save: "" }), "restart redis-1", "yes | 2 | all data"],
    ["a node's own `save` line counts", withOwnSettings(SENTINEL, SENTINEL.hosts[0], { save: "" }), "restart redis-1", "yes | 2 | all data"],
    ["a killed process keeps the page cache", withSettings(AOF, { appendfsync: "no" }), "restart redis-1", "yes | 2 | none"],
    ["a power loss with `everysec`", AOF, "power redis-1", "yes | 12 | about 1 s of writes"],
    ["a power loss with `always`", withSettings(AOF, { appendfsync: "always" }), "power redis-1", "yes | 12 | none"],
    ["a power loss without any sync", withSettings(AOF, { appendfsync: "no" }), "power redis-1", "yes | 12 | about 30 s of writes"],
    ["a split brain", SENTINEL, "zone-cut 1", "yes | 32 | about 35 s of writes"],
    ["a rollout takes its restart time", { ...SENTINEL, rolloutTime: 20 }, "rolling redis-1", "yes | 21 | none"],
    ["a failover first saves that time", { ...SENTINEL, rolloutTime: 20 }, "switchover redis-1", "yes | 2 | none"],
    ["full coverage", preset("cluster-no-replicas", { appendonly: "yes" }), "crash redis-1", "no | until repaired (whole cluster) | none"],
    [
        "partial coverage",
        preset("cluster-no-replicas", { appendonly: "yes", "cluster-require-full-coverage": "no" }),
        "crash redis-1",
        "no | until repaired (one shard) | none",
    ],
    ["a second failure", preset("cluster", { appendonly: "yes", appendfsync: "always" }), "second redis-4", "no | until repaired (whole cluster) | none"],
    ["a dead sentinel still counts", withDown(withSettings(AOF, { appendfsync: "always" }), AOF.hosts[4], true), "zone-lost 1", "no | until repaired | none"],
];

for (const [name, deployment, id, expected] of CELLS) {
    test(`the row of ${id}: ${name}`, async () => assert.equal(cells(await rowOf(deployment, id)).join(" | "), expected));
}

test("a second failure is listed only if the first one makes it fatal", () => {
    const listed = deployment => failuresOf(deployment).filter(({ kind }) => kind === "second").map(({ promoted, zone }) => `${promoted} ${zone}`);
    const cluster = preset("cluster");
    assert.deepEqual(listed(cluster), ["redis-4 2", "redis-5 3", "redis-6 1"]);
    assert.deepEqual(listed(withZone(cluster, cluster.hosts[3], 4)), ["redis-5 3", "redis-6 1"]);
    assert.deepEqual(listed(SENTINEL), []);
    const twoZones = preset("sentinel-two-zones");
    assert.deepEqual(listed(withZone(twoZones, twoZones.hosts[2], 2)), ["redis-2 2"]);
});

test("a whole table folds alike failures, and begins with the worst", async () => {
    const report = await reportOf(preset("sentinel-two-zones"));
    assert.deepEqual(report.rows.filter(row => row.outcome.recovers !== "yes").map(row => row.worst.failure.id), ["zone-lost 1"]);
    assert.deepEqual(worstRows(report.rows).map(row => row.worst.failure.id), ["empty redis-1", "zone-lost 1", "restart redis-1"]);
    const markdown = toMarkdown(report);
    assert.match(markdown, /^1\. \*\*A master restarts empty \(redis-1\)\*\*: Writes stop for 2 s\. You lose all data\.$/m);
    assert.match(markdown, /^\| A sentinel crashes \(s1, s2, s3\) \| yes \| 0 \| none \|$/m);
});

test("the reduced table agrees with the full one", async () => {
    const cluster = preset("cluster-misplaced");
    const group = withReplica(preset("sentinel-three-zones"), SENTINEL.hosts[0]);
    const irregular = [
        withOwnSettings(cluster, cluster.hosts[1], { appendonly: "yes" }),
        { ...withDown(withOwnSettings(group, group.hosts[1], { "replica-priority": "0" }), group.hosts[4], true), clientZones: [1, 2] },
    ];
    for (const deployment of irregular) {
        const failures = failuresOf(deployment);
        assert.ok(equivalenceClasses(failures).length < failures.length);
        for (const { failure, runs } of await playAll(ask, deployment)) {
            const [reduced, full] = [outcomeOf(runs), outcomeOf(await playSeeds(ask, failure))];
            assert.deepEqual([trendOf(reduced, full), reduced.shards], ["same", full.shards], failure.id);
        }
    }
});

test("the number of runs does not grow with the number of alike shards", () => {
    assert.equal(equivalenceClasses(failuresOf(preset("cluster"))).length, 13);
    assert.equal(failuresOf(preset("cluster")).length, 39);
});

test("rows are reported as they finish", async () => {
    const counts = [];
    const results = await playAll(ask, preset("replica"), finished => counts.push(finished.length));
    assert.deepEqual(counts, results.map((_, index) => index + 1));
});

test("the comparison shows what a change has made worse", async () => {
    const [before, after] = [preset("replica"), preset("replica", { "min-replicas-to-write": "1" })];
    const rows = rowsOf([await resultOf(after, "crash redis-2")], [await resultOf(before, "crash redis-2")]);
    assert.match(toMarkdown({ deployment: after, rows }), /\*\*Worse\*\* \| yes → no \| 0 → until repaired \| none \|/);
});

test("the player's run loses the same writes as the row", async () => {
    for (const [id, count] of [["zone-cut 1", 70], ["restart redis-1", 4]]) {
        const { runs: [run] } = await resultOf(SENTINEL, id);
        const { lost } = await ask(run.request);
        const { writes } = await ask(planOf(run));
        assert.deepEqual([lost, writes.filter(write => write.outcome === "acknowledged" && write.lost !== null).length], [count, count]);
    }
});

test("the replay attributes no act of a failure to the reader", () => {
    const deployments = [...Object.values(PRESETS).map(({ deployment }) => deployment), withSettings(AOF, { appendfsync: "no" })];
    const requests = deployments.flatMap(failuresOf).map(failure => requestFor(failure, { seed: 1 }));
    const acts = requests.flatMap(({ acts, summary }) => [...acts.filter(act => act.at > 0), ...summary.repair]);
    for (const act of acts) assert.doesNotMatch(narration(act), /^You |SAVE|BGREWRITEAOF|undefined/);
});

test("the Markdown says which values were read, set or assumed", () => {
    const pasted = { ...SENTINEL, sources: { quorum: "read", save: "read", "redis-2": "read", "redis-2 zone": "read", "redis-3": "read" } };
    const edited = withChangesMarked(pasted, withOwnSettings(withSettings(pasted, { save: "" }), pasted.hosts[1], { "replica-priority": "0" }));
    const markdown = toMarkdown({ deployment: edited, rows: [] });
    for (const line of [
        "| `quorum 2` | read |",
        '| `save ""` | set |',
        "| `appendonly no` | assumed |",
        "| redis-2 (read) | replica of redis-1 | 2 (read) | no persistence (assumed), `replica-priority 0` (set) |",
    ]) assert.ok(markdown.includes(line), `${line}\n${markdown}`);
    assert.equal(sourceOf(withChangesMarked(edited, withoutHost(edited, edited.hosts[1])), "redis-2 zone"), "assumed");
});

test("cancelling stops the requests that wait for an engine", async () => {
    const controller = new AbortController();
    let requests = 0;
    const engine = request => {
        if (++requests === 2) controller.abort();
        return ask(request);
    };
    await assert.rejects(playAll(pool([engine], controller.signal), preset("replica")), { name: "AbortError" });
    assert.equal(requests, 2);
});

test("an invalid deployment gets a message that names the setting", () => {
    assert.ok(Object.values(PRESETS).every(({ deployment }) => problem(deployment) === null));
    for (const value of ["", "5s", "1e4", "-1", "999999999"]) {
        assert.match(problem(preset("cluster", { "cluster-node-timeout": value })), /`cluster-node-timeout` must be a whole number/);
    }
    assert.match(problem(preset("replica", { "min-replicas-to-write": "2" })), /redis-1 .* refuses writes even without a failure/);
    assert.match(problem({ ...SENTINEL, rolloutTime: NaN }), /A rollout must/);
});

test("the terminal's history recalls commands, and keeps the unfinished line", () => {
    const history = new History();
    ["MULTI", "INCR a", "INCR a"].forEach(command => history.add(command));
    let shown = "EX";
    const seen = [-1, -1, -1, 1, 1].map(step => shown = history.move(step, shown));
    assert.deepEqual(seen, ["INCR a", "MULTI", "MULTI", "INCR a", "EX"]);
});
