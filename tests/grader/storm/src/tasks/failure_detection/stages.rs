//! The stages of task 4.
//!
//! At most one sentinel has faults in each. With two, random loss at a third would complete a majority, and
//! now and then fail a correct design.

use design::Id;

use super::{FailureDetectionWorld, GRACE, IN_TIME};
use crate::{Stage, World};

type Scenario<'a> = crate::Scenario<'a, FailureDetectionWorld>;

pub(super) const STAGES: &[Stage<FailureDetectionWorld>] = &[
    Stage { name: "lost messages", steps: lost_messages },
    Stage { name: "a sentinel is cut off", steps: sentinel_is_cut_off },
    Stage { name: "one outage follows another", steps: one_outage_follows_another },
    Stage { name: "a sentinel pauses", steps: sentinel_pauses },
];

/// The time without faults at the start of a stage.
const WARM_UP: u64 = 1000;
/// A live design suspects the master during a silence of this length, because it could be a death.
const OUTAGE: u64 = IN_TIME.0 + 1000;

/// Picks the sentinel that has faults. It varies between the runs, in case a design gives them roles.
fn pick_sentinel(storm: &mut Scenario<'_>) -> String {
    FailureDetectionWorld::name(storm.rng.between(1, 5) as Id)
}

/// Needs no step, because this world always loses one message in ten.
fn lost_messages(_: &mut Scenario<'_>) {}

fn sentinel_is_cut_off(storm: &mut Scenario<'_>) {
    let sentinel = pick_sentinel(storm);
    storm.wait(WARM_UP);
    storm.isolate(&sentinel).lasting(OUTAGE);
}

/// All sentinels suspect the paused master. Soon after it has resumed, one of them is cut off.
fn one_outage_follows_another(storm: &mut Scenario<'_>) {
    let sentinel = pick_sentinel(storm);
    let recovery = storm.rng.between(100, 1500);
    storm.wait(WARM_UP);
    storm.pause("master").lasting(OUTAGE);
    storm.wait(OUTAGE + recovery);
    storm.isolate(&sentinel).lasting(OUTAGE);
}

/// A sentinel pauses together with the master, and resumes when a false alarm is no longer excused. Its link
/// from the master is cut, so nothing in its queue contradicts what the others have sent in the meantime.
fn sentinel_pauses(storm: &mut Scenario<'_>) {
    let sentinel = pick_sentinel(storm);
    storm.wait(WARM_UP);
    storm.cut_one_way("master", &sentinel);
    storm.pause(&sentinel).lasting(OUTAGE + GRACE.0 + 1000);
    storm.pause("master").lasting(OUTAGE);
}
