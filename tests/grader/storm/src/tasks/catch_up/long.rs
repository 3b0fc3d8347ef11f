//! The long storms of task 2. Most find a bound that a design relies on: of a timeout, a buffer or a history.

use core_types::{Millis, Rng};
use design::Id;
use design::catch_up::{Request, Write};

use super::{CatchUpWorld, FILLED, MAX_FOLLOW_DELAY, QUIET_WRITES, WRITES, other_node, text};
use crate::disruption::sort_by_time;
use crate::targeted::{fault, isolate};
use crate::{Act, Disruption, Members, Timed, World};

/// Each storm begins after node 0 has replicated one write.
pub(super) const STORMS: &[fn(&mut Builder<'_>)] = &[
    missed_promotions,
    missed_writes,
    diverged_writes,
    diverged_promotions,
    master_hears_nobody,
    nobody_hears_the_master,
    late_copies,
];

const END: Millis = CatchUpWorld::LONG_STORM;
/// The writes that a member misses, or must discard. There are no more, because a design may save its whole
/// list with each of them.
const MISSED: u64 = 300;
/// The extra time for fetching them, so that a design may send them in parts.
const TRANSFER: Millis = Millis(10_000);
/// The promotions that a member misses, or whose writes it must discard.
const MISSED_TERMS: u64 = 40;
/// The length of a term, which leaves the operator the time to reconfigure all members.
const TERM: u64 = 3000;
/// The equal writes with which two diverged lists end. A checksum must not forget what came before them.
const EQUAL_WRITES: u64 = 70;
/// When a one-way cut ends. That is after a timeout of two minutes, and leaves twice [`TRANSFER`].
const CUT_ENDS: Millis = Millis(130_000);
/// The time between two writes of a burst.
const BURST_INTERVAL: u64 = 10;

pub(super) fn schedule(number: u64, rng: &mut Rng) -> Vec<Timed<Request>> {
    let mut storm = Builder { rng, schedule: Vec::new(), last_number: WRITES as u32 + QUIET_WRITES };
    storm.write(Millis(100), 0);
    STORMS[number as usize % STORMS.len()](&mut storm);
    sort_by_time(&mut storm.schedule);
    storm.schedule
}

/// The first master misses many promotions, and returns when the storm ends.
fn missed_promotions(storm: &mut Builder<'_>) {
    storm.replace_first_master(END);
    storm.take_turns();
}

/// The first master misses many writes, and returns shortly before the storm ends.
fn missed_writes(storm: &mut Builder<'_>) {
    let returns = END.since(TRANSFER);
    storm.replace_first_master(returns);
    storm.burst(returns.since(Millis(MISSED * BURST_INTERVAL)), 1, MISSED);
}

/// Each node is the master for a while, alone. The first one's list grows far longer than the last one's. The
/// second one's differs from the last one's in a single write, which many equal writes follow.
fn diverged_writes(storm: &mut Builder<'_>) {
    let heals = Millis(20_000);
    storm.schedule.extend([0, 1].map(|node| isolate(node, FILLED, heals.since(FILLED))));
    storm.burst(FILLED, 0, MISSED);

    for (node, promoted_at, first_text) in [(2, Millis(5000), 'b'), (1, Millis(10_000), 'c')] {
        storm.ask(promoted_at, node, Request::Lead);
        storm.write_text(promoted_at, node, first_text);
        for index in 1..=EQUAL_WRITES {
            storm.write_text(promoted_at + Millis(index * BURST_INTERVAL), node, 'a');
        }
    }

    // A replica that has overlooked the difference appends this write to the wrong history.
    storm.write(heals + TRANSFER, 1);
}

/// The first master misses many promotions, and is then promoted again. The others must discard all those
/// terms.
fn diverged_promotions(storm: &mut Builder<'_>) {
    let returns = FILLED + Millis((MISSED_TERMS + 1) * TERM);
    storm.replace_first_master(returns);
    storm.take_turns();
    storm.ask(returns, 0, Request::Lead);
    storm.write(returns + TRANSFER, 0);
}

/// Node 0 misses the new master's first write and gets all later ones, but cannot ask for what it lacks. Node
/// 2 is cut off in both directions.
fn master_hears_nobody(storm: &mut Builder<'_>) {
    storm.replace_first_master(FILLED + Millis(100));
    // No other write equals this one, so even a checksum shows the gap.
    storm.write_text(FILLED, 1, 'x');
    storm.cut_one_way(FILLED, 0);
    storm.schedule.push(isolate(2, FILLED, CUT_ENDS.since(FILLED)));
    storm.write_throughout_the_cut(MISSED);
}

/// The replicas' requests arrive, and the new master's replies are lost, so each resynchronisation stops
/// halfway.
fn nobody_hears_the_master(storm: &mut Builder<'_>) {
    storm.replace_first_master(FILLED + Millis(100));
    storm.cut_one_way(FILLED, 1);
    storm.write_throughout_the_cut(40);
}

/// Again and again, node 0 is replaced by a node that lacks its last writes, discards them, and is promoted
/// once more. Then copies of its earlier messages arrive. They come from the current master, so a replica can
/// only tell by their contents that they belong to another history.
fn late_copies(storm: &mut Builder<'_>) {
    const ROUNDS: u64 = 12;
    /// The time in which a slow design updates a replica.
    const SYNC: Millis = Millis(1200);
    const SETTLED: Millis = Millis(MAX_FOLLOW_DELAY + SYNC.0);

    let mut now = FILLED;
    for _ in 0..ROUNDS {
        let interim = other_node(0, storm.rng);
        let replaced_at = now + SYNC + SYNC;
        let fails_back_at = replaced_at + SETTLED;
        storm.schedule.push(isolate(interim, now, replaced_at.since(now)));
        storm.write(now, 0);

        // Only the second write is copied, so the copy does not bring the write that it follows.
        let until = fails_back_at + Millis(storm.rng.between(20, 3000));
        let hold = Disruption::Hold { from: Members::ALL, to: Members::ALL, lasts: SYNC, until };
        storm.schedule.push(fault(now + SYNC, hold));
        storm.write(now + SYNC, 0);

        // After one write, the new history is as long as the list that the copy continues.
        storm.ask(replaced_at, interim, Request::Lead);
        let count = if storm.rng.chance(70) { 1 } else { 2 };
        storm.burst(replaced_at, interim, count);

        storm.ask(fails_back_at, 0, Request::Lead);
        now = fails_back_at + SETTLED + SYNC;
    }
}

pub(super) struct Builder<'a> {
    rng: &'a mut Rng,
    schedule: Vec<Timed<Request>>,
    /// The number of the last write.
    last_number: u32,
}

