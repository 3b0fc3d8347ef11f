//! RDB files: when they are saved, their consistency under load, and the replies during loading. Each case is
//! tested on both kinds of server.

use std::assert_matches;
use std::sync::atomic::{AtomicBool, Ordering};

use core_types::Frame;
use system::reply::error;
use system::timeout::stop_on_drop;
use system::{Client, Server, ask, both, wait};

#[test]
fn a_save_point_needs_enough_changes_and_enough_seconds() {
    for kind in both() {
        let mut server = Server::start(kind, &["--save", "1", "3"]);
        let mut client = server.client();
        client.ok("MSET a 1 b 2");
        wait::until("time passes, two changes are not enough", || {
            client.run("GET a");
            client.number("uptime_in_seconds") >= 3
        });
        assert_eq!(client.info("rdb_changes_since_last_save"), "2", "{kind:?}");
        assert!(!server.dir().join("dump.rdb").exists(), "{kind:?}");
        client.run("INCR c");
        server.wait_for_log("3 changes in 1 seconds. Saving...");
        wait::until("the end of the save", || {
            client.info("rdb_changes_since_last_save") == "0" && client.info("rdb_bgsave_in_progress") == "0"
        });
        assert_eq!(client.info("rdb_last_bgsave_status"), "ok", "{kind:?}");
        // A write after the save is lost by a restart.
        client.run("SET d 4");
        server.restart();
        assert_eq!(server.run("DBSIZE"), Frame::Integer(3), "{kind:?}");
        assert_eq!(server.run("EXISTS d"), Frame::Integer(0), "{kind:?}");
    }
}

/// Key pairs per writer. There are many, so that the snapshot takes a while.
const PAIRS: u64 = 500;

/// Increments both keys of each pair in a transaction, until `stop` is set.
fn write_pairs(port: u16, writer: u64, stop: &AtomicBool) {
    let mut client = Client::connect(port).expect("a connection");
    for number in (0..PAIRS).cycle() {
        if stop.load(Ordering::Relaxed) {
            return;
        }
        let [a, b] = ["a", "b"].map(|half| format!("INCR {half}:{writer}:{number}"));
        client.run_all(["MULTI".into(), a, b, "EXEC".into()]);
    }
}

#[test]
fn a_flush_counts_only_the_keys_that_it_deletes_and_is_always_propagated() {
    for kind in both() {
        let server = Server::start(kind, &["--save", "", "--appendonly", "yes", "--appendfsync", "always"]);
        let mut client = server.client();
        client.ok("MSET a 1 b 2");
        for command in ["FLUSHDB", "FLUSHDB", "FLUSHALL"] {
            let size = client.number("aof_current_size");
            client.ok(command);
            assert_eq!(client.number("rdb_changes_since_last_save"), 4, "{kind:?} {command}");
            assert!(client.number("aof_current_size") > size, "{kind:?} {command}");
        }
    }
}

#[test]
fn a_snapshot_taken_during_writes_is_consistent() {
    for kind in both() {
        let server = Server::start(kind, &[]);
        server.run("DEBUG POPULATE 30000 filler 100");
        let stop = AtomicBool::new(false);
        std::thread::scope(|scope| {
            let _stop = stop_on_drop(&stop);
            for writer in 0..3 {
                let (port, stop) = (server.port(), &stop);
                scope.spawn(move || write_pairs(port, writer, stop));
            }
            wait::until("the writers have been everywhere", || {
                server.run("DBSIZE") == Frame::Integer(30_000 + 6 * PAIRS as i64)
            });
            let mut client = server.client();
            for _ in 0..2 {
                assert_eq!(client.run("BGSAVE"), Frame::Simple("Background saving started".into()));
                wait::until("the end of the save", || client.info("rdb_bgsave_in_progress") == "0");
                assert_eq!(client.info("rdb_last_bgsave_status"), "ok", "{kind:?}");
            }
        });
        let file = std::fs::read(server.dir().join("dump.rdb")).expect("the file");
        for other in both() {
            let mut reader = Server::start(other, &[]);
            reader.restart_with_file("dump.rdb", &file);
            assert_eq!(reader.size(), 30_000 + 6 * PAIRS as i64, "{kind:?} to {other:?}");
            let mut client = reader.client();
            for writer in 0..3 {
                let commands =
                    (0..PAIRS).map(|number| format!("MGET a:{writer}:{number} b:{writer}:{number}"));
                for (number, reply) in client.run_all(commands).into_iter().enumerate() {
                    let Frame::Array(pair) = reply else { panic!("two values") };
                    assert_matches!(pair[0], Frame::Bulk(_));
                    assert_eq!(pair[0], pair[1], "{kind:?}: the two halves of transaction {number}");
                }
            }
        }
    }
}

