//! A promoted replica's old packet reaches its former master; see [`system::stale_packet`].

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

use system::fake_peer::{record_packet, replay_packet};
use system::stale_packet::{LOG_LINE, hangs};
use system::topology::each_newer;
use system::{Cluster, Kind};

/// Fails the first master over to our replica, and then replays a packet that the replica has sent before.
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
