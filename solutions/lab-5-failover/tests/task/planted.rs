//! A correct design with planted bugs. An election begins with a pre-vote, which does not change the epoch.
//! A candidate saves its own vote only when it has won, and the leader is saved too, so that it can go on
//! leading after a restart.

use core_types::Millis;
use design::one_leader::{Leader, OneLeader};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::planted::Expected::{Harmless, Loses};
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::one_leader::OneLeaderWorld;

const MAJORITY: usize = 3;
/// The shortest election timeouts to try, in milliseconds.
const TIMERS: [u64; 3] = [300, 450, 600];

struct Process {
    state: State,
    role: Role,
    /// The members that support this one in its current pre-vote or election, including itself.
    supporters: Vec<Id>,
    last_heartbeat: Option<Millis>,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct State {
    epoch: u64,
    voted_for: Option<Id>,
    leader: Option<Id>,
}

#[derive(Clone, Copy, PartialEq)]
enum Role {
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

#[derive(Debug, Serialize, Deserialize)]
struct Message {
    kind: Kind,
    epoch: u64,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Kind {
    RequestPreVote,
    PreVote,
    RequestVote,
    Vote,
    Heartbeat,
}

impl Member for Process {
    type Task = OneLeader;
    type Message = Message;
    type Disk = State;

    fn start(disk: Option<State>, io: &mut Io<Self>) -> Self {
        let state = disk.unwrap_or_default();
        let role = if state.leader == Some(io.me()) { Role::Leader } else { Role::Follower };
        let process = Process { state, role, supporters: Vec::new(), last_heartbeat: None };
        if !has("the report is not repeated after a restart") {
            process.report(io);
        }
        let skips_alarm = has("no alarm at the start") || has("no alarm after a restart") && disk.is_some();
        if !skips_alarm {
            reset_election_timer(io);
        }
        process
    }

    fn message(&mut self, from: Id, Message { kind, epoch }: Message, io: &mut Io<Self>) {
        let accepts_stale = match kind {
            Kind::RequestPreVote => has("a stale request for a pre-vote is granted"),
            Kind::PreVote => has("a stale pre-vote counts"),
            Kind::RequestVote => {
                has("a stale request for a vote is granted") || has("only the current epoch limits votes")
            }
            Kind::Vote => has("a stale vote counts"),
            Kind::Heartbeat => has("a stale heartbeat is accepted"),
        };
        if epoch < self.state.epoch && !accepts_stale {
            return;
        }
        if epoch > self.state.epoch {
            self.enter_epoch(epoch);
        }
        match kind {
            Kind::RequestPreVote => {
                let is_recent = |heartbeat: Millis| io.now().since(heartbeat).0 < timer().0 / 2;
                if self.role != Role::Leader && !self.last_heartbeat.is_some_and(is_recent) {
                    io.send(from, Message { kind: Kind::PreVote, epoch });
                }
            }
            Kind::PreVote if self.role == Role::PreCandidate => {
                if self.add_supporter(from, has("a duplicated pre-vote counts twice")) {
                    self.begin_election(io);
                }
            }
            Kind::RequestVote => self.vote(from, epoch, io),
            Kind::Vote if self.role == Role::Candidate || has("a vote counts in any role") => {
                if self.add_supporter(from, has("a duplicated vote counts twice")) {
                    self.win(io);
                }
            }
            Kind::Heartbeat => self.follow(from, io),
            Kind::PreVote | Kind::Vote => {}
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.role == Role::Leader {
            self.broadcast(Kind::Heartbeat, io);
            if !has("no alarm after sending a heartbeat") {
                io.alarm(Millis(timer().0 / 3));
            }
            return;
        }
        self.role = Role::PreCandidate;
        self.supporters = vec![io.me()];
        self.broadcast(Kind::RequestPreVote, io);
        if !has("no alarm after a pre-vote") {
            reset_election_timer(io);
        }
    }
}

impl Process {
    fn enter_epoch(&mut self, epoch: u64) {
        let leader = self.state.leader.filter(|_| has("the leader is kept in a new epoch"));
        self.state = State { epoch, voted_for: None, leader };
        let keeps_role = match self.role {
            Role::Candidate => has("a candidate does not step down"),
            Role::Leader => has("a leader does not step down"),
            Role::Follower | Role::PreCandidate => false,
        };
        if !keeps_role {
            self.role = Role::Follower;
        }
    }

    /// Returns whether a majority now supports this member.
    fn add_supporter(&mut self, from: Id, counts_duplicates: bool) -> bool {
        if !self.supporters.contains(&from) || counts_duplicates {
            self.supporters.push(from);
        }
        self.supporters.len() >= MAJORITY
    }

    /// Nothing is saved yet: a candidate that crashes can no longer win, so it may vote for another one.
    fn begin_election(&mut self, io: &mut Io<Self>) {
        self.enter_epoch(self.state.epoch + 1);
        self.role = Role::Candidate;
        self.state.voted_for = Some(io.me()).filter(|_| !has("a candidate does not record its own vote"));
        if !has("pre-votes count as votes") {
            self.supporters = vec![io.me()];
        }
        self.broadcast(Kind::RequestVote, io);
        if !has("no alarm after a request for votes") {
            reset_election_timer(io);
        }
    }

