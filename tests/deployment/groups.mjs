// The two kinds of deployment: how their servers form a group, and which clients they have.

/** @import { Server } from "./servers.mjs" */
import { clusterAgrees, sentinelsAgree, waitUntil, waitUntilAllAnswer } from "./agreement.mjs";
import { ClusterClient, SentinelClient } from "./clients.mjs";
import { PORT } from "./servers.mjs";

const SLOTS = 16384;

/** @type {(servers: Server[], role: string) => Server[]} */
const withRole = (servers, role) => servers.filter(({ host }) => host.role === role);

/** @type {(servers: Server[]) => Promise<void>} */
async function start(servers) {
    await Promise.all(servers.map(server => server.start()));
    await waitUntilAllAnswer(servers);
}

export class SentinelGroup {
    constructor(/** @type {Server[]} */ servers) {
        this.sentinels = withRole(servers, "sentinel");
        this.nodes = servers.filter(server => !this.sentinels.includes(server));
    }

    async form() {
        await start(this.nodes);
        await start(this.sentinels);
        await waitUntil("the sentinels know everybody", () => this.agrees());
    }

    agrees() {
        return sentinelsAgree(this.nodes, this.sentinels);
    }

    clientsAt(/** @type {string} */ address) {
        return [new SentinelClient({ from: address }, this.nodes[0].endpoint, this.sentinels.map(sentinel => sentinel.endpoint))];
    }
}

export class Cluster {
    /** @type {{tag: string, slot: number}[]} A hash tag for each shard. */
    #shards = [];

    constructor(/** @type {Server[]} */ servers) {
        this.nodes = servers;
    }

    async form() {
        await start(this.nodes);
        const masters = withRole(this.nodes, "master");
        for (const [index, master] of masters.entries()) {
            const [first, end] = [index, index + 1].map(part => Math.floor(SLOTS * part / masters.length));
            await master.run(`CLUSTER ADDSLOTSRANGE ${first} ${end - 1}`);
            for (let number = 0; !this.#shards[index]; number++) {
                const slot = await master.run(`CLUSTER KEYSLOT ${number}`);
                if (first <= slot && slot < end) this.#shards.push({ tag: `{${number}}`, slot });
            }
        }
        for (const [index, node] of this.nodes.entries()) {
            await node.run(`CLUSTER SET-CONFIG-EPOCH ${index + 1}`);
            for (const other of this.nodes.slice(0, index)) await node.run(`CLUSTER MEET ${other.address} ${PORT}`);
        }
        await waitUntil("the nodes have met", () => this.agrees());
        for (const master of masters) {
            const id = await master.run("CLUSTER MYID");
            for (const replica of this.nodes.filter(({ host }) => host.of === master.host.name)) await replica.run(`CLUSTER REPLICATE ${id}`);
        }
        await waitUntil("the replicas are synchronised", () => this.agrees());
    }

    agrees() {
        return clusterAgrees(this.nodes);
    }

    clientsAt(/** @type {string} */ address) {
        return this.#shards.map(shard => new ClusterClient({ from: address }, this.nodes.map(node => node.endpoint), shard));
    }
}
