//! Resynchronisation, `FAILOVER`, and links that halt. `transcripts/resync.txt` has more.

use std::assert_matches;

use crate::harness::Network;

/// A master on 7000 and a synchronised replica on 7001, with one key.
fn two() -> Network {
    let mut net = Network::default();
    net.start(7000, "");
    net.start(7001, "replicaof 127.0.0.1 7000");
    net.pass(300);
    net.call_on_new_conn(7000, "SET k v");
    net
}

#[test]
fn a_gap_beyond_the_backlog_needs_a_full_resync() {
    let mut net = two();
    net.call_on_new_conn(7000, "CONFIG SET repl-backlog-size 16384");
    net.cut(7001, 7000);
    for _ in 0..5 {
        net.call_on_new_conn(7000, &format!("SET big {}", "x".repeat(10_000)));
    }
    let (start, end) = net.node(7000).log_window().expect("a backlog");
    assert!(end.since(start) < 3 * 16384, "{start} to {end}");
    net.join(7001, 7000);
    net.pass(2_000);
    assert_eq!(net.node(7000).sync_counts(), (2, 0, 1), "{:#?}", net.log);
    assert!(net.equal(7000, 7001));
}

#[test]
fn the_failover_command_swaps_roles_without_losing_writes() {
    let mut net = two();
    let conn = net.process(7000).client();
    net.process(7000).send(conn, "SET last word\r\nFAILOVER\r\nSET too late");
    assert_eq!(net.node(7000).failover_state(), "waiting-for-sync");
    net.pass(3_000);
    assert_eq!(net.node(7000).failover_state(), "no-failover", "{:#?}", net.log);
    assert!(net.take(7000, conn).ends_with("-READONLY You can't write against a read only replica.\r\n"));
    assert_eq!(net.call_on_new_conn(7001, "GET last"), "$4\r\nword\r\n");
    assert_eq!(net.call_on_new_conn(7001, "SET k w"), "+OK\r\n");
    assert!(net.equal(7000, 7001));
    assert_eq!(net.node(7001).sync_counts(), (0, 1, 0), "{:#?}", net.log);
}

#[test]
fn a_value_of_an_unsupported_type_halts_the_link() {
    // A `DUMP` payload: type, value, RDB version and checksum.
    let mut value = vec![15, 0, 10, 0];
    value.extend(keyspace::rdb::crc64(&value).to_le_bytes());
    let value: String = value.iter().map(|byte| format!("\\x{byte:02x}")).collect();
    assert_halts(two(), &[&format!("RESTORE log 0 \"{value}\"")], "its value is a stream");
}

/// Propagates these commands from 7000. Asserts that 7001 halts without applying any, and logs `reason`.
fn assert_halts(mut net: Network, commands: &[&str], reason: &str) {
    let (offset, data) = (net.node(7001).replication_offset(), net.node(7001).keyspace().clone());
    for command in commands {
        net.call_on_new_conn(7000, &format!("DEBUG REPLICATE {command}"));
    }
    net.pass(2_000);
    let halts: Vec<&String> = net.log.iter().filter(|line| line.contains("cannot apply")).collect();
    assert_matches!(halts[..], [line] if line.contains(reason), "{commands:?}: {:#?}", net.log);
    assert_eq!(net.node(7001).replication_offset(), offset, "{commands:?}");
    assert!(*net.node(7001).keyspace() == data, "{commands:?}");
    assert_eq!(net.info(7001, "slave_priority"), "0");
    assert_eq!(net.info(7000, "connected_slaves"), "0");
}

/// Commands that fail on any data, each with the text that is logged.
const UNSUPPORTED: [(&str, &str); 14] = [
    ("SET k new IFGT old", "(SET k new IFGT old), which fails here with 'ERR syntax error'"),
    ("BITOP NAND k a b", "'BITOP'"),
    ("EXPIRE missing 10 FUTURE", "Unsupported option FUTURE"),
    ("INCR n 5", "an unsupported form of the command 'INCR'"),
    ("MOVE k 1 KEEP", "an unsupported form of the command 'MOVE'"),
    ("HSETEX h PXAT 99999999999999 FIELDS 1 f v", "'HSETEX'"),
    ("HSETEX h KEEPTTL FIELDS 2 f v", "'HSETEX'"),
    ("CLUSTER FLUSHEVERYTHING", "'CLUSTER'"),
    ("CLUSTER SYNCSLOTS DROP", "'CLUSTER'"),
    ("FUNCTION CALL f", "'FUNCTION'"),
    ("DEBUG POPULATE 10", "'DEBUG'"),
    ("PUBLISH channel", "'PUBLISH'"),
    ("SELECT other", "'SELECT'"),
    ("SWAPDB 0 99", "DB index is out of range"),
];

#[test]
fn a_command_that_cannot_be_applied_halts_the_replica() {
    let failing = [("LPUSH k x", "WRONGTYPE"), ("RENAME a b", "no such key")].map(|case| (case, "panic"));
    for ((command, reason), behavior) in UNSUPPORTED.map(|case| (case, "ignore")).into_iter().chain(failing) {
        let two = || {
            let mut net = two();
            net.call_on_new_conn(7001, &format!("CONFIG SET propagation-error-behavior {behavior}"));
            net
        };
        assert_halts(two(), &[command], reason);
        let before =
            ["MULTI", "SET new 1", "PEXPIREAT k 99999999999999", "REPLCONF GETACK *", "APPEND k half"];
        assert_halts(two(), &[&before[..], &[command, "EXEC"]].concat(), reason);
    }
}

#[test]
fn an_irreversible_transaction_is_checked_by_a_dry_run() {
    for (command, reason) in UNSUPPORTED {
        for first in ["RPOP large", "FLUSHALL"] {
            let mut net = two();
            net.call_on_new_conn(7000, &format!("RPUSH large{}", " x".repeat(200)));
            assert_halts(net, &["MULTI", first, command, "EXEC"], reason);
        }
    }
    // These commands depend on existing keys, but the dry run must not reject them.
    let mut net = two();
    net.call_on_new_conn(7000, &format!("RPUSH large{}", " x".repeat(200)));
    net.send_on_new_conn(
        7000,
        "MULTI\r\nLSET large 150 y\r\nRENAME large a\r\nRENAMENX a b\r\nSET a 1\r\nLPUSH c 1\r\nEXEC",
    );
    net.pass(100);
    assert!(net.equal(7000, 7001), "{:#?}", net.log);
}

#[test]
fn sub_replicas_stay_connected_when_a_replica_switches_masters() {
    let mut net = two();
    net.start(7002, "replicaof 127.0.0.1 7001");
    net.start(7003, "replicaof 127.0.0.1 7000");
    net.pass(300);
    net.call_on_new_conn(7001, "REPLICAOF 127.0.0.1 7003");
    net.pass(300);
    assert_eq!(net.node(7001).sync_counts(), (1, 0, 0), "{:#?}", net.log);
    net.call_on_new_conn(7000, "SET k w");
    assert_eq!(net.call_on_new_conn(7002, "GET k"), "$1\r\nw\r\n");
}

#[test]
fn no_write_is_acknowledged_during_the_final_save() {
    let mut net = two();
    net.process(7001).stop_disk();
    net.send_on_new_conn(7001, "SHUTDOWN SAVE");
    let client = net.send_on_new_conn(7000, "SET unsaved 1\r\nWAIT 1 500");
    net.pass(1_000);
    assert_eq!(net.take(7000, client), "+OK\r\n:0\r\n");
    assert!(net.node(7001).is_leaving());
}
