// Whether the servers of a deployment agree on their roles, and all replicas receive their streams.

/** @import { Observer } from "./connection.mjs" */
import { setTimeout as sleep } from "node:timers/promises";
import { MASTER_NAME } from "./servers.mjs";

const POLL = 250;
const DEFAULT_TIMEOUT = 120_000;

/**
 * @param {string} what
 * @param {() => boolean | Promise<boolean>} condition
 */
export async function waitUntil(what, condition, timeout = DEFAULT_TIMEOUT) {
    const deadline = performance.now() + timeout;
    while (!await condition()) {
        if (performance.now() > deadline) throw new Error(`Timed out waiting until ${what}.`);
        await sleep(POLL);
    }
}

/** @type {(servers: Observer[], command: string) => Promise<string[]>} */
const askAll = (servers, command) => Promise.all(servers.map(async server => String(await server.query(command))));

export function waitUntilAllAnswer(/** @type {Observer[]} */ servers) {
    return waitUntil("the servers answer", async () => (await askAll(servers, "PING")).every(reply => reply === "PONG"));
}

/** The masters, or `null` unless every other node is a replica that receives the stream of one of them. */
async function mastersOf(/** @type {Observer[]} */ nodes) {
    const infos = await askAll(nodes, "INFO replication");
    const masters = nodes.filter((_, index) => infos[index].includes("role:master"));
    const online = infos.filter(info => info.includes("role:master")).join("").match(/state=online,offset=[1-9]/g) ?? [];
    const linked = infos.filter(info => info.includes("master_link_status:up"));
    return [online, linked].every(replicas => replicas.length === nodes.length - masters.length) ? masters : null;
}

export async function sentinelsAgree(/** @type {Observer[]} */ nodes, /** @type {Observer[]} */ sentinels) {
    const masters = await mastersOf(nodes);
    if (masters?.length !== 1) return false;
    const status = `status=ok,address=${masters[0].endpoint},slaves=${nodes.length - 1},sentinels=${sentinels.length}`;
    const states = await askAll(sentinels, `SENTINEL master ${MASTER_NAME}`);
    const peers = await askAll(sentinels, `SENTINEL sentinels ${MASTER_NAME}`);
    return (await askAll(sentinels, "INFO sentinel")).every(info => info.includes(status))
        && ![...states, ...peers].some(fields => /s_down|disconnected|failover_in_progress/.test(fields));
}

export async function clusterAgrees(/** @type {Observer[]} */ nodes) {
    if (!await mastersOf(nodes)) return false;
    const views = (await askAll(nodes, "CLUSTER NODES")).map(text => text.trim().split("\n").map(line => {
        const [id, , flags = "", master, , , , , ...slots] = line.split(" ");
        return [id, flags.replace("myself,", ""), master, ...slots].join(" ");
    }).sort().join("\n"));
    return views.every(view => view === views[0] && !/fail|handshake/.test(view))
        && (await askAll(nodes, "CLUSTER INFO")).every(info => info.includes("cluster_state:ok"));
}
