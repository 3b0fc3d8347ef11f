//! Targeted storms: faults that random storms rarely or never produce.
//!
//! A random storm draws its faults independently, and none lasts over three seconds. So crashes during
//! recovery and simultaneous failures are rare, and no outage is long. Targeted storms add these cases. They
//! count only for *safe* and *live*; costs are measured in the random storms.

use std::ops::Range;

use core_types::{Millis, Rng};
use design::Id;

use crate::disruption::sort_by_time;
use crate::{Act, Disruption, Members, Timed};

/// The seed of the first targeted storm. Smaller seeds give random storms.
pub const FIRST_TARGETED: u64 = 1_000_000;

/// The seeds of the long storms, in which a member is absent while much is written. They are targeted storms
/// that last [`World::LONG_STORM`](crate::World::LONG_STORM), and find designs that forget or run out.
pub const LONG: Range<u64> = 1_500_000..1_600_000;

pub(crate) fn fault<R>(at: Millis, disruption: Disruption) -> Timed<R> {
    Timed { at, act: Act::Disruption(disruption) }
}

/// Cuts `member` off from all others.
pub(crate) fn isolate<R>(member: Id, at: Millis, lasts: Millis) -> Timed<R> {
    fault(at, Disruption::Cut { from: Members::one(member), to: Members::ALL, both: true, lasts })
}

/// Makes the `candidates` time out together after `timeout`, by pausing them. The rest of the `members` are
/// down until then, so their own timeouts have only just begun.
pub(crate) fn time_out<R>(
    candidates: Members,
    members: impl IntoIterator<Item = Id>,
    at: Millis,
    timeout: Millis,
) -> Vec<Timed<R>> {
    let stop = |member| {
        if candidates.has(member) {
            fault(at, Disruption::Pause { member, lasts: timeout })
        } else {
            fault(at, Disruption::Crash { member, steps: 0, after: timeout })
        }
    };
    members.into_iter().map(stop).collect()
}

/// Adds one kind of severe fault to a storm that lasts until `until`. It affects only `members`.
pub(crate) fn harden<R>(
    mut schedule: Vec<Timed<R>>,
    members: Range<Id>,
    until: Millis,
    rng: &mut Rng,
) -> Vec<Timed<R>> {
    let early = Millis(rng.below(until.0 / 4));
    let long = Millis(until.since(early).0 - rng.below(until.0 / 8));
    let victim = members.start + rng.below(members.len() as u64) as Id;
    match rng.below(8) {
        // A long outage.
        0 | 1 => schedule.push(isolate(victim, early, long)),
        2 => schedule.push(fault(early, Disruption::Crash { member: victim, steps: 0, after: long })),
        // A power failure near the end of the storm.
        3 | 4 => {
            let at = Millis(rng.between(until.0 * 3 / 4, until.0 - 1));
            let crash = |member| {
                fault(at, Disruption::Crash { member, steps: 0, after: Millis(rng.between(2, 300)) })
            };
            schedule.extend(members.map(crash));
        }
        // Crash loops on a few members, which interrupt their recovery.
        _ => {
            let chance = 300 / members.len() as u64;
            let victims = members.filter(|member| *member == victim || rng.below(100) < chance);
            schedule.extend(
                victims.map(|member| fault(early, Disruption::CrashRepeatedly { member, lasts: long })),
            );
        }
    }
    sort_by_time(&mut schedule);
    schedule
}
