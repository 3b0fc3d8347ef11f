// A deployment: its settings with Redis's defaults, the presets, and its limits.

/** @import { Deployment, Host } from "./types.js" */
import { t } from "../language.js";

export const MAX_HOSTS = 30;
/** A longer timeout or delay would not fit into the ten minutes that the engine simulates. */
export const MAX_SECONDS = 180;
const MAX_SENTINELS = 15;

const COMMON = {
    "min-replicas-to-write": "0",
    "min-replicas-max-lag": "10",
    appendonly: "no",
    appendfsync: "everysec",
    save: "3600 1 300 100 60 10000",
};

/** @type {Record<string, string>} */
export const PROMOTION_DEFAULTS = { "replica-priority": "100", "cluster-replica-no-failover": "no" };

/** @type {Record<Deployment["kind"], Record<string, string>>} */
export const DEFAULTS = {
    replication: { clients: "fixed", ...COMMON },
    sentinel: {
        clients: "sentinel",
        quorum: "2",
        "down-after-milliseconds": "30000",
        "failover-timeout": "180000",
        ...COMMON,
    },
    cluster: {
        clients: "cluster",
        "cluster-node-timeout": "15000",
        "cluster-require-full-coverage": "yes",
        "cluster-replica-validity-factor": "10",
        ...COMMON,
    },
};

/**
 * A deployment with default settings, and with clients in every zone. Without hosts, they are in the zone that the
 * first host will get.
 * @param {Deployment["kind"]} kind
 * @param {Host[]} hosts
 * @returns {Deployment}
 */
export function create(kind, hosts) {
    const clientZones = hosts.length ? zonesOf(hosts) : [1];
    return { kind, hosts, clientZones, restartDelay: 2, rolloutTime: 10, settings: { ...DEFAULTS[kind] }, sources: {} };
}

/**
 * Each list has the zones of its hosts. The replicas are assigned to the masters in turn.
 * @param {Deployment["kind"]} kind
 * @param {{masters: number[], replicas: number[], sentinels?: number[]}} zones
 */
function shape(kind, { masters, replicas, sentinels = [] }) {
    /** @type {Host[]} */
    const hosts = [];
    const add = (/** @type {Omit<Host, "name">} */ host) => hosts.push(named(hosts, host));
    masters.forEach(zone => add({ role: "master", zone }));
    replicas.forEach((zone, index) => add({ role: "replica", of: hosts[index % masters.length].name, zone }));
    sentinels.forEach(zone => add({ role: "sentinel", zone }));
    return create(kind, hosts);
}

/** @type {Record<string, {title: string, deployment: Deployment}>} */
export const PRESETS = {
    replica: {
        title: t("A master and a replica"),
        deployment: shape("replication", { masters: [1], replicas: [2] }),
    },
    "sentinel-two-zones": {
        title: t("Sentinel in two zones"),
        deployment: shape("sentinel", { masters: [1], replicas: [2], sentinels: [1, 1, 2] }),
    },
    "sentinel-three-zones": {
        title: t("Sentinel in three zones"),
        deployment: shape("sentinel", { masters: [1], replicas: [2, 3], sentinels: [1, 2, 3] }),
    },
    cluster: {
        title: t("Cluster, 3 + 3 nodes"),
        deployment: shape("cluster", { masters: [1, 2, 3], replicas: [2, 3, 1] }),
    },
    "cluster-misplaced": {
        title: t("Cluster, one misplaced replica"),
        deployment: shape("cluster", { masters: [1, 2, 3], replicas: [1, 3, 2] }),
    },
    "cluster-no-replicas": {
        title: t("Cluster without replicas"),
        deployment: shape("cluster", { masters: [1, 2, 3], replicas: [] }),
    },
};

/**
 * Gives a new host the first name that is free.
 * @param {Host[]} hosts
 * @param {Omit<Host, "name">} host
 * @returns {Host}
 */
export function named(hosts, host) {
    const prefix = host.role === "sentinel" ? "s" : "redis-";
    let number = 1;
    while (hosts.some(({ name }) => name === prefix + number)) number++;
    return { name: prefix + number, ...host };
}

/** The zones that have one of these hosts, in ascending order. */
export function zonesOf(/** @type {Host[]} */ hosts) {
    return [...new Set(hosts.map(host => host.zone))].sort((one, other) => one - other);
}

export function withRole(/** @type {Deployment} */ { hosts }, /** @type {Host["role"]} */ role) {
    return hosts.filter(host => host.role === role);
}

export function replicasOf(/** @type {Deployment} */ { hosts }, /** @type {Host} */ node) {
    return hosts.filter(host => host.of === node.name);
}

/** @type {(deployment: Deployment, master: Host) => Host[]} */
export const runningReplicas = (deployment, master) => replicasOf(deployment, master).filter(host => !host.down);

