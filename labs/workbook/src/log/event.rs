//! What a log line reports. The analysis reads these types, and never a line's text.

use super::peer::{Address, Id, Peer};

/// The name of a replication stream.
pub(super) type ReplId = Box<str>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// What the reader has done to the workbook's nodes.
    Action(Action),
    Server(Server),
    Replica(Replica),
    Master(Master),
    Cluster(Cluster),
    Sentinel(Sentinel),
    /// A warning from which nothing is concluded. It is shown word for word.
    Warning,
    /// Any other line. Only `--lines` shows it.
    Routine,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Kill { names: Box<str> },
    Partition { sides: Box<str> },
    Heal,
    Up { names: Box<str> },
    Down,
}

/// The life of a process, and what it says about itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Server {
    Port(u16),
    OwnId {
        id: Id,
        /// Whether the line says that an earlier process cannot have had this ID.
        is_new: bool,
    },
    OwnHost(Box<str>),
    Start,
    DataLoaded,
    /// Redis 3 gives its port here.
    Ready {
        port: Option<u16>,
    },
    Shutdown,
    /// The process ends because of an error.
    Fatal,
    SlowDisk,
    /// The node begins a replication stream of its own. After a promotion, it continues `earlier`.
    NewHistory {
        id: ReplId,
        earlier: Option<ReplId>,
    },
}

/// A node's link to its master.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Replica {
    Connecting {
        master: Address,
    },
    ConnectFailed {
        error: Box<str>,
    },
    /// The master has rejected the handshake or the request.
    Rejected {
        error: Box<str>,
    },
    LinkLost,
    LinkFailed(LinkFailure),
    /// `PSYNC`, with the position from which the node could continue.
    Request {
        position: Option<(ReplId, u64)>,
    },
    /// The master will send a snapshot, of this position if the line names one.
    FullSync {
        position: Option<(ReplId, u64)>,
    },
    SnapshotSize {
        bytes: u64,
    },
    KeysLoaded {
        keys: u64,
    },
    FullSyncDone,
    PartialSyncDone,
    HistoryRenamed {
        id: ReplId,
    },
    /// The node offers its own history to a master. It does so after a demotion, and after a restart.
    OffersOwnHistory,
    /// A client has sent `REPLICAOF host port`, to this address of the node.
    Told {
        own: Option<Address>,
    },
    MasterMode {
        cause: Cause,
        own: Option<Address>,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum LinkFailure {
    Timeout,
    SnapshotTimeout,
    Transfer,
    Load,
    /// The line is shown word for word.
    Other,
}

/// Why a replica has become a master.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// No line shows why, or who has sent `REPLICAOF NO ONE`.
    Unknown,
    /// `REPLICAOF NO ONE` from a client that does not have a sentinel's name.
    Command,
    /// `REPLICAOF NO ONE` from a sentinel.
    Sentinel,
    /// Its master's `FAILOVER`.
    Handover,
    /// A cluster's election.
    Election,
    /// `CLUSTER FAILOVER TAKEOVER`.
    Takeover,
    /// `CLUSTER RESET`.
    Reset,
}

/// A node's links to its replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Master {
    Asked {
        replica: Option<Address>,
    },
    /// The replica will ask again, on a second connection.
    SecondChannel,
    Answered(Answer),
    Snapshot,
    SnapshotFailed,
    Synced {
        replica: Option<Address>,
    },
    LinkLost {
        replica: Option<Address>,
    },
    TimedOut {
        replica: Option<Address>,
    },
    /// A connection is closed because of its output buffer limit.
    OutputLimit {
        is_replica: bool,
    },
    /// An operator has sent `FAILOVER`.
    Handover,
}

/// A master's answer to `PSYNC`. Offsets are those that the replica has asked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    Continue {
        offset: Option<u64>,
    },
    /// The replica is beyond `limit`, where the history that it shares with this node ends.
    Diverged {
        offset: u64,
        limit: u64,
    },
    NotInBacklog {
        offset: Option<u64>,
    },
    OtherHistory {
        id: Option<ReplId>,
    },
    NoHistory,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Cluster {
    /// A node is flagged `FAIL`. `sender` has reached the majority, or else this node has.
    Failed {
        node: Peer,
        sender: Option<Peer>,
    },
    Cleared {
        node: Peer,
    },
    Down,
    Up,
    Manual {
        is_forced: bool,
    },
    Scheduled {
        delay: u64,
        rank: u64,
        offset: u64,
    },
    Election {
        epoch: u64,
    },
    Vote {
        candidate: Peer,
        epoch: u64,
    },
    Denied {
        candidate: Peer,
        reason: Box<str>,
    },
    Stalled(Stall),
    Tally {
        needed: u64,
        received: u64,
    },
    Won,
    Takeover,
    ConfigEpoch {
        epoch: u64,
    },
    FormerMaster {
        master: Peer,
    },
    /// This node has seen a replica turn into the master of its shard.
    Succession {
        old: Peer,
        new: Peer,
        epoch: u64,
    },
    Reconfigured {
        master: Peer,
    },
    Migrating {
        master: Peer,
    },
    Moved {
        node: Id,
        address: Address,
    },
    /// A line that only shows the address of an ID.
    Mention {
        node: Peer,
    },
}

/// Why a cluster replica does not become a master.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Stall {
    Votes,
    Expired,
    ManualTimeout,
    Other(Box<str>),
}

