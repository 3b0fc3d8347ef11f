//! Role changes that arrive out of order.
//!
//! Two nodes share two connections, so a packet can overtake an older one from the same sender. Packets from
//! different senders have no order at all.

use core_types::{Epoch, Millis, NodeId};

/// The epochs in a packet's header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Epochs {
    /// The sender's current epoch.
    pub current: Epoch,
    /// The configuration epoch of the sender, or of its master.
    pub config: Epoch,
}

/// What the receiver knew about the sender before the packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Known {
    /// The configuration epoch that came with the sender's present role.
    pub epoch: Epoch,
    /// How long ago the receiver learned that epoch.
    pub age: Millis,
    /// The greatest configuration epoch in earlier packets on the same connection.
    pub on_this_link: Epoch,
}

/// Whether the receiver already has newer information about the packet's sender. The role, slots and offset
/// in a stale packet are ignored.
///
/// A connection keeps its packets in order, so a connection that has delivered the known epoch is up to date.
/// On any other connection, a smaller current epoch proves that the packet is stale. A smaller configuration
/// epoch is no proof, because the sender may now follow another master. Such a packet is accepted once the
/// known epoch is a node timeout old.
pub fn is_stale(packet: Epochs, known: Known, node_timeout: Millis) -> bool {
    // <exercise 11.4 is_stale>
    let looks_older =
        packet.current < known.epoch || (packet.config < known.epoch && known.age <= node_timeout);
    known.on_this_link < known.epoch && looks_older
    // </exercise>
}

/// Whether a demoted master's slots pass to its new master at once. `old` is the demoted master's last known
/// epoch, and `new` is the new master's. If the slots waited for the new master's own claim, and the new
/// master failed before sending it, they would have no owner.
pub fn slots_follow_demotion(old: Epoch, new: Epoch) -> bool {
    // <exercise 11.4 slots_follow_demotion>
    new > old
    // </exercise>
}

/// The master that a replica of a replica should follow. `chain` lists the replica's master, that node's
/// master, and so on. `chain` is `None` if there is a loop, or if it does not end at a known master.
pub fn top_of_chain(chain: Option<&[NodeId]>) -> Option<NodeId> {
    // <exercise 11.4 top_of_chain>
    chain?.iter().skip(1).last().copied()
    // </exercise>
}

/// Whether a node that switches to the master `after` broadcasts the change at once. Voters that do not know
/// its new master refuse to vote for it.
pub fn announces_master(before: Option<NodeId>, after: NodeId) -> bool {
    // <exercise 11.4 announces_master>
    before != Some(after)
    // </exercise>
}
