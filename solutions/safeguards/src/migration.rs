//! A failover while a slot is being migrated.
//!
//! The keys of such a slot are spread over two shards. A promoted replica that does not know this treats a
//! moved key as missing, and creates it a second time.

use core_types::{Epoch, NodeId};

use crate::history::ShardId;

/// A master's part in the migration of one slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Open {
    /// The keys move to this node.
    Migrating(NodeId),
    /// The keys come from this node.
    Importing(NodeId),
}

/// What a master tells its replicas about a slot, in the replication stream. They continue the migration if
/// they are promoted. `None`: the slot is stable.
pub fn replicated(open: Option<Open>) -> Option<Open> {
    // <exercise 11.6 replicated>
    open
    // </exercise>
}

/// Has the master `claimant` replaced `peer`, the other end of an open migration? Then the migration
/// continues with the claimant. Each comes with its shard and its configuration epoch.
pub fn replaces_peer(claimant: (ShardId, Epoch), peer: (ShardId, Epoch)) -> bool {
    // <exercise 11.6 replaces_peer>
    claimant.0 == peer.0 && claimant.1 >= peer.1
    // </exercise>
}
