//! A client of a cluster: it keeps a table of who serves what, follows redirections, and writes numbered keys.
//!
//! What it decides is chapter 8's [`Cache`]; here are its connections and its patience. One command is under way at a
//! time, so that what was acknowledged, by whom and when, is exactly known.

use std::collections::BTreeMap;

use core_types::{ArgsBuf, Endpoint, Frame, Millis, Rng, Slot};
use node::layers::redirection::cache::{Answer, Cache, InFlightRequest, Next};
use node::layers::redirection::topology::{Topology, read_error};
use node::layers::sharding::key_slot;

use crate::Tally;
use crate::nodes::drills::Exchange;
use crate::nodes::line::{Line, READABLE, hang_up};
use crate::world::{Boot, Conn, Host, Input, Io};

/// A write that a node has acknowledged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ack {
    /// Its number; see [`ClusterClient::key`].
    pub write: u64,
    /// The slot of its key.
    pub slot: Slot,
    /// When it was sent, by the client's clock, which nobody sets.
    pub sent: Millis,
    /// When the answer came, by the same clock.
    pub at: Millis,
    /// By whom.
    pub by: Endpoint,
}

/// The client. See the module's documentation.
pub struct ClusterClient {
    name: String,
    /// The hash tags that its keys take in turn. Without any, they are spread over all slots.
    tags: Vec<String>,
    seeds: Vec<Endpoint>,
    cache: Cache,
    rng: Rng,
    /// The shortest and the longest time between two commands.
    pace: (Millis, Millis),
    lines: BTreeMap<String, Line>,
    under_way: Option<UnderWay>,
    /// When it gives up what it waits for, or does the next thing.
    next: Option<Millis>,
    writes: u64,
    acknowledged: Vec<Ack>,
    /// Reads of keys whose write was acknowledged, and how many of those found nothing.
    pub reads: Tally,
    /// What somebody told it to say, if it says nothing else.
    orders: Option<Orders>,
    stopped: bool,
}

/// Commands that somebody has typed, in order.
#[derive(Default)]
struct Orders {
    said: Vec<Exchange>,
    words: Vec<ArgsBuf>,
    /// How many are done with.
    done: usize,
}

#[derive(Clone, Debug)]
struct UnderWay {
    request: InFlightRequest,
    purpose: Purpose,
    command: ArgsBuf,
    /// It is to be sent, once there is a connection or the pause is over.
    unsent: bool,
    /// When it was sent last.
    sent: Millis,
    /// Answers to what was sent in front of it.
    skip: usize,
    /// The last error that a node has answered.
    error: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    Table,
    Write(u64),
    Read(u64),
    /// An order, by its place.
    Order(usize),
}

/// After so long without an answer it tries elsewhere.
const TIMEOUT: Millis = Millis(500);
/// Before it tries again.
const PAUSE: Millis = Millis(50);

impl ClusterClient {
    /// A client that begins with these nodes and writes at this pace.
    pub fn new(name: &str, seeds: Vec<Endpoint>, pace: (Millis, Millis), boot: &Boot) -> ClusterClient {
        ClusterClient {
            name: name.into(),
            tags: Vec::new(),
            cache: Cache::new(seeds.clone()),
            seeds,
            rng: Rng::new(boot.seed),
            pace,
            lines: BTreeMap::new(),
            under_way: None,
            next: Some(boot.now),
            writes: 0,
            acknowledged: Vec::new(),
            reads: Tally::default(),
            orders: None,
            stopped: false,
        }
    }

    /// A client that says what it is told to, one command after the other, and nothing by itself.
    pub fn by_hand(name: &str, seeds: Vec<Endpoint>, boot: &Boot) -> ClusterClient {
        let client = ClusterClient::new(name, seeds, (Millis::ZERO, Millis::ZERO), boot);
        ClusterClient { orders: Some(Orders::default()), next: None, ..client }
    }

    /// Puts all keys into the slots of these hash tags, and writes old keys again instead of reading them.
    #[must_use]
    pub fn with_hot_slots(mut self, tags: Vec<String>) -> ClusterClient {
        self.tags = tags;
        self
    }

    /// Says it as soon as everything before it has been said. Only for a client that was made `by_hand`.
    pub fn say_words(&mut self, io: &mut Io<'_, '_>, command: &str, words: ArgsBuf) {
        let Some(orders) = &mut self.orders else { return };
        let slot = words.as_args().get(1).map(key_slot);
        let to = slot.and_then(|slot| self.cache.master(slot)).or(self.seeds.first());
        let to = to.cloned().unwrap_or_else(|| Endpoint::new("", 0));
        orders.said.push(Exchange { command: command.into(), at: io.now(), sent: true, answer: None, to });
        orders.words.push(words);
        if self.under_way.is_none() {
            self.set_out(io);
        }
    }

