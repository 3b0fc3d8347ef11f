//! An operator who moves slots between masters, one after the other, while clients go on.
//!
//! The order of things is chapter 8's [`Transfer`]; here are a connection and some patience. A move that does not come to
//! its end is given up, and leaves its marks; whoever finds them begins the same move again.

use std::collections::{BTreeSet, VecDeque};

use bytes::Bytes;
use core_types::{ArgsBuf, Endpoint, Frame, Millis, NodeId};
use node::layers::redirection::transfer::{Order, Progress, Stage, Told, Transfer};

use crate::nodes::line::{Line, hang_up};
use crate::world::{Boot, Host, Input, Io};

/// The operator. Nodes are named by their place in `nodes`.
#[derive(Default)]
pub struct Mover {
    nodes: Vec<Endpoint>,
    jobs: VecDeque<Job>,
    line: Option<Line>,
    /// The node at the other end of the line.
    peer: usize,
    /// An order is out.
    waiting: bool,
    next: Option<Millis>,
    /// It waits for a sign before each order.
    by_hand: bool,
    given_up: u64,
    /// Keys whose last `MIGRATE` has not succeeded.
    unconfirmed: BTreeSet<Bytes>,
}

/// A slot on its way.
struct Job {
    transfer: Transfer<usize>,
    /// The ids of source and target.
    ids: [NodeId; 2],
    tries: u32,
}

/// After so long without an answer it tries again.
const TIMEOUT: Millis = Millis(800);
/// Before it does.
const PAUSE: Millis = Millis(100);
/// How often one move may fail.
const TRIES: u32 = 12;

impl Mover {
    /// An operator of these nodes, with nothing to do yet.
    pub fn new(nodes: Vec<Endpoint>, _: &Boot) -> Mover {
        Mover { nodes, ..Mover::default() }
    }

    /// An operator who gives one order at each [`step`](Mover::step), and moves one key at a time.
    pub fn by_hand(nodes: Vec<Endpoint>, boot: &Boot) -> Mover {
        Mover { by_hand: true, ..Mover::new(nodes, boot) }
    }

    /// The next order, unless one is out.
    pub fn step(&mut self, io: &mut Io<'_, '_>) {
        if !self.jobs.is_empty() && self.next.is_none() {
            self.go_on(io);
        }
    }

    /// One more slot to move. `ids` are the source's and the target's.
    pub fn give(&mut self, now: Millis, transfer: Transfer<usize>, ids: [NodeId; 2]) {
        self.jobs.push_back(Job { transfer, ids, tries: 0 });
        if !self.by_hand {
            self.next.get_or_insert(now);
        }
    }

    /// Has it anything left to do?
    pub fn is_idle(&self) -> bool {
        self.jobs.is_empty()
    }

    /// How many moves it has given up.
    pub fn given_up(&self) -> u64 {
        self.given_up
    }

    /// Is a `MIGRATE` of this key in flight, or has the last one failed? Then both nodes may have the key.
    pub fn is_unconfirmed(&self, key: &[u8]) -> bool {
        self.unconfirmed.contains(key)
    }

    fn go_on(&mut self, io: &mut Io<'_, '_>) {
        let Some(job) = self.jobs.front() else {
            self.next = None;
            return hang_up(self.line.take(), io);
        };
        let Some(order) = job.transfer.order() else { return self.judge(io, Progress::Done) };
        let (at, command) = self.command(job, &order);
        if let Order::Send { keys, .. } = order {
            self.unconfirmed.extend(keys);
        }
        self.next = Some(io.now() + TIMEOUT);
        if self.line.is_none() || self.peer != at {
            hang_up(self.line.take(), io);
            (self.line, self.peer) = (Some(Line::connect(io, &self.nodes[at])), at);
        }
        let Some(line) = self.line.as_mut().filter(|line| line.is_open) else { return };
        self.waiting = true;
        line.queue(&command);
        if !line.flush(io) {
            self.answered(io, Told::Lost);
        }
    }

