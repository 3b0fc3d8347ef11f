//! A data set at one moment, written in small steps while commands go on changing it.
//!
//! Redis forks: the child owns a frozen copy of all memory, and the kernel copies each page that the
//! parent then writes. That needs a second process, up to twice the memory, and a fork whose time grows
//! with the memory. Here the copying is done by hand, key by key, and only where it is needed:
//!
//! - A snapshot has an *epoch*, a number that grows by one with each snapshot. Every [`Entry`] carries one
//!   too, in two bytes that its layout left unused. An entry whose epoch is the snapshot's is *settled*:
//!   it is in the file already, or it was made after the snapshot had begun and does not belong into it.
//! - [`Snapshot::step`] walks each database downward by position, writes the entries that are not settled,
//!   and settles them.
//! - Before an entry that is not settled is changed, replaced or removed, [`Db`] writes its old value for
//!   the snapshot and settles it. All changes go through a handful of functions of [`Db`], so this is one
//!   place. Noting that a key was read is no change.
//! - A removal moves the topmost key into the gap. If that lies in the part that is still to come, a
//!   settled entry lands there; its epoch tells. An entry that is not settled can never leave that part,
//!   for above the cursor there are only settled ones.
//! - `FLUSHDB` gives the whole table to the snapshot, which writes and frees it piece by piece. `SWAPDB`
//!   exchanges databases as they are; each remembers the number it had when the snapshot began.
//!
//! So a step costs what its budget says, a first write to a key costs the encoding of its old value once,
//! and nothing ever stops for the whole data set. The price is that keys are not in one order in the file,
//! and that the number of a database may stand there several times, which the format allows.
//!
//! A large value is never encoded in one go. The snapshot takes a copy-on-write view of it instead ([`large`]), and
//! writes the view over many steps. Taking the view costs one pointer per chunk, much as `fork` copies page tables. A write
//! then copies only what it touches: an element of a hash, set or sorted set, a node of a list, a page of a string. A large
//! sorted set is written in the order of its table, not by score.
//!
//! The same walk writes an RDB file or, for an append-only file that people want to read, the commands that make the
//! data set.

mod large;
mod queue;

use core_types::Millis;

use crate::db::Kept;
use crate::dense::{Chunks, Dense};
use crate::rdb::{self, Aux, Crc64};
use crate::{Db, Entry, Keyspace, Usage, aof};
use large::is_large;
use queue::Queue;

/// What a database does for the snapshot in progress.
#[derive(Clone)]
pub(crate) struct Capture {
    /// The number the database had when the snapshot began.
    number: usize,
    /// So many entries, from the bottom, are still to be looked at.
    cursor: usize,
    /// Old values of keys that were changed before the walk had come to them.
    old: Queue,
    old_keys: u64,
    /// What a table held that was emptied meanwhile; what is not settled in it is still to be written.
    flushed: Option<Chunks<Kept>>,
    form: Form,
}

/// How keys are written.
#[derive(Clone, Copy, Debug)]
enum Form {
    /// As in an RDB file, with what is known of their use at this moment.
    Rdb {
        usage: Usage,
        now: Millis,
    },
    Commands,
}

impl Form {
    fn write_entry(self, key: &[u8], entry: &Entry, out: &mut Vec<u8>) {
        match self {
            Form::Rdb { usage, now } => rdb::write_entry(key, entry, usage.export(entry.touched, now), out),
            Form::Commands => aof::write_entry(key, entry, out),
        }
    }

    /// All that precedes the content of a large value.
    fn write_prefix(self, key: &[u8], entry: &Entry, out: &mut Vec<u8>) {
        match self {
            Form::Rdb { usage, now } => rdb::write_prefix(key, entry, usage.export(entry.touched, now), out),
            Form::Commands => aof::write_prefix(key, entry, out),
        }
    }

    /// All that follows it.
    fn write_suffix(self, key: &[u8], entry: &Entry, out: &mut Vec<u8>) {
        if let Form::Commands = self {
            aof::write_suffix(key, entry, out);
        }
    }
}

impl Db {
    /// The entry at `position` is about to be changed or removed.
    #[inline]
    pub(crate) fn before_change(&mut self, position: usize) {
        if self.capture.is_some() {
            self.keep_old(position);
        }
    }

    #[cold]
    fn keep_old(&mut self, position: usize) {
        let Some(capture) = &mut self.capture else { return };
        let Kept { key, entry, .. } = self.entries.at_mut(position);
        if entry.epoch != self.epoch {
            capture.old.push(capture.form, key, entry);
            capture.old_keys += 1;
            entry.epoch = self.epoch;
        }
    }

