//! Persistence as a state machine: snapshots, the RDB file, the append-only file (AOF), and loading.
//!
//! Events are methods of [`Context`], which has access to the data set. Files, clients and replicas are
//! reached only through [`Output`]s, and [`Context::file_event`] reports the result of each file operation.
//!
//! # Differences from Redis
//!
//! - Nothing forks. A snapshot is written in small steps between commands (see [`keyspace::Snapshot`]).
//! - One thread does all slow disk work in order: snapshots and every `fsync`. The small writes that clients
//!   wait for are done immediately (`FileEffect::Record`), even while that thread is busy.
//! - With `everysec`, Redis delays a write for up to two seconds during an `fsync`, and replies before it.
//!   Here a reply is never sent before `write(2)`: see `aof_feed`.
//! - A replica that cannot write its master's snapshot to disk logs the error and still comes online, because
//!   it does not load from the file. It counts the keys as unsaved changes. Redis synchronises again.
//! - A temporary file gets a random suffix if its name is taken. Redis overwrites the other file.
//! - On Unix, a file that is replaced keeps its mode, and a new part of the AOF gets the manifest's. Redis
//!   derives the mode from the umask.
//! - `SAVE` during a rewrite of the AOF first finishes the rewrite, so it blocks the node for longer. Redis
//!   writes both files at the same time.
//! - The file that `FLUSHALL` saves has the replication offset after the command, or none inside a
//!   transaction. Redis saves the offset before the command. So if a Redis master restarts from that file, a
//!   replica that has missed only the `FLUSHALL` continues, and keeps the deleted keys.
//! - If the AOF's manifest is lost, new parts get higher numbers than the old ones. Redis reuses their names.
//! - A torn last command is truncated however many zeros follow it. Redis accepts only some such files.
//! - An incomplete command counts as damage, and not as a torn write, if it announces more than
//!   `proto-max-bulk-len` or `client-query-buffer-limit` allow, and more than their defaults. Redis truncates
//!   the file there, unless it fails to allocate that much memory.
//! - Clients are accepted once loading is complete, or has found data and has lasted 100 ms. Redis accepts
//!   them after the first 2 MB of a snapshot. So neither answers `LOADING` if there is nothing to load.

mod aof;
mod aof_feed;
mod aof_manifest;
mod aof_open;
mod aof_replay;
mod aof_tail;
mod aof_write_results;
mod commands;
mod error;
mod flushall;
mod info;
mod loading;
mod machine;
mod rdb_file;
mod reload;
mod replica_rdb;
mod snapshot_job;

use core_types::Millis;

use crate::effect::{ConnId, FileEvent, FileId};
use aof::Aof;
use flushall::FlushallSave;
use loading::Loading;
pub(crate) use machine::{Context, HostState, Output};
use snapshot_job::SnapshotJob;

/// The state of snapshots, the append-only file and loading.
#[derive(Default)]
pub(crate) struct Persistence {
    /// Loading has not started because `nodes.conf` is read first. Clients must wait.
    pub(crate) before_load: bool,
    /// The node has started from its files. Otherwise its driver may have no disk, so a full synchronisation
    /// must not wait for one.
    has_files: bool,
    /// Files are being loaded; clients must wait.
    loading: Option<Box<Loading>>,
    /// The snapshot in progress.
    job: Option<Box<SnapshotJob>>,
    /// The copy on disk of the snapshot that our master is sending.
    replica_rdb: Option<replica_rdb::ReplicaRdb>,
    pub(crate) aof: Aof,
    /// The names of the files in `appenddirname` at startup.
    pub(crate) aof_files: Vec<String>,
    /// The number of changes to the data set since the start.
    pub(crate) changes: u64,
    /// `BGSAVE SCHEDULE` waits for the snapshot in progress.
    save_scheduled: bool,
    /// The save for which the node is blocked.
    pub(crate) foreground: Option<ForegroundSave>,
    /// Oldest first. There are several if a transaction has more than one `FLUSHALL`.
    flushall_saves: Vec<FlushallSave>,
    /// The process exits when its final file is durable.
    exiting: Option<Exit>,
    /// The time of the last successful save, or of the start.
    pub(crate) last_save: Millis,
    /// When a save was last attempted, and whether it failed.
    last_try: Millis,
    last_failed: bool,
    last_duration: Option<Millis>,
    saves: u64,
    /// The numbers of keys loaded and of keys expired in the last RDB load.
    last_load: (u64, u64),
    /// A command of the append-only file has been loaded.
    has_replayed: bool,
    /// The process found no key and no command in its files when it started.
    pub(crate) started_empty: bool,
    /// The accumulated `key-load-delay`, in microseconds, that has not been slept yet.
    delayed: u64,
    /// The value of `changes` when the last successful save began.
    dirty_at_save: u64,
    /// The requests that the host has not taken yet.
    pub(crate) outputs: Vec<Output>,
}

