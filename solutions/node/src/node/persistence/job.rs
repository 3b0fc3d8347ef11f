//! The snapshot in progress, and for whom it is made.

use core_types::Millis;
use keyspace::{Keyspace, Snapshot, rdb};

use crate::effect::{ConnId, FileEffect, FileEvent, FileId};
use crate::node::Node;

/// How many bytes of a snapshot are made at a time: a tenth of a millisecond of work.
const STEP: usize = 64 * 1024;

/// So many bytes of a snapshot may wait for the disk before more are made.
const AHEAD: usize = 1024 * 1024;

/// A snapshot in progress.
pub(crate) struct Job {
    snapshot: Snapshot,
    pub(super) started: Millis,
    /// Changes to the data set up to its beginning.
    pub(super) dirty: u64,
    /// Bytes made so far.
    bytes: u64,
    target: Target,
}

enum Target {
    /// Replicas that wait for a full synchronisation. They share it.
    Replicas,
    File {
        file: FileId,
        purpose: Purpose,
        /// Bytes that are not on their way to the disk yet, or still on it.
        unwritten: usize,
        complete: bool,
    },
}

/// What a file is for.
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
    /// What a snapshot of now says about itself.
    pub(crate) fn aux(&self, aof_base: bool) -> rdb::Aux {
        // The stream has selected a database; a replica that continues from here has to begin in it. Where none can go
        // on from here, or what follows is an append-only file, no place in a history is told.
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

    /// Begins a snapshot for the replicas that wait for one.
    pub(crate) fn begin_replica_job(&mut self) {
        self.begin_job(Target::Replicas, false);
        // A small data set is through at once.
        self.advance_job();
    }

    /// For a client that wants a snapshot without keys.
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

    /// True if the next step can be made now: no receiver is far behind.
    pub(crate) fn job_is_ready(&self) -> bool {
        let Some(job) = &self.persistence.job else { return false };
        if self.job_is_delayed(job) {
            return false;
        }
        match &job.target {
            Target::Replicas => self.replication.has_room_for_piece(),
            Target::File { unwritten, complete, .. } => !complete && *unwritten < AHEAD,
        }
    }

    /// `rdb-key-save-delay`: so many keys take a while, also if they were written early because a client changed them.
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
        // With a delay one key is a step.
        let step = if self.config.rdb_key_save_delay > 0 { 1 } else { STEP };
        if self.job_is_ready() {
            self.step_job(step);
        }
    }

    /// Makes all the rest at once. Only for a process that is about to end.
    pub(super) fn finish_job_now(&mut self) {
        while matches!(
            self.persistence.job.as_deref(),
            Some(Job { target: Target::File { complete: false, .. }, .. })
        ) {
            self.step_job(16 * AHEAD);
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

    /// Gives up the snapshot in progress, since it is not needed any more: that is no failure.
    pub(crate) fn abandon_job(&mut self) {
        let (saves, rewrites) = (self.persistence.last_failed, self.persistence.aof.failures);
        self.cancel_job();
        (self.persistence.last_failed, self.persistence.aof.failures) = (saves, rewrites);
    }

    /// Gives the snapshot in progress up, and tells the clients that wait for it. Replicas are sent away; they come back.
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
