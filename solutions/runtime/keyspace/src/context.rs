use std::borrow::Cow;

use bytes::Bytes;
use core_types::{Args, ArgsBuf, ExpiredKey, Millis, Protocol, Reply};

use crate::{Classes, Event, Keyspace, Str, Value, WrongType, errors, parse_i64};

/// The context in which a command runs: the data, the time, and its outputs.
pub struct Ctx<'a> {
    /// The data set.
    pub keyspace: &'a mut Keyspace,
    /// The database the connection has selected.
    pub db: usize,
    /// The current time. It is constant while the command runs.
    pub now: Millis,
    /// How expired keys are treated.
    pub expired: ExpiredKey,
    /// The connection's protocol. Some replies differ between RESP2 and RESP3.
    pub protocol: Protocol,
    /// Whether the command may block. False inside a transaction and in the replication stream, where a
    /// blocking command replies immediately, as if it had timed out.
    pub may_block: bool,
    /// Receives exactly one reply, or none if the command blocks.
    pub reply: &'a mut dyn Reply,
    /// Records what the command changed.
    pub effects: &'a mut Effects,
}

/// What a command changed, and what must be propagated to replicas.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Effects {
    /// The number of changes, which count towards the save points.
    pub dirty: u64,
    /// `DEL`s for expired keys that the command found. They are propagated before the command.
    pub before: Vec<ArgsBuf>,
    /// `DEL`s for expired keys in other databases (found by `MOVE` and `COPY`), with the database number.
    /// [`propagated`](Effects::propagated) does not return these.
    pub elsewhere: Vec<(usize, ArgsBuf)>,
    /// Commands to propagate instead of the original. With `None`, the original is propagated if it
    /// [has written](Effects::has_written). As in Redis, a command is rewritten if a replica could compute a
    /// different result: a relative time becomes absolute, and a float increment becomes its result.
    pub instead: Option<Vec<ArgsBuf>>,
    /// Keys that were read and found.
    pub hits: u64,
    /// Keys that were read and not found.
    pub misses: u64,
    /// Keys that were deleted because they had expired.
    pub expired: u64,
    /// `FLUSHALL` has run.
    pub emptied: bool,
    /// An unsupported type in the command's input, as in `RESTORE` of a stream. If the command
    /// came from a master or a file, this node is now missing that data.
    pub missing: Option<crate::rdb::MissingType>,
    /// Why a `RESTORE` payload is corrupt. The client gets only a generic error.
    pub damaged: Option<crate::rdb::RdbErrorKind>,
    /// Set if the command blocks instead of replying.
    pub wait: Option<Wait>,
    /// Keys that have become a list or sorted set. Clients that are blocked on them should retry.
    pub ready: Vec<(usize, Box<[u8]>)>,
    /// The event classes to record. Set by the caller, and not reset by [`clear`](Effects::clear).
    pub wanted: Classes,
    /// The buffer of a large command. A string that fills most of it is stored without a copy. Set by the
    /// caller, and not reset by [`clear`](Effects::clear).
    pub received: Option<Bytes>,
    /// The keyspace events of the `wanted` classes, in order.
    pub events: Vec<Event>,
    /// Databases that were flushed or swapped. Any of their keys may have changed without an event.
    pub replaced: Vec<usize>,
}

/// What a blocked client is waiting for.
///
/// When one of the keys is [`ready`](Effects::ready), the node runs the same command again, serving clients
/// in the order in which they blocked. If the command blocks again, its first deadline still applies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wait {
    /// The keys to wait for, in the client's selected database. Any one of them can unblock the client.
    pub keys: Vec<Box<[u8]>>,
    /// When the wait times out, if ever.
    pub deadline: Option<Millis>,
    /// The reply after a timeout.
    pub on_timeout: TimeoutReply,
}

/// The reply to a blocking command that times out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeoutReply {
    /// A null.
    Null,
    /// A null array.
    NullArray,
}

impl TimeoutReply {
    /// Writes the reply.
    pub fn write(self, reply: &mut dyn Reply) {
        match self {
            TimeoutReply::Null => reply.null(),
            TimeoutReply::NullArray => reply.null_array(),
        }
    }
}

impl Effects {
    /// `text` as a part of [`received`](Effects::received), if it fills at least seven eighths of that.
    #[inline]
    pub(crate) fn keep_received(&self, text: &[u8]) -> Option<Str> {
        let buffer = self.received.as_ref()?;
        let fills = text.len() >= buffer.len() / 8 * 7 && buffer.as_ptr_range().contains(&text.as_ptr());
        (fills && parse_i64(text).is_none()).then(|| Str::Received(Box::new(buffer.slice_ref(text))))
    }

