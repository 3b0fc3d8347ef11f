use std::borrow::Cow;

use core_types::{Args, ArgsBuf, ExpiredKey, Millis, Protocol, Reply};

use crate::{Classes, Event, Keyspace, Value, WrongType, errors};

/// What a command works with: the data, the moment, and where its answer goes.
pub struct Ctx<'a> {
    /// The data set.
    pub keyspace: &'a mut Keyspace,
    /// The database the connection has selected.
    pub db: usize,
    /// The time at which the command runs; it does not pass while it runs.
    pub now: Millis,
    /// What becomes of a key whose time is up.
    pub expired: ExpiredKey,
    /// The protocol of the connection, where the shape of a reply depends on it.
    pub protocol: Protocol,
    /// False where a command must not wait: inside a transaction, and in the stream of a master. It then
    /// replies at once what it would reply at its deadline.
    pub may_block: bool,
    /// Takes exactly one reply; none, if the command waits.
    pub reply: &'a mut dyn Reply,
    /// Takes what the command changed.
    pub effects: &'a mut Effects,
}

/// What a command changed, and what must be propagated to replicas.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Effects {
    /// How many changes were made. With none nothing is propagated.
    pub dirty: u64,
    /// `DEL`s of keys that were found expired. They go to the replicas before the command itself.
    pub before: Vec<ArgsBuf>,
    /// The same for keys of other databases (`MOVE` and `COPY` look into one), with the database's number.
    /// They are not among what [`propagated`](Effects::propagated) returns, which is for the command's own database.
    pub elsewhere: Vec<(usize, ArgsBuf)>,
    /// What is propagated to replicas. `None`: the command as it came, if `dirty` is above zero.
    /// Redis rewrites what would have another result on a replica: a relative time becomes an absolute
    /// one, a float increment becomes its result.
    pub instead: Option<Vec<ArgsBuf>>,
    /// Keys that were read and found.
    pub hits: u64,
    /// Keys that were read and not found.
    pub misses: u64,
    /// Keys that were deleted because their time was up.
    pub expired: u64,
    /// `FLUSHALL` has run.
    pub emptied: bool,
    /// The command was given a value of a type that does not exist here (`RESTORE` of a stream): what type. Whoever must
    /// do as a master or a file says cannot.
    pub missing: Option<&'static str>,
    /// The command was given a payload whose value does not hold together: what is wrong with it. The client hears only
    /// that it was refused.
    pub damaged: Option<crate::rdb::RdbErrorKind>,
    /// The command found nothing to take and waits. It has not replied.
    pub wait: Option<Wait>,
    /// Keys that have become a list or a sorted set: whoever waits for them gets a try.
    pub ready: Vec<(usize, Box<[u8]>)>,
    /// The events that anybody wants to hear of. Set by whoever runs the command, and kept until it is set anew.
    pub wanted: Classes,
    /// With more bytes than this waiting the client is closed. Set and kept as `wanted` is.
    pub most_reply: Option<u64>,
    /// What has happened to keys, in order, as far as it is wanted.
    pub events: Vec<Event>,
    /// Databases that were emptied or exchanged: any of their keys may have changed, without an event.
    pub replaced: Vec<usize>,
}

/// What a client waits for.
///
/// When one of the keys is [`ready`](Effects::ready), whoever runs the node runs the very same command
/// again for the client, in the order in which clients began to wait. It may come to wait once more (the
/// key may be gone again); the first deadline is then the one that counts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wait {
    /// Any of these keys, in the database the client has selected.
    pub keys: Vec<Box<[u8]>>,
    /// The moment at which it gives up, if ever.
    pub deadline: Option<Millis>,
    /// What it then replies.
    pub on_timeout: TimeoutReply,
}

/// The reply of a client that has waited in vain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeoutReply {
    /// No value.
    Null,
    /// No list of values.
    NullArray,
}

impl TimeoutReply {
    /// Writes it.
    pub fn write(self, reply: &mut dyn Reply) {
        match self {
            TimeoutReply::Null => reply.null(),
            TimeoutReply::NullArray => reply.null_array(),
        }
    }
}

impl Effects {
    /// Forgets everything but what is wanted, and keeps the memory.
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

    /// All commands that must be propagated, in order; `command` is the one that ran. Those for
    /// other databases ([`elsewhere`](Effects::elsewhere)) go first.
    pub fn propagated<'a>(&'a self, command: Args<'a>) -> impl Iterator<Item = Args<'a>> {
        let as_it_came = (self.instead.is_none() && self.dirty > 0).then_some(command);
        let instead = self.instead.iter().flatten();
        self.before.iter().chain(instead).map(ArgsBuf::as_args).chain(as_it_came)
    }
}

