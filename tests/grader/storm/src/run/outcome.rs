//! The result of a run, and what it has cost.

use std::collections::BTreeMap;

use core_types::Millis;
use design::Id;

use super::fault_log::Miss;
use crate::cost::flood::is_flood;
use crate::cost::{Evidence, Ledger};
use crate::prints::Print;
use crate::search::History;
use crate::summary::Delay;
use crate::{Disruption, Lost};

/// The resources that a run has used.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Meter {
    /// Messages sent.
    pub messages: u64,
    /// Bytes sent, including a header for each message.
    pub bytes: u64,
    /// Writes to a disk.
    pub saves: u64,
}

/// Encoding and decoding this many bytes takes about as long as a call.
const BYTES_PER_CALL: u64 = 1500;

/// What a flood costs in a budget of calls. Once a few runs have flooded, more of them would reveal little.
const FLOOD_COST: u64 = 300_000;

/// Where a trace shows what has disturbed its run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Causes {
    /// For each request and each fault that has happened, its indexes in the schedule and in the trace.
    pub(crate) actions: Vec<(usize, usize)>,
    /// The sorted IDs of the messages that were lost at random, and not in a cut.
    pub(crate) random_losses: Vec<u64>,
}

/// How a run ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    /// The run completed without a violation.
    Kept,
    /// A star is lost.
    Lost(Lost),
    /// This member's code panicked.
    Panicked(Id),
    /// The run was stopped at the requested call or time.
    Stopped,
}

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// How the run ended.
    pub end: End,
    /// The result of [`World::figures`].
    pub figures: Vec<u64>,
    /// The result of [`World::evidence`] for each figure, if the run is traced and completes.
    pub(crate) evidence: Vec<Evidence>,
    /// A checksum of all messages and saves, for detecting nondeterminism.
    pub sum: u64,
    /// A checksum of the links that the messages took. Unlike `sum`, it depends on the order of a broadcast.
    pub(crate) order: u64,
    /// In a traced run that missed a deadline with nothing left to happen, the time of the last call.
    pub(crate) idle_since: Option<Millis>,
    /// The number of calls to members.
    pub calls: u64,
    /// The number of messages sent.
    pub(super) messages: u64,
    /// The bytes of all messages and saves.
    pub(super) encoded: u64,
    /// The time at which the run ended.
    pub(crate) ended_at: Millis,
    /// The crashes that crash loops caused, as faults that repeat them.
    pub(crate) loop_crashes: Vec<(Millis, Disruption)>,
    /// Empty unless the run is traced.
    pub(crate) ledger: Ledger,
    /// The messages that a fault delayed or copied, by their IDs in the trace.
    pub(crate) delays: BTreeMap<u64, Delay>,
    /// What the design has printed. Empty unless the run is traced.
    pub(crate) prints: Vec<Print>,
    /// The faults that had no effect. Empty unless the run is traced.
    pub(crate) misses: Vec<Miss>,
    /// Empty unless the run is traced.
    pub(crate) causes: Causes,
    /// Empty unless the storm is aimed.
    pub(crate) history: History,
}

impl Run {
    /// What the run costs in a budget of calls. A design that fails may have sent far more messages than it
    /// has received, and two of those take about as long as a call.
    pub(crate) fn cost(&self) -> u64 {
        match self.end {
            End::Lost(_) if is_flood(&self.end) => self.calls.max(FLOOD_COST),
            End::Lost(_) => self.calls.max(self.messages / 2),
            End::Kept | End::Stopped | End::Panicked(_) => self.calls,
        }
    }

    /// Like [`Run::cost`], but it also counts the time for large messages and saves. Only the search for a
    /// verdict uses this, because a design must not face fewer storms for saving more.
    pub(crate) fn effort(&self) -> u64 {
        self.cost() + self.encoded / BYTES_PER_CALL
    }

    /// Whether the design did the same as in an earlier run of this storm.
    pub(crate) fn repeats(&self, earlier: &Run) -> bool {
        (self.sum, self.order, self.calls, &self.end)
            == (earlier.sum, earlier.order, earlier.calls, &earlier.end)
    }
}
