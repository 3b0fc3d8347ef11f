//! Background work: tasks that would block clients for too long if they were done at once.
//!
//! Examples: 100,000 keys expire in the same second, `maxmemory` is lowered, a data set is dropped, or 10,000
//! clients are closed. Such work must neither block other clients nor pile up. One rule covers all of it:
//!
//! - The work is done in *steps*. A step handles a few keys, elements or connections.
//! - A *slice* is a sequence of steps. It ends when the work is done, or at its limit of time or cost.
//!   Clients are served between slices.
//! - While work remains, the next slice follows a millisecond later. Its time budget is a share of the time
//!   since the last slice. That share starts at an eighth, and grows to the whole.
//!
//! The node looks for work ten times a second. Code that creates work calls
//! [`Node::schedule_background_work`].
//!
//! In the simulator no time passes within an event. Only cost ends a slice there, so runs are reproducible.
//!
//! # Differences from Redis
//!
//! Redis has a separate rule for each kind of work. Expiry gets up to 25 ms ten times a second, and 1 ms more
//! often (`activeExpireCycle`). Eviction gets 0.5 ms per command, and continues on a timer
//! (`performEvictions`). A thread frees large values (`lazyfree.c`). The directives that tune these, such as
//! `active-expire-effort`, have no effect here.
//!
//! Two cases are not sliced. Above `maxmemory`, with `noeviction` or no `volatile-*` key to evict, a write or
//! a queued command first frees deleted values until memory is within the limit, and all clients wait. After
//! `FLUSHALL ASYNC`, Redis refuses such commands with `OOM` until its thread has freed enough. `MEMORY PURGE`
//! also frees all deleted values at once, whereas Redis purges only what is already free.

use std::collections::VecDeque;

use core_types::Millis;

use crate::effect::{ConnId, Effect};
use crate::host::Node;
use crate::host::latency_monitor::LatencyEvent;

/// A kind of work.
struct Kind {
    /// The event under which the latency monitor records this work, if Redis has one.
    event: Option<LatencyEvent>,
    /// Does one step. Returns false if no work of this kind remains.
    step: fn(&mut Node) -> bool,
    /// The approximate cost of a step, in key deletions.
    cost: usize,
}

const KINDS: [Kind; 4] = [
    Kind { event: Some(LatencyEvent::ExpireCycle), step: Node::expire_step, cost: 20 },
    Kind { event: Some(LatencyEvent::EvictionCycle), step: Node::evict_step, cost: 5 },
    Kind { event: None, step: Node::free_step, cost: PARTS },
    // Closing a socket needs a system call.
    Kind { event: None, step: Node::close_step, cost: 30 },
];

/// The total cost at which a slice ends, unless its time runs out first.
const SLICE: usize = 2_000;

/// The minimum and maximum time budget of a slice, in microseconds.
const SHORTEST: u64 = 100;
const LONGEST: u64 = 1_000;

/// After this many consecutive slices that left work undone, a slice gets its full time budget.
const FULL_SHARE: u64 = 8;

/// How many elements of deleted values one step frees.
pub(super) const PARTS: usize = 20;

/// How many connections one event may close immediately.
const CLOSED_AT_ONCE: usize = 64;

/// The schedule of background work.
#[derive(Default)]
pub(crate) struct BackgroundWork {
    /// When the next slice is due; `None` if no work is known.
    due: Option<Millis>,
    /// The number of consecutive slices that left work undone.
    behind: u64,
    /// When the last slice ended, in the microseconds of the driver's meter.
    ended: u64,
    /// The number of connections closed in the current event.
    closed: usize,
    /// Connections that the node has closed, but whose `Effect::Close` has not been issued yet.
    closing: VecDeque<ConnId>,
}

impl BackgroundWork {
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
    /// Schedules a slice now, without waiting for the next cron tick.
    #[inline]
    pub(crate) fn schedule_background_work(&mut self) {
        self.background.due.get_or_insert(self.now);
    }

    /// Starts an expiry cycle and schedules a slice. Runs ten times a second.
    pub(crate) fn look_for_work(&mut self) {
        self.begin_expiry();
        self.schedule_background_work();
    }

    /// Runs a slice if one is due. Called at the end of each event.
    #[inline]
    pub(crate) fn run_background_work(&mut self) {
        self.background.closed = 0;
        if self.background.due.is_some_and(|due| due <= self.now) && !self.is_blocked() {
            self.run_slice();
        }
    }

    fn run_slice(&mut self) {
        let begun = self.resource_usage.meters.micros();
        let allowance = self.background.allowance(begun);
        let (mut micros, mut cost) = (begun, 0);
        let (mut left, mut took) = (KINDS.map(|_| true), KINDS.map(|_| 0));
        while left.contains(&true) && cost < SLICE && micros.saturating_sub(begun) < allowance {
            // Alternate between the kinds of work, so that none starves.
            for (at, kind) in KINDS.iter().enumerate() {
                if left[at] {
                    left[at] = (kind.step)(self);
                    cost += kind.cost;
                    let before = std::mem::replace(&mut micros, self.resource_usage.meters.micros());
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
        self.background.behind = if is_left { self.background.behind + 1 } else { 0 };
        self.background.due = is_left.then(|| self.now + Millis(1));
        self.background.ended = micros;
    }

    /// Frees a few deleted keys or elements. Returns false if none remain.
    pub(super) fn free_step(&mut self) -> bool {
        self.keyspace.free_some(PARTS) == PARTS
    }

    /// Asks the driver to close a connection. If one event closes many, the rest are closed in the
    /// background, because each close blocks the driver briefly.
    pub(crate) fn ask_to_close(&mut self, conn: ConnId) {
        self.background.closed += 1;
        if self.background.closed <= CLOSED_AT_ONCE {
            self.outbox.push(Effect::Close { conn });
        } else {
            self.background.closing.push_back(conn);
            self.schedule_background_work();
        }
    }

    fn close_step(&mut self) -> bool {
        if let Some(conn) = self.background.closing.pop_front()
            // The peer may have closed the connection already.
            && self.conns.get(conn).is_some()
        {
            self.outbox.push(Effect::Close { conn });
        }
        !self.background.closing.is_empty()
    }
}
