//! The stages of task 1.

use design::replica_sync::{Request, Value};

use super::ReplicaSyncWorld;
use crate::Stage;

type Scenario<'a> = crate::Scenario<'a, ReplicaSyncWorld>;

pub(super) const STAGES: &[Stage<ReplicaSyncWorld>] = &[
    Stage { name: "a late duplicate", steps: late_duplicate },
    Stage { name: "the replica restarts", steps: replica_restarts },
    Stage { name: "lost writes", steps: lost_writes },
];

/// The time between two writes. It is so long that their messages do not overtake each other.
const STEP: u64 = 500;

fn set(storm: &mut Scenario<'_>, key: char, value: u32) {
    storm.request("master", Request::Set(key, Value::new(value)));
    storm.wait(STEP);
}

/// Makes three writes. The messages about the first one arrive again, `delay` after the end of these steps.
/// The second write replaces its value, and the third ensures that the old value no longer fits the rest.
fn writes_with_a_late_copy(storm: &mut Scenario<'_>, delay: u64) {
    storm.wait(STEP);
    let until = storm.now.0 + 3 * STEP + delay;
    storm.hold_copies("master", "replica", until).lasting(STEP);
    set(storm, 'a', 1);
    set(storm, 'a', 2);
    set(storm, 'b', 3);
}

fn late_duplicate(storm: &mut Scenario<'_>) {
    writes_with_a_late_copy(storm, 0);
}

/// After the restart, the replica must refuse an old write, and accept a new one.
fn replica_restarts(storm: &mut Scenario<'_>) {
    writes_with_a_late_copy(storm, 2 * STEP);
    storm.crash("replica").lasting(STEP);
    storm.wait(3 * STEP);
    set(storm, 'c', 4);
}

/// The replica must not skip the first lost write, and no later one reveals that it lacks the second.
fn lost_writes(storm: &mut Scenario<'_>) {
    storm.wait(STEP);
    set(storm, 'a', 1);
    storm.cut_one_way("master", "replica").lasting(STEP);
    set(storm, 'b', 2);
    set(storm, 'c', 3);
    storm.cut_one_way("master", "replica").lasting(STEP);
    set(storm, 'd', 4);
}
