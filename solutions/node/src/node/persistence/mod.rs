//! What outlives the process: RDB files, the append-only file, and snapshots in general.
//!
//! - `job`: the one snapshot that may be in progress, and for whom it is made: replicas, a file, or the base
//!   of an append-only file. Several things that want one take turns.
//! - `rdb_file`: `SAVE`, `BGSAVE`, save points, shutting down.
//! - `reload`: `DEBUG RELOAD`.
//! - `loading`, `replay`: files at the start, in pieces, while clients hear `-LOADING`.
//! - `manifest`, `aof`: the append-only file in Redis 7's layout; `feed`, `outcome`: what is written to it,
//!   replies that wait for the disk, and what happens if it refuses.
//!
//! No file is touched here. [`FileEffect`](crate::effect::FileEffect) says what the driver is to do, in
//! order, and [`Node::file_event`] hears what became of it.
//!
//! # Differences from Redis
//!
//! - Nothing forks. A snapshot is written in small steps between commands (see [`keyspace::Snapshot`]).
//! - `SAVE` does not block the server. It is a `BGSAVE` whose client waits for the end. A save or rewrite
//!   that is requested meanwhile is answered as if `SAVE` had finished, and starts afterwards.
//! - One thread does all slow disk work in order: snapshots and every `fsync`. The small writes that clients
//!   wait for are done immediately (`FileEffect::Record`), even while that thread is busy.
//! - With `everysec`, Redis delays a write for up to two seconds during an `fsync`, and replies before it.
//!   Here a reply is never sent before `write(2)`: see `feed`.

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

/// The state of snapshots, the append-only file and loading.
#[derive(Default)]
pub(crate) struct Persistence {
    /// Loading has not started because `nodes.conf` is read first. Clients must wait.
    pub(crate) before_load: bool,
    /// Files are being loaded; clients must wait.
    pub(crate) loading: Option<Box<Loading>>,
    /// The snapshot in progress.
    pub(crate) job: Option<Box<Job>>,
    pub(crate) aof: Aof,
    /// The number of changes to the data set since the start.
    pub(crate) changes: u64,
    /// `BGSAVE SCHEDULE` waits for the snapshot in progress.
    save_scheduled: bool,
    /// Clients whose `SAVE` waits for the current snapshot, and those that wait for the next one.
    savers: Vec<ConnId>,
    next_savers: Vec<ConnId>,
    /// The process exits when its final file is durable.
    exiting: Option<Exit>,
    /// The time of the last successful save, or of the start.
    last_save: Millis,
    /// When a save was last attempted, and whether it failed.
    last_try: Millis,
    last_failed: bool,
    last_duration: Option<Millis>,
    saves: u64,
    /// `FLUSHALL` has run. An empty RDB file is written at the end of the event, after it is propagated.
    pub(crate) emptied_now: bool,
    /// The file that `FLUSHALL` is writing, and `changes` at that moment.
    emptied: Option<(FileId, u64)>,
    /// The numbers of keys loaded and of keys expired in the last RDB load.
    last_load: (u64, u64),
    /// The microseconds of `key-load-delay` that have not been spent yet.
    delayed: u64,
    /// The value of `changes` when the last successful save began.
    dirty_at_save: u64,
    next_file: u64,
    /// Files that are written beside the one whose place they take.
    beside: BTreeSet<FileId>,
    /// The driver decides when to flush the append-only file.
    deferred: bool,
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

    /// Is the process about to exit? No new work is started then.
    pub(crate) fn is_exiting(&self) -> bool {
        self.exiting.is_some()
    }

    /// Is any file of the data set in use?
    pub(crate) fn is_active(&self) -> bool {
        self.is_loading() || self.is_exiting() || self.job.is_some() || self.aof.on
    }

    /// Is the snapshot in progress for this kind of file?
    fn writes(&self, purpose: job::Purpose) -> bool {
        self.job.as_ref().is_some_and(|job| job.purpose() == Some(purpose))
    }

    pub(crate) fn new_file(&mut self) -> FileId {
        self.next_file += 1;
        FileId(self.next_file)
    }
}

impl Node {
    /// Are files being loaded? Most commands are rejected meanwhile.
    pub fn is_loading(&self) -> bool {
        self.persistence.is_loading()
    }

    /// Redis's `async_loading`: with `repl-diskless-load swapdb`, the old data is served while a newer
    /// snapshot of the same history loads. Some commands are rejected meanwhile.
    pub(crate) fn is_async_loading(&self) -> bool {
        self.config.repl_diskless_load == DisklessLoad::SwapDb && self.replication.is_receiving_newer()
    }

    /// Reports the result of a `FileEffect`.
    pub fn file_event(&mut self, now: Millis, file: FileId, event: FileEvent<'_>) {
        self.now = now;
        let ends = matches!(event, FileEvent::Failed(_) | FileEvent::Committed);
        // Delete the temporary file after a failure.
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
        self.continue_loading();
        self.resume_clients();
        self.end_event();
    }

    pub(crate) fn file(&mut self, effect: FileEffect) {
        self.ask(crate::effect::Effect::File(effect));
    }

    /// Replaces a small file atomically, by writing a temporary file and renaming it. The temporary file is
    /// deleted on failure.
    pub(crate) fn replace_file(&mut self, file: FileId, path: &str, bytes: Bytes) {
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

/// The path of a temporary file in the same directory as `path`, which may be a Windows path.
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
