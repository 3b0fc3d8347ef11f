// The bugs of Redis 7.0 that a single failure can trigger. A test compares them with the table in `differences.md`.

/** @import { Bug } from "./types.js" */
import { t } from "../language.js";

const VALKEY = "Valkey 9";
const REDIS = "Redis 8";

/** @type {Bug[]} */
export const BUGS = [
    {
        kind: "sentinel",
        fixes: ["ignores-lost-data", "copies-empty-master", "outage-begins-late", "trusts-old-info"],
        title: t("Sentinel keeps a master that has restarted empty, and the replicas copy it"),
        fixedIn: [],
    },
    {
        kind: "sentinel",
        fixes: ["trusts-old-info", "priority-before-sync"],
        title: t("Sentinel promotes a replica that has restarted empty"),
        fixedIn: [],
    },
    {
        kind: "sentinel",
        fixes: ["waits-for-dead-master"],
        title: t("Sentinel never ends a failover whose new master has died"),
        fixedIn: [],
    },
    {
        kind: "cluster",
        fixes: ["waits-out-lost-election"],
        title: t("The loser of a shared election epoch waits four node timeouts"),
        fixedIn: [VALKEY],
    },
    {
        kind: "cluster",
        fixes: ["refuses-without-update"],
        title: t("A replica that missed its master's last epoch is never elected"),
        fixedIn: [VALKEY],
    },
    {
        kind: "cluster",
        fixes: ["believes-stale-role"],
        title: t("A late packet undoes a promotion, and the shard has no candidate"),
        fixedIn: [REDIS, VALKEY],
    },
];

/**
 * Stands for all other bugs, and for combinations.
 * @type {Bug}
 */
export const ANY_BUG = { fixes: ["all"], title: "", fixedIn: null };