/// A master that sentinels monitor: its name, and its address at the time of the line.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Monitored {
    pub(super) name: Box<str>,
    pub(super) address: Address,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Sentinel {
    /// This sentinel has found another one.
    Met {
        peer: Peer,
    },
    Down(Monitored),
    ObjectivelyDown {
        master: Monitored,
        quorum: u64,
    },
    Up(Monitored),
    /// The sentinel forgets what it knew about this master.
    Reset(Monitored),
    Rebooted(Monitored),
    PeerDown {
        peer: Peer,
        is_sentinel: bool,
    },
    PeerUp {
        peer: Peer,
    },
    NewEpoch {
        epoch: u64,
    },
    Attempt(Monitored),
    Manual,
    /// A sentinel's lines about votes do not name the master.
    Vote {
        candidate: Id,
        epoch: u64,
    },
    VoteReceived {
        voter: Id,
        candidate: Id,
        epoch: u64,
    },
    Elected(Monitored),
    Promoting {
        replica: Address,
        master: Monitored,
    },
    Promoted {
        replica: Address,
        master: Monitored,
    },
    UpdateFrom {
        sender: Peer,
    },
    Switch {
        master: Monitored,
        new: Address,
    },
    Converting {
        node: Address,
    },
    Repointing {
        node: Address,
    },
    EndedEarly,
    Aborted {
        master: Monitored,
        why: Abort,
    },
    RetryDelay {
        until: Box<str>,
    },
    Tilt,
    TiltOver,
    CannotSave,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Abort {
    NotElected,
    NoGoodReplica,
    ReplicaTimeout,
}

impl Event {
    /// Whether a node logs this again and again while nothing changes.
    pub(super) fn repeats(&self) -> bool {
        use Replica::{ConnectFailed, Connecting, Rejected, Request};
        matches!(
            self,
            Event::Warning
                | Event::Server(Server::SlowDisk)
                | Event::Replica(Connecting { .. } | ConnectFailed { .. } | Rejected { .. } | Request { .. })
                | Event::Master(Master::OutputLimit { is_replica: false } | Master::SnapshotFailed)
                | Event::Cluster(Cluster::Denied { .. } | Cluster::Stalled(_) | Cluster::Tally { .. })
                | Event::Cluster(Cluster::Mention { .. })
                | Event::Sentinel(Sentinel::CannotSave | Sentinel::Tilt)
        )
    }

    /// Whether this is one of the lines with which a process begins.
    pub(super) fn is_preamble(&self) -> bool {
        matches!(self, Event::Server(Server::Port(_) | Server::OwnId { .. } | Server::Start))
    }

    /// Whether the line reports a problem from which nothing is concluded.
    pub(super) fn is_warning(&self) -> bool {
        matches!(
            self,
            Event::Warning
                | Event::Server(Server::SlowDisk)
                | Event::Master(Master::OutputLimit { .. } | Master::SnapshotFailed)
                | Event::Sentinel(Sentinel::CannotSave | Sentinel::Tilt)
        )
    }

    /// Whether the reader has broken something.
    pub(super) fn is_fault(&self) -> bool {
        matches!(self, Event::Action(Action::Kill { .. } | Action::Partition { .. }))
    }

    /// Whether an operator has requested a failover.
    pub(super) fn is_manual_failover(&self) -> bool {
        matches!(
            self,
            Event::Master(Master::Handover)
                | Event::Cluster(Cluster::Manual { .. })
                | Event::Sentinel(Sentinel::Manual)
        )
    }

    /// Whether a replica reports that its link has failed, or cannot be established.
    pub(super) fn is_link_failure(&self) -> bool {
        use Replica::*;
        matches!(self, Event::Replica(LinkLost | LinkFailed(_) | ConnectFailed { .. } | Rejected { .. }))
    }

    /// The port on which the node listens, if the line has it.
    pub(super) fn port(&self) -> Option<u16> {
        match self {
            Event::Server(Server::Port(port) | Server::Ready { port: Some(port) }) => Some(*port),
            _ => None,
        }
    }

    /// The nodes that the line mentions by ID and address at once.
    pub(super) fn introductions(&self) -> impl Iterator<Item = (&Id, &Address)> {
        use Cluster::*;
        use Sentinel::{Met, PeerDown, PeerUp, UpdateFrom};
        let peers = match self {
            Event::Cluster(Failed { node, sender }) => [Some(node), sender.as_ref()],
            Event::Cluster(Succession { old, new, .. }) => [Some(old), Some(new)],
            Event::Cluster(Cleared { node: peer } | Mention { node: peer })
            | Event::Cluster(Vote { candidate: peer, .. } | Denied { candidate: peer, .. })
            | Event::Cluster(FormerMaster { master: peer } | Reconfigured { master: peer })
            | Event::Sentinel(Met { peer } | PeerDown { peer, .. } | PeerUp { peer })
            | Event::Sentinel(UpdateFrom { sender: peer }) => [Some(peer), None],
            _ => [None, None],
        };
        peers.into_iter().flatten().filter_map(|peer| peer.id.as_ref().zip(peer.address.as_ref()))
    }
}

impl Answer {
    /// The offset that the replica has asked for, if the line has it.
    pub(super) fn offset(&self) -> Option<u64> {
        match *self {
            Answer::Continue { offset } | Answer::NotInBacklog { offset } => offset,
            Answer::Diverged { offset, .. } => Some(offset),
            Answer::OtherHistory { .. } | Answer::NoHistory => None,
        }
    }
}

impl Sentinel {
    /// The master that the line is about, if it names one.
    pub(super) fn master(&self) -> Option<&Monitored> {
        use Sentinel::*;
        match self {
            Down(master) | Up(master) | Reset(master) | Rebooted(master) | Attempt(master)
            | Elected(master) => Some(master),
            ObjectivelyDown { master, .. } | Promoting { master, .. } | Promoted { master, .. } => {
                Some(master)
            }
            Switch { master, .. } | Aborted { master, .. } => Some(master),
            _ => None,
        }
    }
}
