//! Replica migration: a spare replica moves to an *orphan*, a master that has lost all its replicas.
//!
//! There is no coordinator. Each replica computes which replica should migrate, so all replicas with the same
//! view must get the same result (`clusterHandleSlaveMigration` in Redis's `cluster.c`).

use core_types::{Millis, NodeId};

/// How long a master must be an orphan before a replica migrates. After a failover, the other replicas need
/// time to announce their new master (`CLUSTER_SLAVE_MIGRATION_DELAY` in Redis's `cluster.h`).
pub const ORPHAN_DELAY: Millis = Millis(5000);

/// A master and its replicas, as a node sees them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shard {
    /// The master.
    pub master: NodeId,
    /// The master has failed.
    pub failed: bool,
    /// The master owns slots.
    pub has_slots: bool,
    /// The master has had replicas (the `migrate-to` flag). No replica migrates to a master that never had
    /// any.
    pub had_replicas: bool,
    /// Since when this node has seen the master as an [orphan](is_orphan).
    pub orphan_since: Option<Millis>,
    /// The master's replicas.
    pub replicas: Vec<Replica>,
}

/// A replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Replica {
    /// The replica's ID.
    pub id: NodeId,
    /// The replica is flagged `FAIL`.
    pub failed: bool,
    /// The replica is flagged `PFAIL`.
    pub suspected: bool,
}

/// This node, a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MigrationCandidate {
    /// This node's ID.
    pub me: NodeId,
    /// This node's master.
    pub master: NodeId,
    /// `cluster-allow-replica-migration`
    pub allowed: bool,
    /// `cluster-migration-barrier`: how many good replicas this node's master must keep.
    pub barrier: usize,
    /// The cluster is up, as this node sees it. No replica migrates while the cluster is down.
    pub cluster_ok: bool,
}

/// Whether this master is an orphan: it has not failed, but all its former replicas have failed or left.
/// The node updates `orphan_since` from the result, so that field may still be out of date.
pub fn is_orphan(shard: &Shard) -> bool {
    // <exercise 9.10 is_orphan>
    todo!("lab 9.10")
    // </exercise>
    // Optional extra. See chapter 9, "After a failover: replica migration".
}

/// Returns the master to which this replica migrates, if any. All of these conditions must hold:
///
/// - Replica migration is allowed, and the cluster is up.
/// - Its master has not failed, and has more good replicas than the barrier. Good means neither failed nor
///   suspected; this replica counts, too.
/// - Its master has at least two replicas that have not failed, and no living master has more.
/// - It has the smallest ID among the replicas, failed or not, of all living masters with that same count.
///   The replicas of a failed master are skipped, because they must hold an election.
/// - A master with slots has been an orphan for more than [`ORPHAN_DELAY`]. If there are several, the replica
///   migrates to the one with the smallest ID.
///
/// If its master has just become a replica, that master is missing from `shards`, and this replica stays.
pub fn destination(now: Millis, candidate: &MigrationCandidate, shards: &[Shard]) -> Option<NodeId> {
    // <exercise 9.10 destination>
    todo!("lab 9.10")
    // </exercise>
    // Optional extra. See chapter 9, "After a failover: replica migration".
}
