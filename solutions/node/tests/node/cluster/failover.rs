//! Automatic and manual failovers in a cluster of several nodes, without sockets.

use super::{THIRDS, cluster, id};
use crate::harness::Network;

/// The `CLUSTER NODES` line that node `by` has for node `of`, without the ID.
fn line_of(net: &mut Network, by: u16, of: u16) -> String {
    let text = net.run(by, "CLUSTER NODES");
    let line = text.lines().find(|line| line.contains(&format!(":{of}@"))).expect("a member");
    line.split_once(' ').expect("a line").1.to_string()
}

/// Advances time until the condition holds, for at most a minute.
fn pass_until(net: &mut Network, what: &str, mut holds: impl FnMut(&mut Network) -> bool) {
    for _ in 0..600 {
        if holds(net) {
            return;
        }
        net.pass(100);
    }
    panic!("a minute has passed in vain for: {what}");
}

fn is_master(net: &mut Network, port: u16) -> bool {
    net.run(port, "ROLE").contains("master")
}

// bar is in slot 5061, of the first master.

#[test]
fn a_failed_master_and_its_replica_swap_roles() {
    let mut net = cluster(THIRDS, &[7000, 7001, 7002]);
    assert_eq!(net.run(7000, "SET bar 1"), "+OK\r\n");
    net.pass(1_000);
    net.kill(7000);
    pass_until(&mut net, "the replica to be a master", |net| is_master(net, 7003));
    net.pass(500);
    assert_eq!(net.run(7003, "GET bar"), "$1\r\n1\r\n");
    assert_eq!(net.run(7001, "SET bar 2"), "-MOVED 5061 127.0.0.1:7003\r\n");
    let epochs = [7001, 7002, 7004, 7005].map(|by| line_of(&mut net, by, 7003));
    let epoch = |line: &str| line.split(' ').nth(5).map(str::to_owned);
    assert!(epochs.iter().all(|line| epoch(line) == epoch(&epochs[0])), "{epochs:?}");
    for wanted in [
        "7003: Start of election delayed for ",
        "7003: Starting a failover election for epoch ",
        "7001: Failover auth granted to ",
        "7003: Failover election won: I'm the new master.",
        "7003: configEpoch set to ",
    ] {
        assert!(net.log.iter().any(|line| line.starts_with(wanted)), "{wanted}");
    }
    net.start_in_cluster(7000);
    let winner = id(&mut net, 7003);
    pass_until(&mut net, "a replica", |net| line_of(net, 7001, 7000).contains(&format!("slave {winner}")));
    net.pass(3_000);
    assert!(net.run(7000, "ROLE").contains("connected") && net.equal(7000, 7003));
}

#[test]
fn the_replica_with_more_data_wins_the_election() {
    for behind in [7003, 7004] {
        let ahead = 7003 + 7004 - behind;
        let mut net = cluster(THIRDS, &[7000, 7000, 7001, 7002]);
        net.hold(7000, behind);
        assert_eq!(net.run(7000, "SET bar 1"), "+OK\r\n");
        net.kill(7000);
        pass_until(&mut net, "a new master", |net| is_master(net, ahead) || is_master(net, behind));
        assert!(is_master(&mut net, ahead), "{ahead} has more");
        assert_eq!(net.run(ahead, "GET bar"), "$1\r\n1\r\n");
        net.pass(3_000);
        let winner = id(&mut net, ahead);
        assert!(line_of(&mut net, 7001, behind).contains(&format!("slave {winner}")));
        assert!(net.equal(ahead, behind), "its sibling follows it");
    }
}

#[test]
fn a_manual_failover_preserves_all_writes() {
    let mut net = cluster(THIRDS, &[7000]);
    // The replica is lagging when the operator starts the failover.
    net.hold(7000, 7003);
    let mut clients = Vec::new();
    let mut acknowledged = 0;
    for number in 0..200 {
        if number == 100 {
            assert_eq!(net.run(7003, "CLUSTER FAILOVER"), "+OK\r\n");
        }
        let conn = net.send(7000, &format!("SET {{bar}}{number} x"));
        match net.take(7000, conn).as_str() {
            "+OK\r\n" => acknowledged += 1,
            "" => clients.push(conn),
            other => panic!("{other}"),
        }
    }
    assert_eq!((acknowledged, clients.len()), (100, 100), "from the pause on, writes wait");
    assert!(!is_master(&mut net, 7003));
    net.release(7000, 7003);
    pass_until(&mut net, "the replica to be a master", |net| is_master(net, 7003));
    net.pass(300);
    for conn in clients {
        assert_eq!(net.take(7000, conn), "-MOVED 5061 127.0.0.1:7003\r\n");
    }
    assert_eq!(net.run(7003, "DBSIZE"), ":100\r\n");
    // The old master continues with a partial resynchronisation.
    net.pass(3_000);
    assert!(net.equal(7000, 7003));
    assert_eq!(net.node(7003).sync_counts().0, 0, "no full synchronisation");
    assert_eq!(net.node(7003).sync_counts().1, 1);
}

