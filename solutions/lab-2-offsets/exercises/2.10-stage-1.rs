use core_types::Millis;
use design::catch_up::{CatchUp, Request, Write};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 2.10>
/// A replica tells the master how many writes it has, and gets the rest. If it has more than the master, it
/// gets the whole list. Each node saves all its state.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Process {
    master: Id,
    writes: Vec<Write>,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// The replica has `count` writes.
    Heartbeat { count: usize },
    /// The replica keeps its first `count` writes, and replaces the rest with these.
    Append { count: usize, writes: Vec<Write> },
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
            Message::Heartbeat { count } if self.master == io.me() && count != self.writes.len() => {
                // A longer list has writes from an old master, and we cannot tell where they begin. A full
                // synchronisation is right in every case.
                let count = if count > self.writes.len() { 0 } else { count };
                io.send(from, Message::Append { count, writes: self.writes[count..].to_vec() });
            }

            // An old master may still be sending, and its writes belong to another history.
            Message::Append { count, writes } if self.master == from && count <= self.writes.len() => {
                self.writes.truncate(count);
                self.writes.extend(writes);
                io.save(self);
                io.report(self.writes.clone());
            }
            _ => {}
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.master != io.me() {
            io.send(self.master, Message::Heartbeat { count: self.writes.len() });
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
