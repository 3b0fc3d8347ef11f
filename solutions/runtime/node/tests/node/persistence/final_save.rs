//! During its final save a node is absent, like Redis. If the save fails, the node catches up and goes on.

use node::Peer;

use super::append_only;
use crate::cluster::{cluster, line_of};
use crate::harness::{Disk, Network, Operation, Process};

/// Starts a final save that takes ten seconds, and then fails.
fn begin_failing_save(net: &mut Network, port: u16) {
    net.process(port).disk.refuses = Some((Operation::Commit, ".rdb".into()));
    net.call_on_new_conn(port, "CONFIG SET rdb-key-save-delay 1000000");
    net.send_on_new_conn(port, "SHUTDOWN SAVE NOW");
    assert!(net.node(port).is_leaving());
}

/// Gives a master ten keys in the slot of `tag`.
fn fill(net: &mut Network, port: u16, tag: &str) {
    assert_eq!(net.call_on_new_conn(port, &format!("DEBUG POPULATE 10 {{{tag}}}")), "+OK\r\n");
}

#[test]
fn a_cluster_master_is_replaced_during_its_final_save() {
    let mut net = cluster(3, &[7000]);
    fill(&mut net, 7000, "bar");
    begin_failing_save(&mut net, 7000);
    net.pass(5_000);
    assert_eq!(net.info(7003, "role"), "master");
    assert!(net.node(7000).is_leaving());

    net.pass(10_000);
    assert_eq!(net.info(7000, "master_link_status"), "up", "{:#?}", net.log);
}

#[test]
fn a_cluster_master_does_not_vote_during_its_final_save() {
    let mut net = cluster(3, &[7000]);
    fill(&mut net, 7002, "foo");
    begin_failing_save(&mut net, 7002);
    net.kill(7000);
    assert_eq!(net.call_on_new_conn(7003, "CLUSTER FAILOVER FORCE"), "+OK\r\n");
    net.pass(5_000);
    assert_eq!(net.info(7003, "role"), "slave");

    net.pass(20_000);
    assert_eq!(net.info(7003, "role"), "master", "{:#?}", net.log);
}

#[test]
fn a_cluster_replica_is_silent_during_its_final_save() {
    let mut net = cluster(3, &[7000]);
    (0..10).for_each(|key| drop(net.call_on_new_conn(7000, &format!("SET {{bar}}{key} 1"))));
    begin_failing_save(&mut net, 7003);
    net.kill(7000);
    net.pass(5_000);
    assert!(line_of(&mut net, 7001, 7003).contains("slave,fail"));
}

#[test]
fn a_replica_applies_the_waiting_stream_after_a_failed_final_save() {
    let mut net = Network::default();
    net.start(7000, "");
    fill(&mut net, 7000, "any");
    net.start(7001, "replicaof 127.0.0.1 7000");
    net.pass(300);
    begin_failing_save(&mut net, 7001);
    let writer = net.send_on_new_conn(7000, "SET late 1\r\nWAIT 1 0");
    net.pass(5_000);
    assert_eq!(net.take(7000, writer), "+OK\r\n");

    net.pass(6_000);
    assert_eq!(net.take(7000, writer), ":1\r\n");
    assert_eq!(net.node(7000).sync_counts(), (1, 0, 0), "the link has stayed open");
}

#[test]
fn each_connection_is_read_only_once_during_the_final_save() {
    let (mut process, client) = Process::with_client("cluster-enabled yes");
    let replica = process.client();
    process.call(replica, "PSYNC ? -1");
    let peer = Peer { addr: "127.0.0.1:50000".into(), local_addr: "127.0.0.1:1".into(), loopback: true };
    let bus = process.node.accept_bus(process.now, peer);
    process.stop_disk();
    let operator = process.client();
    process.call(operator, "SHUTDOWN SAVE NOW");

    for conn in [client, replica, bus, operator] {
        process.node.receive(process.now, conn, b"R");
        assert!(!process.node.accepts_input(conn), "{conn:?}");
    }
}

#[test]
fn a_write_behind_the_end_of_a_cron_pause_is_saved() {
    let (mut process, client) = Process::with_client("save 3600 1\nenable-debug-command yes");
    process.call(client, "DEBUG PAUSE-CRON 1");
    process.node.terminate(process.now, "SIGTERM");
    assert_eq!(process.call(client, "DEBUG PAUSE-CRON 0\r\nSET a 1"), "+OK\r\n+OK\r\n");
    process.pass(100);
    assert_eq!(process.exit, Some(0));
    assert_eq!(Process::start(super::plain(), process.disk.after_crash()).node.keyspace().len(0), 1);
}

#[test]
fn the_aof_is_synced_before_the_final_save() {
    let (mut process, client) = Process::with_client("appendonly yes\nappendfsync no");
    process.call(client, "SET a 1\r\nCONFIG SET rdb-key-save-delay 1000000\r\nSET b 1");
    process.call(client, "SET c 1\r\nSHUTDOWN SAVE");
    assert_eq!(process.exit, None);
    assert_eq!(Process::start(append_only(), process.disk.after_crash()).node.keyspace().len(0), 3);
}

#[test]
fn the_aof_keeps_recording_after_a_failed_final_save() {
    let mut process = Process::start(append_only(), Disk::default());
    process.disk.refuses = Some((Operation::Create, "temp-".into()));
    assert!(process.call_on_new_conn("SHUTDOWN SAVE").starts_with("-ERR Errors trying to SHUTDOWN"));
    assert_eq!(process.call_on_new_conn("SET a 1"), "+OK\r\n");
    assert_eq!(Process::start(append_only(), process.disk.after_crash()).node.keyspace().len(0), 1);

    process.call_on_new_conn("SHUTDOWN NOSAVE");
    assert_eq!(process.exit, Some(0));
}
