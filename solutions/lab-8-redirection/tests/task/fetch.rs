//! A correct design in which the target fetches the keys, and keeps clients waiting until theirs has arrived.
//!
//! Its bugs need a rare situation: a long silence in the middle of the migration, many requests during that
//! silence, or a crash after the one step that skips its save.

use core_types::Millis;
use design::live_migration::{Answer, Client, KEYS, Key, LiveMigration, Request, Value};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::planted::Expected::{self, Loses};
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::live_migration::LiveMigrationWorld;

const BUGS: &[(&str, Expected)] = &[
    ("a timeout thaws the frozen key", Loses(Safe)),
    ("many redirections thaw the frozen key", Loses(Safe)),
    ("a timeout creates the missing key", Loses(Safe)),
    ("a full queue creates the missing key", Loses(Safe)),
    ("a timeout discards the imported keys", Loses(Safe)),
    ("the filter for duplicates expires", Loses(Safe)),
    ("the first key is frozen without a save", Loses(Safe)),
    ("the last key is frozen without a save", Loses(Safe)),
    ("an unused key is frozen without a save", Loses(Safe)),
    ("an unused key arrives without a save", Loses(Live)),
];

#[test]
fn bugs_that_need_a_long_silence_or_one_crash_are_caught() {
    are_caught::<LiveMigrationWorld>(launch::<Process<false>>, [15_000, 30_000, 60_000], BUGS);
}

const RETRY: Millis = Millis(100);
/// The number of requests at which some of the bugs give up.
const LIMIT: usize = 64;

/// With `THAWS`, the source serves a frozen key again when the target has been silent for 10 s.
pub struct Process<const THAWS: bool> {
    disk: Disk,
    /// The clients whose keys have not arrived yet.
    waiting: Vec<(Client, Key)>,
    /// When the last `Fetch` or new key arrived.
    last_progress: Millis,
    /// The number of redirections since the last `Fetch`.
    redirections: usize,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Disk {
    keys: [KeyState; KEYS],
    source: Option<Id>,
    target: Option<Id>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyState {
    NotArrived,
    Owned(Value),
    Frozen(Value),
    Deleted,
}
use KeyState::{Deleted, Frozen, NotArrived, Owned};

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    StartImport,
    /// Asks for a key, and acknowledges all earlier ones. `KEYS` only acknowledges.
    Fetch(Key),
    Restore(Key, Value),
}

impl<const THAWS: bool> Member for Process<THAWS> {
    type Task = LiveMigration;
    type Message = Message;
    type Disk = Disk;

    fn start(disk: Option<Disk>, io: &mut Io<Self>) -> Self {
        let initial = if io.me() == 0 { Owned(Value::default()) } else { NotArrived };
        let disk = disk.unwrap_or(Disk { keys: [initial; KEYS], source: None, target: None });
        io.alarm(RETRY);
        Process { disk, waiting: Vec::new(), last_progress: io.now(), redirections: 0 }
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        match request {
            Request::Incr(client, key) => self.incr(client, key, io),
            Request::Move(target) => {
                self.disk.target = Some(target);
                io.save(&self.disk);
                io.send(target, Message::StartImport);
            }
        }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::StartImport => {
                self.disk.source = Some(from);
                io.save(&self.disk);
                io.send(from, Message::Fetch(self.next()));
            }
            Message::Fetch(key) => self.on_fetch(from, key, io),
            Message::Restore(key, value) => self.on_restore(from, key, value, io),
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        io.alarm(RETRY);
        let silence = io.now().since(self.last_progress);
        let is_timed_out = silence > timer();
        if THAWS && silence > Millis(10_000) || is_timed_out && has("a timeout thaws the frozen key") {
            self.thaw();
        }

        let key = self.next();
        let Some(source) = self.disk.source.filter(|_| key < KEYS) else { return };
        io.send(source, Message::Fetch(key));
        if is_timed_out && has("a timeout creates the missing key")
            || self.waiting.len() > LIMIT && has("a full queue creates the missing key")
        {
            self.disk.keys[key] = Owned(Value::default());
        }
        if is_timed_out && has("a timeout discards the imported keys") {
            self.disk.keys = [NotArrived; KEYS];
            io.save(&self.disk);
        }
    }
}

impl<const THAWS: bool> Process<THAWS> {
    /// The first key that has not arrived, or `KEYS`.
    fn next(&self) -> Key {
        self.disk.keys.iter().position(|state| *state == NotArrived).unwrap_or(KEYS)
    }

    fn incr(&mut self, client: Client, key: Key, io: &mut Io<Self>) {
        match (self.disk.keys[key], self.disk.target) {
            (Owned(value), _) => {
                self.disk.keys[key] = Owned(value.plus_one());
                io.save(&self.disk);
                io.report(Answer::Value(client, value.plus_one()));
            }
            (Frozen(_) | Deleted, Some(target)) => {
                io.report(Answer::Ask(client, target));
                self.redirections += 1;
                if self.redirections > LIMIT && has("many redirections thaw the frozen key") {
                    self.thaw();
                }
            }
            (NotArrived, _) if !self.waiting.contains(&(client, key)) => self.waiting.push((client, key)),
            _ => {}
        }
    }

    fn on_fetch(&mut self, target: Id, key: Key, io: &mut Io<Self>) {
        self.last_progress = io.now();
        self.redirections = 0;
        self.disk.keys[..key].fill(Deleted);
        let Some(&(Owned(value) | Frozen(value))) = self.disk.keys.get(key) else {
            return io.save(&self.disk);
        };

        self.disk.keys[key] = Frozen(value);
        let skips_save = key == 0 && has("the first key is frozen without a save")
            || key == KEYS - 1 && has("the last key is frozen without a save")
            || value.number() == 0 && has("an unused key is frozen without a save");
        if !skips_save {
            io.save(&self.disk);
        }
        io.send(target, Message::Restore(key, value));
    }

    fn on_restore(&mut self, source: Id, key: Key, value: Value, io: &mut Io<Self>) {
        let has_expired =
            io.now().since(self.last_progress) > timer() && has("the filter for duplicates expires");
        if self.disk.keys[key] != NotArrived && !has_expired {
            return;
        }

        self.last_progress = io.now();
        self.disk.keys[key] = Owned(value);
        let skips_save = value.number() == 0 && has("an unused key arrives without a save");
        if !skips_save {
            io.save(&self.disk);
        }
        io.send(source, Message::Fetch(self.next()));
        io.alarm(RETRY);

        let clients: Vec<_> = self.waiting.extract_if(.., |(_, wanted)| *wanted == key).collect();
        clients.into_iter().for_each(|(client, _)| self.incr(client, key, io));
    }

    /// Serves the frozen key again, which only a bug does.
    fn thaw(&mut self) {
        for state in &mut self.disk.keys {
            if let Frozen(value) = *state {
                *state = Owned(value);
            }
        }
    }
}
