// The changes that may remove a cause, the most modest first. `advice.js` finds out whether they do.

/** @import { Change, Deployment, Failure, Host } from "./types.js" */
import { list } from "../acts.js";
import { sentences, t } from "../language.js";
import {
    failoverTime, isEligible, majority, nodesOf, promotionSetting, replicasOf, settingsOf, timeoutSetting, voters, withRole, zonesOf,
} from "./deployment.js";
import {
    freeZone, spread, withAllUp, withHost, withKind, withOwnSettings, withReplicasUpTo, withSettings, withUniformSetting, withZone,
    zoneForReplica, zoneForSentinel,
} from "./edits.js";
import { sameFailure } from "./failures.js";
import { endsByItself, failedMasters, obstaclesOf, survivors } from "./obstacles.js";

/** The timeout of the example configuration in Redis's documentation. */
const SHORT_NODE_TIMEOUT = 5000;
/** With less, stale opinions about the old master can make a single sentinel replace the new one (chapter 4). */
const SHORT_DOWN_AFTER = 6000;
const SHORT_FAILOVER_TIMEOUT = 60_000;
/** Replicas acknowledge once a second, so a smaller lag would refuse writes without a reason. */
const SHORT_LAG = 3;
/** How many seconds after the end of a failover a supervisor can safely restart the old master. */
const RESTART_MARGIN = 5;

const BUSY_SERVER = t("A busy server can be silent for that long, and is then failed over without need. So first compare the timeout with your slowest command and your longest fork.");

/**
 * By directive: what a change costs under load, which the simulation cannot show.
 * @type {Record<string, string>}
 */
const WARNINGS = {
    "down-after-milliseconds": BUSY_SERVER,
    "cluster-node-timeout": BUSY_SERVER,
    "min-replicas-max-lag": t("A busy replica can be silent for that long, and the master then refuses writes."),
    "failover-timeout": t("The timeout must still be long enough for all your replicas to synchronise, by default one after another."),
    appendonly: t("The append-only file needs disk space and disk bandwidth, and each rewrite forks the server."),
    appendfsync: t("Each write then waits for the disk, which lowers the throughput."),
};

/** @type {(deployment: Deployment, name: string, value: string | number) => Change} */
function setting(deployment, name, value) {
    const label = t("Set `{name}` to `{value}`.", { name, value });
    return { label, deployment: withUniformSetting(deployment, name, String(value)), warning: WARNINGS[name] };
}

/** @type {(deployment: Deployment, name: string) => number} */
const highest = (deployment, name) => Math.max(...nodesOf(deployment).map(node => Number(settingsOf(deployment, node)[name])));

/** @type {(deployment: Deployment, name: string | null, value: number) => Change[]} */
function lowered(deployment, name, value) {
    return name && highest(deployment, name) > value ? [setting(deployment, name, value)] : [];
}

const shorterTimeout = (/** @type {Deployment} */ deployment) =>
    lowered(deployment, timeoutSetting(deployment), deployment.kind === "cluster" ? SHORT_NODE_TIMEOUT : SHORT_DOWN_AFTER);

const withSentinels = (/** @type {Deployment} */ deployment) => withKind(withReplicasUpTo(deployment, 1), "sentinel");

/** @returns {Change} */
function threeZones(/** @type {Deployment} */ deployment) {
    const spreadOut = spread(deployment);
    const label = deployment.kind === "cluster"
        ? t("Spread the masters and their replicas over three zones.")
        : t("Spread the nodes and {count} sentinels over three zones.", { count: voters(spreadOut).length });
    return { label, deployment: spreadOut };
}

/** @type {(deployment: Deployment, failure: Failure) => Change[]} */
function movedReplica(deployment, failure) {
    const isAlone = (/** @type {Host} */ master) => replicasOf(failure.layout, master).every(host => host.zone === failure.zone);
    const move = (/** @type {Host} */ master) => replicasOf(failure.layout, master).slice(0, 1).map(replica => {
        const zone = zoneForReplica(deployment, master);
        return { label: t("Move {host} to zone {zone}.", { host: replica.name, zone }), deployment: withZone(deployment, replica, zone) };
    });
    return [...failedMasters(failure).filter(isAlone).slice(0, 1).flatMap(move), threeZones(deployment)];
}

