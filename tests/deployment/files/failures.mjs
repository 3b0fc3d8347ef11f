// The scenarios behind the pages' tables: each host or rack fails in turn, and returns, while clients write.

/** @import { Host, Lan } from "./hosts.mjs" */
/** @import { Loss } from "./load.mjs" */
/** @import { Member } from "./member.mjs" */
import { setTimeout as sleep } from "node:timers/promises";
import { waitUntil } from "../agreement.mjs";
import { ClusterDeployment } from "./cluster.mjs";
import { Load, lossOf, outageOf } from "./load.mjs";
import { SentinelDeployment } from "./sentinel.mjs";

/** A failure lasts at least this long, which is longer than the timeouts that detect it. */
const FAILURE_LASTS = 15_000;
/** This leaves time for Sentinel to repeat a failed election twice. */
const RECOVERY_TIMEOUT = 300_000;

/**
 * `strike` causes the failure, and `repair` ends it. A failure that `stopsAll` is repaired although no client can write.
 * @typedef {(members: Member[], lan: Lan) => unknown} Act
 * @typedef {{strike: Act, repair?: Act, stopsAll?: boolean}} Fault
 */

/** @type {(act: (member: Member) => unknown) => Act} */
const each = act => members => Promise.all(members.map(act));
const hostsOf = (/** @type {Member[]} */ members) => members.map(member => member.host);

/** @type {Fault} */
const dies = { strike: each(({ host }) => host.powerOff()), repair: each(({ host }) => host.boot()) };

/** @type {Record<string, Fault>} */
const FAULTS = {
    dies,
    blackout: { ...dies, stopsAll: true },
    cut: { strike: (members, lan) => lan.cut(hostsOf(members)), repair: (members, lan) => lan.heal(hostsOf(members)) },
    freezes: { strike: each(({ service }) => service.signal("SIGSTOP")), repair: each(({ service }) => service.signal("SIGCONT")) },
    // The unit restarts the node. Without its wait, the node would be back before any failover, and erase its replicas.
    empty: {
        strike: each(member => {
            member.deleteData();
            return member.service.crash();
        }),
    },
};

/**
 * The times are in seconds. `outage` is that of a client outside the failure, and the loss includes a client that is cut off too.
 * `allOff` is the time for which no host ran, which includes the time that a busy machine takes to boot them.
 * @typedef {Loss & {role: string, outage: number, failedElections: number, allOff?: number}} Cost
 */

/**
 * Lets clients write while `failure` runs, and until the deployment has recovered.
 * @param {SentinelDeployment | ClusterDeployment} deployment
 * @param {Host[]} clientHosts The first one is outside the failure.
 * @param {(outside: Load) => Promise<void>} failure
 * @param {() => Promise<boolean>} hasRecovered
 */
async function measure(deployment, clientHosts, failure, hasRecovered = () => deployment.agrees()) {
    const failedElections = () => deployment.members.flatMap(({ host }) => host.log().match(/abort-not-elected|Failover attempt expired/g) ?? []).length;
    const failedBefore = failedElections();
    const options = await deployment.clientOptions();
    const loads = clientHosts.map(host => new Load(host, options));
    await Promise.all(loads.map(load => load.waitUntilWriting()));

    await failure(loads[0]);
    await waitUntil("the deployment has recovered", hasRecovered, RECOVERY_TIMEOUT);
    await Promise.all(loads.map(load => load.waitUntilWriting()));

    const reports = await Promise.all(loads.map(load => load.stop()));
    return { outage: outageOf(reports[0]), ...await lossOf(reports, deployment.members), failedElections: failedElections() - failedBefore };
}

/** @type {(members: Member[]) => Promise<Member | undefined>} */
async function masterAmong(members) {
    const areMasters = await Promise.all(members.map(member => member.isMaster()));
    return members[areMasters.indexOf(true)];
}

/**
 * The members that fail in each turn.
 * @param {SentinelDeployment | ClusterDeployment} deployment
 * @param {"host" | "rack" | "all"} victims
 * @returns {AsyncGenerator<Member[], void, void>}
 */
