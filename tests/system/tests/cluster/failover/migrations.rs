//! A master is replaced while a slot is half migrated.

use core_types::Frame;
use system::{Cluster, Kind, has_redis, wait};

use super::FLAGS;
use super::manual::take_over;

use Kind::{Ours, Redis};

/// Opens slot 3300, and moves one of its two keys from server 0 to server 1.
fn move_one_key(cluster: &Cluster) {
    let (source, target) = (&cluster.servers[0], &cluster.servers[1]);
    source.ok("MSET {b}moved 100 {b}left 200");
    target.ok(&format!("CLUSTER SETSLOT 3300 IMPORTING {}", cluster.id(0)));
    source.ok(&format!("CLUSTER SETSLOT 3300 MIGRATING {}", cluster.id(1)));
    source.ok(&format!("MIGRATE 127.0.0.1 {} {{b}}moved 0 5000", target.port()));
    cluster.servers[3].wait_for_offset_of(source);
    cluster.servers[4].wait_for_offset_of(target);
}

#[test]
fn a_migration_continues_after_both_masters_were_replaced() {
    let mut cluster = Cluster::with_replicas(&[Ours; 3], &[Ours; 2], &FLAGS);
    move_one_key(&cluster);
    for (master, replica) in [(1, 4), (0, 3)] {
        cluster.servers[master].kill();
        cluster.wait_until_all_report(replica, |node| node.is("master"));
    }
    let (source, target) = (&cluster.servers[3], &cluster.servers[4]);
    let ask = Frame::Error(format!("ASK 3300 {}", cluster.address(4)));
    wait::until("the new source to name the new target", || source.run("INCR {b}moved") == ask);
    assert_eq!(source.run("INCR {b}left"), Frame::Integer(201));

    let moved = Frame::Error(format!("MOVED 3300 {}", cluster.address(3)));
    wait::until("the new target to name the new source", || target.run("INCR {b}moved") == moved);
    let mut client = target.client();
    client.call(&["ASKING"]);
    assert_eq!(client.call(&["INCR", "{b}moved"]), Frame::Integer(101));
}

#[test]
fn redis_replicas_ignore_our_migration_state_in_the_stream() {
    if has_redis() {
        let cluster = Cluster::with_replicas(&[Ours; 3], &[Redis; 2], &FLAGS);
        move_one_key(&cluster);
        for replica in &cluster.servers[3..] {
            assert_eq!((replica.size(), replica.info("unexpected_error_replies")), (1, "0".to_string()));
        }
    }
}

/// Redis neither continues the migration nor reports its end, so our replicas must forget it.
#[test]
fn a_migration_that_was_closed_under_a_redis_master_stays_closed() {
    if has_redis() {
        let cluster = Cluster::with_replicas(&[Ours; 3], &[Redis; 2], &FLAGS);
        move_one_key(&cluster);
        for (ours, redis) in [(0, 3), (1, 4)] {
            take_over(&cluster, redis, "");
            cluster.wait_until_replica(ours, redis);
            cluster.servers[redis].ok("CLUSTER SETSLOT 3300 STABLE");
            take_over(&cluster, ours, "");
            let nodes = cluster.servers[ours].text("CLUSTER NODES");
            assert!(!nodes.contains("[3300"), "{nodes}");
        }
    }
}
