//! The append-only file: its parts, and when they are replaced.
//!
//! It is a base, which is a snapshot, and increments, which are the commands since. A rewrite begins a new
//! increment and at the same moment a snapshot; when the snapshot is on the disk, a new manifest puts the
//! two in place of everything before. Until then the old manifest, with the new increment at its end, is as
//! good: at no moment would a crash find nothing to load.
//!
//! Parts that are replaced stay in the manifest as history until they are deleted, so that a crash leaves none behind.
//!
//! When the file begins anew (`CONFIG SET appendonly yes`, or a replica that got another data set), the old
//! parts are no part of it. Then the new increment stands in no manifest until its base is ready.

use std::collections::VecDeque;

use bytes::BytesMut;
use core_types::Millis;
use keyspace::Snapshot;

use super::feed::{Piece, time_line};
use super::job::Purpose;
use super::manifest::{Manifest, Part};
use super::outcome::Trouble;
use crate::config::Config;
use crate::effect::{FileEffect, FileId};
use crate::node::Node;

/// After a failure it is tried again so often.
const RETRY: Millis = Millis(5000);

/// After so many failed rewrites in a row the next one waits a minute, then two, four and more, up to an hour: each leaves
/// an increment behind (`aofRewriteLimited` in Redis's `aof.c`).
const FAILURES: u32 = 3;
const FIRST_WAIT: Millis = Millis::from_secs(60);
const LONGEST_WAIT: Millis = Millis::from_secs(3600);

#[derive(Default)]
pub(crate) struct Aof {
    pub(super) on: bool,
    /// Its base is not ready: what is written now would not be found after a crash.
    pub(super) starting: bool,
    pub(super) manifest: Manifest,
    /// The increment that is written.
    pub(super) file: Option<FileId>,
    pub(super) increment: Option<Part>,
    /// Something was written to it, or found in it.
    pub(super) is_there: bool,
    /// The database that the increment has selected at its end, and where the buffer begins.
    pub(super) selected: Option<usize>,
    pub(super) selected_before: Option<usize>,
    /// Commands that are not on their way yet.
    pub(super) buffer: BytesMut,
    /// How many bytes were ever appended, how many of those the system has, and how many are on the disk.
    pub(super) position: u64,
    pub(super) written: u64,
    pub(super) synced: u64,
    /// The piece that is on its way.
    pub(super) in_flight: Option<Piece>,
    /// Writes up to this position are on their way to the disk.
    pub(super) syncing: Option<u64>,
    pub(super) last_sync: Millis,
    /// Increments that are being closed.
    pub(super) closing: Vec<Closing>,
    /// The manifest that is being written.
    pub(super) writing: Option<FileId>,
    /// The base that is being written.
    new_base: Option<Part>,
    pub(super) rewrite_scheduled: bool,
    /// How many rewrites have failed since the last that did not.
    pub(super) failures: u32,
    /// How many rewrites have not failed, and how long the last of them took.
    pub(super) rewrites: u64,
    pub(super) last_duration: Option<Millis>,
    /// How long rewrites wait after too many failures, and until when.
    wait: Millis,
    wait_until: Option<Millis>,
    /// The second that was last told in the file.
    pub(super) time_written: u64,
    /// `DEBUG AOF-FLUSH-SLEEP`: all clients wait so long before each write.
    pub(crate) flush_sleep: Millis,
    pub(super) base_size: u64,
    pub(super) increment_size: u64,
    /// The position at which the present increment begins.
    increment_begins: u64,
    /// The size right after the last rewrite, or at the start.
    pub(super) size_at_rewrite: u64,
    pub(super) trouble: Option<Trouble>,
    tried_at: Millis,
}

/// An increment that is being closed.
pub(super) struct Closing {
    pub(super) file: FileId,
    /// The position at which it ends.
    pub(super) end: u64,
    /// Pieces of it that are still to be written.
    pub(super) pieces: VecDeque<Piece>,
}

impl Aof {
    /// Commands are written to it.
    pub(crate) fn is_recording(&self) -> bool {
        self.file.is_some()
    }

    /// Commands in the file survive a crash.
    pub(super) fn is_promised(&self) -> bool {
        self.on && !self.starting && self.file.is_some() && self.trouble.is_none()
    }

    /// A new base can be begun: what the disk has refused belongs before it.
    pub(super) fn may_rewrite(&self) -> bool {
        self.trouble.is_none() || self.starting
    }

    /// The end of what was written, if clients may count on finding it after a crash.
    pub(crate) fn promised(&self) -> Option<u64> {
        self.is_promised().then_some(self.position)
    }