    /// Has it said all that it was told to, and had its answers?
    pub fn is_idle(&self) -> bool {
        self.orders.as_ref().is_none_or(|orders| orders.done == orders.said.len())
    }

    /// All that it was told to say, in order.
    pub fn said(&self) -> &[Exchange] {
        self.orders.as_ref().map_or(&[], |orders| &orders.said)
    }

    /// The key of a write; its value is the number.
    pub fn key(&self, write: u64) -> String {
        let tag = (write as usize).checked_rem(self.tags.len()).map_or("", |index| &self.tags[index]);
        format!("{tag}{}:{write}", self.name)
    }

    /// Writes that were acknowledged, in order.
    pub fn acknowledged(&self) -> &[Ack] {
        &self.acknowledged
    }

    /// No more commands.
    pub fn stop(&mut self) {
        self.stopped = true;
        self.next = None;
    }

    fn tick(&mut self, io: &mut Io<'_, '_>) {
        let Some(under_way) = &self.under_way else { return self.set_out(io) };
        let line = self.lines.get(&under_way.request.to.to_string());
        // Either it has waited for its turn, or in vain.
        if under_way.unsent && line.is_none_or(|line| line.is_open) { self.send(io) } else { self.broken(io) }
    }

    /// The next command.
    fn set_out(&mut self, io: &mut Io<'_, '_>) {
        let order = self.orders.as_ref().map(|orders| orders.done);
        if self.orders.as_ref().is_some_and(|orders| orders.done == orders.said.len()) {
            self.next = None;
            return;
        }
        let purpose = if self.cache.stale {
            Purpose::Table
        } else if let Some(order) = order {
            Purpose::Order(order)
        } else if self.rng.chance(25) && self.writes > 0 {
            match self.rng.pick(&self.acknowledged) {
                Some(ack) if self.tags.is_empty() => Purpose::Read(ack.write),
                Some(ack) => Purpose::Write(ack.write),
                None => Purpose::Table,
            }
        } else {
            self.writes += 1;
            Purpose::Write(self.writes)
        };
        let command = self.command(purpose);
        let slot = command.as_args().get(1).filter(|_| purpose != Purpose::Table).map(key_slot);
        if self.cache.places.is_empty() {
            // A table without any node is of no use.
            self.cache = Cache::new(self.seeds.clone());
        }
        let Some(mut request) = self.cache.send(slot) else { return };
        if purpose == Purpose::Table {
            // A single node may be cut off and not know it: ask this one, then that one.
            request.to = self.rng.pick(&self.seeds).unwrap_or(&request.to).clone();
        }
        self.under_way =
            Some(UnderWay { request, purpose, command, unsent: true, sent: io.now(), skip: 0, error: None });
        self.send(io);
    }

    fn send(&mut self, io: &mut Io<'_, '_>) {
        let Some(under_way) = &mut self.under_way else { return };
        self.next = Some(io.now() + TIMEOUT);
        let to = &under_way.request.to;
        let line = self.lines.entry(to.to_string()).or_insert_with(|| Line::connect(io, to));
        if !line.is_open {
            return;
        }
        (under_way.unsent, under_way.sent) = (false, io.now());
        under_way.skip = usize::from(under_way.request.asking);
        if under_way.request.asking {
            line.queue(&ArgsBuf::from_parts(["ASKING"]));
        }
        line.queue(&under_way.command);
        if !line.flush(io) {
            self.broken(io);
        }
    }

    fn command(&self, purpose: Purpose) -> ArgsBuf {
        match purpose {
            Purpose::Table => ArgsBuf::from_parts(["CLUSTER", "SLOTS"]),
            Purpose::Write(write) => ArgsBuf::from_parts(["SET", &self.key(write), &write.to_string()]),
            Purpose::Read(write) => ArgsBuf::from_parts(["GET", &self.key(write)]),
            Purpose::Order(order) => {
                self.orders.as_ref().map(|orders| orders.words[order].clone()).unwrap_or_default()
            }
        }
    }

    /// No answer, or no connection.
    fn broken(&mut self, io: &mut Io<'_, '_>) {
        if let Some(under_way) = &self.under_way {
            hang_up(self.lines.remove(&under_way.request.to.to_string()), io);
        }
        self.went(io, &Answer::Broken);
    }

