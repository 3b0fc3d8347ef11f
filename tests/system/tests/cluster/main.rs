//! Clusters of our nodes, of Redis, and of both. Resharding under load is in the test program `resharding`.

mod addresses;
mod bus;
mod claims;
mod commands;
mod detection;
mod failover;
mod handshakes;
mod hostile_peer;
mod partition;
mod pubsub;
mod routing;

use system::{Kind, has_redis};

/// Two mixed sets of three masters. Without Redis, one set of our own nodes.
fn mixtures() -> Vec<[Kind; 3]> {
    use Kind::{Ours, Redis};
    if has_redis() { vec![[Ours, Redis, Ours], [Redis, Ours, Redis]] } else { vec![[Ours; 3]] }
}
