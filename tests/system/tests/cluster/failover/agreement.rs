//! Waits for the cluster to converge after a failover.

use std::collections::BTreeSet;

use system::cluster::{NodeLine, as_seen_by, nodes};
use system::{Cluster, wait};

/// Waits until all live servers agree on the slots and the epoch of master `winner`. That epoch must be the
/// greatest.
pub(crate) fn wait_until_all_follow(cluster: &Cluster, winner: usize) {
    let server = &cluster.servers[winner];

    cluster.wait_until_all_report(winner, |node| {
        let agrees = |own: NodeLine| (own.epoch, &own.slots) == (node.epoch, &node.slots);
        node.is("master") && !node.slots.is_empty() && as_seen_by(server, server).is_some_and(agrees)
    });
    let own = as_seen_by(server, server).expect("it knows itself");
    let all = nodes(server);
    let mut others = all.iter().filter(|node| node.is("master") && node.id != own.id);
    assert!(others.all(|node| node.epoch < own.epoch), "{all:#?}");
}

/// Waits until all servers agree on roles, epochs and slots, and no node is flagged as failing.
pub(crate) fn wait_until_well(cluster: &Cluster) {
    let converged = || {
        let views: Vec<Vec<NodeLine>> = cluster.servers.iter().map(nodes).collect();
        let fine = |node: &NodeLine| node.connected && !node.is("fail") && !node.is("fail?");
        (views[0].len() == cluster.servers.len()
            && views.iter().all(|all| *all == views[0] && all.iter().all(fine)))
        .then(|| views[0].clone())
    };
    let all = wait::find("all to agree", converged);
    let epochs: Vec<u64> = all.iter().filter(|node| node.is("master")).map(|node| node.epoch).collect();
    let distinct: BTreeSet<u64> = epochs.iter().copied().collect();
    assert_eq!(distinct.len(), epochs.len(), "an epoch for each master: {all:#?}");
    cluster.wait_until_up();
}

/// Waits until all live servers list `replica` as a replica of `master`, and its link is up.
pub(crate) fn wait_until_replica(cluster: &Cluster, replica: usize, master: usize) {
    let id = Some(cluster.id(master));
    cluster.wait_until_all_report(replica, |node| node.is("slave") && node.master == id);
    cluster.servers[replica].wait_for_link();
}
