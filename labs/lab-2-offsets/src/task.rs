//! Design task: partial resynchronisation.
//!
//! Three members hold the same data, a list of writes. At first, member 0 is the master and accepts the
//! clients' writes. Sometimes an operator promotes another member ([`Request::Lead`]) and reconfigures the
//! others ([`Request::Follow`]). That request may arrive seconds later. Until then the old master keeps
//! running, and some clients keep writing to it. After a member's crash, the operator repeats its request.
//!
//! **The promise.** A replica that comes back never continues a history that is not its own, and soon has
//! exactly what its master has.
//!
//! A member reports its list when it starts and whenever the list changes: `io.report(writes)`. A master
//! never loses what it has reported, even in a crash. After a promotion, only the new master's list counts,
//! and all other writes may be lost.
//!
//! A member can crash in the middle of a call: messages that it has already sent still arrive, and unsaved
//! state is lost. A write takes 200 bytes in a message.
//!
//! A process uses [`Io`]: `io.send(to, message)`, `io.alarm(after)` (which replaces any earlier alarm),
//! `io.save(&disk)` and `io.report(…)`. After a crash, `start` gets the last save. An `Id` is a number.
//!
//! **Read next**, in `labs/given/design/src`: `lib.rs` for the possible faults, `io.rs` for the methods of
//! `io`, and `catch_up.rs` for this task's types.

use core_types::Millis;
use design::catch_up::{CatchUp, Request, Write};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 2.10>
/// A replica says how many writes it has, and the master sends the rest. All of it is on the disk, too.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Process {
    master: Id,
    writes: Vec<Write>,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    Have(usize),
    /// After so many writes come these.
    Next(usize, Vec<Write>),
}

impl Member for Process {
    type Task = CatchUp;
    type Message = Message;
    type Disk = Process;

    fn start(disk: Option<Process>, io: &mut Io<Self>) -> Self {
        let process = disk.unwrap_or_default();
        io.report(process.writes.clone());
        io.alarm(Millis(100));
        process
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Have(count) if count < self.writes.len() => {
                io.send(from, Message::Next(count, self.writes[count..].to_vec()));
            }
            Message::Next(count, next) if from == self.master && count == self.writes.len() => {
                self.writes.extend(next);
                io.save(self);
                io.report(self.writes.clone());
            }
            _ => {}
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.master != io.me() {
            io.send(self.master, Message::Have(self.writes.len()));
        }
        io.alarm(Millis(100));
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        match request {
            Request::Lead => self.master = io.me(),
            Request::Follow(master) => self.master = master,
            Request::Write(write) if self.master == io.me() => self.writes.push(write),
            Request::Write(_) => return,
        }
        io.save(self);
        io.report(self.writes.clone());
    }
}
// </exercise>
