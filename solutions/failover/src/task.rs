//! Your design: one leader.
//!
//! Five sentinels watch each other, and one of them leads. Each reports which member it considers the leader:
//! `io.report(Leader { epoch, id })`.
//!
//! **The promise.** There are never two leaders in one epoch. When the leader has died, the others soon have a new
//! one, of an epoch of its own, and all agree on it.
//!
//! You decide how they agree: what they send to each other, what they remember, and what they save on disk, and when.
//!
//! A process uses [`Io`]: `io.send(to, message)`, `io.alarm(after)` (a new alarm replaces the one before),
//! `io.save(&disk)`, and `io.report(…)`. After a crash, `start` gets what was saved last. An `Id` is a plain number.
//!
//! **Read next**, in `labs/given/design/src`: `lib.rs` says what can happen to a process, `io.rs` has all of `io`,
//! and `one_leader.rs` this task's types.

use core_types::Millis;
use design::one_leader::{Leader, OneLeader};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 5.9>
/// One vote an epoch, and a majority of votes makes a leader.
pub struct Process {
    disk: Ballot,
    role: Role,
    /// The last leader heard of in the current epoch.
    leader: Option<Id>,
}

/// What must survive a crash: in which epoch this member is, and whom it has voted for there.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Ballot {
    epoch: u64,
    vote: Option<Id>,
}

enum Role {
    Follower,
    /// These have voted for it. A vote that arrives twice counts once.
    Candidate(Vec<bool>),
    Leader,
}

/// All that members say to each other. Each message begins with its epoch.
#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// "I stand for election."
    Stand(u64),
    /// "You have my vote."
    Vote(u64),
    /// "I lead."
    Lead(u64),
}

/// A leader says that it is there so often.
const BEAT: Millis = Millis(200);

impl Member for Process {
    type Task = OneLeader;
    type Message = Message;
    type Disk = Ballot;

    fn start(disk: Option<Ballot>, io: &mut Io<Self>) -> Self {
        let mut process = Process { disk: disk.unwrap_or_default(), role: Role::Follower, leader: None };
        process.wait(io);
        process
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        let (Message::Stand(epoch) | Message::Vote(epoch) | Message::Lead(epoch)) = message;
        if epoch < self.disk.epoch {
            return;
        }
        if epoch > self.disk.epoch {
            self.disk = Ballot { epoch, vote: None };
            self.role = Role::Follower;
            self.leader = None;
        }
        match message {
            Message::Stand(_) if self.disk.vote.is_none_or(|vote| vote == from) => {
                self.disk.vote = Some(from);
                // Save first: then a crash between the two steps costs a vote. The other way round, this member could
                // vote twice.
                io.save(&self.disk);
                io.send(from, Message::Vote(epoch));
                self.wait(io);
            }
            Message::Stand(_) => {}
            Message::Vote(_) => {
                let Role::Candidate(votes) = &mut self.role else { return };
                votes[from] = true;
                if votes.iter().filter(|has_voted| **has_voted).count() > io.members() / 2 {
                    self.role = Role::Leader;
                    self.follow(io.me(), io);
                    self.alarm(io);
                }
            }
            Message::Lead(_) => {
                self.follow(from, io);
                self.wait(io);
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if let Role::Leader = self.role {
            io.others().for_each(|other| io.send(other, Message::Lead(self.disk.epoch)));
            return io.alarm(BEAT);
        }
        self.disk = Ballot { epoch: self.disk.epoch + 1, vote: Some(io.me()) };
        self.role = Role::Candidate((0..io.members()).map(|member| member == io.me()).collect());
        self.leader = None;
        io.save(&self.disk);
        io.others().for_each(|other| io.send(other, Message::Stand(self.disk.epoch)));
        self.wait(io);
    }
}

impl Process {
    /// Gives the others time: three beats, and a random part more, so that two seldom stand at once.
    fn wait(&mut self, io: &mut Io<Self>) {
        let more = io.random(0..3 * BEAT.0);
        io.alarm(Millis(3 * BEAT.0 + more));
    }

    fn follow(&mut self, leader: Id, io: &mut Io<Self>) {
        if self.leader.replace(leader) != Some(leader) {
            io.report(Leader { epoch: self.disk.epoch, id: leader });
        }
    }
}
// </exercise>
