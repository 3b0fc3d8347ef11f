//! One event of replication: what it may look at, and what it may ask for.

use bytes::{Bytes, BytesMut};
use core_types::{Endpoint, LogLevel, Millis, Rng};

use super::Replication;
use crate::config::Config;
use crate::effect::ConnId;

/// One event: the state, and what surrounds it at this moment.
pub struct Context<'a> {
    /// The state.
    pub replication: &'a mut Replication,
    /// The time of the event.
    pub now: Millis,
    /// The configuration in force.
    pub config: &'a Config,
    /// For replication IDs and EOF delimiters.
    pub rng: &'a mut Rng,
    /// What else the host is doing.
    pub activity: Activity,
}

/// What replication must know of the rest of its host.
#[derive(Clone, Copy, Debug, Default)]
pub struct Activity {
    /// A snapshot is being made, for replicas or for a file. There is one at a time.
    pub is_saving: bool,
    /// A transaction is half done: a snapshot of now would have a part of it.
    pub in_transaction: bool,
    /// Clients may not write, so that the offset stands still.
    pub is_paused: bool,
    /// A replica in a cluster is about to take this master's place.
    pub is_handing_over: bool,
}

/// What replication asks its host to do.
///
/// The host carries out the outputs of an event in order, before anything else changes the data. Where that leads to another
/// event, the outputs of that event come first.
#[derive(Debug)]
pub enum Output {
    /// Write a line to the log.
    Log {
        /// How much it matters.
        level: LogLevel,
        /// The line.
        text: String,
        /// The role at that moment. The same event may change it.
        as_replica: bool,
    },

    /// Send these bytes to a replica, and report them by [`Context::replica_sent`] as they leave.
    Send(ConnId, Bytes),
    /// Close a replica's connection after what is pending on it.
    Close(ConnId),
    /// Close it, and drop what is pending.
    Abort(ConnId),
    /// Begin a snapshot of the data as they are now, and hand it to [`Context::snapshot_piece`].
    BeginSnapshot,
    /// Hand a snapshot without keys to [`Context::empty_snapshot`].
    EmptySnapshot(ConnId),
    /// A replica continues from the backlog.
    ReplicaContinues,

    /// Connect to the master. The answer is [`Context::link_connected`] or [`Context::link_failed`].
    Connect(Endpoint),
    /// Send these bytes to the master, if there is a connection.
    SendToMaster(BytesMut),
    /// Close the connection to the master, if there is one, and report nothing more of it.
    Disconnect,
    /// A snapshot of the master's follows: load it beside the data.
    BeginLoad,
    /// Its next bytes.
    Load(Bytes),
    /// It is complete. If it is sound, it replaces the data. The answer is [`Context::snapshot_loaded`].
    FinishLoad,
    /// It has replaced the data.
    DataReplaced,
    /// The rest of it will not come.
    DiscardLoad,
    /// Apply these bytes of the stream, by [`Replication::begin_batch`].
    Apply(Bytes),
    /// The stream has a `PING` with this argument.
    Note(Bytes),

    /// Answer this client's `WAIT` with this number of replicas.
    AnswerWait(ConnId, usize),
    /// A replica has acknowledged, has come or has gone.
    AcksChanged,
    /// Disconnect the clients that wait for a write: none will happen here any more.
    UnblockClients,
    /// Clients' writes were held back for a failover, and may go on.
    ResumeWrites,
    /// [`Replication::role`] may be another one.
    RoleChanged,
    /// [`Replication::is_incomplete`] may have changed.
    CompletenessChanged,
}

impl Replication {
    /// True if an event has asked for something.
    #[inline]
    pub fn has_outputs(&self) -> bool {
        !self.outputs.is_empty()
    }

    /// What the events since the last call have asked for, in order.
    pub fn take_outputs(&mut self) -> Vec<Output> {
        std::mem::take(&mut self.outputs)
    }
}

impl Context<'_> {
    pub(super) fn ask(&mut self, output: Output) {
        self.replication.outputs.push(output);
    }

    pub(super) fn log(&mut self, level: LogLevel, text: impl Into<String>) {
        self.ask(Output::Log { level, text: text.into(), as_replica: self.replication.is_replica() });
    }

    pub(super) fn notice(&mut self, text: impl Into<String>) {
        self.log(LogLevel::Notice, text);
    }

    pub(super) fn warn(&mut self, text: impl Into<String>) {
        self.log(LogLevel::Warning, text);
    }
}
