// Clients that write from one host, and what their records show.

/** @import { Observer } from "../connection.mjs" */
/** @import { Write } from "../writes.mjs" */
/** @import { Host } from "./hosts.mjs" */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import process from "node:process";
import { waitUntil } from "../agreement.mjs";
import { waitsOf } from "../writes.mjs";
import { kill } from "./hosts.mjs";

/**
 * @typedef {{kind: "sentinel", master: string, endpoints: string[]}
 *     | {kind: "cluster", shards: {tag: string, slot: number}[], endpoints: string[]}
 *     | {kind: "proxy", tags: string[], endpoint: string}} ClientOptions
 * @typedef {{plain: Write[][], waiting: Write[][]}} Report Each has a list for each client.
 */

/** The milliseconds between two writes of a client. */
export const INTERVAL = 100;

export class Load {
    #process;

    constructor(/** @type {Host} */ host, /** @type {ClientOptions} */ options) {
        const argument = JSON.stringify({ ...options, prefix: randomUUID() });
        this.#process = host.start([process.execPath, join(import.meta.dirname, "writer.mjs"), argument], ["ignore", "ignore", "inherit", "ipc"]);
    }

    /** @returns {Promise<Report>} */
    async report() {
        this.#process.send("report");
        const [report] = await once(this.#process, "message");
        return report;
    }

    /** Waits until each shard has acknowledged a write that is sent from now on. */
    async waitUntilWriting(/** @type {number | undefined} */ timeout = undefined) {
        const now = Date.now();
        const isWriting = (/** @type {Write[]} */ writes) => writes.some(({ at, acknowledged }) => at >= now && acknowledged);
        await waitUntil("the client writes to every shard", async () => (await this.report()).plain.every(isWriting), timeout);
    }

    async stop() {
        const report = await this.report();
        await kill(this.#process);
        return report;
    }
}

/** The longest time for which a shard acknowledged no write, in seconds. */
export function outageOf(/** @type {Report} */ { plain }) {
    return Math.max(...plain.flatMap(waitsOf).map(({ from, to = from }) => to - from)) / 1000;
}

/**
 * @typedef {object} Loss
 * @property {number} lostSeconds The seconds of acknowledged writes that the worst shard has lost.
 * @property {number} confirmed The writes that all replicas have confirmed.
 * @property {number} lostDespiteAll The number of those that are lost.
 * @property {number} lostDespiteSome The lost writes that waited for only some of the replicas.
 */

/**
 * A write is lost if none of the `nodes` has it.
 * @type {(reports: Report[], nodes: Observer[]) => Promise<Loss>}
 */
export async function lossOf(reports, nodes) {
    const stored = new Set((await Promise.all(nodes.map(node => node.run("KEYS *")))).flat());
    const isLost = (/** @type {Write} */ write) => write.acknowledged !== undefined && !stored.has(write.key);
    const lostByShard = reports.flatMap(({ plain }) => plain).map(writes => writes.filter(isLost).length);
    const { all = [], some = [] } = Object.groupBy(reports.flatMap(({ waiting }) => waiting.flat()), write => write.confirmed ?? "none");
    return {
        lostSeconds: Math.max(...lostByShard) * INTERVAL / 1000,
        confirmed: all.length,
        lostDespiteAll: all.filter(isLost).length,
        lostDespiteSome: some.filter(isLost).length,
    };
}
