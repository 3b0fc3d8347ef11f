//! A correct design in which one bug at a time is planted, to test the judge.
//!
//! It is Paxos with a stable leader. A candidate chooses a ballot and sends `Prepare`. The `Promise` of one
//! other node makes a majority, and tells the candidate that node's counter. From then on, a ticket is sold
//! once another node has accepted it in this ballot. A node that restarts is always a follower.

use core_types::Millis;
use design::lossless_failover::{Answer, Client, Incr, LosslessFailover};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::planted::Expected::{self, Harmless, Loses};
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::lossless_failover::LosslessFailoverWorld;

const SAVED_AS_OWNER: Expected =
    Harmless("a candidate's own promise counts only when it becomes the owner, and it saves the ballot then");

const BUGS: &[(&str, Expected)] = &[
    ("Prepare is sent before the save", SAVED_AS_OWNER),
    ("Promise is sent before the save", Loses(Safe)),
    ("Accept is sent before the save", Harmless("a crash in between also loses the pending sale")),
    ("Accepted is sent before the save", Loses(Safe)),
    ("a ticket is reported before it is accepted", Loses(Safe)),
    ("the state in Prepare is not saved", SAVED_AS_OWNER),
    ("the state in Promise is not saved", Loses(Safe)),
    ("the state in Accept is not saved", Loses(Safe)),
    ("the state in Accepted is not saved", Loses(Safe)),
    ("the ballot is not saved", Loses(Safe)),
    ("the counter is not saved", Loses(Safe)),
    ("an old Prepare is granted", Loses(Safe)),
    ("an old Promise counts", Loses(Safe)),
    ("an old Accept is accepted", Loses(Safe)),
    ("an old Accepted counts", Harmless("counters never shrink, so the sender's later promises include it")),
    ("a late Accept lowers the counter", Loses(Safe)),
    ("a duplicate Promise resets the counter", Loses(Safe)),
    ("any Accepted sells all pending tickets", Loses(Safe)),
    ("the counter in a Promise is ignored", Loses(Safe)),
    ("pending tickets survive a new ballot", Loses(Safe)),
    ("a restarted owner or candidate sells at once", Loses(Safe)),
    ("a Promise is saved only in a new round", Loses(Safe)),
    ("in a known round, Promise is sent before the save", Loses(Safe)),
    ("a sale stops waiting after 30 s", Loses(Safe)),
    ("more than 200 pending tickets are sold at once", Loses(Safe)),
    ("a candidate stops waiting after 30 s", Loses(Safe)),
    ("a node that is 100 tickets ahead does not follow", Loses(Live)),
    ("the alarm is not set in start", Loses(Live)),
    ("a candidate does not set the alarm again", Loses(Live)),
    ("the owner does not set the alarm again", Loses(Live)),
    ("a follower does not set the alarm again", Loses(Live)),
];

#[test]
fn planted_bugs_lose_the_right_star() {
    are_caught::<LosslessFailoverWorld>(launch::<Process>, [80, 150, 250], BUGS);
}

struct Process {
    state: State,
    role: Role,
    /// The tickets that no other node has accepted yet.
    pending: Vec<(u64, Client)>,
    /// When the last message arrived.
    last_heard: Millis,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct State {
    /// The greatest ballot that this node has seen.
    ballot: Ballot,
    counter: u64,
}

/// The candidate's ID breaks ties, so no two nodes use the same ballot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Ballot {
    round: u64,
    candidate: Id,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Follower,
    Candidate,
    Owner,
}

/// Every message carries its sender's state.
#[derive(Debug, Serialize, Deserialize)]
struct Message {
    kind: Kind,
    state: State,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Kind {
    Prepare,
    Promise,
    /// Also the owner's heartbeat.
    Accept,
    Accepted,
}

impl Member for Process {
    type Task = LosslessFailover;
    type Message = Message;
    type Disk = State;

    fn start(disk: Option<State>, io: &mut Io<Self>) -> Self {
        let mut state = disk.unwrap_or_default();
        if has("the ballot is not saved") {
            state.ballot = Ballot::default();
        }
        if has("the counter is not saved") {
            state.counter = 0;
        }
        if disk.is_none() || !has("the alarm is not set in start") {
            reset_election_timeout(io);
        }
        let resumes = has("a restarted owner or candidate sells at once")
            && disk.is_some()
            && state.ballot.candidate == io.me();
        let role = if resumes { Role::Owner } else { Role::Follower };
        Process { state, role, pending: Vec::new(), last_heard: io.now() }
    }

