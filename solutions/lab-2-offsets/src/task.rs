//! Design task: partial resynchronisation.
//!
//! Three nodes hold the same data, a list of writes. At first, node 0 is the master and accepts the clients'
//! writes. Sometimes an operator promotes another node ([`Request::Lead`]) and reconfigures the others
//! ([`Request::Follow`]). That request may arrive seconds later. Until then the old master keeps running, and
//! some clients keep writing to it. The operator may repeat a request, and always does after a node's crash.
//!
//! **The promise.** A replica that comes back never continues a history that is not its own, and soon has
//! exactly what its master has.
//!
//! A node reports its list whenever the list changes: `io.report(writes)`. A crash erases that report, so a
//! node must also report when it starts.
//!
//! - *Safe*: no list mixes two histories, and no replica accepts a client's write. A master never loses what
//!   it has reported, even in a crash. After a promotion, only the new master's list counts, and all other
//!   writes may be lost.
//! - *Live*: the master accepts every write, and two seconds after the faults, all nodes have its list.
//!
//! A node can crash in the middle of a call: messages that it has already sent still arrive, and unsaved
//! state is lost. A write takes 200 bytes in a message.
//!
//! A node uses [`Io`]: `io.send(to, message)`, `io.alarm(after)` (which replaces any earlier alarm),
//! `io.save(&disk)` and `io.report(…)`. After a crash, `start` gets the last save. An `Id` is a number.
//!
//! **Read next**, in `labs/given/design/src`: `lib.rs` for the possible faults, `io.rs` for the methods of
//! `io`, and `catch_up.rs` for this task's types.

use core_types::Millis;
use design::catch_up::{CatchUp, Request, Write};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 2.10>
/// The master sends each write at once. Twice a second a replica sends its history, and the master replies
/// with what is missing. A node saves all its state: a master must, and a replica then fetches less.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Process {
    master: Id,
    history: History,
    writes: Vec<Write>,
}

/// Describes a list without its writes: which masters have appended to it, and how long it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct History {
    /// One term for each promotion, oldest first. The initial master's term has no entry.
    terms: Vec<Term>,
    length: usize,
}

/// The period from one promotion to the next.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Term {
    /// The length of the list at the promotion.
    start: usize,
    /// Random, because two masters that do not know of each other must not choose the same ID.
    id: u32,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// A replica's history, from which the master can tell what it lacks.
    Heartbeat { history: History },
    /// The master's history, and the last writes of its list.
    Append { history: History, suffix: Vec<Write> },
}

const HEARTBEAT_INTERVAL: Millis = Millis(500);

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
                let common = self.history.common_prefix(&history);
                let suffix_start = history.length - suffix.len();

                // A stale message would shorten the list, and one after a gap would skip writes. The next
                // heartbeat fetches whatever is missing.
                let is_stale = history.terms == self.history.terms && history.length <= self.history.length;
                let leaves_gap = suffix_start > common;
                if is_stale || leaves_gap {
                    return;
                }

                // Writes after the common prefix came from an old master, and the new one never had them.
                // Dropping only those avoids a full synchronisation.
                self.writes.truncate(common);
                self.writes.extend(&suffix[common - suffix_start..]);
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
                let id = io.random(0..1 << 32) as u32;
                self.history.terms.push(Term { start: self.history.length, id });
                io.save(self);
            }

            Request::Follow(master) => {
                self.master = master;
                io.save(self);
            }

            Request::Write(write) if self.master == io.me() => {
                self.writes.push(write);
                self.history.length += 1;

                // Save first, so that no other node sees a write that a crash could undo.
                io.save(self);
                io.report(self.writes.clone());
                for other in io.others() {
                    io.send(other, Message::Append { history: self.history.clone(), suffix: vec![write] });
                }
            }
            _ => {}
        }
    }
}

impl History {
    /// The length of the common prefix of two lists. Within one term, one list is a prefix of the other, so
    /// they agree until the last term that they share ends in either of them.
    fn common_prefix(&self, other: &History) -> usize {
        let pairs = self.terms.iter().zip(&other.terms);
        let shared_terms = pairs.take_while(|(ours, theirs)| ours == theirs).count();
        self.length_before(shared_terms).min(other.length_before(shared_terms))
    }

    /// The length of the list when the term with this index began, or its current length if there is no such
    /// term.
    fn length_before(&self, index: usize) -> usize {
        self.terms.get(index).map_or(self.length, |term| term.start)
    }
}
// </exercise>
