// Answers one summary request with real servers, by the rules of `book/tools/engine/src/summary.rs`.
// The request is the argument, and the answer is printed. This program is the first process of a PID namespace, so
// the kernel kills all servers when it ends. It also ends when its standard input closes.

/** @import { Act, Request } from "../../book/src/play/deployment/types.js" */
/** @import { ClusterClient, SentinelClient } from "./clients.mjs" */
/** @import { Write } from "./writes.mjs" */
import { mkdtempSync, rmSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Cluster, SentinelGroup } from "./groups.mjs";
import { Network } from "./network.mjs";
import { PORT, Server } from "./servers.mjs";
import { waitsOf } from "./writes.mjs";

const POLL = 250;
/** A write that has waited for longer than this counts as failed. */
const TIMEOUT = 100;
const REACTION = 2000;
const AGREE_WITHIN = 60_000;
const WRITE_WITHIN = 10_000;

/** @type {Request} */
const request = JSON.parse(process.argv[2]);
const hosts = request.scene.hosts.map(line => {
    const [name, role, , of] = line.replace(/: (cluster )?/, " ").split(" ");
    return { name, role, of };
});
const network = new Network(hosts.map(host => host.name));
// The files are in memory, because a busy disk stalls a server in `fsync`.
const folder = mkdtempSync("/dev/shm/ha-trial-");
/** @type {Server[]} */
const servers = [];
process.on("exit", () => {
    servers.forEach(server => server.signal("SIGKILL"));
    rmSync(folder, { recursive: true, maxRetries: 5 });
});
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.exit(1));
process.stdin.on("end", () => process.exit(1)).resume();

for (const host of hosts.filter(({ role }) => role !== "client")) servers.push(new Server(host, request, network, folder));
const group = request.settings.clients === "cluster" ? new Cluster(servers) : new SentinelGroup(servers);
await group.form();

/** @type {{name: string, client: ClusterClient | SentinelClient, writes: Write[]}[]} One for each client host and shard. */
const writers = hosts.filter(({ role }) => role === "client")
    .flatMap(({ name }) => group.clientsAt(network.address(name)).map(client => ({ name, client, writes: [] })));
await Promise.all(writers.map(({ client }) => client.started));
const began = new Date();
const origin = performance.now();
const now = () => Math.round(performance.now() - origin);

/** Lets each client of a host write once. */
function writeOnce(/** @type {unknown} */ host) {
    for (const { name, client, writes } of writers.filter(({ name, client }) => name === host && client.isReady)) {
        /** @type {Write} */
        const write = { key: `${client.tag}${name}:${writes.length}`, at: now() };
        writes.push(write);
        client.set(write.key).then(reply => {
            if (reply === "OK") write.acknowledged = now();
        });
    }
}

/** Lets the clients of a host write at an interval. */
async function load(/** @type {unknown} */ host, /** @type {number} */ interval) {
    for (;;) {
        writeOnce(host);
        // The extra millisecond keeps a timer that fires early from writing twice.
        await sleep(interval + 1 - (now() + 1) % interval);
    }
}

/** @param {Act} act */
async function perform(act) {
    const server = /** @type {Server} */ (servers.find(({ host }) => host.name === act.host));
    switch (act.do) {
        case "load": return void load(act.client, Number(act.every));
        case "write": return writeOnce(act.client);
        case "ask": return server.run(String(act.command).replace(/(redis-\d+) \d+/, (_, name) => `${network.address(name)} ${PORT}`));
        // This keeps the page cache. So a power loss is staged correctly only for a node without an append-only file.
        case "kill": return server.signal("SIGKILL");
        case "stop": return server.signal("SIGTERM");
        case "pause": return server.signal("SIGSTOP");
        case "resume": return server.signal("SIGCONT");
        case "restart": return server.start();
        case "lose-data": return server.loseData();
        case "cut": return network.cut(/** @type {string[]} */ (act.from), /** @type {string[]} */ (act.to));
        case "heal-all": return network.heal();
        default: throw new Error(`A trial cannot perform the act "${act.do}".`);
    }
}

/** The state of each client host. `writes` has a list for each shard. */
function clients() {
    return hosts.filter(({ role }) => role === "client").map(({ name }) => {
        const writes = writers.filter(writer => writer.name === name).map(writer => writer.writes);
        const waits = writes.map(shard => waitsOf(shard));
        const writing = waits.flat().every(({ from, to }) => to !== undefined || now() - from <= TIMEOUT);
        return { name, writing, writes, waits: waits.map(shard => shard.map(({ from, to = now() }) => [from, to])) };
    });
}

const allWrite = () => clients().every(({ writing }) => writing);

/**
 * Waits at least until `earliest`, and then until the run `isDone`, but at most until `latest`. Returns the time.
 * @param {number} earliest
 * @param {number} latest
 * @param {() => boolean | Promise<boolean>} isDone
 */
async function playTo(earliest, latest, isDone) {
    while (now() < latest && !(now() >= earliest && await isDone())) await sleep(POLL - now() % POLL);
    return now();
}

const { hold, repair } = request.summary;
for (const act of request.acts) {
    if (Number(act.at) > now()) await sleep(Number(act.at) - now());
    await perform(act);
}
const isOver = async () => (repair.length > 0 || await group.agrees()) && allWrite();
const repaired = await playTo(Math.max(hold, now() + REACTION), request.until, isOver);
const before = clients();
if (repair.length) {
    for (const act of repair) await perform(act);
    const agreed = await playTo(repaired + REACTION, repaired + AGREE_WITHIN, () => group.agrees());
    await playTo(agreed, agreed + WRITE_WITHIN, allWrite);
}

const after = clients();
const acknowledged = writers.flatMap(({ writes }) => writes).filter(write => write.acknowledged !== undefined);
const stored = new Set((await Promise.all(group.nodes.map(node => node.run("KEYS *")))).flat());
const lost = acknowledged.filter(({ key }) => !stored.has(key));
const answer = {
    clients: after.map(({ name, writing, writes, waits }, index) => ({
        name,
        recovered: before[index].writing,
        writing,
        downtime: Math.max(...waits.flat().map(([from, to]) => to - from)),
        shards: writes.map((all, shard) => ({ waits: waits[shard], lost: all.filter(write => lost.includes(write)).map(write => write.at) })),
    })),
    acknowledged: acknowledged.length,
    repaired,
    until: now(),
    log: [`The writes began at ${began.toISOString()}.`, ...servers.map(server => server.log())].join("\n"),
};
process.stdout.write(JSON.stringify(answer), () => process.exit(0));