    fn request(&mut self, Incr(client): Incr, io: &mut Io<Self>) {
        let owner = self.state.ballot.candidate;
        if self.role == Role::Owner {
            self.state.counter += 1;
            if has("a ticket is reported before it is accepted") {
                io.report(Answer::Ticket(client, self.state.counter));
            } else {
                self.pending.push((self.state.counter, client));
            }
            self.save_and_send(Kind::Accept, io.others(), io);
            let gives_up = has("a sale stops waiting after 30 s") && self.has_waited_long(io)
                || has("more than 200 pending tickets are sold at once") && self.pending.len() > 200;
            if gives_up {
                self.pending.drain(..).for_each(|(ticket, client)| io.report(Answer::Ticket(client, ticket)));
            }
        } else if self.has_waited_long(io) && has("a candidate stops waiting after 30 s") {
            self.state.counter += 1;
            io.save(&self.state);
            io.report(Answer::Ticket(client, self.state.counter));
        } else if owner != io.me() {
            io.report(Answer::Moved(client, owner));
        }
    }

    fn message(&mut self, from: Id, Message { kind, state }: Message, io: &mut Io<Self>) {
        self.last_heard = io.now();
        let ignores_ballot = has(match kind {
            Kind::Prepare => "an old Prepare is granted",
            Kind::Promise => "an old Promise counts",
            Kind::Accept => "an old Accept is accepted",
            Kind::Accepted => "an old Accepted counts",
        });
        if state.ballot < self.state.ballot && !ignores_ballot {
            return;
        }
        match kind {
            Kind::Prepare => {
                let is_known_round = state.ballot.round == self.state.ballot.round;
                self.follow(state.ballot, io);
                let skips_save = is_known_round && has("a Promise is saved only in a new round");
                if skips_save || is_known_round && has("in a known round, Promise is sent before the save") {
                    io.send(from, Message { kind: Kind::Promise, state: self.state });
                    if !skips_save {
                        io.save(&self.state);
                    }
                } else {
                    self.save_and_send(Kind::Promise, [from], io);
                }
            }
            Kind::Accept => {
                self.follow(state.ballot, io);
                if self.state.counter > state.counter + 100
                    && has("a node that is 100 tickets ahead does not follow")
                {
                    return;
                }
                if state.counter > self.state.counter || has("a late Accept lowers the counter") {
                    self.state.counter = state.counter;
                }
                self.save_and_send(Kind::Accepted, [from], io);
            }
            Kind::Promise if self.role == Role::Candidate => {
                self.role = Role::Owner;
                if !has("the counter in a Promise is ignored") {
                    self.state.counter = self.state.counter.max(state.counter);
                }
                self.alarm(io);
            }
            Kind::Promise if has("a duplicate Promise resets the counter") => {
                self.state.counter = state.counter;
            }
            Kind::Promise => {}
            Kind::Accepted => {
                let accepts_all = has("any Accepted sells all pending tickets");
                let sold = self.pending.extract_if(.., |(ticket, _)| *ticket <= state.counter || accepts_all);
                sold.for_each(|(ticket, client)| io.report(Answer::Ticket(client, ticket)));
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.role == Role::Owner {
            self.save_and_send(Kind::Accept, io.others(), io);
            if !has("the owner does not set the alarm again") {
                io.alarm(timer());
            }
        } else {
            self.enter(Ballot { round: self.state.ballot.round + 1, candidate: io.me() }, Role::Candidate);
            self.save_and_send(Kind::Prepare, io.others(), io);
            if !has("a candidate does not set the alarm again") {
                reset_election_timeout(io);
            }
        }
    }
}

impl Process {
    fn has_waited_long(&self, io: &Io<Self>) -> bool {
        io.now().since(self.last_heard) > Millis(30_000)
    }

    fn follow(&mut self, ballot: Ballot, io: &mut Io<Self>) {
        self.enter(ballot, Role::Follower);
        if !has("a follower does not set the alarm again") {
            reset_election_timeout(io);
        }
    }

    fn enter(&mut self, ballot: Ballot, role: Role) {
        self.state.ballot = ballot;
        self.role = role;
        // Another owner may sell the same numbers in the new ballot.
        if !has("pending tickets survive a new ballot") {
            self.pending.clear();
        }
    }

    /// Saves the state, and then sends it to these nodes.
    fn save_and_send(&self, kind: Kind, nodes: impl IntoIterator<Item = Id>, io: &mut Io<Self>) {
        let (sent_early, not_saved) = match kind {
            Kind::Prepare => ("Prepare is sent before the save", "the state in Prepare is not saved"),
            Kind::Promise => ("Promise is sent before the save", "the state in Promise is not saved"),
            Kind::Accept => ("Accept is sent before the save", "the state in Accept is not saved"),
            Kind::Accepted => ("Accepted is sent before the save", "the state in Accepted is not saved"),
        };
        let sends_first = has(sent_early);
        if !sends_first && !has(not_saved) {
            io.save(&self.state);
        }
        nodes.into_iter().for_each(|node| io.send(node, Message { kind, state: self.state }));
        if sends_first {
            io.save(&self.state);
        }
    }
}

/// The timeout is three to five heartbeats, so that two nodes rarely become candidates at once.
fn reset_election_timeout(io: &mut Io<Process>) {
    let timeout = io.random(3 * timer().0..5 * timer().0);
    io.alarm(Millis(timeout));
}
