// Random deployments of every kind, with hosts that are down or have settings of their own.
import { create, named, runningReplicas, withRole } from "../../../../src/play/deployment/deployment.js";
import { withSettings } from "../../../../src/play/deployment/edits.js";

const MAX_HOSTS = 9;

/** Picks from lists, with the Park-Miller generator. */
function picker(seed) {
    let state = seed * 7919;
    return list => list[(state = state * 48271 % 2147483647) % list.length];
}

export function randomDeployment(seed) {
    const pick = picker(seed);
    const kind = ["sentinel", "cluster", "sentinel", "cluster", "replication"][seed % 5];
    const zones = pick([[1, 2], [1, 2, 3], [1, 2, 3], [1, 2, 3, 4]]);
    const hosts = [];
    const add = (count, describe) => {
        for (let index = 0; index < count && hosts.length < MAX_HOSTS; index++) hosts.push(named(hosts, { zone: pick(zones), ...describe(index) }));
    };
    const masters = kind === "cluster" ? pick([3, 3, 4]) : 1;
    const neverPromoted = kind === "cluster" ? "cluster-replica-no-failover yes" : "replica-priority 0";
    add(masters, () => ({ role: "master" }));
    add(masters * pick([1, 1, 2]) - pick([0, 0, 0, 1]), index => ({
        role: "replica",
        of: hosts[index % masters].name,
        ...pick([{}, {}, {}, {}, {}, { down: true }, { config: [neverPromoted] }, { config: ["appendonly yes"] }]),
    }));
    if (kind === "sentinel") add(pick([2, 3, 3, 5]), index => ({ role: "sentinel", ...index === 2 && pick([{}, {}, { down: true }]) }));
    const deployment = create(kind, hosts);
    const canMeetGate = withRole(deployment, "master").every(master => runningReplicas(deployment, master).length > 0);
    return withSettings(deployment, {
        appendonly: pick(["no", "yes"]),
        "min-replicas-to-write": pick(["0", canMeetGate ? "1" : "0"]),
        ...pick([{}, {}, { save: "" }]),
        ...kind === "sentinel" && { "down-after-milliseconds": pick(["5000", "12000"]) },
        ...kind === "cluster" && { "cluster-node-timeout": pick(["3000", "10000"]), "cluster-require-full-coverage": pick(["yes", "no"]) },
    });
}
