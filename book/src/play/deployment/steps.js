// The steps that make a change on the reader's own hosts: commands for settings, and runbooks for the rest.

/** @import { Deployment, Host, RealNames } from "./types.js" */
import { t } from "../language.js";
import { nodesOf, settingsOf, withRole } from "./deployment.js";
import { roleName } from "./words.js";

/** @typedef {{text: string, commands?: string[], link?: string}} Step */

const SENTINEL_SETTINGS = ["quorum", "down-after-milliseconds", "failover-timeout"];
/** What zsh, bash, fish and `redis-cli` all take literally. Other pasted text never gets into a command. */
const PLAIN = /^[\w:][\w.:-]*$/;

/**
 * A host without a known address gets its generated name, which the reader must replace.
 * @type {(host: Host, names: RealNames) => string}
 */
function cli({ name, role }, { addresses }) {
    const [, host = "", port = ""] = /^\[?(.*?)\]?:(\d+)$/.exec(addresses.get(name) ?? "") ?? [];
    return PLAIN.test(host) ? `redis-cli -h ${host} -p ${port}` : `redis-cli -h ${name} -p ${role === "sentinel" ? 26379 : 6379}`;
}

/**
 * New hosts come first, because a setting such as `min-replicas-to-write` may depend on them.
 * @type {(before: Deployment, after: Deployment, names: RealNames) => Step[]}
 */
export function stepsFor(before, after, names) {
    return [...hostSteps(before, after), ...nodeSteps(before, after, names), ...sentinelSteps(before, after, names), ...otherSteps(before, after)];
}

/** @type {(before: Deployment, after: Deployment) => Step[]} */
function hostSteps(before, after) {
    const isCluster = after.kind === "cluster";
    return after.hosts.flatMap(host => {
        const old = before.hosts.find(({ name }) => name === host.name);
        const values = { host: host.name, role: roleName(host), zone: host.zone };
        // The runbooks that replace a node assume that it is dead.
        const nodeRunbook = `${old?.down ? "replace" : "add"}-${isCluster ? "cluster-node" : "node"}`;
        const link = `runbooks.html#${host.role === "sentinel" ? "sentinels" : nodeRunbook}`;
        if (!old) return [{ text: t("Add {host} ({role}) in zone {zone}.", values), link }];
        if (old.down && !host.down) return [{ text: t("Start {host} again, or replace it in zone {zone}.", values), link }];
        if (old.zone === host.zone) return [];
        if (host.role !== "master") return [{ text: t("Add a replacement for {host} in zone {zone}, verify it, and only then remove {host}.", values), link }];
        const text = t("Add a replica of {host} in zone {zone}. When it has synchronised, fail over to it, and then remove {host}.", values);
        return [{ text, link: `runbooks.html#${isCluster ? "cluster-switchover" : "switchover"}` }];
    });
}

/** @type {(before: Deployment, after: Deployment, names: RealNames) => Step[]} */
function nodeSteps(before, after, names) {
    const changes = nodesOf(after).filter(node => !node.down).flatMap(node => {
        const old = settingsOf(before, before.hosts.find(({ name }) => name === node.name) ?? node);
        const isChanged = (/** @type {[string, string]} */ [name, value]) => name in old && old[name] !== value;
        const changed = Object.entries(settingsOf(after, node)).filter(isChanged);
        return changed.filter(([name]) => name !== "clients" && !SENTINEL_SETTINGS.includes(name)).map(entry => ({ node, line: entry.join(" ") }));
    });
    if (!changes.length) return [];
    const lines = [...new Set(changes.map(({ line }) => line))];
    const onEach = (/** @type {string} */ command) => [...new Set(changes.map(({ node }) => `${cli(node, names)} ${command}`))];
    const wait = {
        text: t("Wait until each node shows `aof_rewrite_in_progress:0` and `aof_rewrite_scheduled:0`. A node that restarts with `appendonly yes` and without that file is empty."),
        commands: onEach("INFO persistence"),
    };
    return [
        { text: t("Change the running nodes."), commands: changes.map(({ node, line }) => `${cli(node, names)} CONFIG SET ${line}`) },
        ...lines.includes("appendonly yes") ? [wait] : [],
        {
            text: t("Save the change. If a tool generates your configuration files, add {lines} there instead.", { lines: lines.map(line => `\`${line}\``).join(", ") }),
            commands: onEach("CONFIG REWRITE"),
        },
    ];
}

/** @type {(before: Deployment, after: Deployment, names: RealNames) => Step[]} */
function sentinelSteps(before, after, names) {
    const changed = SENTINEL_SETTINGS.filter(name => name in before.settings && before.settings[name] !== after.settings[name]);
    const master = PLAIN.test(names.masterName ?? "") ? names.masterName : "mymaster";
    const sentinels = withRole(after, "sentinel").filter(host => !host.down);
    const commands = changed.flatMap(name => sentinels.map(host => `${cli(host, names)} SENTINEL SET ${master} ${name} ${after.settings[name]}`));
    return commands.length ? [{ text: t("Change every sentinel. Each saves the change in its own file."), commands }] : [];
}

/** @type {(before: Deployment, after: Deployment) => Step[]} */
function otherSteps(before, after) {
    const delay = {
        text: t("Let your supervisor wait {restartDelay} s before it starts a node that has crashed.", after),
        link: "ch11-real-incidents.html#fast-restarts",
    };
    const clients = {
        text: t("Change the configuration of your client library."),
        link: after.kind === "cluster" ? "ch08-redirection.html#a-client-that-learns" : "ch05-deploying-sentinel.html#clients",
    };
    return [...before.restartDelay === after.restartDelay ? [] : [delay], ...before.settings.clients === after.settings.clients ? [] : [clients]];
}
