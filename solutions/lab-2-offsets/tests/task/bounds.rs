//! A design with a chained checksum for each prefix. Each of its mistakes relies on a bound that only a long
//! storm exceeds.

use std::hash::{DefaultHasher, Hash, Hasher};

use core_types::Millis;
use design::catch_up::{CatchUp, Request, Write};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::{earns, loses_when_long};
use storm::tasks::catch_up::CatchUpWorld;

const NONE: u8 = 0;
/// A replica whose last `BOUND` writes all differ gets no full synchronisation.
const NO_FALLBACK: u8 = 1;
/// A checksum covers only the last `BOUND` writes.
const SHORT_CHECKSUM: u8 = 2;
/// A replica buffers the writes that follow a gap, and appends them once it has `BOUND` of them.
const FULL_BUFFER_IS_FLUSHED: u8 = 3;
/// A replica accepts writes when it has heard nothing for `BOUND` seconds.
const REPLICA_TAKES_OVER: u8 = 4;
/// A master drops writes when it has heard nothing for `BOUND` seconds.
const MASTER_STOPS: u8 = 5;
/// A master answers the same poll at most `BOUND` times.
const MASTER_GIVES_UP: u8 = 6;

pub type Correct = Process<NONE, 0>;

pub struct Process<const MISTAKE: u8, const BOUND: usize> {
    disk: Disk,
    /// `sums[n]` is the checksum of the first `n` writes.
    sums: Vec<u32>,
    /// When the last message arrived.
    heard_at: Millis,
    /// The writes that arrived after a gap.
    buffer: Vec<Write>,
    /// Each replica's last poll, and how often the master has answered it.
    answered: Vec<(Vec<Probe>, usize)>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Disk {
    master: Id,
    writes: Vec<Write>,
}

/// The length of a prefix, and its checksum.
type Probe = (usize, u32);

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// The replica's whole list, followed by some shorter prefixes.
    Poll { probes: Vec<Probe> },
    /// The writes that follow the first `base`, whose checksum is `sum`.
    Append { base: usize, sum: u32, writes: Vec<Write>, is_reply: bool },
}

impl<const MISTAKE: u8, const BOUND: usize> Member for Process<MISTAKE, BOUND> {
    type Task = CatchUp;
    type Message = Message;
    type Disk = Disk;

    fn start(disk: Option<Disk>, io: &mut Io<Self>) -> Self {
        let Disk { master, writes } = disk.unwrap_or_default();
        let mut process = Process {
            disk: Disk { master, writes: Vec::new() },
            sums: vec![0],
            heard_at: io.now(),
            buffer: Vec::new(),
            answered: vec![(Vec::new(), 0); io.members()],
        };
        process.extend(writes);
        io.report(process.disk.writes.clone());
        process.alarm(io);
        process
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        self.heard_at = io.now();
        match message {
            Message::Poll { probes } if self.disk.master == io.me() => self.answer(from, probes, io),
            Message::Append { base, sum, writes, is_reply } if from == self.disk.master => {
                if self.sums.get(base) != Some(&sum) {
                    if MISTAKE == FULL_BUFFER_IS_FLUSHED && !is_reply {
                        self.buffer_after_gap(writes, io);
                    }
                    return;
                }
                let is_late_copy = !is_reply && self.disk.writes[base..].starts_with(&writes);
                if is_late_copy {
                    return;
                }
                self.buffer.clear();
                self.disk.writes.truncate(base);
                self.sums.truncate(base + 1);
                self.extend(writes);
                self.save_and_report(io);
            }
            _ => {}
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.disk.master != io.me() {
            let length = self.disk.writes.len();
            let farthest = if MISTAKE == NO_FALLBACK { length.min(BOUND) } else { length };
            let distances = [0, 1, 2, 4, 8, 16, 32, 64, 128].into_iter().filter(|back| *back <= farthest);
            let mut probes: Vec<_> =
                distances.map(|back| (length - back, self.sums[length - back])).collect();
            if MISTAKE == NO_FALLBACK && length <= BOUND {
                probes.push((0, 0));
            }
            io.send(self.disk.master, Message::Poll { probes });
        }
        io.alarm(Millis(500));
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        let is_lonely = io.now().since(self.heard_at) > Millis(1000 * BOUND as u64);
        let accepts_writes = match MISTAKE {
            REPLICA_TAKES_OVER if is_lonely => true,
            MASTER_STOPS if is_lonely => false,
            _ => self.disk.master == io.me(),
        };
        match request {
            Request::Lead => {
                self.disk.master = io.me();
                io.save(&self.disk);
            }
            Request::Follow(master) if master != self.disk.master => {
                self.disk.master = master;
                io.save(&self.disk);
                self.alarm(io);
            }
            Request::Write(write) if accepts_writes => {
                let base = self.disk.writes.len();
                self.extend(vec![write]);
                self.save_and_report(io);
                let sum = self.sums[base];
                for other in io.others() {
                    io.send(other, Message::Append { base, sum, writes: vec![write], is_reply: false });
                }
            }
            _ => {}
        }
    }
}

impl<const MISTAKE: u8, const BOUND: usize> Process<MISTAKE, BOUND> {
    fn answer(&mut self, replica: Id, probes: Vec<Probe>, io: &mut Io<Self>) {
        let base = match probes.iter().find(|(length, sum)| self.sums.get(*length) == Some(sum)) {
            Some((length, _)) => *length,
            None if MISTAKE == NO_FALLBACK => return,
            None => 0,
        };
        let is_up_to_date = base == self.disk.writes.len() && base == probes[0].0;
        if is_up_to_date {
            return;
        }

        if MISTAKE == MASTER_GIVES_UP {
            let (last_poll, answers) = &self.answered[replica];
            let answers = if *last_poll == probes { answers + 1 } else { 1 };
            self.answered[replica] = (probes, answers);
            if answers > BOUND {
                return;
            }
        }

        let writes = self.disk.writes[base..].to_vec();
        io.send(replica, Message::Append { base, sum: self.sums[base], writes, is_reply: true });
    }

