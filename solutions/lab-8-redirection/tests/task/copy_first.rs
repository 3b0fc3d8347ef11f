//! An answer that hands over the whole slot at once. It copies the slot while clients use it, and then copies
//! the changes. When only a few changes remain, it blocks the clients and completes the handover.

use core_types::Millis;
use design::live_migration::{Answer, Client, KEYS, Key, LiveMigration, Request, Value};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::Safe;
use storm::answers::planted::Expected::Loses;
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::live_migration::LiveMigrationWorld;

/// The handover is one short step, so only a cut that begins in that step finds this bug.
#[test]
fn a_handover_that_times_out_is_caught() {
    let bugs = [("the source resumes after a timeout", Loses(Safe))];
    are_caught::<LiveMigrationWorld>(launch::<Process>, [15_000, 30_000, 60_000], &bugs);
}

pub struct Process {
    slot: Slot,
    /// The values that the target has saved so far.
    copied: Vec<Option<Value>>,
    /// The batch that is in flight.
    copy: Vec<(Key, Value)>,
    /// Clients that are blocked during the handover.
    waiting: Vec<(Client, Key)>,
    /// When the handover began, or the node started.
    blocked_at: Millis,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Slot {
    stage: Stage,
    keys: Vec<Value>,
    to: Option<Id>,
    /// The number of the batch. It identifies late replies to earlier batches, even after a crash.
    round: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    Before,
    Owner,
    Leaving,
    Gone,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    Copy(u64, Vec<(Key, Value)>),
    Copied(u64),
    /// The last keys, together with the ownership of the slot.
    Own(Vec<(Key, Value)>),
    Owned,
}

impl Member for Process {
    type Task = LiveMigration;
    type Message = Message;
    type Disk = Slot;

    fn start(disk: Option<Slot>, io: &mut Io<Self>) -> Self {
        let stage = if io.me() == 0 { Stage::Owner } else { Stage::Before };
        let slot = disk.unwrap_or(Slot { stage, keys: vec![Value::default(); KEYS], to: None, round: 0 });
        let mut process = Process {
            slot,
            copied: vec![None; KEYS],
            copy: Vec::new(),
            waiting: Vec::new(),
            blocked_at: io.now(),
        };
        process.alarm(io);
        process
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        match (request, self.slot.stage) {
            (Request::Incr(client, key), Stage::Owner) => {
                self.slot.keys[key] = self.slot.keys[key].plus_one();
                io.save(&self.slot);
                io.report(Answer::Value(client, self.slot.keys[key]));
            }
            (Request::Incr(client, _), Stage::Gone) => {
                self.slot.to.into_iter().for_each(|to| io.report(Answer::Ask(client, to)));
            }
            (Request::Incr(client, key), _) => self.waiting.push((client, key)),
            (Request::Move(to), _) => {
                if self.slot.to.replace(to).is_none() {
                    self.alarm(io);
                }
            }
        }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Copy(round, keys) => {
                self.write(&keys, io);
                io.send(from, Message::Copied(round));
            }
            Message::Copied(round) => {
                if round == self.slot.round {
                    self.copy.drain(..).for_each(|(key, value)| self.copied[key] = Some(value));
                    self.alarm(io);
                }
            }
            Message::Own(keys) => {
                if self.slot.stage == Stage::Before {
                    self.slot.stage = Stage::Owner;
                    self.write(&keys, io);
                }
                io.send(from, Message::Owned);
            }
            Message::Owned => {
                self.slot.stage = Stage::Gone;
                io.save(&self.slot);
            }
        }
        for (client, key) in std::mem::take(&mut self.waiting) {
            self.request(Request::Incr(client, key), io);
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        let Some(to) = self.slot.to else { return };
        let is_timed_out = self.slot.stage == Stage::Leaving && io.now().since(self.blocked_at) > timer();
        if is_timed_out && has("the source resumes after a timeout") {
            self.slot.stage = Stage::Owner;
            self.copied.fill(None);
        }

        let keys = self.slot.keys.iter().copied().enumerate();
        let left: Vec<_> = keys.filter(|(key, value)| self.copied[*key] != Some(*value)).collect();
        if self.slot.stage == Stage::Owner && left.len() <= 2 {
            self.slot.stage = Stage::Leaving;
            self.blocked_at = io.now();
            io.save(&self.slot);
        }
        match self.slot.stage {
            Stage::Owner => {
                self.slot.round += 1;
                io.save(&self.slot);
                self.copy = left.clone();
                io.send(to, Message::Copy(self.slot.round, left));
            }
            Stage::Leaving => io.send(to, Message::Own(left)),
            Stage::Before | Stage::Gone => return,
        }
        io.alarm(Millis(200));
    }
}

impl Process {
    /// Saves the keys. Messages may be reordered, so the greater value is kept: it is the newer one.
    fn write(&mut self, keys: &[(Key, Value)], io: &mut Io<Self>) {
        if self.slot.stage != Stage::Gone {
            keys.iter().for_each(|(key, value)| self.slot.keys[*key] = self.slot.keys[*key].max(*value));
        }
        io.save(&self.slot);
    }
}