#[test]
fn writes_resume_when_a_manual_failover_times_out() {
    let mut net = cluster(THIRDS, &[7000]);
    net.hold(7000, 7003);
    assert_eq!(net.run(7003, "CLUSTER FAILOVER"), "+OK\r\n");
    let conn = net.send(7000, "SET bar 1");
    assert_eq!(net.take(7000, conn), "");
    // The replica never gets the pause offset, so both sides time out.
    net.pass(6_000);
    assert_eq!(net.take(7000, conn), "+OK\r\n");
    for port in [7000, 7003] {
        assert!(net.log.contains(&format!("{port}: Manual failover timed out.")), "{port}");
    }
    assert!(is_master(&mut net, 7000) && !is_master(&mut net, 7003));
}

#[test]
fn the_offset_does_not_advance_during_a_manual_failover() {
    let mut net = cluster(THIRDS, &[7000]);
    assert_eq!(net.run(7000, "SET bar 1 PX 200"), "+OK\r\n");
    net.hold(7000, 7003);
    assert_eq!(net.run(7003, "CLUSTER FAILOVER"), "+OK\r\n");
    let before = net.node(7000).replication_offset();
    // Neither replication pings nor active or lazy expiry may advance the offset.
    net.pass(1_000);
    assert_eq!(net.run(7000, "GET bar"), "$-1\r\n");
    net.pass(3_000);
    assert_eq!(net.node(7000).replication_offset(), before);
    net.release(7000, 7003);
    pass_until(&mut net, "the replica to be a master", |net| is_master(net, 7003));
    assert_eq!(net.run(7003, "GET bar"), "$-1\r\n");
}

#[test]
fn a_spare_replica_migrates_to_an_orphaned_master() {
    for (barrier, allowed, moves) in [(1, true, true), (2, true, false), (1, false, false)] {
        let mut net = cluster(THIRDS, &[7000, 7000, 7001, 7002]);
        for port in 7000..7007 {
            net.run(port, &format!("CONFIG SET cluster-migration-barrier {barrier}"));
            let allowed = if allowed { "yes" } else { "no" };
            net.run(port, &format!("CONFIG SET cluster-allow-replica-migration {allowed}"));
        }
        let (rich, poor) = (id(&mut net, 7000), id(&mut net, 7001));
        // Of the spare replicas, the one with the smaller ID migrates.
        let [one, other] = [7003, 7004].map(|port| (id(&mut net, port), port));
        let (goes, stays) = (one.clone().min(other.clone()).1, one.max(other).1);
        net.kill(7005);
        net.pass(3_000);
        assert!(line_of(&mut net, 7000, goes).contains(&format!("slave {rich}")), "it may come back");
        net.pass(6_000);
        let target = if moves { &poor } else { &rich };
        assert!(line_of(&mut net, 7000, goes).contains(&format!("slave {target}")), "{barrier} {allowed}");
        assert!(line_of(&mut net, 7000, stays).contains(&format!("slave {rich}")), "one is enough");
        net.pass(3_000);
        assert!(net.run(goes, "ROLE").contains("connected"));
    }
}

/// The `DEL` of a migrated key must precede the pause offset, or the key would end up in both shards.
#[test]
fn a_manual_failover_waits_for_an_in_flight_migrate() {
    let mut net = cluster(THIRDS, &[7000, 7001, 7002]);
    assert_eq!(net.run(7000, "SET bar 1"), "+OK\r\n");
    let [from, to] = [7000, 7001].map(|port| id(&mut net, port));
    assert_eq!(net.run(7001, &format!("CLUSTER SETSLOT 5061 IMPORTING {from}")), "+OK\r\n");
    assert_eq!(net.run(7000, &format!("CLUSTER SETSLOT 5061 MIGRATING {to}")), "+OK\r\n");
    net.pass(500);
    net.hold(7001, 7000);
    let mover = net.send(7000, "MIGRATE 127.0.0.1 7001 bar 0 5000");
    assert_eq!(net.run(7003, "CLUSTER FAILOVER"), "+OK\r\n");
    net.pass(300);
    let asked =
        |net: &Network| net.log.iter().any(|line| line.starts_with("7000: Manual failover requested"));
    assert!(!asked(&net), "it waits");
    // New `MIGRATE` commands wait, so that the pause can begin.
    let next = net.send(7000, "MIGRATE 127.0.0.1 7001 baz 0 5000\r\nPING");
    assert_eq!(net.take(7000, next), "");
    net.release(7001, 7000);
    assert_eq!(net.take(7000, mover), "+OK\r\n");
    assert!(asked(&net));
    pass_until(&mut net, "the replica to be a master", |net| is_master(net, 7003));
    net.pass(500);
    assert_eq!(net.run(7003, "EXISTS bar"), "-ASK 5061 127.0.0.1:7001\r\n");
    assert_eq!(net.run(7001, "DBSIZE"), ":1\r\n");
}

