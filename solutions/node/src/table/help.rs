//! The replies to the `HELP` subcommands of the node's own commands.

use core_types::Reply;

use crate::layers::wire::Encoder;

pub(crate) const CLIENT: &[&str] = &[
    "GETNAME, SETNAME <name>, ID, INFO",
    "    What is known about this connection.",
    "GETREDIR, TRACKINGINFO",
    "    Always that nothing is tracked: client tracking is not supported here.",
    "KILL <ip:port>, KILL <option> <value> [<option> <value> [...]]",
    "    Ends connections: those that fit all of ADDR, LADDR, ID, TYPE, USER; SKIPME no includes this one.",
    "LIST [TYPE (NORMAL|MASTER|REPLICA|PUBSUB) | ID <id> [<id> ...]]",
    "    One line about each connection.",
    "NO-EVICT (ON|OFF)",
    "    Whether this connection may be chosen when connections have to go.",
    "PAUSE <timeout> [WRITE|ALL], UNPAUSE",
    "    Serves no commands, or no writes, for so many milliseconds.",
    "REPLY (ON|OFF|SKIP)",
    "    Whether commands of this connection are answered.",
    "UNBLOCK <clientid> [TIMEOUT|ERROR]",
    "    Ends the wait of a connection that is blocked.",
];

pub(crate) const CLUSTER: &[&str] = &[
    "ADDSLOTS <slot> [<slot> ...], ADDSLOTSRANGE <first> <last> [<first> <last> ...]",
    "    Takes slots that nobody owns.",
    "DELSLOTS <slot> [<slot> ...], DELSLOTSRANGE <first> <last> [<first> <last> ...]",
    "    Forgets who owns these slots.",
    "FLUSHSLOTS",
    "    Gives up all slots of this node.",
    "SETSLOT <slot> (IMPORTING <node-id>|MIGRATING <node-id>|STABLE|NODE <node-id>)",
    "    Marks a slot as arriving or leaving, takes the marks away, or names its owner.",
    "KEYSLOT <key>, COUNTKEYSINSLOT <slot>, GETKEYSINSLOT <slot> <count>",
    "    The slot of a key; how many keys of a slot are here, and some of them.",
    "MYID, NODES, INFO, LINKS, REPLICAS <node-id>",
    "    This node's name; what it knows of all, of the cluster, of its connections, of a master's replicas.",
    "SLOTS, SHARDS",
    "    Who serves what, for clients.",
    "MEET <ip> <port> [<bus-port>], FORGET <node-id>",
    "    Makes two nodes, and so their clusters, known to each other; removes one.",
    "REPLICATE <node-id>, FAILOVER [FORCE|TAKEOVER]",
    "    Makes this node a replica of that one, and a replica a master.",
    "RESET [HARD|SOFT]",
    "    Forgets the others and all slots; with HARD the own name and all epochs, too.",
    "SET-CONFIG-EPOCH <epoch>, BUMPEPOCH, COUNT-FAILURE-REPORTS <node-id>, SAVECONFIG",
    "    Epochs, reports of failure, and the file, for those who repair a cluster.",
];

