//! A bounded backlog with a full synchronisation behind it, with one planted bug at a time.
//!
//! The replica buffers the writes that arrive early, and asks for the missing ones with a heartbeat. Each bug
//! is behind a limit or a timeout that only a long storm reaches.

use std::collections::BTreeMap;

use core_types::Millis;
use design::replica_sync::{Data, MASTER, REPLICA, ReplicaSync, Request};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::planted::Expected::Loses;
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::replica_sync::ReplicaSyncWorld;

/// A replica that lacks more writes than this gets a snapshot.
const BACKLOG: usize = 256;
/// The most early writes that the replica keeps.
const BUFFER: usize = 1024;

#[derive(Default)]
struct Process {
    data: Data,
    /// The number of writes that `data` reflects.
    offset: usize,
    /// On the master: every write so far.
    log: Vec<Request>,
    /// On the master: the greatest offset in any heartbeat, and how often it has replied to that offset.
    acknowledged: usize,
    replies: u32,
    /// On the replica: the writes that wait for an earlier one, by their offsets.
    buffer: BTreeMap<usize, Request>,
    /// When the first of them arrived.
    gap_since: Option<Millis>,
}

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Heartbeat { offset: usize },
    Writes { offset: usize, writes: Vec<Request> },
    Snapshot { offset: usize, data: Data },
}

impl Member for Process {
    type Task = ReplicaSync;
    type Message = Message;
    type Disk = (usize, Data);

    fn start(disk: Option<(usize, Data)>, io: &mut Io<Self>) -> Self {
        let (offset, data) = disk.unwrap_or_default();
        if io.me() == REPLICA {
            io.report(data.clone());
            io.alarm(timer());
        }
        Process { data, offset, ..Process::default() }
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        io.send(REPLICA, Message::Writes { offset: self.offset, writes: vec![request] });
        self.log.push(request);
        self.apply(request);
        self.offset += 1;
    }

    fn message(&mut self, _from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Heartbeat { offset } => self.answer_heartbeat(offset, io),
            Message::Writes { offset, writes } => self.receive_writes(offset, writes, io),
            Message::Snapshot { offset, data } if offset > self.offset => {
                self.load_snapshot(offset, data, io)
            }
            Message::Snapshot { .. } => {}
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        io.send(MASTER, Message::Heartbeat { offset: self.offset });
        io.alarm(timer());
    }
}

impl Process {
    fn answer_heartbeat(&mut self, offset: usize, io: &mut Io<Self>) {
        // The replica saves before it sends an offset, so a smaller one is a late message.
        if offset < self.acknowledged {
            return;
        }
        if offset > self.acknowledged {
            self.acknowledged = offset;
            self.replies = 0;
        }
        if offset == self.offset {
            return;
        }
        self.replies += 1;
        if self.replies > 200 && has("the master gives up after 200 replies") {
            return;
        }

        if self.offset - offset > BACKLOG {
            io.send(REPLICA, Message::Snapshot { offset: self.offset, data: self.data.clone() });
        } else {
            io.send(REPLICA, Message::Writes { offset, writes: self.log[offset..].to_vec() });
        }
    }

    fn receive_writes(&mut self, offset: usize, writes: Vec<Request>, io: &mut Io<Self>) {
        self.buffer.extend((offset..).zip(writes).filter(|(offset, _)| *offset >= self.offset));
        let gap_age = io.now().since(self.gap_since.unwrap_or(io.now()));
        let skips_gap = self.buffer.len() > BUFFER && has("a full buffer is flushed")
            || offset > self.offset + BUFFER && has("a write far ahead closes the gap")
            || gap_age > Millis::from_secs(240) && has("a gap is skipped after four minutes");
        if self.buffer.len() > BUFFER {
            self.buffer.pop_last();
        }

        let before = self.offset;
        while let Some(entry) = self.buffer.first_entry()
            && (*entry.key() <= self.offset || skips_gap)
        {
            let (offset, request) = entry.remove_entry();
            self.apply(request);
            self.offset = self.offset.max(offset + 1);
        }
        self.gap_since = if self.buffer.is_empty() { None } else { self.gap_since.or(Some(io.now())) };
        if self.offset > before {
            io.save(&(self.offset, self.data.clone()));
            io.report(self.data.clone());
        }
    }

    fn load_snapshot(&mut self, offset: usize, data: Data, io: &mut Io<Self>) {
        self.data = data;
        self.offset = offset;
        self.buffer.clear();
        self.gap_since = None;
        if !has("a snapshot is not saved") {
            io.save(&(self.offset, self.data.clone()));
        }
        io.report(self.data.clone());
    }

    fn apply(&mut self, request: Request) {
        match request {
            Request::Set(key, value) => self.data.insert(key, value),
            Request::Delete(key) => self.data.remove(&key),
        };
    }
}

#[test]
fn long_storms_catch_the_bugs_behind_a_limit() {
    are_caught::<ReplicaSyncWorld>(
        launch::<Process>,
        [400, 700, 1000],
        &[
            ("a full buffer is flushed", Loses(Safe)),
            ("a gap is skipped after four minutes", Loses(Safe)),
            ("a write far ahead closes the gap", Loses(Safe)),
            ("a snapshot is not saved", Loses(Live)),
            ("the master gives up after 200 replies", Loses(Live)),
        ],
    );
}
