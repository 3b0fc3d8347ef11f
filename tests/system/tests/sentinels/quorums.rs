//! Our sentinels and Redis's in one quorum, monitoring masters and replicas of both kinds.
//!
//! In each test the master is killed. Whichever sentinel leads, all must agree on the replica with the lower
//! priority; the other replica must follow it; and the old master, when it is back, must become its replica.

use system::reply::bulk;
use system::topology::each_newer;
use system::{Kind, Sentinel, Server, ask, both, has_redis, wait, watching, with_redis};

use crate::Group;

use Kind::{Ours, Redis};

fn fails_over(sentinels: [Kind; 3], nodes: [Kind; 3]) {
    survives(Group::start(sentinels, nodes, &[], ""));
}

fn survives(group: Group) {
    let Group { mut master, preferred, other, sentinels } = group;
    master.run("SET before 1");
    preferred.wait_for_offset_of(&master);
    master.kill();
    sentinels.iter().for_each(|sentinel| sentinel.wait_until_it_names(preferred.port()));
    other.wait_until_it_follows(&preferred);
    preferred.wait_for_info("role", "master");
    let kept = wait::find("the data", || ask(preferred.port(), "GET before"));
    assert_eq!(kept, bulk("1"));

    master.restart();
    master.wait_until_it_follows(&preferred);
    let epochs: Vec<String> =
        sentinels.iter().map(|sentinel| sentinel.master_field("config-epoch")).collect();
    assert!(epochs.iter().all(|epoch| *epoch == epochs[0] && epoch != "0"), "{epochs:?}");
    for sentinel in &sentinels {
        // The leader logs this last, after the other replica has been reconfigured.
        wait::until("+switch-master", || sentinel.log().contains("+switch-master"));
        assert_eq!(sentinel.log().matches("+switch-master").count(), 1, "one failover, told once");
        let line = format!("sentinel monitor watched 127.0.0.1 {} 2", preferred.port());
        assert!(sentinel.file().contains(&line), "it is in the file:\n{}", sentinel.file());
    }
}

#[test]
fn two_of_our_sentinels_and_one_redis_sentinel_fail_over_a_redis_master() {
    with_redis(|| fails_over([Ours, Ours, Redis], [Redis, Ours, Redis]));
}

#[test]
fn two_of_our_sentinels_and_one_redis_sentinel_fail_over_our_master() {
    with_redis(|| fails_over([Ours, Ours, Redis], [Ours, Redis, Ours]));
}

#[test]
fn our_sentinel_and_two_redis_sentinels_fail_over_a_redis_master() {
    with_redis(|| fails_over([Ours, Redis, Redis], [Redis, Ours, Redis]));
}

#[test]
fn our_sentinel_and_two_redis_sentinels_fail_over_our_master() {
    with_redis(|| fails_over([Ours, Redis, Redis], [Ours, Redis, Ours]));
}

#[test]
fn mixed_sentinels_fail_over_a_newer_master() {
    each_newer(|newer| fails_over([Ours, Ours, newer], [newer, Ours, newer]));
}

#[test]
fn our_sentinel_and_two_newer_sentinels_fail_over_our_master() {
    each_newer(|newer| fails_over([Ours, newer, newer], [Ours, newer, Ours]));
}

#[test]
fn our_sentinels_agree_on_one_failover() {
    fails_over([Ours; 3], [Ours; 3]);
}

/// The replica's last `INFO` is too old, so the sentinel must refresh it before it selects a replica.
#[test]
fn a_single_sentinel_fails_over_at_its_first_attempt() {
    for kind in both() {
        let mut master = Server::start(Ours, &[]);
        let replica = Server::start_replica(Ours, &master, &[]);
        let sentinel = Sentinel::with_lines(kind, &watching(master.port(), 1));
        sentinel.wait_until_it_knows(0, 1);
        // An `INFO` is valid for five ping periods, which is less than `down-after-milliseconds`.
        sentinel.ok("SENTINEL DEBUG ping-period 100 info-period 60000");
        master.kill();
        sentinel.wait_until_it_names(replica.port());
        assert!(!sentinel.log().contains("-failover-abort"), "{kind:?}:\n{}", sentinel.log());
    }
}

/// Sentinels and replicas have only the ACL permissions that Redis's documentation lists.
#[test]
fn the_documented_acl_permissions_are_sufficient() {
    if !has_redis() {
        return;
    }
    let watcher = "--user watcher on >seen allchannels +multi +slaveof +ping +exec +subscribe +config|rewrite +role \
                   +publish +info +client|setname +client|kill +script|kill";
    let follower =
        "--user follower on >copied +psync +replconf +ping --masteruser follower --masterauth copied";
    let flags: Vec<&str> = watcher.split_whitespace().chain(follower.split_whitespace()).collect();
    let lines = "sentinel auth-user watched watcher\nsentinel auth-pass watched seen\n";
    survives(Group::start([Ours, Ours, Redis], [Ours, Redis, Ours], &flags, lines));
}
