use core_types::Millis;
use design::one_leader::{Leader, OneLeader};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 5.9>
/// Each member has one vote per epoch, and a majority of the votes elects a leader.
/// A candidate counts its voters, so a duplicated vote changes nothing.
pub struct Process {
    /// So far only in memory.
    disk: Ballot,
    role: Role,
    /// The leader of the current epoch, if known.
    leader: Option<Id>,
}

/// This member's epoch, and its vote in that epoch.
#[derive(Default)]
struct Ballot {
    epoch: u64,
    vote: Option<Id>,
}

enum Role {
    Follower,
    Candidate {
        /// For each member, whether it has voted for this candidate. So a duplicated vote counts once.
        votes: Vec<bool>,
    },
    Leader,
}

/// The messages between members. Each carries its epoch.
#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// A candidate requests a vote.
    RequestVote { epoch: u64 },
    /// A member grants its vote.
    Vote { epoch: u64 },
    /// The leader announces that it has won, and later that it is still alive.
    Heartbeat { epoch: u64 },
}

const HEARTBEAT_INTERVAL: Millis = Millis(200);

impl Member for Process {
    type Task = OneLeader;
    type Message = Message;
    type Disk = ();

    fn start(_disk: Option<()>, io: &mut Io<Self>) -> Self {
        let mut process = Process { disk: Ballot::default(), role: Role::Follower, leader: None };
        process.reset_election_timer(io);
        process
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        let (Message::RequestVote { epoch } | Message::Vote { epoch } | Message::Heartbeat { epoch }) =
            message;

        // A late vote must not count in a newer election, and a newer epoch ends any role in the old one.
        if epoch < self.disk.epoch {
            return;
        }
        if epoch > self.disk.epoch {
            self.disk = Ballot { epoch, vote: None };
            self.role = Role::Follower;
            self.leader = None;
        }

        match message {
            // Any two majorities share a member, so one vote per epoch allows only one leader.
            Message::RequestVote { .. } if self.disk.vote.is_none_or(|vote| vote == from) => {
                self.disk.vote = Some(from);
                io.send(from, Message::Vote { epoch });
                self.reset_election_timer(io);
            }
            Message::RequestVote { .. } => {}
            Message::Vote { .. } => {
                let Role::Candidate { votes } = &mut self.role else { return };
                votes[from] = true;

                let count = votes.iter().filter(|has_voted| **has_voted).count();
                let has_majority = count > io.members() / 2;
                if has_majority {
                    // The first heartbeat is sent at once, before another member starts an election.
                    self.role = Role::Leader;
                    self.follow(io.me(), io);
                    self.alarm(io);
                }
            }
            Message::Heartbeat { .. } => {
                self.follow(from, io);
                self.reset_election_timer(io);
            }
        }
    }

    /// On the leader, a heartbeat is due. On any other member, the election timeout has expired.
    fn alarm(&mut self, io: &mut Io<Self>) {
        if let Role::Leader = self.role {
            io.others().for_each(|other| io.send(other, Message::Heartbeat { epoch: self.disk.epoch }));
            return io.alarm(HEARTBEAT_INTERVAL);
        }

        // This member may have used its vote in the current epoch, so an election needs a new one.
        self.disk = Ballot { epoch: self.disk.epoch + 1, vote: Some(io.me()) };
        let votes = (0..io.members()).map(|member| member == io.me()).collect();
        self.role = Role::Candidate { votes };
        self.leader = None;

        io.others().for_each(|other| io.send(other, Message::RequestVote { epoch: self.disk.epoch }));
        self.reset_election_timer(io);
    }
}

impl Process {
    /// The election timeout lasts three heartbeats, so that a single lost one causes no election. The random
    /// jitter makes split votes rare.
    fn reset_election_timer(&mut self, io: &mut Io<Self>) {
        let jitter = io.random(0..3 * HEARTBEAT_INTERVAL.0);
        io.alarm(Millis(3 * HEARTBEAT_INTERVAL.0 + jitter));
    }

    /// Accepts the leader of the current epoch, and reports it if it is new to this process.
    fn follow(&mut self, leader: Id, io: &mut Io<Self>) {
        if self.leader.replace(leader) != Some(leader) {
            io.report(Leader { epoch: self.disk.epoch, id: leader });
        }
    }
}
// </exercise>
