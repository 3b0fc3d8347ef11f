//! Schedules of promotions and writes, for the small storms and some of the targeted ones.

use core_types::{Millis, Rng};
use design::Id;
use design::catch_up::{Request, Write};

use super::{CatchUpWorld, SHORT_TERM, SLOW_OPERATOR, other_node, text};
use crate::targeted::{fault, isolate};
use crate::{Act, Disruption, Timed, World};

/// The time between two steps of a failback, in which a message and its reply can arrive.
const STEP: Millis = Millis(15);
/// After how many effects of a request a node crashes. Most mistakes already show after the first.
const CRASH_POINTS: [usize; 4] = [1, 1, 2, 3];

/// A few promotions, with a few writes in each term. Each request can reach each node, also repeatedly.
pub(super) fn small(rng: &mut Rng) -> Vec<Timed<Request>> {
    let mut builder = Builder::new(rng);
    if builder.rng.chance(20) {
        builder.fail_back();
    }
    for _ in 0..builder.rng.between(4, 15) {
        builder.now += Millis(builder.rng.between(1, 480));
        let Builder { master, previous_master, .. } = builder;
        let other = other_node(master, builder.rng);
        match builder.rng.below(100) {
            0..22 => builder.promote(other),
            22..27 => builder.ask(master, Request::Lead),
            27..32 => builder.ask(other, Request::Follow(master)),
            32..37 => builder.write(other),
            37..52 => builder.write(previous_master),
            _ => builder.write(master),
        }
    }
    builder.schedule
}

/// As many failbacks as fit into a storm.
pub(super) fn failbacks(rng: &mut Rng) -> Vec<Timed<Request>> {
    let mut builder = Builder::new(rng);
    while builder.now + SLOW_OPERATOR < CatchUpWorld::STORM {
        builder.fail_back();
        builder.now += SLOW_OPERATOR + SHORT_TERM;
    }
    builder.schedule
}

struct Builder<'a> {
    rng: &'a mut Rng,
    schedule: Vec<Timed<Request>>,
    now: Millis,
    master: Id,
    previous_master: Id,
    /// The number of writes so far.
    writes: u32,
}

impl Builder<'_> {
    fn new(rng: &mut Rng) -> Builder<'_> {
        Builder { rng, schedule: Vec::new(), now: Millis(1), master: 0, previous_master: 0, writes: 0 }
    }

    /// A master is replaced, and soon promoted again with a write that only it has. It crashes during that
    /// request or right after it, while the interim master still accepts writes. Unless the promotion was
    /// durable, it restarts as a replica of the interim master, and discards its own write.
    fn fail_back(&mut self) {
        let returning = self.rng.below(CatchUpWorld::MEMBERS as u64) as Id;
        let interim = other_node(returning, self.rng);
        self.promote(returning);
        self.now += SHORT_TERM;

        // The other requests of a failback can be interrupted too, but rarely, because that often spoils it.
        self.maybe_interrupt(returning, 30);
        self.write(returning);
        self.now += STEP;
        self.schedule.push(isolate(returning, self.now, Millis(3 * STEP.0)));
        self.write(returning);
        self.now += STEP;
        self.maybe_interrupt(interim, 10);
        self.promote(interim);
        self.now += STEP;
        self.maybe_interrupt(returning, 10);
        self.ask(returning, Request::Follow(interim));
        self.now += STEP;

        let is_interrupted = self.maybe_interrupt(returning, 70);
        self.promote(returning);
        self.now += Millis(1);
        if !is_interrupted {
            self.crash(returning, 0);
        }
        self.write(interim);
    }

    /// With this chance, makes the node crash in the middle of the request that follows.
    fn maybe_interrupt(&mut self, node: Id, percent: u64) -> bool {
        let is_interrupted = self.rng.chance(percent);
        if is_interrupted {
            let effects = CRASH_POINTS[self.rng.below(CRASH_POINTS.len() as u64) as usize];
            self.crash(node, effects);
        }
        is_interrupted
    }

    fn crash(&mut self, member: Id, steps: usize) {
        self.schedule.push(fault(self.now, Disruption::Crash { member, steps, after: Millis(1) }));
    }

    fn promote(&mut self, node: Id) {
        self.previous_master = std::mem::replace(&mut self.master, node);
        self.ask(node, Request::Lead);
    }

    fn write(&mut self, node: Id) {
        self.writes += 1;
        let write = Write::new(text(self.rng), self.writes);
        self.ask(node, Request::Write(write));
    }

    fn ask(&mut self, node: Id, request: Request) {
        self.schedule.push(Timed { at: self.now, act: Act::Request(node, request) });
    }
}
