//! The snapshot in progress, and its destination.

use super::Persistence;
use super::machine::{Context, Output};
use bytes::Bytes;
use core_types::Millis;
use keyspace::{Keyspace, Snapshot, rdb};

use crate::config::{Config, REDIS_VERSION};
use crate::effect::{FileEffect, FileEvent, FileId};

/// The bytes of a snapshot that are produced per step: about 0.1 ms of work.
const STEP: usize = 64 * 1024;

/// The snapshot pauses while this many bytes wait for the disk.
const MAX_UNWRITTEN: usize = 1024 * 1024;

pub(super) struct SnapshotJob {
    snapshot: Snapshot,
    pub(super) started: Millis,
    /// The data set's change count when the snapshot began.
    pub(super) dirty: u64,
    /// The bytes produced so far.
    bytes: u64,
    target: Target,
    /// Replicas wait for this snapshot. They all share it.
    for_replicas: bool,
}

enum Target {
    /// Only replicas get the snapshot.
    Diskless,
    File {
        file: FileId,
        purpose: Purpose,
        /// The bytes that the driver has not written yet.
        unwritten: usize,
        complete: bool,
    },
}

/// The kind of file that a snapshot is written to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// `dump.rdb`.
    Save,
    /// The base of the append-only file.
    Base,
}

impl SnapshotJob {
    pub(super) fn file(&self) -> Option<FileId> {
        match &self.target {
            Target::File { file, .. } => Some(*file),
            Target::Diskless => None,
        }
    }

    pub(super) fn purpose(&self) -> Option<Purpose> {
        match &self.target {
            Target::File { purpose, .. } => Some(*purpose),
            Target::Diskless => None,
        }
    }

    pub(super) fn progress(&self) -> (u64, u64) {
        (self.snapshot.keys_written(), self.snapshot.keys())
    }

    /// Is the next step delayed by `rdb-key-save-delay`? Keys saved early by copy-on-write count too.
    fn is_delayed(&self, now: Millis, config: &Config) -> bool {
        let (written, keys) = self.progress();
        let micros = now.since(self.started).0 * 1000;
        match u64::try_from(config.rdb_key_save_delay) {
            Ok(delay @ 1..) => {
                let due = micros / delay;
                due < keys && written >= due
            }
            _ => false,
        }
    }
}

impl Persistence {
    /// See [`Snapshot::encode_ahead`].
    pub(crate) fn encode_job_ahead(&mut self, keyspace: &mut Keyspace) -> bool {
        self.job.as_mut().is_some_and(|job| job.snapshot.encode_ahead(keyspace))
    }

    /// The encoded bytes of the snapshot in progress, including the pieces that wait for the disk.
    pub(crate) fn job_memory(&self, keyspace: &Keyspace) -> usize {
        let Some(job) = &self.job else { return 0 };
        let unwritten = if let Target::File { unwritten, .. } = job.target { unwritten } else { 0 };
        job.snapshot.memory(keyspace) + unwritten
    }

    /// Can the snapshot take a step now? Not while the disk or a replica is far behind.
    pub(crate) fn job_is_ready(
        &self,
        now: Millis,
        config: &Config,
        replicas_have_room: impl Fn() -> bool,
    ) -> bool {
        let Some(job) = self.job.as_ref().filter(|job| !job.is_delayed(now, config)) else { return false };
        let disk_is_ready = match &job.target {
            Target::Diskless => true,
            Target::File { unwritten, complete, .. } => !complete && *unwritten < MAX_UNWRITTEN,
        };
        disk_is_ready && (!job.for_replicas || replicas_have_room())
    }
}