pub(crate) const SENTINEL: &[&str] = &[
    "MASTERS, MASTER <master-name>, REPLICAS <master-name>, SENTINELS <master-name>",
    "    What is known of the masters that are watched, and of whom belongs to them.",
    "GET-MASTER-ADDR-BY-NAME <master-name>",
    "    Where the master of that name is now.",
    "IS-MASTER-DOWN-BY-ADDR <ip> <port> <current-epoch> <runid>",
    "    For other sentinels: this one's opinion of a master, and with a run id its vote.",
    "CKQUORUM <master-name>",
    "    Whether a failover could be agreed upon and led right now.",
    "FAILOVER <master-name> [COORDINATED]",
    "    Fails over although the master is up. COORDINATED holds an election and loses no writes.",
    "RESET <pattern>",
    "    Forgets the replicas and sentinels of these masters, and finds them anew.",
    "MONITOR <name> <ip> <port> <quorum>, REMOVE <master-name>",
    "    Begins and ends to watch a master.",
    "SET <master-name> <option> <value> [<option> <value> ...]",
    "    Changes how a master is watched.",
    "CONFIG GET <param>, CONFIG SET <param> <value>",
    "    What this sentinel tells and does in general.",
    "INFO-CACHE <master-name>",
    "    The last INFO of a master and its replicas.",
    "DEBUG [<param> <value> ...]",
    "    The rhythm: all periods in milliseconds, shown or changed.",
    "SIMULATE-FAILURE [CRASH-AFTER-ELECTION] [CRASH-AFTER-PROMOTION] [HELP]",
    "    Dies at a chosen moment of the next failover.",
    "MYID, FLUSHCONFIG, PENDING-SCRIPTS",
    "    This sentinel's id; writes its file; the scripts that wait.",
];

pub(crate) const CONFIG: &[&str] = &[
    "GET <pattern> [<pattern> ...]",
    "    The directives whose names match, and their values.",
    "SET <directive> <value> [<directive> <value> ...]",
    "    Changes directives: all of them, or none.",
    "REWRITE",
    "    Brings the configuration file up to date.",
    "RESETSTAT",
    "    Begins to count anew what INFO counts.",
];

pub(crate) const COMMAND: &[&str] = &[
    "(no subcommand), INFO [<command-name> ...]",
    "    Number of arguments, flags and places of keys of commands.",
    "COUNT",
    "    How many commands there are.",
    "LIST [FILTERBY (ACLCAT <category>|PATTERN <pattern>|MODULE <name>)]",
    "    Their names.",
    "DOCS [<command-name> ...]",
    "    What they are for.",
    "GETKEYS <full-command>, GETKEYSANDFLAGS <full-command>",
    "    The keys that a command would use, and how.",
];

pub(crate) const PUBSUB: &[&str] = &[
    "CHANNELS [<pattern>], SHARDCHANNELS [<pattern>]",
    "    The channels that somebody listens to.",
    "NUMSUB [<channel> ...], SHARDNUMSUB [<channel> ...]",
    "    How many listen to each.",
    "NUMPAT",
    "    How many patterns are listened to.",
];

pub(crate) const SLOWLOG: &[&str] = &[
    "GET [<count>]",
    "    The latest slow commands (10 unless told, all with -1): id, time, duration in microseconds,",
    "    arguments, address and name of the client.",
    "LEN",
    "    How many are kept.",
    "RESET",
    "    Forgets them.",
];

pub(crate) const LATENCY: &[&str] = &[
    "DOCTOR",
    "    What has taken 'latency-monitor-threshold' milliseconds or longer, with advice.",
    "GRAPH <event>",
    "    The samples of an event as bars.",
    "HISTOGRAM [<command> ...]",
    "    How many calls of each command took how long.",
    "HISTORY <event>",
    "    The samples of an event: the second, and the longest time within it in milliseconds.",
    "LATEST",
    "    The last sample of each event, and the longest time of all.",
    "RESET [<event> ...]",
    "    Forgets the samples of these events, or of all.",
];

pub(crate) const MEMORY: &[&str] = &[
    "DOCTOR",
    "    What looks wrong with the use of memory.",
    "MALLOC-STATS, PURGE",
    "    Accepted; the allocator keeps no statistics and frees by itself.",
    "STATS",
    "    How much memory is used, and for what.",
    "USAGE <key> [SAMPLES <count>]",
    "    About how many bytes <key> and its value take. Nothing is sampled: everything is counted.",
];