export const nodesOf = (/** @type {Deployment} */ { hosts }) => hosts.filter(host => host.role !== "sentinel");

/** The directives that a host has for itself, by name. */
export function ownSettings(/** @type {Host} */ { config = [] }) {
    return Object.fromEntries(config.map(line => {
        const [name, ...words] = line.split(" ");
        return [name, words.join(" ").replace(/^""$/, "")];
    }));
}

/**
 * The directives that are in effect on a host.
 * @type {(deployment: Deployment, host: Host) => Record<string, string>}
 */
export const settingsOf = ({ settings }, host) => ({ ...PROMOTION_DEFAULTS, ...settings, ...ownSettings(host) });

/**
 * The files from which a node restarts.
 * @type {(deployment: Deployment, node: Host) => "aof" | "snapshots" | "none"}
 */
export function persistenceOf(deployment, node) {
    const { appendonly, save } = settingsOf(deployment, node);
    if (appendonly === "yes") return "aof";
    return save.trim() ? "snapshots" : "none";
}

/** The directive that can keep a replica from being promoted, and its value that does. */
export function promotionSetting(/** @type {Deployment} */ { kind }) {
    return kind === "cluster" ? { name: "cluster-replica-no-failover", never: "yes" } : { name: "replica-priority", never: "0" };
}

/** @type {(deployment: Deployment, node: Host) => boolean} */
export function isEligible(deployment, node) {
    const { name, never } = promotionSetting(deployment);
    return settingsOf(deployment, node)[name] !== never;
}

/** The hosts that vote in a failover. */
export function voters(/** @type {Deployment} */ deployment) {
    return withRole(deployment, deployment.kind === "cluster" ? "master" : "sentinel");
}

export const majority = (/** @type {number} */ count) => Math.floor(count / 2) + 1;

/** The setting that decides when a node counts as down. Plain replication has none. */
export function timeoutSetting(/** @type {Deployment} */ { kind }) {
    return { replication: null, sentinel: "down-after-milliseconds", cluster: "cluster-node-timeout" }[kind];
}

/** The milliseconds within which a failover ends, if its first election succeeds. */
export function failoverTime(/** @type {Deployment} */ { kind, settings }) {
    if (kind === "cluster") return Math.ceil(1.5 * Number(settings["cluster-node-timeout"])) + 3000;
    return kind === "sentinel" ? Number(settings["down-after-milliseconds"]) + 5000 : 0;
}

/** Why this deployment cannot be tested, or `null`. The engine checks the values of the other directives. */
export function problem(/** @type {Deployment} */ deployment) {
    const { kind, hosts, clientZones, restartDelay, rolloutTime, settings } = deployment;
    const sentinels = withRole(deployment, "sentinel").length;
    /** @type {[string | null, number, number][]} */
    const ranges = [
        [timeoutSetting(deployment), 100, MAX_SECONDS * 1000],
        ["min-replicas-max-lag", 0, MAX_SECONDS],
        ["quorum", 1, MAX_SENTINELS],
    ];
    if (!hosts.length) return t("Nothing was tested, because there are no hosts. Paste a text that lists them, or enter them in the form.");
    if (hosts.length > MAX_HOSTS) {
        return t("This deployment has {count} hosts. The limit is {max}.", { count: hosts.length, max: MAX_HOSTS });
    }
    if (kind === "sentinel" && !isWithin(sentinels, 1, MAX_SENTINELS)) {
        return t("Use 1 to {max} sentinels.", { max: MAX_SENTINELS });
    }
    if (!clientZones.length) return t("Choose at least one zone with clients.");
    if (!isWithin(restartDelay, 1, 2 * MAX_SECONDS)) {
        return t("The restart delay must be 1 to {max} seconds.", { max: 2 * MAX_SECONDS });
    }
    if (!isWithin(rolloutTime, 1, MAX_SECONDS)) {
        return t("A rollout must restart a host within 1 to {max} seconds.", { max: MAX_SECONDS });
    }
    for (const [name, min, max] of ranges) {
        if (name && name in settings && !(/^\d+$/.test(settings[name]) && isWithin(Number(settings[name]), min, max))) {
            return t("`{name}` must be a whole number from {min} to {max}.", { name, min, max });
        }
    }
    const refusesWrites = (/** @type {Host} */ master) =>
        runningReplicas(deployment, master).length < Number(settingsOf(deployment, master)["min-replicas-to-write"]);
    const master = withRole(deployment, "master").find(refusesWrites);
    return master ? t("{name} has fewer running replicas than `min-replicas-to-write`, so it refuses writes even without a failure. Add a replica, or lower the setting.", master) : null;
}

/** @type {(value: number, min: number, max: number) => boolean} */
const isWithin = (value, min, max) => Number.isInteger(value) && value >= min && value <= max;
