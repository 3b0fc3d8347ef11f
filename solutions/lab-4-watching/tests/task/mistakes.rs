//! Sentinels that exchange failure reports, with one mistake enabled at a time.

use std::collections::BTreeSet;

use core_types::Millis;
use design::failure_detection::{FailureDetection, MASTER, Master};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

pub const ALONE: u8 = 1;
pub const TWO_ARE_ENOUGH: u8 = 2;
pub const ALL_MUST_AGREE: u8 = 3;
pub const NEVER_FORGETS: u8 = 4;
pub const HASTY: u8 = 5;
pub const LAZY: u8 = 6;
pub const SAID_ONCE: u8 = 7;
pub const NO_WAY_BACK: u8 = 8;
pub const JUMPY: u8 = 9;
pub const RESTLESS: u8 = 10;
pub const TIMEOUT_GROWS: u8 = 11;
pub const IGNORES_OWN_PAUSE: u8 = 12;
/// After a minute without the master, a sentinel assumes that the silent sentinels are gone for good.
pub const QUORUM_SHRINKS: u8 = 13;
pub const UNLIMITED_BACKOFF: u8 = 14;
pub const NEEDS_FIRST_REPLY: u8 = 15;
/// After two minutes without any message, a sentinel assumes that it is the only survivor.
pub const DECIDES_WHEN_ALONE: u8 = 16;
/// A failure report is repeated until it is acknowledged, even if the master has replied in the meantime.
pub const REPEATS_OLD_REPORTS: u8 = 17;
/// The longer a sentinel was paused, the longer it distrusts the failure reports.
pub const TILT_GROWS: u8 = 18;

pub struct Process<const MISTAKE: u8> {
    heard: Millis,
    last_alarm: Millis,
    /// Until this time, failure reports may have been queued during a pause of this sentinel.
    tilt_until: Millis,
    /// When each sentinel's failure report expires.
    reports: Vec<Millis>,
    view: Master,
    has_sent_report: bool,
    false_alarms: u64,
    has_heard: bool,
    next_ping: Millis,
    last_message: Millis,
    /// The sentinels that have not acknowledged the last failure report.
    unacked: BTreeSet<Id>,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    Ping,
    Pong,
    Silent,
    Ack,
}

impl<const MISTAKE: u8> Member for Process<MISTAKE> {
    type Task = FailureDetection;
    type Message = Message;
    type Disk = ();

    fn start(_disk: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(Millis(100));
        let reports = vec![Millis::ZERO; io.members()];
        Process {
            heard: io.now(),
            last_alarm: io.now(),
            tilt_until: Millis::ZERO,
            reports,
            view: Master::Up,
            has_sent_report: false,
            false_alarms: 0,
            has_heard: false,
            next_ping: Millis::ZERO,
            last_message: io.now(),
            unacked: BTreeSet::new(),
        }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        self.last_message = io.now();
        match message {
            Message::Ping => io.send(from, Message::Pong),
            Message::Pong => {
                (self.heard, self.has_heard) = (io.now(), true);
                self.has_sent_report = false;
                if self.view == Master::Down && MISTAKE != NO_WAY_BACK {
                    self.view = Master::Up;
                    self.false_alarms += 1;
                    io.report(Master::Up);
                }
            }
            Message::Silent => {
                self.add_report(from, io);
                if MISTAKE == REPEATS_OLD_REPORTS {
                    io.send(from, Message::Ack);
                }
            }
            Message::Ack => _ = self.unacked.remove(&from),
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if io.me() == MASTER {
            return;
        }
        let gap = io.now().since(self.last_alarm);
        if gap > Millis(1200) && MISTAKE != IGNORES_OWN_PAUSE {
            let extra = if MISTAKE == TILT_GROWS { gap.0 / 5 } else { 0 };
            self.tilt_until = io.now() + Millis(1100 + extra);
        }
        self.last_alarm = io.now();
        let silence = io.now().since(self.heard);
        if io.now() >= self.next_ping {
            io.send(MASTER, Message::Ping);
            if MISTAKE == UNLIMITED_BACKOFF && silence > Millis::from_secs(30) {
                self.next_ping = io.now() + Millis(silence.0 / 2);
            }
        }
        let period = match MISTAKE {
            RESTLESS => 100,
            JUMPY => 400,
            _ => 950,
        };
        io.alarm(Millis(period));
        let timeout = match MISTAKE {
            HASTY => 1000,
            JUMPY => 2400,
            LAZY => 6000,
            TIMEOUT_GROWS => 3900 + 500 * self.false_alarms,
            _ => 3900,
        };
        if silence < Millis(timeout) || MISTAKE == NEEDS_FIRST_REPLY && !self.has_heard {
            self.unacked.iter().for_each(|other| io.send(*other, Message::Silent));
            return;
        }
        if MISTAKE == REPEATS_OLD_REPORTS {
            self.unacked = io.others().filter(|other| *other != MASTER).collect();
        }
        io.alarm(Millis(100));
        self.add_report(io.me(), io);
        if MISTAKE != SAID_ONCE || !self.has_sent_report {
            self.has_sent_report = true;
            io.others().filter(|other| *other != MASTER).for_each(|other| io.send(other, Message::Silent));
        }
        let needed = match MISTAKE {
            ALONE => 1,
            TWO_ARE_ENOUGH => 2,
            QUORUM_SHRINKS if silence > Millis::from_secs(60) => 2,
            DECIDES_WHEN_ALONE if io.now().since(self.last_message) > Millis::from_secs(120) => 1,
            ALL_MUST_AGREE => 5,
            _ => 3,
        };
        let now = io.now();
        let agreeing = self.reports.iter().filter(|until| **until > now).count();
        if self.view == Master::Up && agreeing >= needed && now >= self.tilt_until {
            self.view = Master::Down;
            io.report(Master::Down);
        }
    }
}

impl<const MISTAKE: u8> Process<MISTAKE> {
    fn add_report(&mut self, from: Id, io: &mut Io<Self>) {
        let counts_for = if MISTAKE == NEVER_FORGETS { Millis::from_secs(3600) } else { Millis(1000) };
        self.reports[from] = io.now() + counts_for;
    }
}