    /// The whole table is about to go; `entries` is it.
    pub(crate) fn keep_flushed(&mut self, entries: Dense<Kept>) {
        let slots = entries.into_slots();
        match &mut self.capture {
            Some(capture) if capture.flushed.is_none() => {
                capture.flushed = Some(slots);
                capture.cursor = 0;
            }
            // A second flush finds nothing but settled entries.
            _ => self.leftovers.add_table(slots),
        }
    }
}

/// What a skipped entry costs of a step's budget, in bytes: about the time it takes.
const SKIPPED: usize = 16;

/// A step exceeds its budget by at most this many bytes, to keep up with the old values of changed keys.
const CATCH_UP: usize = 1024 * 1024;

/// A snapshot in progress. A [`Keyspace`] has one at a time.
#[derive(Debug)]
pub struct Snapshot {
    /// The first bytes of the file, until they are out.
    header: Option<Vec<u8>>,
    sum: Crc64,
    form: Form,
    /// What comes next in the file, before the walk continues.
    queue: Queue,
    /// The database that is selected at the end of the queue.
    selected: Option<usize>,
    /// Keys in all, and with an expiry, of each database when the snapshot began; taken once it is written.
    sizes: Vec<Option<(usize, usize)>>,
    keys: u64,
    written: u64,
    done: bool,
}

impl Snapshot {
    /// Begins a snapshot of the data as they are now. From here on [`step`](Snapshot::step) must be called
    /// with this same data set until it is done, or [`cancel`](Snapshot::cancel) once.
    ///
    /// # Panics
    /// If a snapshot of it is in progress.
    pub fn begin(keyspace: &mut Keyspace, aux: &Aux) -> Snapshot {
        let mut header = Vec::new();
        rdb::write_header(aux, &mut header);
        let form = Form::Rdb { usage: keyspace.db(0).usage(), now: rdb::moment(aux) };
        Snapshot::begin_as(keyspace, form, header)
    }

    /// The same as commands, after `header`: whoever runs them on an empty data set has this one.
    ///
    /// # Panics
    /// As [`begin`](Snapshot::begin).
    pub fn begin_commands(keyspace: &mut Keyspace, header: Vec<u8>) -> Snapshot {
        Snapshot::begin_as(keyspace, Form::Commands, header)
    }

    fn begin_as(keyspace: &mut Keyspace, form: Form, header: Vec<u8>) -> Snapshot {
        assert!(!Snapshot::in_progress(keyspace), "there is one snapshot at a time");
        let epoch = match keyspace.db(0).epoch.checked_add(1) {
            Some(epoch) => epoch,
            // Numbers are used up: all entries begin anew. Once in 65,535 snapshots.
            None => {
                for index in 0..keyspace.databases() {
                    keyspace.db_mut(index).entries.iter_mut().for_each(|kept| kept.entry.epoch = 0);
                }
                1
            }
        };
        let mut sizes = Vec::new();
        let mut keys = 0;
        for number in 0..keyspace.databases() {
            let db = keyspace.db_mut(number);
            db.epoch = epoch;
            sizes.push(Some((db.len(), db.volatile_len())));
            keys += db.len() as u64;
            if !db.is_empty() {
                let cursor = db.len();
                let capture =
                    Capture { number, cursor, old: Queue::default(), old_keys: 0, flushed: None, form };
                db.capture = Some(Box::new(capture));
            }
        }
        Snapshot {
            header: Some(header),
            sum: Crc64::default(),
            form,
            queue: Queue::default(),
            selected: None,
            sizes,
            keys,
            written: 0,
            done: false,
        }
    }

    /// True while a snapshot of this data set is neither done nor cancelled.
    pub fn in_progress(keyspace: &Keyspace) -> bool {
        (0..keyspace.databases()).any(|index| keyspace.db(index).capture.is_some())
    }

