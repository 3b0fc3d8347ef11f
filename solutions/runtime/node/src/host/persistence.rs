//! The host of [`crate::persistence`]: connects the state machine to the driver, clients and replication.

use core_types::{Args, Millis, Position, Reply};

use crate::config::{DisklessLoad, Fsync};
use crate::host::Node;
use crate::host::blocked_node::Event;
use crate::host::conn::Conn;
use crate::host::durability_barrier::{Change, Record};
use crate::layers::safeguards::sentinel::RESTART_WINDOW;
use crate::persistence::{Context, HostState, Output};
use crate::replication::Saved;
use crate::reply::ReplyExt;

impl Node {
    /// Runs an event on the persistence state machine, and carries out its outputs.
    pub(super) fn in_persistence<T>(&mut self, event: impl FnOnce(&mut Context<'_>) -> T) -> T {
        let (host, base) = (self.state_for_persistence(), self.persistence.outputs.len());
        let Node { persistence, config, keyspace, rng, files, .. } = self;
        let file_ids = &mut files.ids;
        let result =
            event(&mut Context { persistence, now: self.now, config, keyspace, rng, file_ids, host });
        // The outputs form a stack, so that a nested event's outputs run before the outer event's remaining
        // ones.
        let count = self.persistence.outputs.len() - base;
        if count > 1 {
            self.persistence.outputs[base..].reverse();
        }
        for _ in 0..count {
            let output = self.persistence.outputs.pop().expect("nested events take only their own outputs");
            self.do_for_persistence(output);
        }
        result
    }

    fn state_for_persistence(&self) -> HostState {
        // In a cluster, `nodes.conf` determines the role.
        let has_master = || match &self.cluster {
            Some(cluster) => !cluster.myself().is_master(),
            None => self.config.replicaof.is_some(),
        };
        let position = || Position { id: self.replication_id(), offset: self.replication_offset() };
        HostState {
            pid: self.process.id,
            starts_as_replica: self.is_loading() && has_master(),
            in_transaction: self.propagation.in_unit(),
            stream: self.replication.stream_db().map(|db| (position(), db)),
            may_have_lost_data: self.replication.sync_counts().refused > 0
                && !self.replication.is_replica()
                && self.now.since(self.process.started) < RESTART_WINDOW,
        }
    }

    fn do_for_persistence(&mut self, output: Output) {
        match output {
            Output::Log(level, text) => self.log(level, text),
            Output::Effect(effect) => self.ask(effect),
            Output::ReplaceFile(file, path, bytes) => self.replace_file(file, &path, bytes),
            Output::ExitRefused(clients) => self.cancel_shutdown(clients),
            Output::FinalSaveFailed => self.unblock_after_final_save(),
            Output::Unblock(result) => self.unblock_node(result),
            Output::FlushallSaveEnded(file) => {
                self.mark_durable(Change(Record::Flushall, file.0));
                if self.persistence.pending_flushall().is_none() {
                    self.unblock_after_flushall();
                }
            }
            Output::Durable(position) => self.mark_durable(Change(Record::AppendOnly, position)),

            // Redis does not fork for a save that blocks it.
            Output::SnapshotBegun => self.stats.snapshots += u64::from(self.persistence.foreground.is_none()),
            Output::SnapshotPiece(bytes) => self.in_replication(|context| context.snapshot_piece(bytes)),
            Output::SnapshotComplete => self.in_replication(|context| context.snapshot_complete()),
            Output::SnapshotCancelled => self.in_replication(|context| context.snapshot_cancelled()),
            Output::SyncFileDone if self.is_blocked() => self.defer(Event::SyncFileDone),
            Output::SyncFileDone => self.in_replication(|context| context.start_stream()),

            Output::DataReplaced => {
                self.expiry.clear_own();
                self.data_replaced(&Vec::from_iter(0..self.keyspace.databases()));
            }
            Output::CommandSkipped => self.stats.unexpected_errors += 1,
            Output::ResumeHistory { position, db, as_replica } => {
                self.in_replication(|context| context.take_over_history(Saved { position, db }, as_replica));
            }
            Output::Replicate(db, command) => self.replication.append(db, command.as_args()),
            Output::Started => {
                self.in_cluster(|context| context.claim_loaded_slots());
                self.notice("Ready to accept connections");
                if let Some(master) = self.config.replicaof.clone() {
                    self.in_replication(|context| context.start_as_replica(master));
                }
                self.in_cluster(|context| context.follow_master());
            }
            Output::ReadyToExit => self.exit(),
        }
    }

    /// Starts the snapshot that is due, if any. Saves come first, then replicas, then automatic rewrites.
    pub(super) fn persistence_cron(&mut self) {
        if self.in_persistence(|context| context.cron()) {
            self.in_replication(|context| context.start_due_snapshot());
            self.in_persistence(|context| context.check_rewrite_size());
        }
    }

    /// Saves the RDB file, if there are save points, right after a `FLUSHALL` was run and propagated. From
    /// here on, new output is held until the file is durable.
    #[cold]
    pub(super) fn save_at_flushall(&mut self) {
        self.in_persistence(|context| context.save_emptied());
    }

    /// Can the snapshot in progress take a step now?
    pub(super) fn job_is_ready(&self) -> bool {
        self.persistence.job_is_ready(self.now, &self.config, || self.replication.has_room_for_piece())
    }

    /// Takes one step of the snapshot in progress, if possible.
    pub(super) fn advance_job(&mut self) {
        if self.job_is_ready() {
            let has_replicas = self.replication.needs_snapshot();
            self.in_persistence(|context| context.advance_job(has_replicas));
        }
    }

    /// Are files being loaded? Most commands are rejected meanwhile.
    pub fn is_loading(&self) -> bool {
        self.persistence.is_loading()
    }

    /// Has the load in progress found data, and is it still reading? At startup, a driver should accept no
    /// clients until this is true or loading is complete. Otherwise an empty node would answer `-LOADING`.
    pub fn is_reading_data(&self) -> bool {
        self.persistence.is_reading_data()
    }

    /// Whether `INFO` reports our master's snapshot as loading. By default Redis first receives it into a
    /// file, and a sentinel can promote the replica meanwhile. With `key-load-delay` it is the load that
    /// takes the time, not the transfer.
    pub(super) fn reports_sync_load(&self) -> bool {
        let is_diskless = self.config.repl_diskless_load.applies_to(&self.keyspace);
        self.replication.is_receiving() && (is_diskless || self.config.key_load_delay != 0)
    }

    /// Redis's `async_loading`: with `repl-diskless-load swapdb`, the old data is served while a newer
    /// snapshot of the same history loads. Some commands are rejected meanwhile.
    pub(super) fn is_async_loading(&self) -> bool {
        self.config.repl_diskless_load == DisklessLoad::SwapDb && self.replication.is_receiving_newer()
    }

    /// From now on, the append-only file is written only when the driver calls `flush_files`. By calling that
    /// after all available input, a driver gets one write and one `fsync` for the whole batch. By default the
    /// file is written after each event.
    pub fn defer_files(&mut self) {
        self.files.deferred = true;
    }

    /// Names the files in `appenddirname`, so that they are kept if the manifest is lost. Call it before the
    /// first `file_event`.
    pub fn set_aof_files(&mut self, names: Vec<String>) {
        self.persistence.aof_files = names;
    }

    /// Does `flush_files` have work to do?
    pub fn wants_flush(&self) -> bool {
        self.persistence.aof.wants_flush()
    }

    /// Does a flush include an fsync? If so, it is expensive and worth batching.
    pub fn flush_waits_for_disk(&self) -> bool {
        self.config.appendfsync == Fsync::Always
    }

    /// Starts writing the buffered commands to the append-only file.
    pub fn flush_files(&mut self, now: Millis) {
        self.now = now;
        if self.persistence.aof.is_recording() {
            self.in_persistence(|context| context.pump_aof());
        }
    }
}

/// `SAVE`
pub(super) fn save(node: &mut Node, conn: &mut Conn, _: Args<'_>) {
    match node.in_persistence(|context| context.save()) {
        Ok(()) => node.block_node(conn),
        Err(error) => conn.encoder().error(&error),
    }
}

/// `BGSAVE [SCHEDULE]`
pub(super) fn bgsave(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let schedule = args.is(1, "schedule");
    if args.len() > 2 || (args.len() == 2 && !schedule) {
        return conn.encoder().error("ERR syntax error");
    }
    conn.encoder().status(node.in_persistence(|context| context.bgsave(schedule)));
}

/// `BGREWRITEAOF`
pub(super) fn bgrewriteaof(node: &mut Node, conn: &mut Conn, _: Args<'_>) {
    conn.encoder().status(node.in_persistence(|context| context.bgrewriteaof()));
}

/// `LASTSAVE`
pub(super) fn lastsave(node: &mut Node, conn: &mut Conn, _: Args<'_>) {
    conn.encoder().integer(node.persistence.last_save.as_secs() as i64);
}
