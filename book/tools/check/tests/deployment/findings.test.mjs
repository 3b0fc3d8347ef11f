// What a report must say: which hosts a zone stands for, and that the sentinels survive no loss.
import assert from "node:assert/strict";
import { test } from "node:test";

import { withRole } from "../../../../src/play/deployment/deployment.js";
import { withDown, withHost, withSettings, withZone, withoutHost } from "../../../../src/play/deployment/edits.js";
import { failuresOf } from "../../../../src/play/deployment/failures.js";
import { toMarkdown } from "../../../../src/play/deployment/markdown.js";
import { causeText, subject, targetsText } from "../../../../src/play/deployment/words.js";
import { diagnosisOf, preset, reportOf, rowOf } from "./helpers.mjs";
import { read, sample } from "./paste-reading.mjs";

/** Each sentinel has a zone of its own, so none fails together with the master. */
function withSentinels(count, quorum) {
    const base = preset("sentinel-two-zones", { quorum: String(quorum) });
    const zones = Array.from({ length: count }, (_, index) => 3 + index);
    return zones.reduce((result, zone) => withHost(result, { role: "sentinel", zone }), withRole(base, "sentinel").reduce(withoutHost, base));
}

const WITHOUT_S1 = "sentinel-down s1";

test("two sentinels on hosts without a node get a finding, and the advice to add a third", async () => {
    const { deployment } = await read(sample("22-two-sentinels"));
    assert.ok(failuresOf(deployment).some(({ id }) => id === WITHOUT_S1));
    const markdown = toMarkdown(await reportOf(deployment, [WITHOUT_S1]));
    assert.match(markdown, /^\d\. \*\*A master crashes while a sentinel is down \(s1, s2\)\*\*: Writes stop until an operator steps in/m);
    assert.match(markdown, /Change 1 · Add a sentinel in zone \d, so that there are 3\./);
});

test("a dead sentinel is listed exactly if it prevents a failover that would otherwise succeed", () => {
    for (let count = 1; count <= 6; count++) {
        for (let quorum = 1; quorum <= count + 1; quorum++) {
            const isListed = failuresOf(withSentinels(count, quorum)).some(({ id }) => id === WITHOUT_S1);
            assert.equal(isListed, quorum <= count && (count < 3 || quorum === count), `${count} sentinels, quorum ${quorum}`);
        }
    }
});

for (const [name, deployment, expected, label] of [
    ["one sentinel", withSentinels(1, 1), "sentinel-majority", /3 sentinels/],
    ["two sentinels", withSentinels(2, 2), "sentinel-majority", /so that there are 3/],
    ["a quorum of all sentinels", withSentinels(3, 3), "quorum", /`quorum` to `2`/],
    ["three sentinels of which one is down", withDown(withSentinels(3, 2), { name: "s3" }, true), "already-down", /Repair or replace s3/],
]) {
    test(`with ${name}, a dead sentinel prevents the failover, and the advice helps`, async () => {
        assert.equal((await rowOf(deployment, WITHOUT_S1)).outcome.recovers, "no");
        const { cause, remedies: [remedy] } = await diagnosisOf(deployment, WITHOUT_S1);
        assert.deepEqual([cause, remedy.outcome.recovers], [expected, "yes"]);
        assert.match(remedy.label, label);
    });
}

test("a shard on one host is named with its address on the page, and without it in the Markdown", async () => {
    const { deployment, ...names } = await read(sample("23-shard-on-one-host"));
    const row = { ...await rowOf(withSettings(deployment, { "cluster-node-timeout": "2000" }), "zone-lost 1"), cause: "same-zone" };
    const markdown = toMarkdown({ deployment, rows: [row] });
    assert.match(markdown, /A zone is lost \(zone 1: redis-1 and redis-4\)/);
    assert.doesNotMatch(markdown, /192\.0\.2/);
    assert.equal(subject(row.worst.failure, names), "zone 1: 192.0.2.1");
    assert.match(causeText(row), /This affects redis-1 and redis-4\.$/);
    assert.equal(targetsText(deployment, withZone(deployment, { name: "redis-4" }, 2), names), "Zone 2 is the zone of 192.0.2.2.");
});

test("every failure of a zone names its machines", async () => {
    for (const name of ["04-announce-ip", "20-valkey-zones", "21-pods-and-machines", "23-shard-on-one-host"]) {
        const { deployment, ...names } = await read(sample(name));
        for (const failure of failuresOf(deployment).filter(({ zone }) => zone)) {
            const machine = names.zoneNames.get(failure.zone) ?? names.addresses.get(failure.hosts[0].name).split(":")[0];
            assert.ok(subject(failure, names).includes(machine), `${name}: ${subject(failure, names)}`);
            assert.ok(subject(failure).includes(failure.hosts[0].name), `${name}: ${subject(failure)}`);
        }
    }
});

test("a machine does not name the zone to which one of its nodes has moved", async () => {
    const { deployment, ...names } = await read(sample("23-shard-on-one-host"));
    const failure = failuresOf(withZone(deployment, { name: "redis-4" }, 2)).find(({ id }) => id === "zone-lost 2");
    assert.equal(subject(failure, names), "zone 2: 192.0.2.2 and redis-4");
});