    fn vote(&mut self, candidate: Id, epoch: u64, io: &mut Io<Self>) {
        let has_voted = self.state.voted_for.is_some_and(|voted_for| voted_for != candidate);
        let ignores_vote = has("a member votes twice")
            || has("only the current epoch limits votes") && epoch != self.state.epoch;
        if has_voted && !ignores_vote {
            return;
        }
        self.state.voted_for = Some(candidate);
        let saves_late = has("a vote is sent before it is saved");
        if !saves_late && !has("a vote is not saved") {
            self.save(io);
        }
        io.send(candidate, Message { kind: Kind::Vote, epoch });
        if saves_late {
            self.save(io);
        }
        if !has("no alarm after a vote") {
            reset_election_timer(io);
        }
    }

    fn win(&mut self, io: &mut Io<Self>) {
        self.role = Role::Leader;
        self.state.leader = Some(io.me());
        if has("a win is reported before it is saved") {
            self.report(io);
        }
        if has("a win is announced before it is saved") {
            self.broadcast(Kind::Heartbeat, io);
        }
        if !has("a win is not saved") {
            self.save(io);
        }
        self.report(io);
        self.alarm(io);
    }

    fn follow(&mut self, leader: Id, io: &mut Io<Self>) {
        self.role = Role::Follower;
        self.last_heartbeat = Some(io.now());
        if self.state.leader.replace(leader) != Some(leader) {
            if has("a heartbeat clears the vote") {
                self.state.voted_for = None;
            }
            if has("a follower reports before it saves") {
                self.report(io);
            }
            self.save(io);
            self.report(io);
        }
        if !has("no alarm after receiving a heartbeat") {
            reset_election_timer(io);
        }
    }

    fn save(&self, io: &mut Io<Self>) {
        io.save(&State {
            epoch: if has("the epoch is not saved") { 0 } else { self.state.epoch },
            voted_for: self.state.voted_for.filter(|_| !has("`voted_for` is not saved")),
            leader: self.state.leader.filter(|_| !has("the leader is not saved")),
        });
    }

    fn report(&self, io: &mut Io<Self>) {
        if let Some(id) = self.state.leader {
            io.report(Leader { epoch: self.state.epoch, id });
        }
    }

    fn broadcast(&self, kind: Kind, io: &mut Io<Self>) {
        io.others().for_each(|other| io.send(other, Message { kind, epoch: self.state.epoch }));
    }
}

fn reset_election_timer(io: &mut Io<Process>) {
    let jitter = io.random(0..timer().0);
    io.alarm(timer() + Millis(jitter));
}

#[test]
fn planted_bugs_are_caught() {
    let only_a_pre_vote = Harmless("a pre-vote only permits an election, and a needless election is safe");
    let earlier_alarm = Harmless("the earlier alarm is still set, and at worst begins a pre-vote too soon");
    are_caught::<OneLeaderWorld>(
        launch::<Process>,
        TIMERS,
        &[
            ("a vote is sent before it is saved", Loses(Safe)),
            ("a win is reported before it is saved", Loses(Safe)),
            ("a win is announced before it is saved", Loses(Safe)),
            (
                "a follower reports before it saves",
                Harmless("the leader has saved its win, so the report is true"),
            ),
            ("a vote is not saved", Loses(Safe)),
            ("a win is not saved", Loses(Safe)),
            ("the epoch is not saved", Loses(Safe)),
            ("`voted_for` is not saved", Loses(Safe)),
            ("the leader is not saved", Harmless("the next heartbeat or election names a leader again")),
            ("the report is not repeated after a restart", Loses(Live)),
            ("a stale request for a pre-vote is granted", only_a_pre_vote),
            ("a stale pre-vote counts", only_a_pre_vote),
            ("a duplicated pre-vote counts twice", only_a_pre_vote),
            ("a stale request for a vote is granted", Loses(Safe)),
            ("only the current epoch limits votes", Loses(Safe)),
            ("a stale vote counts", Loses(Safe)),
            ("a stale heartbeat is accepted", Loses(Safe)),
            ("a duplicated vote counts twice", Loses(Safe)),
            ("a vote counts in any role", Loses(Safe)),
            ("pre-votes count as votes", Loses(Safe)),
            ("a member votes twice", Loses(Safe)),
            ("a candidate does not record its own vote", Loses(Safe)),
            ("a heartbeat clears the vote", Loses(Safe)),
            ("the leader is kept in a new epoch", Loses(Safe)),
            (
                "a candidate does not step down",
                Harmless("it has not asked for votes in the new epoch, and gets none"),
            ),
            ("a leader does not step down", Loses(Safe)),
            ("no alarm at the start", Loses(Live)),
            ("no alarm after a restart", Loses(Live)),
            ("no alarm after a pre-vote", Loses(Live)),
            ("no alarm after sending a heartbeat", Loses(Live)),
            ("no alarm after a request for votes", earlier_alarm),
            ("no alarm after a vote", earlier_alarm),
            ("no alarm after receiving a heartbeat", earlier_alarm),
        ],
    );
}
