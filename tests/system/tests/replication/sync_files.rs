//! The files that a full synchronisation leaves. Each test runs on our server and on Redis.

use system::{Kind, Server, both, wait};

/// What a crash and a restart bring back: the value of the key `origin`.
fn origin_after_crash(server: &mut Server) -> Option<String> {
    server.kill();
    server.restart();
    server.wait_for_info("loading", "0");
    (server.size() > 0).then(|| server.text("GET origin"))
}

#[test]
fn a_replica_restarts_with_what_its_settings_keep_of_a_full_sync() {
    let master = Server::start(Kind::Ours, &[]);
    master.ok("SET origin master");
    // `repl-diskless-load`, whether the replica has a saved key, and whether the snapshot goes to disk.
    let modes = [
        ("disabled", false, true),
        ("disabled", true, true),
        ("on-empty-db", false, false),
        ("on-empty-db", true, true),
        ("swapdb", true, false),
    ];
    // `save`, `appendonly` and `rdb-del-sync-files`.
    let settings = [("", "no", "no"), ("", "no", "yes"), ("3600 1", "no", "yes"), ("", "yes", "yes")];
    for kind in both() {
        for (load, has_key, is_written) in modes {
            for (save, appendonly, delete) in settings {
                let case =
                    format!("{kind:?}: {load}, key {has_key}, save '{save}', AOF {appendonly}, {delete}");
                let mut replica = Server::start(kind, &["--appendonly", appendonly]);
                replica.configure("repl-diskless-load", load);
                replica.configure("save", save);
                replica.configure("rdb-del-sync-files", delete);
                if has_key {
                    replica.ok("SET origin replica");
                    replica.ok("SAVE");
                }
                replica.ok(&format!("REPLICAOF 127.0.0.1 {}", master.port()));
                replica.wait_for_link();
                replica.wait_for_info("aof_rewrite_in_progress", "0");
                // Without a file, the save points must notice the new data.
                let changes = u64::from(!is_written);
                assert_eq!(replica.client().number("rdb_changes_since_last_save"), changes, "{case}");

                let in_rdb_file = match (is_written, save, delete) {
                    (true, "", "yes") => None,
                    (true, ..) => Some("master"),
                    (false, ..) => has_key.then_some("replica"),
                };
                wait::until(&case, || replica.dir().join("dump.rdb").exists() == in_rdb_file.is_some());
                let expected = if appendonly == "yes" { Some("master") } else { in_rdb_file };
                assert_eq!(origin_after_crash(&mut replica).as_deref(), expected, "{case}");
            }
        }
    }
}

#[test]
fn a_crashed_replica_resumes_from_the_snapshot_of_its_full_sync() {
    for kind in both() {
        let master = Server::start(kind, &[]);
        master.ok("SET before 1");
        let mut replica = Server::start_replica(kind, &master, &[]);
        replica.kill();
        master.ok("SET after 1");
        replica.restart();
        replica.wait_for_offset_of(&master);
        assert_eq!((replica.size(), master.info("sync_full")), (2, "1".into()), "{kind:?}");
    }
}

#[test]
fn a_disk_backed_snapshot_is_also_a_save_of_the_master() {
    for kind in both() {
        for (diskless, delete, is_saved) in [("no", "no", true), ("no", "yes", false), ("yes", "no", false)] {
            let flags = ["--repl-diskless-sync", diskless, "--rdb-del-sync-files", delete];
            let mut master = Server::start(kind, &flags);
            master.ok("SET origin master");
            drop(Server::start_replica(kind, &master, &[]));
            let case = format!("{kind:?} with {flags:?}");
            wait::until(&case, || master.dir().join("dump.rdb").exists() == is_saved);
            assert_eq!(origin_after_crash(&mut master).is_some(), is_saved, "{case}");
        }
    }
}

/// The final save takes two seconds, and the master's snapshot a tenth of that.
#[cfg(unix)]
#[test]
fn a_snapshot_that_arrives_during_the_final_save_does_not_cancel_the_shutdown() {
    for kind in both() {
        let master = Server::start(kind, &["--rdb-key-save-delay", "2000"]);
        master.ok("DEBUG POPULATE 100 new");
        let mut replica = Server::start(kind, &["--rdb-key-save-delay", "2000", "--save", "3600 1"]);
        replica.ok("DEBUG POPULATE 1000 old");
        replica.ok(&format!("REPLICAOF 127.0.0.1 {}", master.port()));
        master.wait_for_log("Starting BGSAVE for SYNC");
        system::timeout::signal(replica.pid(), "-TERM");
        assert!(replica.wait_for_exit().success(), "{kind:?}: {}", replica.log());
    }
}

/// So a master without persistence does not always restart empty, and no sentinel can notice its loss.
#[test]
fn a_promoted_replica_restarts_with_the_snapshot_of_its_full_sync() {
    for kind in both() {
        let master = Server::start(kind, &[]);
        master.ok("SET origin master");
        let mut promoted = Server::start(kind, &["--save", ""]);
        promoted.ok(&format!("REPLICAOF 127.0.0.1 {}", master.port()));
        promoted.wait_for_link();
        promoted.ok("REPLICAOF NO ONE");
        promoted.ok("SET origin promoted");
        assert_eq!(origin_after_crash(&mut promoted).as_deref(), Some("master"), "{kind:?}");
    }
}
