//! What outlives the process: RDB files, the append-only file, and snapshots in general.
//!
//! - `job`: the one snapshot that may be in progress, and for whom it is made: replicas, a file, or the base
//!   of an append-only file. Several things that want one take turns.
//! - `rdb_file`: `SAVE`, `BGSAVE`, save points, shutting down.
//! - `reload`: `DEBUG RELOAD`.
//! - `loading`, `replay`: files at the start, in pieces, while clients hear `-LOADING`.
//! - `manifest`, `aof`: the append-only file in Redis 7's layout; `feed`, `outcome`: what is written to it, replies that wait for
//!   the disk, and what happens if it refuses.
//!
//! No file is touched here. [`FileEffect`](crate::effect::FileEffect) says what the driver is to do, in order, and
//! [`Node::file_event`] hears what became of it.
//!
//! # Differences from Redis
//!
//! - Nothing forks. A snapshot is written in small steps between commands (see [`keyspace::Snapshot`]).
//! - `SAVE` does not stop the server: it is a `BGSAVE` whose client waits for the end. What is asked for meanwhile is answered
//!   as if it were over, and begins afterwards.
//! - One thread does all that takes a disk's time, in order: snapshots, and every `fsync`. What clients wait for is
//!   small, and written at once (`FileEffect::Record`), also while that thread is at work.
//! - Redis with `everysec` puts a write off while an `fsync` runs, for up to two seconds, and answers clients before
//!   it. Here an answer never leaves before `write(2)`: see `feed`.

mod aof;
mod commands;
mod feed;
mod info;
mod job;
mod loading;
mod manifest;
mod outcome;
mod rdb_file;
mod reload;
mod replay;

use std::collections::BTreeSet;

use bytes::Bytes;
use core_types::Millis;

use crate::config::DisklessLoad;
use crate::effect::{ConnId, FileEffect, FileEvent, FileId};
use crate::node::Node;

pub(crate) use aof::Aof;
pub(crate) use commands::{bgrewriteaof, bgsave, lastsave, save, shutdown};
pub(crate) use job::Job;
pub(crate) use loading::Loading;

/// Everything about files and snapshots.
#[derive(Default)]
pub(crate) struct Persistence {
    /// What has to be known before the first file is loaded is not known yet; clients must wait.
    pub(crate) before_load: bool,
    /// Files are being loaded; clients must wait.
    pub(crate) loading: Option<Box<Loading>>,
    /// The snapshot in progress.
    pub(crate) job: Option<Box<Job>>,
    pub(crate) aof: Aof,
    /// Changes to the data set since the start.
    pub(crate) changes: u64,
    /// `BGSAVE SCHEDULE` waits for the snapshot in progress.
    save_scheduled: bool,
    /// Clients whose `SAVE` waits for the end of the snapshot in progress, and for the end of the one after it.
    savers: Vec<ConnId>,
    next_savers: Vec<ConnId>,
    /// The process is to end when its last file is safe.
    exiting: Option<Exit>,
    /// When a file was last saved, in the operator's sense: at the start there is nothing to save.
    last_save: Millis,
    /// When a save was last tried, and how that ended.
    last_try: Millis,
    last_failed: bool,
    last_duration: Option<Millis>,
    saves: u64,
    /// A `FLUSHALL` has run: at the end of the event, when it has its place in the stream, an empty file is written.
    pub(crate) emptied_now: bool,
    /// The file that a `FLUSHALL` is writing, and `changes` at that moment.
    emptied: Option<(FileId, u64)>,
    /// Keys of the RDB file that was loaded last, and those it had whose time was up.
    last_load: (u64, u64),
    /// Microseconds that loading is still to take (`key-load-delay`).
    delayed: u64,
    /// `changes` when the last file was begun, and at the begin of the one in progress.
    dirty_at_save: u64,
    next_file: u64,
    /// Files that are written beside the one whose place they take.
    beside: BTreeSet<FileId>,
    /// The driver says when the append-only file is to go on, by `Node::flush_files`.
    deferred: bool,
}

/// On the way out.
struct Exit {
    /// Who asked for it.
    clients: Vec<ConnId>,
    /// Errors do not hold it up.
    force: bool,
}

impl Persistence {
    pub(crate) fn new(now: Millis) -> Persistence {
        Persistence { last_save: now, ..Persistence::default() }
    }

    pub(crate) fn is_loading(&self) -> bool {
        self.loading.is_some() || self.before_load
    }

