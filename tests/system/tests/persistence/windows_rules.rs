//! Tests each file that a node writes against Windows rules for syncing, truncating, locking, renaming and
//! deleting.
//!
//! `windows_rules.c` is preloaded into the node, and aborts the process at the first call that breaks a rule.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::path::PathBuf;
use std::process::Command;

use system::reply::bulk;
use system::{Kind, Server, data, timeout, wait};
use tempfile::TempDir;

/// The compiled library.
struct Rules(TempDir);

impl Rules {
    fn build() -> Rules {
        let rules = Rules(tempfile::tempdir().expect("a temporary folder"));
        let source = rules.0.path().join("rules.c");
        std::fs::write(&source, include_str!("windows_rules.c")).expect("the file is written");
        // Rust needs `cc` for linking, so it is installed.
        let mut cc = Command::new("cc");
        let output = timeout::output(cc.args(["-shared", "-fPIC", "-o"]).arg(rules.library()).arg(source));
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        rules
    }

    fn library(&self) -> PathBuf {
        self.0.path().join("rules.so")
    }

    /// Shell commands that preload the library, and give the server a configuration file. `$6` is its folder.
    fn prelude(&self) -> String {
        let files = "touch \"$6/redis.conf\" \"$6/users.acl\"\nset -- \"$6/redis.conf\" \"$@\"";
        format!("{files}\nexport LD_PRELOAD='{}'", self.library().display())
    }

    fn server(&self, flags: &[&str]) -> Server {
        Server::start_in_shell(Kind::Ours, &self.prelude(), flags)
    }
}

fn wait_for_rewrite(server: &Server) {
    server.wait_for_info("aof_rewrite_scheduled", "0");
    server.wait_for_info("aof_rewrite_in_progress", "0");
}

#[test]
fn the_preloaded_library_rejects_fsync_on_a_read_only_file() {
    let rules = Rules::build();
    let mut sync = Command::new("sync");
    sync.arg(rules.library()).env("LD_PRELOAD", rules.library()).current_dir(rules.0.path());
    let (text, succeeded) = timeout::printed(&timeout::output(&mut sync));
    assert!(!succeeded && text.contains("FlushFileBuffers"), "{text}");
}

#[test]
fn saving_nodes_conf_follows_windows_rules() {
    let rules = Rules::build();
    let mut node = rules.server(&["--cluster-enabled", "yes"]);
    node.ok("CLUSTER SET-CONFIG-EPOCH 7");
    node.ok("CLUSTER ADDSLOTS 1");
    node.ok("CLUSTER SAVECONFIG");
    node.restart();
    assert!(node.text("CLUSTER NODES").contains(" 7 connected 1"));
}

#[test]
fn saving_sentinel_conf_follows_windows_rules() {
    let rules = Rules::build();
    let master = Server::start(Kind::Ours, &[]);
    let sentinel = Server::launch(Kind::Ours, Some(&rules.prelude()), &["--sentinel"]);
    wait::for_answer(sentinel.port());
    sentinel.ok(&format!("SENTINEL MONITOR shop 127.0.0.1 {} 1", master.port()));
    sentinel.ok("SENTINEL FLUSHCONFIG");
    assert!(std::fs::read_to_string(sentinel.dir().join("redis.conf")).expect("its file").contains("shop"));
}

#[test]
fn saving_rdb_acl_and_config_files_follows_windows_rules() {
    let rules = Rules::build();
    let flags = ["--aclfile", "users.acl", "--repl-diskless-sync", "no", "--appendonly", "yes"];
    let master = rules.server(&flags);
    data::write(&mut master.client(), 1, 200);
    for command in ["SAVE", "ACL SAVE", "CONFIG REWRITE", "DEBUG RELOAD"].repeat(2) {
        master.ok(command);
    }
    let replica = rules.server(&[&flags[..], &["--replicaof", "127.0.0.1", &master.port_text()]].concat());
    replica.wait_for_offset_of(&master);
    wait_for_rewrite(&replica);
    data::assert_equal(&data::read(&master), &data::read(&replica));
}

#[test]
fn aof_rewrite_and_truncation_follow_windows_rules() {
    let rules = Rules::build();
    let mut server = rules.server(&[]);
    server.ok("CONFIG SET appendonly yes");
    wait_for_rewrite(&server);
    server.run("BGREWRITEAOF");
    wait_for_rewrite(&server);
    server.ok("CONFIG REWRITE");
    server.ok("SET before 1");

    // After a restart the file is reopened, and a partial write must still be truncated.
    server.restart();
    server.limit_files(Some(100));
    server.client().send_command(&["SET", "large", &"x".repeat(200)]).expect("it is sent");
    server.wait_for_info("aof_last_write_status", "err");
    server.limit_files(None);
    server.wait_for_info("aof_last_write_status", "ok");
    server.ok("SET after 2");
    server.restart();
    assert_eq!([server.run("GET before"), server.run("GET after")], [bulk("1"), bulk("2")]);
}