#[test]
fn a_shard_can_fail_over_while_importing_its_first_slot() {
    let mut net = cluster(THIRDS, &[7000, 7001, 7002]);
    let [source, target] = [7000, 7004].map(|port| id(&mut net, port));
    // 7004 and 7005 leave their shards, and form one without slots.
    assert_eq!(net.run(7004, "CLUSTER RESET"), "+OK\r\n");
    assert_eq!(net.run(7004, "CLUSTER MEET 127.0.0.1 7000"), "+OK\r\n");
    net.pass(3_000);
    assert_eq!(net.run(7005, &format!("CLUSTER REPLICATE {target}")), "+OK\r\n");
    assert_eq!(net.run(7000, "SET bar 1"), "+OK\r\n");
    assert_eq!(net.run(7004, &format!("CLUSTER SETSLOT 5061 IMPORTING {source}")), "+OK\r\n");
    assert_eq!(net.run(7000, &format!("CLUSTER SETSLOT 5061 MIGRATING {target}")), "+OK\r\n");
    assert_eq!(net.run(7000, "MIGRATE 127.0.0.1 7004 bar 0 5000"), "+OK\r\n");
    pass_until(&mut net, "the key to be replicated", |net| net.run(7005, "DBSIZE") == ":1\r\n");
    net.kill(7004);
    let ask = "-ASK 5061 127.0.0.1:7005\r\n";
    pass_until(&mut net, "the source to name the new target", |net| net.run(7000, "GET bar") == ask);
    assert_eq!(net.run(7005, "ASKING\r\nGET bar"), "+OK\r\n$1\r\n1\r\n");
    net.start_in_cluster(7004);
    pass_until(&mut net, "the old target to follow the new one", |net| !is_master(net, 7004));
}

#[test]
fn a_restarted_replica_accepts_cluster_failover_at_once() {
    let mut net = cluster(THIRDS, &[7000, 7001, 7002]);
    assert_eq!(net.run(7000, "SET bar 1"), "+OK\r\n");
    net.pass(500);
    net.kill(7003);
    net.start_in_cluster(7003);
    assert_eq!(net.run(7003, "CLUSTER FAILOVER"), "+OK\r\n", "though it has talked to nobody yet");
    pass_until(&mut net, "it to be a master", |net| line_of(net, 7003, 7003).contains("myself,master"));
    assert_eq!(net.run(7003, "GET bar"), "$1\r\n1\r\n");
}

#[test]
fn a_restarted_replica_keeps_expired_keys_in_a_partial_resync() {
    let mut net = cluster(THIRDS, &[7000]);
    net.run(7000, "SET bar 1 PX 2000");
    let before = net.node(7000).sync_counts();
    net.run(7003, "SAVE");
    net.pass(500);
    net.kill(7003);
    // Keep the expired key on the master: without active expiry, nothing deletes it.
    net.run(7000, "DEBUG SET-ACTIVE-EXPIRE 0");
    net.pass(3_000);
    net.start_in_cluster(7003);
    net.pass(2_000);
    assert_eq!(net.node(7003).keyspace().len(0), 1);
    let (full, partial, _) = net.node(7000).sync_counts();
    assert_eq!((full, partial), (before.0, before.1 + 1), "{:#?}", net.log);
}

#[test]
fn a_replica_with_incomplete_data_is_not_elected() {
    let mut net = cluster(THIRDS, &[7000, 7000]);
    net.run(7000, "DEBUG REPLICATE PFADD visitors ann");
    net.pass(1_000);
    assert_eq!(net.run(7003, "ROLE").matches("connect\r").count(), 1);
    for by in [7001, 7003] {
        assert!(line_of(&mut net, by, 7003).contains("nofailover"));
    }
    net.kill(7000);
    net.pass(30_000);
    assert!(!is_master(&mut net, 7003) && !is_master(&mut net, 7004), "{:#?}", net.log);
}
