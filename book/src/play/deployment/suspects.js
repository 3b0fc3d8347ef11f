// Which causes may explain a run. `advice.js` changes each of them, and plays the failure again.

/** @import { Failure, Run } from "./types.js" */
import { failoverTime, nodesOf, persistenceOf, settingsOf } from "./deployment.js";
import { withAllUp } from "./edits.js";
import { sameFailure } from "./failures.js";
import { failedMasters, failoverObstacle, obstaclesOf } from "./obstacles.js";

/** A longer downtime gets an explanation, even if the deployment recovers. */
const SLOW = 10_000;

/**
 * Keys of `CAUSES`. The first one follows from the layout and the kind of the failure, and the others are only possible.
 * The list is empty if the run needs no explanation.
 * @type {(failure: Failure, run: Run) => string[]}
 */
export function suspectsOf(failure, run) {
    if (run.recovered && run.loss > 0) return [lossSuspect(failure)];
    if (run.recovered && run.downtime <= SLOW) return [];
    const { layout } = failure;
    const hasWriteGate = nodesOf(layout).some(node => Number(settingsOf(layout, node)["min-replicas-to-write"]) > 0);
    const likely = run.recovered ? delaySuspects(failure, run) : outageSuspects(failure);
    return [...new Set([...likely, ...hasWriteGate ? ["min-replicas"] : []])];
}

function outageSuspects(/** @type {Failure} */ failure) {
    const obstacles = obstaclesOf(failure);
    if (failure.kind === "second") return ["second-failure"];
    const repaired = sameFailure(withAllUp(failure.deployment), failure);
    if (repaired && obstaclesOf(repaired).length < obstacles.length) return ["already-down", ...obstacles];
    return obstacles.length ? obstacles : ["unknown", "election-retry"];
}

/** @type {(failure: Failure, run: Run) => string[]} */
function delaySuspects(failure, run) {
    if (!failedMasters(failure).length || failure.kind === "switchover") return ["unknown"];
    if (failure.kind === "rolling") return [failoverObstacle({ ...failure, hosts: failedMasters(failure) }) ?? "no-switchover"];
    return [failoverObstacle(failure) ?? (run.downtime > failoverTime(failure.layout) + SLOW ? "election-retry" : "detection")];
}

function lossSuspect(/** @type {Failure} */ failure) {
    const [master] = failedMasters(failure);
    if (failure.kind === "zone-cut") return "split-brain";
    if (!master) return "unknown";
    // A shutdown saves all data, so these writes are lost because the master has returned in the middle of a failover.
    if (failure.kind === "rolling" && persistenceOf(failure.layout, master) !== "none") return "split-brain";
    switch (failure.kind) {
        case "freeze": return "split-brain";
        case "empty": return "empty-master";
        case "restart": case "rolling": case "power":
            if (persistenceOf(failure.layout, master) !== "aof") return "not-durable";
            return failure.kind === "power" ? "not-synced" : "asynchronous";
        default: return "asynchronous";
    }
}