    /// Appends about `budget` bytes more of the file to `out`, at least one key, or a piece of a large one.
    /// True if that was the rest.
    ///
    /// # Panics
    /// At the end, if `keyspace` is not the data set with which it began.
    pub fn step(&mut self, keyspace: &mut Keyspace, budget: usize, out: &mut Vec<u8>) -> bool {
        if self.done {
            return true;
        }
        let start = out.len();
        out.extend(self.header.take().into_iter().flatten());
        let header = out.len() - start;
        let old = self.queue_old(keyspace).min(CATCH_UP);
        // However many keys were changed meanwhile, the walk goes on.
        let mut left = budget.saturating_sub(header).max(old + (budget / 4).max(1));
        let mut done = false;
        while self.queue.write(keyspace, &mut left, out) {
            done = self.walk_all(keyspace, &mut left, out);
            if self.queue.is_empty() {
                break;
            }
        }
        if done {
            // Otherwise this is not the data set it began with, and the file would look whole.
            assert_eq!(self.written, self.keys, "a snapshot holds every key of its beginning");
        }
        self.done = done;
        if let Form::Rdb { .. } = self.form {
            if done {
                rdb::write_end(out);
            }
            self.sum.update(&out[start..]);
            if done {
                out.extend_from_slice(&self.sum.value().to_le_bytes());
            }
        }
        done
    }

    /// Gives it up.
    pub fn cancel(self, keyspace: &mut Keyspace) {
        for index in 0..keyspace.databases() {
            let db = keyspace.db_mut(index);
            let Some(capture) = db.capture.take() else { continue };
            capture.old.discard(&mut db.leftovers);
            if let Some(flushed) = capture.flushed {
                db.leftovers.add_table(flushed);
            }
        }
        self.queue.discard(&mut keyspace.db_mut(0).leftovers);
    }

    /// How many keys the file will hold.
    pub fn keys(&self) -> u64 {
        self.keys
    }

    /// How many keys have been written or queued so far.
    pub fn keys_written(&self) -> u64 {
        self.written
    }

    /// Queues the old values of the keys that were changed since the last step. Returns how many encoded bytes they take.
    fn queue_old(&mut self, keyspace: &mut Keyspace) -> usize {
        let mut bytes = 0;
        for index in 0..keyspace.databases() {
            let Some(capture) = &mut keyspace.db_mut(index).capture else { continue };
            if !capture.old.is_empty() {
                let mut select = Vec::new();
                self.select(capture.number, &mut select);
                bytes += select.len();
                self.queue.buffer().append(&mut select);
                bytes += self.queue.append(&mut capture.old);
                self.written += std::mem::take(&mut capture.old_keys);
            }
        }
        bytes
    }

    /// Walks the databases, until the budget is used up or a large value is queued. True if nothing is left.
    fn walk_all(&mut self, keyspace: &mut Keyspace, left: &mut usize, out: &mut Vec<u8>) -> bool {
        for index in 0..keyspace.databases() {
            let db = keyspace.db_mut(index);
            if let Some(mut capture) = db.capture.take()
                && !self.walk(db, &mut capture, left, out)
            {
                db.capture = Some(capture);
                return false;
            }
        }
        true
    }

    /// The same for one database.
    fn walk(&mut self, db: &mut Db, capture: &mut Capture, left: &mut usize, out: &mut Vec<u8>) -> bool {
        self.select(capture.number, out);
        while let Some(flushed) = &mut capture.flushed {
            if *left == 0 || !self.queue.is_empty() {
                return false;
            }
            match flushed.pop() {
                Some(mut kept) => {
                    self.settle(&kept.key, &mut kept.entry, db.epoch, left, out);
                    db.leftovers.add_value(kept.entry.value);
                }
                None => capture.flushed = None,
            }
        }
        // Removals may have made the table shorter than what was left of it.
        capture.cursor = capture.cursor.min(db.entries.len());
        while let Some(position) = capture.cursor.checked_sub(1) {
            if *left == 0 || !self.queue.is_empty() {
                return false;
            }
            let Kept { key, entry, .. } = db.entries.at_mut(position);
            self.settle(key, entry, db.epoch, left, out);
            capture.cursor = position;
        }
        self.queue.is_empty()
    }

    fn settle(&mut self, key: &[u8], entry: &mut Entry, epoch: u16, left: &mut usize, out: &mut Vec<u8>) {
        let before = out.len();
        if entry.epoch != epoch {
            if is_large(&entry.value) {
                self.queue.push(self.form, key, entry);
            } else {
                self.form.write_entry(key, entry, out);
            }
            entry.epoch = epoch;
            self.written += 1;
        }
        *left = left.saturating_sub((out.len() - before).max(SKIPPED));
    }

    fn select(&mut self, number: usize, out: &mut Vec<u8>) {
        if self.selected == Some(number) {
            return;
        }
        self.selected = Some(number);
        match self.form {
            Form::Rdb { .. } => rdb::write_select(number, self.sizes[number].take(), out),
            Form::Commands => aof::write_select(number, out),
        }
    }
}
