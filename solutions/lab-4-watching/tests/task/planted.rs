//! A correct design with planted bugs. Sentinels ping the master, and one that gets no replies asks the
//! others for their opinions, in numbered rounds.

use core_types::Millis;
use design::failure_detection::{FailureDetection, MASTER, Master};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::planted::Expected::{Harmless, Loses};
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::failure_detection::FailureDetectionWorld;

const PING_INTERVAL: Millis = Millis(900);
/// The length of a round, and the interval between pings once a reply is overdue.
const ROUND: Millis = Millis(80);

struct Process {
    disk: Disk,
    last_pong: Millis,
    /// When the current round began, if one is open.
    round_began: Option<Millis>,
    /// The other sentinels that have agreed in this round.
    agreeing: Vec<Id>,
    is_down: bool,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct Disk {
    /// The number of the last round.
    round: u64,
    /// Whether the sentinel has ever reported the master as dead. Only the bugs read this.
    has_reported: bool,
}

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Ping,
    Pong,
    Query { round: u64 },
    Opinion { round: u64, suspects: bool },
}

impl Member for Process {
    type Task = FailureDetection;
    type Message = Message;
    type Disk = Disk;

    fn start(disk: Option<Disk>, io: &mut Io<Self>) -> Self {
        let skips_alarm = has("no alarm at the start") || has("no alarm after a restart") && disk.is_some();
        if io.me() != MASTER && !skips_alarm {
            io.alarm(ROUND);
        }
        let mut process = Process {
            disk: disk.unwrap_or_default(),
            last_pong: if has("the timeout counts from time zero") { Millis::ZERO } else { io.now() },
            round_began: None,
            agreeing: Vec::new(),
            is_down: false,
        };
        if has("the round number is not saved") {
            process.disk.round = 0;
        }
        if has("an old verdict is reported after a restart") && process.disk.has_reported {
            process.is_down = true;
            io.report(Master::Down);
        }
        if has("the report is not repeated after a restart") {
            process.is_down = process.disk.has_reported;
        }
        process
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Ping => io.send(from, Message::Pong),
            Message::Pong => self.receive_pong(io),
            Message::Query { .. } if has("no opinions after the verdict") && self.is_down => {}
            Message::Query { round } => {
                io.send(from, Message::Opinion { round, suspects: self.suspects(io) });
            }
            Message::Opinion { round, suspects } => {
                if suspects || has("any opinion counts as agreement") {
                    self.count_agreement(from, round, io);
                }
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if has("no alarm after the verdict") && self.is_down {
            return;
        }
        io.send(MASTER, Message::Ping);
        if self.suspects(io) && !self.is_down {
            self.begin_round(io);
            if has("no alarm after a round") {
                return;
            }
        }
        let is_overdue = io.now().since(self.last_pong) > PING_INTERVAL + PING_INTERVAL;
        if is_overdue {
            io.alarm(ROUND);
        } else if !has("no alarm after a ping") {
            io.alarm(PING_INTERVAL);
        }
    }
}

impl Process {
    fn suspects(&self, io: &Io<Self>) -> bool {
        io.now().since(self.last_pong) >= timer()
    }

    fn receive_pong(&mut self, io: &mut Io<Self>) {
        self.last_pong = io.now();
        if !has("a pong does not end the round") {
            self.round_began = None;
        }
        if self.is_down {
            self.is_down = has("the verdict is not reset");
            if !has("a false alarm is not withdrawn") {
                io.report(Master::Up);
            }
        }
    }

    fn begin_round(&mut self, io: &mut Io<Self>) {
        self.disk.round += 1;
        // Only the first round of a suspicion has no predecessor.
        let keeps_opinions = has("opinions are never cleared")
            || has("opinions add up over rounds") && self.round_began.is_some();
        if !keeps_opinions {
            self.agreeing.clear();
        }
        self.round_began = Some(io.now());

        let saves_late = has("a query is sent before its round is saved");
        if !saves_late {
            io.save(&self.disk);
        }
        for member in 0..io.members() {
            let is_asked = match member {
                MASTER => has("the master has an opinion, too"),
                _ => member != io.me() || has("a sentinel asks itself, too"),
            };
            if is_asked {
                io.send(member, Message::Query { round: self.disk.round });
            }
        }
        if saves_late {
            io.save(&self.disk);
        }
    }

    fn count_agreement(&mut self, from: Id, round: u64, io: &mut Io<Self>) {
        let Some(began) = self.round_began else { return };
        if round != self.disk.round && !has("an opinion from an earlier round counts") {
            return;
        }
        // If this sentinel was paused, the round is still open, but its opinions are stale.
        if io.now().since(began) > ROUND && !has("an opinion that was queued counts") {
            return;
        }
        if !self.agreeing.contains(&from) || has("a duplicated opinion counts twice") {
            self.agreeing.push(from);
        }
        let quorum = match () {
            () if has("the quorum is two") => 2,
            () if has("the quorum is four") => 4,
            () => 3,
        };
        if self.agreeing.len() + 1 >= quorum && !self.is_down {
            self.is_down = true;
            self.disk.has_reported = true;
            io.save(&self.disk);
            io.report(Master::Down);
        }
    }
}

#[test]
fn planted_bugs_are_caught() {
    let old_rounds_are_over = Harmless(
        "a restarted sentinel waits a whole timeout before its first round, and no message is that late",
    );
    are_caught::<FailureDetectionWorld>(
        launch::<Process>,
        [3400, 3700, 4000],
        &[
            ("a query is sent before its round is saved", old_rounds_are_over),
            ("the round number is not saved", old_rounds_are_over),
            ("an old verdict is reported after a restart", Loses(Safe)),
            ("the report is not repeated after a restart", Loses(Live)),
            ("the timeout counts from time zero", Loses(Safe)),
            ("an opinion from an earlier round counts", Loses(Safe)),
            ("an opinion that was queued counts", Loses(Safe)),
            ("a duplicated opinion counts twice", Loses(Safe)),
            ("any opinion counts as agreement", Loses(Safe)),
            ("opinions are never cleared", Loses(Safe)),
            ("opinions add up over rounds", Loses(Safe)),
            ("a sentinel asks itself, too", Loses(Safe)),
            ("the master has an opinion, too", Loses(Safe)),
            ("the quorum is two", Loses(Safe)),
            ("the quorum is four", Loses(Live)),
            (
                "a pong does not end the round",
                Harmless(
                    "a majority still suspected the master in this round, and the next pong is due soon",
                ),
            ),
            ("a false alarm is not withdrawn", Loses(Live)),
            ("the verdict is not reset", Loses(Live)),
            ("no opinions after the verdict", Loses(Live)),
            ("no alarm at the start", Loses(Live)),
            ("no alarm after a restart", Loses(Live)),
            ("no alarm after a ping", Loses(Live)),
            // A sentinel that has stopped pinging suspects the master for ever, and tells the others so.
            ("no alarm after a round", Loses(Safe)),
            ("no alarm after the verdict", Loses(Safe)),
        ],
    );
}