    /// A manifest is on its way to the disk.
    pub(super) fn names_are_written(&self) -> bool {
        self.writing.is_some()
    }

    pub(super) fn size(&self) -> u64 {
        self.base_size + self.increment_size
    }
}

impl Node {
    pub(super) fn aof_path(&self, name: &str) -> String {
        format!("{}/{name}", self.config.appenddirname)
    }

    pub(super) fn manifest_path(&self) -> String {
        self.aof_path(&format!("{}.manifest", self.config.appendfilename))
    }

    pub(super) fn new_base_path(&self) -> String {
        self.aof_path(self.persistence.aof.new_base.as_ref().map_or("", |part| &part.name))
    }

    fn next_base(&self) -> Part {
        let Config { appendfilename, aof_use_rdb_preamble, .. } = &self.config;
        self.persistence.aof.manifest.next_base(appendfilename, *aof_use_rdb_preamble)
    }

    /// Begins a base of the data as they are now.
    pub(super) fn base_snapshot(&mut self) -> Snapshot {
        if self.config.aof_use_rdb_preamble {
            let aux = self.aux(true);
            return Snapshot::begin(&mut self.keyspace, &aux);
        }
        let header = if self.config.aof_timestamp_enabled { time_line(self.now) } else { String::new() };
        Snapshot::begin_commands(&mut self.keyspace, header.into())
    }

    /// The parts have been loaded, or there were none: from here on commands are recorded. `old_style`: what was loaded is
    /// the one file of Redis 6 or older.
    pub(super) fn open_aof_after_load(&mut self, manifest: Manifest, sizes: (u64, u64), old_style: bool) {
        let aof = &mut self.persistence.aof;
        aof.on = true;
        aof.manifest = manifest;
        (aof.base_size, aof.increment_size) = sizes;
        aof.last_sync = self.now;
        if old_style {
            self.adopt_old_style();
        }
        let mut changed = false;
        if self.persistence.aof.manifest.base.is_none() && self.persistence.aof.manifest.increments.is_empty()
        {
            changed = true;
            self.write_first_base();
        }
        let aof = &mut self.persistence.aof;
        match aof.manifest.increments.last().cloned() {
            Some(last) => {
                let file = self.persistence.new_file();
                self.persistence.aof.file = Some(file);
                self.persistence.aof.is_there = true;
                self.notice(format!("Opening AOF incr file {} on server start", last.name));
                let name = self.aof_path(&last.name);
                self.persistence.aof.increment = Some(last);
                self.file(FileEffect::Open { file, name });
            }
            None => {
                changed = true;
                let name = self.begin_increment();
                self.notice(format!("Creating AOF incr file {name} on server start"));
                self.adopt_increment();
            }
        }
        if changed {
            self.write_manifest();
        }
        self.remove_history();
        self.persistence.aof.size_at_rewrite = self.persistence.aof.size();
    }

    /// The one file of Redis 6 or older becomes the base, in the order that Redis keeps: first a manifest that names it,
    /// then its move into the folder. After a crash between the two it is looked for in its old place.
    fn adopt_old_style(&mut self) {
        let name = self.config.appendfilename.clone();
        let manifest = &mut self.persistence.aof.manifest;
        manifest.last_base = 1;
        manifest.base = Some(Part { name: name.clone(), number: 1 });
        let text = manifest.to_text();
        let file = self.persistence.new_file();
        self.write_whole(file, &self.manifest_path(), text.into());
        let file = self.persistence.new_file();
        self.file(FileEffect::Open { file, name: name.clone() });
        self.file(FileEffect::Commit { file, to: Some(self.aof_path(&name)) });
        let folder = &self.config.appenddirname;
        self.notice(format!(
            "Successfully migrated an old-style AOF file ({name}) into the AOF directory ({folder})."
        ));
    }

    /// The append-only file was switched on, and its first base is not complete yet.
    pub(super) fn writes_first_aof(&self) -> bool {
        let Aof { manifest, starting, .. } = &self.persistence.aof;
        let is_written = self.persistence.writes(Purpose::Base);
        let is_first = manifest.base.is_none() && manifest.increments.is_empty();
        self.config.appendonly && (is_first || (*starting && is_written))
    }

    fn write_first_base(&mut self) {
        let part = self.next_base();
        self.notice(format!("Creating AOF base file {} on server start", part.name));
        let mut bytes = Vec::new();
        let mut snapshot = self.base_snapshot();
        while !snapshot.step(&mut self.keyspace, usize::MAX, &mut bytes) {}
        self.persistence.aof.base_size = bytes.len() as u64;
        let path = self.aof_path(&part.name);
        let file = self.persistence.new_file();
        self.write_whole(file, &path, bytes.into());
        let manifest = &mut self.persistence.aof.manifest;
        manifest.last_base = part.number;
        manifest.base = Some(part);
    }

