//! Replication between nodes on an in-memory network.

use core_types::Millis;

use crate::harness::{Network, follow};

/// A master on 7000 and its replica on 7001.
pub(crate) fn synced_pair() -> Network {
    let mut net = Network::default();
    net.start(7000, |_| {});
    net.start(7001, follow(7000));
    net.pass(300);
    net
}

#[test]
fn a_replica_gets_existing_data_and_later_writes() {
    for diskless in [false, true] {
        let mut net = Network::default();
        net.start(7000, |config| config.repl_diskless_sync = diskless);
        net.run(7000, "SET before 1");
        net.start(7001, follow(7000));
        net.pass(300);
        net.run(7000, "SET after 2");
        net.run(7000, "INCR counter");
        assert_eq!(net.run(7001, "GET before"), "$1\r\n1\r\n", "{:#?}", net.log);
        assert_eq!(net.run(7001, "GET after"), "$1\r\n2\r\n");
        assert_eq!(net.node(7000).replication_offset(), net.node(7001).replication_offset());
        assert_eq!(net.node(7000).replication_id(), net.node(7001).replication_id());
        assert!(net.equal(7000, 7001));
        net.pass(2_000);
        assert!(net.run(7000, "INFO replication").contains("slave0:ip=127.0.0.1,port=7001,state=online"));
    }
}

#[test]
fn databases_and_expiry_times_are_replicated() {
    let mut net = synced_pair();
    net.send(7000, "SELECT 3\r\nSET k v EX 1\r\nSELECT 0\r\nSET k w");
    assert!(net.equal(7000, 7001));
    net.pass(1_500);
    assert!(net.equal(7000, 7001), "the master's DEL has reached the replica");
    assert_eq!(net.node(7001).keyspace().len(3), 0);
}

#[test]
fn a_read_only_replica_keeps_its_data_when_promoted() {
    let mut net = Network::default();
    net.start(7000, |_| {});
    net.run(7000, "SET k v");
    net.start(7001, follow(7000));
    net.pass(300);
    assert_eq!(net.run(7001, "SET k w"), "-READONLY You can't write against a read only replica.\r\n");
    assert_eq!(net.run(7001, "REPLICAOF NO ONE"), "+OK\r\n");
    assert_eq!(net.run(7001, "SET more x"), "+OK\r\n");
    assert_eq!(net.run(7001, "GET k"), "$1\r\nv\r\n");
    assert!(net.run(7001, "ROLE").starts_with("*3\r\n$6\r\nmaster\r\n"));
}

#[test]
fn a_replica_relays_the_stream_unchanged_to_its_sub_replica() {
    let mut net = synced_pair();
    let conn = net.send(7000, "SELECT 5\r\nSET five 5");
    net.start(7002, follow(7001));
    net.pass(300);
    // This write has no `SELECT`, so the sub-replica must learn database 5 from its snapshot.
    net.tell(7000, conn, "SET more 6");
    assert!(net.equal(7000, 7002), "{:#?}", net.log);
    assert_eq!(net.node(7002).keyspace().len(5), 2);
    assert_eq!(net.node(7000).replication_offset(), net.node(7002).replication_offset());
}

#[test]
fn a_replica_retries_until_masterauth_is_correct() {
    let mut net = Network::default();
    net.start(7000, |config| config.requirepass = Some("secret".into()));
    net.start(7001, |config| {
        follow(7000)(config);
        config.masterauth = Some("guess".into());
    });
    net.pass(3_000);
    assert!(net.log.iter().any(|line| line.contains("Unable to AUTH to MASTER")), "{:#?}", net.log);
    net.run(7001, "CONFIG SET masterauth secret");
    net.pass(3_000);
    assert!(net.run(7001, "INFO replication").contains("master_link_status:up"));
}

/// A master with 20 keys, whose snapshots take 10 ms per key.
fn slow_master() -> Network {
    let mut net = Network::default();
    net.start(7000, |_| {});
    for key in 0..20 {
        net.run(7000, &format!("SET {key} v"));
    }
    net.run(7000, "CONFIG SET rdb-key-save-delay 10000 repl-diskless-sync-delay 0");
    net
}

fn loading(net: &mut Network) -> [String; 2] {
    ["loading", "async_loading"].map(|field| net.info(7001, field))
}

#[test]
fn a_replica_serves_its_old_data_while_loading_a_snapshot() {
    for how in ["disabled", "swapdb"] {
        let mut net = slow_master();
        net.start(7001, |_| {});
        net.run(7001, "SET mine v");
        net.run(7001, &format!("CONFIG SET repl-diskless-load {how}"));
        net.run(7001, "REPLICAOF 127.0.0.1 7000");
        net.pass(500);
        assert_eq!(loading(&mut net), ["1", "0"], "{how}: {:#?}", net.log);
        assert_eq!(net.run(7001, "GET mine"), "$1\r\nv\r\n");
        net.cut(7000, 7001);
        assert_eq!(loading(&mut net), ["0", "0"]);
        assert_eq!(net.run(7001, "GET mine"), "$1\r\nv\r\n", "a torn transfer costs nothing");
        net.join(7000, 7001);
        net.pass(10_000);
        assert_eq!(loading(&mut net), ["0", "0"]);
        assert!(net.equal(7000, 7001));
    }
}

