//! What became of writes to the append-only file, also on a disk that does not take them.
//!
//! A write that fails leaves nothing behind: the driver takes back what the disk has taken of it, so that the file ends with
//! a whole command whenever the process ends. What was to be written is kept, and tried again every second together with all
//! that has come since. Until it is on the disk, clients may not write (`MISCONF`); those whose writes were taken before
//! are answered, as Redis answers them.
//!
//! With `appendfsync always` clients have been promised the disk, so the process ends instead.

use core_types::{ArgsBuf, Millis, write_command};

use super::aof::Aof;
use super::feed::Piece;
use super::job::Purpose;
use crate::config::Fsync;
use crate::effect::{Effect, FileEffect, FileEvent, FileId};
use crate::node::Node;

/// What has failed is tried again so often (`serverCron` in Redis's `server.c`).
const AGAIN: Millis = Millis(1000);

/// The disk has refused something that is still to be written.
#[derive(Default)]
pub(super) struct Trouble {
    /// The system's reason.
    pub(super) why: String,
    /// The increment was closed by the failure.
    pub(super) is_closed: bool,
    /// The manifest on the disk is an old one.
    pub(super) is_unnamed: bool,
    tried_at: Millis,
}

impl Aof {
    /// Puts what was not written before what has come since.
    fn put_back(&mut self, pieces: impl IntoIterator<Item = Piece>) {
        let mut pieces = pieces.into_iter().filter(|piece| !piece.bytes.is_empty()).peekable();
        let Some(first) = pieces.peek() else { return };
        self.selected_before = first.db;
        let mut bytes = bytes::BytesMut::new();
        pieces.for_each(|piece| bytes.extend_from_slice(&piece.bytes));
        bytes.extend_from_slice(&self.buffer);
        self.buffer = bytes;
    }

    /// What is to be written continues another increment: it has to select its database again.
    fn select_again(&mut self) {
        let Some(db) = self.selected_before.take() else { return };
        let mut bytes = bytes::BytesMut::new();
        let select = ArgsBuf::from_parts(["SELECT", &db.to_string()]);
        write_command(&mut bytes, select.as_args().iter());
        self.position += bytes.len() as u64;
        self.increment_size += bytes.len() as u64;
        bytes.extend_from_slice(&self.buffer);
        self.buffer = bytes;
    }
}

impl Node {
    pub(super) fn aof_event(&mut self, file: FileId, event: FileEvent<'_>) {
        let aof = &mut self.persistence.aof;
        let closing = aof.closing.iter().position(|closing| closing.file == file);
        match event {
            FileEvent::Written(_) => {
                let piece = match closing {
                    Some(at) => aof.closing[at].pieces.pop_front(),
                    None => aof.in_flight.take_if(|_| aof.file == Some(file)),
                };
                let Some(piece) = piece else { return };
                aof.reached(piece.end, piece.sync);
                if closing.is_none() {
                    aof.is_there = true;
                    self.end_trouble();
                }
                self.release_what_is_safe();
            }
            FileEvent::Synced if aof.file == Some(file) => {
                if let Some(end) = aof.syncing.take() {
                    aof.reached(end, true);
                }
            }
            FileEvent::Committed => {
                if let Some(at) = closing {
                    let end = aof.closing.remove(at).end;
                    aof.reached(end, true);
                    self.release_what_is_safe();
                } else if aof.writing == Some(file) {
                    aof.writing = None;
                    self.end_trouble();
                    self.remove_history();
                }
            }
            FileEvent::Failed(why) => self.aof_failed(file, why),
            _ => {}
        }
    }

    fn aof_failed(&mut self, file: FileId, why: String) {
        self.warn(format!("Error writing to the AOF file: {why}"));
        if self.persistence.loading.as_ref().is_some_and(|loading| loading.is_opening()) {
            // At the start it is for a human to decide, as with a file that cannot be read.
            return self.ask(Effect::Exit { code: 1 });
        }
        let aof = &mut self.persistence.aof;
        let closing = aof.closing.iter().position(|closing| closing.file == file);
        if let Some(at) = closing.filter(|_| !aof.on || aof.starting) {
            // What comes now begins without it.
            aof.closing.remove(at);
            return;
        }
        if closing.is_none() && ![aof.writing, aof.file].contains(&Some(file)) {
            return;
        }
        let mut trouble = Trouble { why, tried_at: self.now, ..aof.trouble.take().unwrap_or_default() };
        if aof.writing == Some(file) {
            aof.writing = None;
            trouble.is_unnamed = true;
        } else if self.config.appendfsync == Fsync::Always && aof.is_promised() {
            self.warn("Can't recover from AOF write error when the AOF fsync policy is 'always'. Exiting...");
            return self.ask(Effect::Exit { code: 1 });
        } else if aof.file == Some(file) {
            trouble.is_closed = true;
            let piece = aof.in_flight.take();
            aof.put_back(piece);
            // If it was the sync that failed, the system may have lost what it had: a new base has all of it.
            aof.rewrite_scheduled |= aof.syncing.take().is_some() && !aof.starting;
        } else if let Some(at) = closing {
            let closing = aof.closing.remove(at);
            // What it lacks goes to the next increment. A base that has it already must not come before that.
            aof.put_back(closing.pieces);
            aof.select_again();
            aof.rewrite_scheduled = true;
            if self.persistence.writes(Purpose::Base) {
                self.abandon_job();
            }
        }
        let aof = &mut self.persistence.aof;
        aof.trouble = Some(trouble);
        aof.reached(aof.position, false);
        self.release_what_is_safe();
    }

    /// The disk has taken something. When it has all that it has refused before, clients may write again.
    fn end_trouble(&mut self) {
        match &self.persistence.aof.trouble {
            None | Some(Trouble { is_closed: true, .. }) => {}
            // The increment is there now, and may be named.
            Some(Trouble { is_unnamed: true, .. }) => self.write_manifest(),
            Some(_) => {
                self.persistence.aof.trouble = None;
                self.warn("AOF write error looks solved, Redis can write again.");
            }
        }
    }

    /// Tries again what the disk has refused.
    pub(super) fn write_again(&mut self) {
        let aof = &mut self.persistence.aof;
        let is_busy = aof.in_flight.is_some() || !aof.closing.is_empty() || aof.writing.is_some();
        let Some(trouble) = aof.trouble.as_mut().filter(|_| !is_busy) else { return };
        if self.now.since(trouble.tried_at) < AGAIN {
            return;
        }
        trouble.tried_at = self.now;
        if trouble.is_closed {
            self.open_again();
        }
        self.write_piece(true);
    }

    /// Opens the increment that was closed by a failure.
    pub(super) fn open_again(&mut self) {
        let Some(name) = self.persistence.aof.increment.as_ref().map(|part| self.aof_path(&part.name)) else {
            return;
        };
        let file = self.persistence.new_file();
        let aof = &mut self.persistence.aof;
        aof.file = Some(file);
        if let Some(trouble) = &mut aof.trouble {
            trouble.is_closed = false;
        }
        let is_there = aof.is_there;
        self.file(if is_there { FileEffect::Open { file, name } } else { FileEffect::Create { file, name } });
    }
}
