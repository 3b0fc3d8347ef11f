//! A correct design in which one bug at a time is planted, to test the judge.
//!
//! The nodes form a ring, and each one retries the news until its successor acknowledges it. A node hears of
//! a death from only one other node, so no redundant message hides a bug.

use std::collections::BTreeSet;

use design::failure_gossip::{Dead, FailureGossip};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::planted::Expected::{self, Harmless, Loses};
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::failure_gossip::FailureGossipWorld;

const BUGS: &[(&str, Expected)] = &[
    ("the witness reports before it saves", Loses(Live)),
    ("the witness forwards before it saves", Loses(Live)),
    ("a receiver reports before it saves", Harmless("without an ack, its predecessor sends the news again")),
    ("a receiver forwards before it saves", Harmless("without an ack, its predecessor sends the news again")),
    ("a receiver acks before it saves", Loses(Live)),
    ("the witness does not save", Loses(Live)),
    ("a receiver does not save", Loses(Live)),
    ("only the newest deaths are saved", Loses(Live)),
    ("only the first deaths are saved", Loses(Live)),
    ("a restart clears the disk", Loses(Live)),
    ("no report after a restart", Loses(Live)),
    ("nothing is pending after a restart", Loses(Live)),
    ("a duplicate counts as news", Loses(Live)),
    ("a duplicate gets no ack", Harmless("the predecessor retries forever, which costs only traffic")),
    ("an old ack clears all pending deaths", Loses(Live)),
    ("an ack from any node counts", Loses(Live)),
    ("news replaces the pending deaths", Loses(Live)),
    ("the alarm is not set again", Loses(Live)),
    ("the alarm is not set in start", Loses(Live)),
    ("a silent successor is reported dead", Loses(Safe)),
];

#[test]
fn planted_bugs_lose_the_right_star() {
    are_caught::<FailureGossipWorld>(launch::<Process>, [20, 25, 35], BUGS);
}

struct Process {
    dead: BTreeSet<Id>,
    /// The deaths that the successor has not acknowledged.
    pending: BTreeSet<Id>,
    /// The number of retries since the last ack.
    retries: u32,
}

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Deaths { nodes: BTreeSet<Id> },
    Ack { nodes: BTreeSet<Id> },
}

/// After this many retries, the successor may be dead without this node knowing it.
const SUSPECT_AFTER: u32 = 8;

impl Member for Process {
    type Task = FailureGossip;
    type Message = Message;
    type Disk = BTreeSet<Id>;

    fn start(disk: Option<BTreeSet<Id>>, io: &mut Io<Self>) -> Self {
        let dead = disk.unwrap_or_default();
        if has("a restart clears the disk") {
            io.save(&BTreeSet::new());
        }
        if !has("no report after a restart") {
            report(&dead, io);
        }
        // Acks are not saved, so the successor gets all deaths again.
        let pending = if has("nothing is pending after a restart") { BTreeSet::new() } else { dead.clone() };
        let process = Process { dead, pending, retries: 0 };
        process.forward(io);
        if !has("the alarm is not set in start") {
            io.alarm(timer());
        }
        process
    }

    fn request(&mut self, Dead(node): Dead, io: &mut Io<Self>) {
        self.learn(&BTreeSet::from([node]), "the witness", io);
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Deaths { nodes } => {
                if has("a duplicate gets no ack") && nodes.is_subset(&self.dead) {
                    return;
                }
                if has("a receiver acks before it saves") {
                    io.send(from, Message::Ack { nodes: nodes.clone() });
                    return self.learn(&nodes, "a receiver", io);
                }
                self.learn(&nodes, "a receiver", io);
                io.send(from, Message::Ack { nodes });
            }
            Message::Ack { nodes } => {
                if from != self.successor(io) && !has("an ack from any node counts") {
                    return;
                }
                self.retries = 0;
                if has("an old ack clears all pending deaths") {
                    self.pending.clear();
                }
                self.pending.retain(|node| !nodes.contains(node));
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.pending.is_empty() {
            return;
        }
        self.retries += 1;
        self.forward(io);
        if self.retries.is_multiple_of(SUSPECT_AFTER) {
            // Two dead nodes can block each other's news on the ring, so also bypass the successor.
            let peer = io.random(0..io.members() as u64) as Id;
            io.send(peer, Message::Deaths { nodes: self.dead.clone() });
            if has("a silent successor is reported dead") {
                io.report(Dead(self.successor(io)));
            }
        }
        if !has("the alarm is not set again") {
            io.alarm(timer());
        }
    }
}

impl Process {
    /// Saves, reports and forwards the deaths that are new. `role` is the first part of some bugs' names.
    fn learn(&mut self, nodes: &BTreeSet<Id>, role: &str, io: &mut Io<Self>) {
        let news = if has("a duplicate counts as news") { nodes.clone() } else { nodes - &self.dead };
        if news.is_empty() {
            return;
        }
        let is_first = self.dead.is_empty();
        let successor = self.successor(io);
        self.dead.extend(&news);
        if has("news replaces the pending deaths") {
            self.pending.clear();
        }
        // A new successor has acknowledged nothing yet.
        self.pending.extend(if news.contains(&successor) { &self.dead } else { &news });

        if has(&format!("{role} reports before it saves")) {
            report(&news, io);
        }
        if has(&format!("{role} forwards before it saves")) {
            self.forward(io);
        }
        let skips_save =
            has(&format!("{role} does not save")) || has("only the first deaths are saved") && !is_first;
        if !skips_save {
            io.save(if has("only the newest deaths are saved") { &news } else { &self.dead });
        }
        report(&news, io);
        if !has(&format!("{role} forwards before it saves")) {
            self.forward(io);
        }
        io.alarm(timer());
    }

    fn forward(&self, io: &mut Io<Self>) {
        if !self.pending.is_empty() {
            io.send(self.successor(io), Message::Deaths { nodes: self.pending.clone() });
        }
    }

    /// The next node on the ring that is not known to be dead.
    fn successor(&self, io: &Io<Self>) -> Id {
        let mut ring = (1..io.members()).map(|offset| (io.me() + offset) % io.members());
        ring.find(|node| !self.dead.contains(node)).expect("most nodes are alive")
    }
}

fn report(nodes: &BTreeSet<Id>, io: &mut Io<Process>) {
    nodes.iter().for_each(|node| io.report(Dead(*node)));
}
