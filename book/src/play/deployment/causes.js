// The causes of a bad row, each with its sentence and the parts of the book that explain it.

import { t } from "../language.js";

/**
 * @typedef {object} Links
 * @property {string} section The section that teaches the cause.
 * @property {string} [symptom] Its entry on the troubleshooting page.
 * @property {string} [incident] Its section in chapter 11.
 */

/**
 * `cluster` has the links that differ in a cluster.
 * @type {Record<string, Links & {text: string, cluster?: Partial<Links>}>}
 */
export const CAUSES = {
    "no-failover": {
        text: t("Replication alone has no automatic failover: nothing promotes the replica."),
        section: "ch03-read-write-splitting.html#promoting-by-hand",
    },
    "no-replica": {
        text: t("The master has no replica that could take over."),
        section: "ch05-failing-over.html#which-replica-takes-over",
        symptom: "nogoodslave",
        cluster: { section: "ch09-election.html#the-plan", symptom: "clusterdown" },
    },
    "same-zone": {
        text: t("A master and all its replicas are in the same zone, so they fail together."),
        section: "ch10-running-it.html#which-rack-holds-what",
        symptom: "same-zone",
        incident: "zones",
    },
    "not-eligible": {
        text: t("The remaining replicas are configured never to take over."),
        section: "ch05-failing-over.html#which-replica-takes-over",
        symptom: "nogoodslave",
        cluster: { section: "ch10-running-it.html#one-line-and-somebody-is-elected", symptom: "no-cluster-failover" },
    },
    "sentinel-majority": {
        text: t("The remaining sentinels are not a majority, so they cannot elect a leader."),
        section: "ch05-deploying-sentinel.html#where-to-put-them",
        symptom: "no-failover",
    },
    quorum: {
        text: t("Fewer sentinels remain than the quorum, so the master is never objectively down."),
        section: "ch04-is-the-master-down.html#objectively-down",
        symptom: "no-failover",
    },
    "master-majority": {
        text: t("The remaining masters are not a majority, so they cannot elect a replica."),
        section: "ch10-running-it.html#which-rack-holds-what",
        symptom: "no-cluster-failover",
    },
    "too-few-masters": {
        text: t("A cluster with one or two masters cannot fail over, because the election needs the vote of the master that has failed. Use three masters, or Sentinel."),
        section: "ch09-election.html#the-vote",
        symptom: "no-cluster-failover",
    },
    "already-down": {
        text: t("A replica or sentinel is already down, so too few are left to replace the master or to accept its writes."),
        section: "runbooks.html#dead-node",
    },
    "second-failure": {
        text: t("You can lose this zone today. But after one failover it holds another master, and then nothing can replace its masters. So check the zones after each failover, and move the master back."),
        section: "runbooks.html#switchover",
        incident: "zones",
        cluster: { symptom: "no-cluster-failover" },
    },
    "fixed-address": {
        text: t("The client has a fixed address, so it does not follow the failover."),
        section: "ch05-deploying-sentinel.html#clients",
        symptom: "readonly",
        incident: "buildkite",
    },
    "stale-slots": {
        text: t("The client does not refresh its slot table, so it keeps using the failed node."),
        section: "ch08-redirection.html#a-client-that-learns",
        symptom: "dead-node-timeouts",
        incident: "grab",
    },
    "isolated-clients": {
        text: t("All clients are in the zone that is cut off."),
        section: "ch10-running-it.html#the-third-drill-a-cable",
    },
    "min-replicas": {
        text: t("The master has fewer replicas left than `min-replicas-to-write`, so it refuses writes."),
        section: "ch02-wait-and-consistency.html#the-write-gate",
        symptom: "noreplicas",
    },
    "empty-master": {
        text: t("The master returns empty before a failover has replaced it. Its replicas copy it, so all its data is lost."),
        section: "ch04-is-the-master-down.html#what-proves-life",
        symptom: "empty-master",
        incident: "kubeblocks",
    },
    "split-brain": {
        text: t("Split brain: the old master acknowledges writes that the promoted replica never gets."),
        section: "ch05-failing-over.html#what-is-lost",
        symptom: "split-brain",
        incident: "jepsen",
        cluster: { section: "ch09-election.html#what-is-lost", symptom: "unexpected-cluster-failover" },
    },
    "not-durable": {
        text: t("The master restarts from its disk, which lacks the latest writes, and its replicas copy it."),
        section: "ch11-real-incidents.html#fast-restarts",
        symptom: "empty-master",
    },
    "not-synced": {
        text: t("The power loss discards what the master has not yet synced to disk. It returns before a failover, and its replicas copy it."),
        section: "ch11-real-incidents.html#fast-restarts",
    },
    "no-switchover": {
        text: t("The master stops before a replica has taken over, so clients wait for its return or for a failover. Fail over first, as in the other rollout."),
        section: "runbooks.html#upgrade",
    },
    asynchronous: {
        text: t("Replication is asynchronous: the master acknowledged writes that its replica did not have yet."),
        section: "ch03-trees.html#the-write-that-is-lost",
    },
    "election-retry": {
        text: t("The first attempt at a failover fails in some runs, and the next one has to wait."),
        section: "ch05-failing-over.html#when-to-try",
        cluster: { section: "ch09-election.html#waiting-asking-counting" },
    },
    detection: {
        text: t("The failover starts only after the timeout for failure detection."),
        section: "ch04-is-the-master-down.html#choosing-the-numbers",
        cluster: { section: "ch09-election.html#the-plan" },
    },
    unknown: {
        text: t("The page cannot name the cause. Watch the run to see what happens."),
        section: "troubleshooting.html",
    },
};
