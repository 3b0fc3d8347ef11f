//! A promoted replica's old packet reaches its former master; see [`system::stale_packet`].

use std::sync::atomic::{AtomicBool, Ordering};

use system::peer::{record_packet, replay_packet};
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

#[test]
fn a_stale_packet_hangs_at_most_newer_redis_whose_scenario_is_then_repeated() {
    let is_repetition = AtomicBool::new(false);
    each_newer(|newer| {
        if newer == Kind::NewRedis && is_repetition.swap(true, Ordering::Relaxed) {
            return;
        }
        let cluster = after_stale_packet(newer);
        cluster.servers[0].wait_for_log(LOG_LINE);
        assert!(!hangs(cluster.servers[0].port()));
    });
}