pub(crate) const ACL: &[&str] = &[
    "CAT [<category>]",
    "    The categories of commands, or the commands of one.",
    "SETUSER <username> [<rule> ...], DELUSER <username> [<username> ...]",
    "    Makes or changes a user; deletes users and ends their connections.",
    "GETUSER <username>, LIST, USERS, WHOAMI",
    "    What a user may do; all users, with and without their rules; who this connection is.",
    "DRYRUN <username> <command> [<arg> ...]",
    "    Whether that user may run that command, which is not run.",
    "GENPASS [<bits>]",
    "    A new password that nobody can guess, of 256 bits or as many as are asked for.",
    "LOG [<count> | RESET]",
    "    What was refused lately.",
];

pub(crate) const MODULE: &[&str] = &[
    "LIST",
    "    The modules: always none.",
    "LOAD <path> [<arg> ...], LOADEX <path> [<option> ...], UNLOAD <name>",
    "    Refused: modules cannot be loaded here.",
];

pub(crate) const SCRIPT: &[&str] = &[
    "EXISTS <sha1> [<sha1> ...], FLUSH [ASYNC|SYNC], KILL",
    "    Answered as by a server that has no scripts.",
    "LOAD <script>, DEBUG (YES|SYNC|NO)",
    "    Refused: scripts cannot run here.",
];

pub(crate) const FUNCTION: &[&str] = &[
    "LIST [LIBRARYNAME <pattern>] [WITHCODE], STATS, DUMP, FLUSH [ASYNC|SYNC], DELETE <name>, KILL",
    "    Answered as by a server that has no functions.",
    "LOAD [REPLACE] <code>, RESTORE <payload> [FLUSH|APPEND|REPLACE]",
    "    Refused: functions cannot run here. A payload without any is accepted.",
];

pub(crate) const DEBUG: &[&str] = &[
    "AOF-FLUSH-SLEEP <microseconds>",
    "    Stops the whole server so long before each write to the append-only file.",
    "CHANGE-REPL-ID",
    "    Begins a new replication history.",
    "CLUSTERLINK KILL <to|from|all> <node-id>",
    "    Cuts the connections of the cluster bus to a node, from it, or both.",
    "CONFIG-REWRITE-FORCE-ALL",
    "    Rewrites the configuration file with a line for every directive.",
    "DIGEST, DIGEST-VALUE <key> [<key> ...]",
    "    A fingerprint of all data, or of values: equal data give the same one in Redis.",
    "DROP-CLUSTER-PACKET-FILTER <packet-type>",
    "    Passes over packets of the cluster bus of this type when they arrive; -1: none.",
    "ERROR <string>, LOG <message>",
    "    Answers with an error; writes to the log.",
    "LOADAOF",
    "    Replaces all data by what is in the append-only file.",
    "OBJECT <key>",
    "    How the value of <key> is kept.",
    "PAUSE-CRON <0|1>",
    "    Lets signals that end the server wait.",
    "POPULATE <count> [<prefix>] [<size>]",
    "    Makes keys named <prefix>:<number>. Replicas are not told.",
    "PROTOCOL <type>",
    "    Answers with a value of that type.",
    "RELOAD [NOSAVE|NOFLUSH|MERGE]",
    "    Writes the data set as a snapshot in memory, and loads it again.",
    "REPLICATE <command> [<arg> ...]",
    "    Sends a command to the replicas, and to nobody else: their data differ from then on.",
    "SET-ACTIVE-EXPIRE <0|1>",
    "    Whether keys expire that nobody asks for.",
    "SET-SKIP-CHECKSUM-VALIDATION <0|1>",
    "    Whether RESTORE takes payloads with a wrong checksum.",
    "SLEEP <seconds>",
    "    Stops the whole server for a while.",
];

/// Answers `… HELP` with the lines about this family of commands.
pub(crate) fn answer(reply: &mut Encoder<'_>, family: &str, lines: &[&str]) {
    reply.array(lines.len() + 3);
    reply.simple(&format!("{family} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:"));
    lines.iter().chain(&["HELP", "    Prints this help."]).for_each(|line| reply.simple(line));
}
