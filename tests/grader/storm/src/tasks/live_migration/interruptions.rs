//! Storms that interrupt the migration at a chosen step.
//!
//! A step lasts a few milliseconds, and its time depends on the design, so a fault at a fixed time would
//! usually miss it. These storms therefore pause the target, and let it run only once in each round. Whatever
//! the protocol, it then answers the source's first message at the end of round 0, the next one at the end of
//! round 1, and so on.

use core_types::{Millis, Rng};
use design::live_migration::{KEYS, Key, Request};

use super::{CLIENTS, LONG_CLIENTS, LiveMigrationWorld, MOVES_AT, orders};
use crate::targeted::fault;
use crate::{Act, Disruption, Members, Timed, World};

const SOURCE: Members = Members::one(0);
const TARGET: Members = Members::one(1);

/// The length of a round, in which the source can send all six values.
const ROUND: Millis = Millis(120);

/// When a long interruption ends. It outlasts a timeout of a minute, and clients go on writing afterwards.
const HEALS_AT: Millis = Millis(LiveMigrationWorld::LONG_STORM.0 - 5000);
/// The number of additional clients around that time, and the interval between them.
const BURST_CLIENTS: u64 = 40;
const BURST_PACE: Millis = Millis(10);

/// What happens to the migration in a long storm. A cut begins at the end of the round with its number.
#[derive(Clone, Copy)]
pub(super) enum Interruption {
    /// The target's messages are lost, so the source cannot tell whether the target has taken its last step.
    TargetUnheard(u64),
    /// The source's messages are lost, so the target waits for the next step.
    SourceUnheard(u64),
    /// All messages are lost.
    Partition(u64),
    /// The migration completes, and its messages arrive again when the keys have changed a hundred times.
    LateCopies,
}
use Interruption::{LateCopies, Partition, SourceUnheard, TargetUnheard};

/// Most of them cut the way to the source, because a source that gives up still has a copy that it can serve.
pub(super) const INTERRUPTIONS: [Interruption; 12] = [
    TargetUnheard(0),
    TargetUnheard(1),
    TargetUnheard(2),
    TargetUnheard(3),
    TargetUnheard(4),
    TargetUnheard(5),
    TargetUnheard(6),
    SourceUnheard(0),
    SourceUnheard(1),
    SourceUnheard(2),
    Partition(1),
    LateCopies,
];

impl Interruption {
    /// The long storm, in which clients use all keys before, during and after the interruption.
    pub(super) fn schedule(self, rng: &mut Rng) -> Vec<Timed<Request>> {
        let mut schedule = self.faults();
        schedule.extend(orders(LiveMigrationWorld::LONG_STORM));

        let pace = LiveMigrationWorld::LONG_STORM.0 / LONG_CLIENTS;
        let steady = (0..LONG_CLIENTS).map(|index| Millis(index * pace + rng.below(pace)));
        let burst = (0..BURST_CLIENTS).map(|index| HEALS_AT + Millis(index * BURST_PACE.0));
        for (client, at) in (1..).zip(steady.chain(burst)) {
            schedule.push(Timed { at, act: Act::Request(0, Request::Incr(client, client as Key % KEYS)) });
        }
        schedule
    }

    fn faults(self) -> Vec<Timed<Request>> {
        let (round, from, to, both) = match self {
            TargetUnheard(round) => (round, TARGET, SOURCE, false),
            SourceUnheard(round) => (round, SOURCE, TARGET, false),
            Partition(round) => (round, SOURCE, TARGET, true),
            LateCopies => {
                let lasts = LiveMigrationWorld::STORM;
                let hold = Disruption::Hold { from: Members::ALL, to: Members::ALL, lasts, until: HEALS_AT };
                return vec![fault(Millis::ZERO, hold)];
            }
        };
        let at = end_of(round);
        let mut faults = rounds_until(round);
        faults.push(fault(at, Disruption::Cut { from, to, both, lasts: HEALS_AT.since(at) }));
        faults
    }
}

/// Turns a storm into one whose only failure is a power failure, in a migration that no client has used yet.
/// Elsewhere each increment saves the node's whole state, which hides a step that has skipped its own save.
pub(super) fn power_failure_while_idle(schedule: &mut Vec<Timed<Request>>, rng: &mut Rng) {
    let round = rng.below(KEYS as u64 + 1);
    let at = end_of(round).since(Millis(10));
    schedule.retain(|timed| match timed.request() {
        Some(Request::Move(_)) => true,
        Some(Request::Incr(..)) => timed.at > at,
        None => false,
    });
    schedule.extend(rounds_until(round));
    schedule.extend((0..2).map(|member| fault(at, Disruption::Crash { member, steps: 0, after: Millis(2) })));

    // Clients ask for all keys before the target can remind the source of anything.
    schedule.push(fault(at, Disruption::Cut { from: TARGET, to: SOURCE, both: false, lasts: ROUND }));
    for (client, key) in (CLIENTS + 1..).zip(0..KEYS) {
        schedule.push(Timed { at: at + Millis(5), act: Act::Request(0, Request::Incr(client, key)) });
    }
}

/// The pauses of the target, from the operator's first order to the end of the round `last`.
fn rounds_until(last: u64) -> Vec<Timed<Request>> {
    let lasts = ROUND.since(Millis(1));
    let pause = |round| fault(end_of(round).since(lasts), Disruption::Pause { member: 1, lasts });
    (0..=last).map(pause).collect()
}

/// The millisecond in which the target handles the messages of this round.
fn end_of(round: u64) -> Millis {
    MOVES_AT + Millis((round + 1) * ROUND.0)
}
