//! Saving `dump.rdb`: on request, at save points and at shutdown.
//!
//! `FLUSHALL` has [its own save](super::flushall).

use core_types::Millis;
use keyspace::ErrorReply;

use super::machine::{Context, Output};
use super::snapshot_job::{Purpose, SnapshotJob};
use super::{Exit, ForegroundSave, Persistence};
use crate::config::Config;
use crate::effect::ConnId;

/// How long save points are suspended after a failed save (`CONFIG_BGSAVE_RETRY_DELAY`).
const RETRY: Millis = Millis(5000);

impl Persistence {
    /// The number of changes since the last save.
    pub(super) fn unsaved_changes(&self) -> u64 {
        self.changes.saturating_sub(self.dirty_at_save)
    }

    /// The error reply for writes on a master, if they are refused because of a disk failure.
    pub(crate) fn write_error(&self, config: &Config) -> Option<ErrorReply> {
        if config.stop_writes_on_bgsave_error && self.last_failed && !config.save.is_empty() {
            return Some(MISCONF.into());
        }
        let why = &self.aof.failure.as_ref()?.why;
        Some(format!("MISCONF Errors writing to the AOF file: {why}").into())
    }
}

impl Context<'_> {
    pub(super) fn begin_save(&mut self) {
        let pid = self.host.pid;
        self.persistence.last_try = self.now;
        self.notice(format!("Background saving started by pid {pid}"));
        self.begin_save_job();
    }

    fn begin_save_job(&mut self) {
        self.begin_file_job(format!("temp-{}.rdb", self.host.pid), Purpose::Save);
    }

    /// Redis's line names the C function that has failed. For a full disk, that is `rdbSaveRio`.
    pub(super) fn log_save_error(&mut self, purpose: Purpose, why: &str) {
        let name = self.snapshot_path(purpose);
        self.warn_about(&name, format!("Write error saving DB on disk(rdbSaveRio): {why}"));
    }

    /// Handles the success or failure of a save.
    pub(super) fn save_ended(&mut self, job: Option<&SnapshotJob>, outcome: Result<(), ()>) {
        if let Some(save) = self.persistence.foreground.take() {
            return self.foreground_save_ended(save, outcome);
        }
        // A failed final save is reported to the `SHUTDOWN` client, and does not block later writes.
        if self.persistence.exiting.is_none() {
            self.persistence.last_failed = outcome.is_err();
        }
        if let (Some(job), Ok(())) = (job, outcome) {
            self.persistence.last_duration = Some(self.now.since(job.started));
            self.persistence.saves += 1;
            self.record_save(job.dirty);
            self.notice("Background saving terminated with success");
        } else {
            self.warn("Background saving error");
        }
        if self.persistence.exiting.is_some() {
            self.exit_after(outcome);
        }
    }

    /// Records that the RDB file now holds the first `changes` changes to the data set.
    pub(super) fn record_save(&mut self, changes: u64) {
        self.persistence.dirty_at_save = changes;
        self.persistence.last_save = self.now;
        self.persistence.last_failed = false;
        self.notice("DB saved on disk");
    }

    pub(super) fn check_save_points(&mut self) {
        let changes = self.persistence.unsaved_changes();
        let age = self.now.since(self.persistence.last_save).as_secs();
        let rested = !self.persistence.last_failed || self.now.since(self.persistence.last_try) > RETRY;
        let due = self.config.save.iter().find(|(seconds, least)| changes >= *least && age > *seconds);
        if let (Some(&(seconds, least)), true) = (due, rested && changes > 0) {
            self.notice(format!("{least} changes in {seconds} seconds. Saving..."));
            self.begin_save();
        }
    }

    /// Starts a save that blocks the node. No other snapshot may be in progress.
    pub(super) fn begin_foreground_save(&mut self, save: ForegroundSave) {
        self.persistence.foreground = Some(save);
        self.begin_save_job();
    }

    fn foreground_save_ended(&mut self, save: ForegroundSave, outcome: Result<(), ()>) {
        // As in Redis, only a failed background save makes the node refuse writes.
        if outcome.is_err() {
            return self.emit(Output::Unblock(Err("ERR")));
        }

        self.record_save(self.persistence.changes);
        if let ForegroundSave::Reload { merge } = save {
            self.reload_saved_file(merge);
        } else {
            self.persistence.saves += 1;
            self.emit(Output::Unblock(Ok(())));
        }
    }

    /// May the process exit without `FORCE`? Not before the first AOF base is complete, because until then no
    /// file holds the whole data set.
    pub(crate) fn may_exit(&mut self) -> bool {
        let is_incomplete = self.writes_first_aof();
        if is_incomplete {
            self.warn("Writing initial AOF, can't exit.");
        }
        !is_incomplete
    }

    /// The first step of a shutdown: stops loading and any snapshot. False if the shutdown is refused.
    pub(crate) fn prepare_exit(&mut self, force: bool, clients: &[ConnId]) -> bool {
        if !force && !self.may_exit() {
            self.refuse_exit(clients.to_vec());
            return false;
        }
        if self.writes_first_aof() {
            self.warn("Writing initial AOF. Exit anyway.");
        }
        (self.persistence.exiting, self.persistence.loading) = (None, None);
        if self.persistence.job.is_some() {
            self.warn("There is a child saving an .rdb. Killing it!");
            self.abandon_job();
        }
        true
    }

    /// The second step: writes the final files. `save` defaults to whether there are save points.
    pub(crate) fn begin_exit(&mut self, save: Option<bool>, force: bool, clients: Vec<ConnId>) {
        self.persistence.exiting = Some(Exit { clients, force });
        if self.persistence.aof.on {
            self.notice("Calling fsync() on the AOF file.");
        }
        if save.unwrap_or(!self.config.save.is_empty()) {
            self.notice("Saving the final RDB snapshot before exiting.");
            // The AOF stays open, because it must go on recording if the save fails.
            self.pump_aof();
            self.begin_save_job();
            self.step_job();
        } else {
            self.exit_after(Ok(()));
        }
    }

    /// Deletes any partial snapshot, because the process is about to exit without waiting for it.
    pub(crate) fn discard_snapshots(&mut self) {
        self.persistence.exiting = None;
        self.persistence.foreground = None;
        self.cancel_job();
        self.discard_replica_rdb();
    }

    fn refuse_exit(&mut self, clients: Vec<ConnId>) {
        self.warn("Errors trying to shut down the server. Check the logs for more information.");
        self.emit(Output::ExitRefused(clients));
    }

    /// Exits after the final save, or cancels the shutdown if the save failed.
    fn exit_after(&mut self, saved: Result<(), ()>) {
        let Some(exit) = self.persistence.exiting.take() else { return };
        if saved.is_err() && !exit.force {
            self.warn("Error trying to save the DB, can't exit.");
            self.emit(Output::FinalSaveFailed);
            return self.refuse_exit(exit.clients);
        }
        self.persistence.exiting = Some(exit);
        self.close_aof();
        self.discard_replica_rdb();
        self.emit(Output::ReadyToExit);
    }
}

const MISCONF: &str = "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to \
disk. Commands that may modify the data set are disabled, because this instance is configured to report errors \
during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs for \
details about the RDB error.";
