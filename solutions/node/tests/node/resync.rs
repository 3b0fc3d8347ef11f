//! Partial resynchronisation, promotion, `WAIT`, `min-replicas-to-write`, `FAILOVER` and shutdown.

use crate::harness::{Network, follow};
use crate::replication::synced_pair;

/// A master on 7000 and a synchronised replica on 7001, with one key.
fn two() -> Network {
    let mut net = synced_pair();
    net.run(7000, "SET k v");
    net
}

#[test]
fn a_broken_link_resyncs_partially() {
    let mut net = two();
    net.cut(7001, 7000);
    net.run(7000, "INCR n");
    net.join(7001, 7000);
    net.pass(2_000);
    assert_eq!(net.node(7000).sync_counts(), (1, 1, 0), "{:#?}", net.log);
    assert!(net.equal(7000, 7001));
    assert_eq!(net.node(7000).replication_offset(), net.node(7001).replication_offset());
}

#[test]
fn a_gap_beyond_the_backlog_needs_a_full_resync() {
    let mut net = two();
    net.run(7000, "CONFIG SET repl-backlog-size 16384");
    net.cut(7001, 7000);
    for _ in 0..5 {
        net.run(7000, &format!("SET big {}", "x".repeat(10_000)));
    }
    let (start, end) = net.node(7000).log_window().expect("a backlog");
    assert!(end.since(start) < 3 * 16384, "{start} to {end}");
    net.join(7001, 7000);
    net.pass(2_000);
    assert_eq!(net.node(7000).sync_counts(), (2, 0, 1), "{:#?}", net.log);
    assert!(net.equal(7000, 7001));
}

#[test]
fn other_nodes_resync_partially_from_a_promoted_replica() {
    let mut net = two();
    net.start(7002, follow(7000));
    net.pass(300);
    net.run(7000, "SET before 1");
    net.run(7001, "REPLICAOF NO ONE");
    net.run(7001, "SET after 2");
    net.run(7002, "REPLICAOF 127.0.0.1 7001");
    net.run(7000, "REPLICAOF 127.0.0.1 7001");
    net.pass(2_000);
    assert_eq!(net.node(7001).sync_counts(), (0, 2, 0), "{:#?}", net.log);
    for port in [7000, 7002] {
        assert!(net.equal(7001, port));
        assert_eq!(net.node(port).replication_id(), net.node(7001).replication_id());
    }
}

#[test]
fn a_new_replication_id_propagates_down_a_chain() {
    let mut net = two();
    net.start(7002, follow(7001));
    net.start(7003, follow(7000));
    net.pass(500);
    net.run(7000, "SET more 1");
    // Promote the sibling (7003), and make the middle node of the chain replicate from it.
    net.run(7003, "REPLICAOF NO ONE");
    net.run(7001, "REPLICAOF 127.0.0.1 7003");
    net.pass(2_000);
    net.run(7003, "SET under new");
    assert_eq!(net.node(7003).sync_counts(), (0, 1, 0), "{:#?}", net.log);
    assert_eq!(net.node(7001).sync_counts(), (1, 1, 0), "{:#?}", net.log);
    assert!(net.equal(7003, 7002));
    assert_eq!(net.node(7002).replication_id(), net.node(7003).replication_id());
}

#[test]
fn an_interrupted_transaction_is_sent_again_in_full() {
    let mut net = two();
    let before = net.node(7001).replication_offset();
    // The link breaks after the replica has received half of the transaction.
    net.cut_after(7000, 7001, 60);
    net.send(7000, "MULTI\r\nSET a 1\r\nSET b 2\r\nEXEC");
    assert_eq!(net.node(7001).replication_offset(), before);
    net.join(7001, 7000);
    net.pass(2_000);
    assert_eq!(net.node(7000).sync_counts(), (1, 1, 0), "{:#?}", net.log);
    assert!(net.equal(7000, 7001));
}

#[test]
fn wait_returns_on_enough_acks_or_on_timeout() {
    let mut net = two();
    let conn = net.send(7000, "SET a 1\r\nWAIT 1 1000");
    assert_eq!(net.take(7000, conn), "+OK\r\n:1\r\n");
    net.tell(7000, conn, "SET a 2\r\nWAIT 2 500\r\nPING");
    assert_eq!(net.take(7000, conn), "+OK\r\n");
    net.pass(600);
    assert_eq!(net.take(7000, conn), ":1\r\n+PONG\r\n");
    // `WAIT` does not block in a transaction. First let the replica acknowledge the previous `WAIT`'s
    // `GETACK`, which advanced the offset.
    net.pass(1_100);
    net.tell(7000, conn, "MULTI\r\nSET a 3\r\nWAIT 1 0\r\nEXEC");
    assert_eq!(net.take(7000, conn), "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n:1\r\n");
    assert!(net.run(7001, "WAIT 1 0").starts_with("-ERR WAIT cannot be used with replica instances."));
}