    fn buffer_after_gap(&mut self, writes: Vec<Write>, io: &mut Io<Self>) {
        self.buffer.extend(writes);
        if self.buffer.len() >= BOUND {
            let buffer = std::mem::take(&mut self.buffer);
            self.extend(buffer);
            self.save_and_report(io);
        }
    }

    fn extend(&mut self, writes: Vec<Write>) {
        for write in writes {
            let previous_sum = self.sums[self.disk.writes.len()];
            self.disk.writes.push(write);

            let mut hasher = DefaultHasher::new();
            if MISTAKE == SHORT_CHECKSUM {
                self.disk.writes[self.disk.writes.len().saturating_sub(BOUND)..].hash(&mut hasher);
            } else {
                (write, previous_sum).hash(&mut hasher);
            }
            self.sums.push(hasher.finish() as u32);
        }
    }

    fn save_and_report(&self, io: &mut Io<Self>) {
        io.save(&self.disk);
        io.report(self.disk.writes.clone());
    }
}

const NEVER_CATCHES_UP: &str = "all nodes soon have\nPoll {";

#[test]
fn the_design_without_a_bound_earns_all_stars() {
    earns::<CatchUpWorld>("chained checksums", launch::<Correct>);
}

#[test]
fn histories_diverge_by_more_writes_than_a_replica_probes() {
    loses_when_long::<CatchUpWorld>("16 writes", launch::<Process<NO_FALLBACK, 16>>, Live, NEVER_CATCHES_UP);
    loses_when_long::<CatchUpWorld>(
        "128 writes",
        launch::<Process<NO_FALLBACK, 128>>,
        Live,
        NEVER_CATCHES_UP,
    );
}

#[test]
fn diverged_histories_end_with_more_equal_writes_than_a_checksum_covers() {
    // The two lists have the same length and the same end, so the verdict must say where they differ.
    let difference = "in node 1's list\nAppend {";
    loses_when_long::<CatchUpWorld>("64 writes", launch::<Process<SHORT_CHECKSUM, 64>>, Safe, difference);
}

#[test]
fn more_writes_follow_a_gap_than_a_buffer_holds() {
    let mix = "mixes two histories\nAppend {";
    loses_when_long::<CatchUpWorld>("256 writes", launch::<Process<FULL_BUFFER_IS_FLUSHED, 256>>, Safe, mix);
}

#[test]
fn a_one_way_cut_outlasts_a_timeout() {
    let ignores = "A replica ignores what\nis told: Write";
    loses_when_long::<CatchUpWorld>("a takeover", launch::<Process<REPLICA_TAKES_OVER, 120>>, Safe, ignores);
    let accepts = "A master accepts what\nis told: Write";
    loses_when_long::<CatchUpWorld>("a lone master", launch::<Process<MASTER_STOPS, 120>>, Live, accepts);
    loses_when_long::<CatchUpWorld>(
        "100 tries",
        launch::<Process<MASTER_GIVES_UP, 100>>,
        Live,
        NEVER_CATCHES_UP,
    );
}
