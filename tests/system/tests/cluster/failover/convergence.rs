//! Waits for the cluster to converge after a failover.

use std::collections::BTreeSet;

use system::Cluster;
use system::cluster::{NodeLine, as_seen_by, nodes};

/// Waits until all live servers agree on the slots and the epoch of master `winner`. That epoch must be the
/// greatest among the slot owners, because a late packet can make Redis list the old master in the same one.
pub(crate) fn wait_until_all_follow(cluster: &Cluster, winner: usize) {
    let server = &cluster.servers[winner];

    cluster.wait_until_all_report(winner, |node| {
        let agrees = |own: NodeLine| (own.epoch, &own.slots) == (node.epoch, &node.slots);
        node.is("master") && !node.slots.is_empty() && as_seen_by(server, server).is_some_and(agrees)
    });
    let own = as_seen_by(server, server).expect("it knows itself");
    let all = nodes(server);
    let mut others = all.iter().filter(|node| !node.slots.is_empty() && node.id != own.id);
    assert!(others.all(|node| node.epoch < own.epoch), "{all:#?}");
}

/// Waits until all servers agree on roles, epochs and slots, and no node is flagged as failing.
pub(crate) fn wait_until_well(cluster: &Cluster) {
    let all = cluster.agreed_view(|node| node.connected && !node.is("fail") && !node.is("fail?"));
    let epochs: Vec<u64> = all.iter().filter(|node| node.is("master")).map(|node| node.epoch).collect();
    let distinct: BTreeSet<u64> = epochs.iter().copied().collect();
    assert_eq!(distinct.len(), epochs.len(), "an epoch for each master: {all:#?}");
    cluster.wait_until_up();
}