async function* turns(deployment, victims) {
    if (victims === "all") return yield deployment.members;
    if (victims === "rack") return yield* /** @type {ClusterDeployment} */ (deployment).racks;
    // The replicas come first, so that both roles have a turn.
    yield* deployment.members.toReversed().map(member => [member]);
    // Unlike the first master, this one has files that the servers have rewritten.
    if (deployment instanceof SentinelDeployment) yield [/** @type {Member} */ (await masterAmong(deployment.members))];
}

/**
 * Strikes each host or rack in turn, or all hosts at once.
 * @param {Lan} lan
 * @param {{kind: "sentinel" | "cluster", fault: string, victims: "host" | "rack" | "all", behindNat?: boolean}} options
 * @returns {Promise<Cost[]>}
 */
export async function failInTurn(lan, { kind, fault, victims, behindNat }) {
    const deployment = await (kind === "sentinel" ? SentinelDeployment : ClusterDeployment).install(lan, { behindNat });
    const clientHost = await lan.add("client");
    const { strike, repair, stopsAll } = FAULTS[fault];

    const costs = [];
    for await (const members of turns(deployment, victims)) {
        const role = victims !== "host" ? victims : await members[0].isMaster() ? "master" : "replica";
        const clientHosts = fault === "cut" ? [clientHost, members[0].host] : [clientHost];
        let allOff = 0;
        const cost = await measure(deployment, clientHosts, async outside => {
            const began = performance.now();
            await strike(members, lan);
            await sleep(FAILURE_LASTS);
            if (!stopsAll) await outside.waitUntilWriting(RECOVERY_TIMEOUT);
            await repair?.(members, lan);
            if (stopsAll) allOff = (performance.now() - began) / 1000;
        });
        costs.push({ role, allOff, ...cost });
        if (deployment instanceof ClusterDeployment) await deployment.failBack();
    }
    return costs;
}

/**
 * Replaces a healthy master, with `SENTINEL FAILOVER` or `CLUSTER FAILOVER`.
 * @type {(lan: Lan, options: {kind: "sentinel" | "cluster"}) => Promise<Cost[]>}
 */
export async function plannedFailover(lan, { kind }) {
    const deployment = await (kind === "sentinel" ? SentinelDeployment : ClusterDeployment).install(lan);
    const cost = await measure(deployment, [await lan.add("client")], async () => {
        if (deployment instanceof ClusterDeployment) return deployment.failOverTo(deployment.members[3]);
        await waitUntil("a sentinel accepts the failover", async () => await deployment.sentinels[0].query("SENTINEL FAILOVER shop") === "OK");
        await waitUntil("the master is replaced", async () => (await deployment.members[0].query("ROLE"))?.[0] === "slave");
    });
    return [{ role: "master", ...cost }];
}

/**
 * Freezes the master of a Sentinel group until just after the promotion, while the other replica still follows it.
 * @type {(lan: Lan) => Promise<Cost[]>}
 */
export async function wakeDuringFailover(lan) {
    const deployment = await SentinelDeployment.install(lan);
    const clientHost = await lan.add("client");
    const costs = [];
    for (let turn = 0; turn < 3; turn++) {
        const master = /** @type {Member} */ (await masterAmong(deployment.members));
        const replicas = deployment.members.filter(member => member !== master);
        const cost = await measure(deployment, [clientHost], async () => {
            master.service.signal("SIGSTOP");
            await waitUntil("a replica is promoted", async () => Boolean(await masterAmong(replicas)), RECOVERY_TIMEOUT);
            master.service.signal("SIGCONT");
        });
        costs.push({ role: "master", ...cost });
    }
    return costs;
}

/**
 * Crashes a cluster's master, and deletes its `nodes.conf` too. It returns as a stranger, so the cluster never agrees again.
 * @type {(lan: Lan) => Promise<Cost[]>}
 */
export async function loseDisk(lan) {
    const deployment = await ClusterDeployment.install(lan);
    const [master] = deployment.members;
    const failure = () => {
        master.deleteData([]);
        return master.service.crash();
    };
    const cost = await measure(deployment, [await lan.add("client")], failure, async () => await master.query("PING") === "PONG");
    return [{ role: "master", ...cost }];
}
