//! Log repair as in Raft, with one planted bug at a time.
//!
//! Each entry carries the term of the master that appended it, and two logs with the same term at one index
//! are equal up to there. The master sends heartbeats. A replica whose log does not match rejects them, and
//! the master tries again from an earlier index.

use design::catch_up::{CatchUp, Request, Write};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::planted::Expected::{Harmless, Loses};
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::catch_up::CatchUpWorld;

#[derive(Debug, Default, Serialize, Deserialize)]
struct Process {
    master: Id,
    /// How often this node has been promoted.
    promotions: u32,
    log: Vec<Entry>,
}

/// There is no election, so a term is unique only together with its master.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Term {
    master: Id,
    promotions: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    term: Term,
    write: Write,
}

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Append(Append),
    /// The logs do not match, and the master should send its entries from this index.
    Reject {
        retry_from: usize,
    },
}

/// The master's log from the index `start` to its end.
#[derive(Debug, Serialize, Deserialize)]
struct Append {
    term: Term,
    start: usize,
    /// The term of the entry before `start`.
    previous_term: Option<Term>,
    entries: Vec<Entry>,
}

impl Member for Process {
    type Task = CatchUp;
    type Message = Message;
    type Disk = Process;

    fn start(disk: Option<Process>, io: &mut Io<Self>) -> Self {
        let is_restart = disk.is_some();
        let mut process = disk.unwrap_or_default();
        if has("the role is not saved") {
            process.master = 0;
        }
        if has("the number of promotions is not saved") {
            process.promotions = 0;
        }
        if has("the log is not saved") {
            process.log.clear();
        }
        if !has("no report at startup") {
            process.report(io);
        }
        if !has(if is_restart { "no timer after a restart" } else { "no timer at the first start" }) {
            io.alarm(timer());
        }
        process
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        let is_master = self.master == io.me();
        match request {
            Request::Lead if !is_master || has("no check for a repeated promotion") => self.lead(io),
            Request::Follow(master) => {
                self.master = master;
                if !has("no save after Follow") {
                    io.save(self);
                }
            }
            Request::Write(write) if is_master || has("no check of the role before a write") => {
                self.write(write, io);
            }
            Request::Lead | Request::Write(_) => {}
        }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Append(append) if from == self.master || has("no check of the sender") => {
                self.append(from, append, io);
            }
            Message::Reject { retry_from } if self.master == io.me() || has("a replica answers Reject") => {
                io.send(from, self.entries_from(retry_from.min(self.log.len()), io.me()));
            }
            _ => {}
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        let is_master = self.master == io.me();
        if is_master {
            self.broadcast(self.log.len(), io);
        }
        if !has(if is_master { "no timer after a heartbeat" } else { "no timer on a replica" }) {
            io.alarm(timer());
        }
    }
}

impl Process {
    fn lead(&mut self, io: &mut Io<Self>) {
        self.master = io.me();
        if !has("a promotion begins no term") {
            self.promotions += 1;
        }
        if has("a promotion sets the timer before the save") {
            io.alarm(timer());
        }
        if has("a promotion reports before the save") {
            self.report(io);
        }
        if has("a promotion sends before the save") {
            self.broadcast(self.log.len(), io);
        }
        if !has("no save after a promotion") {
            io.save(self);
        }
        self.broadcast(self.log.len(), io);
    }

    fn write(&mut self, write: Write, io: &mut Io<Self>) {
        let index = self.log.len();
        self.log.push(Entry { term: self.term(io.me()), write });
        if has("a write is reported before the save") {
            self.report(io);
        }
        if has("a write is sent before the save") {
            self.broadcast(index, io);
        }
        if !has("no save after a write") {
            io.save(self);
        }
        self.report(io);
        self.broadcast(index, io);
    }

