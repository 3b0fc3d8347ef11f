// The page reports only on the reader's current pastes, whatever the reader has done before.
import assert from "node:assert/strict";
import { test } from "node:test";

import { PRESETS, problem } from "../../../../src/play/deployment/deployment.js";
import { withHost, withSettings, withZone, withoutHost } from "../../../../src/play/deployment/edits.js";
import { cleanWithinLimit } from "../../../../src/play/deployment/paste.js";
import { INITIAL, testable, withEdit, withMode, withPreset, withReport, withText, withTextRead } from "../../../../src/play/deployment/state.js";
import { ask } from "./helpers.mjs";
import { generator } from "./paste-random.mjs";
import { hostsOf, sample, settingsOf, warningsOf } from "./paste-reading.mjs";

const HISTORIES = 150;
const STEPS = 12;
const KINDS = ["replication", "sentinel", "cluster"];

const staticFile = port => `$ cat sentinel-${port}.conf\nport ${port}\nsentinel monitor m 192.0.2.1 6379 2\n`;
const WITHOUT_HOSTS = [
    "sentinel monitor billing 172.30.0.9 6379 2",
    staticFile(26379),
    staticFile(26379) + staticFile(26380),
    "appendonly yes",
    sample("14-config-get-piped"),
    sample("18a-first-paste"),
];
const WITH_HOSTS = ["01-dead-replica", "04-announce-ip", "07-no-myid", "16-full-info-aof", "18b-second-paste", "22-two-sentinels"].map(sample);
const INCOMPLETE = ["09-info-of-a-cluster-node", "12-no-monitor-line"].map(sample);
const REFUSED = ["hello", sample("13-helm-values"), "x\n".repeat(50_001)];
const TEXTS = [...WITHOUT_HOSTS, ...WITH_HOSTS, ...INCOMPLETE];

const paste = (state, text) => withTextRead(ask, withText(state, text, true));
const textOf = files => TEXTS.find(text => String(cleanWithinLimit(text).files) === String(files));

/** Something that the reader does between two pastes. */
function randomAction(rng, state) {
    const edit = change => withEdit(state, deployment => deployment.hosts.length ? change(deployment) : withHost(deployment, { role: "master", zone: 1 }));
    return rng.pick([
        () => INITIAL,
        () => withPreset(state, rng.pick(["", ...Object.keys(PRESETS)])),
        () => withMode(state, rng.pick(KINDS)),
        () => withText(state, "not read", rng.oneIn(2)),
        () => withReport(state, { deployment: state.deployment, results: [], rows: [] }),
        () => edit(deployment => withSettings(deployment, { "min-replicas-max-lag": "7" })),
        () => edit(deployment => withZone(deployment, rng.pick(deployment.hosts), 5)),
        () => edit(deployment => withHost(deployment, { role: "replica", of: "redis-1", zone: 4 })),
        () => edit(deployment => withoutHost(deployment, deployment.hosts.at(-1))),
        () => edit(deployment => ({ ...deployment, restartDelay: 9, clientZones: [2] })),
    ])();
}

test("after any history, a paste leaves the state of a fresh page that got only the current pastes", async () => {
    for (let seed = 1; seed <= HISTORIES; seed++) {
        const rng = generator(seed);
        let state = INITIAL;
        for (let step = 0; step < STEPS; step++) {
            const where = `seed ${seed}, step ${step}`;
            if (rng.oneIn(2)) {
                state = randomAction(rng, state);
                continue;
            }
            const text = rng.pick(rng.oneIn(6) ? REFUSED : TEXTS);
            state = await paste(state, text);

            const current = state.pastes.map(textOf).reverse();
            let fresh = INITIAL;
            for (const each of REFUSED.includes(text) ? [...current, text] : current) fresh = await paste(fresh, each);
            // Only the page that had the earlier pastes can say that it has forgotten them.
            assert.deepEqual({ ...state, hasForgotten: false }, fresh, where);

            assert.deepEqual(state.reports, [], where);
            if (REFUSED.includes(text)) assert.equal(testable(state), null, where);
            for (const { name } of state.deployment?.hosts ?? []) {
                const machine = state.names.addresses.get(name).split(":")[0];
                assert.ok(current.join().includes(machine), `${where}: ${name}`);
            }
        }
    }
});

test("a text that lists no hosts gets none, and a request for them", async () => {
    for (const text of WITHOUT_HOSTS) {
        const state = await paste(withPreset(INITIAL, "cluster"), text);
        assert.deepEqual(warningsOf(state.reading), [`no-hosts-${state.deployment.kind}`], text);
        for (const { deployment } of KINDS.map(kind => withMode(state, kind))) assert.match(problem(deployment), /no hosts/, text);
    }
});

test("two static files of sentinels and the master's INFO give two sentinels", async () => {
    const state = await paste(await paste(INITIAL, staticFile(26379) + staticFile(26380)), sample("16-full-info-aof"));
    assert.deepEqual(state.deployment.hosts.map(host => host.name), ["redis-1", "redis-2", "s1", "s2"]);
});

test("hosts that the reader enters get the pasted settings", async () => {
    const state = withEdit(await paste(INITIAL, "appendonly yes"), deployment => withHost(deployment, { role: "master", zone: 1 }));
    assert.deepEqual([hostsOf(state), settingsOf(state), problem(testable(state))], [["redis-1, zone 1"], { appendonly: "yes" }, null]);
});

test("emptying the box removes the table of its text, but not that of an example", async () => {
    const tested = state => withReport(state, { deployment: state.deployment, results: [], rows: [] });
    const emptied = withText(tested(await paste(INITIAL, WITH_HOSTS[0])), "", true);
    assert.deepEqual([emptied.reports.length, emptied.pastes.length], [0, 1]);
    assert.equal(withText(withText(tested(INITIAL), "not read", false), "", true).reports.length, 1);
});
