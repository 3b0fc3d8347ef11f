//! A design with an ID for each master's term, with one mistake enabled at a time.

use core_types::Millis;
use design::catch_up::{CatchUp, Request, Write};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

pub const NONE: u8 = 0;
pub const NO_NEW_ID: u8 = 1;
pub const COUNTED_IDS: u8 = 2;
pub const SENT_FIRST: u8 = 3;
pub const ROLE_FORGOTTEN: u8 = 4;
pub const GAP_IGNORED: u8 = 5;
pub const FROM_ANYBODY: u8 = 6;
pub const LONGER_WINS: u8 = 7;
pub const ASKS_ONCE: u8 = 8;
pub const ALL_AGAIN: u8 = 9;
pub const RESTLESS: u8 = 10;
pub const NAMED_AFTER_NODE: u8 = 11;
pub const COUNTER_NOT_SAVED: u8 = 12;
pub const PROMOTION_NOT_SAVED: u8 = 13;
/// A restarted replica reports nothing until its list changes.
pub const SILENT_RESTART: u8 = 14;
pub const REPLICA_ACCEPTS: u8 = 15;
pub const DROPS_WHEN_ALONE: u8 = 16;
pub const BOUNDED_BACKLOG: u8 = 17;
pub const FEW_TERMS: u8 = 18;
pub const UNLIMITED_BACKOFF: u8 = 19;
/// The master serves no replica that must discard more than 32 terms.
pub const FEW_TERMS_DISCARDED: u8 = 20;
/// A replica does not report a change that only shortens its list.
pub const SILENT_TRUNCATION: u8 = 21;

pub struct Process<const MISTAKE: u8> {
    master: Id,
    disk: Disk,
    /// How many times this member has been promoted since it started.
    promotions: u32,
    /// When the last message arrived.
    heard: Millis,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Disk {
    master: Id,
    terms: Vec<(u32, usize)>,
    writes: Vec<Write>,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    Have { terms: Vec<(u32, usize)>, count: usize },
    Next { terms: Vec<(u32, usize)>, before: usize, writes: Vec<Write> },
}

impl<const MISTAKE: u8> Member for Process<MISTAKE> {
    type Task = CatchUp;
    type Message = Message;
    type Disk = Disk;

    fn start(disk: Option<Disk>, io: &mut Io<Self>) -> Self {
        let disk = disk.unwrap_or_default();
        if MISTAKE != SILENT_RESTART || disk.master == io.me() {
            io.report(disk.writes.clone());
        }
        let master = if MISTAKE == ROLE_FORGOTTEN { 0 } else { disk.master };
        let process = Process { master, disk, promotions: 0, heard: io.now() };
        process.ask(io);
        process
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        self.heard = io.now();
        match message {
            Message::Have { terms, count } if self.master == io.me() => {
                let shared = if MISTAKE == ALL_AGAIN { 0 } else { self.shared(&terms, count) };
                if MISTAKE == BOUNDED_BACKLOG && self.disk.writes.len() - shared > 256
                    || MISTAKE == FEW_TERMS && self.disk.terms.len() > terms.len() + 32
                    || MISTAKE == FEW_TERMS_DISCARDED && terms.len() > self.disk.terms.len() + 32
                {
                    return;
                }
                if terms != self.disk.terms || count != self.disk.writes.len() {
                    let writes = self.disk.writes[shared..].to_vec();
                    io.send(from, Message::Next { terms: self.disk.terms.clone(), before: shared, writes });
                }
            }
            Message::Next { terms, before, writes } if MISTAKE == FROM_ANYBODY || self.master == from => {
                let end = before + writes.len();
                let mut shared = self.shared(&terms, end);
                if MISTAKE == LONGER_WINS && end < self.disk.writes.len() {
                    return;
                }
                if terms == self.disk.terms && end <= self.disk.writes.len() {
                    return;
                }
                if before > shared {
                    if MISTAKE != GAP_IGNORED {
                        return;
                    }
                    shared = before.min(self.disk.writes.len());
                }
                self.disk.writes.truncate(shared);
                self.disk.writes.extend(&writes[shared.saturating_sub(before)..]);
                self.disk.terms = terms;
                if MISTAKE == SILENT_TRUNCATION && writes.is_empty() {
                    return io.save(&self.disk);
                }
                self.save_and_report(io);
            }
            _ => {}
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        self.ask(io);
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        let me = io.me();
        match request {
            Request::Lead if self.master != me => {
                self.master = me;
                let last = self.disk.terms.last().map_or(0, |(id, _)| *id);
                self.promotions += 1;
                let id = match MISTAKE {
                    COUNTED_IDS => last + 1,
                    NAMED_AFTER_NODE => me as u32,
                    COUNTER_NOT_SAVED => 10 * self.promotions + me as u32,
                    _ => io.random(0..1 << 32) as u32,
                };
                if matches!(MISTAKE, NAMED_AFTER_NODE | COUNTER_NOT_SAVED) {
                    // Dropping a term without writes is harmless, as long as no ID is reused.
                    self.disk.terms.retain(|(_, begin)| *begin < self.disk.writes.len());
                }
                if MISTAKE != NO_NEW_ID {
                    self.disk.terms.push((id, self.disk.writes.len()));
                }
                if MISTAKE != PROMOTION_NOT_SAVED {
                    self.save_and_report(io);
                }
            }
            Request::Follow(master) if MISTAKE == SILENT_RESTART => {
                (self.master, self.disk.master) = (master, master);
                io.save(&self.disk);
            }
            Request::Follow(master) => {
                self.master = master;
                self.save_and_report(io);
                self.ask(io);
            }
            Request::Write(_) if MISTAKE == DROPS_WHEN_ALONE && io.now().since(self.heard) > Millis(3000) => {
            }
            Request::Write(write) if MISTAKE == REPLICA_ACCEPTS && self.master != me => {
                self.disk.terms.push((io.random(0..1 << 32) as u32, self.disk.writes.len()));
                self.disk.writes.push(write);
                self.save_and_report(io);
            }
            Request::Write(write) if self.master == me => {
                let before = self.disk.writes.len();
                self.disk.writes.push(write);
                if MISTAKE != SENT_FIRST {
                    self.save_and_report(io);
                }
                for other in io.others() {
                    let terms = self.disk.terms.clone();
                    io.send(other, Message::Next { terms, before, writes: vec![write] });
                }
                if MISTAKE == SENT_FIRST {
                    self.save_and_report(io);
                }
            }
            _ => {}
        }
    }
}

impl<const MISTAKE: u8> Process<MISTAKE> {
    fn ask(&self, io: &mut Io<Self>) {
        if self.master != io.me() {
            let Disk { terms, writes, .. } = &self.disk;
            io.send(self.master, Message::Have { terms: terms.clone(), count: writes.len() });
        }
        if MISTAKE != ASKS_ONCE {
            io.alarm(Millis(match MISTAKE {
                RESTLESS => 50,
                UNLIMITED_BACKOFF => 500.max(io.now().since(self.heard).0 / 8),
                _ => 500,
            }));
        }
    }

    fn shared(&self, terms: &[(u32, usize)], count: usize) -> usize {
        let same = self.disk.terms.iter().zip(terms).take_while(|(ours, theirs)| ours == theirs).count();
        let ours = self.disk.terms.get(same).map_or(self.disk.writes.len(), |(_, begin)| *begin);
        ours.min(terms.get(same).map_or(count, |(_, begin)| *begin))
    }

    fn save_and_report(&mut self, io: &mut Io<Self>) {
        self.disk.master = self.master;
        io.save(&self.disk);
        io.report(self.disk.writes.clone());
    }
}
