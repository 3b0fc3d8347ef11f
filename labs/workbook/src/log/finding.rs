//! What the logs allow us to conclude. These types are all that the analysis produces, and `wording` turns
//! them into text.
//!
//! A log shows what its node has seen, up to its last line. So a finding about the end names its observers.

use super::event::Cause;
use super::identity::Node;

/// A finding with its evidence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conclusion {
    /// What is concluded.
    pub finding: Finding,
    /// The lines that support it, for [`Timeline::line`](super::Timeline::line). There is at least one.
    pub lines: Vec<usize>,
}

/// One statement about the nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "each variant's sentence names its fields")]
pub enum Finding {
    /// The cluster, or the sentinels of the master `name`, made `new` the master in place of `old`. If only a
    /// node that learnt late reports it, other masters may have come in between.
    Failover { name: Option<String>, new: Node, old: Option<Node>, epoch: Option<u64> },
    /// `new` stopped replicating `old` and became a master, and no line shows a failover. It `has_replaced`
    /// `old` if it had lost its link first, or if `old` has followed it.
    Promotion { cause: Cause, new: Node, old: Option<Node>, has_replaced: bool },
    /// The master `node` became a replica of `master`, and no line shows a failover.
    Demotion { node: Node, master: Node },
    /// `old` kept running as a master after `new` had been promoted.
    TwoMasters { old: Node, new: Node },
    /// The sentinel that reports a failover has it from `source`, and no log has the election.
    NoLeader { source: Option<Node> },

    /// The `observers` flag `node` as down where their logs end. Unless it `may_be_replaced`, no line shows a
    /// successor. `is_master` is `None` if no line shows its role.
    StillDown {
        name: Option<String>,
        node: Node,
        observers: Vec<Node>,
        is_master: Option<bool>,
        may_be_replaced: bool,
    },
    /// The `observers` had flagged `node` as down, and saw it again. The logs of the `doubters` lack that
    /// line.
    Recovered { node: Node, observers: Vec<Node>, doubters: Vec<Node>, is_replica: bool },
    /// A failover was attempted, and no line shows the failure or a success.
    NoFailover { master: Option<Node> },
    /// `node` has logged why no failover happens. The line says which reason it is.
    Obstacle { node: Node },
    /// No line gives a reason why no failover happens. This is the last stage that one shows.
    Stalled(Stage),
    /// Each of these candidates did not win in that epoch, and none had more than `votes` votes.
    LostElections { name: Option<String>, attempts: Vec<(Node, u64)>, votes: Option<u64> },
    /// `observer` flagged these sentinels as down while the master was.
    SentinelsDown { observer: Node, sentinels: Vec<Node> },
    /// The `nodes` have stopped serving clients where their logs end. It `is_everywhere` if no log of this
    /// incident ends otherwise.
    Stopped { nodes: Vec<Node>, is_everywhere: bool },
    /// The `nodes` had stopped serving clients, and have resumed.
    Resumed { nodes: Vec<Node> },
    /// The process of `node` ended because of an error. It `is_final` if no later start is logged.
    Exit { node: Node, is_final: bool },

    /// `replica` had `bytes` more of the stream than `master`. It has discarded them if the sync `is_done`.
    Diverged { replica: Option<Node>, master: Node, bytes: u64, gap: Gap, is_done: bool },
    /// The former master `node` has synchronised with `master`.
    Rejoined { node: Node, master: Option<Node>, cost: Cost },
    /// No line shows that `old` has synchronised since `new` replaced it.
    NotRejoined { old: Node, new: Node },
    /// `replica` replaced its data with that of `master`, which had little or none.
    EmptyMaster { replica: Node, master: Option<Node>, evidence: Emptiness },
    /// `replica` replaced its data with that of `master`, which has another replication ID.
    OtherHistory { replica: Node, master: Node },
    /// `replica` asked `master` for `count` full syncs within `span` milliseconds, and no line shows that
    /// one of them has restarted in between.
    RepeatedSyncs { replica: Node, master: Option<Node>, count: usize, span: i64, reasons: Vec<Reason> },
    /// The lines say why connections of `replica` to its master were closed.
    LinkBreaks { replica: Node },
    /// The links of the `replicas` to `master` are down where their logs end. `error` is the last one logged.
    LinkDown { replicas: Vec<Node>, master: Option<Node>, error: Option<String> },
    /// This is how the last synchronisation of the `replicas` went.
    Synced { replicas: Vec<Node>, result: SyncResult },

    /// No log is known to be that of one of the `nodes`. The `candidates` are logs that could be.
    Unmatched { nodes: Vec<Node>, candidates: Vec<Node> },
}

/// How far a failover has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// Sentinels flag the master, and no line shows a quorum.
    Flagged,
    /// Enough nodes agree that it is down.
    Agreed,
    /// An election or a manual failover has begun.
    Attempted,
}

/// Why a master lacks a part of its replica's stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Gap {
    /// It was promoted before that part had arrived.
    NeverReceived,
    /// It has restarted from files that end earlier.
    OlderFiles,
    /// No line shows why.
    Unknown,
}

/// What it has cost a former master to become a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cost {
    /// The new master had its whole stream.
    Nothing,
    /// The new master had all that it had after its restart. What it had before is unknown.
    UnknownAfterRestart,
    /// It has continued with a partial resynchronisation, and the lines do not show whether it had restarted.
    UnknownAfterPartialSync,
    /// It has replaced its data.
    Copy,
    /// It has begun to replace its data.
    UnfinishedCopy,
}

/// What shows that a master had little or no data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "each variant's sentence names its fields")]
pub enum Emptiness {
    /// It had started without data `age` milliseconds earlier, and its snapshot had this many `keys`.
    Start { age: i64, keys: Option<u64> },
    /// Its snapshot had no keys.
    NoKeys,
    /// Its snapshot had only this many bytes.
    Size(u64),
}

/// Why a synchronisation is a full one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The replica has this many bytes that the master lacks.
    Ahead(u64),
    /// The master's backlog no longer has the replica's offset.
    NotInBacklog,
    /// The replica has another replication ID.
    OtherHistory,
    /// The replica has no position from which it could continue.
    NoHistory,
}

/// How a synchronisation went.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SyncResult {
    /// The master accepted a partial resynchronisation.
    Partial,
    /// A full synchronisation has finished.
    Full,
    /// A full synchronisation has begun.
    Unfinished,
}

impl Finding {
    /// Whether this is still wrong where the logs end.
    pub fn is_unresolved(&self) -> bool {
        use Finding::*;
        matches!(self, StillDown { .. } | Stopped { .. } | LinkDown { .. } | Exit { is_final: true, .. })
    }

    /// Whether this explains the conclusion before it.
    pub(super) fn is_explanation(&self) -> bool {
        use Finding::*;
        matches!(self, Obstacle { .. } | Stalled(_) | SentinelsDown { .. } | LostElections { .. })
    }

    /// Whether an incident with this finding is more than a hiccup.
    pub(super) fn is_serious(&self) -> bool {
        use Finding::*;
        !matches!(self, Recovered { .. } | Stalled(_) | Synced { .. } | Unmatched { .. })
    }
}
