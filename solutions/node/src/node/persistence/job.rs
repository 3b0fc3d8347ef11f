//! The snapshot in progress, and its destination.

use core_types::Millis;
use keyspace::{Keyspace, Snapshot, rdb};

use crate::effect::{ConnId, FileEffect, FileEvent, FileId};
use crate::node::Node;

/// The bytes of a snapshot that are produced per step: about 0.1 ms of work.
const STEP: usize = 64 * 1024;

/// The snapshot pauses while this many bytes wait for the disk.
const MAX_UNWRITTEN: usize = 1024 * 1024;

/// A snapshot in progress.
pub(crate) struct Job {
    snapshot: Snapshot,
    pub(super) started: Millis,
    /// The number of changes to the data set when it began.
    pub(super) dirty: u64,
    /// The bytes produced so far.
    bytes: u64,
    target: Target,
}

enum Target {
    /// The replicas that wait for a full sync. They share one snapshot.
    Replicas,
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

impl Job {
    pub(super) fn file(&self) -> Option<FileId> {
        match &self.target {
            Target::File { file, .. } => Some(*file),
            Target::Replicas => None,
        }
    }

    pub(super) fn purpose(&self) -> Option<Purpose> {
        match &self.target {
            Target::File { purpose, .. } => Some(*purpose),
            Target::Replicas => None,
        }
    }

    pub(super) fn progress(&self) -> (u64, u64) {
        (self.snapshot.keys_written(), self.snapshot.keys())
    }
}

impl Node {
    /// The RDB metadata for a snapshot taken now.
    pub(crate) fn aux(&self, aof_base: bool) -> rdb::Aux {
        // A replica that resumes from this snapshot must start in the stream's selected database. An AOF
        // base, or a node without a stream, stores no replication position.
        let selected = self.replication.stream_db().filter(|_| !aof_base);
        rdb::Aux {
            redis_ver: crate::node::info::REDIS_VERSION.to_string(),
            ctime: Some(self.now.as_secs()),
            repl_stream_db: selected.map(|db| db as i64),
            repl_id: selected.map(|_| self.replication.history().id),
            repl_offset: selected.map(|_| self.replication.offset()),
            aof_base,
            ..rdb::Aux::default()
        }
    }

    /// Starts a snapshot for the replicas that wait for one.
    pub(crate) fn begin_replica_job(&mut self) {
        self.begin_job(Target::Replicas, false);
        // A small data set is through at once.
        self.advance_job();
    }

    /// A snapshot without keys, for a client that asked for one.
    pub(crate) fn send_empty_snapshot(&mut self, replica: ConnId) {
        let mut snapshot = Vec::new();
        rdb::save(&Keyspace::new(1, self.rng.next_u64()), &self.aux(false), &mut snapshot);
        self.in_replication(|context| context.empty_snapshot(replica, snapshot.into()));
    }

    pub(super) fn begin_file_job(&mut self, name: String, purpose: Purpose) {
        let file = self.persistence.new_file();
        self.file(FileEffect::Create { file, name });
        self.begin_job(
            Target::File { file, purpose, unwritten: 0, complete: false },
            purpose == Purpose::Base,
        );
    }

    fn begin_job(&mut self, target: Target, aof_base: bool) {
        let aux = self.aux(false);
        let snapshot = match aof_base {
            true => self.base_snapshot(),
            false => Snapshot::begin(&mut self.keyspace, &aux),
        };
        let dirty = self.persistence.changes;
        self.stats.snapshots += 1;
        self.persistence.job = Some(Box::new(Job { snapshot, started: self.now, dirty, bytes: 0, target }));
    }

    /// Can the snapshot take a step now? Not while its receiver is far behind.
    pub(crate) fn job_is_ready(&self) -> bool {
        let Some(job) = &self.persistence.job else { return false };
        if self.job_is_delayed(job) {
            return false;
        }
        match &job.target {
            Target::Replicas => self.replication.has_room_for_piece(),
            Target::File { unwritten, complete, .. } => !complete && *unwritten < MAX_UNWRITTEN,
        }
    }

    /// Applies `rdb-key-save-delay`. Keys that were saved early, because a client changed them, count too.
    fn job_is_delayed(&self, job: &Job) -> bool {
        let (written, keys) = job.progress();
        let micros = self.now.since(job.started).0 * 1000;
        match u64::try_from(self.config.rdb_key_save_delay) {
            Ok(delay @ 1..) => {
                let due = micros / delay;
                due < keys && written >= due
            }
            _ => false,
        }
    }

    /// Makes one step, if it can be made.
    pub(crate) fn advance_job(&mut self) {
        // With a delay, each step writes one key.
        let step = if self.config.rdb_key_save_delay > 0 { 1 } else { STEP };
        if self.job_is_ready() {
            self.step_job(step);
        }
    }

    /// Produces the rest of the snapshot at once. Only for shutdown.
    pub(super) fn finish_job_now(&mut self) {
        while matches!(
            self.persistence.job.as_deref(),
            Some(Job { target: Target::File { complete: false, .. }, .. })
        ) {
            self.step_job(16 * MAX_UNWRITTEN);
        }
    }

    fn step_job(&mut self, budget: usize) {
        let Some(mut job) = self.persistence.job.take() else { return };
        if matches!(job.target, Target::Replicas) && !self.replication.needs_snapshot() {
            self.warn("Diskless rdb transfer, last replica dropped, killing fork child.");
            self.in_replication(|context| context.snapshot_cancelled());
            return job.snapshot.cancel(&mut self.keyspace);
        }
        let mut bytes = Vec::with_capacity(budget + budget / 8);
        let done = job.snapshot.step(&mut self.keyspace, budget, &mut bytes);
        job.bytes += bytes.len() as u64;
        match &mut job.target {
            Target::Replicas => {
                self.in_replication(|context| context.snapshot_piece(bytes.into()));
                if done {
                    self.in_replication(|context| context.snapshot_complete());
                    return self.notice("Background saving terminated with success");
                }
            }
            Target::File { file, purpose, unwritten, complete } => {
                *unwritten += bytes.len();
                *complete = done;
                let (file, purpose) = (*file, *purpose);
                self.file(FileEffect::Append { file, bytes: bytes.into(), sync: false });
                if done {
                    let to = match purpose {
                        Purpose::Save => self.config.dbfilename.clone(),
                        Purpose::Base => self.new_base_path(),
                    };
                    self.file(FileEffect::Commit { file, to: Some(to) });
                }
            }
        }
        self.persistence.job = Some(job);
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
                }
            }
            FileEvent::Failed(why) => {
                self.warn(format!("Write error saving DB on disk: {why}"));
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

    /// Cancels the snapshot in progress. Waiting clients get an error, and replicas must reconnect.
    pub(crate) fn cancel_job(&mut self) {
        let Some(job) = self.persistence.job.take() else { return };
        let (purpose, started) = (job.purpose(), job.started);
        job.snapshot.cancel(&mut self.keyspace);
        match job.target {
            Target::Replicas => self.in_replication(|context| context.snapshot_cancelled()),
            Target::File { file, .. } => self.file(FileEffect::Discard { file }),
        }
        self.persistence.last_try = started;
        match purpose {
            Some(Purpose::Save) => self.save_ended(None, Err(())),
            Some(Purpose::Base) => self.rewrite_failed(),
            None => {}
        }
    }
}
