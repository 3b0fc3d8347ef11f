//! The messages that matter, and how the timeline words them.
//!
//! A message that only Troubleshooting quotes needs no rule: it is shown as a [`Kind::Problem`].

use std::sync::LazyLock;

use Kind::*;

use super::pattern::Patterns;
use super::symptoms;

/// What a message reports. The comments list the captures that other modules read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    /// The reader has broken something.
    Fault,
    /// The reader has repaired something.
    Repair,
    /// The reader has stopped all nodes.
    End,

    /// The node's port.
    Port,
    /// The node's ID.
    Id,
    /// A line that only tells which address belongs to an ID.
    Introduction,
    Start,
    DataLoaded,
    Ready,
    Shutdown,
    /// A line that is shown in the server's own words.
    Problem,
    /// A row from which nothing is concluded.
    Detail,

    /// The master's address.
    Connecting,
    ConnectFailed,
    MasterLost,
    /// The replica's PSYNC: its offset, if it has one.
    Request,
    FullSync,
    /// The number of bytes.
    SnapshotSize,
    /// The number of keys.
    KeysLoaded,
    FullSyncDone,
    PartialSyncDone,
    /// Who asked for the promotion, if the line says so.
    MasterMode,

    /// A PSYNC has arrived: the replica's address.
    Asked,
    /// The replica will ask again, on a second connection.
    SecondChannel,
    /// The offset that the replica wants, and the last that the master could continue from.
    Diverged,
    NotInBacklog,
    OtherHistory,
    SnapshotWanted,
    /// The replica's address.
    Accepted,
    /// The replica's address.
    Synced,
    Snapshot,
    ReplicaLost,
    /// A link was closed by a limit or a timeout, or a transfer has failed.
    LinkProblem,

    /// The failed node.
    Failed,
    ClusterDown,
    ClusterUp,
    /// An operator has requested a failover.
    Manual,
    /// The epoch.
    Election,
    /// The candidate and the epoch.
    Vote,
    /// A logged reason why a failover does not happen.
    Obstacle,
    /// The votes needed, and those received.
    Tally,
    Won,
    /// The winner's epoch.
    ConfigEpoch,
    /// The winner's former master.
    FormerMaster,
    /// The new master's ID.
    Reconfigured,

    /// The master's name and address.
    SubjectivelyDown,
    /// The master's name and address.
    ObjectivelyDown,
    /// The master is up again.
    Recovered,
    /// A replica or a sentinel.
    PeerDown,
    PeerUp,
    RetryDelay,
    /// The epoch.
    NewEpoch,
    Attempt,
    /// The candidate and the epoch.
    LeaderVote,
    /// The voter, the candidate and the epoch.
    VoteReceived,
    Elected,
    /// The leader sends `REPLICAOF NO ONE`: the replica's address.
    Promoting,
    /// The replica's address, the master's name and its address.
    Promoted,
    /// The sentinel that announced the new master.
    UpdateFrom,
    /// The master's name, and the host and port of the old and of the new master.
    Switch,
}

impl Kind {
    /// Whether a node logs this again and again while nothing changes.
    pub(super) fn repeats(self) -> bool {
        matches!(self, Connecting | ConnectFailed | Request | Problem | Obstacle | Tally)
    }
}

/// A pattern, its kind, and its row in the timeline. In a row, `{0}` is a capture, `{@0}` is a capture that
/// names a node, `{master}` is the node's master, and `{s}` ends a verb with a single subject. An empty row
/// is not shown.
pub(super) type Rule = (&'static str, Kind, &'static str);

/// The row that repeats the message.
pub(super) const VERBATIM: &str = "{message}";

