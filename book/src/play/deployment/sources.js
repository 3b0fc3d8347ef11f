// Where each value of a deployment comes from: a paste, the reader's choice, or an assumption.

/** @import { Deployment, Host } from "./types.js" */
import { ownSettings, persistenceOf } from "./deployment.js";

/** @typedef {"read" | "set" | "assumed"} Source */

/** @type {(deployment: Deployment, key: string) => Source} */
export const sourceOf = ({ sources }, key) => sources[key] ?? "assumed";

/**
 * The source of the value that a directive has on one host.
 * @type {(deployment: Deployment, host: Host, name: string) => Source}
 */
export function hostSource(deployment, host, name) {
    const key = `${host.name} ${name}`;
    // A setting that a paste states only for some nodes is an assumption for the others.
    const isReadByHost = deployment.hosts.some(other => sourceOf(deployment, `${other.name} ${name}`) === "read");
    const isOwn = key in deployment.sources || name in ownSettings(host) || isReadByHost && sourceOf(deployment, name) === "read";
    return sourceOf(deployment, isOwn ? key : name);
}

/**
 * Without an append-only file, persistence depends on two directives, and is assumed if one of them is.
 * @type {(deployment: Deployment, node: Host) => Source}
 */
export function persistenceSource(deployment, node) {
    const names = persistenceOf(deployment, node) === "aof" ? ["appendonly"] : ["appendonly", "save"];
    const sources = names.map(name => hostSource(deployment, node, name));
    return /** @type {const} */ (["assumed", "set"]).find(source => sources.includes(source)) ?? "read";
}

/** @returns {Record<string, unknown>} All values of a deployment, under the keys of `sources`. */
function valuesOf(/** @type {Deployment} */ { kind, hosts, clientZones, restartDelay, rolloutTime, settings }) {
    const ofHost = (/** @type {Host} */ host) => [
        [host.name, host.role],
        ...Object.entries({ zone: host.zone, ...ownSettings(host) }).map(([name, value]) => [`${host.name} ${name}`, value]),
    ];
    return { kind, clientZones: clientZones.join(), restartDelay, rolloutTime, ...settings, ...Object.fromEntries(hosts.flatMap(ofHost)) };
}

/**
 * Marks the values that an edit has changed as set by the reader.
 * @type {(before: Deployment, after: Deployment) => Deployment}
 */
export function withChangesMarked(before, after) {
    const [old, now] = [valuesOf(before), valuesOf(after)];
    const sources = { ...before.sources, ...after.sources };
    for (const key of Object.keys({ ...sources, ...now })) {
        const [owner, directive] = key.split(" ");
        // A host's value may have been read although it equals the deployment's setting.
        const followsSetting = directive && !(key in now);
        if (!(owner in now) || followsSetting && (key in old || old[directive] !== now[directive])) delete sources[key];
        else if (old[key] !== now[key]) sources[key] = "set";
    }
    return { ...after, sources };
}