impl Ctx<'_> {
    /// Looks for a key and settles what is to be done if its time is up. Counts neither hit nor miss.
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

    /// True if a client must not see the key at `position` any more.
    #[inline]
    pub(crate) fn is_gone(&self, db: usize, position: usize) -> bool {
        self.keyspace.db(db).at(position).1.is_expired(self.now) && self.expired != ExpiredKey::Keep
    }

    /// Deletes a key whose time is up, and propagates a `DEL`.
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

    /// Notes what has happened to `key`, if anybody wants to hear of it. Every change of a key is an event: who
    /// watches the key hears of it, too.
    #[inline]
    pub(crate) fn event(&mut self, class: Classes, name: &'static str, key: &[u8]) {
        self.event_in(self.db, class, name, key);
    }

    /// As [`event`](Ctx::event), in any database.
    #[inline]
    pub(crate) fn event_in(&mut self, db: usize, class: Classes, name: &'static str, key: &[u8]) {
        if self.effects.wanted.meets(class) {
            self.effects.events.push(Event { class, name, db, key: key.into() });
        }
    }

    /// Makes `key`, which is not there, a new one without expiry. Returns its position.
    #[inline]
    pub(crate) fn create(&mut self, key: &[u8], value: Value) -> usize {
        self.event(Classes::NEW, "new", key);
        self.keyspace.db_mut(self.db).insert(key, value, self.now)
    }

    /// Deletes `key`. False if it is not there.
    pub(crate) fn delete(&mut self, key: &[u8]) -> bool {
        let deleted = self.keyspace.db_mut(self.db).delete(key);
        if deleted {
            self.event(Classes::GENERIC, "del", key);
        }
        deleted
    }

    /// Looks for a key to read it, and counts a hit or a miss.
    #[inline]
    pub(crate) fn read(&mut self, key: &[u8]) -> Option<usize> {
        let found = self.peek(key);
        if let Some(position) = found {
            let now = self.now;
            self.keyspace.db_mut(self.db).touch(position, now);
        }
        found
    }

    /// As [`read`](Ctx::read), for a command that asks about a key and does not use its value.
    #[inline]
    pub(crate) fn peek(&mut self, key: &[u8]) -> Option<usize> {
        let found = self.inspect(key);
        if found.is_none() {
            self.event(Classes::KEY_MISS, "keymiss", key);
        }
        found
    }

    /// As [`peek`](Ctx::peek), for a command that asks how a key is kept: that it is missing is no event.
    #[inline]
    pub(crate) fn inspect(&mut self, key: &[u8]) -> Option<usize> {
        let found = self.find_in(self.db, key);
        match found {
            Some(_) => self.effects.hits += 1,
            None => self.effects.misses += 1,
        }
        found
    }

    /// Looks for a key to change it.
    #[inline]
    pub(crate) fn write(&mut self, key: &[u8]) -> Option<usize> {
        self.write_in(self.db, key)
    }

    /// As [`write`](Ctx::write), in any database.
    ///
    /// A hidden key does not outlive a write: a replica that takes writes from clients starts anew with
    /// it, as Redis does, and propagates nothing, for its own replicas follow the master.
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

    /// Notes that a client that waits for `key` may find something there now: to be called by every
    /// command that makes a key a list or a sorted set.
    pub(crate) fn make_ready(&mut self, db: usize, key: &[u8]) {
        self.effects.ready.push((db, key.into()));
    }

    /// As [`make_ready`](Ctx::make_ready), if a client can wait for what `key` holds.
    pub(crate) fn announce(&mut self, db: usize, key: &[u8]) {
        let value = self.keyspace.db(db).get(key).map(|entry| &entry.value);
        if matches!(value, Some(Value::List(_) | Value::Zset(_))) {
            self.make_ready(db, key);
        }
    }

    /// Waits for one of `keys`, or replies `at_once` if this is no place to wait.
    ///
    /// Redis replies a null array to everybody whose time is up, also where the command has one value
    /// as its reply; clients of RESP2 can tell.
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

    /// Deletes `key`, which lies at `position`, if its value has lost its last element.
    pub(crate) fn drop_if_empty(&mut self, key: &[u8], position: usize) {
        let db = self.keyspace.db_mut(self.db);
        if db.at(position).1.value.is_empty_collection() {
            db.delete_at(position);
            self.event(Classes::GENERIC, "del", key);
        }
    }

    /// True for a command from a master or from the append-only file. It may use options of newer servers. A
    /// client may not, because a replica that runs Redis 7.0 would skip its write.
    pub(crate) fn is_propagated(&self) -> bool {
        self.expired == ExpiredKey::Keep
    }

    /// The length of a string of `length` bytes that a command makes longer by `more`, if it may.
    ///
    /// A client has a limit. What a master has done is done here, too, and so is what a file says.
    pub(crate) fn grown(&self, length: usize, more: usize) -> Result<usize, Refusal> {
        let most = if self.is_propagated() { isize::MAX as usize } else { self.keyspace.longest_string };
        length.checked_add(more).filter(|grown| *grown <= most).ok_or_else(|| errors::TOO_LONG.into())
    }

    /// Counts one change.
    pub(crate) fn changed(&mut self) {
        self.effects.dirty += 1;
    }
}

/// What a handler comes to: it has replied, or the text of the error to reply.
pub(crate) type Outcome = Result<(), Refusal>;

/// The text of an error reply, its code first.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Refusal(pub(crate) Cow<'static, str>);

impl From<&'static str> for Refusal {
    fn from(text: &'static str) -> Refusal {
        Refusal(Cow::Borrowed(text))
    }
}

impl From<String> for Refusal {
    fn from(text: String) -> Refusal {
        // It may quote what the client sent, and an error is one line.
        Refusal(Cow::Owned(text.replace(['\r', '\n'], " ")))
    }
}

impl From<WrongType> for Refusal {
    fn from(_: WrongType) -> Refusal {
        errors::WRONG_TYPE.into()
    }
}

/// Runs a handler and replies with its error, if any.
#[inline]
pub(crate) fn run(ctx: &mut Ctx<'_>, args: Args<'_>, handler: impl Fn(&mut Ctx<'_>, Args<'_>) -> Outcome) {
    if let Err(Refusal(text)) = handler(ctx, args) {
        ctx.reply.error(&text);
    }
}
