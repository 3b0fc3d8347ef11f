//! Sentinels of ours and of Redis in one quorum, over masters and replicas of both kinds.
//!
//! In each test the master is killed. All sentinels must agree on the replica with the lower priority, whoever led;
//! the other replica must follow it; and the old master, when it is back, must become its replica.

use core_types::Frame;
use system::topology::each_newer;
use system::{Client, Kind, Sentinel, Server, redis_tool_or_skip, wait, watching};

use Kind::{Ours, Redis};

struct Group {
    master: Server,
    preferred: Server,
    other: Server,
    sentinels: Vec<Sentinel>,
}

/// Three nodes that are started with these flags, and three sentinels with these lines in their files.
fn group(sentinels: [Kind; 3], nodes: [Kind; 3], flags: &[&str], lines: &str) -> Group {
    let master = Server::start(nodes[0], flags);
    let port = master.port_text();
    let of = [flags, &["--replicaof", "127.0.0.1", &port]].concat();
    let preferred = Server::start(nodes[1], &[&of[..], &["--replica-priority", "10"]].concat());
    let other = Server::start(nodes[2], &of);
    preferred.wait_for_link();
    other.wait_for_link();
    let lines = watching(master.port(), 2) + lines;
    let sentinels = sentinels.map(|kind| Sentinel::with_lines(kind, &lines));
    sentinels.iter().for_each(Sentinel::hurry);
    for sentinel in &sentinels {
        wait::until("all to be found", || {
            sentinel.master_field("num-slaves") == "2" && sentinel.master_field("num-other-sentinels") == "2"
        });
        // And each of them reached, with its priority known.
        wait::until("the replicas' INFO", || {
            sentinel.fields_of("REPLICAS", "slave-priority") == ["10", "100"]
                && sentinel.fields_of("REPLICAS", "master-link-status") == ["ok", "ok"]
        });
    }
    Group { master, preferred, other, sentinels: sentinels.into() }
}

/// A field of `INFO replication`. A sentinel that changes a node's role sends its clients away, us too: then there is none.
fn field(server: &Server, name: &str) -> Option<String> {
    let answer = Client::connect(server.port()).ok()?.try_call(&["INFO", "replication"]).ok()?;
    let text = String::from_utf8_lossy(answer.as_bytes()?).into_owned();
    let line = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
    line.map(str::to_owned)
}

/// It follows the other one, and the link is up.
fn follows(replica: &Server, master: &Server) -> bool {
    field(replica, "master_port") == Some(master.port_text())
        && field(replica, "master_link_status").as_deref() == Some("up")
}

fn survives_the_death_of_its_master(sentinels: [Kind; 3], nodes: [Kind; 3]) {
    survives(group(sentinels, nodes, &[], ""));
}

fn survives(group: Group) {
    let Group { mut master, preferred, other, sentinels } = group;
    master.run("SET before 1");
    preferred.wait_for_offset_of(&master);
    master.kill();
    for sentinel in &sentinels {
        wait::until("all sentinels to agree", || sentinel.master_port() == Some(preferred.port()));
    }
    wait::until("the other replica to follow", || follows(&other, &preferred));
    wait::until("the promotion", || field(&preferred, "role").as_deref() == Some("master"));
    let kept =
        wait::find("the data", || Client::connect(preferred.port()).ok()?.try_call(&["GET", "before"]).ok());
    assert_eq!(kept, Frame::Bulk("1".into()));

    master.restart();
    wait::until("the old master to follow", || follows(&master, &preferred));
    let epochs: Vec<String> =
        sentinels.iter().map(|sentinel| sentinel.master_field("config-epoch")).collect();
    assert!(epochs.iter().all(|epoch| *epoch == epochs[0] && epoch != "0"), "{epochs:?}");
    for sentinel in &sentinels {
        // Who led says so last: when the other replica follows, too.
        wait::until("+switch-master", || sentinel.log().contains("+switch-master"));
        assert_eq!(sentinel.log().matches("+switch-master").count(), 1, "one failover, told once");
        let line = format!("sentinel monitor watched 127.0.0.1 {} 2", preferred.port());
        assert!(sentinel.file().contains(&line), "it is in the file:\n{}", sentinel.file());
    }
}

