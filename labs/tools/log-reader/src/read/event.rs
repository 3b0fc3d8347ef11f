//! What a log line reports. The analysis reads these types, and never a line's text.

use super::peer::{Address, Id, Peer};

/// The name of a replication stream.
pub(crate) type ReplId = Box<str>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Event {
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
pub(crate) enum Action {
    Kill { names: Box<str> },
    Partition { sides: Box<str> },
    Heal,
    Up { names: Box<str> },
    Down,
}

/// The life of a process, and what it says about itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Server {
    /// It listens on this port.
    Port(u16),
    /// It has this ID, which `is_new` if the line says that no earlier process can have had it.
    OwnId { id: Id, is_new: bool },
    /// A cluster node has learnt its own IP address.
    OwnHost(Box<str>),
    /// It is initialised, and has not loaded its data yet.
    Start,
    /// It has loaded an RDB file or an AOF.
    DataLoaded,
    /// It accepts connections. Redis 3 gives its port here.
    Ready { port: Option<u16> },
    /// It was asked to shut down.
    Shutdown,
    /// The process ends because of an error.
    Fatal,
    /// The first line of a crash report.
    Crash,
    /// The node begins a replication stream of its own. After a promotion, it continues `earlier`.
    NewHistory { id: ReplId, earlier: Option<ReplId> },
}

/// A node's link to its master.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Replica {
    /// It opens a connection.
    Connecting { master: Address },
    /// The connection could not be established.
    ConnectFailed { error: Box<str> },
    /// The master has rejected the handshake or the request.
    Rejected { error: Box<str> },
    /// An established link is closed, by either side.
    LinkLost,
    /// The link or a full sync has failed, and the line says how.
    LinkFailed(LinkFailure),
    /// `PSYNC`, with the position from which the node could continue.
    Request { position: Option<(ReplId, u64)> },
    /// The master will send a snapshot, of this position if the line names one.
    FullSync { position: Option<(ReplId, u64)> },
    /// The snapshot's size, which only a transfer from a file announces.
    SnapshotSize { bytes: u64 },
    /// It has loaded a snapshot, or its own RDB file.
    KeysLoaded { keys: u64 },
    /// It has replaced its data with the snapshot.
    FullSyncDone,
    /// The master has accepted its position.
    PartialSyncDone,
    /// The master continues the stream under another ID.
    HistoryRenamed { id: ReplId },
    /// The node offers its own history to a master. It does so after a demotion, and after a restart.
    OffersOwnHistory,
    /// A client has sent `REPLICAOF host port`, to this address of the node.
    Told { own: Option<Address> },
    /// It has stopped replicating. A client's command has reached it at the address `own`.
    MasterMode { cause: Cause, own: Option<Address> },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LinkFailure {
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
pub(crate) enum Master {
    /// A replica has sent `PSYNC`.
    Asked { replica: Option<Address> },
    /// The replica will ask again, on a second connection.
    SecondChannel,
    /// It has decided on the latest request.
    Answered(Answer),
    /// It has sent the whole snapshot.
    Synced { replica: Option<Address> },
    /// A replica's connection is closed, by either side.
    LinkLost { replica: Option<Address> },
    /// A replica has been silent for `repl-timeout`.
    TimedOut { replica: Option<Address> },
    /// A connection is closed because of its output buffer limit.
    OutputLimit { is_replica: bool },
    /// An operator has sent `FAILOVER`.
    Handover,
}

/// A master's answer to `PSYNC`. Offsets are those that the replica has asked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    /// The replica can continue.
    Continue { offset: Option<u64> },
    /// The replica is beyond `limit`, where the history that it shares with this node ends.
    Diverged { offset: u64, limit: u64 },
    /// The backlog no longer has that offset.
    NotInBacklog { offset: Option<u64> },
    /// The replica has offered an ID that this node does not know.
    OtherHistory { id: Option<ReplId> },
    /// The replica has asked for a snapshot.
    NoHistory,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Cluster {
    /// A node is flagged `FAIL`. `sender` has reached the majority, or else this node has.
    Failed { node: Peer, sender: Option<Peer> },
    /// The flag is cleared.
    Cleared { node: Peer },
    /// The cluster's state is `fail` for this node.
    Down,
    /// It is `ok`.
    Up,
    /// An operator has sent `CLUSTER FAILOVER`.
    Manual { is_forced: bool },
    /// This replica will ask for votes in `delay` milliseconds.
    Scheduled { delay: u64, rank: u64, offset: u64 },
    /// It asks for them.
    Election { epoch: u64 },
    /// This master grants its vote.
    Vote { candidate: Peer, epoch: u64 },
    /// It refuses its vote.
    Denied { candidate: Peer, reason: Box<str> },
    /// This replica cannot replace its master yet.
    Stalled(Stall),
    /// The votes that it has so far.
    Tally { needed: u64, received: u64 },
    /// It has a majority.
    Won,
    /// It becomes a master without votes.
    Takeover,
    /// The epoch in which it has won.
    ConfigEpoch { epoch: u64 },
    /// The master that it has replaced. Only Valkey logs this.
    FormerMaster { master: Peer },
    /// This node has seen a replica turn into the master of its shard.
    Succession { old: Peer, new: Peer, epoch: u64 },
    /// It follows the node that has taken over its shard's slots.
    Reconfigured { master: Peer },
    /// It follows a master that had no replica.
    Migrating { master: Peer },
    /// A node has a new address.
    Moved { node: Id, address: Address },
    /// A line that only shows the address of an ID.
    Mention { node: Peer },
}

/// Why a cluster replica does not become a master.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Stall {
    Votes,
    Expired,
    ManualTimeout,
    Other(Box<str>),
}

