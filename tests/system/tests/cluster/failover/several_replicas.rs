//! Masters with several replicas: which one is elected, and which one migrates to an orphaned master.

use core_types::Frame;
use system::cluster::list_of;
use system::{Cluster, Kind, has_redis, timeout};

use super::FLAGS;
use super::convergence::{wait_until_all_follow, wait_until_well};

use Kind::{Ours, Redis};

/// The replica with the greater offset wins the election, whatever its kind.
fn the_better_replica_wins(master: Kind, [better, worse]: [Kind; 2]) {
    // The winner copies a large value, and must not time out meanwhile.
    let flags = ["--cluster-node-timeout", "8000"];
    let mut cluster =
        Cluster::with_replicas(&[Ours, master, Ours], &[Ours, better, Ours, Ours, worse], &flags);

    let (ahead, behind) = (4, 7);
    // Suspend one replica, and write more than its socket can buffer.
    timeout::signal(cluster.servers[behind].pid(), "-STOP");
    let mut writer = cluster.servers[1].client();
    let value = "x".repeat(1 << 20);
    let list = list_of(1);
    for number in 0..24 {
        assert_eq!(writer.call(&["RPUSH", &list, &value]), Frame::Integer(number + 1));
    }
    cluster.servers[ahead].wait_for_offset_of(&cluster.servers[1]);
    cluster.servers[1].kill();
    timeout::signal(cluster.servers[behind].pid(), "-CONT");
    wait_until_all_follow(&cluster, ahead);
    cluster.wait_until_replica(behind, ahead);
    cluster.servers[behind].wait_for_offset_of(&cluster.servers[ahead]);
    let mut client = cluster.servers[ahead].client();
    assert_eq!(client.call(&["LLEN", &list]), Frame::Integer(24));
}

#[test]
fn the_replica_with_more_data_wins() {
    the_better_replica_wins(Ours, [Ours, Ours]);
}

#[test]
fn the_replica_with_more_data_wins_in_a_mixed_cluster() {
    if has_redis() {
        the_better_replica_wins(Redis, [Ours, Redis]);
        the_better_replica_wins(Ours, [Redis, Ours]);
    }
}

/// A spare replica migrates to a master that has lost its only replica.
fn a_spare_replica_moves(masters: [Kind; 3], spare: [Kind; 2]) {
    let mut cluster = Cluster::with_replicas(&masters, &[spare[0], Ours, Ours, spare[1]], &FLAGS);
    let (one, other) = ((cluster.id(3), 3), (cluster.id(6), 6));
    let (goes, stays) = (one.clone().min(other.clone()).1, one.max(other).1);
    cluster.servers[4].kill();

    cluster.wait_until_replica(goes, 1);
    cluster.wait_until_replica(stays, 0);
    cluster.servers[goes].wait_for_offset_of(&cluster.servers[1]);
    // The killed replica returns to its old master.
    cluster.servers[4].restart();
    cluster.wait_until_replica(4, 1);
    wait_until_well(&cluster);
}

#[test]
fn a_spare_replica_migrates_to_an_orphaned_master() {
    a_spare_replica_moves([Ours; 3], [Ours; 2]);
}

#[test]
fn only_one_spare_replica_migrates_in_a_mixed_cluster() {
    if has_redis() {
        a_spare_replica_moves([Ours, Redis, Ours], [Ours, Redis]);
        a_spare_replica_moves([Redis, Ours, Ours], [Redis, Ours]);
    }
}
