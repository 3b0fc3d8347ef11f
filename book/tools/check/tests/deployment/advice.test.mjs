// Causes and advice, played by the page's engine.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { bugOf } from "../../../../src/play/deployment/advice.js";
import { BUGS } from "../../../../src/play/deployment/bugs.js";
import { CAUSES } from "../../../../src/play/deployment/causes.js";
import { changesFor } from "../../../../src/play/deployment/changes.js";
import { promotionSetting, replicasOf, timeoutSetting, withRole } from "../../../../src/play/deployment/deployment.js";
import { spread, withHost, withOwnSettings, withSettings, withZone, withoutHost } from "../../../../src/play/deployment/edits.js";
import { failuresOf } from "../../../../src/play/deployment/failures.js";
import { toMarkdown } from "../../../../src/play/deployment/markdown.js";
import { failoverObstacle } from "../../../../src/play/deployment/obstacles.js";
import { cleanWithinLimit, readFiles } from "../../../../src/play/deployment/paste.js";
import { stepsFor } from "../../../../src/play/deployment/steps.js";
import { adviceOf, referenceOf, sidesOf } from "../../../../src/play/deployment/trades.js";
import { causeText, cells } from "../../../../src/play/deployment/words.js";
import { ask, diagnosisOf, preset, reportOf, rowOf } from "./helpers.mjs";

const text = path => readFileSync(new URL(path, import.meta.url), "utf8");
const source = name => text(`../../../../src/${name}`);
const paste = name => readFiles(ask, cleanWithinLimit(text(`pastes/${name}.txt`)).files);
const pasted = async name => (await paste(name)).deployment;

/** A master in zone 1, its replica in zone 2, and a sentinel in each of these zones. */
function withSentinelsIn(zones, settings) {
    const base = preset("sentinel-two-zones", settings);
    return zones.reduce((result, zone) => withHost(result, { role: "sentinel", zone }), withRole(base, "sentinel").reduce(withoutHost, base));
}

const CASES = [
    ["no-failover", preset("replica"), "freeze redis-1", /^Add three sentinels/],
    ["not-durable", preset("replica", { save: "" }), "rolling redis-1", /`appendonly` to `yes`/],
    ["not-synced", preset("replica", { appendonly: "yes" }), "power redis-1", /`appendfsync` to `always`/],
    ["min-replicas", preset("replica", { "min-replicas-to-write": "1" }), "crash redis-2", /2 replicas/],
    ["sentinel-majority", preset("sentinel-two-zones"), "zone-lost 1", /^Move s2 to a new zone, zone 3/],
    ["sentinel-majority", preset("sentinel-two-zones", { clients: "fixed" }), "zone-lost 1", /^Move s2 .* Let the clients ask Sentinel/],
    ["sentinel-majority", withSentinelsIn([1, 2]), "zone-lost 1", /^Add a sentinel in a new zone, zone 3, so that there are 3\.$/],
    ["sentinel-majority", withSentinelsIn([1, 1, 2, 3]), "zone-lost 1", /^Add a sentinel in zone 2, so that there are 5\.$/],
    ["second-failure", withSentinelsIn([1, 1, 2, 2], { quorum: "4" }), "second redis-2", /^Add a sentinel .* `quorum` to `3`/],
    ["quorum", preset("sentinel-three-zones", { quorum: "3" }), "zone-lost 1", /`quorum` to `2`/],
    ["fixed-address", preset("sentinel-three-zones", { clients: "fixed" }), "crash redis-1", /ask Sentinel/],
    ["empty-master", preset("sentinel-three-zones"), "empty redis-1", /only after 13 s/],
    ["split-brain", preset("sentinel-three-zones"), "zone-cut 1", /^Set `min-replicas-to-write` to `1`/],
    ["split-brain", spread(preset("sentinel-two-zones")), "zone-cut 1", /two replicas, and set/],
    ["same-zone", preset("cluster-misplaced"), "zone-lost 1", /^Move redis-4 to zone 2/],
    ["second-failure", preset("cluster"), "second redis-4", /a zone of its own/],
    ["no-replica", preset("cluster-no-replicas"), "crash redis-2", /a replica in another zone/],
    ["stale-slots", preset("cluster", { clients: "cluster-no-refresh" }), "crash redis-1", /refresh their slot tables/],
];

for (const [expected, deployment, id, label] of CASES) {
    test(`the cause ${expected} is found, and its advice helps`, async () => {
        const { cause, remedies: [remedy] } = await diagnosisOf(deployment, id);
        assert.equal(cause, expected);
        assert.match(remedy?.label ?? "no advice", label);
        assert.equal(remedy.outcome.recovers, "yes");
    });
}

test("a change that does not help is not offered", async () => {
    const { worst: { failure } } = await rowOf(preset("replica", { save: "" }), "rolling redis-1");
    const { cause, remedies } = await diagnosisOf(failure.deployment, failure.id);
    assert.deepEqual([changesFor(failure, cause).length, remedies.length], [2, 1]);
});

