//! Each master is killed in turn.

use system::topology::each_newer;
use system::{Cluster, Kind, with_redis};

use super::convergence::{wait_until_all_follow, wait_until_well};
use super::load::{numbers, under_load};
use super::{FLAGS, MASTERS};

use Kind::{Ours, Redis};

/// The state at the moment a master was killed.
struct Death {
    /// The numbers that the killed master's replica had.
    replicated: Vec<u64>,
    /// How many writes were acknowledged.
    acknowledged: usize,
}

/// Kills each master in turn. Its replica is promoted, and the old master returns as a replica.
fn each_master_dies_in_turn(masters: [Kind; 3], replicas: [Kind; 3]) {
    let mut cluster = Cluster::with_replicas(&masters, &replicas, &FLAGS);
    cluster.check();
    let mut deaths = Vec::new();
    let accounts = under_load(&mut cluster, |cluster, load| {
        for dead in 0..MASTERS {
            let promoted = dead + MASTERS;
            let replicated = numbers(&cluster.servers[promoted], dead);
            cluster.servers[dead].kill();
            deaths.push(Death { replicated, acknowledged: load.count(dead) });
            wait_until_all_follow(cluster, promoted);
            load.wait_for_more();
            cluster.servers[dead].restart();
            cluster.wait_until_replica(dead, promoted);
            wait_until_well(cluster);
            load.wait_for_more();
        }
    });
    cluster.check();
    for (dead, death) in deaths.iter().enumerate() {
        let (promoted, replica) = (&cluster.servers[dead + MASTERS], &cluster.servers[dead]);
        let (acknowledged, lost) = (&accounts[dead].done, accounts[dead].lost(&numbers(promoted, dead)));
        eprintln!("{masters:?} {replicas:?}: list {dead}: {} of {} lost", lost.len(), acknowledged.len());
        assert!(
            !lost.iter().any(|number| death.replicated.contains(number)),
            "the replica had some of {lost:?}"
        );
        // Only the last writes before the kill may be lost. One reply may still have been in flight.

        let end = [death.acknowledged, death.acknowledged + 1];
        let last = end.into_iter().any(|end| acknowledged.get(..end).is_some_and(|all| all.ends_with(&lost)));
        assert!(last, "{lost:?} are not the last ones before the kill: {:?}", death.acknowledged);
        replica.wait_for_offset_of(promoted);
        assert_eq!(numbers(replica, dead), numbers(promoted, dead));
    }
}

#[test]
fn our_replicas_replace_our_masters() {
    each_master_dies_in_turn([Ours; 3], [Ours; 3]);
}

#[test]
fn our_replicas_replace_redis_masters() {
    with_redis(|| each_master_dies_in_turn([Redis; 3], [Ours; 3]));
}

#[test]
fn redis_replicas_replace_our_masters() {
    with_redis(|| each_master_dies_in_turn([Ours; 3], [Redis; 3]));
}

#[test]
fn failover_works_in_a_mixed_cluster() {
    with_redis(|| each_master_dies_in_turn([Ours, Redis, Ours], [Redis, Ours, Redis]));
}

#[test]
fn failover_works_with_newer_servers() {
    each_newer(|newer| each_master_dies_in_turn([Ours, newer, Ours], [newer, Ours, newer]));
}
