//! A correct design in which one bug at a time is planted, to test the judge.
//!
//! Each key is handed over in two phases. The source freezes it and sends `Prepare`, and the target saves a
//! staged copy. The source then deletes its own copy and sends `Commit`, after which the target serves it.

use design::live_migration::{Answer, KEYS, Key, LiveMigration, Request, Value};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::planted::Expected::{self, Harmless, Loses};
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::live_migration::LiveMigrationWorld;

const REPEATS_PHASE: Expected =
    Harmless("a restarted source repeats an earlier phase with the key frozen, and the target acks it again");

const BUGS: &[(&str, Expected)] = &[
    ("the reply comes before the save", Loses(Safe)),
    ("an increment is not saved", Loses(Safe)),
    ("Prepare is sent before the save", Loses(Safe)),
    ("the first Prepare is sent before the save", Loses(Safe)),
    ("the last Prepare is sent before the save", Loses(Safe)),
    ("the frozen state is not saved", Loses(Safe)),
    ("Prepared is sent before the save", Loses(Safe)),
    ("the staged copy is not saved", Loses(Safe)),
    ("Commit is sent before the save", REPEATS_PHASE),
    ("the released state is not saved", REPEATS_PHASE),
    // The staged copy stays on the target's disk, so the key is stuck but not lost.
    ("Committed is sent before the save", Loses(Live)),
    ("the target's ownership is not saved", Loses(Live)),
    ("the migrated state is not saved", REPEATS_PHASE),
    ("the target's ID is not saved", Harmless("the operator repeats the order after the last crash")),
    ("a frozen key is served", Loses(Safe)),
    ("a late Prepare replaces an owned key", Loses(Safe)),
    ("a late Prepare replaces a frozen key", Loses(Safe)),
    ("a late Prepare replaces a released key", Loses(Safe)),
    ("a late Prepare replaces a migrated key", Loses(Safe)),
    ("a late Commit thaws a frozen key", Loses(Safe)),
    ("a late Prepared releases the next key", Loses(Safe)),
    ("a late Committed completes the next key", Loses(Live)),
    ("a repeated Move thaws the frozen key", Loses(Safe)),
    ("a restart thaws the frozen key", Loses(Safe)),
    ("a duplicate Prepare gets no ack", Loses(Live)),
    ("a duplicate Commit gets no ack", Loses(Live)),
    ("each duplicate ack sends again", Loses(Live)),
    ("the alarm is not set again", Loses(Live)),
    ("the alarm is not set in start", Loses(Live)),
];

#[test]
fn planted_bugs_lose_the_right_star() {
    are_caught::<LiveMigrationWorld>(launch::<Process>, [50, 100, 200], BUGS);
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Process {
    keys: [KeyState; KEYS],
    target: Option<Id>,
}

/// The states of a key on one node, in the order in which it passes through them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum KeyState {
    NotArrived,
    Staged(Value),
    Owned(Value),
    Frozen(Value),
    /// The target has a staged copy, but has not acknowledged the `Commit`.
    Released,
    Migrated,
}
use KeyState::{Frozen, Migrated, NotArrived, Owned, Released, Staged};

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Prepare { key: Key, value: Value },
    Prepared { key: Key },
    Commit { key: Key },
    Committed { key: Key },
}

impl Member for Process {
    type Task = LiveMigration;
    type Message = Message;
    type Disk = Process;

    fn start(disk: Option<Process>, io: &mut Io<Self>) -> Self {
        let initial = if io.me() == 0 { Owned(Value::default()) } else { NotArrived };
        let mut process = disk.unwrap_or(Process { keys: [initial; KEYS], target: None });
        if has("the target's ID is not saved") {
            process.target = None;
        }
        if has("a restart thaws the frozen key") {
            process.thaw();
        }
        if !has("the alarm is not set in start") {
            io.alarm(timer());
        }
        process
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        match request {
            Request::Incr(client, key) => match (self.keys[key], self.target) {
                (Owned(value), _) => {
                    let value = value.plus_one();
                    self.keys[key] = Owned(value);
                    if has("the reply comes before the save") {
                        io.report(Answer::Value(client, value));
                        return io.save(self);
                    }
                    if !has("an increment is not saved") {
                        io.save(self);
                    }
                    io.report(Answer::Value(client, value));
                }
                (Frozen(value), _) if has("a frozen key is served") => {
                    self.keys[key] = Frozen(value.plus_one());
                    io.save(self);
                    io.report(Answer::Value(client, value.plus_one()));
                }
                (Released | Migrated, Some(target)) => io.report(Answer::Ask(client, target)),
                _ => {}
            },
            Request::Move(target) => {
                if self.target.replace(target).is_none() {
                    self.advance(io);
                    io.alarm(timer());
                } else if has("a repeated Move thaws the frozen key") {
                    self.thaw();
                }
            }
        }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Prepare { key, value } => self.on_prepare(from, key, value, io),
            Message::Commit { key } => self.on_commit(from, key, io),
            Message::Prepared { key } => self.on_prepared(from, key, io),
            Message::Committed { key } => self.on_committed(key, io),
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.target.is_some() && self.current().is_some() {
            self.advance(io);
            if !has("the alarm is not set again") {
                io.alarm(timer());
            }
        }
    }
}

