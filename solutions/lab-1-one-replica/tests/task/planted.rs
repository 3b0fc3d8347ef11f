//! Selective repeat, with one planted bug at a time.
//!
//! The master numbers its writes, and retransmits each one until the replica has acknowledged it. The replica
//! buffers the writes that arrive early, and never asks for anything.

use std::collections::BTreeMap;

use design::replica_sync::{Data, MASTER, REPLICA, ReplicaSync, Request};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::planted::Expected::{Harmless, Loses};
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::replica_sync::ReplicaSyncWorld;

#[derive(Default)]
struct Process {
    /// On the master: every write so far.
    log: Vec<Request>,
    /// On the master: the writes that the replica has not acknowledged, by their numbers.
    unacknowledged: BTreeMap<usize, Request>,
    replica: Replica,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct Replica {
    data: Data,
    /// The number of the last write that is part of `data`.
    applied: usize,
    /// The writes that wait for an earlier one.
    buffer: BTreeMap<usize, Request>,
}

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Writes { writes: BTreeMap<usize, Request> },
    Ack { numbers: Vec<usize> },
}

impl Member for Process {
    type Task = ReplicaSync;
    type Message = Message;
    type Disk = Replica;

    fn start(disk: Option<Replica>, io: &mut Io<Self>) -> Self {
        let mut replica = disk.unwrap_or_default();
        if has("the data is not saved") {
            replica.data.clear();
        }
        if has("the position is not saved") {
            replica.applied = 0;
        }
        if has("the buffer is not saved") {
            replica.buffer.clear();
        }
        if !has("no report at startup") {
            io.report(replica.data.clone());
        }
        if io.me() == MASTER && !has("no timer at startup") {
            io.alarm(timer());
        }
        Process { replica, ..Process::default() }
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        if has("a repeated Set is dropped")
            && matches!(request, Request::Set(..))
            && self.log.contains(&request)
        {
            return;
        }
        self.log.push(request);
        let number = self.log.len();
        self.unacknowledged.insert(number, request);
        io.send(REPLICA, Message::Writes { writes: BTreeMap::from([(number, request)]) });
    }

    fn message(&mut self, _from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Writes { writes } => self.replica.receive(writes, io),
            Message::Ack { numbers } if has("an acknowledgement covers all earlier writes") => {
                self.unacknowledged.retain(|number, _| Some(number) > numbers.last());
            }
            Message::Ack { numbers } => self.unacknowledged.retain(|number, _| !numbers.contains(number)),
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        let is_idle = self.unacknowledged.is_empty();
        if !is_idle {
            io.send(REPLICA, Message::Writes { writes: self.unacknowledged.clone() });
        }
        if !has(if is_idle { "no timer after an idle period" } else { "no timer after a retransmission" }) {
            io.alarm(timer());
        }
    }
}

impl Replica {
    fn receive(&mut self, mut writes: BTreeMap<usize, Request>, io: &mut Io<Process>) {
        let mut numbers: Vec<usize> = writes.keys().copied().collect();
        if has("duplicates are not acknowledged") {
            numbers.retain(|number| *number > self.applied);
        }
        if !has("no check for duplicates") {
            writes.retain(|number, _| *number > self.applied);
        }
        self.buffer.append(&mut writes);
        let has_changed = self.apply_buffer();

        // The master forgets an acknowledged write, so the write must be durable first.
        if has("acknowledgement before the save") {
            io.send(MASTER, Message::Ack { numbers: numbers.clone() });
        }
        if has("report before the save") {
            io.report(self.data.clone());
        }
        let skips_save = has("nothing is saved") || has("no save after buffering") && !has_changed;
        if !skips_save {
            io.save(self);
        }
        if has_changed {
            io.report(self.data.clone());
        }
        io.send(MASTER, Message::Ack { numbers });
    }

    /// Applies the buffered writes up to the first gap, and returns whether there were any.
    fn apply_buffer(&mut self) -> bool {
        let mut has_changed = false;
        while let Some(entry) = self.buffer.first_entry()
            && (*entry.key() <= self.applied + 1 || has("no check for gaps"))
        {
            self.applied = self.applied.max(*entry.key());
            match entry.remove() {
                Request::Set(key, value) => self.data.insert(key, value),
                Request::Delete(key) => self.data.remove(&key),
            };
            has_changed = true;
        }
        has_changed
    }
}

#[test]
fn planted_bugs_lose_the_right_star() {
    are_caught::<ReplicaSyncWorld>(
        launch::<Process>,
        [150, 400, 900],
        &[
            ("acknowledgement before the save", Loses(Live)),
            ("report before the save", Harmless("a report may be stale, and the master retransmits")),
            ("nothing is saved", Loses(Live)),
            ("no save after buffering", Loses(Live)),
            ("the data is not saved", Loses(Safe)),
            ("the position is not saved", Loses(Safe)),
            ("the buffer is not saved", Loses(Live)),
            ("no check for duplicates", Loses(Safe)),
            ("no check for gaps", Loses(Safe)),
            ("a repeated Set is dropped", Loses(Safe)),
            ("an acknowledgement covers all earlier writes", Loses(Live)),
            ("duplicates are not acknowledged", Harmless("the replica has them, so this costs only bytes")),
            ("no timer at startup", Loses(Live)),
            ("no timer after an idle period", Loses(Live)),
            ("no timer after a retransmission", Loses(Live)),
            ("no report at startup", Loses(Live)),
        ],
    );
}
