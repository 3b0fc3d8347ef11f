//! The stages of task 6. They need no faults: the lists that follow each storm break a design by themselves.
//!
//! A design that passes both is usually safe and live. Moving few keys is a cost, so it has no stage.

use design::minimal_movement::Server;

use super::MinimalMovementWorld;
use crate::Stage;

type Scenario<'a> = crate::Scenario<'a, MinimalMovementWorld>;

pub(super) const STAGES: &[Stage<MinimalMovementWorld>] = &[
    Stage { name: "lists in different orders", steps: lists_in_different_orders },
    Stage { name: "servers of different sizes", steps: servers_of_different_sizes },
];

/// The world goes on with these equal servers after the storm, and shuffles the list for each client.
fn lists_in_different_orders(storm: &mut Scenario<'_>) {
    let servers: Vec<Server> = (1..=4).map(|id| Server { id, size: 8 }).collect();
    storm.request("client 0", servers.clone());
    storm.request("client 1", servers);
}

/// Without any step, the world picks servers of 2 to 8 GB.
fn servers_of_different_sizes(_: &mut Scenario<'_>) {}
