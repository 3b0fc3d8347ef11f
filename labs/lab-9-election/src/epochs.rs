//! Configuration epochs taken without an election, and epoch collisions.
//!
//! When two masters claim a slot, the greater epoch wins, so each master needs a unique epoch. An election
//! provides one. But masters also take epochs without a vote, and new masters all start at 0, so epochs can
//! collide. Each master resolves a collision locally, by the same rule.

use core_types::{Epoch, NodeId};

/// Whether this node (`me`) takes a new configuration epoch to resolve a collision: true if the epochs are
/// equal and `me` is the *smaller* ID. The other master keeps its epoch.
pub fn must_bump_epoch(me: NodeId, my_epoch: Epoch, other: NodeId, other_epoch: Epoch) -> bool {
    // <exercise 9.8 must_bump_epoch>
    todo!("lab 9.8")
    // </exercise>
    // Optional extra. See Operations, "Epoch collisions".
}

/// Returns a new configuration epoch for this node, without a vote. This is used after a slot was migrated
/// here, for `CLUSTER BUMPEPOCH`, and for `CLUSTER FAILOVER TAKEOVER`.
///
/// `my_epoch` is this node's configuration epoch, `current` is the greatest epoch that it has seen, and
/// `others` are the configuration epochs of all known nodes, including this one. The new epoch is `current`
/// plus one. Returns `None` if neither `current` nor any of `others` is greater than `my_epoch`, unless
/// `my_epoch` is 0, the initial epoch.
/// (`clusterBumpConfigEpochWithoutConsensus` in Redis's `cluster.c`)
pub fn bump_epoch(my_epoch: Epoch, current: Epoch, others: impl IntoIterator<Item = Epoch>) -> Option<Epoch> {
    // <exercise 9.8 bump_epoch>
    todo!("lab 9.8")
    // </exercise>
    // Optional extra. See Operations, "Epoch collisions".
}