#[test]
fn a_blocked_wait_command_does_not_delay_other_wait_commands() {
    let mut net = two();
    net.hold(7001, 7000);
    let waits = ["WAIT 2 0", "WAIT 1 0", "WAIT 3 0", "WAIT 1 0"];
    let clients = waits.map(|wait| net.send(7000, &format!("SET a 1\r\n{wait}")));
    assert_eq!(clients.map(|client| net.take(7000, client)), ["+OK\r\n"; 4]);
    net.release(7001, 7000);
    net.pass(10);
    assert_eq!(clients.map(|client| net.take(7000, client)), ["", ":1\r\n", "", ":1\r\n"]);
    net.start(7002, follow(7000));
    net.pass(10_000);
    assert_eq!(clients.map(|client| net.take(7000, client)), [":2\r\n", "", "", ""]);
}

#[test]
fn min_replicas_to_write_refuses_writes_with_too_few_good_replicas() {
    let mut net = two();
    net.run(7000, "CONFIG SET min-slaves-to-write 1 min-replicas-max-lag 2");
    assert_eq!(net.info(7000, "min_slaves_good_slaves"), "1");
    assert_eq!(net.run(7000, "SET k w"), "+OK\r\n");
    net.cut(7001, 7000);
    assert_eq!(net.run(7000, "SET k x"), "-NOREPLICAS Not enough good replicas to write.\r\n");
    assert_eq!(net.run(7000, "GET k"), "$1\r\nw\r\n");
}

#[test]
fn the_failover_command_swaps_roles_without_losing_writes() {
    let mut net = two();
    let conn = net.process(7000).client();
    net.process(7000).tell(conn, "SET last word\r\nFAILOVER\r\nSET too late");
    assert_eq!(net.node(7000).failover_state(), "waiting-for-sync");
    net.pass(3_000);
    assert_eq!(net.node(7000).failover_state(), "no-failover", "{:#?}", net.log);
    assert!(net.take(7000, conn).ends_with("-READONLY You can't write against a read only replica.\r\n"));
    assert_eq!(net.run(7001, "GET last"), "$4\r\nword\r\n");
    assert_eq!(net.run(7001, "SET k w"), "+OK\r\n");
    assert!(net.equal(7000, 7001));
    assert_eq!(net.node(7001).sync_counts(), (0, 1, 0), "{:#?}", net.log);
}

#[test]
fn a_shutdown_that_waits_for_replicas_can_be_aborted() {
    let mut net = two();
    net.hold(7000, 7001);
    net.run(7000, "SET k w");
    let conn = net.send(7000, "SHUTDOWN NOSAVE");
    net.pass(3_000);
    assert!(!net.info(7000, "shutdown_in_milliseconds").is_empty());
    assert_eq!(net.run(7000, "SHUTDOWN ABORT"), "+OK\r\n");
    assert_eq!(net.take(7000, conn), "-ERR Errors trying to SHUTDOWN. Check logs.\r\n");
    net.tell(7000, conn, "SHUTDOWN NOSAVE");
    net.release(7000, 7001);
    net.pass(2_000);
    let exit = net.process(7000).exit;
    assert_eq!(exit, Some(0), "{:#?}", net.log);
    assert_eq!(net.run(7001, "GET k"), "$1\r\nw\r\n");
}

/// The log lines that report a halted link.
fn halts(net: &Network) -> Vec<&String> {
    net.log.iter().filter(|line| line.contains("cannot apply")).collect()
}

#[test]
fn an_unknown_command_halts_the_link_until_replicaof() {
    let mut net = two();
    let offset = net.node(7001).replication_offset();
    net.run(7000, "DEBUG REPLICATE PFADD visitors ann");
    net.run(7000, "SET k w");
    net.pass(5_000);
    assert_eq!(halts(&net).len(), 1, "{:#?}", net.log);
    assert!(halts(&net)[0].contains("'PFADD'") && halts(&net)[0].contains("REPLICAOF 127.0.0.1 7000"));
    assert_eq!(net.node(7001).replication_offset(), offset);
    assert_eq!(net.run(7001, "GET k"), "$1\r\nv\r\n");
    assert_eq!(net.info(7001, "master_link_status"), "down");
    assert_eq!(net.info(7001, "slave_priority"), "0");
    assert_eq!(net.info(7000, "connected_slaves"), "0");
    assert_eq!(net.run(7000, "WAIT 1 1"), "", "nobody has it");

    assert_eq!(net.run(7001, "REPLICAOF 127.0.0.1 7000"), "+OK\r\n");
    net.pass(300);
    assert_eq!(net.node(7000).sync_counts(), (2, 0, 0), "{:#?}", net.log);
    assert_eq!(net.info(7001, "slave_priority"), "100");
    assert!(net.equal(7000, 7001));
}

