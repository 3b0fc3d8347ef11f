// The faults that the alerts must report. None is repaired, so each one begins where the previous one has ended.

/** @import { ClusterDeployment } from "./cluster.mjs" */
/** @import { Member } from "./member.mjs" */
/** @import { SentinelDeployment } from "./sentinel.mjs" */
import { waitUntil } from "../agreement.mjs";

/**
 * `alerts` has the labels of each alert that must fire. The faults that `strike` causes together affect different alerts.
 * @typedef {{title: string, alerts: Record<string, string>[], strike: () => Promise<void>}} Fault
 */

const AOF_FOLDER = "/var/lib/redis/appendonlydir";

/** @type {(alertname: string, server: {endpoint: string}) => Record<string, string>} */
const on = (alertname, server) => ({ alertname, instance: server.endpoint });

/** @type {(node: Member, field: string) => Promise<string | undefined>} */
const infoField = async (node, field) => String(await node.query("INFO")).match(new RegExp(`^${field}:(.*)`, "m"))?.[1];

async function restartEmpty(/** @type {Member} */ replica) {
    await replica.service.crash();
    replica.deleteData();
    await waitUntil("the replica is synchronised", async () => await infoField(replica, "master_link_status") === "up");
}

/** Makes the node continue its AOF on a small disk, and fills that disk. */
async function fillDisk(/** @type {Member} */ node) {
    await node.host.run(`mount -t tmpfs -o size=1m tmpfs ${AOF_FOLDER}`);
    await node.run("BGREWRITEAOF");
    await node.host.run(`cat /dev/zero > ${AOF_FOLDER}/filler || true`);
    await waitUntil("a write to the AOF fails", async () => await infoField(node, "aof_last_write_status") === "err");
}

/** @returns {Promise<Fault[]>} */
export async function sentinelFaults(/** @type {SentinelDeployment} */ { members, sentinels }) {
    const roles = await Promise.all(members.map(member => member.isMaster()));
    const master = members[roles.indexOf(true)];
    const [successor, stale] = members.filter(member => member !== master);
    const sentinelOf = (/** @type {Member} */ member) => sentinels[members.indexOf(member)];
    return [{
        title: "one replica has a wrong password, and the other keeps restarting",
        alerts: [on("RedisReplicaBehind", stale), on("RedisRepeatedFullSyncs", master)],
        async strike() {
            await stale.run("CONFIG SET masterauth wrong");
            await stale.run("CLIENT KILL TYPE master");
            for (let restarts = 0; restarts < 3; restarts++) await restartEmpty(successor);
        },
    }, {
        title: "the master is cut off from the other hosts, so there are two",
        alerts: [on("RedisNoReplica", master), on("SentinelNoSpare", sentinelOf(master)), on("SentinelNoSpare", sentinelOf(stale))],
        async strike() {
            for (const { host } of [successor, stale]) await master.host.run(`ip route add blackhole ${host.address}`);
            const hasSwitched = async () => String(await sentinelOf(stale).query("INFO sentinel")).includes(`status=ok,address=${successor.endpoint}`);
            // This leaves time for Sentinel to repeat a failed election twice.
            await waitUntil("there is a second master", hasSwitched, 300_000);
        },
    }, {
        title: "both masters' hosts lose power, and one sentinel cannot fail over",
        alerts: [{ alertname: "SentinelMasterDown" }, on("RedisDown", successor), on("RedisDown", sentinelOf(successor))],
        async strike() {
            await Promise.all([master.host.powerOff(), successor.host.powerOff()]);
        },
    }];
}

/** @returns {Fault[]} */
export function clusterFaults(/** @type {ClusterDeployment} */ deployment) {
    const [A, B, C, a1, b1, c1] = deployment.members;
    return [{
        title: "nobody fails back, a replica falls behind, memory runs short, and three disks fail",
        alerts: [
            { alertname: "ClusterMastersInOneRack", rack: "2" },
            { ...on("RedisReplicaBehind", C), slave_ip: c1.host.address },
            on("RedisMemoryHigh", C),
            ...[B, a1, b1].map(node => on("RedisPersistenceFailing", node)),
        ],
        async strike() {
            await deployment.failOverTo(a1);

            // A paused replica keeps its link, and keeps acknowledging its old offset. The tag `{a}` belongs to C.
            await c1.run("CLIENT PAUSE 1200000 WRITE");
            for (let key = 0; key < 12; key++) await C.run(`SET {a}large:${key} ${"x".repeat(1e6)}`);
            await C.run(`CONFIG SET maxmemory ${Math.round(Number(await infoField(C, "used_memory")) / 0.9)}`);

            await fillDisk(B);
            await a1.host.run("cd /var/lib/redis && rm -f dump.rdb && mkdir dump.rdb");
            await a1.run("BGSAVE");
            await b1.host.run(`mount -t tmpfs -o ro tmpfs ${AOF_FOLDER}`);
            await b1.query("BGREWRITEAOF");
        },
    }, {
        title: "a shard loses both hosts, and another shard's replica freezes",
        alerts: [{ alertname: "ClusterSlotsDown" }, on("RedisNoReplica", B), ...[A, a1, b1].map(node => on("RedisDown", node))],
        async strike() {
            await Promise.all([A.host.powerOff(), a1.host.powerOff()]);
            b1.service.signal("SIGSTOP");
        },
    }];
}
