// What the reader makes of each file in `pastes`, and of other shapes in which operators publish their text.
import assert from "node:assert/strict";
import { test } from "node:test";

import { hostsOf, read, sample, settingsOf, warningsOf } from "./paste-reading.mjs";

const MASTERS = ["redis-1, zone 1?", "redis-2, zone 2?", "redis-3, zone 3?"];
const PAIR = ["redis-1, zone 1?", "redis-2, of redis-1, zone 2?"];
const sentinels = (...zones) => zones.map((zone, index) => `s${index + 1}, zone ${zone}?`);
const FAST = { quorum: "2", "down-after-milliseconds": "5000" };
const placed = (...zones) => zones.map((zone, index) => `redis-${index + 1}, ${index < 3 ? "" : `of redis-${index - 2}, `}zone ${zone}`);

/** The kind, the hosts and the settings that are read. */
const READ = {
    "01-dead-replica": ["cluster", [...MASTERS, "redis-4, of redis-1, zone 2?, down", "redis-5, of redis-2, zone 3?", "redis-6, of redis-3, zone 1?"], {}],
    "02-priority-0": ["sentinel", [PAIR[0], `${PAIR[1]}, replica-priority 0`, ...sentinels(1, 2, 3)], FAST],
    "03-crash-and-quick-restart": ["sentinel", [...PAIR, ...sentinels(1, 2, 3)], { ...FAST, appendonly: "no" }],
    "04-announce-ip": ["sentinel", [...PAIR, ...sentinels(1, 1, 2)], FAST],
    "05-wrong-cause": ["sentinel", [...PAIR, "redis-3, of redis-1, zone 3?", ...sentinels(2, 3, 1)], { quorum: "2", "min-replicas-to-write": "1" }],
    "06-advice-causes-outage": ["sentinel", [...PAIR, "redis-3, of redis-1, zone 2?", ...sentinels(1, 2, 3)], FAST],
    "07-no-myid": ["sentinel", [...PAIR, "redis-3, of redis-1, zone 3?", ...sentinels(2, 3, 1)], FAST],
    "08-info-sentinel": ["sentinel", [...PAIR, ...sentinels(1, 2, 3)], {}],
    "10-cluster-check": ["cluster", MASTERS, {}],
    "11-remark": ["cluster", MASTERS, {}],
    "14-config-get-piped": ["cluster", [], { "cluster-node-timeout": "5000" }],
    "15-persistence-on-replica-only": ["replication", [PAIR[0], `${PAIR[1]}, appendonly yes`], { appendonly: "no" }],
    "16-full-info-aof": ["replication", PAIR, { appendonly: "yes" }],
    "17-new-replica-beside-master": ["cluster", [
        ...MASTERS, "redis-4, of redis-1, zone 2?", "redis-5, of redis-1, zone 3?", "redis-6, of redis-2, zone 3?", "redis-7, of redis-3, zone 1?",
    ], {}],
    "18a-first-paste": ["cluster", [], { "cluster-node-timeout": "5000", appendonly: "yes" }],
    "18b-second-paste": ["cluster", MASTERS, {}],
    "19-config-get-of-a-master": ["cluster", [], { "cluster-node-timeout": "5000" }],
    "20-valkey-zones": ["cluster", placed(1, 2, 3, 1, 1, 3), {}],
    "21-pods-and-machines": ["cluster", placed(1, 2, 3, 1, 3, 2), {}],
    "valkey-9-cluster-shards": ["cluster", [...placed(1, 2, 3), "redis-4, of redis-1, zone 4, down"], {}],
};

for (const [name, expected] of Object.entries(READ)) {
    test(`${name} is read`, async () => {
        const pasted = await read(sample(name));
        assert.deepEqual([pasted.deployment.kind, hostsOf(pasted), settingsOf(pasted)], expected);
        assert.doesNotMatch(JSON.stringify(pasted.deployment), /192\.0|127\.0|zone-a|worker/);
    });
}

test("the names of zones, machines and the master are returned beside the deployment", async () => {
    assert.deepEqual([...(await read(sample("20-valkey-zones"))).zoneNames], [[1, "zone-a"], [2, "zone-b"], [3, "zone-c"]]);
    assert.equal((await read(sample("21-pods-and-machines"))).zoneNames.get(3), "worker-3");
    assert.equal((await read(sample("04-announce-ip"))).masterName, "m");
    assert.equal((await read("sentinel monitor $x&y 192.0.2.1 6379 2")).masterName, null);
});

const [NODES, SENTINEL, INFO] = ["18b-second-paste", "07-no-myid", "16-full-info-aof"].map(sample);
const INFO_SENTINEL = "# Sentinel\nmaster0:name=m,status=ok,address=192.0.2.1:6379,slaves=2,sentinels=3\n";
const REPLICA_INFO = "role:slave\nmaster_host:192.0.2.1\nmaster_port:6379\nslave_priority:0\n";