/// A save that blocks the node. Like a background save it runs in steps, and waits for the disk, so the file
/// is never in memory as a whole.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ForegroundSave {
    /// `SAVE`, which has not begun because there is only one snapshot at a time.
    WaitingForRewrite,
    /// `SAVE`.
    Save,
    /// `DEBUG RELOAD`, which then loads the file. With `merge`, it keeps the existing keys.
    Reload { merge: bool },
}

/// A shutdown that is in progress.
struct Exit {
    /// The clients that sent `SHUTDOWN`.
    clients: Vec<ConnId>,
    /// Exit even if the final save fails.
    force: bool,
}

impl Persistence {
    pub(crate) fn new(now: Millis) -> Persistence {
        Persistence { last_save: now, ..Persistence::default() }
    }

    pub(crate) fn is_loading(&self) -> bool {
        self.loading.is_some() || self.before_load
    }

    /// Has the load in progress found a key or a command, and is it still reading?
    pub(crate) fn is_reading_data(&self) -> bool {
        self.loading.as_ref().is_some_and(|loading| loading.has_data && !loading.is_opening())
    }

    /// Is the process about to exit? If so, no new work is started.
    pub(crate) fn is_exiting(&self) -> bool {
        self.exiting.is_some()
    }

    /// Is any file of the data set in use?
    pub(crate) fn is_active(&self) -> bool {
        self.is_loading()
            || self.is_exiting()
            || self.job.is_some()
            || self.replica_rdb.is_some()
            || self.aof.on
    }

    /// Is the snapshot in progress for this kind of file?
    fn writes(&self, purpose: snapshot_job::Purpose) -> bool {
        self.job.as_ref().is_some_and(|job| job.purpose() == Some(purpose))
    }

    /// Must a new snapshot wait? Only one runs at a time, and loading replaces the data that it would read.
    pub(crate) fn is_busy(&self) -> bool {
        self.job.is_some() || self.is_loading()
    }
}

impl Context<'_> {
    /// Handles the result of a file operation.
    pub(crate) fn file_event(&mut self, file: FileId, event: FileEvent<'_>) {
        if self.persistence.loading.as_ref().is_some_and(|loading| loading.file() == Some(file)) {
            self.loading_event(event);
        } else if self.persistence.job.as_ref().is_some_and(|job| job.file() == Some(file)) {
            self.job_event(event);
        } else if !self.flushall_event(file, &event) && !self.replica_rdb_event(file, &event) {
            self.aof_event(file, event);
            // The fsync of a shutdown may have had to wait for this write.
            if self.persistence.is_exiting() {
                self.pump_aof();
            }
        }

        let is_waiting = self.persistence.foreground == Some(ForegroundSave::WaitingForRewrite);
        if is_waiting && self.persistence.job.is_none() {
            self.begin_foreground_save(ForegroundSave::Save);
        }
    }

    /// Retries failed writes, starts scheduled snapshots, and checks the save points. Runs ten times a
    /// second. Returns true if no snapshot was running or scheduled, so the caller may consider starting
    /// another kind.
    pub(crate) fn cron(&mut self) -> bool {
        if self.persistence.is_loading() {
            return false;
        }
        self.aof_cron();
        if self.persistence.job.is_some() {
            return false;
        }
        if std::mem::take(&mut self.persistence.save_scheduled) {
            self.begin_save();
        } else if self.persistence.aof.rewrite_scheduled && self.persistence.aof.may_rewrite() {
            self.begin_rewrite();
        } else {
            self.check_save_points();
            return true;
        }
        false
    }
}
