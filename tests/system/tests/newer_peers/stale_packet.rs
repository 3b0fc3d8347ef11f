//! A promoted replica's old packet reaches its former master; see [`system::stale_packet`].

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

use bus::{Extension, Packet, encode};
use system::cluster::as_seen_by;
use system::fake_peer::{encoded, record_packet, replay_packet};
use system::stale_packet::{LOG_LINE, hangs};
use system::topology::{each_newer, together};
use system::{Cluster, Kind, Server, newer_or_skip, wait};

/// Fails the first master over to our replica, and then replays a packet that the replica has sent before.
/// Its receiver was a stranger, so it has no shard ID.
fn after_stale_packet(master: Kind) -> Cluster {
    let cluster = Cluster::with_replicas(&[master; 3], &[Kind::Ours], &[]);
    let packet = record_packet(&cluster.servers[3]);
    cluster.promote(3, "");
    cluster.wait_until_replica(0, 3);
    replay_packet(&packet, &cluster.servers[0]);
    cluster
}

/// Whether newer Redis hangs depends on its version, so that is not asserted.
#[test]
fn valkey_survives_a_stale_packet_and_a_hang_of_redis_is_recognised() {
    let (attempts, has_hung) = (AtomicUsize::new(0), AtomicBool::new(false));
    each_newer(|newer| {
        if newer == Kind::NewRedis && attempts.fetch_add(1, Relaxed) > 0 {
            return;
        }
        let cluster = after_stale_packet(newer);
        cluster.servers[0].wait_for_log(LOG_LINE);
        if hangs(cluster.servers[0].port()) {
            has_hung.store(true, Relaxed);
            panic!("{newer:?} hangs");
        }
    });
    assert_eq!(attempts.into_inner() == 2, has_hung.into_inner(), "a scenario is repeated only after a hang");
}

/// A `PONG` as a newer server sends it to a member, which gets the shard ID that a stranger does not.
fn pong_with_shard_id(server: &Server) -> Vec<u8> {
    let recorded = record_packet(server);
    let header = Packet::parse(&recorded).expect("a packet").header;
    let shard = server.text("CLUSTER MYSHARDID").parse().expect("a shard ID");
    encoded(|out| encode::beat(out, bus::Kind::Pong, &header, [], &[Extension::ShardId(shard)]))
}

/// Server 3 replaces server 0, and our server 4 is its sibling.
#[test]
fn our_replica_does_not_hang_a_newer_server_that_has_read_a_stale_packet() {
    // `each_newer` would repeat the scenario after a hang.
    together(newer_or_skip(), |&newer| {
        let mut cluster = Cluster::masters(&[newer; 3], &[]);
        cluster.add_replicas(1, &[newer, Kind::Ours], &[]);
        let packet = pong_with_shard_id(&cluster.servers[3]);
        cluster.promote(3, "");
        [0, 4].into_iter().for_each(|replica| cluster.wait_until_replica(replica, 3));

        // The new master's next packet would correct its role.
        cluster.servers[3].kill();
        let (old_master, ours) = (&cluster.servers[0], &cluster.servers[4]);
        old_master.configure("cluster-replica-no-failover", "yes");
        replay_packet(&packet, old_master);
        old_master.wait_for_log(LOG_LINE);

        ours.configure("cluster-replica-no-failover", "yes");
        wait::until("the old master to answer after a packet from our replica", || {
            as_seen_by(old_master, ours).is_some_and(|node| node.is("nofailover"))
        });
    });
}
