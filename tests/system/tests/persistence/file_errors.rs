//! The log line about a file's error ends with the file's full path, so an operator knows what to repair.
//!
//! A folder in the place of a file makes it unreadable and irreplaceable, even for root.
#![cfg(target_os = "linux")]

use std::fs;

use system::reply::ok;
use system::{Kind, Server, both, wait};

use crate::full_disk::FILES;

const MANIFEST: &str = "appendonlydir/appendonly.aof.manifest";
const INCREMENT: &str = "appendonlydir/appendonly.aof.1.incr.aof";

fn replace_with_folder(server: &Server, name: &str) {
    let path = server.dir().join(name);
    let _ = fs::remove_file(&path);
    fs::create_dir_all(path).unwrap();
}

/// Waits for a log line that has both `text` and the full path of the file `name`.
fn wait_for_error(server: &Server, text: &str, name: &str) {
    let path = server.dir().join(name).display().to_string();
    let line = wait::find(text, || server.log().lines().find(|line| line.contains(text)).map(str::to_owned));
    assert!(line.contains(&path), "{path} is not in: {line}");
}

#[test]
fn an_error_of_a_running_node_names_the_file_and_its_folder() {
    let server = Server::start_in_shell(Kind::Ours, FILES, &["--aclfile", "users.acl"]);
    for (name, command, text) in [
        ("dump.rdb", "SAVE", "Write error saving DB on disk"),
        ("dump.rdb", "DEBUG RELOAD NOSAVE", "DEBUG RELOAD: "),
        ("users.acl", "ACL SAVE", "Writing ACL file for ACL SAVE"),
        ("users.acl", "ACL LOAD", "Error loading ACLs"),
        ("redis.conf", "CONFIG REWRITE", "CONFIG REWRITE failed"),
        (MANIFEST, "CONFIG SET appendonly yes", "Error writing to the AOF file"),
    ] {
        replace_with_folder(&server, name);
        server.run(command);
        wait_for_error(&server, text, name);
    }

    let master = Server::start(Kind::Ours, &[]);
    server.ok(&format!("REPLICAOF 127.0.0.1 {}", master.port()));
    wait_for_error(&server, "needed for MASTER <-> REPLICA synchronization", "dump.rdb");
}

#[test]
fn a_failed_append_or_rewrite_names_its_part() {
    let server = Server::start(Kind::Ours, &["--appendonly", "yes"]);
    let base = "appendonlydir/appendonly.aof.2.base.rdb";
    replace_with_folder(&server, base);
    server.run("BGREWRITEAOF");
    wait_for_error(&server, "Write error saving DB on disk", base);

    let increment = "appendonlydir/appendonly.aof.3.incr.aof";
    server.wait_for_info("aof_rewrite_in_progress", "0");
    replace_with_folder(&server, increment);
    server.run("BGREWRITEAOF");
    wait_for_error(&server, "Error writing to the AOF file", increment);
}

#[test]
fn an_error_of_the_cluster_state_names_the_file_and_its_folder() {
    let mut server = Server::start_member(Kind::Ours, &[]);
    server.ok("CLUSTER SAVECONFIG");
    replace_with_folder(&server, "nodes.conf");

    server.run("CLUSTER SAVECONFIG");
    wait_for_error(&server, "Could not save the cluster config file", "nodes.conf");
    server.client().send_command(&["CLUSTER", "ADDSLOTS", "1"]).unwrap();
    wait_for_error(&server, "Fatal: can't update cluster config file.", "nodes.conf");

    server.kill();
    fs::remove_dir(server.dir().join("nodes.conf")).unwrap();
    fs::write(server.dir().join("nodes.conf"), "this file is damaged\n").unwrap();
    server.relaunch();
    wait_for_error(&server, "corrupted cluster config file", "nodes.conf");
}

#[test]
fn a_damaged_file_is_named_with_its_folder_at_startup() {
    let with_aof = ["--appendonly", "yes"];
    for (flags, name, text) in [
        (&[][..], "dump.rdb", "Fatal error loading the DB"),
        (&with_aof, MANIFEST, "Error reading the AOF manifest file"),
        (&with_aof, INCREMENT, "Bad file format reading the append only file"),
    ] {
        let mut server = Server::start(Kind::Ours, flags);
        server.kill();
        fs::write(server.dir().join(name), "this file is damaged\r\n").unwrap();
        server.relaunch();
        wait_for_error(&server, text, name);
    }
}

#[test]
fn a_file_that_cannot_be_opened_is_named_with_its_folder_at_startup() {
    for (directive, text) in [
        ("--logfile", "Can't open the log file"),
        ("--pidfile", "Failed to write PID file"),
        ("--unixsocket", "Failed opening Unix socket"),
        ("--aclfile", "Error loading ACLs"),
    ] {
        let server = Server::launch(Kind::Ours, None, &[directive, "missing/file"]);
        wait_for_error(&server, text, "missing/file");
    }
}

#[test]
fn old_and_new_clients_are_served_only_after_a_final_save_has_failed() {
    for kind in both() {
        let server = Server::start(kind, &["--rdb-key-save-delay", "5000"]);
        server.ok("DEBUG POPULATE 100");
        replace_with_folder(&server, "dump.rdb");
        let old = server.client();
        let mut operator = server.client();
        operator.send(b"SHUTDOWN SAVE\r\n").expect("the server reads");
        server.wait_for_log("Saving the final RDB snapshot");

        // The value needs more than the one read that a connection gets during the save.
        for mut client in [old, server.client()] {
            assert_eq!(client.set("key", &[b'x'; 200_000]), ok(), "{kind:?}");
            assert!(server.log().contains("Errors trying to shut down"), "{kind:?}");
        }
        assert!(operator.read_line().starts_with(b"-ERR Errors trying to SHUTDOWN"), "{kind:?}");
    }
}