impl Builder<'_> {
    /// Node 0 is cut off until it `returns`. It accepts two more writes, and node 1 replaces it.
    fn replace_first_master(&mut self, returns: Millis) {
        self.schedule.push(isolate(0, FILLED, returns.since(FILLED)));
        self.write(FILLED, 0);
        self.write(FILLED, 0);
        self.ask(FILLED, 1, Request::Lead);
    }

    /// Nodes 1 and 2 take turns as the master, with one write in each term.
    fn take_turns(&mut self) {
        for term in 1..=MISSED_TERMS {
            let promoted_at = FILLED + Millis(term * TERM);
            let master = 1 + term as Id % 2;
            self.ask(promoted_at, master, Request::Lead);
            self.write(promoted_at + Millis(TERM - 300), master);
        }
    }

    /// All messages that `sender` sends from `at` until [`CUT_ENDS`] are lost.
    fn cut_one_way(&mut self, at: Millis, sender: Id) {
        let lasts = CUT_ENDS.since(at);
        let cut = Disruption::Cut { from: Members::one(sender), to: Members::ALL, both: false, lasts };
        self.schedule.push(fault(at, cut));
    }

    /// Clients write to every node until [`CUT_ENDS`], and node 1, the master, gets `count` writes by then.
    /// The last of them come in a burst, which goes on while the replicas catch up.
    fn write_throughout_the_cut(&mut self, count: u64) {
        const ROUNDS: u64 = 24;
        const AFTER_THE_CUT: u64 = 30;

        for round in 1..=ROUNDS {
            let at = Millis(round * CUT_ENDS.0 / (ROUNDS + 1));
            (0..CatchUpWorld::MEMBERS).for_each(|node| self.write(at, node));
        }

        let rest = count - ROUNDS;
        self.burst(CUT_ENDS.since(Millis(rest * BURST_INTERVAL)), 1, rest + AFTER_THE_CUT);
    }

    fn burst(&mut self, start: Millis, node: Id, count: u64) {
        for index in 0..count {
            self.write(start + Millis(index * BURST_INTERVAL), node);
        }
    }

    fn write(&mut self, at: Millis, node: Id) {
        let text = text(self.rng);
        self.write_text(at, node, text);
    }

    fn write_text(&mut self, at: Millis, node: Id, text: char) {
        self.last_number += 1;
        self.ask(at, node, Request::Write(Write::new(text, self.last_number)));
    }

    fn ask(&mut self, at: Millis, node: Id, request: Request) {
        self.schedule.push(Timed { at, act: Act::Request(node, request) });
    }
}