const REFUSED = {
    "09": [sample("09-info-of-a-cluster-node"), /this is a cluster.*`CLUSTER NODES`/],
    12: [sample("12-no-monitor-line"), /`sentinel monitor` is missing/],
    13: [sample("13-helm-values"), /Helm values.*`CLUSTER NODES`/],
    "INFO sentinel": [INFO_SENTINEL, /`INFO sentinel`.*`SENTINEL MASTER/],
    ROLE: ['1) "master"\n2) (integer) 31\n3) 1) 1) "192.0.2.2"\n      2) "6379"\n      3) "31"', /`ROLE`.*`INFO`/],
    "CLUSTER SLOTS": ['1) 1) (integer) 0\n   2) (integer) 5460\n   3) 1) "192.0.2.1"\n      2) (integer) 6379', /`CLUSTER SLOTS`.*`CLUSTER NODES`/],
    "CLUSTER INFO": ["cluster_state:ok\ncluster_known_nodes:6", /`CLUSTER INFO`.*`CLUSTER NODES`/],
    "a Compose file": ["services:\n  cache:\n    command: redis-server --appendonly yes", /Compose file/],
    "a manifest": ["apiVersion: apps/v1\nkind: StatefulSet\nspec:\n  replicas: 3", /Kubernetes manifest/],
    "a log": ["1:X 02 Jan 2026 03:04:05.678 # +sdown master m 192.0.2.1 6379", /a log/],
    "a master beside a sentinel's log": [`${INFO}1:X 02 Jan 2026 03:04:05.678 # +sdown master m 192.0.2.1 6379`, /sentinels are not listed/],
    "pods alone": [sample("21-pods-and-machines").split("$ kubectl")[1].replace(/.*/, ""), /no roles/],
    "a dead master with slots": [NODES.replace("master", "master,fail?"), /Line 1 shows a master that is down/],
    "a master that the sentinels report down": [SENTINEL + INFO_SENTINEL.replace("ok", "odown"), /Line 8 shows a master that is down/],
    "a filtered list": [`$ redis-cli -a hunter2 cluster nodes | grep master\n${NODES}`, /without a filter/],
    "an abridged list": [`${NODES}...`, /missing from the text/],
    "a check that cannot reach a node": [`Could not connect to Redis at 192.0.2.4:6379: Connection refused\n${sample("10-cluster-check")}`, /unreachable/],
    "fewer nodes than CLUSTER INFO counts": [`cluster_known_nodes:6\n${NODES}`, /counts 6 .* only 3/],
    "fewer replicas than the master counts": [INFO.replace("slaves:1", "slaves:2"), /counts 2 .* only 1.*`INFO replication`/],
    "fewer sentinels than a sentinel counts": [SENTINEL + INFO_SENTINEL.replace("sentinels=3", "sentinels=5"), /counts 4 .* only 2/],
    "a cluster before and after a resharding": [NODES + NODES.replace("0-5460", "0-99"), /Lines 1 and 4 .* before and after/],
    "a group before and after a failover": [SENTINEL + REPLICA_INFO.replace(".1\n", ".2\n"), /Lines 1 and 8 .* before and after/],
    "two monitored masters": [`${SENTINEL}sentinel monitor other 192.0.2.9 6379 2`, /Line 7 is about a second master/],
    "names in one list and addresses in another": [SENTINEL.replace(/192\.0\.2\.(\d)/g, "db$1.example") + INFO, /counted twice/],
    "a sentinel that knows its master as a replica": [`${SENTINEL}sentinel known-slave m 192.0.2.1 6379`, /Line 7 lists the master as its own replica/],
    "a master that lists its own address": [`192.0.2.2:6379> info\n${INFO}`, /lists the master as its own replica/],
    "a node that follows itself": [`192.0.2.1:6379> info\n${REPLICA_INFO}`, /Line 3 lists the master as its own replica/],
    "a cluster node that follows itself": [`${NODES}${"e".repeat(40)} 192.0.2.9:1@2 slave ${"e".repeat(40)} 0 0 1 connected`, /Line 4 .* its own replica/],
    "a file that is commented out": [`$ cat sentinel.conf\n${SENTINEL.replace(/^./gm, "#$&")}`, /Every line .* is a comment/],
    "output in comments below a sentence": [`This is what I get\n${NODES.replace(/^./gm, "# $&")}`, /Most lines .* are comments/],
    "a replica of a replica": [`${REPLICA_INFO}connected_slaves:1`, /replica of a replica/],
};

for (const [name, [text, message]] of Object.entries(REFUSED)) {
    test(`${name} is refused with the next step`, () => assert.rejects(read(text), message));
}

test("wrapped and joined lines of CLUSTER NODES are read like whole ones", async () => {
    const text = sample("01-dead-replica");
    const expected = hostsOf(await read(text));
    for (const shape of [text.replace(/.{80}/g, "$&\n"), text.replace(/(.{1,60})(?: |\n)/g, "$1\n"), text.replaceAll("\n", " ")]) {
        assert.deepEqual(hostsOf(await read(shape)), expected, shape);
    }
});

test("a dead master without slots is left out with a note", async () => {
    const pasted = await read(`${NODES}${"e".repeat(40)} :0@0 master,fail,noaddr - 1 1 0 disconnected`);
    assert.deepEqual(hostsOf(pasted), MASTERS);
    assert.deepEqual(pasted.ignored, [{ line: 4, name: "CLUSTER NODES", why: "dead" }]);
});

test("a replica that the sentinel knows but the master does not list is down", async () => {
    assert.deepEqual(hostsOf(await read(SENTINEL + INFO)).slice(1, 3), [PAIR[1], "redis-3, of redis-1, zone 3?, down"]);
});

test("a replica's priority is assumed for one of several, unless a prompt shows its address", async () => {
    const guessed = await read(SENTINEL + REPLICA_INFO);
    assert.equal(hostsOf(guessed)[1], `${PAIR[1]}, replica-priority 0?`);
    assert.ok(warningsOf(guessed).includes("guessed-replica"));
    for (const prompt of ["192.0.2.3:6379> info", "$ redis-cli -a hunter2 -h 192.0.2.3 info"]) {
        const hosts = hostsOf(await read(`${SENTINEL}${prompt}\n${REPLICA_INFO}`));
        assert.deepEqual(hosts.slice(1, 3), [PAIR[1], "redis-3, of redis-1, zone 3?, replica-priority 0"]);
    }
});

test("a setting that only a replica states is assumed for the master", async () => {
    const pasted = await read("replicaof 192.0.2.1 6379\n# 主节点密码\nappendonly yes # 开启");
    assert.deepEqual([pasted.deployment.settings.appendonly, settingsOf(pasted)], ["yes", {}]);
    assert.equal(pasted.deployment.sources["redis-2 appendonly"], "read");
    assert.ok(warningsOf(pasted).includes("from-replica"));
});

test("headings say which node a block belongs to", async () => {
    const pasted = await read("Master:\n```\nappendonly no\n```\nSlave:\n```\nslaveof 192.0.2.1 6379\nappendonly yes\n```\nsave the file and restart");
    assert.deepEqual([hostsOf(pasted), settingsOf(pasted)], READ["15-persistence-on-replica-only"].slice(1));
});

test("a sentinel's own address is taken only where it is certain", async () => {
    const own = async before => (await read(before + SENTINEL)).addresses;
    assert.equal((await own("bind 127.0.0.1 192.0.2.9\nport 26380\n")).get("s3"), "192.0.2.9:26380");
    for (const before of ["bind 0.0.0.0\n", "bind 127.0.0.1\n", "bind 192.0.2.8 192.0.2.9\n", "appendonly no\nbind 192.0.2.9\n"]) {
        assert.equal((await own(before)).get("s3"), "", before);
    }
});

test("the list of pods joins a pod's name and its address", async () => {
    const pods = [1, 2, 3].map(number => `db-${number}   2/2   Running   0   9d   192.0.2.${number}   worker-${Math.min(number, 2)}\n`);
    const file = SENTINEL.replace(/192\.0\.2\.(\d)/g, "db-$1.db.svc");
    const pasted = await read(`$ kubectl exec -it db-1 -c sentinel -- cat sentinel.conf\n${file}$ redis-cli info\n${INFO}${pods.join("")}`);
    assert.deepEqual(hostsOf(pasted), [
        "redis-1, zone 1", "redis-2, of redis-1, zone 2", "redis-3, of redis-1, zone 2, down", "s1, zone 1", "s2, zone 2", "s3, zone 2",
    ]);
});

test("masked addresses do not merge hosts", async () => {
    const pasted = await read(SENTINEL.replace(/192\.0\.2\.\d/g, "x.x.x.x"));
    assert.equal(pasted.deployment.hosts.length, 6);
    assert.deepEqual(new Set(pasted.addresses.values()), new Set([""]));
});

test("a disconnected replica at an address that the master does not list is another host", async () => {
    const pasted = await read(`${INFO}192.0.2.3:6379> info\n${REPLICA_INFO}master_link_status:down`);
    assert.deepEqual(hostsOf(pasted).slice(1), [PAIR[1], "redis-3, of redis-1, zone 3?, down, replica-priority 0"]);
});
