// The types of the deployment test. Only `page.js` and the views need a browser; the rest also runs in Node.js.

/** @import { Warning } from "./paste.js" */

/**
 * @typedef {object} Host A node or a sentinel.
 * @property {string} name Always generated (`redis-1`, `s1`), so it reveals nothing about real machines.
 * @property {"master" | "replica" | "sentinel"} role
 * @property {string} [of] The node that a replica follows.
 * @property {number} zone Counted from 1.
 * @property {string[]} [config] Directives for this host alone. They override the deployment's settings.
 * @property {true} [down] A replica or sentinel that has failed already.
 */

/**
 * @typedef {object} Deployment
 * @property {"replication" | "sentinel" | "cluster"} kind
 * @property {Host[]} hosts A replica comes after the node that it follows.
 * @property {number[]} clientZones
 * @property {number} restartDelay Seconds until a supervisor restarts a node that has crashed.
 * @property {number} rolloutTime Seconds for which a rollout stops each host.
 * @property {Record<string, string>} settings Directives, `quorum`, and the kind of the `clients`.
 * @property {Record<string, "read" | "set">} sources Whether a value was pasted or chosen. All others are assumed.
 * The keys are a field's or a setting's name, a host's name, and a host's name followed by `zone` or a directive.
 */

/**
 * @typedef {object} RealNames What a paste calls things. Only the page shows it; a deployment has none of it.
 * @property {Map<string, string>} addresses By host name. An address is empty if the paste lacks it.
 * @property {Map<number, string>} zoneNames
 * @property {string | null} masterName The name in `sentinel monitor`.
 */

/**
 * @typedef {object} Failure
 * @property {string} id The same failure has the same ID in a changed deployment.
 * @property {"crash" | "sentinel-down" | "restart" | "power" | "empty" | "freeze" | "zone-lost" | "zone-cut" | "second" | "rolling" | "switchover"} kind
 * @property {Deployment} deployment
 * @property {Deployment} layout The deployment when the failure begins. It lacks the replicas that are down.
 * @property {Host[]} hosts The hosts of the layout that fail. A rollout stops them in this order.
 * @property {number} [zone]
 * @property {string} [promoted] In a second failure: the replica that the first one has made a master.
 * @property {string} [deadSentinel] The sentinel that has failed before the master does.
 */

/** @typedef {{do: string, at?: number} & Record<string, unknown>} Act See `book/tools/engine/src/lib.rs`. */

/**
 * @typedef {object} Request A request for a summary. Times are in milliseconds.
 * @property {{production: boolean, hosts: string[], config: Record<string, string[]>}} scene
 * @property {Record<string, string>} settings
 * @property {number} seed
 * @property {Act[]} acts
 * @property {number} until
 * @property {{hold: number, repair: Act[]}} summary
 * @property {string[]} [fixes] The bugs of Redis 7.0 that the nodes do not have.
 */

/** @typedef {(request: object) => Promise<any>} Ask Sends a request to an engine, and returns its answer. */

/**
 * @typedef {object} Run One failure, played with one seed.
 * @property {Failure} failure
 * @property {Request} request
 * @property {boolean} recovered The client could write before anybody repaired the failure.
 * @property {number} downtime The longest time without writes on any shard.
 * @property {number} loss For how long the lost writes were acknowledged, or `SINCE_SNAPSHOT` or `ALL_DATA`.
 * @property {Shards} shards
 * @property {number} repaired The time of the repair.
 * @property {number} until The end of the run.
 */

/** @typedef {{all: number, down: number, losing: number}} Shards How many exist, are down together, and lose data. */

/** @typedef {{failure: Failure, runs: Run[]}} Result Equivalent failures share their runs. */

/** @typedef {{min: number, max: number}} Range */

/**
 * @typedef {object} Outcome The ranges of several runs.
 * @property {"yes" | "sometimes" | "no"} recovers
 * @property {Range | null} downtime Of the runs that recovered.
 * @property {Range} loss
 * @property {Shards} shards The highest counts.
 */

/**
 * @typedef {object} Row Failures with alike outcomes.
 * @property {Failure[]} failures
 * @property {Outcome} outcome
 * @property {Result} worst The failure with the worst run. That run comes first.
 * @property {string[]} suspects The keys of `CAUSES` that may explain it. Empty if the row needs no attention.
 * @property {string} [cause] The suspect that replays have confirmed, or else the first one.
 * @property {Outcome} [before] The outcome before the last change.
 * @property {Trend} [trend]
 * @property {number[]} [directions] For each of the last three columns: -1 if it has become better, 1 if worse, or 0.
 * @property {Advice | null} [advice] The remedy for its cause, or `null` if none has helped. Rows with the same change share one object.
 * @property {Bug | null} [bug]
 */

/** @typedef {"better" | "worse" | "mixed" | "same" | "new"} Trend */

/**
 * @typedef {object} Change
 * @property {string} label
 * @property {Deployment} deployment
 * @property {string} [warning] A cost that the simulation cannot show.
 */

/** @typedef {Change & {outcome: Outcome}} Remedy A change that helps a row, with that row's outcome after it. */

/** @typedef {Change & {gains: Row[], costs: Row[]}} Advice A change, with the rows that it makes better and worse. A row can be both. */

/**
 * @typedef {object} Bug
 * @property {Deployment["kind"]} [kind]
 * @property {string[]} fixes The engine's names for it.
 * @property {string} title
 * @property {string[] | null} fixedIn The tested servers that do not have it, or `null` if we do not know.
 */

/**
 * @typedef {object} Report
 * @property {Deployment} deployment
 * @property {Result[]} results
 * @property {Row[]} rows
 * @property {Warning[]} [warnings] Those of the pastes that the deployment comes from.
 */

export {};