#[test]
fn a_transaction_with_an_unknown_command_is_not_applied_at_all() {
    let mut net = two();
    net.start(7002, follow(7001));
    net.pass(300);
    let offset = net.node(7001).replication_offset();
    for command in ["MULTI", "SET k half", "XADD log * a 1", "EXEC"] {
        net.run(7000, &format!("DEBUG REPLICATE {command}"));
    }
    net.pass(2_000);
    assert_eq!(halts(&net).len(), 1, "{:#?}", net.log);
    for port in [7001, 7002] {
        assert_eq!(net.run(port, "GET k"), "$1\r\nv\r\n");
        assert_eq!(net.node(port).replication_offset(), offset);
    }
}

#[test]
fn a_value_of_an_unsupported_type_halts_the_link() {
    let mut net = two();
    let offset = net.node(7001).replication_offset();
    // A `DUMP` payload: type, value, RDB version and checksum.
    let mut value = vec![15, 0, 10, 0];
    value.extend(keyspace::rdb::crc64(&value).to_le_bytes());
    let value: String = value.iter().map(|byte| format!("\\x{byte:02x}")).collect();
    net.run(7000, &format!("DEBUG REPLICATE RESTORE log 0 \"{value}\""));
    assert_eq!(halts(&net).len(), 1, "{:#?}", net.log);
    assert!(halts(&net)[0].contains("its value is a stream"), "{:#?}", net.log);
    assert_eq!(net.node(7001).replication_offset(), offset);
}

/// During atomic slot migration, Redis 8 sends `TRIMSLOTS` and functions. The functions are skipped.
#[test]
fn a_replica_accepts_trimslots_and_function_load_from_a_newer_master() {
    let mut net = two();
    for name in ["{06S}a", "{06S}b", "c"] {
        net.run(7000, &format!("SET {name} 1"));
    }
    let before = net.run(7001, "DBSIZE");
    assert_eq!(net.run(7001, "EXISTS {06S}a {06S}b c"), ":3\r\n");
    net.run(7000, "DEBUG REPLICATE TRIMSLOTS RANGES 2 0 10 16383 16383");
    assert_eq!(net.run(7001, "EXISTS {06S}a {06S}b c"), ":1\r\n", "of {before}");
    net.run(7000, "DEBUG REPLICATE FUNCTION LOAD code");
    net.run(7000, "SET after 1");
    assert_eq!(net.run(7001, "GET after"), "$1\r\n1\r\n", "{:#?}", net.log);
    assert_eq!(net.info(7001, "master_link_status"), "up");
    // A malformed `TRIMSLOTS` halts the link.
    net.run(7000, "DEBUG REPLICATE TRIMSLOTS RANGES 2 0 10");
    assert!(halts(&net)[0].contains("the command 'TRIMSLOTS'"), "{:#?}", net.log);
}

#[test]
fn a_write_to_a_missing_database_halts_the_link() {
    let mut net = Network::default();
    net.start(7000, |config| config.databases = 20);
    net.start(7001, follow(7000));
    net.pass(300);
    net.send(7000, "SELECT 17\r\nSET k v");
    net.pass(300);
    assert!(halts(&net)[0].contains("a write to database 17 ('databases' is 16 here)"), "{:#?}", net.log);
    // The full sync fails too, because the snapshot also contains database 17.
    net.run(7001, "REPLICAOF 127.0.0.1 7000");
    net.pass(5_000);
    assert_eq!(halts(&net).len(), 2, "{:#?}", net.log);
    assert!(halts(&net)[1].contains("the snapshot (database 17"), "{:#?}", net.log);
    assert_eq!(net.info(7001, "master_link_status"), "down");
}

/// Propagates these commands from 7000. Asserts that 7001 halts without applying any, and logs `reason`.
fn assert_halts(mut net: Network, commands: &[&str], reason: &str) {
    let (offset, data) = (net.node(7001).replication_offset(), net.node(7001).keyspace().clone());
    for command in commands {
        net.run(7000, &format!("DEBUG REPLICATE {command}"));
    }
    net.pass(2_000);
    assert!(matches!(halts(&net)[..], [line] if line.contains(reason)), "{commands:?}: {:#?}", net.log);
    assert_eq!(net.node(7001).replication_offset(), offset, "{commands:?}");
    assert!(*net.node(7001).keyspace() == data, "{commands:?}");
    assert_eq!(net.info(7001, "slave_priority"), "0");
    assert_eq!(net.info(7000, "connected_slaves"), "0");
}

