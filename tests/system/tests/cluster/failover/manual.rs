//! Manual failover with `CLUSTER FAILOVER`.

use core_types::Frame;
use system::cluster::{as_seen_by, list_of};
use system::compare::alike;
use system::fake_peer::{record_packet, replay_packet};
use system::topology::each_newer;
use system::writers::figures;
use system::{Client, Cluster, Kind, both, wait, with_redis};

use super::convergence::{wait_until_all_follow, wait_until_well};
use super::load::{numbers, under_load};
use super::{FLAGS, MASTERS};

use Kind::{Ours, Redis};

/// Fails each master over to its replica and back, under load. No write is lost, and no full sync is needed.
fn fail_over_and_back(masters: [Kind; 3], replicas: [Kind; 3]) {
    let mut cluster = Cluster::with_replicas(&masters, &replicas, &FLAGS);
    let full_syncs = |cluster: &Cluster| -> Vec<String> {
        cluster.servers.iter().map(|server| server.info("sync_full")).collect()
    };
    let before = full_syncs(&cluster);
    let accounts = under_load(&mut cluster, |cluster, load| {
        for shard in 0..MASTERS {
            for (from, to) in [(shard, shard + MASTERS), (shard + MASTERS, shard)] {
                cluster.servers[to].ok("CLUSTER FAILOVER");
                wait_until_all_follow(cluster, to);
                cluster.servers[from].wait_for_link();
                wait_until_well(cluster);
                load.wait_for_more();
            }
        }
    });
    for (index, account) in accounts.iter().enumerate() {
        assert_eq!(account.lost(&numbers(&cluster.servers[index], index)), [], "of list {index}");
    }
    assert_eq!(full_syncs(&cluster), before, "everybody went on where it was");
    eprintln!("{masters:?} {replicas:?}: {}", figures(&accounts));
    cluster.check();
}

#[test]
fn manual_failover_between_our_nodes_preserves_all_writes() {
    fail_over_and_back([Ours; 3], [Ours; 3]);
}

#[test]
fn manual_failover_with_redis_preserves_all_writes() {
    with_redis(|| fail_over_and_back([Ours, Redis, Ours], [Redis, Ours, Redis]));
}

#[test]
fn manual_failover_with_newer_servers_preserves_all_writes() {
    each_newer(|newer| fail_over_and_back([Ours, newer, Ours], [newer, Ours, newer]));
}

/// Two nodes share two links, so the old master's last packet as a master can arrive after its first as a
/// replica. Until its next packet, Redis then lists it as a master without slots, in the winner's epoch.
#[test]
fn a_late_packet_makes_redis_list_the_old_master_in_the_winners_epoch() {
    with_redis(|| {
        let mut cluster = Cluster::with_replicas(&[Redis; 3], &[Redis], &FLAGS);
        let packet = record_packet(&cluster.servers[0]);
        take_over(&cluster, 3, "");
        cluster.wait_until_replica(0, 3);
        // No next packet corrects the winner's view.
        cluster.servers[0].kill();
        let (old, winner) = (&cluster.servers[0], &cluster.servers[3]);
        let listed = wait::find("the late packet to take effect", || {
            replay_packet(&packet, winner);
            as_seen_by(winner, old).filter(|node| node.is("master"))
        });
        let own = as_seen_by(winner, winner).expect("it knows itself");
        assert_eq!((listed.epoch, listed.slots.len()), (own.epoch, 0));
        wait_until_all_follow(&cluster, 3);
    });
}

/// Promotes `replica`, and waits until the other nodes follow it.
pub(super) fn take_over(cluster: &Cluster, replica: usize, mode: &str) {
    cluster.promote(replica, mode);
    wait_until_all_follow(cluster, replica);
}

/// A plain `CLUSTER FAILOVER` needs the master. `FORCE` does not, and `TAKEOVER` does not even need votes.
fn force_and_takeover(masters: [Kind; 3], replicas: [Kind; 3]) {
    // Disable automatic failover.
    let flags = [&FLAGS[..], &["--cluster-replica-no-failover", "yes"]].concat();
    let mut cluster = Cluster::with_replicas(&masters, &replicas, &flags);

    // The master is alive, and learns of the failover from the new epoch.
    take_over(&cluster, 3, "FORCE");
    cluster.wait_until_replica(0, 3);
    take_over(&cluster, 0, "TAKEOVER");
    cluster.wait_until_replica(3, 0);
    // The master is dead.
    cluster.servers[0].kill();
    cluster.wait_until_all_report(0, |node| node.is("fail"));
    let refused = cluster.servers[3].run("CLUSTER FAILOVER");
    let text = "ERR Master is down or failed, please use CLUSTER FAILOVER FORCE";
    assert_eq!(refused, Frame::Error(text.into()));
    take_over(&cluster, 3, "FORCE");
    // Most masters are dead, so no election can succeed.
    cluster.servers[1].kill();
    cluster.servers[2].kill();
    for dead in [1, 2] {
        cluster.wait_until_all_report(dead, |node| node.is("fail?") || node.is("fail"));
    }
    for replica in [4, 5] {
        take_over(&cluster, replica, "TAKEOVER");
    }
    // All old masters return as replicas.
    (0..MASTERS).for_each(|dead| cluster.servers[dead].restart());
    (0..MASTERS).for_each(|dead| cluster.wait_until_replica(dead, dead + MASTERS));
    wait_until_well(&cluster);
    cluster.check();
}