#[test]
fn clients_get_a_loading_error_during_loading() {
    for kind in both() {
        // Loading would take a minute, until the test removes the delay.
        let slow = ["--key-load-delay", "6000", "--loading-process-events-interval-bytes", "1024"];
        let mut server = Server::start(kind, &slow);
        server.ok("DEBUG POPULATE 10000 key 100");
        server.ok("SAVE");
        server.relaunch();
        let refused = wait::find("an answer", || ask(server.port(), "GET key:0"));
        assert_eq!(refused, error("LOADING Redis is loading the dataset in memory"), "{kind:?}");
        // `INFO` and `CONFIG` work during loading.
        assert_eq!(server.info("loading"), "1", "{kind:?}");
        server.configure("key-load-delay", "0");
        server.wait_for_info("loading", "0");
        assert_eq!(server.size(), 10_000, "{kind:?}");
    }
}

#[test]
fn debug_reload_uses_the_rdb_file() {
    for kind in both() {
        let server = Server::start(kind, &[]);
        let mut client = server.client();
        client.ok("MSET a 1 b 2");
        client.run("RPUSH list x y z");
        client.run("PEXPIRE a 100000000");
        let digest = client.run("DEBUG DIGEST");
        client.ok("DEBUG RELOAD");
        assert_eq!(client.run("DEBUG DIGEST"), digest, "{kind:?}");
        assert!(server.dir().join("dump.rdb").exists(), "{kind:?}");
        // `NOSAVE` loads the file, and discards the newer write.
        client.run("SET c 3");
        client.ok("DEBUG RELOAD NOSAVE");
        assert_eq!(client.run("DEBUG DIGEST"), digest, "{kind:?}");
        // A missing file is an error, and so is an unwritable one.
        std::fs::remove_file(server.dir().join("dump.rdb")).expect("the file");
        let reply = client.run("DEBUG RELOAD NOSAVE");
        assert_eq!(reply, error("ERR Error trying to load the RDB dump"), "{kind:?}");
        std::fs::create_dir(server.dir().join("dump.rdb")).expect("a folder in its way");
        std::fs::write(server.dir().join("dump.rdb/occupied"), "").expect("a file in it");
        assert_matches!(client.run("DEBUG RELOAD"), Frame::Error(_), "{kind:?}");
        assert_eq!(client.run("PING"), Frame::Simple("PONG".into()), "{kind:?}");
    }
}

/// A partial snapshot is deleted at once, to free the space for the next attempt and for other programs.
#[test]
#[cfg(target_os = "linux")]
fn a_snapshot_on_a_full_disk_leaves_no_temporary_file() {
    for kind in both() {
        let server = Server::start_in_shell(kind, "", &[]);
        // Use incompressible data.
        let mut rng = core_types::Rng::new(1);
        let value: Vec<u8> = (0..1 << 20).map(|_| rng.next_u64() as u8).collect();
        let mut client = server.client();
        assert_eq!(client.set("k", &value), system::reply::ok());
        server.limit_files(Some(300_000));
        client.run("BGSAVE");
        server.wait_for_log("Background saving error");
        wait::until("the rest to be deleted", || {
            let files = std::fs::read_dir(server.dir()).expect("its directory");
            let mut names = files.map(|file| file.expect("a file").file_name());
            !names.any(|name| name.to_string_lossy().starts_with("temp-"))
        });
        server.limit_files(None);
        client.ok("SAVE");
    }
}

#[test]
fn the_file_of_flushall_has_no_later_write_on_any_node_of_a_chain() {
    for kind in both() {
        let flags = ["--save", "3600 1"];
        let master = Server::start(kind, &flags);
        let replica = Server::start_replica(kind, &master, &flags);
        let sub_replica = Server::start_replica(kind, &replica, &flags);
        let nodes = [&master, &replica, &sub_replica];
        for commands in [&["FLUSHALL", "SET later 1"][..], &["MULTI", "FLUSHALL", "SET later 1", "EXEC"]] {
            master.ok("SET earlier 1");
            sub_replica.wait_for_offset_of(&master);
            for node in nodes {
                node.ok("SAVE");
            }

            master.client().run_all(commands.iter().map(ToString::to_string));
            sub_replica.wait_for_offset_of(&master);
            for node in nodes {
                assert_eq!(node.info("rdb_changes_since_last_save"), "1", "{kind:?}: {commands:?}");
                let file = std::fs::read(node.dir().join("dump.rdb")).expect("a file");
                let text = String::from_utf8_lossy(&file);
                assert!(!text.contains("earlier") && !text.contains("later"), "{kind:?}: {commands:?}");
            }
        }
    }
}
