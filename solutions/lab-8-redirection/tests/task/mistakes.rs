//! Answers in which the source sends the keys one at a time, each with at most one mistake.

use core_types::Millis;
use design::live_migration::{Answer, Client, KEYS, Key, LiveMigration, Request, Value};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

pub const NONE: u8 = 0;
pub const STILL_COUNTED: u8 = 1;
pub const SENT_ONCE: u8 = 2;
pub const COPIED_AGAIN: u8 = 3;
pub const NOT_SAVED: u8 = 4;
pub const FORGETS_THAT_IT_LEFT: u8 = 5;
pub const TAKEN_BACK: u8 = 6;
pub const ALL_AT_ONCE: u8 = 7;
pub const NEEDS_FORMER_NODE: u8 = 8;
pub const COMES_BACK: u8 = 9;
pub const ON_DEMAND: u8 = 10;
pub const GIVES_UP: u8 = 11;
pub const SKIPS_AHEAD: u8 = 12;
pub const HASTY_RETRIES: u8 = 13;
pub const FIRST_KEY_SAVED_LATE: u8 = 14;

pub struct Process<const MISTAKE: u8> {
    slot: Slot,
    waiting: Vec<(Client, Key)>,
    /// After a restart, the node does nothing until the previous owner has replied.
    is_recovering: bool,
    /// How often this node has sent keys.
    attempts: u32,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Slot {
    keys: Vec<KeyState>,
    to: Option<Id>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyState {
    Before,
    Here(Value),
    Leaving(Value),
    Gone,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    Take(Vec<(Key, Value)>),
    Taken(Vec<Key>),
    Restarted,
    Resume,
}

impl<const MISTAKE: u8> Member for Process<MISTAKE> {
    type Task = LiveMigration;
    type Message = Message;
    type Disk = Slot;

    fn start(disk: Option<Slot>, io: &mut Io<Self>) -> Self {
        let first = if io.me() == 0 { KeyState::Here(Value::default()) } else { KeyState::Before };
        let is_recovering = MISTAKE == NEEDS_FORMER_NODE && io.me() > 0 && disk.is_some();
        let slot = disk.unwrap_or(Slot { keys: vec![first; KEYS], to: None });
        io.alarm(Millis(100));
        Process { slot, waiting: Vec::new(), is_recovering, attempts: 0 }
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        match request {
            Request::Incr(..) if self.is_recovering => {}
            Request::Incr(client, key) => {
                let state = &mut self.slot.keys[key];
                match (*state, self.slot.to) {
                    (KeyState::Leaving(value), _) if MISTAKE == STILL_COUNTED => {
                        *state = KeyState::Leaving(value.plus_one());
                        io.save(&self.slot);
                        io.report(Answer::Value(client, value.plus_one()));
                    }
                    (KeyState::Here(value), Some(to)) if MISTAKE == ON_DEMAND => {
                        *state = KeyState::Leaving(value);
                        io.save(&self.slot);
                        self.waiting.push((client, key));
                        io.send(to, Message::Take(vec![(key, value)]));
                        io.alarm(Millis(100));
                    }
                    (KeyState::Here(value), _) => {
                        *state = KeyState::Here(value.plus_one());
                        io.save(&self.slot);
                        io.report(Answer::Value(client, value.plus_one()));
                    }
                    (KeyState::Gone, Some(to)) => io.report(Answer::Ask(client, to)),
                    _ => self.waiting.push((client, key)),
                }
            }
            Request::Move(to) => {
                if self.slot.to.replace(to).is_none() {
                    self.alarm(io);
                }
            }
        }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Restarted => io.send(from, Message::Resume),
            Message::Resume => self.is_recovering = false,
            Message::Take(keys) => {
                for (key, value) in &keys {
                    let is_new = self.slot.keys[*key] == KeyState::Before;
                    let has_left = self.slot.keys[*key] == KeyState::Gone;
                    if is_new || MISTAKE == COPIED_AGAIN || has_left && MISTAKE == COMES_BACK {
                        let skipped = if MISTAKE == SKIPS_AHEAD { 100 } else { 0 };
                        self.slot.keys[*key] =
                            KeyState::Here((0..skipped).fold(*value, |value, _| value.plus_one()));
                    }
                }
                if MISTAKE != NOT_SAVED {
                    io.save(&self.slot);
                }
                io.send(from, Message::Taken(keys.into_iter().map(|(key, _)| key).collect()));
            }
            Message::Taken(keys) => {
                let is_new = |key: &Key| self.slot.keys[*key] != KeyState::Gone;
                if keys.iter().any(is_new) {
                    keys.iter().for_each(|key| self.slot.keys[*key] = KeyState::Gone);
                    io.save(&self.slot);
                    if MISTAKE != ON_DEMAND {
                        self.alarm(io);
                    }
                }
            }
        }
        for (client, key) in std::mem::take(&mut self.waiting) {
            self.request(Request::Incr(client, key), io);
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.is_recovering {
            io.send(io.me() - 1, Message::Restarted);
            return io.alarm(Millis(100));
        }
        let Some(to) = self.slot.to else { return };
        let leaving = self.slot.keys.iter().any(|state| matches!(state, KeyState::Leaving(_)));
        if leaving && MISTAKE == TAKEN_BACK {
            for state in &mut self.slot.keys {
                if let KeyState::Leaving(value) = *state {
                    *state = KeyState::Here(value);
                }
            }
            io.save(&self.slot);
            return io.alarm(Millis(100));
        }
        // The first key is sent while the node handles the operator's request.
        let saves_late = MISTAKE == FIRST_KEY_SAVED_LATE
            && self.slot.keys.iter().all(|state| matches!(state, KeyState::Here(_)));
        if !leaving && MISTAKE != ON_DEMAND {
            let limit = if MISTAKE == ALL_AT_ONCE { KEYS } else { 1 };
            let here = self.slot.keys.iter_mut().filter(|state| matches!(state, KeyState::Here(_)));
            for state in here.take(limit) {
                if let KeyState::Here(value) = *state {
                    *state = KeyState::Leaving(value);
                }
            }
            if MISTAKE != FORGETS_THAT_IT_LEFT && !saves_late {
                io.save(&self.slot);
            }
        }
        let keys = self.slot.keys.iter().enumerate();
        let keys: Vec<_> = keys
            .filter_map(|(key, state)| match state {
                KeyState::Leaving(value) => Some((key, *value)),
                _ => None,
            })
            .collect();
        self.attempts += 1;
        if keys.is_empty() || MISTAKE == GIVES_UP && self.attempts > 100 {
            return;
        }
        if MISTAKE == SENT_ONCE {
            keys.iter().for_each(|(key, _)| self.slot.keys[*key] = KeyState::Gone);
        }
        io.send(to, Message::Take(keys));
        if saves_late {
            io.save(&self.slot);
        }
        io.alarm(Millis(if MISTAKE == HASTY_RETRIES { 1 } else { 100 }));
    }
}