    pub(super) fn write_manifest(&mut self) {
        let file = self.persistence.new_file();
        let aof = &mut self.persistence.aof;
        aof.writing = Some(file);
        if let Some(trouble) = &mut aof.trouble {
            trouble.is_unnamed = false;
        }
        let text = aof.manifest.to_text();
        self.write_whole(file, &self.manifest_path(), text.into());
    }

    /// Deletes the parts that were replaced, once the manifest on the disk calls them history.
    pub(super) fn remove_history(&mut self) {
        let aof = &mut self.persistence.aof;
        let is_old = aof.writing.is_some() || aof.trouble.as_ref().is_some_and(|trouble| trouble.is_unnamed);
        if is_old || self.config.aof_disable_auto_gc || aof.manifest.history.is_empty() {
            return;
        }
        for part in std::mem::take(&mut aof.manifest.history) {
            self.notice(format!("Removing the history file {} in the background", part.name));
            let name = self.aof_path(&part.name);
            self.file(FileEffect::Remove { name });
        }
        self.write_manifest();
    }

    /// Deletes the increment of a file whose first base was never finished: no manifest has it.
    fn remove_orphan(&mut self) {
        let aof = &mut self.persistence.aof;
        let Some(part) = aof.increment.take_if(|part| !aof.manifest.increments.contains(part)) else {
            return;
        };
        aof.manifest.last_increment = part.number - 1;
        self.notice(format!("Removing the temp incr aof file {} in the background", part.name));
        let name = self.aof_path(&part.name);
        self.file(FileEffect::Remove { name });
    }

    /// Commands go to a new increment from here on. It is in no manifest yet.
    fn begin_increment(&mut self) -> String {
        self.close_increment();
        self.remove_orphan();
        let aof = &mut self.persistence.aof;
        let part = aof.manifest.next_increment(&self.config.appendfilename);
        let name = part.name.clone();
        aof.increment = Some(part);
        (aof.selected, aof.selected_before, aof.is_there) = (None, None, false);
        aof.increment_begins = aof.position;
        let file = self.persistence.new_file();
        self.persistence.aof.file = Some(file);
        let path = self.aof_path(&name);
        self.file(FileEffect::Create { file, name: path });
        // A manifest that names it must not be on the disk before it.
        self.write_piece(true);
        name
    }

    /// Writes the rest of the present increment, has it on the disk, and closes it.
    fn close_increment(&mut self) {
        if self.persistence.aof.trouble.as_ref().is_some_and(|trouble| trouble.is_closed) {
            // Perhaps there is room by now.
            self.open_again();
        }
        let aof = &mut self.persistence.aof;
        aof.trouble = None;
        let Some(file) = aof.file.take() else { return };
        let rest = aof.take_piece(false);
        let bytes = rest.bytes.clone();
        let pieces = aof.in_flight.take().into_iter().chain([rest]).collect();
        aof.syncing = None;
        aof.closing.push(Closing { file, end: aof.position, pieces });
        self.file(FileEffect::Append { file, bytes, sync: false });
        self.file(FileEffect::Commit { file, to: None });
    }

    fn adopt_increment(&mut self) {
        let aof = &mut self.persistence.aof;
        aof.manifest.increments.extend(aof.increment.clone());
    }

    /// Begins a rewrite, or the file itself.
    pub(super) fn begin_rewrite(&mut self) {
        // Within a transaction, part of it would be in the base and all of it in the increment.
        if self.persistence.job.is_some() || self.propagation.in_unit() || !self.persistence.aof.may_rewrite()
        {
            self.persistence.aof.rewrite_scheduled = true;
            return;
        }
        self.persistence.aof.rewrite_scheduled = false;
        self.persistence.aof.tried_at = self.now;
        if self.persistence.aof.on {
            let name = self.begin_increment();
            if !self.persistence.aof.starting {
                self.notice(format!("Creating AOF incr file {name} on background rewrite"));
                self.adopt_increment();
                self.write_manifest();
            }
        }
        self.persistence.aof.new_base = Some(self.next_base());
        let pid = self.process.id;
        self.notice(format!("Background append only file rewriting started by pid {pid}"));
        self.begin_file_job(self.aof_path(&format!("temp-rewriteaof-bg-{pid}.aof")), Purpose::Base);
    }

