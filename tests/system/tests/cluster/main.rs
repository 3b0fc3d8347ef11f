//! Clusters of ours, of Redis, and of both. Slots that move under load have a test program of their own, `resharding`.

mod addresses;
mod bus;
mod bus_lies;
mod claims;
mod commands;
mod detection;
mod failover;
mod meetings;
mod partition;
mod pubsub;
mod routing;

use system::{Kind, has_redis};

/// Three masters of both kinds, mixed in both ways; without Redis, three of ours.
fn mixtures() -> Vec<[Kind; 3]> {
    use Kind::{Ours, Redis};
    if has_redis() { vec![[Ours, Redis, Ours], [Redis, Ours, Redis]] } else { vec![[Ours; 3]] }
}
