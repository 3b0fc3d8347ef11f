// Text as people paste it must give the same deployment as a clean file, and no password may survive.
import assert from "node:assert/strict";
import { test } from "node:test";

import { DEFAULTS } from "../../../../src/play/deployment/deployment.js";
import { withCorrectedZone } from "../../../../src/play/deployment/edits.js";
import { cleanWithinLimit } from "../../../../src/play/deployment/paste.js";
import { read } from "./paste-reading.mjs";

const id = digit => digit.repeat(40);

const NODES = `${id("a")} 10.0.0.1:6379@16379 myself,master - 0 0 1 connected 0-5460 [77->-${id("b")}]
${id("b")} 10.0.0.2:6379@16379,cache-2.internal master - 0 1700000000000 2 connected 5461-10922
${id("c")} 2001:db8::3:6379@16379 master - 0 1700000000000 3 connected 10923-16383
${id("d")} 10.0.0.1:6380@16380 slave ${id("a")} 0 1700000000000 1 connected
${id("e")} 10.0.0.9:6379@16379 handshake - 0 0 0 disconnected`;

const SENTINEL = `sentinel monitor auth 10.0.0.1 6379 2
sentinel down-after-milliseconds auth 5000
sentinel myid ${id("1")}
sentinel known-replica auth 10.0.0.2 6379
sentinel known-sentinel auth 10.0.0.1 26379 ${id("2")}
sentinel known-sentinel auth 10.0.0.2 26379 ${id("3")}
save ""`;

const INFO = `# Replication
role:master
connected_slaves:1
slave0:ip=10.0.0.2,port=6379,state=online,offset=14,lag=0`;

const eachLine = prefix => text => text.replace(/^/gm, prefix);
const WRAPPINGS = {
    "CRLF and BOM": text => `\ufeff${text.replaceAll("\n", "\r\n")}\r\n`,
    "a shell": text => `ann@db-1:~$ redis-cli -a hunter2 cluster nodes\nWarning: Using a password with '-a'\n${text}\nann@db-1:~$ `,
    "a container's shell": text => `I have no name!@redis-0:/$ cat x\n${text}\n/data # exit\n[root@db-1 ~]# ls`,
    "redis-cli": text => `[::1]:6379> cluster nodes\n${text}\n127.0.0.1:6379[1]>`,
    PowerShell: text => `PS C:\\new\\nodes> kubectl exec redis-0 -- cat x\nDefaulted container "redis" out of: redis\n${text}`,
    "kubectl logs": eachLine("[pod/redis-0/redis] 2026-01-02T03:04:05.678Z "),
    "docker compose": eachLine("redis-1  | "),
    fish: text => `ann@db-1 ~/redis (main)> cat x\n${text}`,
    "cat -n": eachLine("    12\t"),
    "cat -v": text => text.replace(/$/gm, "^M"),
    grep: eachLine("/etc/redis/node.conf:12:"),
    "a quotation": eachLine("> "),
    "non-breaking spaces": text => text.replaceAll(" ", "\u00a0"),
    colours: eachLine("\x1b[0;32m"),
    Markdown: text => `\`\`\`text\n${text}\n\`\`\``,
    quotes: text => `"${text}"`,
    "one string": text => JSON.stringify(`${text}\n`),
    "one string with CRLF": text => `b'${text.replaceAll("\n", "\\r\\n")}'`,
};

for (const [name, wrap] of Object.entries(WRAPPINGS)) {
    test(`text from ${name} is read like a clean file`, async () => {
        for (const text of [NODES, SENTINEL, INFO]) {
            const [wrapped, plain] = [await read(wrap(text)), await read(text)];
            assert.deepEqual([wrapped.deployment, wrapped.addresses], [plain.deployment, plain.addresses]);
            assert.deepEqual(wrapped.ignored.map(note => note.why), plain.ignored.map(note => note.why));
        }
    });
}

test("each address is a zone, and stays out of the deployment", async () => {
    const { deployment, addresses, ignored } = await read(NODES);
    assert.deepEqual(deployment.hosts.map(({ role, zone }) => `${role} ${zone}`), ["master 1", "master 2", "master 3", "replica 1"]);
    assert.equal(addresses.get("redis-3"), "[2001:db8::3]:6379");
    assert.deepEqual(ignored.map(({ line, why }) => [line, why]), [[5, "handshake"]]);
    assert.doesNotMatch(JSON.stringify(deployment), /10\.0\.0|db8|internal/);
});