    /// The new base is on the disk under its name: a manifest puts it in the place of what was before.
    pub(super) fn base_is_ready(&mut self, size: u64) {
        let aof = &mut self.persistence.aof;
        let Some(part) = aof.new_base.take() else { return };
        aof.manifest.last_base = part.number;
        let current = aof.increment.clone().filter(|_| aof.file.is_some());
        let mut replaced = std::mem::take(&mut aof.manifest.increments);
        replaced.retain(|part| current.as_ref() != Some(part));
        replaced.extend(aof.manifest.base.replace(part));
        aof.manifest.history.splice(0..0, replaced);
        aof.increment_size = current.as_ref().map_or(0, |_| aof.position - aof.increment_begins);
        aof.manifest.increments.extend(current);
        aof.starting = false;
        (aof.failures, aof.wait, aof.wait_until) = (0, Millis::ZERO, None);
        aof.base_size = size;
        aof.size_at_rewrite = aof.size();
        aof.rewrites += 1;
        aof.last_duration = Some(self.now.since(aof.tried_at));
        self.write_manifest();
        self.notice("Background AOF rewrite finished successfully");
    }

    pub(super) fn rewrite_failed(&mut self) {
        self.persistence.aof.failures += 1;
        self.warn("Background AOF rewrite terminated with error");
    }

    /// `CONFIG SET appendonly` may have changed.
    pub(crate) fn refresh_appendonly(&mut self) {
        match (self.config.appendonly, self.persistence.aof.on) {
            (true, false) => self.start_aof(),
            (false, true) => self.stop_aof(),
            _ => {}
        }
        self.remove_history();
        // A client that waits for the disk may have to wait for less from now on.
        self.release_what_is_safe();
    }

    pub(super) fn start_aof(&mut self) {
        self.persistence.aof.on = true;
        self.persistence.aof.starting = true;
        self.persistence.aof.last_sync = self.now;
        if self.propagation.in_unit() {
            self.warn(
                "AOF was enabled during a transaction. An AOF background was scheduled to start when possible.",
            );
        }
        if self.persistence.writes(Purpose::Base) {
            // What was written since it began is in no file.
            self.warn(
                "AOF was enabled but there is already an AOF rewriting in background. Stopping background AOF and starting \
                 a rewrite now.",
            );
            self.abandon_job();
        }
        self.begin_rewrite();
    }

    pub(super) fn stop_aof(&mut self) {
        self.close_aof();
        if self.persistence.writes(Purpose::Base) {
            self.notice(format!("Killing running AOF rewrite child: {}", self.process.id));
            self.abandon_job();
        }
    }

    pub(super) fn close_aof(&mut self) {
        self.close_increment();
        let aof = &mut self.persistence.aof;
        aof.on = false;
        aof.starting = false;
        aof.rewrite_scheduled = false;
    }

    /// The data set is another one: what is in the file has nothing to do with it.
    pub(crate) fn restart_aof(&mut self) {
        if self.persistence.aof.on {
            self.close_aof();
            self.start_aof();
        }
    }

    pub(super) fn aof_cron(&mut self) {
        self.write_again();
        // Writes of the last second may be due for a sync.
        self.pump_aof();
        let aof = &self.persistence.aof;
        let idle = self.persistence.job.is_none() && !aof.rewrite_scheduled;
        if aof.on && aof.starting && idle && self.now.since(aof.tried_at) > RETRY {
            self.begin_rewrite();
        }
    }

    pub(super) fn check_rewrite_size(&mut self) {
        let aof = &self.persistence.aof;
        let percentage = self.config.auto_aof_rewrite_percentage;
        let waits = aof.starting || aof.rewrite_scheduled || !aof.may_rewrite();
        if !aof.on || waits || percentage == 0 || aof.size() <= self.config.auto_aof_rewrite_min_size {
            return;
        }
        let base = aof.size_at_rewrite.max(1);
        let growth = (aof.size() * 100 / base).saturating_sub(100);
        if growth >= percentage && !self.rewrite_is_limited() {
            self.notice(format!("Starting automatic rewriting of AOF on {growth}% growth"));
            self.begin_rewrite();
        }
    }

    fn rewrite_is_limited(&mut self) -> bool {
        let aof = &mut self.persistence.aof;
        if aof.failures < FAILURES {
            return false;
        }
        if let Some(until) = aof.wait_until {
            let over = self.now >= until;
            aof.wait_until = Some(until).filter(|_| !over);
            return !over;
        }
        aof.wait = Millis(aof.wait.0 * 2).clamp(FIRST_WAIT, LONGEST_WAIT);
        aof.wait_until = Some(self.now + aof.wait);
        let minutes = aof.wait.as_secs() / 60;
        self.warn(format!(
            "Background AOF rewrite has repeatedly failed and triggered the limit, will retry in {minutes} minutes"
        ));
        true
    }
}
