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

/// Was this packet overtaken by newer information about its sender? Then its role, slots and offset are
/// ignored.
///
/// A connection keeps its packets in order, so one that has delivered the known epoch is up to date. On any
/// other, a smaller current epoch proves that the packet is older. A smaller configuration epoch only
/// suggests it, because the sender may follow another master by now: such a packet is believed once the known
/// epoch is a node timeout old.
pub fn is_stale(packet: Epochs, known: Known, node_timeout: Millis) -> bool {
    // <exercise 11.4 is_stale>
    let looks_older =
        packet.current < known.epoch || (packet.config < known.epoch && known.age <= node_timeout);
    known.on_this_link < known.epoch && looks_older
    // </exercise>
}

/// A master with slots, last known in epoch `old`, says that it follows a master of epoch `new`. Do its slots
/// pass to that master now? If they wait for the new master's own claim and that master fails first, they
/// have no owner.
pub fn slots_follow_demotion(old: Epoch, new: Epoch) -> bool {
    // <exercise 11.4 slots_follow_demotion>
    new > old
    // </exercise>
}

/// The master that a replica of a replica should follow. `chain` is its master, that node's master, and so
/// on; it is `None` if the chain is a loop, or does not end at a known master.
pub fn top_of_chain(chain: Option<&[NodeId]>) -> Option<NodeId> {
    // <exercise 11.4 top_of_chain>
    chain?.iter().skip(1).last().copied()
    // </exercise>
}

/// Does a node that begins to follow `after` tell all members at once? Until they know, they refuse it their
/// votes.
pub fn announces_master(before: Option<NodeId>, after: NodeId) -> bool {
    // <exercise 11.4 announces_master>
    before != Some(after)
    // </exercise>
}