test("settings alone give no hosts", async () => {
    const { deployment } = await read('1) "appendonly"\n2) "yes"\n3) "save"\n4) ""');
    assert.deepEqual(deployment.hosts, []);
    assert.deepEqual(deployment.settings, { ...DEFAULTS.replication, appendonly: "yes", save: "" });
});

test("a manifest's role label is not a node", async () => {
    const { deployment } = await read("labels:\n  role: master\nredis.conf: |\n  appendonly yes");
    assert.deepEqual(deployment.hosts, []);
});

test("a cluster's setting is reported as ignored in another mode", async () => {
    const { understood, ignored } = await read("appendonly yes\ncluster-node-timeout 5000");
    assert.deepEqual(understood.map(note => note.name), ["appendonly"]);
    assert.deepEqual(ignored, [{ line: 2, name: "cluster-node-timeout", why: "no-cluster" }]);
});

test("merging two pasted zones leaves no clients in the empty one", async () => {
    const { deployment } = await read(NODES);
    const clientsAfterMoving = index => withCorrectedZone(deployment, deployment.hosts[index], 2).clientZones;
    assert.deepEqual(clientsAfterMoving(2), [1, 2]);
    assert.deepEqual(clientsAfterMoving(0), [1, 2, 3], "zone 1 still has a replica");
});

test("files that disagree are rejected, with the lines of the text area", async () => {
    await assert.rejects(read("$ cat a.conf\nappendonly yes\n$ cat b.conf\n\nappendonly no"), /Lines 2 and 5 disagree about appendonly/);
});

test("no password survives cleaning", () => {
    const lines = [
        "requirepass hunter2",
        '# masterauth "a\\nb\\n hunter2"',
        "[pod/redis-0/redis] PRIMARYAUTH\thunter2",
        "sentinel auth-pass shop hunter2",
        "sentinel sentinel-pass hunter2",
        "user default on >hunter2 ~* +@all",
        "$ redis-server --requirepass hunter2",
        "$ redis-cli -u redis://ann:hunter2@db info",
        "$ REDISCLI_AUTH=hunter2 redis-cli --pass hunter2",
        "127.0.0.1:6379> AUTH ann hunter2",
        "  password: hunter2",
        '1) "requirepass"\n2) "hunter2"',
        "requirepass\nhunter2",
        "masterauth\n\nhunter2\n",
        'redis-1  | 1) "requirepass"\nredis-1  | 2) "hunter2"',
        '1# "requirepass" => "hunter2"',
        '"port","6379","masterauth","a\\",\\"hunter2"',
        '{"requirepass":"hunter2","port":"6379"}',
        '{"requirepass":"hunter2',
        '[\n  "requirepass",\n  "hunter2"\n]',
        "{'masterauth': 'hunter2'}",
        '31) "auth-pass"\n32) "hunter2"',
        "$ redis-cli -a 'a hunter2' -h db info",
        "$ redis-cli -a a hunter2",
        '  - "--requirepass"\n  - "hunter2"',
        "  - name: REDIS_PASSWORD\n    value: hunter2",
        '"port 6379\\nrequirepass hunter2\\n"',
    ];
    for (const line of lines) assert.doesNotMatch(JSON.stringify(cleanWithinLimit(line)), /hunter2/, line);
});

test("the limits have messages", async () => {
    await assert.rejects(read("é".repeat(600_000)), /longer than 1 MB/);
    await assert.rejects(read("x\n".repeat(400_000)), /more than 50000 lines/);
    const replicas = Array.from({ length: 30 }, (_, index) => `slave${index}:ip=10.0.1.${index},port=6379,state=online,offset=1,lag=0`);
    await assert.rejects(read(["role:master", ...replicas].join("\n")), /more than 30/);
    await assert.rejects(read("<img src=x>"), /No line of this text/);
});

test("a megabyte of any shape is answered without stalling", { timeout: 60_000 }, async () => {
    const units = [" ", '"a",', "-cli -a ", "kubectl exec ", "save 1 1\n", "role:slave\n", "slots\n0\n", `${id("a")} :0 master `];
    for (const unit of units) {
        // Stay below the limits of bytes and of lines, so that the text is really read.
        const text = unit.repeat(Math.floor(Math.min(1_000_000 / unit.length, 49_000 / (unit.split("\n").length - 1))));
        await assert.rejects(read(text), /paste|check/i, unit);
    }
});