for (const [name, id, expected] of [
    ["01-dead-replica", "crash redis-1", "already-down"],
    ["02-priority-0", "crash redis-1", "not-eligible"],
    ["04-announce-ip", "zone-lost 1", "sentinel-majority"],
]) {
    test(`the paste ${name} does not recover from ${id}`, async () => {
        const deployment = await pasted(name);
        const { cause, remedies } = await diagnosisOf(deployment, id);
        assert.equal((await rowOf(deployment, id)).outcome.recovers, "no");
        assert.deepEqual([cause, remedies[0].outcome.recovers], [expected, "yes"]);
    });
}

test("persistence that was read for the master only is assumed for its replica", async () => {
    const markdown = toMarkdown({ deployment: await pasted("16-full-info-aof"), rows: [] });
    assert.match(markdown, /redis-1 .* append-only file \(read\).*\n.*redis-2 .* append-only file \(assumed\)/);
});

test("a quick restart loses the writes since the last snapshot", async () => {
    assert.equal(cells(await rowOf(await pasted("03-crash-and-quick-restart"), "restart redis-1"))[2], "everything since the last snapshot");
});

test("a slow failover is blamed on the timeout, although a write is refused on the way", async () => {
    const { cause, remedies: [remedy] } = await diagnosisOf(await pasted("05-wrong-cause"), "crash redis-1");
    assert.equal(cause, "detection");
    assert.match(remedy.warning, /A busy server/);
});

test("a shorter timeout for sentinels respects the minimum of chapter 4", async () => {
    const minimum = source("ch04-is-the-master-down.md").match(/no less than (\d+) ms/)[1];
    const { remedies: [remedy] } = await diagnosisOf(preset("sentinel-three-zones", { "down-after-milliseconds": "30000" }), "crash redis-1");
    assert.equal(remedy.label, `Set \`down-after-milliseconds\` to \`${minimum}\`.`);
});

test("of two changes that help, the one that causes no outage is advised", async () => {
    const report = await reportOf(await pasted("06-advice-causes-outage"), ["zone-cut 1"]);
    const [{ advice }] = report.explained;
    assert.doesNotMatch(toMarkdown(report), /192\.0\.2/, "the Markdown has no address");
    assert.match(advice.label, /a replica in each of two other zones/);
    assert.deepEqual(advice.costs.filter(row => row.outcome.recovers !== "yes"), []);
});

test("the Markdown names the failures that an advice makes worse", async () => {
    const markdown = toMarkdown(await reportOf(preset("sentinel-three-zones"), ["zone-cut 1"]));
    assert.match(markdown, /What it costs\*\*\n\n(- .*\n)*- A master restarts empty \(redis-1\)\. Seconds without writes: 2 → 7\./);
});

test("two sites with two sentinels each get a fifth, which makes the loss of either site survivable", async () => {
    const before = withSentinelsIn([1, 1, 2, 2]);
    const [advice, ...others] = adviceOf((await reportOf(before, ["zone-lost 1", "second redis-2"])).rows);
    assert.deepEqual([advice.deployment.hosts, others], [[...before.hosts, { name: "s5", role: "sentinel", zone: 3 }], []]);
    const rescued = advice.gains.filter(row => row.before.recovers === "no" && row.outcome.recovers === "yes");
    assert.deepEqual(rescued.map(row => row.worst.failure.id), ["zone-lost 1", "second redis-2"]);
});

test("any number of sentinels is spread so that a majority survives the loss of a zone", () => {
    for (let count = 1; count <= 9; count++) {
        const failures = failuresOf(spread(withSentinelsIn(Array(count).fill(1))));
        assert.deepEqual(failures.filter(failure => failure.zone && failoverObstacle(failure)).map(({ id }) => id), [], `${count} sentinels`);
    }
});

test("a change that helps several rows is shown once", async () => {
    const markdown = toMarkdown(await reportOf(preset("replica"), ["crash redis-1", "freeze redis-1"]));
    assert.deepEqual([/Add three sentinels/g, /Change 1 helps here/g].map(pattern => markdown.match(pattern)?.length), [1, 2]);
});

test("a cluster with one or two masters is told to use three, and no change is named under its outages", async () => {
    let deployment = preset("cluster");
    for (const master of withRole(deployment, "master").slice(1)) {
        deployment = withoutHost(deployment, master);
        const { explained: [crash], rows } = await reportOf(deployment, ["crash redis-1", "power redis-1"]);
        assert.match(causeText(crash), /Use three masters, or Sentinel/);
        assert.equal(referenceOf(rows, crash), null);
    }
});

test("a change that only saves data is not named under an outage", async () => {
    const row = await rowOf(preset("replica"), "crash redis-1");
    const before = { ...row.outcome, loss: { min: 60_000, max: 60_000 } };
    const other = { ...row, advice: { gains: [{ ...row, before }] } };
    const outage = { ...row, cause: "no-failover", advice: null };
    assert.equal(referenceOf([other, outage], outage), null);
});

test("a later restart has the saved data among its gains, and only the downtime among its costs", async () => {
    const { explained: [{ advice }] } = await reportOf(preset("sentinel-three-zones"), ["empty redis-1"]);
    const [gain, cost] = sidesOf(advice).map(({ items }) => items.find(item => item.startsWith("A master restarts empty")));
    assert.match(gain, /\(redis-1\)\. Data lost: all data → none\.$/);
    assert.match(cost, /\(redis-1\)\. Seconds without writes: 2 → [\d–]+\.$/);
});

