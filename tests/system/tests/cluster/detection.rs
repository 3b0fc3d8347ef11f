//! Failure detection in mixed clusters. The first node that sees a majority broadcasts FAIL, and both kinds
//! of node accept it. They also clear the flag when the node returns.
//!
//! Failover is disabled (`cluster-replica-no-failover`), so that only detection is tested.

use std::time::Duration;

use core_types::Frame;
use system::cluster::as_seen_by;
use system::reply::error;
use system::{Cluster, Kind, Server, both, has_redis, wait, with_redis};

use Kind::{Ours, Redis};

const FLAGS: [&str; 4] = ["--cluster-node-timeout", "3000", "--cluster-replica-no-failover", "yes"];

/// In a cluster of three masters and three replicas, kills and restarts each node of `deaths` in turn.
fn kill_and_restart(masters: [Kind; 3], replicas: [Kind; 3], deaths: &[usize]) {
    let mut cluster = Cluster::with_replicas(&masters, &replicas, &FLAGS);
    for &dead in deaths {
        let id = cluster.id(dead);
        let survivors: Vec<usize> = (0..6).filter(|index| *index != dead).collect();
        let (role, state) = if dead < 3 { ("master", "fail") } else { ("slave", "ok") };
        cluster.servers[dead].kill();
        cluster.wait_until_all_report(dead, |node| node.flags == [role, "fail", "nofailover"]);
        survivors.iter().for_each(|index| cluster.servers[*index].wait_for_state(state));
        // Each survivor logs why it flagged the node.
        let marked = format!("Marking node {id} as failing (quorum reached).");
        let about = format!("about {id}");
        for index in &survivors {
            let log = cluster.servers[*index].log();
            let was_notified =
                log.lines().any(|line| line.contains("FAIL message received from") && line.contains(&about));
            assert!(log.contains(&marked) || was_notified, "server {index} does not say why:\n{log}");
        }
        assert!(survivors.iter().any(|index| cluster.servers[*index].log().contains(&marked)));
        let sent = |index: &usize| cluster.servers[*index].cluster_info("cluster_stats_messages_fail_sent");
        assert!(survivors.iter().any(|index| !sent(index).is_empty()), "somebody has told the others");

        cluster.servers[dead].restart();
        cluster.wait_until_all_report(dead, |node| node.flags == [role, "nofailover"]);
        cluster.wait_until_up();
        let why = match role {
            "master" => "is reachable again and nobody is serving its slots after some time.",
            _ => "replica is reachable again.",
        };
        for index in survivors {
            cluster.servers[index].wait_for_log(&format!("Clear FAIL state for node {id}: {why}"));
        }
    }
}

#[test]
fn our_nodes_agree_on_each_failure_and_recovery() {
    kill_and_restart([Ours; 3], [Ours; 3], &[0, 4]);
}

#[test]
fn mixed_nodes_agree_on_each_failure_and_recovery() {
    with_redis(|| kill_and_restart([Ours, Redis, Ours], [Redis, Ours, Redis], &[0, 1, 4]));
}

#[test]
fn our_nodes_and_redis_agree_on_failures_as_masters_and_replicas() {
    if has_redis() {
        kill_and_restart([Ours; 3], [Redis; 3], &[0]);
        kill_and_restart([Redis; 3], [Ours; 3], &[0]);
    }
}

/// A replica with a node timeout of one minute suspects no node itself. Only a FAIL message from a master can
/// make it set the flag.
fn fail_message_alone(masters: Kind, listener: Kind) {
    let mut cluster = Cluster::with_replicas(&[masters; 3], &[listener], &FLAGS);
    cluster.servers[3].configure("cluster-node-timeout", "60000");
    let id = cluster.id(2);
    cluster.servers[2].kill();
    cluster.wait_until_all_report(2, |node| node.flags == ["master", "fail", "nofailover"]);
    let reports = [0, 1].map(|index| format!("FAIL message received from {} about {id}", cluster.id(index)));
    let log = cluster.servers[3].log();
    assert!(reports.iter().any(|text| log.contains(text)), "{log}");
    assert!(!log.contains("Marking node"), "{log}");
    assert_ne!(cluster.servers[3].cluster_info("cluster_stats_messages_fail_received"), "");
}

#[test]
fn fail_messages_are_accepted_across_implementations() {
    if has_redis() {
        fail_message_alone(Ours, Redis);
        fail_message_alone(Redis, Ours);
    }
}

/// One of three masters survives. It flags both others as PFAIL, but has no majority for FAIL.
#[test]
fn a_master_needs_a_majority_to_flag_fail() {
    for kind in both() {
        let mut cluster = Cluster::masters(&[kind; 3], &FLAGS[..2]);
        let ids = [0, 1, 2].map(|index| cluster.id(index));
        // Kill both at once. Otherwise two masters would remain, and flag the first dead one as FAIL.
        cluster.servers[1..].iter_mut().for_each(Server::kill);
        for dead in [1, 2] {
            cluster.wait_until_all_report(dead, |node| node.flags == ["master", "fail?"]);
        }
        cluster.servers[0].wait_for_state("fail");
        let key = "{06S}";
        let refused = cluster.servers[0].run(&format!("SET {key} value"));
        assert_eq!(refused, error("CLUSTERDOWN The cluster is down"));
        for id in &ids[1..] {
            let reports = cluster.servers[0].run(&format!("CLUSTER COUNT-FAILURE-REPORTS {id}"));
            assert_eq!(reports, Frame::Integer(0));
        }
        // After the other two return, the master waits before it serves again.
        for index in [1, 2] {
            cluster.servers[index].restart();
        }
        cluster.wait_until_up();
        cluster.servers[0].ok(&format!("SET {key} value"));
    }
}

/// A running replica answers on the bus while it loads its master's snapshot, however long that takes.
#[test]
fn a_replica_that_loads_a_snapshot_is_not_flagged_pfail() {
    if !has_redis() {
        return;
    }
    let cluster = Cluster::with_replicas(&[Ours; 3], &[Redis], &FLAGS);
    let replica = &cluster.servers[3];
    // This hash tag belongs to the second master.
    for number in 0..800 {
        cluster.servers[1].ok(&format!("SET {{key:test:2}}{number} value"));
    }
    // With this delay, loading 800 keys takes ten seconds.
    let slow = "CONFIG SET key-load-delay 12500 loading-process-events-interval-bytes 1024";
    replica.ok(slow);
    replica.ok(&format!("CLUSTER REPLICATE {}", cluster.id(1)));
    let loads = || replica.info("loading") == "1";
    wait::until("the replica to load the snapshot", loads);
    let two_timeouts = Duration::from_secs(6);
    let end = wait::find_within(two_timeouts, || {
        let views: Vec<_> =
            cluster.servers[..3].iter().filter_map(|server| as_seen_by(server, replica)).collect();
        let healthy = views.len() == 3 && views.iter().all(|node| node.flags == ["slave", "nofailover"]);
        (!loads() || !healthy).then_some(views)
    });
    assert_eq!(end, None, "it still loads, and nobody suspects it");
}
