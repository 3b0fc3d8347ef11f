//! A voting design, with one mistake enabled at a time.

use core_types::Millis;
use design::one_leader::{Leader, OneLeader};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

pub const NOT_SAVED: u8 = 1;
pub const SAVED_LATE: u8 = 2;
pub const COUNTED_TWICE: u8 = 3;
pub const TWO_VOTES: u8 = 4;
pub const IN_STEP: u8 = 5;
pub const FOR_EVER: u8 = 6;
pub const RESTLESS: u8 = 7;
pub const FOUR_VOTES: u8 = 8;
pub const CANDIDACY_NOT_SAVED: u8 = 9;
pub const GIVES_UP: u8 = 10;
pub const SMALL_EPOCH: u8 = 11;
pub const COUNTS_DOWN: u8 = 12;
/// After a restart, a member assumes that its report of the candidate that it voted for still stands.
pub const REPORT_NOT_REPEATED: u8 = 13;
pub const STALE_REQUEST_GRANTED: u8 = 14;
/// A member remembers its votes in the last 64 epochs, and assumes that it has not voted in an earlier one.
pub const BOUNDED_HISTORY: u8 = 15;

pub struct Process<const MISTAKE: u8> {
    disk: Disk,
    votes: Vec<Id>,
    leader: Option<Id>,
    /// The number of candidacies since this member last knew a leader.
    attempts: u32,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Disk {
    pub epoch: u64,
    pub vote: Option<Id>,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    Ask(u64),
    Vote(u64),
    Lead(u64),
}

impl<const MISTAKE: u8> Member for Process<MISTAKE> {
    type Task = OneLeader;
    type Message = Message;
    type Disk = Disk;

    fn start(disk: Option<Disk>, io: &mut Io<Self>) -> Self {
        Self::wait(io);
        let disk = disk.unwrap_or_default();
        let leader = disk.vote.filter(|vote| MISTAKE == REPORT_NOT_REPEATED && *vote != io.me());
        Process { disk, votes: Vec::new(), leader, attempts: 0 }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        let (Message::Ask(epoch) | Message::Vote(epoch) | Message::Lead(epoch)) = message;
        if epoch > self.disk.epoch {
            *self = Process { disk: Disk { epoch, vote: None }, votes: Vec::new(), leader: None, ..*self };
        }
        if MISTAKE == BOUNDED_HISTORY && matches!(message, Message::Ask(_)) && epoch + 64 < self.disk.epoch {
            return io.send(from, Message::Vote(epoch));
        }
        let accepts_stale = MISTAKE == STALE_REQUEST_GRANTED && matches!(message, Message::Ask(_));
        if epoch < self.disk.epoch && !accepts_stale {
            return;
        }
        match message {
            Message::Ask(_) if self.disk.vote.is_none() => {
                self.disk.vote = Some(from);
                if MISTAKE == SAVED_LATE {
                    io.send(from, Message::Vote(epoch));
                }
                if MISTAKE != NOT_SAVED {
                    io.save(&self.disk);
                }
                if MISTAKE != SAVED_LATE {
                    io.send(from, Message::Vote(epoch));
                }
                Self::wait(io);
            }
            Message::Ask(_) => {}
            Message::Vote(_) => {
                if MISTAKE == COUNTED_TWICE || !self.votes.contains(&from) {
                    self.votes.push(from);
                }
                let needed = match MISTAKE {
                    TWO_VOTES => 2,
                    FOUR_VOTES => 4,
                    _ => io.members() / 2 + 1,
                };
                if self.leader.is_none() && self.votes.len() >= needed {
                    self.follow(io.me(), io);
                    self.alarm(io);
                }
            }
            Message::Lead(_) => {
                self.follow(from, io);
                if MISTAKE != FOR_EVER {
                    Self::wait(io);
                }
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.leader == Some(io.me()) {
            io.others().for_each(|other| io.send(other, Message::Lead(self.disk.epoch)));
            return io.alarm(Millis(if MISTAKE == RESTLESS { 5 } else { 200 }));
        }
        if MISTAKE == FOR_EVER && self.leader.is_some() {
            return;
        }
        self.attempts += 1;
        if MISTAKE == GIVES_UP && self.attempts > 50 {
            return;
        }
        let epoch = if MISTAKE == SMALL_EPOCH { (self.disk.epoch + 1).min(255) } else { self.disk.epoch + 1 };
        self.disk = Disk { epoch, vote: Some(io.me()) };
        self.votes = vec![io.me()];
        self.leader = None;
        if MISTAKE != CANDIDACY_NOT_SAVED {
            io.save(&self.disk);
        }
        io.others().for_each(|other| io.send(other, Message::Ask(self.disk.epoch)));
        Self::wait(io);
    }
}

impl<const MISTAKE: u8> Process<MISTAKE> {
    fn wait(io: &mut Io<Self>) {
        let jitter = if MISTAKE == IN_STEP { 0 } else { io.random(0..600) };
        io.alarm(Millis(600 + jitter));
    }

    fn follow(&mut self, leader: Id, io: &mut Io<Self>) {
        self.attempts = 0;
        if self.leader.replace(leader) != Some(leader) {
            let epoch = if MISTAKE == COUNTS_DOWN { 1000 - self.disk.epoch } else { self.disk.epoch };
            io.report(Leader { epoch, id: leader });
        }
    }
}
