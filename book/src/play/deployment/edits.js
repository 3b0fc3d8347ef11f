// Edits of a deployment, for the form and for the advice. Each returns a new deployment.

/** @import { Deployment, Host } from "./types.js" */
import { DEFAULTS, MAX_HOSTS, PRESETS, majority, named, ownSettings, replicasOf, runningReplicas, withRole, zonesOf } from "./deployment.js";

/** With fewer zones, one of them always holds half of the votes or more. */
const THREE_ZONES = [1, 2, 3];

/** @type {(deployment: Deployment, settings: Record<string, string>) => Deployment} */
export const withSettings = (deployment, settings) => ({ ...deployment, settings: { ...deployment.settings, ...settings } });

/** @type {(deployment: Deployment, name: string, edit: (host: Host) => Host) => Deployment} */
const withEditedHost = (deployment, name, edit) => ({ ...deployment, hosts: deployment.hosts.map(host => host.name === name ? edit(host) : host) });

/**
 * Sets directives for one host. With `null`, the deployment's setting applies again.
 * @type {(deployment: Deployment, host: Host, settings: Record<string, string | null>) => Deployment}
 */
export function withOwnSettings(deployment, { name }, settings) {
    return withEditedHost(deployment, name, host => {
        const entries = Object.entries({ ...ownSettings(host), ...settings }).filter(([, value]) => value !== null);
        return { ...host, config: entries.map(([directive, value]) => `${directive} ${value || '""'}`) };
    });
}

/**
 * Sets a directive, also on the hosts that had a value of their own.
 * @type {(deployment: Deployment, name: string, value: string) => Deployment}
 */
export function withUniformSetting(deployment, name, value) {
    return deployment.hosts.reduce((result, host) => withOwnSettings(result, host, { [name]: null }), withSettings(deployment, { [name]: value }));
}

/** @type {(deployment: Deployment, host: Host, isDown: boolean) => Deployment} */
export const withDown = (deployment, { name }, isDown) => withEditedHost(deployment, name, host => ({ ...host, down: isDown || undefined }));

export const withAllUp = (/** @type {Deployment} */ deployment) => deployment.hosts.reduce((result, host) => withDown(result, host, false), deployment);

/**
 * The deployment after a replica has taken over, and its old master has returned as a replica.
 * @type {(deployment: Deployment, replica: Host) => Deployment}
 */
export function afterFailover(deployment, { of: oldName, ...promoted }) {
    const oldMaster = /** @type {Host} */ (deployment.hosts.find(host => host.name === oldName));
    /** @type {(host: Host) => Host} */
    const swap = host => {
        if (host === oldMaster) return { ...promoted, role: "master" };
        if (host.name === promoted.name) return { ...oldMaster, role: "replica", of: promoted.name };
        return host.of === oldName ? { ...host, of: promoted.name } : host;
    };
    return { ...deployment, hosts: deployment.hosts.map(swap) };
}

/** @type {(deployment: Deployment, host: Omit<Host, "name">) => Deployment} */
export const withHost = (deployment, host) => ({ ...deployment, hosts: [...deployment.hosts, named(deployment.hosts, host)] });

/**
 * Removes a host together with its replicas.
 * @type {(deployment: Deployment, host: Host) => Deployment}
 */
export function withoutHost(deployment, { name }) {
    return { ...deployment, hosts: deployment.hosts.filter(host => host.name !== name && host.of !== name) };
}

/** @type {(deployment: Deployment, host: Host, zone: number) => Deployment} */
export function withZone(deployment, { name }, zone) {
    return withEditedHost(deployment, name, host => ({ ...host, zone }));
}

/**
 * Moves a host. If it was the last one of its zone, the clients follow it: that is how pasted zones are merged.
 * @type {(deployment: Deployment, host: Host, zone: number) => Deployment}
 */
export function withCorrectedZone(deployment, host, zone) {
    const moved = withZone(deployment, host, zone);
    if (zonesOf(moved.hosts).includes(host.zone)) return moved;
    const clientZones = new Set(moved.clientZones.map(other => other === host.zone ? zone : other));
    return { ...moved, clientZones: [...clientZones].sort((one, other) => one - other) };
}

