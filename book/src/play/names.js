// A scene's nodes have names that say nothing about their roles, because roles change. Links from older
// editions of the book, and the schedules of lab 10, name a node for the role that it starts with.

/** The role-based name of each node. Where a scene has only one replica, older links call it `replica`. */
const BY_ROLE = new Map([["redis-1", "master"], ["redis-2", "replica-1"], ["redis-3", "replica-2"]]);
const NEUTRAL = new Map([...BY_ROLE].map(([neutral, byRole]) => [byRole, neutral])).set("replica", "redis-2");

/**
 * The commands that name a host. Elsewhere, as in `CLIENT KILL TYPE master`, the same word is a keyword or
 * data.
 */
const ADDRESS = /^(\s*(?:REPLICAOF|SLAVEOF|MIGRATE|FAILOVER\s+TO|SENTINEL\s+(?:MONITOR\s+\S+|IS-MASTER-DOWN-BY-ADDR))\s+)(\S+)/i;

/**
 * @typedef {{host?: string, from?: string[], to?: string[], command?: string}} Act The fields of an act that
 * can name a node.
 */

/**
 * @param {Act} act
 * @param {Map<string, string>} names
 * @returns {Act}
 */
function renamed(act, names) {
    const rename = (/** @type {string} */ host) => names.get(host) ?? host;
    const { host, from, to, command } = act;
    return {
        ...act,
        ...host && { host: rename(host) },
        ...from && { from: from.map(rename) },
        ...to && { to: to.map(rename) },
        ...command && { command: command.replace(ADDRESS, (_, start, target) => start + rename(target)) },
    };
}

/** An act from an older link, with today's names. */
export const withNeutralNames = (/** @type {Act} */ act) => renamed(act, NEUTRAL);

/** An act with the names of lab 10. */
export const withLabNames = (/** @type {Act} */ act) => renamed(act, BY_ROLE);
