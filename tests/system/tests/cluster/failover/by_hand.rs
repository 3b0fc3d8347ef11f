//! An operator has a replica take over.

use std::time::Duration;

use core_types::Frame;
use system::cluster::{as_seen_by, list_of};
use system::compare::alike;
use system::topology::each_newer;
use system::writers::figures;
use system::{Client, Cluster, Kind, both, wait, with_redis};

use super::agreement::{wait_until_all_follow, wait_until_replica, wait_until_well};
use super::load::{numbers, under_load};
use super::{FLAGS, MASTERS};

use Kind::{Ours, Redis};

/// An operator moves each master's place to its replica, and back, while clients write. Nothing is lost, and nobody
/// needs all data anew.
fn places_are_handed_over_and_back(masters: [Kind; 3], replicas: [Kind; 3]) {
    let mut cluster = Cluster::with_replicas(&masters, &replicas, &FLAGS);
    let full_syncs = |cluster: &Cluster| -> Vec<String> {
        cluster.servers.iter().map(|server| server.info("sync_full")).collect()
    };
    let before = full_syncs(&cluster);
    let accounts = under_load(&mut cluster, |cluster, load| {
        for place in 0..MASTERS {
            for (from, to) in [(place, place + MASTERS), (place + MASTERS, place)] {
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
fn ours_hand_over_to_ours() {
    places_are_handed_over_and_back([Ours; 3], [Ours; 3]);
}

#[test]
fn ours_and_redis_hand_over_to_each_other() {
    with_redis(|| places_are_handed_over_and_back([Ours, Redis, Ours], [Redis, Ours, Redis]));
}

#[test]
fn ours_and_newer_ones_hand_over_to_each_other() {
    each_newer(|newer| {
        places_are_handed_over_and_back([Ours, newer, Ours], [newer, Ours, newer]);
    });
}

/// Asks a replica to take over until it does: voters may want a pause between two votes about one master, and an attempt
/// without votes ends after five seconds.
fn take_over(cluster: &Cluster, replica: usize, way: &str) {
    wait::until(&format!("server {replica} to take over by {way}"), || {
        let server = &cluster.servers[replica];
        server.ok(format!("CLUSTER FAILOVER {way}").trim_end());
        // Not what it says of its data: a replica that has just started follows nobody yet, and calls itself a master.
        let done = || as_seen_by(server, server).filter(|node| node.is("master"));
        wait::find_within(Duration::from_secs(6), done).is_some()
    });
    wait_until_all_follow(cluster, replica);
}

/// `CLUSTER FAILOVER` asks a master that is dead for nothing; `FORCE` does not ask it, and `TAKEOVER` asks nobody.
fn force_and_takeover(masters: [Kind; 3], replicas: [Kind; 3]) {
    // Nobody stands for election by itself.
    let flags = [&FLAGS[..], &["--cluster-replica-no-failover", "yes"]].concat();
    let mut cluster = Cluster::with_replicas(&masters, &replicas, &flags);

    // The master lives: it hears of it by the new epoch.
    take_over(&cluster, 3, "FORCE");
    wait_until_replica(&cluster, 0, 3);
    take_over(&cluster, 0, "TAKEOVER");
    wait_until_replica(&cluster, 3, 0);
    // The master is dead.
    cluster.servers[0].kill();
    cluster.wait_until_all_report(0, |node| node.is("fail"));
    let refused = cluster.servers[3].run("CLUSTER FAILOVER");
    let text = "ERR Master is down or failed, please use CLUSTER FAILOVER FORCE";
    assert_eq!(refused, Frame::Error(text.into()));
    take_over(&cluster, 3, "FORCE");
    // So are most: no vote can be had.
    cluster.servers[1].kill();
    cluster.servers[2].kill();
    for dead in [1, 2] {
        cluster.wait_until_all_report(dead, |node| node.is("fail?") || node.is("fail"));
    }
    for replica in [4, 5] {
        take_over(&cluster, replica, "TAKEOVER");
    }
    // And all come back as replicas.
    (0..MASTERS).for_each(|dead| cluster.servers[dead].restart());
    (0..MASTERS).for_each(|dead| wait_until_replica(&cluster, dead, dead + MASTERS));
    wait_until_well(&cluster);
    cluster.check();
}

#[test]
fn force_and_takeover_in_a_cluster_of_ours() {
    force_and_takeover([Ours; 3], [Ours; 3]);
}

#[test]
fn force_and_takeover_in_a_cluster_of_both() {
    with_redis(|| force_and_takeover([Redis, Ours, Redis], [Ours, Redis, Ours]));
}

/// What a node answers to a `CLUSTER FAILOVER` that cannot be.
fn refusals(kind: Kind) -> Vec<Frame> {
    let flags = [&FLAGS[..], &["--cluster-replica-no-failover", "yes"]].concat();
    let mut cluster = Cluster::with_replicas(&[kind; 3], &[kind], &flags);
    let mut answers = Vec::new();
    for server in [0, 3] {
        for words in ["", "please", "FORCE now", "TAKEOVER FORCE", "takeovers"] {
            // A replica of a master that is well agrees to the plain form.
            if server == 0 || !words.is_empty() {
                answers.push(cluster.servers[server].run(&format!("CLUSTER FAILOVER {words}")));
            }
        }
    }
    for word in ["force", "TakeOver"] {
        answers.push(cluster.servers[0].run(&format!("CLUSTER FAILOVER {word}")));
    }
    cluster.servers[0].kill();
    cluster.wait_until_all_report(0, |node| node.is("fail"));
    answers.push(cluster.servers[3].run("CLUSTER FAILOVER"));
    answers
}

#[test]
fn what_cannot_be_is_refused_in_the_words_of_redis() {
    let ours = alike(refusals);
    assert!(ours.iter().all(|answer| matches!(answer, Frame::Error(_))), "{ours:?}");
}

/// Clients that wait at a master when a replica takes its place: what each of them reads until its connection ends, or
/// until it has all its answers.
fn waiting_clients(kind: Kind) -> Vec<Vec<Frame>> {
    let cluster = Cluster::with_replicas(&[kind; 3], &[kind], &FLAGS);
    // A list in the first master's slots, and a key beside it.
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
    wait_until_replica(&cluster, 0, 3);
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
fn clients_that_wait_at_a_replaced_master_are_sent_away_as_redis_does() {
    let ours = alike(waiting_clients);
    let unblocked = |answer: &Frame| matches!(answer, Frame::Error(text) if text.starts_with("UNBLOCKED"));
    assert!(unblocked(&ours[0][0]) && unblocked(&ours[1][1]), "{ours:?}");
}

/// A replica that has just come back is asked for its master's place before it can have talked to anybody.
#[test]
fn who_has_just_come_back_is_not_told_that_its_master_is_down() {
    for kind in both() {
        let mut cluster = Cluster::with_replicas(&[kind; 3], &[kind], &FLAGS);
        cluster.servers[3].restart();
        take_over(&cluster, 3, "");
    }
}
