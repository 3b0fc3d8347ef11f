//! A tree whose nodes buffer early writes, with one planted bug at a time. Each bug needs a long storm.
//!
//! A node that adds no write for a while asks its ancestors in turn.

use std::collections::BTreeMap;

use core_types::Millis;
use design::thirty_replicas::{MASTER, ThirtyReplicas, Write};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::earns;
use storm::answers::planted::Expected::Loses;
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::thirty_replicas::ThirtyReplicasWorld;

#[derive(Default)]
struct Process {
    log: Vec<Write>,
    /// The writes that have arrived before their turn, by their indexes in the log.
    early: BTreeMap<usize, Write>,
    /// When the oldest of them arrived.
    gap_since: Option<Millis>,
    /// How often this node has asked since it last added a write.
    tries: usize,
    /// For each node, the offset of its last `Fetch`, and when it first asked for that.
    fetches: BTreeMap<Id, (usize, Millis)>,
}

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    /// The writes that follow the first `offset`.
    Append { offset: usize, writes: Vec<Write> },
    /// The sender has `offset` writes, and requests the rest.
    Fetch { offset: usize },
}

const MIN_TIMEOUT: Millis = Millis(160);

impl Member for Process {
    type Task = ThirtyReplicas;
    type Message = Message;
    type Disk = ();

    fn start(_disk: Option<()>, io: &mut Io<Self>) -> Self {
        if io.me() != MASTER {
            restart_timer(io);
        }
        Process::default()
    }

    fn request(&mut self, write: Write, io: &mut Io<Self>) {
        self.log.push(write);
        io.report(write);
        self.forward(self.log.len() - 1, io);
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Append { offset, writes } => self.receive(offset, writes, io),
            Message::Fetch { offset } if offset < self.log.len() => self.reply(from, offset, io),
            Message::Fetch { .. } => {}
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        let parent = |node: &Id| node.checked_sub(1).map(|node| node / 3);
        let ancestors: Vec<Id> = std::iter::successors(parent(&io.me()), parent).collect();
        self.tries += 1;
        io.send(ancestors[self.tries % ancestors.len()], Message::Fetch { offset: self.log.len() });
        restart_timer(io);
    }
}

impl Process {
    fn receive(&mut self, offset: usize, writes: Vec<Write>, io: &mut Io<Self>) {
        let before = self.log.len();
        if offset > before + 64 && has("a write that is far ahead only restarts the timer") {
            return restart_timer(io);
        }
        self.early.extend((offset..).zip(writes).filter(|(index, _)| *index >= before));

        while let Some((&index, &write)) = self.early.first_key_value()
            && (index == self.log.len() || self.skips_gap(index - self.log.len(), io.now()))
        {
            self.early.remove(&index);
            self.log.push(write);
            io.report(write);
        }
        self.gap_since = if self.early.is_empty() { None } else { self.gap_since.or(Some(io.now())) };

        if self.log.len() > before {
            self.tries = 0;
            self.forward(before, io);
            restart_timer(io);
        }
    }

    /// Whether a bug makes this node stop waiting for the `missing` writes.
    fn skips_gap(&self, missing: usize, now: Millis) -> bool {
        let waited = self.gap_since.map_or(Millis::ZERO, |since| now.since(since));
        (missing > 32 && has("a gap of over 32 writes is skipped"))
            || (missing > 500 && has("a gap of over 500 writes is skipped"))
            || (self.early.len() > 512 && has("a buffer of 512 writes is flushed when it is full"))
            || (waited > Millis(45_000) && has("a gap is skipped after 45 s"))
    }

    fn reply(&mut self, to: Id, offset: usize, io: &mut Io<Self>) {
        if self.log.len() - offset > 512 && has("the backlog has 512 writes") {
            return;
        }

        let fetch = self.fetches.entry(to).or_insert((offset, io.now()));
        if fetch.0 != offset {
            *fetch = (offset, io.now());
        }
        if io.now().since(fetch.1) > Millis(10_000)
            && has("a request is ignored once it has repeated for 10 s")
        {
            return;
        }
        io.send(to, Message::Append { offset, writes: self.log[offset..].to_vec() });
    }

    fn forward(&self, offset: usize, io: &mut Io<Self>) {
        let first_child = 3 * io.me() + 1;
        for child in first_child..(first_child + 3).min(io.members()) {
            io.send(child, Message::Append { offset, writes: self.log[offset..].to_vec() });
        }
    }
}

/// The planted [`timer`] is zero outside of [`are_caught`].
fn restart_timer(io: &mut Io<Process>) {
    io.alarm(timer().max(MIN_TIMEOUT));
}

#[test]
fn a_reorder_buffer_earns_all_stars() {
    earns::<ThirtyReplicasWorld>("a reorder buffer", launch::<Process>);
}

#[test]
fn limits_on_buffers_and_on_waiting_lose_the_right_star() {
    are_caught::<ThirtyReplicasWorld>(
        launch::<Process>,
        [160, 200, 250],
        &[
            ("a gap of over 32 writes is skipped", Loses(Safe)),
            ("a gap of over 500 writes is skipped", Loses(Safe)),
            ("a buffer of 512 writes is flushed when it is full", Loses(Safe)),
            ("a gap is skipped after 45 s", Loses(Safe)),
            ("the backlog has 512 writes", Loses(Live)),
            ("a request is ignored once it has repeated for 10 s", Loses(Live)),
            ("a write that is far ahead only restarts the timer", Loses(Live)),
        ],
    );
}
