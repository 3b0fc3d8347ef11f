// A paste adds to the earlier ones, and no sequence of pastes leaves the reader stuck.
import assert from "node:assert/strict";
import { test } from "node:test";

import { INITIAL, withText, withTextRead } from "../../../../src/play/deployment/state.js";
import { ask } from "./engine.mjs";
import { hostsOf, sample, settingsOf, warningsOf } from "./paste-reading.mjs";

const [SETTINGS, NODES, DEAD, SENTINEL] = ["18a-first-paste", "18b-second-paste", "01-dead-replica", "07-no-myid"].map(sample);
const FIRST = { "cluster-node-timeout": "5000", appendonly: "yes" };

const paste = (state, text) => withTextRead(ask, withText(state, text, true));
const edit = (state, text) => withTextRead(ask, withText(state, text, false));

async function after(...texts) {
    let state = INITIAL;
    for (const text of texts) state = await paste(state, text);
    return state;
}

test("settings and hosts add up in either order", async () => {
    for (const texts of [[SETTINGS, NODES], [NODES, SETTINGS]]) {
        const { reading } = await after(...texts);
        assert.deepEqual([reading.addresses.size, settingsOf(reading)], [3, FIRST]);
        assert.deepEqual(reading.understood.map(note => note.line), [1, 2, 3], "only lines of the text area");
    }
});

test("a later paste corrects a value, and says so", async () => {
    const { reading } = await after(SETTINGS, NODES, "cluster-node-timeout 9000");
    assert.deepEqual([settingsOf(reading), warningsOf(reading)], [{ ...FIRST, "cluster-node-timeout": "9000" }, ["corrected"]]);
});

test("a later view of the same cluster replaces the earlier one, and keeps the settings", async () => {
    const state = await after(SETTINGS, DEAD, DEAD.replace(",fail", "").replace("disconnected", "connected"));
    assert.deepEqual([hostsOf(state)[3], settingsOf(state)], ["redis-4, of redis-1, zone 2?", FIRST]);
});

test("another deployment is read alone", async () => {
    const others = [
        [NODES, sample("20-valkey-zones")],
        [NODES, SENTINEL],
        [NODES, sample("16-full-info-aof")],
        [NODES, sample("12-no-monitor-line")],
        [SENTINEL, sample("04-announce-ip")],
        [SENTINEL, sample("16-full-info-aof").replace("192.0.2.2", "198.51.100.2")],
        [SENTINEL, "sentinel monitor billing 172.30.0.9 6379 2"],
    ];
    for (const [first, second] of others) {
        assert.deepEqual(await after(first, "appendfsync always", second), { ...await after(second), hasForgotten: true });
    }
});

test("a refused text is forgotten, and an incomplete one is kept", async () => {
    let state = await after("appendonly yes");
    for (const [text, message] of [
        [sample("13-helm-values"), /Helm/],
        [NODES.replace("master", "master,fail"), /down/],
        [sample("12-no-monitor-line"), /`sentinel monitor` is missing/],
    ]) {
        state = await paste(state, text);
        assert.match(state.reading.message, message);
    }
    const { reading } = await paste(state, "sentinel monitor m 192.0.2.1 6379 2");
    assert.deepEqual([reading.addresses.size, settingsOf(reading)], [5, { quorum: "2", appendonly: "yes" }]);
});

test("a line that the reader removes from the text is no longer read", async () => {
    const state = await edit(await after(SETTINGS), SETTINGS.replace("appendonly yes\n", ""));
    assert.deepEqual([settingsOf(state), state.deployment.settings.appendonly], [{ "cluster-node-timeout": "5000" }, "no"]);
});

test("a paste that the reader has edited into an error does not come back", async () => {
    const refused = await edit(await after(NODES), NODES.replace("master", "master,fail"));
    assert.deepEqual(hostsOf(await paste(refused, SETTINGS)), []);
});