    /// Resets the effects for the next command. Keeps `wanted`, `received` and the allocations.
    pub fn clear(&mut self) {
        self.dirty = 0;
        self.before.clear();
        self.elsewhere.clear();
        self.instead = None;
        (self.hits, self.misses, self.expired) = (0, 0, 0);
        self.emptied = false;
        self.missing = None;
        self.damaged = None;
        self.wait = None;
        self.ready.clear();
        self.events.clear();
        self.replaced.clear();
    }

    /// Propagates `command` in place of what the client sent.
    pub(crate) fn propagate_as<'a>(&mut self, command: impl IntoIterator<Item = &'a [u8]>) {
        self.instead = Some(vec![ArgsBuf::from_parts(command)]);
    }

    /// Whether the command must be propagated. A flush of an empty database changes nothing here, but a
    /// writable replica may have keys in it.
    pub fn has_written(&self) -> bool {
        self.dirty > 0 || !self.replaced.is_empty()
    }

    /// The commands to propagate after running `command`, in order. The caller must propagate
    /// [`elsewhere`](Effects::elsewhere) first.
    pub fn propagated<'a>(&'a self, command: Args<'a>) -> impl Iterator<Item = Args<'a>> {
        let original = (self.instead.is_none() && self.has_written()).then_some(command);
        let instead = self.instead.iter().flatten();
        self.before.iter().chain(instead).map(ArgsBuf::as_args).chain(original)
    }
}

impl Ctx<'_> {
    /// Looks up a key, and applies the expiry policy to it. Does not count a hit or a miss.
    #[inline]
    pub(crate) fn find_in(&mut self, db: usize, key: &[u8]) -> Option<usize> {
        let position = self.keyspace.db(db).find(key)?;
        if self.is_gone(db, position) {
            if self.expired == ExpiredKey::Delete {
                self.expire(db, key);
            }
            return None;
        }
        Some(position)
    }

    /// True if the key at `position` has expired and must be hidden from this command.
    #[inline]
    pub(crate) fn is_gone(&self, db: usize, position: usize) -> bool {
        self.keyspace.db(db).at(position).1.is_expired(self.now) && self.expired != ExpiredKey::Keep
    }

    /// Deletes an expired key and propagates a `DEL`.
    pub(crate) fn expire(&mut self, db: usize, key: &[u8]) {
        self.keyspace.db_mut(db).delete(key);
        self.event_in(db, Classes::EXPIRED, "expired", key);
        let del = ArgsBuf::from_parts([b"DEL", key]);
        if db == self.db {
            self.effects.before.push(del);
        } else {
            self.effects.elsewhere.push((db, del));
        }
        self.effects.expired += 1;
    }

    /// Records a keyspace event, if its class is wanted. `WATCH` needs an event for every change.
    #[inline]
    pub(crate) fn event(&mut self, class: Classes, name: &'static str, key: &[u8]) {
        self.event_in(self.db, class, name, key);
    }

    /// Like [`event`](Ctx::event), in database `db`.
    #[inline]
    pub(crate) fn event_in(&mut self, db: usize, class: Classes, name: &'static str, key: &[u8]) {
        if self.effects.wanted.meets(class) {
            self.effects.events.push(Event { class, name, db, key: key.into() });
        }
    }

    /// Creates `key`, which must not exist, without an expiry. Returns its position.
    #[inline]
    pub(crate) fn create(&mut self, key: &[u8], value: Value) -> usize {
        self.event(Classes::NEW, "new", key);
        self.keyspace.db_mut(self.db).insert(key, value, self.now)
    }

    /// Deletes `key`. Returns false if it does not exist.
    pub(crate) fn delete(&mut self, key: &[u8]) -> bool {
        let deleted = self.keyspace.db_mut(self.db).delete(key);
        if deleted {
            self.event(Classes::GENERIC, "del", key);
        }
        deleted
    }

    /// Looks up a key for reading, and counts a hit or a miss.
    #[inline]
    pub(crate) fn read(&mut self, key: &[u8]) -> Option<usize> {
        let found = self.peek(key);
        if let Some(position) = found {
            let now = self.now;
            self.keyspace.db_mut(self.db).touch(position, now);
        }
        found
    }

    /// Like [`read`](Ctx::read), but does not update the key's access statistics.
    #[inline]
    pub(crate) fn peek(&mut self, key: &[u8]) -> Option<usize> {
        let found = self.inspect(key);
        if found.is_none() {
            self.event(Classes::KEY_MISS, "keymiss", key);
        }
        found
    }

    /// Like [`peek`](Ctx::peek), but does not record a `keymiss` event.
    #[inline]
    pub(crate) fn inspect(&mut self, key: &[u8]) -> Option<usize> {
        let found = self.find_in(self.db, key);
        match found {
            Some(_) => self.effects.hits += 1,
            None => self.effects.misses += 1,
        }
        found
    }

    /// Looks up a key for writing.
    #[inline]
    pub(crate) fn write(&mut self, key: &[u8]) -> Option<usize> {
        self.write_in(self.db, key)
    }

    /// Like [`write`](Ctx::write), in database `db`.
    ///
    /// As in Redis, a writable replica deletes an expired key before a client writes to the key. The deletion
    /// is not propagated, because sub-replicas receive only the master's stream.
    #[inline]
    pub(crate) fn write_in(&mut self, db: usize, key: &[u8]) -> Option<usize> {
        let found = self.find_in(db, key);
        if let Some(position) = found {
            let now = self.now;
            self.keyspace.db_mut(db).touch(position, now);
        } else if self.expired == ExpiredKey::Hide && self.keyspace.db_mut(db).delete(key) {
            self.event_in(db, Classes::EXPIRED, "expired", key);
            self.effects.expired += 1;
        }
        found
    }

    /// Signals `key` to blocked clients. Every command that creates a list or sorted set must call this.
    pub(crate) fn make_ready(&mut self, db: usize, key: &[u8]) {
        self.effects.ready.push((db, key.into()));
    }

    /// Calls [`make_ready`](Ctx::make_ready) if `key` holds a list or sorted set.
    pub(crate) fn announce(&mut self, db: usize, key: &[u8]) {
        let value = self.keyspace.db(db).get(key).map(|entry| &entry.value);
        if matches!(value, Some(Value::List(_) | Value::Zset(_))) {
            self.make_ready(db, key);
        }
    }

    /// Blocks on `keys`, or replies with `at_once` if blocking is not allowed.
    ///
    /// After a timeout Redis always replies with a null array, even for commands that return a single value.
    /// RESP2 clients can see the difference.
    pub(crate) fn wait<'k>(
        &mut self,
        keys: impl Iterator<Item = &'k [u8]>,
        deadline: Option<Millis>,
        at_once: TimeoutReply,
    ) {
        if self.may_block {
            let keys = keys.map(Into::into).collect();
            self.effects.wait = Some(Wait { keys, deadline, on_timeout: TimeoutReply::NullArray });
        } else {
            at_once.write(self.reply);
        }
    }

    /// Deletes `key`, at `position`, if it holds an empty collection.
    pub(crate) fn drop_if_empty(&mut self, key: &[u8], position: usize) {
        let db = self.keyspace.db_mut(self.db);
        if db.at(position).1.value.is_empty_collection() {
            db.delete_at(position);
            self.event(Classes::GENERIC, "del", key);
        }
    }

    /// True for a command from a master or the append-only file. Only these may use options of newer servers.
    /// Clients may not, because a Redis 7.0 replica would skip such a write.
    pub(crate) fn is_propagated(&self) -> bool {
        self.expired == ExpiredKey::Keep
    }

    /// Returns `length + more`, or an error if a string may not be that long.
    ///
    /// The limit applies only to clients, not to commands from a master or the append-only file.
    pub(crate) fn grown(&self, length: usize, more: usize) -> Result<usize, ErrorReply> {
        let limit = if self.is_propagated() { isize::MAX as usize } else { self.keyspace.longest_string };
        length.checked_add(more).filter(|grown| *grown <= limit).ok_or_else(|| errors::TOO_LONG.into())
    }

    pub(crate) fn changed(&mut self) {
        self.effects.dirty += 1;
    }
}

