// The failures of a deployment.

/** @import { Deployment, Failure, Host } from "./types.js" */
import { isEligible, nodesOf, replicasOf, voters, withRole, zonesOf } from "./deployment.js";
import { afterFailover, withDown } from "./edits.js";
import { failoverObstacle } from "./obstacles.js";

/** The failures of the table. One that follows a failover or a sentinel's death is listed only if that has made it fatal. */
export function failuresOf(/** @type {Deployment} */ deployment) {
    const all = allFailures(deployment);
    return all.filter(failure => {
        const { kind, zone, hosts } = failure;
        if (kind !== "second" && kind !== "sentinel-down") return true;
        const alone = kind === "second" ? `zone-lost ${zone}` : `crash ${hosts[0].name}`;
        return failoverObstacle(failure) && !all.some(other => other.id === alone && failoverObstacle(other));
    });
}

/**
 * The same failure in another deployment, even if its table does not list it.
 * @type {(deployment: Deployment, failure: Failure) => Failure | undefined}
 */
export const sameFailure = (deployment, { id }) => allFailures(deployment).find(other => other.id === id);

/** @returns {Failure[]} */
function allFailures(/** @type {Deployment} */ deployment) {
    // A sentinel that is down still counts when the others need a majority. A replica that is down does nothing.
    const layout = { ...deployment, hosts: deployment.hosts.filter(host => !host.down || host.role === "sentinel") };
    const [masters, replicas, sentinels] = /** @type {const} */ (["master", "replica", "sentinel"])
        .map(role => withRole(layout, role).filter(host => !host.down));
    /** @type {(kind: Failure["kind"]) => (host: Host) => Failure} */
    const ofHost = kind => host => ({ id: `${kind} ${host.name}`, kind, deployment, layout, hosts: [host] });
    /** @type {(kind: Failure["kind"]) => (zone: number) => Failure} */
    const ofZone = kind => zone => ({ id: `${kind} ${zone}`, kind, deployment, layout, zone, hosts: runningIn(layout, zone) });
    /**
     * A rollout of the sentinels or of another shard does not affect this shard's clients, so it is left out.
     * @type {(kind: Failure["kind"]) => (master: Host) => Failure}
     */
    const ofShard = kind => master => ({ ...ofHost(kind)(master), hosts: [...replicasOf(layout, master), master] });
    /** @type {(sentinel: Host) => Failure} */
    const withDeadSentinel = sentinel =>
        ({ ...ofHost("sentinel-down")(sentinel), layout: withDown(layout, sentinel, true), hosts: masters, deadSentinel: sentinel.name });
    const candidates = replicas.filter(host => isEligible(layout, host) && !failoverObstacle(ofHost("crash")(masterOf(layout, host))));
    const zones = zonesOf([...nodesOf(layout), ...sentinels]);
    return [
        ...[...masters, ...replicas, ...sentinels].map(ofHost("crash")),
        ...sentinels.map(withDeadSentinel),
        ...masters.map(ofHost("restart")),
        ...masters.map(ofHost("power")),
        // A sentinel has no data to lose.
        ...[...masters, ...replicas].map(ofHost("empty")),
        ...[...masters, ...replicas, ...sentinels].map(ofHost("freeze")),
        ...zones.map(ofZone("zone-lost")),
        ...zonesToCut(layout, zones).map(ofZone("zone-cut")),
        ...candidates.map(replica => ({ ...secondFailure(layout, replica), deployment })),
        ...masters.map(ofShard("rolling")),
        ...masters.filter(master => candidates.some(host => host.of === master.name)).map(ofShard("switchover")),
    ];
}

/** @type {(layout: Deployment, zone: number) => Host[]} */
const runningIn = ({ hosts }, zone) => hosts.filter(host => host.zone === zone && !host.down);

/** @type {(layout: Deployment, replica: Host) => Host} */
const masterOf = ({ hosts }, { of }) => /** @type {Host} */ (hosts.find(host => host.name === of));

/**
 * Only the promoted replica's zone gains a master, so only its loss can have become worse.
 * @type {(before: Deployment, replica: Host) => Omit<Failure, "deployment">}
 */
function secondFailure(before, replica) {
    const { name, zone } = replica;
    const layout = afterFailover(before, replica);
    return { id: `second ${name}`, kind: "second", layout, zone, hosts: runningIn(layout, zone), promoted: name };
}

/**
 * Two zones have only one partition. It is named after the side that has fewer votes, or no master.
 * @type {(layout: Deployment, zones: number[]) => number[]}
 */
function zonesToCut(layout, zones) {
    if (zones.length > 2 || layout.clientZones.some(zone => !zones.includes(zone))) return zones;
    const votes = (/** @type {number} */ zone) => voters(layout).filter(host => host.zone === zone && !host.down).length;
    const hasMaster = (/** @type {number} */ zone) => Number(layout.hosts[0].zone === zone);
    return [...zones].sort((one, other) => votes(other) - votes(one) || hasMaster(other) - hasMaster(one)).slice(1);
}
