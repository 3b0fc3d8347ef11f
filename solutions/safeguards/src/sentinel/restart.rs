//! Nodes that restart faster than `down-after-milliseconds`.
//!
//! Such a node is never down for a sentinel, but it may have lost its data. If it is the master, its replicas
//! copy what it has left. To prevent that, the replicas refuse its snapshot for a while, and the sentinels
//! treat it as down, so that an ordinary failover promotes a replica.

use core_types::{History, Millis};

use super::lineage::Dataset;

/// For how long after a master's restart a sentinel compares it with its replicas. After that, the master has
/// taken too many new writes to be replaced.
pub const RESTART_WINDOW: Millis = Millis::from_secs(30);

/// For how long a replica refuses a snapshot: enough for the sentinels to reconnect, agree and promote it.
pub const REFUSAL: Millis = Millis::from_secs(10);

/// Tells whether a node's last `INFO` is too old to decide by.
///
/// It is if it came over an earlier connection, because the node may have restarted since. It is also if it
/// came before `event`: the start of a failover, or the restart of the master.
pub fn needs_fresh_info(same_connection: bool, info_at: Option<Millis>, event: Option<Millis>) -> bool {
    // <exercise 11.8 needs_fresh_info>
    !same_connection || info_at < event
    // </exercise>
}

/// When the outage of a master began, if it is down. Replicas that lost their link much earlier are too old
/// to be promoted.
///
/// A master that has restarted as a replica, at `replica_since`, is flagged down only two `INFO` periods
/// later. Counted from then, all its replicas can look too old, and the group stays without a master.
pub fn outage_began(down_since: Option<Millis>, replica_since: Option<Millis>) -> Option<Millis> {
    // <exercise 11.8 outage_began>
    down_since.map(|down| replica_since.map_or(down, |since| since.min(down)))
    // </exercise>
}

/// Tells whether a master that has just restarted has lost data that this replica of its group still holds.
///
/// A master that has loaded an RDB file reports where that file ends, and has lost data if the replica is
/// beyond that offset. Otherwise it has a new history, whether it has loaded a complete AOF or nothing at
/// all. Then it has lost data if it has fewer than half of the replica's keys. An empty replica has nothing
/// to save.
pub fn master_lost_data(master: &Dataset, replica: &Dataset) -> bool {
    // <exercise 11.8 master_lost_data>
    let Some(held) = replica.history.filter(|_| replica.keys > 0) else { return false };
    match master.history {
        Some(history) if history.id == held.id => false,
        Some(History { earlier: Some(file), .. }) if file.id == held.id => replica.offset > file.offset,
        _ => master.keys < replica.keys.div_ceil(2),
    }
    // </exercise>
}

/// Tells whether a replica that sentinels watch refuses a snapshot of the master that it was in sync with.
///
/// It does if that master has lost data, for up to [`REFUSAL`] since the first refusal. If no sentinel has
/// promoted or reconfigured it by then, it follows its master as any replica does.
pub fn refuses_snapshot(snapshot: &Dataset, own: &Dataset, refused_for: Millis) -> bool {
    // <exercise 11.8 refuses_snapshot>
    master_lost_data(snapshot, own) && refused_for < REFUSAL
    // </exercise>
}