impl Process {
    /// The key that is being handed over, or is next.
    fn current(&self) -> Option<Key> {
        self.keys.iter().position(|state| *state != Migrated)
    }

    /// Sends the message of the current key's phase, for the first time or again.
    fn advance(&mut self, io: &mut Io<Self>) {
        let (Some(target), Some(key)) = (self.target, self.current()) else { return };
        match self.keys[key] {
            Owned(value) => {
                self.keys[key] = Frozen(value);
                let sends_first = has("Prepare is sent before the save")
                    || has("the first Prepare is sent before the save") && key == 0
                    || has("the last Prepare is sent before the save") && key == KEYS - 1;
                let skips_save = has("the frozen state is not saved");
                self.save_and_send(target, Message::Prepare { key, value }, sends_first, skips_save, io);
            }
            Frozen(value) => io.send(target, Message::Prepare { key, value }),
            Released => io.send(target, Message::Commit { key }),
            NotArrived | Staged(_) | Migrated => {}
        }
    }

    fn on_prepare(&mut self, source: Id, key: Key, value: Value, io: &mut Io<Self>) {
        let is_accepted = match self.keys[key] {
            NotArrived => true,
            Staged(_) => false,
            Owned(_) => has("a late Prepare replaces an owned key"),
            Frozen(_) => has("a late Prepare replaces a frozen key"),
            Released => has("a late Prepare replaces a released key"),
            Migrated => has("a late Prepare replaces a migrated key"),
        };
        if is_accepted {
            self.keys[key] = Staged(value);
            let sends_first = has("Prepared is sent before the save");
            let skips_save = has("the staged copy is not saved");
            self.save_and_send(source, Message::Prepared { key }, sends_first, skips_save, io);
        } else if !has("a duplicate Prepare gets no ack") {
            io.send(source, Message::Prepared { key });
        }
    }

    fn on_prepared(&mut self, target: Id, key: Key, io: &mut Io<Self>) {
        let key = self.current().filter(|_| has("a late Prepared releases the next key")).unwrap_or(key);
        if let Frozen(_) = self.keys[key] {
            self.keys[key] = Released;
            let sends_first = has("Commit is sent before the save");
            let skips_save = has("the released state is not saved");
            self.save_and_send(target, Message::Commit { key }, sends_first, skips_save, io);
            io.alarm(timer());
        } else if has("each duplicate ack sends again") {
            self.advance(io);
        }
    }

    fn on_commit(&mut self, source: Id, key: Key, io: &mut Io<Self>) {
        match self.keys[key] {
            Staged(value) => self.take_over(source, key, value, io),
            Frozen(value) if has("a late Commit thaws a frozen key") => {
                self.take_over(source, key, value, io)
            }
            _ if has("a duplicate Commit gets no ack") => {}
            _ => io.send(source, Message::Committed { key }),
        }
    }

    fn take_over(&mut self, source: Id, key: Key, value: Value, io: &mut Io<Self>) {
        self.keys[key] = Owned(value);
        let sends_first = has("Committed is sent before the save");
        let skips_save = has("the target's ownership is not saved");
        self.save_and_send(source, Message::Committed { key }, sends_first, skips_save, io);
    }

    fn on_committed(&mut self, key: Key, io: &mut Io<Self>) {
        let key = self.current().filter(|_| has("a late Committed completes the next key")).unwrap_or(key);
        if self.keys[key] == Released {
            self.keys[key] = Migrated;
            if !has("the migrated state is not saved") {
                io.save(self);
            }
            self.advance(io);
            io.alarm(timer());
        } else if has("each duplicate ack sends again") {
            self.advance(io);
        }
    }

    /// Saves the state and then sends the message. Each of the two flags is a bug.
    fn save_and_send(
        &self,
        to: Id,
        message: Message,
        sends_first: bool,
        skips_save: bool,
        io: &mut Io<Self>,
    ) {
        if !sends_first && !skips_save {
            io.save(self);
        }
        io.send(to, message);
        if sends_first {
            io.save(self);
        }
    }

    /// Serves the frozen key again, which only a bug does.
    fn thaw(&mut self) {
        for state in &mut self.keys {
            if let Frozen(value) = *state {
                *state = Owned(value);
            }
        }
    }
}
