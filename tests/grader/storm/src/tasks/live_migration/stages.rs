//! The stages of task 8.

use design::live_migration::{Client, KEYS, Request};

use super::{LiveMigrationWorld, QUIET_MOVE, WARM_UP};
use crate::Stage;

type Scenario<'a> = crate::Scenario<'a, LiveMigrationWorld>;

pub(super) const STAGES: &[Stage<LiveMigrationWorld>] = &[
    Stage { name: "the target crashes", steps: target_crashes },
    Stage { name: "late duplicates", steps: late_duplicates },
    Stage { name: "the source crashes", steps: source_crashes },
];

/// The task fixes both roles.
const SOURCE: &str = "node 0";
const TARGET: &str = "node 1";

/// The link needs longer than this for one value, so no key has arrived by then.
const ONE_VALUE: u64 = 15;
/// The same for all six values, so no design has finished by then.
const ALL_VALUES: u64 = 70;
/// The time that a design gets for a round of requests. A slower one answers fewer, which breaks no rule.
const REPLIES: u64 = 100;
/// How long a node is down.
const OUTAGE: u64 = 300;

fn order_migration(storm: &mut Scenario<'_>) {
    storm.request(SOURCE, Request::Move(1));
}

/// Sends a request for each key, from new clients.
fn increment_all_keys(storm: &mut Scenario<'_>) {
    let requests = storm.schedule.iter().filter_map(|timed| timed.request());
    let clients = requests.filter(|request| matches!(request, Request::Incr(..))).count();
    for key in 0..KEYS {
        storm.request(SOURCE, Request::Incr((clients + key + 1) as Client, key));
    }
}

fn target_crashes(storm: &mut Scenario<'_>) {
    // The world probes key 0 first, and can tell that it is on no disk only if its value is large enough.
    for client in 1..=WARM_UP {
        storm.request(SOURCE, Request::Incr(client, 0));
    }
    storm.wait(REPLIES);

    order_migration(storm);
    let delay = storm.rng.below(ONE_VALUE);
    storm.wait(delay);
    storm.crash(TARGET).lasting(OUTAGE);
    storm.wait(OUTAGE + 1);
    order_migration(storm);
}

/// Every message of the migration arrives again, when clients have already used the keys on the target.
fn late_duplicates(storm: &mut Scenario<'_>) {
    storm.hold_copies("everybody", "everybody", QUIET_MOVE.0 + REPLIES).lasting(QUIET_MOVE.0);
    order_migration(storm);
    storm.wait(QUIET_MOVE.0);
    increment_all_keys(storm);
    storm.wait(2 * REPLIES);
    increment_all_keys(storm);
}

/// The source crashes while a key is in transit, or when clients have already used the keys on the target.
/// Its next clients arrive before any message can remind it of the migration.
fn source_crashes(storm: &mut Scenario<'_>) {
    order_migration(storm);
    if storm.rng.chance(50) {
        storm.wait(QUIET_MOVE.0);
        increment_all_keys(storm);
        storm.wait(REPLIES);
    } else {
        let delay = storm.rng.between(1, ALL_VALUES);
        storm.wait(delay);
    }

    storm.crash(SOURCE).lasting(OUTAGE);
    storm.wait(OUTAGE + 1);
    increment_all_keys(storm);
}
