// The words of the table, which the page and the Markdown share.

/** @import { Bug, Deployment, Failure, Host, Outcome, Range, RealNames, Row } from "./types.js" */
import { list } from "../acts.js";
import { sentences, t } from "../language.js";
import { CAUSES } from "./causes.js";
import { replicasOf, zonesOf } from "./deployment.js";
import { failedMasters, survivors } from "./obstacles.js";
import { extentOf } from "./outcomes.js";

export const COLUMNS = [t("Failure"), t("Recovers by itself"), t("Seconds without writes"), t("Data lost")];

export const KINDS = { replication: t("Replication"), sentinel: t("Sentinel"), cluster: t("Cluster") };

/** @type {Record<string, string>} */
export const CLIENT_KINDS = {
    fixed: t("use a fixed address" /* Follows "The clients". */),
    sentinel: t("ask Sentinel" /* Follows "The clients". */),
    cluster: t("refresh their slot table" /* Follows "The clients". */),
    "cluster-no-refresh": t("only follow MOVED" /* Follows "The clients". */),
};

export const SOURCES = {
    read: t("read" /* A value was read from the pasted text. */),
    set: t("set" /* A value was set by the reader. */),
    assumed: t("assumed" /* A value is assumed. */),
};

export const GUESSES = { heading: t("This result depends on guesses"), zones: t("Zones assumed") };

export const PERSISTENCE = { none: t("no persistence"), snapshots: t("snapshots"), aof: t("append-only file") };

export const TRENDS = { better: t("Better"), worse: t("Worse"), mixed: t("Partly worse"), new: t("New" /* A failure that was not possible before the last change. */), same: "" };

/** @type {Record<string, string>} */
const FAILURES = {
    "crash master": t("A master crashes, and stays down"),
    "crash replica": t("A replica crashes"),
    "crash sentinel": t("A sentinel crashes"),
    "sentinel-down": t("A master crashes while a sentinel is down"),
    restart: t("A master crashes, and restarts with its files"),
    power: t("A master loses power, and reboots"),
    "empty master": t("A master restarts empty"),
    "empty replica": t("A replica restarts empty"),
    "freeze master": t("A master freezes"),
    "freeze replica": t("A replica freezes"),
    "freeze sentinel": t("A sentinel freezes"),
    "zone-lost": t("A zone is lost"),
    "zone-cut": t("A zone is cut off"),
    second: t("A zone is lost after a failover"),
    rolling: t("Rollout without a failover"),
    switchover: t("Rollout with a failover first"),
};

const RECOVERS = { yes: t("yes"), sometimes: t("not always"), no: t("no") };

export const zoneName = (/** @type {number} */ zone) => t("zone {zone}", { zone });

export function roleName(/** @type {Host} */ { role, of }) {
    return { master: t("master" /* The role of a host. */), sentinel: t("sentinel" /* The role of a host. */), replica: t("replica of {of}", { of }) }[role];
}

export function title(/** @type {Row} */ { worst: { failure } }) {
    return FAILURES[failure.kind] ?? FAILURES[`${failure.kind} ${failure.hosts[0].role}`];
}

/**
 * What the reader knows a zone by: its pasted name, or else its machines. Without `names`, it has only generated names.
 * @type {(deployment: Deployment, zone: number, names?: RealNames) => string}
 */
function contentsOf({ hosts }, zone, names) {
    const machineOf = (/** @type {Host} */ host) => names?.addresses.get(host.name)?.replace(/:\d+$/, "");
    // A machine is in one zone. A host that has moved away from the machine's first host no longer has its address.
    const describe = (/** @type {Host} */ host) => hosts.find(other => machineOf(other) === machineOf(host))?.zone === zone && machineOf(host) || host.name;
    return names?.zoneNames.get(zone) ?? list([...new Set(hosts.filter(host => host.zone === zone).map(describe))]);
}

/**
 * A rollout is named after the master of its shard, which is its last host.
 * @type {(failure: Failure, names?: RealNames) => string}
 */
export function subject({ deployment, zone, hosts, promoted, deadSentinel }, names) {
    if (!zone) return deadSentinel ?? hosts[hosts.length - 1].name;
    const place = t("zone {zone}: {hosts}", { zone, hosts: contentsOf(deployment, zone, names) });
    return promoted ? t("{place}, once {promoted} is a master", { place, promoted }) : place;
}

/**
 * The hosts or zones of a row. Each is a failure of its own.
 * @type {(row: Row, names?: RealNames) => string}
 */