    /// Nothing new is begun: the process is on its way out.
    pub(crate) fn is_exiting(&self) -> bool {
        self.exiting.is_some()
    }

    /// A file of the data set is being read or written.
    pub(crate) fn is_at_work(&self) -> bool {
        self.is_loading() || self.is_exiting() || self.job.is_some() || self.aof.on
    }

    /// The snapshot in progress is for this file.
    fn writes(&self, purpose: job::Purpose) -> bool {
        self.job.as_ref().is_some_and(|job| job.purpose() == Some(purpose))
    }

    pub(crate) fn new_file(&mut self) -> FileId {
        self.next_file += 1;
        FileId(self.next_file)
    }
}

impl Node {
    /// Files of an earlier run are being loaded; most commands are refused meanwhile.
    pub fn is_loading(&self) -> bool {
        self.persistence.is_loading()
    }

    /// What Redis calls `async_loading`: the old data are served while a later state of them arrives, because
    /// `repl-diskless-load` is `swapdb`. Some commands have to wait for the end of that.
    pub(crate) fn is_loading_beside(&self) -> bool {
        self.config.repl_diskless_load == DisklessLoad::SwapDb && self.replication.is_receiving_newer()
    }

    /// What became of a `FileEffect`.
    pub fn file_event(&mut self, now: Millis, file: FileId, event: FileEvent<'_>) {
        self.now = now;
        let ends = matches!(event, FileEvent::Failed(_) | FileEvent::Committed);
        // What a failure has left is of no use.
        if ends && self.persistence.beside.remove(&file) && event != FileEvent::Committed {
            self.file(FileEffect::Discard { file });
        }
        if self.persistence.loading.as_ref().is_some_and(|loading| loading.file() == Some(file)) {
            self.loading_event(event);
        } else if self.persistence.loading.as_ref().is_some_and(|loading| loading.saving() == Some(file)) {
            self.reload_saved(&event);
        } else if self.persistence.job.as_ref().is_some_and(|job| job.file() == Some(file)) {
            self.job_event(event);
        } else if !self.cluster_file_event(file, &event)
            && !self.emptied_event(file, &event)
            && !self.rewrite_event(file, &event)
            && !self.users_file_event(file, &event)
        {
            self.aof_event(file, event);
        }
        self.go_on_loading();
        self.resume_clients();
        self.end_event();
    }

    pub(crate) fn file(&mut self, effect: FileEffect) {
        self.ask(crate::effect::Effect::File(effect));
    }

    /// Writes a small file beside the one that has this path, and then lets it take its place: that file is replaced at once or
    /// not at all. Nothing is left of one that could not be written.
    pub(crate) fn write_whole(&mut self, file: FileId, path: &str, bytes: Bytes) {
        self.persistence.beside.insert(file);
        self.file(FileEffect::Create { file, name: temporary_name(path) });
        self.file(FileEffect::Append { file, bytes, sync: false });
        self.file(FileEffect::Commit { file, to: Some(path.to_string()) });
    }

    /// Ten times a second.
    pub(crate) fn persistence_cron(&mut self) {
        if self.persistence.is_loading() || self.persistence.is_exiting() {
            return;
        }
        self.aof_cron();
        if self.persistence.job.is_some() {
            return;
        }
        if !self.persistence.next_savers.is_empty() {
            self.begin_save();
            self.persistence.savers = std::mem::take(&mut self.persistence.next_savers);
        } else if std::mem::take(&mut self.persistence.save_scheduled) {
            self.begin_save();
        } else if self.persistence.aof.rewrite_scheduled && self.persistence.aof.may_rewrite() {
            self.begin_rewrite();
        } else {
            self.check_save_points();
            self.in_replication(|context| context.start_due_snapshot());
            self.check_rewrite_size();
        }
    }
}

/// The name of a temporary file in the same folder as `path`, which may be a path of Windows.
fn temporary_name(path: &str) -> String {
    let (folder, name) = path.rfind(['/', '\\']).map_or(("./", path), |index| path.split_at(index + 1));
    format!("{folder}temp-{name}")
}

#[cfg(test)]
mod tests {
    use super::temporary_name;

    #[test]
    fn a_temporary_file_is_in_the_folder_of_its_target() {
        assert_eq!(temporary_name("nodes.conf"), "./temp-nodes.conf");
        assert_eq!(temporary_name("/etc/redis/users.acl"), "/etc/redis/temp-users.acl");
        assert_eq!(temporary_name(r"C:\redis\sentinel.conf"), r"C:\redis\temp-sentinel.conf");
    }
}