/** @type {(deployment: Deployment, failure: Failure) => Change[]} */
function movedVoter(deployment, failure) {
    const [, voter] = voters(deployment).filter(host => failure.hosts.includes(host));
    const zone = freeZone(deployment);
    const move = () => ({ label: t("Move {host} to a new zone, zone {zone}.", { host: voter.name, zone }), deployment: withZone(deployment, voter, zone) });
    return [...voter ? [move()] : [], threeZones(deployment)];
}

/**
 * If exactly half of the sentinels remain, one more makes them a majority, and no host has to move.
 * @type {(deployment: Deployment, failure: Failure) => Change[]}
 */
function tiebreaker(deployment, failure) {
    const [sentinels, zone] = [withRole(failure.layout, "sentinel"), zoneForSentinel(deployment)];
    if (!sentinels.length || 2 * survivors(failure, sentinels).length !== sentinels.length) return [];
    const values = { zone, count: sentinels.length + 1 };
    const label = zonesOf(deployment.hosts).includes(zone)
        ? t("Add a sentinel in zone {zone}, so that there are {count}.", values)
        : t("Add a sentinel in a new zone, zone {zone}, so that there are {count}.", values);
    const warning = t("The new sentinel holds no data, so a small machine is enough. But it needs its own network path to each of the other zones, and must not fail together with one of them.");
    return [{ label, deployment: withHost(deployment, { role: "sentinel", zone }), warning }];
}

/**
 * Any replica may become a master. So in a small cluster, no two nodes of different shards may share a zone.
 * @returns {Change[]}
 */
function safeAfterFailover(/** @type {Deployment} */ deployment) {
    const apart = withRole(deployment, "replica").reduce((result, replica) => withZone(result, replica, freeZone(result)), deployment);
    const ownZones = { label: t("Give each replica a zone of its own."), deployment: apart };
    return deployment.kind === "cluster" ? [ownZones] : [threeZones(deployment), ownZones];
}

/** @returns {Change} */
function laterRestart(/** @type {Deployment} */ deployment) {
    const isManual = deployment.kind === "replication";
    const base = isManual ? withSentinels(deployment) : deployment;
    const seconds = Math.ceil(failoverTime(base) / 1000) + RESTART_MARGIN;
    const label = isManual
        ? t("Add three sentinels, and restart a failed node only after {seconds} s.", { seconds })
        : t("Restart a failed node only after {seconds} s, when the failover is over.", { seconds });
    return { label, deployment: { ...base, restartDelay: seconds } };
}

/**
 * With only one replica, the promoted master would have none left, and would refuse writes too.
 * @returns {Change[]}
 */
function writeGates(/** @type {Deployment} */ deployment) {
    const gate = setting(deployment, "min-replicas-to-write", 1);
    const spreadOut = spread(withReplicasUpTo(gate.deployment, 2));
    return [
        gate,
        { label: t("Give each master two replicas, and set `min-replicas-to-write` to `1`."), deployment: withReplicasUpTo(gate.deployment, 2) },
        { label: t("Give each master a replica in each of two other zones, and set `min-replicas-to-write` to `1`."), deployment: spreadOut },
    ];
}

/** @returns {Change[]} */
function meetWriteGate(/** @type {Deployment} */ deployment) {
    const count = highest(deployment, "min-replicas-to-write") + 1;
    const more = withReplicasUpTo(deployment, count);
    return [
        { label: t("Give each master {count} replicas.", { count }), deployment: more },
        { label: t("Give each master {count} replicas, and spread the hosts over three zones.", { count }), deployment: spread(more) },
        ...lowered(deployment, "min-replicas-to-write", 0),
    ];
}