/** The first zone without a host. */
export function freeZone(/** @type {Deployment} */ { hosts }) {
    let zone = 1;
    while (hosts.some(host => host.zone === zone)) zone++;
    return zone;
}

/**
 * The best zone for a replica: never that of its master, and else the one with the fewest of its running replicas.
 * @type {(deployment: Deployment, master: Host) => number}
 */
export function zoneForReplica(deployment, master) {
    const count = (/** @type {number} */ zone) => runningReplicas(deployment, master).filter(host => host.zone === zone).length;
    const zones = [...new Set([...zonesOf(deployment.hosts), ...THREE_ZONES])].filter(zone => zone !== master.zone);
    return zones.sort((one, other) => count(one) - count(other))[0];
}

/** @type {(deployment: Deployment, master: Host) => Deployment} */
export function withReplica(deployment, master) {
    return withHost(deployment, { role: "replica", of: master.name, zone: zoneForReplica(deployment, master) });
}

/**
 * Adds replicas until each master has `count` that are running, or the deployment is too large to test.
 * @type {(deployment: Deployment, count: number) => Deployment}
 */
export function withReplicasUpTo(deployment, count) {
    const master = withRole(deployment, "master").find(master => runningReplicas(deployment, master).length < count);
    return master && deployment.hosts.length <= MAX_HOSTS ? withReplicasUpTo(withReplica(deployment, master), count) : deployment;
}

/**
 * Replication and Sentinel share their nodes and settings. A cluster has other nodes, so it starts from a preset.
 * A deployment without hosts gets none, because the reader has yet to enter them.
 * @type {(deployment: Deployment, kind: Deployment["kind"]) => Deployment}
 */
export function withKind(deployment, kind) {
    if (kind === deployment.kind) return deployment;
    if (!deployment.hosts.length) {
        const kept = Object.entries(deployment.settings).filter(([name]) => name !== "clients" && name in DEFAULTS[kind]);
        return { ...deployment, kind, settings: { ...DEFAULTS[kind], ...Object.fromEntries(kept) } };
    }
    if (kind === "cluster") return PRESETS.cluster.deployment;
    if (deployment.kind === "cluster") return withKind(PRESETS["sentinel-three-zones"].deployment, kind);
    const isShared = (/** @type {string} */ name) => name !== "clients" && (name in DEFAULTS.replication || !(name in DEFAULTS.sentinel));
    const shared = Object.entries(deployment.settings).filter(([name]) => isShared(name));
    const hosts = deployment.hosts.filter(host => host.role !== "sentinel");
    /** @type {Deployment} */
    const nodes = { ...deployment, kind, hosts, settings: { ...DEFAULTS[kind], ...Object.fromEntries(shared) } };
    return (kind === "sentinel" ? THREE_ZONES : []).reduce((result, zone) => withHost(result, { role: "sentinel", zone }), nodes);
}

/** The zone with the fewest sentinels, among at least three zones. */
export function zoneForSentinel(/** @type {Deployment} */ deployment) {
    const count = (/** @type {number} */ zone) => withRole(deployment, "sentinel").filter(host => host.zone === zone).length;
    const used = zonesOf(deployment.hosts);
    const zones = used.length < THREE_ZONES.length ? [...used, freeZone(deployment)] : used;
    return zones.sort((one, other) => count(one) - count(other))[0];
}

/** True if so many sentinels in three zones keep a majority without the fullest zone. One, two and four do not. */
const survivesZoneLoss = (/** @type {number} */ count) => count - Math.ceil(count / THREE_ZONES.length) >= majority(count);

/** Spreads the masters, each master's copies, and enough sentinels evenly over three zones. */
export function spread(/** @type {Deployment} */ deployment) {
    let result = deployment;
    while (result.kind === "sentinel" && !survivesZoneLoss(withRole(result, "sentinel").length)) {
        result = withHost(result, { role: "sentinel", zone: 1 });
    }
    const place = (/** @type {Host} */ host, /** @type {number} */ index) => {
        result = withZone(result, host, THREE_ZONES[index % THREE_ZONES.length]);
    };
    withRole(result, "sentinel").forEach(place);
    withRole(result, "master").forEach((master, first) => {
        [master, ...replicasOf(result, master)].forEach((copy, index) => place(copy, first + index));
    });
    return result;
}