impl Context<'_> {
    /// The RDB metadata for a snapshot taken now.
    pub(super) fn aux(&self, aof_base: bool) -> rdb::Aux {
        // A replica that resumes from this snapshot must start in the stream's selected database. An AOF
        // base, or a node without a stream, stores no replication position. Neither does a snapshot of half a
        // transaction, because no offset of the stream matches its data.
        let stream = self.host.stream.filter(|_| !aof_base && !self.host.in_transaction);
        rdb::Aux {
            redis_ver: REDIS_VERSION.to_string(),
            ctime: Some(self.now.as_secs()),
            started_empty: self.persistence.started_empty && self.host.may_have_lost_data,
            repl_stream_db: stream.map(|(_, db)| db as i64),
            repl_id: stream.map(|(position, _)| position.id),
            repl_offset: stream.map(|(position, _)| position.offset),
            aof_base,
            ..rdb::Aux::default()
        }
    }

    /// Starts a snapshot for the replicas that wait for one. A disk-backed snapshot is also a save.
    pub(crate) fn begin_replica_job(&mut self, is_disk_backed: bool) {
        if !is_disk_backed || !self.persistence.has_files {
            self.begin_job(Target::Diskless, false);
        } else if self.config.rdb_del_sync_files && self.config.save.is_empty() && !self.config.appendonly {
            self.remove_rdb_file(
                "Removing the RDB file used to feed replicas in a persistence-less instance",
            );
            self.begin_job(Target::Diskless, false);
        } else {
            self.begin_save();
        }
        if let Some(job) = &mut self.persistence.job {
            job.for_replicas = true;
        }
    }

    /// A snapshot without keys, for a client that asked for one. It may include the function libraries.
    pub(crate) fn empty_snapshot(&mut self, with_libraries: bool) -> Vec<u8> {
        let (mut data, mut snapshot) = (Keyspace::new(1, self.rng.next_u64()), Vec::new());
        if with_libraries {
            data.libraries = self.keyspace.libraries.clone();
        }
        rdb::save(&data, &self.aux(false), &mut snapshot);
        snapshot
    }

    pub(super) fn begin_file_job(&mut self, name: String, purpose: Purpose) {
        let file = self.file_ids.allocate();
        let like = match purpose {
            Purpose::Save => self.config.dbfilename.clone(),
            Purpose::Base => self.manifest_path(),
        };
        self.file(FileEffect::Create { file, name, like, is_temporary: true });
        self.begin_job(
            Target::File { file, purpose, unwritten: 0, complete: false },
            purpose == Purpose::Base,
        );
    }

    fn begin_job(&mut self, target: Target, aof_base: bool) {
        let aux = self.aux(false);
        let snapshot = match aof_base {
            true => self.base_snapshot(),
            false => Snapshot::begin(self.keyspace, &aux),
        };
        let dirty = self.persistence.changes;
        self.emit(Output::SnapshotBegun);
        self.persistence.job = Some(Box::new(SnapshotJob {
            snapshot,
            started: self.now,
            dirty,
            bytes: 0,
            target,
            for_replicas: false,
        }));
    }

    /// Takes one step. A snapshot for replicas is cancelled if no replica waits for it any more, unless it is
    /// also a save on a node with save points.
    pub(crate) fn advance_job(&mut self, has_replicas: bool) {
        if let Some(job) = self.persistence.job.as_ref().filter(|job| job.for_replicas && !has_replicas) {
            if job.file().is_none() {
                self.warn("Diskless rdb transfer, last replica dropped, killing fork child.");
                return self.abandon_job();
            } else if self.config.save.is_empty() {
                return self.abandon_job();
            }
        }
        self.step_job();
    }

    /// Encodes the next piece of the snapshot. For a small data set, the first piece is the whole file.
    pub(super) fn step_job(&mut self) {
        let Some(mut job) = self.persistence.job.take() else { return };
        // With `rdb-key-save-delay`, each step writes one key.
        let budget = if self.config.rdb_key_save_delay > 0 { 1 } else { STEP };
        let mut bytes = Vec::with_capacity(budget + budget / 8);
        let done = job.snapshot.step(self.keyspace, budget, &mut bytes);
        job.bytes += bytes.len() as u64;
        let bytes = Bytes::from(bytes);
        if job.for_replicas {
            self.emit(Output::SnapshotPiece(bytes.clone()));
        }
        match &mut job.target {
            Target::Diskless => {
                if done {
                    self.emit(Output::SnapshotComplete);
                    return self.notice("Background saving terminated with success");
                }
            }
            Target::File { file, purpose, unwritten, complete } => {
                *unwritten += bytes.len();
                *complete = done;
                let (file, purpose) = (*file, *purpose);
                self.file(FileEffect::Append { file, bytes, sync: false });
                if done {
                    self.file(FileEffect::Commit { file, to: Some(self.snapshot_path(purpose)) });
                }
            }
        }
        self.persistence.job = Some(job);
    }

    /// The path that a snapshot gets once it is complete.
    pub(super) fn snapshot_path(&self, purpose: Purpose) -> String {
        match purpose {
            Purpose::Save => self.config.dbfilename.clone(),
            Purpose::Base => self.new_base_path(),
        }
    }

    pub(super) fn job_event(&mut self, event: FileEvent<'_>) {
        let Some(job) = &mut self.persistence.job else { return };
        let Target::File { unwritten, purpose, .. } = &mut job.target else { return };
        let purpose = *purpose;
        match event {
            FileEvent::Written(count) => *unwritten = unwritten.saturating_sub(count),
            FileEvent::Committed => {
                if let Some(job) = self.persistence.job.take() {
                    match purpose {
                        Purpose::Save => self.save_ended(Some(&job), Ok(())),
                        Purpose::Base => self.base_is_ready(job.bytes),
                    }
                    if job.for_replicas {
                        self.emit(Output::SnapshotComplete);
                    }
                }
            }
            FileEvent::Failed(why) => {
                self.log_save_error(purpose, &why);
                self.cancel_job();
            }
            FileEvent::Piece(_) | FileEvent::End | FileEvent::Missing | FileEvent::Synced => {}
        }
    }

    /// Cancels a snapshot that is no longer needed, without counting it as a failure.
    pub(crate) fn abandon_job(&mut self) {
        let (saves, rewrites) = (self.persistence.last_failed, self.persistence.aof.failures);
        self.cancel_job();
        (self.persistence.last_failed, self.persistence.aof.failures) = (saves, rewrites);
    }

    /// Cancels the snapshot in progress. Its replicas must reconnect.
    pub(super) fn cancel_job(&mut self) {
        let Some(job) = self.persistence.job.take() else { return };
        let (purpose, started) = (job.purpose(), job.started);
        job.snapshot.cancel(self.keyspace);
        if job.for_replicas {
            self.emit(Output::SnapshotCancelled);
        }
        if let Target::File { file, .. } = job.target {
            self.file(FileEffect::Discard { file });
        }
        self.persistence.last_try = started;
        match purpose {
            Some(Purpose::Save) => self.save_ended(None, Err(())),
            Some(Purpose::Base) => self.rewrite_failed(),
            None => {}
        }
    }
}
