//! The stages of task 3.

use design::Id;
use design::thirty_replicas::{MASTER, Write};

use super::{PAUSE, ThirtyReplicasWorld};
use crate::{Stage, World};

type Scenario<'a> = crate::Scenario<'a, ThirtyReplicasWorld>;

pub(super) const STAGES: &[Stage<ThirtyReplicasWorld>] = &[
    Stage { name: "a relay dies", steps: relay_dies },
    Stage { name: "a write is lost", steps: write_is_lost },
    Stage { name: "a replica restarts under load", steps: replica_restarts_under_load },
];

/// The names of two replicas, by the roles that the design has given them.
struct Roles {
    /// The first to get a write. In a tree, it is a child of the master.
    first: String,
    /// The last to get it. In a tree, it is a leaf.
    last: String,
}

/// Lets a client write, and watches for two [`PAUSE`]s in which order the replicas add that write.
fn first_write(storm: &mut Scenario<'_>) -> Roles {
    storm.request("master", Write::new(1));
    storm.wait(2 * PAUSE.0);

    let world = storm.rehearse();
    let mut replicas: Vec<Id> = (MASTER + 1..ThirtyReplicasWorld::MEMBERS).collect();
    replicas.retain(|replica| world.copies[*replica] > 0);
    replicas.sort_by_key(|replica| world.added[*replica][0]);

    // A slow design has not passed the write on yet, and then any replica will do.
    let name = |replica: Option<&Id>| ThirtyReplicasWorld::name(replica.copied().unwrap_or(MASTER + 1));
    Roles { first: name(replicas.first()), last: name(replicas.last()) }
}

/// The world kills the busiest replica after every storm, so this stage comes first, and needs no fault. It
/// has as many writes as the others, so that a design that overloads a link already fails here.
fn relay_dies(storm: &mut Scenario<'_>) {
    for number in 1..=3 {
        storm.wait(PAUSE.0);
        storm.request("master", Write::new(number));
    }
}

/// The next write follows at once, so that a design's timer rarely repairs the loss before it.
fn write_is_lost(storm: &mut Scenario<'_>) {
    let Roles { first, .. } = first_write(storm);
    let outage = storm.rng.between(10, 40);
    storm.isolate(&first).lasting(outage);
    storm.request("master", Write::new(2));
    storm.wait(outage);
    storm.request("master", Write::new(3));
}

/// The last write arrives as the storm ends, so the clients keep writing until the replica has caught up.
fn replica_restarts_under_load(storm: &mut Scenario<'_>) {
    storm.wait(ThirtyReplicasWorld::STORM.0 - 3 * PAUSE.0);
    let Roles { last, .. } = first_write(storm);
    let outage = storm.rng.between(10, 40);
    storm.crash(&last).lasting(outage);
    storm.request("master", Write::new(2));
    storm.wait(PAUSE.0);
    storm.request("master", Write::new(3));
}