/// Commands that fail on any data, each with the text that is logged.
const UNSUPPORTED: [(&str, &str); 13] = [
    ("SET k new IFGT old", "(SET k new IFGT old), which fails here with 'ERR syntax error'"),
    ("BITOP NAND k a b", "'BITOP'"),
    ("EXPIRE missing 10 FUTURE", "Unsupported option FUTURE"),
    ("INCR n 5", "an unsupported form of the command 'INCR'"),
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
    for (command, reason) in
        UNSUPPORTED.into_iter().chain([("LPUSH k x", "WRONGTYPE"), ("RENAME a b", "no such key")])
    {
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
            net.run(7000, &format!("RPUSH large{}", " x".repeat(200)));
            assert_halts(net, &["MULTI", first, command, "EXEC"], reason);
        }
    }
    // These commands depend on existing keys, but the dry run must not reject them.
    let mut net = two();
    net.run(7000, &format!("RPUSH large{}", " x".repeat(200)));
    net.send(
        7000,
        "MULTI\r\nLSET large 150 y\r\nRENAME large a\r\nRENAMENX a b\r\nSET a 1\r\nLPUSH c 1\r\nEXEC",
    );
    net.pass(100);
    assert!(net.equal(7000, 7001), "{:#?}", net.log);
}

#[test]
fn a_rolled_back_transaction_publishes_nothing() {
    let mut net = two();
    net.run(7001, "CONFIG SET notify-keyspace-events AKE");
    let subscriber = net.send(7001, "PSUBSCRIBE *");
    net.take(7001, subscriber);
    for command in ["MULTI", "PUBLISH news half", "SET k half", "LPUSH k x", "EXEC"] {
        net.run(7000, &format!("DEBUG REPLICATE {command}"));
    }
    assert_eq!(net.take(7001, subscriber), "");
    assert!(net.info(7001, "cmdstat_lpush").ends_with("failed_calls=1"));
}

#[test]
fn newer_forms_of_supported_commands_are_applied() {
    let mut net = two();
    for (command, question, answer) in [
        ("HSETEX h KEEPTTL FIELDS 1 f 1.5", "HGET h f", "$3\r\n1.5\r\n"),
        ("SET k w IFDEQ 0123456789abcdef PXAT 99999999999999", "PEXPIRETIME k", ":99999999999999\r\n"),
        ("SET {06S}a 1 IFNE 0", "GET {06S}a", "$1\r\n1\r\n"),
        ("CLUSTER SETSLOT 0 STABLE", "EXISTS {06S}a", ":1\r\n"),
        ("CLUSTER FLUSHSLOT 0 ASYNC", "EXISTS {06S}a k", ":1\r\n"),
    ] {
        net.run(7000, &format!("DEBUG REPLICATE {command}"));
        assert_eq!(net.run(7001, question), answer, "{command}: {:#?}", net.log);
    }
    // Clients may not use these forms, because a Redis 7.0 replica could not apply them.
    for command in ["SET k x IFEQ v", "BITOP DIFF d k k", "ZUNIONSTORE z 1 y AGGREGATE COUNT"] {
        assert_eq!(net.run(7000, command), "-ERR syntax error\r\n", "{command}");
    }
}

#[test]
fn sub_replicas_stay_connected_when_a_replica_switches_masters() {
    let mut net = two();
    net.start(7002, follow(7001));
    net.start(7003, follow(7000));
    net.pass(300);
    net.run(7001, "REPLICAOF 127.0.0.1 7003");
    net.pass(300);
    assert_eq!(net.node(7001).sync_counts(), (1, 0, 0), "{:#?}", net.log);
    net.run(7000, "SET k w");
    assert_eq!(net.run(7002, "GET k"), "$1\r\nw\r\n");
}

#[test]
fn client_pause_on_a_replica_delays_applying_the_stream() {
    let mut net = two();
    let offset = net.node(7001).replication_offset();
    net.run(7001, "CLIENT PAUSE 100000 WRITE");
    net.run(7000, "SET k w");
    net.run(7000, "SET k x");
    assert_eq!(net.run(7001, "GET k"), "$1\r\nv\r\n");
    assert_eq!(net.node(7001).replication_offset(), offset);
    let read = net.info(7001, "slave_read_repl_offset");
    assert_eq!(read, net.info(7000, "master_repl_offset"));
    net.run(7001, "CLIENT UNPAUSE");
    assert_eq!(net.run(7001, "GET k"), "$1\r\nx\r\n");
    assert_eq!(net.node(7001).replication_offset(), net.node(7000).replication_offset());
}
