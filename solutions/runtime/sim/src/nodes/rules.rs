//! What must hold between a master and its replicas.

use core_types::{Broken, Role};
use node::layers::one_replica::LinkState;
use node::{ClusterView, Node};

use super::NodeHost;
use crate::family::Rule;
use crate::world::{HostId, World};

/// Holds while both ends of the link are open.
pub const NOT_AHEAD: Rule = "a replica is never ahead of its master";
/// Compares the current data of a master and its replica.
pub const SAME_DATA: Rule = "at equal offsets, master and replica hold the same data";
/// Compares all nodes that were ever at a position.
pub const ONE_DATA_SET: Rule = "at one position in a history there is one data set";
/// Holds within one process.
pub const OFFSET_GROWS: Rule = "without a full synchronisation, a node's offset never goes back";
/// The replication log ends at the node's offset.
pub const LOG_IS_CURRENT: Rule = "a log ends at its node's replication offset";
/// The replication log is not trimmed too early.
pub const LOG_COVERS_BACKLOG: Rule = "a log keeps the last repl-backlog-size bytes";
/// The replication log is not trimmed too late.
pub const LOG_IS_BOUNDED: Rule = "a log does not grow beyond what its readers may lack";
/// Compares a client's replies with the offsets that the replicas have reached. As in Redis, a replica counts
/// once for each of its links that is still open at the master's end.
pub const WAIT_IS_TRUE: Rule = "when WAIT says n, n replicas have applied the write";
/// Checks each `+FULLRESYNC`.
pub const NO_NEEDLESS_SNAPSHOT: Rule = "where a partial resynchronisation is possible, it happens";
/// Checks each `+CONTINUE`.
pub const ONLY_WHAT_IT_HAS: Rule =
    "a master continues a stream only from bytes it still has, in a history that is its own";
/// Checks each `PSYNC`.
pub const ASKS_FOR_NEXT_BYTE: Rule =
    "a replica asks for the byte after the last one it has applied, in its own history";

/// The node on a host, if it is up.
pub fn node<'w>(world: &'w World<'_>, id: HostId) -> Option<&'w Node> {
    world.get::<NodeHost>(id).map(NodeHost::node)
}

/// What the node on a host knows of its cluster, if it is up.
pub fn cluster_view<'w>(world: &'w World<'_>, id: HostId) -> Option<ClusterView<'w>> {
    node(world, id)?.cluster_view()
}

/// True if the node on `replica` is configured to follow `master`, whatever the state of its link.
pub fn follows(world: &World<'_>, replica: HostId, master: HostId) -> bool {
    match node(world, replica).map(Node::role) {
        Some(Role::Replica { of }) => of.host == world.name(master),
        _ => false,
    }
}

/// Checks each master and replica that have the same replication ID:
///
/// - the replica is never ahead of its master;
/// - an online replica at the same offset as its master holds the same data.
///
/// This holds only while both ends of the link are open. A master that loads a snapshot may go back to a
/// lower offset, and its replicas notice only later that it has closed their links.
///
/// Call this after every step. It checks only the pairs that include the host of the last event.
///
/// # Errors
/// The rule that is broken, with both offsets.
pub fn replica_equals_master_at_equal_offset(
    world: &World<'_>,
    master: HostId,
    replica: HostId,
) -> Result<(), Broken> {
    if ![master, replica].contains(&world.last_stepped()) || !follows(world, replica, master) {
        return Ok(());
    }
    let (Some(upper), Some(lower)) = (node(world, master), node(world, replica)) else { return Ok(()) };
    let link = world.get::<NodeHost>(replica).and_then(NodeHost::link);
    if upper.replication_id() != lower.replication_id()
        || lower.link_state() != Some(LinkState::Online)
        || !link.is_some_and(|link| world.is_open(link))
    {
        return Ok(());
    }
    let (written, applied) = (upper.replication_offset(), lower.replication_offset());
    if applied > written {
        return Err(Broken::new(
            NOT_AHEAD,
            format!("{} is at {applied}, {} only at {written}", world.name(replica), world.name(master)),
        ));
    }
    if applied == written && upper.keyspace() != lower.keyspace() {
        return Err(Broken::new(SAME_DATA, format!("both are at {written}; {}", difference(upper, lower))));
    }
    Ok(())
}

/// Whether `replica`, a direct or indirect replica of `master`, follows it without lag.
pub fn is_level(world: &World<'_>, master: HostId, replica: HostId) -> bool {
    let (Some(upper), Some(lower)) = (node(world, master), node(world, replica)) else { return false };
    lower.link_state() == Some(LinkState::Online)
        && upper.replication_id() == lower.replication_id()
        && upper.replication_offset() == lower.replication_offset()
}

/// True if `replica` follows without lag, and holds the same data as `master`.
pub fn in_sync(world: &World<'_>, master: HostId, replica: HostId) -> bool {
    let same = || Some(node(world, master)?.keyspace() == node(world, replica)?.keyspace());
    is_level(world, master, replica) && same() == Some(true)
}

/// Describes the first key on which two nodes differ.
pub(super) fn difference(upper: &Node, lower: &Node) -> String {
    for (one, other, only) in [(upper, lower, "master"), (lower, upper, "replica")] {
        for (db, key, entry) in one.keyspace().iter() {
            let key_text = core_types::show_bytes(key);
            match other.keyspace().db(db).get(key) {
                None => return format!("only the {only} has the key {key_text} of database {db}"),
                Some(theirs) if theirs.value != entry.value || theirs.expire_at() != entry.expire_at() => {
                    return format!(
                        "the key {key_text} of database {db} is {:?} (expires at {:?}) on the {only}, and {:?} (expires \
                         at {:?}) on the other",
                        entry.value,
                        entry.expire_at(),
                        theirs.value,
                        theirs.expire_at()
                    );
                }
                Some(_) => {}
            }
        }
    }
    "the data sets differ".into()
}
