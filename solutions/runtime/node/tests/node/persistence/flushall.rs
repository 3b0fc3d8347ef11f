//! With save points, nobody learns of a `FLUSHALL` before the empty data set is saved.

use keyspace::{Keyspace, rdb};

use crate::harness::{Network, Operation};

const MASTER: u16 = 7000;
const REPLICA: u16 = 7001;
const SUB_REPLICA: u16 = 7002;

const PIPELINE: &str = "FLUSHALL\r\nSET later 1";
const TRANSACTION: &str = "MULTI\r\nSET earlier 1\r\nFLUSHALL\r\nSET later 1\r\nEXEC";
const TWICE: &str = "MULTI\r\nFLUSHALL\r\nSET between 1\r\nFLUSHALL\r\nSET later 1\r\nEXEC";

/// A master, its replica and that one's replica, each with a key in its RDB file.
fn chain() -> Network {
    let mut net = Network::default();
    net.deliver_whole_writes();
    net.start(MASTER, "save 3600 1");
    net.call_on_new_conn(MASTER, "SET old 1\r\nSAVE");
    for port in [REPLICA, SUB_REPLICA] {
        net.start(port, &format!("save 3600 1\nreplicaof 127.0.0.1 {}", port - 1));
        net.pass(2_000);
        assert_eq!(saved(&mut net, port).0.len(0), 1, "{:#?}", net.log);
    }
    net
}

/// What the node would load after a power failure.
fn saved(net: &mut Network, port: u16) -> (Keyspace, rdb::Aux) {
    let disk = net.process(port).disk.after_crash();
    let mut loader = rdb::Loader::new(16, 1, rdb::Options::default());
    loader.feed(&disk.files["dump.rdb"]).expect("a valid file");
    loader.finish().expect("a complete file")
}

fn resume_disk(net: &mut Network, port: u16) {
    net.process(port).resume_disk();
    net.flush_connections(port);
}

#[test]
fn a_replica_neither_confirms_nor_relays_flushall_before_it_has_saved() {
    for commands in [PIPELINE, TRANSACTION, TWICE] {
        let mut net = chain();
        net.process(REPLICA).stop_disk();
        net.hold(MASTER, REPLICA);
        let client = net.send_on_new_conn(MASTER, &format!("{commands}\r\nWAIT 1 0"));
        net.take(MASTER, client);
        net.release(MASTER, REPLICA);
        net.pass(2_000);
        assert_eq!(net.take(MASTER, client), "", "{commands}");
        assert_eq!(net.call_on_new_conn(SUB_REPLICA, "EXISTS old"), ":1\r\n", "{commands}");

        resume_disk(&mut net, REPLICA);
        assert_eq!(net.take(MASTER, client), ":1\r\n", "{commands}");
        assert!(net.equal(MASTER, REPLICA) && net.equal(MASTER, SUB_REPLICA), "{commands}");
    }
}

#[test]
fn a_master_shows_flushall_to_nobody_before_it_has_saved() {
    for commands in [PIPELINE, TRANSACTION] {
        let mut net = chain();
        let monitor = net.send_on_new_conn(MASTER, "MONITOR");
        net.process(MASTER).stop_disk();
        let client = net.send_on_new_conn(MASTER, commands);
        net.pass(2_000);
        assert_eq!(net.take(MASTER, client), "", "{commands}");
        assert!(!net.take(MASTER, monitor).contains("FLUSHALL"), "{commands}");
        assert_eq!(net.call_on_new_conn(REPLICA, "EXISTS old"), ":1\r\n", "{commands}");

        resume_disk(&mut net, MASTER);
        assert!(net.take(MASTER, client).ends_with("+OK\r\n+OK\r\n"), "{commands}");
        assert!(net.take(MASTER, monitor).contains("FLUSHALL"), "{commands}");
        assert!(net.equal(MASTER, REPLICA), "{commands}");
    }
}

#[test]
fn the_file_holds_no_later_write() {
    for commands in [PIPELINE, TRANSACTION, TWICE] {
        let mut net = chain();
        net.hold(MASTER, REPLICA);
        net.call_on_new_conn(MASTER, commands);
        net.release(MASTER, REPLICA);
        for port in [MASTER, REPLICA, SUB_REPLICA] {
            assert_eq!(saved(&mut net, port).0.len(0), 0, "{port}: {commands}");
            assert_eq!(net.info(port, "rdb_changes_since_last_save"), "1", "{port}: {commands}");
        }
    }
}

/// The file's offset must match its data. Otherwise the replica would continue, and keep its keys.
#[test]
fn a_replica_that_missed_flushall_follows_its_restarted_master() {
    for commands in ["FLUSHALL", TRANSACTION] {
        let mut net = chain();
        net.cut(MASTER, REPLICA);
        net.call_on_new_conn(MASTER, commands);
        net.kill(MASTER);
        net.start(MASTER, "");
        net.join(MASTER, REPLICA);
        net.pass(3_000);
        assert_eq!(net.call_on_new_conn(REPLICA, "DBSIZE"), ":0\r\n", "{commands}");
    }
}

#[test]
fn a_failed_save_does_not_stop_the_stream() {
    let mut net = chain();
    net.process(REPLICA).disk.refuses = Some((Operation::Append, "temp-".into()));
    let replies = net.call_on_new_conn(MASTER, &format!("{PIPELINE}\r\nWAIT 1 0"));
    assert_eq!(replies, "+OK\r\n+OK\r\n:1\r\n");
    assert!(net.equal(MASTER, SUB_REPLICA));
}

/// The writes wait for the snapshot's file, and the promotion applies them.
#[test]
fn a_promotion_keeps_the_received_writes_behind_flushall() {
    let mut net = Network::default();
    net.start(MASTER, "repl-diskless-sync no");
    net.start(REPLICA, "save 3600 1");
    net.call_on_new_conn(MASTER, "SET old 1");
    net.process(REPLICA).stop_disk();
    net.call_on_new_conn(REPLICA, "REPLICAOF 127.0.0.1 7000");
    net.pass(1_000);
    net.call_on_new_conn(MASTER, PIPELINE);

    let operator = net.send_on_new_conn(REPLICA, "REPLICAOF NO ONE\r\nKEYS *");
    assert_eq!(net.take(REPLICA, operator), "");
    resume_disk(&mut net, REPLICA);
    assert_eq!(net.take(REPLICA, operator), "+OK\r\n*1\r\n$5\r\nlater\r\n");
    assert_eq!(saved(&mut net, REPLICA).0.len(0), 0);
}
