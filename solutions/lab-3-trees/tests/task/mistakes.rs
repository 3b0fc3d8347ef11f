//! A self-repairing tree, with one mistake enabled at a time.

use core_types::Millis;
use design::thirty_replicas::{MASTER, ThirtyReplicas, Write};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

pub const NONE: u8 = 0;
pub const GAPS: u8 = 1;
pub const TWICE: u8 = 2;
pub const OFFSET_SAVED: u8 = 3;
pub const NEVER_ASKS: u8 = 4;
/// As in Redis: a replica only ever asks its configured master.
pub const ONE_SOURCE: u8 = 5;
pub const MASTER_FOR_EVER: u8 = 6;
pub const CHAIN: u8 = 7;
pub const STAR: u8 = 8;
pub const DEAF: u8 = 9;
pub const IDLE: u8 = 10;
pub const RECOVERS_FROM_PEERS: u8 = 11;
pub const WAITS_FOR_SILENCE: u8 = 12;
pub const BOUNDED_BACKLOG: u8 = 13;
pub const UNLIMITED_BACKOFF: u8 = 14;
pub const DROPS_BURSTS: u8 = 15;
/// The master collects writes, and adds them to its copy only when it sends them.
pub const BATCHES: u8 = 16;
pub const INVENTS: u8 = 17;

pub struct Process<const MISTAKE: u8> {
    copy: Vec<Write>,
    /// The number of writes before the first one in `copy`.
    before: usize,
    /// The nodes that have requested writes, and when.
    guests: Vec<(Id, Millis)>,
    asked: u32,
    has_restarted: bool,
    /// When the last message arrived.
    heard: Millis,
    last_write: Option<Millis>,
    batch: Vec<Write>,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    New { first: usize, writes: Vec<Write> },
    Ask { next: usize },
}

impl<const MISTAKE: u8> Member for Process<MISTAKE> {
    type Task = ThirtyReplicas;
    type Message = Message;
    type Disk = usize;

    fn start(disk: Option<usize>, io: &mut Io<Self>) -> Self {
        io.alarm(Millis(250));
        if MISTAKE == RECOVERS_FROM_PEERS {
            io.save(&0);
        }
        let before = if MISTAKE == OFFSET_SAVED { disk.unwrap_or_default() } else { 0 };
        Process {
            copy: Vec::new(),
            before,
            guests: Vec::new(),
            asked: 0,
            has_restarted: disk.is_some(),
            heard: io.now(),
            last_write: None,
            batch: Vec::new(),
        }
    }

    fn request(&mut self, write: Write, io: &mut Io<Self>) {
        let is_burst =
            self.last_write.replace(io.now()).is_some_and(|last| io.now().since(last) < Millis(20));
        match MISTAKE {
            DEAF | IDLE => {}
            DROPS_BURSTS if is_burst => {}
            BATCHES => {
                self.batch.push(write);
                io.alarm(Millis(150));
            }
            INVENTS if self.copy.is_empty() => self.add(&[Write::new(0), write], io),
            _ => self.add(&[write], io),
        }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        let next = self.next();
        self.heard = io.now();
        match message {
            Message::Ask { next: theirs } if MISTAKE == BOUNDED_BACKLOG && next > theirs + 256 => {}
            Message::Ask { next } => {
                self.guests.retain(|(guest, _)| *guest != from);
                self.guests.push((from, io.now()));
                let writes = next.checked_sub(self.before).and_then(|known| self.copy.get(known..));
                io.send(from, Message::New { first: next, writes: writes.unwrap_or_default().to_vec() });
            }
            Message::New { first, writes } => {
                if from == Self::parent(io.me()) {
                    self.asked = 0;
                    io.alarm(Millis(250));
                }
                let known = if MISTAKE == TWICE { 0 } else { next.saturating_sub(first) };
                if first <= next || MISTAKE == GAPS {
                    self.add(writes.get(known..).unwrap_or_default(), io);
                } else if MISTAKE != NEVER_ASKS && MISTAKE != WAITS_FOR_SILENCE {
                    io.send(from, Message::Ask { next });
                }
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        let batch = std::mem::take(&mut self.batch);
        self.add(&batch, io);
        if io.me() == MASTER || MISTAKE == NEVER_ASKS || MISTAKE == IDLE {
            return;
        }
        // Try each ancestor in turn, then start again at the parent.
        let mut node = Self::parent(io.me());
        for _ in 0..self.asked {
            node = if node == MASTER { Self::parent(io.me()) } else { Self::parent(node) };
        }
        if MISTAKE == MASTER_FOR_EVER {
            node = MASTER;
        }
        if MISTAKE == ONE_SOURCE {
            node = Self::parent(io.me());
        }
        if MISTAKE == RECOVERS_FROM_PEERS && node == MASTER && self.has_restarted && self.copy.is_empty() {
            // Wrongly assumes that a full copy would overload the master.
            node = io.me() % 3 + 1;
        }
        self.asked += 1;
        io.send(node, Message::Ask { next: self.next() });
        let backoff = if MISTAKE == UNLIMITED_BACKOFF { io.now().since(self.heard).0 / 4 } else { 0 };
        io.alarm(Millis(250.max(backoff)));
    }
}

impl<const MISTAKE: u8> Process<MISTAKE> {
    const FEEDS: usize = match MISTAKE {
        CHAIN => 1,
        STAR => 30,
        _ => 3,
    };

    fn parent(node: Id) -> Id {
        node.saturating_sub(1) / Self::FEEDS
    }

    fn next(&self) -> usize {
        self.before + self.copy.len()
    }

    fn add(&mut self, writes: &[Write], io: &mut Io<Self>) {
        if writes.is_empty() {
            return;
        }
        let first = self.next();
        self.copy.extend(writes);
        writes.iter().for_each(|write| io.report(*write));
        if MISTAKE == OFFSET_SAVED {
            io.save(&self.next());
        }
        if MISTAKE != MASTER_FOR_EVER {
            self.guests.retain(|(_, asked)| io.now().since(*asked) < Millis(600));
        }
        let others: Vec<Id> = io.others().collect();
        for node in others {
            let is_guest = self.guests.iter().any(|(guest, _)| *guest == node);
            if node != MASTER && Self::parent(node) == io.me() || is_guest {
                io.send(node, Message::New { first, writes: writes.to_vec() });
            }
        }
    }
}