#[rustfmt::skip]
const RULES: &[Rule] = &[
    ("You: kill {}", Fault, "kill {0}"),
    ("You: partition {}", Fault, "partition: {0}"),
    ("You: heal", Repair, "heal"),
    ("You: up {}", Repair, "up {0}"),
    ("You: down", End, ""),

    ("Running mode=…, port={}", Port, ""),
    ("The server is now ready to accept connections on port {}", Ready, ""),
    ("No cluster configuration found, I'm {}", Id, ""),
    ("Node configuration loaded, I'm {}", Id, ""),
    ("Sentinel ID is {}", Id, "start{s}"),
    ("Sentinel runid is {}", Id, "start{s}"),
    ("+sentinel sentinel ", Introduction, ""),
    ("Server initialized", Start, "start{s}"),
    ("Server started", Start, "start{s}"),
    ("DB loaded from ", DataLoaded, ""),
    ("Ready to accept connections", Ready, ""),
    ("User requested shutdown", Shutdown, "shut{s} down"),
    ("Redis … crashed by signal", Problem, VERBATIM),
    ("Valkey … crashed by signal", Problem, VERBATIM),
    ("Out Of Memory allocating", Problem, VERBATIM),
    ("Asynchronous AOF fsync is taking too long", Problem, "log{s} that the disk is too slow for the AOF"),
    ("Can't save in background", LinkProblem, VERBATIM),

    ("Connecting to MASTER {}", Connecting, ""),
    ("Reconnecting to MASTER {} after", Connecting, ""),
    ("Reconnecting to MASTER {}", Connecting, ""),
    ("Error condition on socket for SYNC: {}", ConnectFailed, "cannot connect to {master}"),
    ("Unable to connect to MASTER: {}", ConnectFailed, "cannot connect to {master}"),
    ("Timeout connecting to the MASTER", ConnectFailed, "cannot connect to {master}"),
    ("Error reply to PING from master", Problem, VERBATIM),
    ("Master is currently unable to PSYNC", Problem, VERBATIM),
    ("MASTER aborted replication", LinkProblem, VERBATIM),
    ("Connection with master lost", MasterLost, "lose{s} the link to {master}"),
    ("MASTER timeout", LinkProblem, "hear{s} nothing from {master} for repl-timeout"),
    ("Timeout receiving bulk data from MASTER", LinkProblem, "get{s} no snapshot within repl-timeout"),
    ("I/O error trying to sync with MASTER", LinkProblem, "lose{s} the link during the snapshot's transfer"),
    ("Failed trying to load the MASTER synchronization DB", LinkProblem, "cannot load the snapshot"),
    ("Can't handle RDB format version", LinkProblem, VERBATIM),
    ("Trying a partial resynchronization (request …:{})", Request, ""),
    ("Partial resynchronization not possible", Request, ""),
    ("Full resync from master", FullSync, ""),
    ("PSYNC is not possible", FullSync, ""),
    ("MASTER <-> REPLICA sync: receiving {} bytes from master", SnapshotSize, ""),
    ("Done loading RDB, keys loaded: {},", KeysLoaded, ""),
    ("MASTER <-> REPLICA sync: Finished with success", FullSyncDone, ""),
    ("Successful partial resynchronization with master", PartialSyncDone, ""),
    ("MASTER MODE enabled{}", MasterMode, "promoted to master"),

    ("Replica {} asks for synchronization", Asked, ""),
    ("Replica … is capable of … channel synchronization", SecondChannel, ""),
    ("Partial resynchronization not accepted: Requested offset for second ID was {}, but I can reply up to {}", Diverged, ""),
    ("Partial resynchronization not accepted", OtherHistory, ""),
    ("Unable to partial resync with ", NotInBacklog, ""),
    ("Full resync requested by replica", SnapshotWanted, ""),
    ("Partial resynchronization request from {} accepted", Accepted, ""),
    ("Starting BGSAVE for SYNC", Snapshot, ""),
    ("Synchronization with replica {} succeeded", Synced, ""),
    ("Connection with replica (rdbchannel)", Introduction, ""),
    ("Connection with replica {} lost", ReplicaLost, "lose{s} the link to {@0}"),
    ("Disconnecting timedout replica", LinkProblem, "disconnect{s} a replica after repl-timeout"),
    ("Client … for overcoming of output buffer limits", LinkProblem, "close{s} a connection: output buffer limit"),
    ("FAILOVER requested", Manual, "get{s} the command FAILOVER"),

    ("Marking node {} as failing", Failed, "flag{s} {@0} as FAIL (a majority agrees)"),
    ("FAIL message received from … about {}", Failed, "flag{s} {@0} as FAIL (a majority agrees)"),
    ("Clear FAIL state for node {}", Detail, "clear{s} the FAIL flag of {@0}"),
    ("Cluster state changed: fail", ClusterDown, "stop{s} serving (CLUSTERDOWN)"),
    ("Cluster state changed: ok", ClusterUp, "serve{s} clients"),
    ("Manual failover user request accepted", Manual, "get{s} the command CLUSTER FAILOVER"),
    ("Forced failover user request accepted", Manual, "get{s} the command CLUSTER FAILOVER FORCE"),
    ("Taking over the master", Won, "promoted to master (TAKEOVER, without votes)"),
    ("Start of election delayed for {} milliseconds (rank #{},…offset {})", Detail, "wait{s} {0} ms (rank {1}, offset {2})"),
    ("Starting a failover election for epoch {}", Election, "ask{s} for votes in epoch {#0}"),
    ("Failover auth granted to {} for epoch {}", Vote, "vote{s} for {@0} in epoch {1}"),
    ("Failover auth denied to {}: {}", Obstacle, "refuse{s} to vote for {@0}: {1}"),
    ("Currently unable to failover: Waiting the delay", Introduction, ""),
    ("Currently unable to failover: Waiting for votes", Obstacle, "lack{s} a majority of votes"),
    ("Currently unable to failover: Failover attempt expired", Obstacle, "give{s} up: the election has expired"),
    ("Currently unable to failover: {}", Obstacle, "cannot start an election: {0}"),
    ("Needed quorum: {}. Number of votes received so far: {}", Tally, ""),
    ("Manual failover timed out", Obstacle, "give{s} up: the manual failover has timed out"),
    ("Failover election won", Won, "promoted to master (election won)"),
    ("configEpoch set to {} after successful failover", ConfigEpoch, ""),
    ("Setting myself to primary in shard … my old primary is {}", FormerMaster, ""),
    ("Configuration change detected. Reconfiguring myself as a replica of {}", Reconfigured, ""),
    ("Migrating to orphaned master {}", Detail, "migrate{s} to {@0}, which has no replica"),

    ("+sdown master {} {}", SubjectivelyDown, "flag{s} {@1} as down (SDOWN)"),
    ("+odown master {} {} #quorum …/{}", ObjectivelyDown, "reach{es} the quorum of {2} (ODOWN)"),
    ("-sdown master {} {}", Recovered, "see{s} {@1} again"),
    ("+sdown … {} ", PeerDown, "flag{s} {@0} as down (SDOWN)"),
    ("-sdown … {} ", PeerUp, "see{s} {@0} again"),
    ("+reboot master {} {}", Detail, "notice{s} that {@1} has restarted"),
    ("WARNING: Sentinel was not able to save", Problem, "cannot save the configuration file"),
    ("+new-epoch {}", NewEpoch, ""),
    ("+try-failover ", Attempt, "ask{s} for votes in epoch {epoch}"),
    ("Executing user requested FAILOVER", Manual, "get{s} the command SENTINEL FAILOVER"),
    ("+vote-for-leader {} {}", LeaderVote, "vote{s} for {@0} in epoch {1}"),
    ("+elected-leader ", Elected, "win{s}, and lead{s} the failover"),
    ("+failover-state-send-slaveof-noone slave {} ", Promoting, "choose{s} {@0} as the new master"),
    ("+promoted-slave slave {} … @ {} {}", Promoted, ""),
    ("+config-update-from sentinel {} ", UpdateFrom, ""),
    ("+switch-master {} {} {} {} {}", Switch, "switch{es} to {new}"),
    ("+convert-to-slave slave {} ", Detail, "tell{s} {@0} to become a replica"),
    ("+fix-slave-config slave {} ", Detail, "point{s} {@0} at the current master"),
    ("+failover-end-for-timeout ", Problem, "end{s} the failover before all replicas have followed"),
    ("-failover-abort-not-elected ", Obstacle, "give{s} up: not elected"),
    ("-failover-abort-no-good-slave ", Obstacle, "give{s} up: no replica is fit to be promoted"),
    ("-failover-abort-slave-timeout ", Obstacle, "give{s} up: the chosen replica did not become a master"),
    ("Next failover delay: I will not start a failover before {}", RetryDelay, "will not try again before {0}"),
    ("+tilt ", Obstacle, "enter{s} TILT mode, and start{s} no failover"),
    ("-tilt ", Detail, "leave{s} TILT mode"),
];

