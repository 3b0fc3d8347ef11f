//! Replicas whose data differ from their master's. Each test runs on our replica and on Redis.

use core_types::Frame;
use system::{Kind, Server, both, wait};

/// The log lines about failed commands, without their timestamps.
fn errors(replica: &Server) -> Vec<String> {
    replica.log().lines().filter_map(|line| Some(line.split_once("== CRITICAL == ")?.1.to_owned())).collect()
}

#[test]
fn a_writable_replica_skips_commands_that_fail_on_its_own_data() {
    for kind in both() {
        let master = Server::start(Kind::Ours, &[]);
        let mut replica =
            Server::start_replica(kind, &master, &["--replica-read-only", "no", "--appendonly", "yes"]);
        replica.ok("SET scratch text");
        let commands = ["SADD scratch a", "MULTI", "SET before 1", "SADD scratch b", "SET after 2", "EXEC"];
        master.client().run_all(commands.map(String::from));
        replica.wait_for_offset_of(&master);
        master.run("SADD scratch c");
        replica.wait_for_offset_of(&master);

        let line = "This replica is sending an error to its master: '-WRONGTYPE Operation against a key \
                    holding the wrong kind of value' after processing the command 'sadd'";
        wait::until("three errors in the log", || errors(&replica).len() == 3);
        let in_transaction = if kind == Kind::Redis { line.replace("sadd", "exec") } else { line.into() };
        assert_eq!(errors(&replica), [line, &in_transaction, line]);
        assert_eq!(replica.info("unexpected_error_replies"), "3", "{kind:?}");
        assert_eq!(replica.info("errorstat_WRONGTYPE"), "count=3", "{kind:?}");

        replica.wait_for_info("aof_rewrite_in_progress", "0");
        drop(master);
        replica.shut_down("NOSAVE");
        replica.restart();
        let values = ["scratch", "before", "after"].map(|key| replica.text(&format!("GET {key}")));
        assert_eq!(values, ["text", "1", "2"], "{kind:?}");
    }
}

#[test]
fn a_replica_with_its_own_memory_limit_skips_what_it_has_evicted_or_cannot_store() {
    for kind in both() {
        let master = Server::start(Kind::Ours, &[]);
        master.ok("SET evicted 1");
        let flags = ["--replica-ignore-maxmemory", "no", "--maxmemory-policy", "allkeys-random"];
        let replica = Server::start_replica(kind, &master, &flags);
        replica.configure("maxmemory", "1");
        replica.wait_for_info("evicted_keys", "1");
        let commands = ["SET alone 1", "MULTI", "SET a 1", "SET b 1", "EXEC"];
        master.client().run_all(commands.map(String::from));
        replica.wait_for_offset_of(&master);
        assert_eq!(replica.size(), 0, "{kind:?}");
        replica.wait_for_log("'-OOM command not allowed");

        replica.configure("maxmemory", "0");
        master.client().run_all(["RENAME evicted other", "SET after 1"].map(String::from));
        replica.wait_for_offset_of(&master);
        replica.wait_for_log("'-ERR no such key' after processing the command 'rename'");
        assert_eq!((replica.size(), master.info("sync_full")), (1, "1".into()), "{kind:?}");
    }
}

/// `DEBUG POPULATE` reaches neither the replica nor the append-only file.
#[test]
fn a_read_only_replica_and_a_restart_skip_a_command_whose_key_is_missing() {
    for kind in both() {
        let mut master = Server::start(kind, &["--appendonly", "yes", "--appendfsync", "always"]);
        let replica = Server::start_replica(kind, &master, &[]);
        master.client().run_all(["DEBUG POPULATE 1", "RENAME key:0 other", "SET after 1"].map(String::from));
        replica.wait_for_offset_of(&master);
        assert_eq!(replica.info("slave_priority"), "100", "{kind:?}");
        master.kill();
        master.restart();
        for server in [&master, &replica] {
            server.wait_for_info("unexpected_error_replies", "1");
            wait::until("the later write", || server.run("GET after") == Frame::Bulk("1".into()));
        }
    }
}

#[test]
fn a_node_skips_a_failing_command_in_its_aof_unless_it_must_panic() {
    let file = b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n*3\r\n$4\r\nSADD\r\n$1\r\nk\r\n$1\r\nm\r\n";
    for kind in both() {
        for behavior in ["ignore", "panic-on-replicas", "panic"] {
            let flags = ["--appendonly", "yes", "--propagation-error-behavior", behavior];
            let mut server = Server::start(kind, &flags);
            server.kill();
            std::fs::write(server.dir().join("appendonlydir/appendonly.aof.1.incr.aof"), file).unwrap();
            if behavior == "panic" {
                server.relaunch();
                assert!(!server.wait_for_exit().success(), "{kind:?}");
            } else {
                server.restart();
                server.wait_for_info("loading", "0");
                assert_eq!(server.run("GET k"), Frame::Bulk("v".into()), "{kind:?}");
                assert_eq!(server.info("unexpected_error_replies"), "1", "{kind:?}");
                server.wait_for_log("This server is sending an error to its AOF-loading-client: '-WRONGTYPE");
            }
        }
    }
}
