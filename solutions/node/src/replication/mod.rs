//! Replication as a state machine: events go in, [`Output`]s come out.
//!
//! It has no access to the data set, sockets or files, and asks its host instead. The host is the
//! [`Node`](crate::Node).
//!
//! The layers of chapters 1 to 3 ([`one_replica`](crate::layers::one_replica),
//! [`offsets`](crate::layers::offsets), [`trees`](crate::layers::trees)) make the decisions, and this module
//! applies them.
//!
//! | as a master, or as a replica with replicas of its own | |
//! |---|---|
//! | `log` | the one log that all replicas read from, and the end of a turn |
//! | `replconf`, `psync` | the handshake: partial or full resynchronisation |
//! | `replica`, `feed` | one attached replica, its output and its acknowledgements |
//! | `snapshot` | one snapshot for all replicas that wait for one |
//! | `wait` | `WAIT`, and the write gate |
//! | `failover` | `FAILOVER`: a master swaps roles with a replica |
//!
//! | as a replica | |
//! |---|---|
//! | `upstream`, `link` | the state of its master, and the connection to it |
//! | `sync` | the master's answer: continue, or load a snapshot |
//! | `stream` | the master's commands: handed to the host, and passed on unchanged |
//!
//! | in both roles | |
//! |---|---|
//! | `machine` | the [`Context`] and the outputs of an event |
//! | `role` | role changes and replication IDs |
//! | `heartbeat` | keepalives and timeouts |
//! | `info`, `invariants` | what `INFO` and `ROLE` show; what must hold after every event |
//!
//! # One log
//!
//! The stream is stored in one shared log. Each replica has a cursor in it, from the start of its snapshot.
//! Bytes go to a connection only when its output buffer is nearly empty, so a slow replica makes the log grow
//! but needs no copy of its own.
//!
//! # Differences from Redis
//!
//! The `INFO` fields that a sentinel reads are those of Redis 7.0, with these exceptions:
//!
//! - `slave_priority` is 2147483647 while a new master has not accepted the replica's offset, at least 100
//!   while the replica has no offset, and 0 after it has halted. So even a sentinel of Redis prefers a
//!   replica that has the group's data.
//! - A replica loads a snapshot as it arrives. So where Redis first receives a file and then reports
//!   `loading:1` while it reads that file, this node reports it only if `key-load-delay` slows it down. It
//!   serves its old data meanwhile, and does not reply `LOADING` to reads.

mod failover;
mod feed;
mod heartbeat;
mod info;
mod invariants;
mod link;
mod log;
mod machine;
mod psync;
mod replconf;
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
use log::Turn;
pub use machine::{Activity, Context, Output};
pub use psync::SyncCounts;
pub use replconf::{Client, Hello, Replconf};
use replica::Replica;
pub use role::Saved;
use snapshot::Outgoing;
pub use stream::{Batch, Work};
pub(crate) use stream::{Handling, Read};
use upstream::Upstream;

/// The state of replication in both directions. Events that change it are methods of [`Context`].
pub struct Replication {
    role: Role,
    /// The replication IDs of the data.
    history: History,
    /// The backlog, plus whatever a replica has not read yet. `None` until a replica could need it.
    log: Option<Backlog>,
    /// On a master: turns writes into the stream.
    writer: StreamWriter,
    /// Stream bytes that are not in the log yet.
    stream: BytesMut,
    /// The attached replicas, oldest first.
    replicas: Vec<Replica>,
    /// Each replica's cursor in the log.
    fanout: Fanout<ConnId>,
    /// The offsets that online replicas have acknowledged.
    acks: Acks<ConnId>,
    /// The time since which this node has had no replicas, for `repl-backlog-ttl`.
    alone_since: Millis,
    /// When a `PING` was last added to the stream.
    pinged_at: Millis,
    /// The snapshot that is being made for replicas.
    outgoing: Option<Outgoing>,
    /// The complete snapshots in the replicas' queues, only to measure their memory.
    whole_snapshots: Vec<std::sync::Weak<Vec<u8>>>,
    syncs: SyncCounts,
    /// Clients that wait for acknowledgements.
    waiting: wait::Waiters,
    /// The `FAILOVER` in progress.
    failover: Option<Failover>,
    /// On a replica: the state of the link to its master.
    upstream: Option<Box<Upstream>>,
    /// The replication position stored in the file that was loaded.
    saved: Option<Saved>,
    turn: Turn,
    outputs: Vec<Output>,
    /// Scratch buffers for feeding replicas, kept to reuse their memory.
    pieces: Vec<Bytes>,
    sending: Vec<Bytes>,
}

impl Replication {
    /// Creates a master without replicas, with the replication ID `id` and offset 0.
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
            whole_snapshots: Vec::new(),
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

    /// This node's role, with its master's address if it is a replica.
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

    /// The replication offset: the bytes written here, or applied from our master.
    #[inline]
    pub fn offset(&self) -> Offset {
        match &self.upstream {
            Some(upstream) => upstream.offset(),
            None => self.writer.offset(),
        }
    }

    /// The log as of the end of the last turn; `None` without a backlog.
    pub fn log(&self) -> Option<&Backlog> {
        self.log.as_ref()
    }

    /// The connections of the attached replicas, oldest first.
    pub fn replicas(&self) -> impl ExactSizeIterator<Item = ConnId> {
        self.replicas.iter().map(Replica::conn)
    }

    /// The state of the link to the master; `None` on a master.
    pub fn link_state(&self) -> Option<LinkState> {
        self.upstream.as_ref().map(|upstream| upstream.link.state())
    }

    /// True on a replica that follows its master's stream.
    pub fn link_is_online(&self) -> bool {
        self.link_state() == Some(LinkState::Online)
    }

    /// The database that the stream has selected; `None` if a partial resync from here is impossible.
    pub fn stream_db(&self) -> Option<usize> {
        match &self.upstream {
            Some(upstream) => upstream.has_position().then(|| upstream.reader.db()),
            // If no database is selected, the next write is preceded by SELECT.
            None => self.log.as_ref().map(|_| self.writer.db().unwrap_or(0)),
        }
    }
}
