//! The interface of the persistence state machine: what an event may use, and what it may request.

use bytes::Bytes;
use core_types::{ArgsBuf, LogLevel, Millis, Position, Rng};
use keyspace::Keyspace;

use super::Persistence;
use crate::config::Config;
use crate::effect::{ConnId, Effect, FileEffect, FileId, FileIds};

/// Everything that one event can read or change.
pub(crate) struct Context<'a> {
    pub(crate) persistence: &'a mut Persistence,
    pub(crate) now: Millis,
    pub(crate) config: &'a Config,
    pub(crate) keyspace: &'a mut Keyspace,
    /// Seeds the hash tables of a loaded data set.
    pub(crate) rng: &'a mut Rng,
    pub(crate) file_ids: &'a mut FileIds,
    pub(crate) host: HostState,
}

/// What persistence must know about the rest of its host.
pub(crate) struct HostState {
    /// The process ID, for log lines and temporary file names.
    pub(crate) pid: u32,
    /// The node will follow a master once its files are loaded. Only meaningful while loading.
    pub(crate) starts_as_replica: bool,
    /// A transaction is half done, so a snapshot must not start now.
    pub(crate) in_transaction: bool,
    /// The position and the selected database of the replication stream, if a replica could resume there.
    pub(crate) stream: Option<(Position, usize)>,
    /// The node is a master that has only just started, and a replica has offered it an unknown history.
    pub(crate) may_have_lost_data: bool,
}

/// A request to the host. The host carries out the outputs of an event in order, before it runs a command.
pub(crate) enum Output {
    Log(LogLevel, String),
    /// Pass this effect to the driver.
    Effect(Effect),
    /// Replace the small file at this path atomically.
    ReplaceFile(FileId, String, Bytes),
    /// The shutdown has failed. These clients have sent `SHUTDOWN`.
    ExitRefused(Vec<ConnId>),
    /// The final save has failed, so the node goes on.
    FinalSaveFailed,
    /// The command that blocks the node has ended.
    Unblock(Result<(), &'static str>),
    /// The file that a `FLUSHALL` has written is durable, or has failed.
    FlushallSaveEnded(FileId),
    /// The append-only file is durable up to this position.
    Durable(u64),

    /// A snapshot has started, for a file or for replicas.
    SnapshotBegun,
    /// The next bytes of the snapshot for replicas.
    SnapshotPiece(Bytes),
    /// The snapshot for replicas is complete.
    SnapshotComplete,
    /// The snapshot for replicas will not be completed.
    SnapshotCancelled,
    /// Our master's snapshot is on disk, or will not be written.
    SyncFileDone,

    /// All databases have been replaced.
    DataReplaced,
    /// A command of the append-only file has failed, and was skipped.
    CommandSkipped,
    /// The loaded data was saved at this position of a replication stream, with this database selected.
    ResumeHistory {
        position: Position,
        db: usize,
        as_replica: bool,
    },
    /// Add this command, for this database, to the replication stream.
    Replicate(usize, ArgsBuf),
    /// Startup is complete, and the node may serve clients.
    Started,
    /// The final files are durable, and the process may exit.
    ReadyToExit,
}

impl Context<'_> {
    pub(super) fn emit(&mut self, output: Output) {
        self.persistence.outputs.push(output);
    }

    pub(super) fn ask(&mut self, effect: Effect) {
        self.emit(Output::Effect(effect));
    }

    pub(super) fn file(&mut self, effect: FileEffect) {
        self.ask(Effect::File(effect));
    }

    /// Replaces a small file atomically. Returns the `FileId` of the resulting events.
    pub(super) fn replace_file(&mut self, path: String, bytes: Bytes) -> FileId {
        let file = self.file_ids.allocate();
        self.emit(Output::ReplaceFile(file, path, bytes));
        file
    }

    pub(super) fn notice(&mut self, text: impl Into<String>) {
        self.emit(Output::Log(LogLevel::Notice, text.into()));
    }

    pub(super) fn warn(&mut self, text: impl Into<String>) {
        self.emit(Output::Log(LogLevel::Warning, text.into()));
    }

    /// Logs a warning that ends with the full path of the file `name`.
    pub(super) fn warn_about(&mut self, name: &str, text: impl AsRef<str>) {
        self.warn(self.config.with_path(name, text));
    }
}