export const subjects = ({ failures }, names) => failures.map(failure => subject(failure, names)).join(failures[0].zone ? "; " : ", ");

/** @type {(row: Row, names?: RealNames) => string} */
export const label = (row, names) => t("{failure} ({subjects})", { failure: title(row), subjects: subjects(row, names) });

/** The cause of a row. A zone can hold nodes of many shards, so those that have no copy outside it are named. */
export function causeText(/** @type {Row} */ { cause = "unknown", failures }) {
    const shards = failures.flatMap(failure => failedMasters(failure).flatMap(master => {
        const shard = [master, ...replicasOf(failure.layout, master)];
        return survivors(failure, shard).length ? [] : shard.map(host => host.name);
    }));
    return sentences(CAUSES[cause].text, cause === "same-zone" && t("This affects {hosts}.", { hosts: list(shards) }));
}

/**
 * Says which of the reader's zones are meant, if a change puts hosts into them.
 * @type {(before: Deployment, after: Deployment, names?: RealNames) => string}
 */
export function targetsText(before, after, names) {
    const placed = after.hosts.filter(host => before.hosts.find(({ name }) => name === host.name)?.zone !== host.zone);
    const zones = zonesOf(placed).filter(zone => zonesOf(before.hosts).includes(zone));
    return sentences(...zones.map(zone => t("Zone {zone} is the zone of {hosts}.", { zone, hosts: contentsOf(before, zone, names) })));
}

function seconds(/** @type {Range} */ { min, max }) {
    const [from, to] = [min, max].map(value => Math.round(value / 1000));
    return from === to ? String(to) : `${from}–${to}`;
}

/**
 * Adds how much of a cluster is affected.
 * @type {(text: string, count: number, all: number) => string}
 */
function scoped(text, count, all) {
    if (all === 1 || count === 0) return text;
    if (count === all) return t("{text} (whole cluster)", { text });
    return count === 1 ? t("{text} (one shard)", { text }) : t("{text} ({count} of {all} shards)", { text, count, all });
}

function lossText(/** @type {Outcome} */ { loss, shards }) {
    const worst = {
        none: t("none" /* No data is lost. */),
        writes: t("about {seconds} s of writes", { seconds: Math.ceil(loss.max / 1000) }),
        snapshot: t("everything since the last snapshot"),
        all: t("all data"),
    }[extentOf(loss.max)];
    return scoped(extentOf(loss.min) === extentOf(loss.max) ? worst : t("{loss} in some runs", { loss: worst }), shards.losing, shards.all);
}

function downtimeText(/** @type {Outcome} */ { recovers, downtime, shards }) {
    const range = downtime && (recovers === "yes" ? seconds(downtime) : t("{seconds}, or until repaired", { seconds: seconds(downtime) }));
    return scoped(range ?? t("until repaired"), shards.down, shards.all);
}

/** The texts of an outcome in the last three columns. */
export const values = (/** @type {Outcome} */ outcome) => [RECOVERS[outcome.recovers], downtimeText(outcome), lossText(outcome)];

/** The texts of a row's last three columns. A value that the last change has moved is shown as `before → after`. */
export function cells(/** @type {Row} */ { outcome, before, trend }) {
    const old = before && trend !== "same" ? values(before) : null;
    return values(outcome).map((value, index) => old && old[index] !== value ? `${old[index]} → ${value}` : value);
}

/** An outcome in two sentences. */
export function consequence(/** @type {Outcome} */ outcome) {
    const { recovers, downtime, loss, shards } = outcome;
    const time = downtime && recovers === "yes" ? t("for {seconds} s", { seconds: seconds(downtime) }) : t("until an operator steps in");
    const duration = scoped(time, shards.down, shards.all);
    const outage = recovers === "sometimes" ? t("In some runs, writes stop {duration}.", { duration }) : t("Writes stop {duration}.", { duration });
    return sentences(
        shards.down > 0 || recovers !== "yes" ? outage : t("Writes continue."),
        loss.max > 0 ? t("You lose {loss}.", { loss: lossText(outcome) }) : t("No data is lost."),
    );
}

export function bugText(/** @type {Bug} */ { title, fixedIn }) {
    if (!fixedIn) return t("This result depends on bugs of Redis 7.0 that `ha-server` fixes. We have not tested newer versions for them.");
    const versions = fixedIn.length ? t("It is fixed in {versions}.", { versions: list(fixedIn) }) : t("Redis 8 and Valkey 9 still have it.");
    return sentences(t("This result depends on a bug of Redis 7.0: “{title}”.", { title }), versions);
}
