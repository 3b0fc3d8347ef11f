use core_types::Millis;
use design::catch_up::{CatchUp, Request, Write};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 2.10>
/// A replica sends its history, and the master replies with what is missing, or with the whole list if the
/// IDs differ. Each node saves all its state.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Process {
    master: Id,
    history: History,
    writes: Vec<Write>,
}

/// Describes a list without its writes: which history it belongs to, and how long it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct History {
    /// The replication ID, which changes with each promotion.
    id: u32,
    length: usize,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// A replica's history, from which the master can tell what it lacks.
    Heartbeat { history: History },
    /// The master's history, and the last writes of its list.
    Append { history: History, suffix: Vec<Write> },
}

const HEARTBEAT_INTERVAL: Millis = Millis(100);

impl Member for Process {
    type Task = CatchUp;
    type Message = Message;
    type Disk = Process;

    fn start(disk: Option<Process>, io: &mut Io<Self>) -> Self {
        let process = disk.unwrap_or_default();
        io.report(process.writes.clone());
        io.alarm(HEARTBEAT_INTERVAL);
        process
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            // Lengths alone would not do: after a promotion, two lists of the same length may differ.
            Message::Heartbeat { history } if self.master == io.me() && history != self.history => {
                let suffix = self.writes[self.history.common_prefix(&history)..].to_vec();
                io.send(from, Message::Append { history: self.history.clone(), suffix });
            }

            // An old master may still be sending, and its writes belong to another history.
            Message::Append { history, suffix } if self.master == from => {
                let suffix_start = history.length - suffix.len();
                let leaves_gap = suffix_start > self.writes.len();
                if leaves_gap {
                    return;
                }

                self.writes.truncate(suffix_start);
                self.writes.extend(suffix);
                self.history = history;
                io.save(self);
                io.report(self.writes.clone());
            }
            _ => {}
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.master != io.me() {
            io.send(self.master, Message::Heartbeat { history: self.history.clone() });
        }
        io.alarm(HEARTBEAT_INTERVAL);
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        match request {
            // The old master may still append to its list, so the writes from here on need a new ID.
            Request::Lead if self.master != io.me() => {
                self.master = io.me();
                self.history.id += 1;
                io.save(self);
            }

            Request::Follow(master) => {
                self.master = master;
                io.save(self);
            }

            Request::Write(write) if self.master == io.me() => {
                self.writes.push(write);
                self.history.length += 1;
                io.save(self);
                io.report(self.writes.clone());
            }
            _ => {}
        }
    }
}

impl History {
    /// How many writes two lists are known to share. With the same ID, one list is a prefix of the other.
    /// Otherwise they may differ anywhere, so the replica needs a full synchronisation.
    fn common_prefix(&self, other: &History) -> usize {
        if self.id == other.id { self.length.min(other.length) } else { 0 }
    }
}
// </exercise>
