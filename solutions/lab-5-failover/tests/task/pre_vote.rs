//! Raft's election with a pre-vote, in which a refusal tells the sender of a newer epoch. So a member can
//! enter an epoch before it is asked for its vote, and it stays in that epoch when it times out.

use std::collections::BTreeSet;

use core_types::Millis;
use design::one_leader::{Leader, OneLeader};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

pub const NONE: u8 = 0;
/// A vote is saved only if the request has raised the epoch.
pub const SAVES_ONLY_NEW_EPOCH: u8 = 1;
pub const SENT_FIRST_IN_KNOWN_EPOCH: u8 = 2;
pub const TIMEOUT_CLEARS_VOTE: u8 = 3;
pub const VOTE_EXPIRES: u8 = 4;
pub const UNBOUNDED_BACKOFF: u8 = 5;

pub struct Process<const MISTAKE: u8> {
    disk: Disk,
    role: Role,
    supporters: BTreeSet<Id>,
    reported: Option<Leader>,
    /// The number of timeouts since the last message.
    timeouts: u64,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Disk {
    epoch: u64,
    vote: Option<Id>,
    leader: Option<Id>,
}

#[derive(PartialEq)]
enum Role {
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    RequestPreVote { epoch: u64 },
    PreVote { epoch: u64 },
    RequestVote { epoch: u64 },
    Vote { epoch: u64, granted: bool },
    Heartbeat { epoch: u64 },
}

impl<const MISTAKE: u8> Member for Process<MISTAKE> {
    type Task = OneLeader;
    type Message = Message;
    type Disk = Disk;

    fn start(disk: Option<Disk>, io: &mut Io<Self>) -> Self {
        let mut process = Process {
            disk: disk.unwrap_or_default(),
            role: Role::Follower,
            supporters: BTreeSet::new(),
            reported: None,
            timeouts: 0,
        };
        if let Some(leader) = process.disk.leader {
            process.report(leader, io);
        }
        process.reset_election_timer(io);
        process
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        self.timeouts = 0;
        match message {
            Message::RequestPreVote { epoch } if epoch <= self.disk.epoch => self.refuse(from, io),
            Message::RequestPreVote { epoch } => {
                if self.role != Role::Leader {
                    io.send(from, Message::PreVote { epoch });
                }
            }
            Message::PreVote { epoch } => {
                let counts = self.role == Role::PreCandidate && epoch == self.disk.epoch + 1;
                if counts && self.add_supporter(from, io) {
                    self.begin_election(epoch, io);
                }
            }
            Message::RequestVote { epoch } => self.vote(from, epoch, io),
            Message::Vote { epoch, granted } => {
                self.observe(epoch, io);
                let is_current = epoch == self.disk.epoch;
                if self.role == Role::Candidate && is_current && granted && self.add_supporter(from, io) {
                    self.role = Role::Leader;
                    self.report(io.me(), io);
                    self.alarm(io);
                }
            }
            Message::Heartbeat { epoch } if epoch < self.disk.epoch => self.refuse(from, io),
            Message::Heartbeat { epoch } => {
                self.observe(epoch, io);
                self.role = Role::Follower;
                self.report(from, io);
                self.reset_election_timer(io);
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        let epoch = self.disk.epoch;
        if self.role == Role::Leader {
            io.others().for_each(|other| io.send(other, Message::Heartbeat { epoch }));
            return io.alarm(Millis(100));
        }
        self.timeouts += 1;
        if MISTAKE == TIMEOUT_CLEARS_VOTE || MISTAKE == VOTE_EXPIRES && self.timeouts > 100 {
            self.disk.vote = None;
        }
        self.role = Role::PreCandidate;
        self.supporters = BTreeSet::from([io.me()]);
        io.others().for_each(|other| io.send(other, Message::RequestPreVote { epoch: epoch + 1 }));
        self.reset_election_timer(io);
    }
}

impl<const MISTAKE: u8> Process<MISTAKE> {
    fn reset_election_timer(&self, io: &mut Io<Self>) {
        let backoff = if MISTAKE == UNBOUNDED_BACKOFF { self.timeouts.pow(3) } else { 0 };
        let jitter = io.random(0..400);
        io.alarm(Millis(400 + backoff + jitter));
    }

    /// Enters the epoch, if it is newer.
    fn observe(&mut self, epoch: u64, io: &mut Io<Self>) {
        if epoch > self.disk.epoch {
            self.disk = Disk { epoch, vote: None, leader: None };
            self.role = Role::Follower;
            if MISTAKE != SAVES_ONLY_NEW_EPOCH {
                io.save(&self.disk);
            }
            self.reset_election_timer(io);
        }
    }

    /// Returns whether a majority now supports this member.
    fn add_supporter(&mut self, from: Id, io: &Io<Self>) -> bool {
        self.supporters.insert(from);
        self.supporters.len() > io.members() / 2
    }

    fn begin_election(&mut self, epoch: u64, io: &mut Io<Self>) {
        self.observe(epoch, io);
        self.disk.vote = Some(io.me());
        io.save(&self.disk);
        self.role = Role::Candidate;
        self.supporters = BTreeSet::from([io.me()]);
        io.others().for_each(|other| io.send(other, Message::RequestVote { epoch }));
    }

    fn vote(&mut self, candidate: Id, epoch: u64, io: &mut Io<Self>) {
        let is_known_epoch = epoch <= self.disk.epoch;
        self.observe(epoch, io);
        if epoch < self.disk.epoch || self.disk.vote.is_some_and(|vote| vote != candidate) {
            return self.refuse(candidate, io);
        }

        self.disk.vote = Some(candidate);
        let saves_late = MISTAKE == SENT_FIRST_IN_KNOWN_EPOCH && is_known_epoch;
        let skips_save = MISTAKE == SAVES_ONLY_NEW_EPOCH && is_known_epoch;
        if !saves_late && !skips_save {
            io.save(&self.disk);
        }
        if self.role != Role::Leader {
            self.reset_election_timer(io);
        }
        io.send(candidate, Message::Vote { epoch, granted: true });
        if saves_late {
            io.save(&self.disk);
        }
    }

    fn refuse(&self, to: Id, io: &mut Io<Self>) {
        io.send(to, Message::Vote { epoch: self.disk.epoch, granted: false });
    }

    /// Reports the leader of the current epoch, if that is new to this process.
    fn report(&mut self, id: Id, io: &mut Io<Self>) {
        let leader = Leader { epoch: self.disk.epoch, id };
        if self.reported.replace(leader) != Some(leader) {
            self.disk.leader = Some(id);
            io.save(&self.disk);
            io.report(leader);
        }
    }
}
