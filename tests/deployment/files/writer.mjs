// The process of a `Load`. In each interval, it writes to each shard plainly, and with a `WAIT` for each possible number of replicas.
// Each message of its parent is answered with all writes so far.

/** @import { Write } from "../writes.mjs" */
/** @import { ClientOptions } from "./load.mjs" */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { ClusterClient, SentinelClient } from "../clients.mjs";
import { INTERVAL } from "./load.mjs";
import { ProxyClient } from "./proxy-client.mjs";
import { PASSWORDS } from "./templates.mjs";

/** @type {ClientOptions & {prefix: string}} */
const options = JSON.parse(process.argv[2]);
const login = { password: PASSWORDS["node password"] };
const replicasOfMaster = { sentinel: 2, cluster: 1, proxy: 0 }[options.kind];

/** One for each shard. */
function newClients() {
    switch (options.kind) {
        case "sentinel": return [new SentinelClient(login, options.master, options.endpoints, { password: PASSWORDS["sentinel password"], keepAlive: true })];
        case "cluster": return options.shards.map(shard => new ClusterClient(login, options.endpoints, shard));
        case "proxy": return options.tags.map(tag => new ProxyClient(login, options.endpoint, tag));
    }
}

/**
 * Starts to write, and returns the list that grows with each write. Each write waits for `replicas`, unless that is 0.
 * @type {(client: ReturnType<typeof newClients>[number], name: string, replicas: number) => Write[]}
 */
function startWriting(client, name, replicas) {
    /** @type {Write[]} */
    const writes = [];
    async function writeOnce() {
        /** @type {Write} */
        const write = { key: `${client.tag}${options.prefix}:${name}:${writes.length}`, at: Date.now() };
        writes.push(write);
        if (await client.set(write.key) !== "OK") return;
        write.acknowledged = Date.now();
        if (replicas && "confirm" in client && await client.confirm(replicas)) write.confirmed = replicas === replicasOfMaster ? "all" : "some";
    }
    client.started.then(async () => {
        for (;;) {
            const done = client.isReady && writeOnce();
            // A later write must not come between a write and its `WAIT`.
            if (replicas) await done;
            await sleep(INTERVAL);
        }
    });
    return writes;
}

const writeToEachShard = (/** @type {number} */ replicas) => newClients().map((client, shard) => startWriting(client, `${replicas}:${shard}`, replicas));
const plain = writeToEachShard(0);
const waiting = Array.from({ length: replicasOfMaster }, (_, index) => writeToEachShard(index + 1)).flat();
process.on("message", () => process.send?.({ plain, waiting }));
