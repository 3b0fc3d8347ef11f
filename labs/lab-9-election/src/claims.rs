//! Who owns a slot when two masters say that it is theirs.
//!
//! Each heartbeat of a master lists its slots and its configuration epoch: its claim. The greater epoch wins, slot by
//! slot, and no other authority exists. A master that was away during a failover comes back with an old epoch, so it
//! cannot take its slots back. A node that knows better sends it an `UPDATE`.

use core_types::{Epoch, NodeId, Slot, SlotSet};

/// Which of the claimed slots change their owner, as this node sees it: each once, in any order. `by` is the
/// claimant and `epoch` its configuration epoch. The chapter has the rules for this file, under "Whose slot
/// it is".
///
/// `owner` tells a slot's owner with its configuration epoch; that may be the claimant itself. `None` means
/// that the slot has no owner, or that its owner no longer lists it.
///
/// No claim wins a slot that this node is `importing`: its keys are just arriving here, and `CLUSTER SETSLOT`
/// will settle who owns it.
pub fn won(
    claimed: &SlotSet,
    by: NodeId,
    epoch: Epoch,
    owner: impl Fn(Slot) -> Option<(NodeId, Epoch)>,
    importing: impl Fn(Slot) -> bool,
) -> Vec<Slot> {
    // <exercise 9.7 won>
    todo!("lab 9.7: Whose slot it is")
    // </exercise>
}

/// If the claim is out of date: the node about which the claimant should get an `UPDATE`, which is never the
/// claimant itself. The arguments are those of [`won`].
///
/// If there are several such nodes, return any one. An update lists all slots of that owner, and the next
/// heartbeat shows what else is out of date.
pub fn behind(
    claimed: &SlotSet,
    by: NodeId,
    epoch: Epoch,
    owner: impl Fn(Slot) -> Option<(NodeId, Epoch)>,
) -> Option<NodeId> {
    // <exercise 9.7 behind>
    todo!("lab 9.7: Whose slot it is")
    // </exercise>
}

// ANCHOR: loss
/// What a claim has taken from this node. If this node is a replica, its master's slots count as its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Loss {
    /// How many slots the claimant has taken.
    pub lost: usize,
    /// How many slots are left.
    pub left: usize,
    /// How many slots the claimant claims in all.
    pub claimed: usize,
}
// ANCHOR_END: loss

/// Does this node become a replica of the claimant? `may_migrate` is `cluster-allow-replica-migration`.
///
/// The node asks this after any claim, including one that has taken nothing from it, and even if it has no
/// slots.
pub fn follows(loss: &Loss, may_migrate: bool) -> bool {
    // <exercise 9.7 follows>
    todo!("lab 9.7: Whose slot it is")
    // </exercise>
}
