//! What is written to the append-only file, and how much of it is safe.
//!
//! Commands gather in a buffer. One piece of it is on its way to the disk at a time; what gathers meanwhile
//! is the next piece. With `appendfsync always` that makes a group commit by itself: under load, one
//! `fsync` serves all clients whose commands came during the one before.
//!
//! # What is safe
//!
//! Replies and the stream to the replicas wait until the writes that they tell of are safe; see [`crate::node::barrier`]. When
//! that is depends on `appendfsync`:
//!
//! - `always`: what is on the disk. It survives the machine.
//! - `everysec` and `no`: what the system has (`write(2)` is done). It survives the process, whatever kills it. With
//!   `everysec` the disk has it a second later at most, or when it gets to it.
//!
//! The second is what Redis does before it sleeps (`flushAppendOnlyFile`), but for one case: while an `fsync` runs,
//! Redis puts the write off for up to two seconds, and answers meanwhile. We write all the same.

use bytes::{Bytes, BytesMut};
use core_types::{Args, ArgsBuf, Millis, write_command};

use super::aof::Aof;
use crate::config::Fsync;
use crate::effect::{Effect, FileEffect};
use crate::node::Node;
use crate::node::barrier::{Change, Record};

/// A piece of the file on its way to the disk.
pub(super) struct Piece {
    /// They are kept until they are written.
    pub(super) bytes: Bytes,
    /// The position of its end.
    pub(super) end: u64,
    /// The disk has it when it is written.
    pub(super) sync: bool,
    /// The database that is selected before it.
    pub(super) db: Option<usize>,
}

/// A line of the file that tells when it was written.
pub(super) fn time_line(now: Millis) -> String {
    format!("#TS:{}\r\n", now.as_secs())
}

impl Aof {
    /// Adds a write that has run, if the file is on. With `now`, the file says what time it is.
    #[inline]
    pub(in crate::node) fn record(&mut self, db: usize, command: Args<'_>, now: Option<Millis>) {
        if self.is_recording() {
            if let Some(now) = now {
                self.write_time(now);
            }
            self.append(Some(db), command);
        }
    }

    /// Adds one command.
    pub(super) fn append(&mut self, db: Option<usize>, command: Args<'_>) {
        let before = self.buffer.len();
        if let Some(db) = db.filter(|_| self.selected != db) {
            self.selected = Some(db);
            let select = ArgsBuf::from_parts(["SELECT", &db.to_string()]);
            write_command(&mut self.buffer, select.as_args().iter());
        }
        write_command(&mut self.buffer, command.iter());
        let grown = (self.buffer.len() - before) as u64;
        self.position += grown;
        self.increment_size += grown;
    }

    /// Writes what time it is, once in a second: `redis-check-aof` can cut the file off there.
    fn write_time(&mut self, now: Millis) {
        if self.time_written < now.as_secs() {
            self.time_written = now.as_secs();
            let line = time_line(now);
            self.buffer.extend_from_slice(line.as_bytes());
            self.position += line.len() as u64;
            self.increment_size += line.len() as u64;
        }
    }

    /// All that has gathered.
    pub(super) fn take_piece(&mut self, sync: bool) -> Piece {
        let db = std::mem::replace(&mut self.selected_before, self.selected);
        let bytes = self.buffer.split().freeze();
        if self.buffer.capacity() == 0 {
            self.buffer = BytesMut::new();
        }
        Piece { bytes, end: self.position, sync, db }
    }

    /// The next piece can go: none is on its way, an increment before this one is complete, and the disk takes what it gets.
    fn may_write(&self) -> bool {
        self.in_flight.is_none() && self.closing.is_empty() && self.trouble.is_none()
    }

    /// Up to where the file is as safe as this policy wants it.
    fn safe(&self, policy: Fsync) -> u64 {
        match policy {
            Fsync::Always => self.synced,
            Fsync::EverySec | Fsync::No => self.written,
        }
    }

    /// The system, or even the disk, has the file up to here.
    pub(super) fn reached(&mut self, position: u64, disk: bool) {
        self.written = self.written.max(position);
        if disk {
            self.synced = self.synced.max(position);
        }
    }
}

impl Node {
    /// From here on the append-only file is written only when the driver calls `flush_files`. A driver that
    /// does so when it has handed on everything that had arrived makes one piece, and one `fsync`, of all of
    /// it. Without this call a piece is made after each event.
    pub fn defer_files(&mut self) {
        self.persistence.deferred = true;
    }

    /// `flush_files` has something to do.
    pub fn wants_flush(&self) -> bool {
        let aof = &self.persistence.aof;
        aof.file.is_some() && aof.may_write() && !aof.buffer.is_empty()
    }

    /// A flush is dear, and serves the better the more it is put off: it waits for the disk.
    pub fn flush_waits_for_disk(&self) -> bool {
        self.config.appendfsync == Fsync::Always
    }

    /// Puts what the append-only file has grown by on its way to the disk.
    pub fn flush_files(&mut self, now: Millis) {
        self.now = now;
        self.pump_aof();
    }

    /// The same after each event, unless the driver does it.
    pub(crate) fn flush_files_by_itself(&mut self) {
        if !self.persistence.deferred {
            self.pump_aof();
        }
    }

    /// Puts the next piece of the append-only file on its way, if none is.
    pub(super) fn pump_aof(&mut self) {
        let aof = &mut self.persistence.aof;
        let Some(file) = aof.file.filter(|_| aof.may_write()) else { return };
        let policy = self.config.appendfsync;
        let behind = aof.synced < aof.position;
        let sync = policy == Fsync::Always && behind;
        if !aof.buffer.is_empty() || sync {
            let pause = aof.flush_sleep;
            if pause > Millis::ZERO && !aof.buffer.is_empty() {
                self.ask(Effect::Stall { time: pause });
            }
            self.write_piece(sync);
        }
        let aof = &mut self.persistence.aof;
        let due = behind && aof.syncing.is_none() && self.now.since(aof.last_sync) >= Millis(1000);
        if policy == Fsync::EverySec && due {
            aof.syncing = Some(aof.position);
            aof.last_sync = self.now;
            self.file(FileEffect::Sync { file });
        }
    }

    /// Puts all that has gathered on its way.
    pub(super) fn write_piece(&mut self, sync: bool) {
        let aof = &mut self.persistence.aof;
        let Some(file) = aof.file else { return };
        let piece = aof.take_piece(sync);
        let bytes = piece.bytes.clone();
        aof.in_flight = Some(piece);
        // A new increment is found by the manifest that names it: until that is there, all waits behind it.
        let in_order = sync || aof.names_are_written();
        self.file(match in_order {
            true => FileEffect::Append { file, bytes, sync },
            false => FileEffect::Record { file, bytes },
        });
    }

    /// More of the file is safe, or less of it has to be.
    pub(super) fn release_what_is_safe(&mut self) {
        let safe = self.persistence.aof.safe(self.config.appendfsync);
        self.mark_safe(Change(Record::AppendOnly, safe));
    }
}
