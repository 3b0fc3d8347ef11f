// The on-call tickets that riddles start from, and the commands that help to investigate them.
//
// A ticket reports what users or monitoring saw. It must be true of the recorded run without each promise
// that it lists (book/src/forks). It names no promise, no cause and no host.

import { t } from "./language.js";

/**
 * @typedef {object} Ticket
 * @property {string[]} promises The IDs of the promises whose absence has this symptom.
 * @property {string} title
 * @property {string} text
 */

/**
 * @typedef {object} Chapter
 * @property {string[]} commands Suggestions for "Ask a node". They are the same for all riddles of a chapter.
 * @property {string} [note] What else the reader must know about the live nodes.
 * @property {Ticket[]} tickets
 */

/**
 * The keys are the prefixes of the files in book/src/forks.
 * @type {Record<string, Chapter>}
 */
export const CHAPTERS = {
    ch01: {
        commands: ["INFO replication", "DBSIZE", "SET stock 10", "GET stock", "CLIENT KILL TYPE replica", "ACL SETUSER default -<command>"],
        tickets: [
            {
                promises: ["one-direction", "exactly-once", "keep-until-replaced"],
                title: t("A page changes with every reload"),
                text: t("The shop reads from both the master and the replica. For some keys, the replica returns a different value, or none. Both nodes are running, and waiting does not help."),
            },
            {
                promises: ["every-byte-counts", "limited-trust"],
                title: t("The replica fails its health check"),
                text: t("The load balancer has stopped sending reads to the replica. Its health check requires that the replica responds, is connected to the master, and does not lag. The alert does not say which condition failed. The master serves its clients as usual."),
            },
        ],
    },
    ch02: {
        commands: ["INFO replication", "INFO stats", "DBSIZE", "INCR visits", "GET visits", "WAIT 2 1000", "CLIENT KILL TYPE replica", "REPLICAOF NO ONE", "REPLICAOF <host> 7000"],
        tickets: [
            {
                promises: ["same-position-same-data", "no-gap-no-repeat", "silence-has-a-limit"],
                title: t("A healthy replica returns wrong data"),
                text: t("Since last night's maintenance, one replica has returned different data than its master. It reports `master_link_status:up`, and no client has written to it. The maintenance included work on the network."),
            },
            {
                promises: ["new-history-new-id", "only-an-ack-counts"],
                title: t("Orders are missing after a crash"),
                text: t("The master crashed, and no surviving replica has the latest orders. The replicas had been unreachable for a few seconds. But before the crash, the master had reported that a replica was up to date."),
            },
            {
                promises: ["keep-what-may-be-needed"],
                title: t("A burst of replication traffic"),
                text: t("Monitoring shows that the master sent its whole data set to a replica. That replica was not restarted, and had been unavailable for only a second. The write load was normal, and no data was lost."),
            },
        ],
    },
    ch03: {
        commands: ["INFO replication", "INFO memory", "INFO stats", "DBSIZE", "REPLICAOF NO ONE", "REPLICAOF <host> 7000"],
        tickets: [
            {
                promises: ["one-copy-of-the-stream", "a-limit-for-slow-readers"],
                title: t("Memory alert on the master"),
                text: t("During a burst of writes, the master used almost 3 MB for replication. The capacity plan allows 2 MB. At least one replica was lagging at the time. No write was refused or lost."),
            },
            {
                promises: ["the-old-id-stays-valid", "one-snapshot-for-all-who-wait", "relays-change-nothing"],
                title: t("Maintenance caused a load spike"),
                text: t("The team stopped at least one node for maintenance, and then restored replication. The logs show more snapshots than the runbook predicts. All running nodes have the right data now."),
            },
            {
                promises: ["one-connection-one-history"],
                title: t("Some customers see an old price"),
                text: t("A price was changed on the master just after an outage. One replica still returns the old price, and reports `master_link_status:up`. The network is working, and the write load is low."),
            },
        ],
    },
    ch04: {
        commands: ["SENTINEL MASTER shop", "SENTINEL SENTINELS shop", "INFO sentinel", "ROLE", "PING"],
        tickets: [
            {
                promises: ["one-start-for-silence", "only-valid-replies-count"],
                title: t("No orders for ten seconds"),
                text: t("The master's machine had a problem, and the shop could not write for more than ten seconds. In rehearsals, the replica takes over in less than five. All three sentinels were running, and the network was working."),
            },
            {
                promises: ["nobody-acts-alone", "opinions-expire", "no-judgement-after-a-time-jump"],
                title: t("An unexplained failover"),
                text: t("The replica was promoted last night, and for a while there were two masters. The old master never crashed. Before the promotion, its clients noticed at most a pause of two seconds. The quorum is 3, and `down-after-milliseconds` is 3000."),
            },
        ],
    },
    ch05: {
        commands: ["SENTINEL GET-MASTER-ADDR-BY-NAME shop", "SENTINEL MASTER shop", "ROLE", "DBSIZE"],
        tickets: [
            {
                promises: ["one-vote-per-epoch", "only-forward-after-the-promotion", "the-greater-epoch-wins"],
                title: t("Clients disagree about the master"),
                text: t("There was a network fault, and a failover. Some clients now use a promoted replica as their master. Others ask a sentinel for the master, and get a different address."),
            },
            {
                promises: ["a-majority-of-all", "patience-before-a-correction"],
                title: t("Orders are missing after a network partition"),
                text: t("About 20 acknowledged writes disappeared when a partition healed. No process crashed. The node that accepted them was a master, and was on the same side as two of the three sentinels."),
            },
        ],
    },
    ch06: {
        commands: ["SET ada:cart book", "GET ada:cart", "MGET <key> <key>", "RENAME <key> <key>", "CLUSTER KEYSLOT <key>", "CLUSTER NODES", "DBSIZE"],
        note: t("The live nodes are the shop's cluster. Its proxy appears only in the hints."),
        tickets: [
            {
                promises: ["everybody-finds-the-same-place", "only-a-fair-share-moves", "a-key-keeps-its-slot", "no-failure-looks-like-not-found"],
                title: t("Stored keys are not found"),
                text: t("The shop keeps some data in a cluster, and some behind a proxy. It gets `(nil)` for keys that it stored a moment ago. These keys have no expiry, and no client has deleted them. The shop's log shows no error."),
            },
            {
                promises: ["same-tag-same-slot", "replies-stay-with-their-commands"],
                title: t("Complaints about the new cart page"),
                text: t("The shop keeps some data in a cluster, and some behind a proxy. Its new cart page works on a developer's single server, but not in production. The old page used one key per command, and still works. All servers are running."),
            },
        ],
    },
    ch07: {
        commands: ["CLUSTER NODES", "CLUSTER INFO", "ROLE", "SET {order}:1 book", "CLUSTER FORGET <id>"],
        tickets: [
            {
                promises: ["ping-before-you-suspect"],
                title: t("A master refused writes for two seconds"),
                text: t("One master answered `CLUSTERDOWN`, and then recovered without help. No process crashed, and the network lost no packets. It happened during routine maintenance of that machine's operating system."),
            },
            {
                promises: ["your-own-ping-counts-most", "a-majority-declares-a-failure", "strangers-need-an-introduction"],
                title: t("The dashboard contradicts the runbook"),
                text: t("The team rehearsed two procedures: unplugging network cables, and retiring a replica. After one of them, `CLUSTER INFO` on a master did not show the numbers that the runbook predicts. No process crashed, and no data was lost."),
            },
            {
                promises: ["no-majority-no-service", "listen-before-you-serve"],
                title: t("Orders are missing after a failover"),
                text: t("A master was unavailable for several seconds, and its replica took over. The old master has since rejoined as a replica. Some acknowledged orders are gone. Their timestamps are later than the failover."),
            },
        ],
    },
    ch08: {
        commands: ["CLUSTER NODES", "DBSIZE", "SET {shop}:price 10", "GET {shop}:price", "INFO errorstats"],
        note: t("The host `operator` moves the slot of the `{tag}` keys. Choose it and press “Write once” for each step of the move.", { tag: "{shop}" }),
        tickets: [
            {
                promises: ["redirect-never-forward", "one-place-for-each-key", "empty-before-the-handover", "a-greater-epoch-for-the-new-owner"],
                title: t("Acknowledged writes cannot be read back"),
                text: t("The cluster acknowledged some writes, but clients do not find that data. No node crashed, and there was no failover. That day the team moved a slot, and ran a few commands by hand."),
            },
            {
                promises: ["moved-is-remembered-ask-is-not", "every-step-can-be-repeated"],
                title: t("Slow reads since the resharding began"),
                text: t("The team began to move a slot, and the move has not finished. Some reads in that slot need more round trips than the team expected, or fail. All nodes are running now, and no data is missing."),
            },
        ],
    },
    ch09: {
        commands: ["CLUSTER NODES", "CLUSTER INFO", "INFO replication", "DBSIZE"],
        tickets: [
            {
                promises: ["one-vote-per-epoch", "a-majority-of-all"],
                title: t("Split brain after a crash"),
                text: t("A master crashed while the network was unstable. Afterwards, both of its replicas reported `role:master`, and accepted writes for the same keys. No operator had asked for a failover."),
            },
            {
                promises: ["only-failed-masters-are-replaced", "the-best-replica-asks-first"],
                title: t("A failover lost seconds of orders"),
                text: t("After an automatic failover, more than two seconds of acknowledged writes are gone. A running node still had them when the new master took over. One link had been down for a while."),
            },
            {
                promises: ["the-greater-epoch-wins", "saved-before-sent"],
                title: t("The cluster does not recover"),
                text: t("A master crashed, and one of its replicas won the election. Then a node was restarted. Since then, the cluster has reported `cluster_state:fail`. The network is working."),
            },
        ],
    },
};