#[test]
fn two_of_ours_and_one_of_redis_over_redis() {
    if redis_tool_or_skip("two_of_ours_and_one_of_redis_over_redis", "redis-server").is_some() {
        survives_the_death_of_its_master([Ours, Ours, Redis], [Redis, Ours, Redis]);
    }
}

#[test]
fn two_of_ours_and_one_of_redis_over_ours() {
    if redis_tool_or_skip("two_of_ours_and_one_of_redis_over_ours", "redis-server").is_some() {
        survives_the_death_of_its_master([Ours, Ours, Redis], [Ours, Redis, Ours]);
    }
}

#[test]
fn one_of_ours_and_two_of_redis_over_redis() {
    if redis_tool_or_skip("one_of_ours_and_two_of_redis_over_redis", "redis-server").is_some() {
        survives_the_death_of_its_master([Ours, Redis, Redis], [Redis, Ours, Redis]);
    }
}

#[test]
fn one_of_ours_and_two_of_redis_over_ours() {
    if redis_tool_or_skip("one_of_ours_and_two_of_redis_over_ours", "redis-server").is_some() {
        survives_the_death_of_its_master([Ours, Redis, Redis], [Ours, Redis, Ours]);
    }
}

#[test]
fn two_of_ours_and_one_newer_over_newer_ones() {
    each_newer("two_of_ours_and_one_newer_over_newer_ones", |newer| {
        survives_the_death_of_its_master([Ours, Ours, newer], [newer, Ours, newer]);
    });
}

#[test]
fn one_of_ours_and_two_newer_over_ours() {
    each_newer("one_of_ours_and_two_newer_over_ours", |newer| {
        survives_the_death_of_its_master([Ours, newer, newer], [Ours, newer, Ours]);
    });
}

#[test]
fn all_of_ours() {
    survives_the_death_of_its_master([Ours; 3], [Ours; 3]);
}

/// Its last `INFO` is too old to choose by, so it has to ask once more before it chooses.
#[test]
fn a_sentinel_without_others_succeeds_at_its_first_attempt() {
    for kind in [Ours, Redis] {
        if kind == Redis
            && redis_tool_or_skip("a_sentinel_without_others_succeeds_at_its_first_attempt", "redis-server")
                .is_none()
        {
            continue;
        }
        let mut master = Server::start(Ours, &[]);
        let replica = Server::start(Ours, &["--replicaof", "127.0.0.1", &master.port_text()]);
        replica.wait_for_link();
        let sentinel = Sentinel::with_lines(kind, &watching(master.port(), 1));
        wait::until("the replica's INFO", || sentinel.fields_of("REPLICAS", "master-link-status") == ["ok"]);
        // An `INFO` counts for five of these periods, which is less than the time until the master counts as down.
        let periods = sentinel.run("SENTINEL DEBUG ping-period 100 info-period 60000");
        assert_eq!(periods, Frame::Simple("OK".into()));
        master.kill();
        wait::until("another master", || sentinel.master_port() == Some(replica.port()));
        assert!(!sentinel.log().contains("-failover-abort"), "{kind:?}:\n{}", sentinel.log());
    }
}

/// The rights that Redis's documentation gives to sentinels and to replicas, and no others.
#[test]
fn users_with_the_documented_rights_are_enough() {
    if redis_tool_or_skip("users_with_the_documented_rights_are_enough", "redis-server").is_none() {
        return;
    }
    let watcher = "--user watcher on >seen allchannels +multi +slaveof +ping +exec +subscribe +config|rewrite +role \
                   +publish +info +client|setname +client|kill +script|kill";
    let follower =
        "--user follower on >copied +psync +replconf +ping --masteruser follower --masterauth copied";
    let flags: Vec<&str> = watcher.split_whitespace().chain(follower.split_whitespace()).collect();
    let lines = "sentinel auth-user watched watcher\nsentinel auth-pass watched seen\n";
    survives(group([Ours, Ours, Redis], [Ours, Redis, Ours], &flags, lines));
}
