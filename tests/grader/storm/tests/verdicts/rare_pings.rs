//! A design for 4.10 whose timeout covers only four pings, so that random loss can make a sentinel suspect a
//! running master.

use core_types::Millis;
use design::failure_detection::{FailureDetection, MASTER, Master};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

pub struct Process {
    last_ping: Millis,
    last_pong: Millis,
    last_tick: Millis,
    /// When each other sentinel last said `Down`.
    opinions: Vec<Option<Millis>>,
    reported: Master,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    Ping,
    Pong,
    Down,
}

const TICK: Millis = Millis(150);
const PING_INTERVAL: Millis = Millis(900);
const TIMEOUT: Millis = Millis(3600);
const OPINION_LIFETIME: Millis = Millis(1200);
/// A longer gap between two ticks means that the sentinel itself was paused.
const MAX_GAP: Millis = Millis(1000);
const QUORUM: usize = 3;

impl Member for Process {
    type Task = FailureDetection;
    type Message = Message;
    type Disk = ();

    fn start(_: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(PING_INTERVAL);
        let now = io.now();
        let opinions = vec![None; io.members()];
        Process { last_ping: now, last_pong: now, last_tick: now, opinions, reported: Master::Up }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Ping => io.send(from, Message::Pong),
            Message::Down => self.opinions[from] = Some(io.now()),
            Message::Pong => {
                self.last_pong = io.now();
                self.report(Master::Up, io);
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if io.me() == MASTER {
            return;
        }
        let now = io.now();
        if now.since(self.last_tick) > MAX_GAP {
            self.last_pong = now;
        }
        self.last_tick = now;

        if now.since(self.last_pong) > TIMEOUT {
            io.others().filter(|other| *other != MASTER).for_each(|other| io.send(other, Message::Down));
            let agreeing = self.opinions.iter().flatten().filter(|at| now.since(**at) <= OPINION_LIFETIME);
            if agreeing.count() + 1 >= QUORUM {
                self.report(Master::Down, io);
            }
        }

        if now.since(self.last_ping) >= PING_INTERVAL {
            self.last_ping = now;
            io.send(MASTER, Message::Ping);
        }
        io.alarm(TICK);
    }
}

impl Process {
    fn report(&mut self, master: Master, io: &mut Io<Self>) {
        if self.reported != master {
            self.reported = master;
            io.report(master);
        }
    }
}