    /// To whom an order goes, and how it is said.
    fn command(&self, job: &Job, order: &Order<usize>) -> (usize, ArgsBuf) {
        let slot = job.transfer.slot.number().to_string();
        let id = |place: usize| job.ids[usize::from(place == job.transfer.target)];
        let set = |what: &str, other: usize| {
            ArgsBuf::from_parts(["CLUSTER", "SETSLOT", &slot, what, id(other).as_str()])
        };
        match order {
            Order::Importing { at, from } => (*at, set("IMPORTING", *from)),
            Order::Migrating { at, to } => (*at, set("MIGRATING", *to)),
            Order::List { at } => {
                let count = if self.by_hand { "1" } else { "10" };
                (*at, ArgsBuf::from_parts(["CLUSTER", "GETKEYSINSLOT", &slot, count]))
            }
            Order::Node { at, owner } => (*at, set("NODE", *owner)),
            Order::Send { at, to, keys, replace } => {
                let (host, port) = (&self.nodes[*to].host, self.nodes[*to].port.to_string());
                let mut parts: Vec<&[u8]> =
                    vec![b"MIGRATE", host.as_bytes(), port.as_bytes(), b"", b"0", b"500"];
                if *replace {
                    parts.push(b"REPLACE");
                }
                parts.push(b"KEYS");
                parts.extend(keys.iter().map(|key| &key[..]));
                (*at, ArgsBuf::from_parts(parts))
            }
        }
    }

    fn answered(&mut self, io: &mut Io<'_, '_>, reply: Told) {
        if reply == Told::Lost {
            hang_up(self.line.take(), io);
        }
        self.waiting = false;
        let Some(job) = self.jobs.front_mut() else { return };
        if let (Stage::Send { keys, .. }, Told::Ok) = (&job.transfer.stage, &reply) {
            self.unconfirmed.retain(|key| !keys.contains(key));
        }
        let progress = job.transfer.answered(reply);
        self.judge(io, progress);
    }

    fn judge(&mut self, io: &mut Io<'_, '_>, progress: Progress) {
        let Some(job) = self.jobs.front_mut() else { return };
        match progress {
            Progress::GoOn => {}
            Progress::Again if job.tries < TRIES => {
                job.tries += 1;
                self.next = Some(io.now() + PAUSE);
                return;
            }
            Progress::Done | Progress::Again | Progress::Stuck => {
                self.given_up += u64::from(progress != Progress::Done);
                self.jobs.pop_front();
            }
        }
        // A list of keys is no step of its own.
        let sends = self.jobs.front().is_some_and(|job| matches!(job.transfer.stage, Stage::Send { .. }));
        if !self.by_hand || sends {
            self.go_on(io);
        } else {
            self.next = None;
        }
    }
}

/// What a reply means for a transfer.
fn outcome(reply: &Frame) -> Told {
    match reply {
        Frame::Error(text) => Told::error(text),
        Frame::Array(keys) => {
            Told::Keys(keys.iter().filter_map(|key| Some(key.as_bytes()?.to_vec().into())).collect())
        }
        _ => Told::Ok,
    }
}

impl Host for Mover {
    fn handle(&mut self, input: Input<'_>, io: &mut Io<'_, '_>) {
        match (input, &mut self.line) {
            (Input::Connected { .. }, Some(line)) => {
                line.is_open = true;
                self.go_on(io);
            }
            (Input::Refused { .. } | Input::Closed { .. }, _) => self.answered(io, Told::Lost),
            (Input::Received { bytes, .. }, Some(line)) => {
                for reply in line.receive(io, bytes) {
                    self.answered(io, outcome(&reply));
                }
            }
            (Input::Tick, line) if self.next.is_some_and(|next| io.now() >= next) => {
                let is_pausing = line.as_ref().is_none_or(|line| line.is_open && !self.waiting);
                if is_pausing { self.go_on(io) } else { self.answered(io, Told::Lost) }
            }
            _ => {}
        }
    }

    fn next_deadline(&self) -> Option<Millis> {
        self.next
    }
}