/// A master that sentinels monitor: its name, and its address at the time of the line.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Monitored {
    pub(crate) name: Box<str>,
    pub(crate) address: Address,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Sentinel {
    /// This sentinel has found another one, or has got a configuration from it.
    Met { peer: Peer },
    /// `+sdown` for a master.
    Down(Monitored),
    /// `+odown`: a quorum agrees.
    ObjectivelyDown { master: Monitored, quorum: u64 },
    /// `-sdown` for a master.
    Up(Monitored),
    /// The sentinel forgets what it knew about this master.
    Reset(Monitored),
    /// The master has a new run ID.
    Rebooted(Monitored),
    /// `+sdown` for a replica or a sentinel.
    PeerDown { peer: Peer, is_sentinel: bool },
    /// `-sdown` for one of those.
    PeerUp { peer: Peer },
    /// The current epoch, which all masters share.
    NewEpoch { epoch: u64 },
    /// `+try-failover`: it asks for votes.
    Attempt(Monitored),
    /// An operator has sent `SENTINEL FAILOVER`.
    Manual,
    /// Its own vote. A sentinel's lines about votes do not name the master.
    Vote { candidate: Id, epoch: u64 },
    /// Another sentinel's vote.
    VoteReceived { voter: Id, candidate: Id, epoch: u64 },
    /// It leads the failover.
    Elected(Monitored),
    /// It sends `REPLICAOF NO ONE`.
    Promoting { replica: Address, master: Monitored },
    /// `+promoted-slave`: the replica reports its new role.
    Promoted { replica: Address, master: Monitored },
    /// `+switch-master`: it monitors `new` from now on.
    Switch { master: Monitored, new: Address },
    /// It tells a master that should be a replica to become one.
    Converting { node: Address },
    /// It tells a replica to follow the right master.
    Repointing { node: Address },
    /// Not all replicas have followed within `failover-timeout`.
    EndedEarly,
    /// It gives up its attempt.
    Aborted { master: Monitored, why: Abort },
    /// It starts no attempt before this date.
    RetryDelay { until: Box<str> },
    /// It enters TILT mode.
    Tilt,
    /// It leaves TILT mode.
    TiltOver,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Abort {
    NotElected,
    NoGoodReplica,
    ReplicaTimeout,
}

impl Event {
    /// Whether a node logs this again and again while nothing changes.
    pub(crate) fn repeats(&self) -> bool {
        use Replica::{ConnectFailed, Connecting, Rejected, Request};
        matches!(
            self,
            Event::Warning
                | Event::Replica(Connecting { .. } | ConnectFailed { .. } | Rejected { .. } | Request { .. })
                | Event::Master(Master::OutputLimit { is_replica: false })
                | Event::Cluster(Cluster::Denied { .. } | Cluster::Stalled(_) | Cluster::Tally { .. })
                | Event::Cluster(Cluster::Mention { .. })
                | Event::Sentinel(Sentinel::Tilt)
        )
    }

    /// The node that a sentinel orders to follow the current master, if this line is such an order.
    pub(crate) fn ordered_node(&self) -> Option<&Address> {
        match self {
            Event::Sentinel(Sentinel::Converting { node } | Sentinel::Repointing { node }) => Some(node),
            _ => None,
        }
    }

    /// Whether this is one of the lines with which a process begins.
    pub(crate) fn is_preamble(&self) -> bool {
        matches!(self, Event::Server(Server::Port(_) | Server::OwnId { .. } | Server::Start))
    }

    /// Whether the line reports a problem from which nothing is concluded.
    pub(crate) fn is_warning(&self) -> bool {
        matches!(
            self,
            Event::Warning | Event::Master(Master::OutputLimit { .. }) | Event::Sentinel(Sentinel::Tilt)
        )
    }

    /// Whether only the line's own text says what has gone wrong.
    pub(crate) fn is_verbatim(&self) -> bool {
        matches!(
            self,
            Event::Warning
                | Event::Server(Server::Fatal | Server::Crash)
                | Event::Replica(Replica::LinkFailed(LinkFailure::Other) | Replica::Rejected { .. })
        )
    }

    pub(crate) fn is_fatal(&self) -> bool {
        matches!(self, Event::Server(Server::Fatal | Server::Crash))
    }

    /// Whether the reader has broken something.
    pub(crate) fn is_fault(&self) -> bool {
        matches!(self, Event::Action(Action::Kill { .. } | Action::Partition { .. }))
    }

    /// Whether an operator has requested a failover.
    pub(crate) fn is_manual_failover(&self) -> bool {
        matches!(
            self,
            Event::Master(Master::Handover)
                | Event::Cluster(Cluster::Manual { .. })
                | Event::Sentinel(Sentinel::Manual)
        )
    }

    /// Whether a replica reports that its link has failed, or cannot be established.
    pub(crate) fn is_link_failure(&self) -> bool {
        use Replica::*;
        matches!(self, Event::Replica(LinkLost | LinkFailed(_) | ConnectFailed { .. } | Rejected { .. }))
    }

    /// The port on which the node listens, if the line has it.
    pub(crate) fn port(&self) -> Option<u16> {
        match self {
            Event::Server(Server::Port(port) | Server::Ready { port: Some(port) }) => Some(*port),
            _ => None,
        }
    }

    /// The nodes that the line mentions by ID and address at once.
    pub(crate) fn introductions(&self) -> impl Iterator<Item = (&Id, &Address)> {
        use Cluster::*;
        use Sentinel::{Met, PeerDown, PeerUp};
        let peers = match self {
            Event::Cluster(Failed { node, sender }) => [Some(node), sender.as_ref()],
            Event::Cluster(Succession { old, new, .. }) => [Some(old), Some(new)],
            Event::Cluster(Cleared { node: peer } | Mention { node: peer })
            | Event::Cluster(Vote { candidate: peer, .. } | Denied { candidate: peer, .. })
            | Event::Cluster(FormerMaster { master: peer } | Reconfigured { master: peer })
            | Event::Sentinel(Met { peer } | PeerDown { peer, .. } | PeerUp { peer }) => [Some(peer), None],
            _ => [None, None],
        };
        peers.into_iter().flatten().filter_map(|peer| peer.id.as_ref().zip(peer.address.as_ref()))
    }
}

impl Answer {
    /// The offset that the replica has asked for, if the line has it.
    pub(crate) fn offset(&self) -> Option<u64> {
        match *self {
            Answer::Continue { offset } | Answer::NotInBacklog { offset } => offset,
            Answer::Diverged { offset, .. } => Some(offset),
            Answer::OtherHistory { .. } | Answer::NoHistory => None,
        }
    }
}

impl Sentinel {
    /// The master that the line is about, if it names one.
    pub(crate) fn master(&self) -> Option<&Monitored> {
        use Sentinel::*;
        match self {
            Down(master) | Up(master) | Reset(master) | Rebooted(master) => Some(master),
            Attempt(master) | Elected(master) | ObjectivelyDown { master, .. } => Some(master),
            Promoting { master, .. } | Promoted { master, .. } => Some(master),
            Switch { master, .. } | Aborted { master, .. } => Some(master),
            _ => None,
        }
    }
}
