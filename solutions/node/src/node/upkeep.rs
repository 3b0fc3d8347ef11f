//! Work that is left: whatever would take longer than clients should wait.
//!
//! A hundred thousand keys expire in the same second, a limit on memory is lowered, a data set is given up, ten thousand
//! clients are closed. None of this may keep other clients waiting, and none of it may pile up. One rule serves all:
//!
//! - The work is done in *steps*. A step deals with a few keys, elements or connections.
//! - A *slice* is a row of steps. It ends when nothing is left, when its time is up, or when it has dealt with as much as a
//!   slice may. Then others have their turn.
//! - While work is left, the next slice follows a millisecond later, and may take a larger share of the time: first an
//!   eighth of what the others have had since the last one, and in the end as much as they.
//!
//! Ten times a second each kind of work is looked for. Code that leaves some in the meantime calls [`Node::leave_work`].
//!
//! In the simulator no time passes within an event. There only the amount of work ends a slice, and a run can be replayed.
//!
//! # Differences from Redis
//!
//! Redis has a rule for each kind. Expired keys get up to 25 ms in one go ten times a second, and one millisecond more often
//! (`activeExpireCycle`). Eviction gets half a millisecond for each command, and goes on by a timer (`performEvictions`).
//! Large values have a thread (`lazyfree.c`). The directives that tune these, such as `active-expire-effort`, have no
//! effect here.

use std::collections::VecDeque;

use core_types::Millis;

use crate::effect::{ConnId, Effect};
use crate::node::Node;

/// A kind of work.
struct Kind {
    /// The name by which the latency monitor knows it, if Redis has one for it.
    event: Option<&'static str>,
    /// Makes one step. False if nothing of this kind is left for now.
    step: fn(&mut Node) -> bool,
    /// About how many keys could be deleted in the time that a step takes.
    cost: usize,
}

const KINDS: [Kind; 4] = [
    Kind { event: Some("expire-cycle"), step: Node::expire_step, cost: 20 },
    Kind { event: Some("eviction-cycle"), step: Node::evict_step, cost: 5 },
    Kind { event: None, step: Node::free_step, cost: PARTS },
    // Closing a socket is a call of the system's.
    Kind { event: None, step: Node::close_step, cost: 30 },
];

/// The sum of all costs at which a slice ends, if its time is not up before.
const SLICE: usize = 2_000;

/// The shortest and the longest time of a slice, in microseconds.
const SHORTEST: u64 = 100;
const LONGEST: u64 = 1_000;

/// After so many slices in a row that were not enough, the next gets as much time as all others have had.
const FULL_SHARE: u64 = 8;

/// How many elements of deleted values one step frees.
pub(super) const PARTS: usize = 20;

/// So many connections one event may close at once.
const CLOSED_AT_ONCE: usize = 64;

/// When the work goes on.
#[derive(Default)]
pub(crate) struct Upkeep {
    /// When the next slice is due. `None`: nothing is known to be left.
    due: Option<Millis>,
    /// How many slices in a row have not been enough.
    behind: u64,
    /// When the last one ended, by the driver's meter.
    ended: u64,
    /// Connections that were closed in the present event.
    closed: usize,
    /// Connections that are over for the node, and that the driver still has to close.
    closing: VecDeque<ConnId>,
}

impl Upkeep {
    pub(crate) fn deadline(&self) -> Option<Millis> {
        self.due
    }

    /// How many microseconds the next slice may take.
    fn allowance(&self, micros: u64) -> u64 {
        let of_others = micros.saturating_sub(self.ended);
        let share = (self.behind + 1).min(FULL_SHARE);
        (of_others.saturating_mul(share) / FULL_SHARE).clamp(SHORTEST, LONGEST)
    }
}

impl Node {
    /// Something is left to do that should not wait for the next look at everything.
    #[inline]
    pub(crate) fn leave_work(&mut self) {
        self.upkeep.due.get_or_insert(self.now);
    }

    /// Ten times a second: looks for work of every kind.
    pub(crate) fn look_for_work(&mut self) {
        self.begin_expiry();
        self.leave_work();
    }

    /// At the end of an event: goes on if it is time.
    #[inline]
    pub(crate) fn keep_up(&mut self) {
        self.upkeep.closed = 0;
        if self.upkeep.due.is_some_and(|due| due <= self.now) && !self.has_blocked_transaction() {
            self.make_slice();
        }
    }

    fn make_slice(&mut self) {
        let begun = self.gauges.meters.micros();
        let allowance = self.upkeep.allowance(begun);
        let (mut micros, mut cost) = (begun, 0);
        let (mut left, mut took) = (KINDS.map(|_| true), KINDS.map(|_| 0));
        while left.contains(&true) && cost < SLICE && micros.saturating_sub(begun) < allowance {
            // One step of each kind in turn: none waits for the end of another.
            for (at, kind) in KINDS.iter().enumerate() {
                if left[at] {
                    left[at] = (kind.step)(self);
                    cost += kind.cost;
                    let before = std::mem::replace(&mut micros, self.gauges.meters.micros());
                    took[at] += micros.saturating_sub(before);
                }
            }
        }
        for (kind, took) in KINDS.iter().zip(took) {
            if let Some(event) = kind.event {
                self.note_latency(event, took);
            }
        }
        let is_left = left.contains(&true);
        self.upkeep.behind = if is_left { self.upkeep.behind + 1 } else { 0 };
        self.upkeep.due = is_left.then(|| self.now + Millis(1));
        self.upkeep.ended = micros;
    }

    /// Frees some of what was deleted.
    fn free_step(&mut self) -> bool {
        self.keyspace.free_some(PARTS) == PARTS
    }

    /// Has the driver close a connection: at once, unless the same event closes many. Each costs the driver some time, in
    /// which it serves nobody.
    pub(crate) fn ask_to_close(&mut self, conn: ConnId) {
        self.upkeep.closed += 1;
        if self.upkeep.closed <= CLOSED_AT_ONCE {
            self.outbox.push(Effect::Close { conn });
        } else {
            self.upkeep.closing.push_back(conn);
            self.leave_work();
        }
    }

    fn close_step(&mut self) -> bool {
        if let Some(conn) = self.upkeep.closing.pop_front()
            // Its peer may have been faster.
            && self.conns.get(conn).is_some()
        {
            self.outbox.push(Effect::Close { conn });
        }
        !self.upkeep.closing.is_empty()
    }
}
