//! Promotes the winner of an election, which takes over the slots and announces the change to all nodes.
//!
//! No other node announces the result. The winner claims its master's slots under the epoch of the election.
//! That epoch is greater than the old master's, so every node accepts the claim.

use core_types::{Epoch, SlotSet};

/// One step of a promotion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Set the configuration epoch.
    TakeEpoch(Epoch),
    /// Become a master: close the link to the old master, keep the data, and accept writes.
    BecomeMaster,
    /// Take ownership of these slots.
    Claim(SlotSet),
    /// Write the new configuration to disk, and wait until it is durable.
    Save,
    /// Broadcast the new configuration in a PONG, without waiting for the next heartbeat.
    Broadcast,
}

/// Returns the steps by which a replica replaces its master, in order.
///
/// `my_epoch` is the replica's configuration epoch. `election_epoch` is the epoch that it won or took without
/// a vote, and replaces `my_epoch` only if it is greater. The new master claims exactly `slots`, those of the
/// old master. Everything must be durable before it is announced: otherwise, after a crash, the node would
/// restart as a replica that others consider a master (`clusterFailoverReplaceYourMaster` in Redis's
/// `cluster.c`).
pub fn promotion_steps(my_epoch: Epoch, election_epoch: Epoch, slots: &SlotSet) -> Vec<Step> {
    // <exercise 9.6>
    todo!("lab 9.6")
    // </exercise>
    // Optional extra. See Operations, "Promoting the winner".
}
