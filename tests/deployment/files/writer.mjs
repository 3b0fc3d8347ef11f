// The process of a `Load`. It writes to each shard twice in each interval: once plainly, and once with `WAIT`, unless it uses a proxy.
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

/** One for each shard. */
function newClients() {
    switch (options.kind) {
        case "sentinel": return [new SentinelClient(login, options.master, options.endpoints, { password: PASSWORDS["sentinel password"], keepAlive: true })];
        case "cluster": return options.shards.map(shard => new ClusterClient(login, options.endpoints, shard));
        case "proxy": return options.tags.map(tag => new ProxyClient(login, options.endpoint, tag));
    }
}

/**
 * Starts to write, and returns the list that grows with each write.
 * @type {(client: ReturnType<typeof newClients>[number], name: string, confirms: boolean) => Write[]}
 */
function startWriting(client, name, confirms) {
    /** @type {Write[]} */
    const writes = [];
    async function writeOnce() {
        /** @type {Write} */
        const write = { key: `${client.tag}${options.prefix}:${name}:${writes.length}`, at: Date.now() };
        writes.push(write);
        if (await client.set(write.key) !== "OK") return;
        write.acknowledged = Date.now();
        if (confirms && "confirm" in client) write.confirmed = await client.confirm();
    }
    client.started.then(async () => {
        for (;;) {
            const done = client.isReady && writeOnce();
            // A later write must not come between a write and its `WAIT`.
            if (confirms) await done;
            await sleep(INTERVAL);
        }
    });
    return writes;
}

const plain = newClients().map((client, shard) => startWriting(client, `plain-${shard}`, false));
const waiting = options.kind === "proxy" ? [] : newClients().map((client, shard) => startWriting(client, `waiting-${shard}`, true));
process.on("message", () => process.send?.({ plain, waiting }));