/// The result of a handler: `Ok` if it has replied, otherwise the error to reply with.
pub(crate) type Outcome = Result<(), ErrorReply>;

/// An error reply to a client: one line that starts with an error code, such as `ERR`.
#[derive(Debug, PartialEq, Eq)]
pub struct ErrorReply(Cow<'static, str>);

impl std::ops::Deref for ErrorReply {
    type Target = str;
    fn deref(&self) -> &str {
        &self.0
    }
}

impl From<ErrorReply> for String {
    fn from(error: ErrorReply) -> String {
        error.0.into_owned()
    }
}

impl From<&'static str> for ErrorReply {
    fn from(text: &'static str) -> ErrorReply {
        ErrorReply(Cow::Borrowed(text))
    }
}

impl From<String> for ErrorReply {
    fn from(text: String) -> ErrorReply {
        // The text may quote client input, and an error reply must be a single line.
        let has_newline = text.contains('\r') || text.contains('\n');
        ErrorReply(Cow::Owned(if has_newline { text.replace(['\r', '\n'], " ") } else { text }))
    }
}

impl From<WrongType> for ErrorReply {
    fn from(_: WrongType) -> ErrorReply {
        errors::WRONG_TYPE.into()
    }
}

/// Runs a handler and replies with its error, if any.
#[inline]
pub(crate) fn run(ctx: &mut Ctx<'_>, args: Args<'_>, handler: impl Fn(&mut Ctx<'_>, Args<'_>) -> Outcome) {
    if let Err(ErrorReply(text)) = handler(ctx, args) {
        ctx.reply.error(&text);
    }
}
