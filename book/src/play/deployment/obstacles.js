// What the layout alone says about a failure: whether anything can replace the hosts that fail.

/** @import { Failure, Host } from "./types.js" */
import { isEligible, majority, replicasOf, settingsOf, voters, withRole } from "./deployment.js";

/** With fewer, the other masters of a cluster are no majority. */
const MIN_MASTERS = 3;

/** The masters that a failure takes away from the other hosts. */
export const failedMasters = (/** @type {Failure} */ { hosts }) => hosts.filter(host => host.role === "master");

/** True if the hosts return without an operator. */
export const endsByItself = (/** @type {Failure} */ { kind }) => ["restart", "power", "empty", "rolling", "switchover"].includes(kind);

/** Which sides of a partition have clients. Clients survive all other failures, so they count as outside. */
export function clientSides(/** @type {Failure} */ { kind, zone, layout: { clientZones } }) {
    const inside = kind === "zone-cut" && clientZones.some(other => other === zone);
    return { inside, outside: !inside || clientZones.length > 1 };
}

/** The keys of all `CAUSES` that keep the client from writing until an operator repairs the failure. */
export function obstaclesOf(/** @type {Failure} */ failure) {
    const needsFailover = failedMasters(failure).length > 0;
    const { clients } = failure.layout.settings;
    const found = [
        !clientSides(failure).outside && "isolated-clients",
        !endsByItself(failure) && failoverObstacle(failure),
        needsFailover && clients === "fixed" && "fixed-address",
        needsFailover && clients === "cluster-no-refresh" && "stale-slots",
        !endsByItself(failure) && leavesTooFewReplicas(failure) && "min-replicas",
    ];
    return /** @type {string[]} */ (found.filter(Boolean));
}

/** @type {(failure: Failure, hosts: Host[]) => Host[]} */
export const survivors = (failure, hosts) => hosts.filter(host => !host.down && !failure.hosts.includes(host));

/** Why no failover can replace the failed masters, or `null` if one can, or none is needed. */
export function failoverObstacle(/** @type {Failure} */ failure) {
    const { layout } = failure;
    const shards = failedMasters(failure).map(master => replicasOf(layout, master));
    if (!shards.length) return null;
    if (layout.kind === "replication") return "no-failover";
    if (layout.kind === "cluster" && voters(layout).length < MIN_MASTERS) return "too-few-masters";
    if (shards.some(replicas => !replicas.length)) return "no-replica";
    if (shards.some(replicas => !survivors(failure, replicas).length)) return "same-zone";
    const votes = survivors(failure, voters(layout)).length;
    if (votes < majority(voters(layout).length)) return layout.kind === "cluster" ? "master-majority" : "sentinel-majority";
    if (layout.kind === "sentinel" && votes < Number(layout.settings.quorum)) return "quorum";
    return shards.every(replicas => survivors(failure, replicas).some(host => isEligible(layout, host))) ? null : "not-eligible";
}

/** True if some shard cannot meet `min-replicas-to-write`, whichever of its remaining nodes is the master. */
function leavesTooFewReplicas(/** @type {Failure} */ failure) {
    const { layout } = failure;
    return withRole(layout, "master").some(master => {
        const nodes = survivors(failure, [master, ...replicasOf(layout, master)]);
        const candidates = nodes.includes(master) ? [master] : nodes;
        return nodes.length > 0 && candidates.every(node => Number(settingsOf(layout, node)["min-replicas-to-write"]) >= nodes.length);
    });
}
