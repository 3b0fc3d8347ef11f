// Log lines and error replies that no troubleshooting entry quotes, with the sections that help, the best first.
// `…` stands for a part that varies. Leave out the `ERR` of a reply, and any ending that varies. The wordings
// with "primary" and "slave" match too.

/** @typedef {{ urls: string[], texts: string[] }} Messages */

/** @type {Messages[]} */
Reflect.get(globalThis, "haSearch").messages = [
    // A client library cannot get the master's address from a sentinel.
    {
        urls: ["troubleshooting.html#sentinel-password"],
        texts: [
            "All sentinels are unreachable",
            "All sentinels are unreachable. Retrying from scratch after",
            "All sentinels are unreachable and retry is disabled",
            "No master found",
            "MasterNotFoundError: No master found for",
        ],
    },

    // A replication link breaks.
    {
        urls: ["troubleshooting.html#repl-timeout"],
        texts: ["Disconnecting timedout replica", "Timeout receiving bulk data from MASTER", "Master did not respond to command during SYNC handshake"],
    },
    {
        urls: ["troubleshooting.html#output-buffer-limits", "troubleshooting.html#repl-timeout"],
        texts: [
            "Connection with replica … lost",
            "Write error sending DB to replica",
            "Diskless rdb transfer, write error sending DB to replica",
            "Diskless rdb transfer, last replica dropped, killing fork child",
            "I/O error trying to sync with MASTER",
        ],
    },
    {
        urls: ["troubleshooting.html#masterdown", "troubleshooting.html#output-buffer-limits", "troubleshooting.html#repl-timeout"],
        texts: ["Connection with master lost", "Caching the disconnected master state", "Reconnecting to MASTER"],
    },
    {
        urls: ["troubleshooting.html#masterdown", "troubleshooting.html#masterauth"],
        texts: ["Error reply to PING from master", "Unexpected reply to PSYNC from master", "MASTER aborted replication with an error"],
    },

    // A replica synchronises.
    {
        urls: ["troubleshooting.html#full-sync", "ch01-one-replica.html#six-steps"],
        texts: ["Full resync requested by replica", "Full resync from master", "Discarding previously cached master state", "MASTER <-> REPLICA sync: Flushing old data"],
    },
    {
        urls: ["ch01-one-replica.html#six-steps"],
        texts: [
            "Replica … asks for synchronization",
            "Non blocking connect for SYNC fired the event",
            "Master replied to PING, replication can continue",
            "Starting BGSAVE for SYNC with target",
            "Synchronization with replica … succeeded",
            "MASTER <-> REPLICA sync started",
            "MASTER <-> REPLICA sync: Loading DB in memory",
            "MASTER <-> REPLICA sync: Finished with success",
        ],
    },
    {
        urls: ["ch02-offsets.html#the-masters-decision"],
        texts: ["Trying a partial resynchronization", "Partial resynchronization request from … accepted", "Successful partial resynchronization with master"],
    },
    {
        urls: ["replication-details.html#the-life-of-a-backlog"],
        texts: ["Replication backlog created", "Replication backlog freed after … seconds without connected replicas"],
    },
    {
        urls: ["ch03-trees.html#a-second-name"],
        texts: ["Setting secondary replication ID to", "Master replication ID changed to"],
    },

    // Files cannot be written or read.
    {
        urls: ["troubleshooting.html#misconf"],
        texts: [
            "Can't save in background: fork",
            "Can't rewrite append only file in background: fork",
            "Background saving terminated by signal",
            "Error writing to the AOF file",
            "Short write while writing to the AOF file",
        ],
    },
    {
        urls: ["troubleshooting.html#data-files"],
        texts: [
            "BGSAVE for replication failed",
            "SYNC failed. BGSAVE child returned an error",
            "Failed trying to load the MASTER synchronization DB from",
            "Failed trying to rename the temp DB into",
            "Unexpected end of file reading the append only file",
        ],
    },
    {
        urls: ["troubleshooting.html#latency"],
        texts: ["Asynchronous AOF fsync is taking too long (disk is busy?)"],
    },

    // Roles change.
    {
        urls: ["ch01-one-replica.html#changing-sides"],
        texts: ["MASTER MODE enabled", "REPLICAOF … enabled (user request from", "Before turning into a replica, using my own master parameters"],
    },
    {
        urls: ["ch03-read-write-splitting.html#failover", "runbooks.html#switchover"],
        texts: [
            "FAILOVER target HOST and PORT is not a replica",
            "FAILOVER target replica is not online",
            "FAILOVER requires connected replicas",
            "FAILOVER is not valid when server is a replica",
            "FAILOVER with force option requires both a timeout and target HOST and IP",
            "FAILOVER to … aborted",
            "Failover target … is synced, failing over",
            "Replica never caught up before timeout",
            "Failover target rejected psync request",
            "REPLICAOF not allowed while failing over",
        ],
    },
    {
        urls: ["ch09-manual-failover.html#by-hand", "runbooks.html#switchover"],
        texts: ["FAILOVER not allowed in cluster mode", "You should send CLUSTER FAILOVER to a replica", "REPLICAOF not allowed in cluster mode"],
    },
    {
        urls: ["troubleshooting.html#no-cluster-failover", "ch09-manual-failover.html#force-and-takeover"],
        texts: ["Master is down or failed, please use CLUSTER FAILOVER FORCE", "Failover attempt expired", "Disconnected from master for longer than allowed"],
    },

    // A cluster changes.
    {
        urls: ["ch09-election.html#the-plan"],
        texts: ["Start of election delayed for", "Starting a failover election for epoch", "Failover auth granted to", "Failover election won"],
    },
    {
        urls: ["troubleshooting.html#unexpected-cluster-failover", "ch07-gossip.html#from-doubt-to-certainty"],
        texts: ["FAIL message received from … about", "Node … reported node … as not reachable"],
    },
    {
        urls: ["cluster-details.html#two-with-one-epoch"],
        texts: ["configEpoch collision with node"],
    },
    {
        urls: ["runbooks.html#open-slot", "ch08-redirection.html#the-states-of-a-slot"],
        texts: [
            "I'm not the owner of hash slot",
            "I'm already the owner of hash slot",
            "Can't assign hashslot … to a different node while I still hold keys for this hash slot",
            "I have keys for slot …, but the slot is assigned to another node",
        ],
    },
    {
        urls: ["ch08-redirection.html#migrate-timeout", "runbooks.html#open-slot"],
        texts: ["IOERR error or timeout", "BUSYKEY Target key name already exists"],
    },
    {
        urls: ["ch08-growing-and-shrinking.html#removing-a-master"],
        texts: ["Can't forget my master", "I tried hard but I can't forget myself", "I can only replicate a master, not a replica"],
    },
    {
        urls: ["troubleshooting.html#not-empty"],
        texts: ["To set a master the node must be empty and without assigned slots", "CLUSTER RESET can't be called with master nodes containing keys"],
    },
];