/** @type {Record<string, (deployment: Deployment, failure: Failure) => Change[]>} */
const CHANGES = {
    "no-failover": deployment => [{ label: t("Add three sentinels in three zones, and let the clients ask them."), deployment: withSentinels(deployment) }],
    "no-replica": deployment => [{ label: t("Give each master a replica in another zone."), deployment: withReplicasUpTo(deployment, 1) }],
    "same-zone": movedReplica,
    "not-eligible": deployment => {
        const allow = { [promotionSetting(deployment).name]: null };
        const allowed = nodesOf(deployment).reduce((result, node) => isEligible(result, node) ? result : withOwnSettings(result, node, allow), deployment);
        return [{ label: t("Allow every replica to take over."), deployment: allowed }];
    },
    "already-down": deployment => {
        const hosts = list(deployment.hosts.filter(host => host.down).map(host => host.name));
        return [{ label: t("Repair or replace {hosts}.", { hosts }), deployment: withAllUp(deployment) }];
    },
    "sentinel-majority": (deployment, failure) => [...tiebreaker(deployment, failure), ...movedVoter(deployment, failure)],
    "master-majority": movedVoter,
    "second-failure": (deployment, failure) => [
        ...tiebreaker(deployment, failure).map(change => completed(change, failure, ["sentinel-majority"])),
        ...safeAfterFailover(deployment),
    ],
    quorum: deployment => lowered(deployment, "quorum", majority(voters(deployment).length)),
    "fixed-address": deployment => deployment.kind === "sentinel"
        ? [{ label: t("Let the clients ask Sentinel for the master's address."), deployment: withSettings(deployment, { clients: "sentinel" }) }]
        : [],
    "stale-slots": deployment => [{ label: t("Let the clients refresh their slot tables."), deployment: withSettings(deployment, { clients: "cluster" }) }],
    "isolated-clients": deployment => [{ label: t("Run clients in every zone."), deployment: { ...deployment, clientZones: zonesOf(deployment.hosts) } }],
    "min-replicas": meetWriteGate,
    "empty-master": deployment => [laterRestart(deployment)],
    "split-brain": deployment => [
        ...highest(deployment, "min-replicas-to-write") > 0 ? lowered(deployment, "min-replicas-max-lag", SHORT_LAG) : writeGates(deployment),
        // Only in a cluster does an isolated master stop by itself.
        ...deployment.kind === "cluster" ? shorterTimeout(deployment) : [],
    ],
    "not-durable": deployment => [setting(deployment, "appendonly", "yes"), laterRestart(deployment)],
    "not-synced": deployment => [setting(deployment, "appendfsync", "always"), laterRestart(deployment)],
    "election-retry": deployment => [...lowered(deployment, "failover-timeout", SHORT_FAILOVER_TIMEOUT), ...shorterTimeout(deployment)],
    detection: shorterTimeout,
};

/**
 * If a change removes one obstacle and leaves another, the most modest change for that one is added.
 * @type {(change: Change, failure: Failure, handled: string[]) => Change}
 */
function completed(change, failure, handled) {
    const after = sameFailure(change.deployment, failure);
    if (!after || endsByItself(failure) || !obstaclesOf(failure).includes(handled[0])) return change;
    const [obstacle] = obstaclesOf(after);
    const [next] = obstacle && !handled.includes(obstacle) ? CHANGES[obstacle]?.(change.deployment, after) ?? [] : [];
    if (!next) return change;
    const both = { label: sentences(change.label, next.label), deployment: next.deployment, warning: sentences(change.warning, next.warning) };
    return completed(both, failure, [...handled, obstacle]);
}

/**
 * Of the changes that lead to the same deployment, only the first is listed.
 * @type {(failure: Failure, cause: string) => Change[]}
 */
export function changesFor(failure, cause) {
    const changes = CHANGES[cause]?.(failure.deployment, failure).map(change => completed(change, failure, [cause])) ?? [];
    const texts = changes.map(change => JSON.stringify(change.deployment));
    return changes.filter((_, index) => texts.indexOf(texts[index]) === index);
}
