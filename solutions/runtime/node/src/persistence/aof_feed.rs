//! Appending commands to the append-only file, and deciding when they are durable.
//!
//! Commands are collected in a buffer. One write is in flight at a time, and the commands that arrive
//! meanwhile form the next write. With `appendfsync always` this gives group commit: under load, one `fsync`
//! serves all clients whose commands arrived during the previous `fsync`.
//!
//! # Durability
//!
//! The host holds replies and the replication stream until the writes that they depend on are durable.
//! `appendfsync` decides when that is:
//!
//! - `always`: after `fsync`. The write survives a power failure.
//! - `everysec` and `no`: after `write(2)`. The write survives a process crash. With `everysec`, an `fsync`
//!   starts within a second, or as soon as the previous one ends.
//!
//! The second rule matches Redis's `flushAppendOnlyFile`, with one exception. During an `fsync`, Redis delays
//! the write for up to two seconds and still replies. We do not delay the write.

use bytes::{Bytes, BytesMut};
use core_types::{Args, ArgsBuf, Millis, write_command};

use super::aof::Aof;
use super::machine::{Context, Output};
use crate::config::Fsync;
use crate::effect::{Effect, FileEffect};

/// A write to the file that is in flight.
pub(super) struct Piece {
    /// The data, kept so that a failed write can be retried.
    pub(super) bytes: Bytes,
    /// The AOF position at the end of this write.
    pub(super) end: u64,
    /// The write includes an fsync.
    pub(super) sync: bool,
    /// The database that is selected at the start of this write.
    pub(super) db: Option<usize>,
}

/// A timestamp annotation for the file.
pub(super) fn timestamp_line(now: Millis) -> String {
    format!("#TS:{}\r\n", now.as_secs())
}

impl Aof {
    /// Appends an executed write, if the AOF is on. With `now`, it is preceded by a timestamp.
    #[inline]
    pub(crate) fn record(&mut self, db: usize, command: Args<'_>, now: Option<Millis>) {
        if self.is_recording() {
            if let Some(now) = now {
                self.write_time(now);
            }
            self.append(Some(db), command);
        }
    }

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

    /// Appends a timestamp, at most once a second. `redis-check-aof` can truncate the file there.
    fn write_time(&mut self, now: Millis) {
        if self.time_written < now.as_secs() {
            self.time_written = now.as_secs();
            let line = timestamp_line(now);
            self.buffer.extend_from_slice(line.as_bytes());
            self.position += line.len() as u64;
            self.increment_size += line.len() as u64;
        }
    }

    /// Takes the whole buffer as the next write.
    pub(super) fn take_piece(&mut self, sync: bool) -> Piece {
        let db = std::mem::replace(&mut self.selected_before, self.selected);
        let bytes = self.buffer.split().freeze();
        if self.buffer.capacity() == 0 {
            self.buffer = BytesMut::new();
        }
        Piece { bytes, end: self.position, sync, db }
    }

    /// Are there buffered commands that could be written now?
    pub(crate) fn wants_flush(&self) -> bool {
        self.is_recording() && self.may_write() && !self.buffer.is_empty()
    }

    /// The memory of the buffer, in bytes.
    pub(crate) fn memory(&self) -> usize {
        self.buffer.capacity()
    }

    /// May the next write start? Not during another write, while an increment is closing, or after a failure.
    fn may_write(&self) -> bool {
        self.in_flight.is_none() && self.closing.is_empty() && self.failure.is_none()
    }

    /// The position up to which the file is durable under this policy.
    fn durable(&self, policy: Fsync) -> u64 {
        match policy {
            Fsync::Always => self.synced,
            Fsync::EverySec | Fsync::No => self.written,
        }
    }

    /// Records that the file is written up to `position`, and fsynced if `disk` is set.
    pub(super) fn reached(&mut self, position: u64, disk: bool) {
        self.written = self.written.max(position);
        if disk {
            self.synced = self.synced.max(position);
        }
    }
}

impl Context<'_> {
    /// Starts the next write of the append-only file, unless one is in flight, and an fsync if it is due.
    pub(crate) fn pump_aof(&mut self) {
        let is_exiting = self.persistence.is_exiting();
        let aof = &mut self.persistence.aof;
        let Some(file) = aof.file.filter(|_| aof.may_write()) else { return };
        let policy = self.config.appendfsync;
        let behind = aof.synced < aof.position;
        let sync = (policy == Fsync::Always || is_exiting) && behind;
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

    /// Starts writing the whole buffer.
    pub(super) fn write_piece(&mut self, sync: bool) {
        let aof = &mut self.persistence.aof;
        let Some(file) = aof.file else { return };
        let piece = aof.take_piece(sync);
        let bytes = piece.bytes.clone();
        aof.in_flight = Some(piece);
        // A new increment is only loadable once the manifest lists it, so wait for the manifest's write.
        let in_order = sync || aof.is_writing_manifest();
        self.file(match in_order {
            true => FileEffect::Append { file, bytes, sync },
            false => FileEffect::Record { file, bytes },
        });
    }

    /// Reports the durable position, after a write has finished or the policy has changed.
    pub(super) fn report_durable(&mut self) {
        let durable = self.persistence.aof.durable(self.config.appendfsync);
        self.emit(Output::Durable(durable));
    }
}
