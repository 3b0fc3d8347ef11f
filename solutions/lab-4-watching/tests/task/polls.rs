//! A sentinel that misses the master's heartbeats polls the others, with one mistake enabled at a time.

use std::collections::BTreeSet;

use core_types::Millis;
use design::failure_detection::{FailureDetection, MASTER, Master};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

pub const KEEPS_VOTES: u8 = 1;
pub const KEEPS_VOTES_WHILE_SILENT: u8 = 2;
pub const COUNTS_QUEUED_VOTES: u8 = 3;
pub const DOWN_AT_START: u8 = 4;
/// After 2000 refusals, a sentinel takes any vote for agreement, so that a dispute does not last for ever.
pub const OVERRULES_THE_OTHERS: u8 = 5;

const BEAT: Millis = Millis(500);
const TIMEOUT: Millis = Millis(4000);
const POLL: Millis = Millis(100);

pub struct Process<const MISTAKE: u8> {
    heard: Millis,
    /// When the current poll began. The time also identifies the poll.
    poll: Option<u64>,
    votes: BTreeSet<Id>,
    /// How many votes have contradicted this sentinel since the last heartbeat.
    refusals: u64,
    view: Master,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    Beat,
    IsDown { poll: u64 },
    Vote { poll: u64, down: bool },
}

impl<const MISTAKE: u8> Member for Process<MISTAKE> {
    type Task = FailureDetection;
    type Message = Message;
    type Disk = ();

    fn start(_disk: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(if io.me() == MASTER { BEAT } else { TIMEOUT });
        let mut view = Master::Up;
        if MISTAKE == DOWN_AT_START && io.me() != MASTER {
            view = Master::Down;
            io.report(view);
        }
        Process { heard: io.now(), poll: None, votes: BTreeSet::new(), refusals: 0, view }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        let before = self.view;
        match message {
            Message::Beat => {
                (self.heard, self.poll, self.view) = (io.now(), None, Master::Up);
                self.refusals = 0;
                if MISTAKE != KEEPS_VOTES {
                    self.votes.clear();
                }
                io.alarm(TIMEOUT);
            }
            Message::IsDown { poll } => {
                io.send(from, Message::Vote { poll, down: io.now().since(self.heard) >= TIMEOUT });
            }
            Message::Vote { down: false, .. } if MISTAKE != OVERRULES_THE_OTHERS || self.refusals < 2000 => {
                self.refusals += 1;
                self.votes.remove(&from);
            }
            Message::Vote { poll, .. } => {
                let is_fresh = io.now().since(Millis(poll)) <= POLL || MISTAKE == COUNTS_QUEUED_VOTES;
                if self.poll == Some(poll) && is_fresh {
                    self.votes.insert(from);
                    if self.votes.len() >= 2 {
                        self.view = Master::Down;
                    }
                }
            }
        }
        if self.view != before {
            io.report(self.view);
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if io.me() == MASTER {
            io.others().for_each(|sentinel| io.send(sentinel, Message::Beat));
            return io.alarm(BEAT);
        }
        if !matches!(MISTAKE, KEEPS_VOTES | KEEPS_VOTES_WHILE_SILENT) {
            self.votes.clear();
        }
        let poll = *self.poll.insert(io.now().0);
        io.others()
            .filter(|other| *other != MASTER)
            .for_each(|other| io.send(other, Message::IsDown { poll }));
        io.alarm(POLL);
    }
}