/// The only message that begins with a value.
const VOTE_RECEIVED: Rule = ("{} voted for {} {}", VoteReceived, "");

const ID_LENGTH: usize = 40;

const QUOTED: Rule = ("", Problem, VERBATIM);

/// Longer than any message that a server logs regularly, and shorter than those of `ha-server`'s safeguards.
const LONG: usize = 60;

static PATTERNS: LazyLock<Patterns<&Rule>> =
    LazyLock::new(|| Patterns::new(RULES.iter().map(|rule| (rule.0, rule))));

/// The rule for a message, and its captures. `None` for a routine message.
pub(super) fn recognise(message: &str) -> Option<(&'static Rule, Vec<&str>)> {
    if let Some(found) = PATTERNS.find(message) {
        return Some(found);
    }
    if message.as_bytes().get(ID_LENGTH + 1) == Some(&b'v')
        && let [voter, "voted", "for", candidate, epoch, ..] = message.split(' ').collect::<Vec<_>>()[..]
    {
        return Some((&VOTE_RECEIVED, vec![voter, candidate, epoch]));
    }
    let is_safeguard = message.len() > LONG && message.contains(". Redis would ");
    (is_safeguard || symptoms::entry_for(message).is_some()).then(|| (&QUOTED, Vec::new()))
}

/// The message without its final full stop, and without the credit that a node gives to the learner's code.
pub(super) fn bare(message: &str) -> &str {
    let credit = message.find(" by your code (").and_then(|end| message[..end].rfind(", "));
    message[..credit.unwrap_or(message.len())].trim_end_matches(['.', ' ', '"'])
}