    fn append(&mut self, from: Id, append: Append, io: &mut Io<Self>) {
        let Append { term, start, previous_term, entries } = append;
        if start > self.log.len() {
            if !has("no check for gaps") {
                return io.send(from, Message::Reject { retry_from: self.log.len() });
            }
        } else if self.term_before(start) != previous_term && !has("no check of the previous term") {
            // Skip the whole conflicting term, so that each term costs one round trip.
            let conflict = self.term_before(start);
            let retry_from = self.log.iter().position(|entry| Some(entry.term) == conflict).unwrap_or(0);
            return io.send(from, Message::Reject { retry_from });
        }

        // Within one term the master's log only grows, so a shorter one is from an older message.
        let is_shorter = start + entries.len() < self.log.len();
        let is_stale = is_shorter && self.term_before(self.log.len()) == Some(term);
        let is_known = self.log.get(start..) == Some(&entries);
        if is_known
            || is_stale && !has("no check for stale messages")
            || is_shorter && has("a longer log is never truncated")
        {
            return;
        }

        self.log.truncate(start);
        self.log.extend(entries);
        if has("a replica reports before the save") {
            self.report(io);
        }
        if !has("a replica does not save new entries") {
            io.save(self);
        }
        self.report(io);
    }

    fn term(&self, me: Id) -> Term {
        let master = if has("a term does not name its master") { 0 } else { me };
        Term { master, promotions: self.promotions }
    }

    fn term_before(&self, index: usize) -> Option<Term> {
        self.log[..index].last().map(|entry| entry.term)
    }

    fn entries_from(&self, start: usize, me: Id) -> Message {
        let entries = self.log[start..].to_vec();
        Message::Append(Append {
            term: self.term(me),
            start,
            previous_term: self.term_before(start),
            entries,
        })
    }

    fn broadcast(&self, start: usize, io: &mut Io<Self>) {
        for other in io.others() {
            io.send(other, self.entries_from(start, io.me()));
        }
    }

    fn report(&self, io: &mut Io<Self>) {
        io.report(self.log.iter().map(|entry| entry.write).collect());
    }
}

#[test]
fn planted_bugs_lose_the_right_star() {
    let fetches_again = Harmless("a replica may restart with an older log, and a promotion saves all of it");
    are_caught::<CatchUpWorld>(
        launch::<Process>,
        [200, 300, 450],
        &[
            ("a write is sent before the save", Loses(Safe)),
            ("a write is reported before the save", Loses(Safe)),
            ("a promotion sends before the save", Loses(Safe)),
            ("a promotion reports before the save", Loses(Safe)),
            (
                "a promotion sets the timer before the save",
                Harmless("a crash cancels the timer, so it is as if the request had been lost"),
            ),
            ("a replica reports before the save", fetches_again),
            ("a replica does not save new entries", fetches_again),
            ("no save after a write", Loses(Safe)),
            ("no save after a promotion", Loses(Safe)),
            (
                "no save after Follow",
                Harmless("the role is saved with any change of the log, and the operator repeats Follow"),
            ),
            ("the role is not saved", Loses(Safe)),
            ("the number of promotions is not saved", Loses(Safe)),
            ("the log is not saved", Loses(Safe)),
            ("a promotion begins no term", Loses(Safe)),
            ("a term does not name its master", Loses(Safe)),
            ("no check of the sender", Loses(Safe)),
            ("no check of the previous term", Loses(Safe)),
            ("no check for gaps", Loses(Safe)),
            ("no check of the role before a write", Loses(Safe)),
            ("no check for stale messages", Harmless("a replica may lag, and the next heartbeat repairs it")),
            ("no check for a repeated promotion", Harmless("another term changes no entry's history")),
            (
                "a replica answers Reject",
                Harmless("its log is a valid history, and only its replicas take it"),
            ),
            ("a longer log is never truncated", Loses(Live)),
            ("no timer at the first start", Loses(Live)),
            ("no timer after a restart", Loses(Live)),
            ("no timer after a heartbeat", Loses(Live)),
            ("no timer on a replica", Loses(Live)),
            ("no report at startup", Loses(Live)),
        ],
    );
}