    /// What follows from an answer.
    fn went(&mut self, io: &mut Io<'_, '_>, answer: &Answer) {
        let Some(under_way) = &mut self.under_way else { return };
        if *answer == Answer::Broken {
            // An earlier error is not the answer any more.
            under_way.error = None;
        }
        let next = self.cache.answered(&mut under_way.request, answer);
        // A write that was sent and had no answer may have been done. It is not sent again: that would be another one.
        let unsure = *answer == Answer::Broken && !under_way.unsent && under_way.purpose != Purpose::Table;
        match next {
            Next::Send | Next::Wait if !unsure && under_way.purpose != Purpose::Table => {
                under_way.unsent = true;
                match next {
                    Next::Send => self.send(io),
                    _ => self.next = Some(io.now() + PAUSE),
                }
            }
            _ => {
                // What it has tried in vain is answered by the last error; what may have been done, by nothing.
                let error = under_way.error.take().filter(|_| !unsure);
                self.order_ends(io.now(), error.map(Frame::Error));
                self.rest(io);
            }
        }
    }

    /// If an order is under way, it is done with.
    fn order_ends(&mut self, now: Millis, answer: Option<Frame>) {
        let Some(UnderWay { purpose: Purpose::Order(order), request, .. }) = &self.under_way else { return };
        if let Some(orders) = &mut self.orders {
            let said = &mut orders.said[*order];
            said.answer = answer.map(|answer| (now, answer));
            said.to = request.to.clone();
            orders.done = order + 1;
        }
    }

    fn rest(&mut self, io: &mut Io<'_, '_>) {
        self.under_way = None;
        self.next = Some(io.now() + Millis(self.rng.between(self.pace.0.0, self.pace.1.0)));
    }

    fn answered(&mut self, io: &mut Io<'_, '_>, frame: &Frame) {
        let Some(under_way) = &mut self.under_way else { return };
        if under_way.skip > 0 {
            under_way.skip -= 1;
            return;
        }
        let (at, purpose, slot) = (under_way.request.to.clone(), under_way.purpose, under_way.request.slot);
        let sent = under_way.sent;
        match (purpose, frame) {
            (_, Frame::Error(text)) => {
                under_way.error = Some(text.clone());
                let answer = read_error(text, &at);
                self.went(io, &answer);
                return;
            }
            (Purpose::Table, frame) => match Topology::from_slots(frame, &at) {
                Some(topology) if !topology.shards.is_empty() => self.cache.learn(&topology),
                Some(_) => {}
                None => io.report(READABLE, format!("CLUSTER SLOTS says {frame:?}")),
            },
            (Purpose::Write(write), Frame::Simple(_)) => {
                let slot = slot.expect("a write has a key");
                self.acknowledged.push(Ack { write, slot, sent, at: io.now(), by: at });
            }
            (Purpose::Order(_), frame) => self.order_ends(io.now(), Some(frame.clone())),
            (Purpose::Read(_), Frame::Null) => self.reads.count("reads that missed a write", 1),
            (Purpose::Read(_), Frame::Bulk(_)) => self.reads.count("reads that found a write", 1),
            (_, other) => io.report(READABLE, format!("{purpose:?}: {other:?}")),
        }
        self.rest(io);
    }

    fn line_of(&mut self, conn: Conn) -> Option<(String, &mut Line)> {
        self.lines.iter_mut().find(|(_, line)| line.conn == conn).map(|(at, line)| (at.clone(), line))
    }

    fn is_awaited(&self, at: &str) -> bool {
        self.under_way.as_ref().is_some_and(|under_way| under_way.request.to.to_string() == at)
    }
}

impl Host for ClusterClient {
    fn handle(&mut self, input: Input<'_>, io: &mut Io<'_, '_>) {
        if self.stopped {
            return;
        }
        match input {
            Input::Connected { conn } => {
                let Some((at, line)) = self.line_of(conn) else { return };
                line.is_open = true;
                if self.is_awaited(&at) && self.under_way.as_ref().is_some_and(|one| one.unsent) {
                    self.send(io);
                }
            }
            Input::Refused { conn, .. } | Input::Closed { conn } => {
                let Some((at, _)) = self.line_of(conn) else { return };
                self.lines.remove(&at);
                if self.is_awaited(&at) {
                    self.went(io, &Answer::Broken);
                }
            }
            Input::Received { conn, bytes } => {
                let Some((_, line)) = self.line_of(conn) else { return };
                for reply in line.receive(io, bytes) {
                    self.answered(io, &reply);
                }
            }
            Input::Tick if self.next.is_some_and(|next| io.now() >= next) => self.tick(io),
            _ => {}
        }
    }

    fn next_deadline(&self) -> Option<Millis> {
        self.next
    }
}
