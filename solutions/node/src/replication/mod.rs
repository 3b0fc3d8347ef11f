//! Replication as a state machine: events go in, [`Output`]s come out.
//!
//! It has no data set, no connection and no file, and asks its host for what it needs of them. The host is the
//! [`Node`](crate::Node), or the few lines in `solutions/sim/tests/groups/bare_replication` whose only data is a checksum. The *decisions*
//! are in the layers of chapters 1 to 3 ([`one_replica`](crate::layers::one_replica), [`offsets`](crate::layers::offsets),
//! [`trees`](crate::layers::trees)); this is the state that they are applied to.
//!
//! | as a master, or as a replica with replicas of its own | |
//! |---|---|
//! | `log` | the one log that all replicas read from, and the end of a turn |
//! | `hello`, `psync` | a client becomes a replica: it continues where it was, or takes a snapshot |
//! | `replica`, `feed` | one attached replica; from the log to its connection, and its acknowledgements back |
//! | `snapshot` | one snapshot for all replicas that wait for one |
//! | `wait` | `WAIT`, and the write gate |
//! | `failover` | `FAILOVER`: a master hands its place to a replica |
//!
//! | as a replica | |
//! |---|---|
//! | `upstream`, `link` | what it knows of its master; the connection, and what it asks on it |
//! | `sync` | the master's answer: continue, or load a snapshot |
//! | `stream` | the master's commands: handed to the host, and passed on unchanged |
//!
//! | in both roles | |
//! |---|---|
//! | `machine` | one event: its [`Context`], and what it may ask for |
//! | `role` | whom this node follows, and its replication IDs |
//! | `heartbeat` | keepalives and timeouts |
//! | `info`, `invariants` | what `INFO` and `ROLE` show; what must hold after every event |
//!
//! # One log
//!
//! The stream is in one log, written by this node or by its master. A replica is a cursor in that log
//! from its snapshot's start on. Its connection gets a piece only when little waits on it, so a slow
//! replica costs the log, once, and not a copy of its own.

mod failover;
mod feed;
mod heartbeat;
mod hello;
mod info;
mod invariants;
mod link;
mod log;
mod machine;
mod psync;
mod replica;
mod role;
mod snapshot;
mod stream;
mod sync;
mod upstream;
mod wait;

use bytes::{Bytes, BytesMut};
use core_types::{History, Millis, Offset, ReplId, Role};

use crate::effect::ConnId;
use crate::layers::offsets::{Acks, Backlog};
use crate::layers::one_replica::{LinkState, StreamWriter};
use crate::layers::trees::Fanout;

use failover::Failover;
pub use failover::FailoverRequest;
pub use hello::{Client, Hello, Replconf};
use log::Turn;
pub use machine::{Activity, Context, Output};
pub use psync::SyncCounts;
use replica::Replica;
pub use role::Saved;
use snapshot::Outgoing;
pub use stream::{Batch, Work};
use upstream::Upstream;

/// The state of replication in both directions. Events that change it are methods of [`Context`].
pub struct Replication {
    role: Role,
    /// The replication IDs of the data.
    history: History,
    /// The last part of the stream, and whatever a replica has not read yet. `None` until a replica could ask
    /// for it; until then nothing is spent on a stream.
    log: Option<Backlog>,
    /// On a master: turns writes into the stream.
    writer: StreamWriter,
    /// What the stream has grown by and the log has not got yet.
    stream: BytesMut,
    /// Attached replicas, in the order in which they came.
    replicas: Vec<Replica>,
    /// Where each of them stands in the log.
    fanout: Fanout<ConnId>,
    /// What those that are online have acknowledged.
    acks: Acks<ConnId>,
    /// Since when there has been no replica.
    alone_since: Millis,
    /// When the stream last got a `PING`.
    pinged_at: Millis,
    /// The snapshot that is being made for replicas.
    outgoing: Option<Outgoing>,
    syncs: SyncCounts,
    /// Clients that wait for acknowledgements.
    waiting: wait::Waiters,
    /// This node is handing its place to a replica.
    failover: Option<Failover>,
    /// On a replica: everything about its master.
    upstream: Option<Box<Upstream>>,
    /// What a file said about the history of the data that were loaded from it.
    saved: Option<Saved>,
    turn: Turn,
    outputs: Vec<Output>,
    /// Kept to reuse their memory: pieces of the log, and what a replica is to be sent of them.
    pieces: Vec<Bytes>,
    sending: Vec<Bytes>,
}

impl Replication {
    /// A master without replicas, at the beginning of the history `id`.
    pub fn new(id: ReplId) -> Replication {
        Replication {
            role: Role::Master,
            history: History::new(id),
            log: None,
            writer: StreamWriter::new(Offset(0)),
            stream: BytesMut::new(),
            replicas: Vec::new(),
            fanout: Fanout::new(),
            acks: Acks::new(),
            alone_since: Millis::ZERO,
            pinged_at: Millis::ZERO,
            outgoing: None,
            syncs: SyncCounts::default(),
            waiting: wait::Waiters::default(),
            failover: None,
            upstream: None,
            saved: None,
            turn: Turn::default(),
            outputs: Vec::new(),
            pieces: Vec::new(),
            sending: Vec::new(),
        }
    }

    /// Master, or replica of whom.
    pub fn role(&self) -> &Role {
        &self.role
    }

    /// True if this node follows a master.
    pub fn is_replica(&self) -> bool {
        matches!(self.role, Role::Replica { .. })
    }

    /// The replication IDs of the data.
    pub fn history(&self) -> History {
        self.history
    }

    /// How far the stream has come: written here, or applied from our master.
    #[inline]
    pub fn offset(&self) -> Offset {
        match &self.upstream {
            Some(upstream) => upstream.offset(),
            None => self.writer.offset(),
        }
    }

    /// The log as it was at the end of the last turn. `None`: no replica could ask for it.
    pub fn log(&self) -> Option<&Backlog> {
        self.log.as_ref()
    }

    /// The connections of the attached replicas, in the order in which they came.
    pub fn replicas(&self) -> impl ExactSizeIterator<Item = ConnId> {
        self.replicas.iter().map(Replica::conn)
    }

    /// How far the link to the master is; `None` on a master.
    pub fn link_state(&self) -> Option<LinkState> {
        self.upstream.as_ref().map(|upstream| upstream.link.state())
    }

    /// True on a replica that follows its master's stream.
    pub fn link_is_online(&self) -> bool {
        self.link_state() == Some(LinkState::Online)
    }

    /// The database that a replica which continues from here has to start in; `None`: none can continue from here.
    pub fn stream_db(&self) -> Option<usize> {
        match &self.upstream {
            Some(upstream) => upstream.holds_history().then(|| upstream.reader.db()),
            // The next write says SELECT if nothing is selected.
            None => self.log.as_ref().map(|_| self.writer.db().unwrap_or(0)),
        }
    }
}