test("no change puts a new replica into its master's zone", async () => {
    const before = await pasted("17-new-replica-beside-master");
    const [failure] = failuresOf(before);
    const changes = ["split-brain", "min-replicas", "no-replica"].flatMap(cause => changesFor(failure, cause));
    assert.ok(changes.some(({ deployment }) => deployment.hosts.length > before.hosts.length));
    for (const { label, deployment } of changes) {
        for (const master of withRole(deployment, "master")) assert.ok(replicasOf(deployment, master).every(({ zone }) => zone !== master.zone), label);
    }
});

test("commands have the pasted addresses, unless a shell would interpret them", async () => {
    const { deployment, ...names } = await paste("04-announce-ip");
    const commands = names => stepsFor(deployment, withSettings(deployment, { "failover-timeout": "9" }), names).flatMap(step => step.commands);
    assert.ok(commands(names).includes("redis-cli -h 192.0.2.1 -p 26380 SENTINEL SET m failover-timeout 9"));
    const addresses = new Map([["s1", "$(id):1"], ["s2", "--eval:2"], ["s3", "[2001:db8::3]:3"]]);
    assert.deepEqual(commands({ addresses, masterName: "m;id" }), [
        "redis-cli -h s1 -p 26379 SENTINEL SET mymaster failover-timeout 9",
        "redis-cli -h s2 -p 26379 SENTINEL SET mymaster failover-timeout 9",
        "redis-cli -h 2001:db8::3 -p 3 SENTINEL SET mymaster failover-timeout 9",
    ]);
});

test("a row names a bug only if it depends on it", async () => {
    const deployment = preset("sentinel-three-zones");
    assert.match((await bugOf(ask, await rowOf(deployment, "empty redis-1"))).title, /keeps a master that has restarted empty/);
    assert.equal(await bugOf(ask, await rowOf(deployment, "zone-cut 1")), null);
});

test("the bugs have the versions of the book's table, and names that the engine knows", async () => {
    const table = source("differences.md").split("\n").map(line => line.split("|").map(cell => cell.trim()));
    const servers = table.find(cells => cells[1] === "bug");
    for (const { title, fixedIn, fixes } of BUGS) {
        const row = table.find(cells => cells[1] === title);
        assert.deepEqual(fixedIn, servers.filter((server, index) => /^(Redis|Valkey) /.test(server) && row[index] === "no"));
        assert.equal((await ask({ scene: { hosts: ["a: master"] }, fixes, until: 1 })).error, undefined);
    }
});

function assertExists(link) {
    const [page, anchor] = link.split(".html");
    if (page === "troubleshooting" && anchor) return assert.ok(source("symptoms.toml").includes(`id = "${anchor.slice(1)}"`), link);
    const markdown = source(`${page}.md`);
    assert.ok(!anchor || markdown.includes(`{${anchor}}`) || markdown.includes(`id="${anchor.slice(1)}"`), link);
}

test("each cause links to sections that exist", () => {
    for (const field of ["symptom", "incident"]) assert.ok(Object.values(CAUSES).some(cause => cause[field]), field);
    for (const { section, symptom, incident } of Object.values(CAUSES).flatMap(cause => [cause, { ...cause, ...cause.cluster }])) {
        assertExists(section);
        assert.ok(!symptom || source("symptoms.toml").includes(`id = "${symptom}"`), symptom);
        assert.ok(!incident || source("ch11-real-incidents.md").includes(`{#${incident}}`), incident);
    }
});

test("each advice has commands, or links to sections that exist", () => {
    for (const [cause, deployment, id] of CASES) {
        const changes = changesFor(failuresOf(deployment).find(failure => failure.id === id), cause);
        const steps = changes.map(change => stepsFor(deployment, change.deployment, { addresses: new Map() }));
        assert.ok(steps[0].length, cause);
        steps.flat().filter(step => !step.commands).forEach(step => assertExists(step.link));
    }
});

test("a change that can discard data has no command, and asks for a copy", () => {
    for (const name of ["sentinel-three-zones", "cluster"]) {
        const before = withSettings(preset(name), { appendonly: "no" });
        const [replica] = withRole(before, "replica");
        const { name: promotion, never } = promotionSetting(before);
        for (const [from, to] of [
            [before, withZone(before, replica, replica.zone % 3 + 1)],
            [before, withSettings(before, { appendonly: "yes" })],
            [before, withSettings(before, { appendfsync: "always" })],
            [before, withSettings(before, { [timeoutSetting(before)]: "1234" })],
            [withSettings(before, { "min-replicas-to-write": "1" }), before],
            [withOwnSettings(before, replica, { [promotion]: never }), before],
        ]) {
            const steps = stepsFor(from, to, { addresses: new Map() });
            assert.deepEqual(steps.map(step => step.commands), [undefined]);
            assert.match(steps[0].text, /erase.* copy the data first/);
            assertExists(steps[0].link);
        }
    }
});