#[test]
fn async_loading_serves_reads_and_refuses_role_changes() {
    let mut net = slow_master();
    net.start(7001, follow(7000));
    net.pass(10_000);
    net.run(7001, "CONFIG SET repl-diskless-load swapdb");
    net.cut(7000, 7001);
    net.run(7000, "CONFIG SET repl-backlog-size 16384");
    for _ in 0..5 {
        net.run(7000, &format!("SET long {}", "x".repeat(16_384)));
    }
    net.join(7000, 7001);
    net.pass(1_200);
    assert_eq!(loading(&mut net), ["0", "1"], "{:#?}", net.log);
    assert_eq!(net.run(7001, "GET 1"), "$1\r\nv\r\n");
    for refused in ["REPLICAOF NO ONE", "CONFIG SET appendonly no", "BGSAVE"] {
        let reply = net.run(7001, refused);
        assert_eq!(reply, "-LOADING Redis is loading the dataset in memory\r\n", "{refused}");
    }
    net.pass(10_000);
    assert!(net.equal(7000, 7001));
    assert_eq!(net.run(7001, "REPLICAOF NO ONE"), "+OK\r\n");
}

#[test]
fn overwriting_keys_does_not_end_a_slow_snapshot_early() {
    let mut net = slow_master();
    net.run(7000, "CONFIG SET rdb-key-save-delay 1000000");
    net.start(7001, follow(7000));
    net.pass(300);
    for key in 0..20 {
        net.run(7000, &format!("SET {key} w"));
    }
    net.pass(19_000);
    assert_eq!(net.info(7000, "rdb_bgsave_in_progress"), "1", "{:#?}", net.log);
    net.pass(3_000);
    assert_eq!(net.info(7000, "rdb_bgsave_in_progress"), "0");
    assert!(net.equal(7000, 7001));
}

#[test]
fn a_stalled_full_sync_does_not_disconnect_other_replicas() {
    let mut net = Network::default();
    net.start(7000, |config| {
        config.repl_diskless_sync_max_replicas = 2;
        config.repl_diskless_sync_delay = Millis::from_secs(60);
        config.repl_timeout = Millis::from_secs(5);
    });
    // Each value is larger than the snapshot buffer of a connection.
    net.run(7000, "DEBUG POPULATE 2 key 1100000");
    net.start(7001, follow(7000));
    net.hold(7000, 7001);
    net.start(7002, follow(7000));
    net.pass(20_000);
    let dropped: Vec<&String> =
        net.log.iter().filter(|line| line.contains("Disconnecting timedout")).collect();
    assert_eq!(
        dropped,
        ["7000: Disconnecting timedout replica (full sync): 127.0.0.1:7001"],
        "{:#?}",
        net.log
    );
    assert!(net.equal(7000, 7002));
}

#[test]
fn shutdown_does_not_wait_for_replicas_if_the_stream_is_empty() {
    let mut net = slow_master();
    net.start(7001, follow(7000));
    net.pass(100);
    net.run(7000, "SHUTDOWN NOSAVE");
    let exit = net.process(7000).exit;
    assert_eq!(exit, Some(0), "{:#?}", net.log);
}

#[test]
fn a_master_disconnects_a_replica_that_sends_get() {
    let mut net = Network::default();
    net.start(7000, |_| {});
    net.send(7000, "PSYNC ? -1\r\nGET k");
    let error = "ERR Replica can't interact with the keyspace";
    let wanted = [
        "7000: Replica generated a reply to command 'get', disconnecting it: ".to_string(),
        format!(
            "7000: == CRITICAL == This master is sending an error to its replica: '{error}' after processing the command 'get'"
        ),
    ];
    for wanted in wanted {
        assert!(net.log.iter().any(|line| line.starts_with(&wanted)), "{wanted}: {:#?}", net.log);
    }
}

#[test]
fn renamed_commands_reach_a_replica_under_either_name() {
    let mut net = Network::default();
    let names = "rename-command SET write\nrename-command DEL \"\"\nrename-command FLUSHALL wipe";
    let commands = node::config::Config::from_text(names).expect("three lines").commands;
    net.start(7000, |config| config.commands = commands.clone());
    net.start(7001, |config| {
        follow(7000)(config);
        config.commands = commands.clone();
    });
    net.pass(300);
    assert_eq!(net.run(7000, "WRITE typed 1"), "+OK\r\n");
    // The master propagates `SET … PXAT`, and `DEL` when the key expires.
    assert_eq!(net.run(7000, "WRITE rewritten 1 PX 500"), "+OK\r\n");
    assert!(net.run(7001, "GET rewritten").ends_with("1\r\n"), "{:#?}", net.log);
    net.pass(1_000);
    assert_eq!(net.run(7001, "DBSIZE"), ":1\r\n");
    assert_eq!(net.run(7000, "wipe"), "+OK\r\n");
    assert_eq!(net.run(7001, "DBSIZE"), ":0\r\n");
    assert!(net.run(7001, "DEL typed").starts_with("-ERR unknown command"));
}

#[test]
fn a_replica_that_is_behind_refuses_psync_failover() {
    let mut replica = crate::harness::Process::with("replicaof 127.0.0.1 7001");
    let info = replica.run("INFO replication");
    let id = &info.split_once("master_replid:").expect("a replication ID").1[..40];
    let reply = replica.run(&format!("PSYNC {id} 500 FAILOVER"));
    assert!(reply.starts_with("-ERR PSYNC FAILOVER refused"), "{reply}");
    assert!(replica.run("ROLE").contains("slave"));
}