#[test]
fn force_and_takeover_work_with_our_nodes() {
    force_and_takeover([Ours; 3], [Ours; 3]);
}

#[test]
fn force_and_takeover_work_in_a_mixed_cluster() {
    with_redis(|| force_and_takeover([Redis, Ours, Redis], [Ours, Redis, Ours]));
}

/// Collects the error replies to invalid uses of `CLUSTER FAILOVER`.
fn refusals(kind: Kind) -> Vec<Frame> {
    let flags = [&FLAGS[..], &["--cluster-replica-no-failover", "yes"]].concat();
    let mut cluster = Cluster::with_replicas(&[kind; 3], &[kind], &flags);
    let mut answers = Vec::new();
    for server in [0, 3] {
        for options in ["", "please", "FORCE now", "TAKEOVER FORCE", "takeovers"] {
            // Skip `CLUSTER FAILOVER` without options on the replica, where it is valid.
            if server == 0 || !options.is_empty() {
                answers.push(cluster.servers[server].run(&format!("CLUSTER FAILOVER {options}")));
            }
        }
    }
    for option in ["force", "TakeOver"] {
        answers.push(cluster.servers[0].run(&format!("CLUSTER FAILOVER {option}")));
    }
    cluster.servers[0].kill();
    cluster.wait_until_all_report(0, |node| node.is("fail"));
    answers.push(cluster.servers[3].run("CLUSTER FAILOVER"));
    answers
}

#[test]
fn invalid_failovers_get_the_same_errors_as_in_redis() {
    let ours = alike(refusals);
    assert!(ours.iter().all(|answer| matches!(answer, Frame::Error(_))), "{ours:?}");
}

/// Blocks clients on a master and fails it over. Returns each client's replies, up to the last one or to EOF.
fn waiting_clients(kind: Kind) -> Vec<Vec<Frame>> {
    let cluster = Cluster::with_replicas(&[kind; 3], &[kind], &FLAGS);
    // A list in the first master's slots, and a key in the same slot.
    let list = list_of(0);
    let set = format!("SET {{{list}}} 1");
    let waits = [format!("BLPOP {list} 0"), format!("{set}\r\nWAIT 5 0\r\nPING"), format!("{set}\r\nPING")];
    let mut clients: Vec<Client> = waits
        .iter()
        .map(|commands| {
            let mut client = cluster.servers[0].client();
            client.send(format!("{commands}\r\n").as_bytes()).expect("it takes them");
            client
        })
        .collect();
    cluster.servers[0].wait_for_info("blocked_clients", "2");
    cluster.servers[3].ok("CLUSTER FAILOVER");
    cluster.wait_until_replica(0, 3);
    let mut reply = |client: &mut Client| {
        let mut answers = Vec::new();
        while answers.len() < 3
            && let Ok(answer) = client.next_reply()
        {
            answers.push(answer);
            if answers.len() == 2 && answers[1] == Frame::Simple("PONG".into()) {
                break;
            }
        }
        answers
    };
    clients.iter_mut().map(&mut reply).collect()
}

#[test]
fn a_demoted_master_unblocks_its_clients_as_redis_does() {
    let ours = alike(waiting_clients);
    let unblocked = |answer: &Frame| matches!(answer, Frame::Error(text) if text.starts_with("UNBLOCKED"));
    assert!(unblocked(&ours[0][0]) && unblocked(&ours[1][1]), "{ours:?}");
}

/// A replica gets `CLUSTER FAILOVER` right after a restart, before it has contacted any other node.
#[test]
fn a_restarted_replica_accepts_a_manual_failover_at_once() {
    for kind in both() {
        let mut cluster = Cluster::with_replicas(&[kind; 3], &[kind], &FLAGS);
        cluster.servers[3].restart();
        take_over(&cluster, 3, "");
    }
}
