//! Saves that stop the node: the memory that they need, and signals that arrive meanwhile.

use node::FileEffect;

use super::plain;
use crate::harness::{Operation, Process};

const MEGABYTE: usize = 1024 * 1024;

/// A node with save points, and 4 MB of data in 400 keys.
fn filled() -> Process {
    let mut process = Process::with("save 3600 1\nenable-debug-command yes");
    process.call_on_new_conn("DEBUG POPULATE 400 key 10000");
    process
}

/// A node with save points and one unsaved key, whose disk is stopped.
fn stalled() -> Process {
    let mut process = Process::with("save 3600 1\nenable-debug-command yes");
    process.call_on_new_conn("SET a 1");
    process.stop_disk();
    process
}

/// Delivers a signal, or sends commands from a new client.
fn request(process: &mut Process, what: &str) {
    if what.starts_with("SIG") {
        process.node.terminate(process.now, what);
    } else {
        let client = process.client();
        process.send(client, what);
    }
    process.work();
}

/// The bytes that wait for the disk.
fn unwritten(process: &Process) -> usize {
    let size =
        |effect: &FileEffect| if let FileEffect::Append { bytes, .. } = effect { bytes.len() } else { 0 };
    process.queue.iter().map(size).sum()
}

fn saved_keys(process: &Process) -> usize {
    Process::start(plain(), process.disk.after_crash()).node.keyspace().len(0)
}

#[test]
fn a_blocking_save_does_not_run_ahead_of_the_disk() {
    for what in ["SIGTERM", "SHUTDOWN", "SAVE", "BGREWRITEAOF\r\nSAVE", "DEBUG RELOAD MERGE"] {
        let mut process = filled();
        process.stop_disk();
        request(&mut process, what);
        while !process.disk.files.contains_key("dump.rdb") {
            assert!(unwritten(&process) < 2 * MEGABYTE, "{what}: {} bytes", unwritten(&process));
            process.run_disk_op(0);
            process.work();
        }
        assert!(process.disk.files["dump.rdb"].len() > 4_000_000, "{what}");
    }
}

#[test]
fn a_reload_frees_the_old_data_before_it_reads_the_new() {
    for command in ["DEBUG RELOAD", "DEBUG LOADAOF"] {
        let (mut process, client) = Process::with_client("appendonly yes\nenable-debug-command yes");
        let pairs: String = (0..200).map(|number| format!(" key:{number} 1")).collect();
        process.call(client, &format!("MSET{pairs}"));
        process.call_before_disk(client, command);
        while !matches!(process.queue.first(), Some(FileEffect::Read { .. })) {
            assert!(process.step(), "{command}: {:#?}", process.log);
        }
        let keyspace = process.node.keyspace();
        assert_eq!((keyspace.len(0), keyspace.leftovers()), (0, 0), "{command}");
        assert_eq!(process.call(client, "DBSIZE"), "+OK\r\n:200\r\n", "{command}");
    }
}

#[test]
fn the_first_signal_waits_for_the_command_that_blocks_the_node() {
    for command in ["SAVE", "BGREWRITEAOF\r\nSAVE", "FLUSHALL"] {
        let mut process = stalled();
        request(&mut process, command);
        request(&mut process, "SIGINT");
        assert_eq!(process.log.last().expect("a line"), "Received SIGINT scheduling shutdown...");
        process.resume_disk();
        let saves = process.log.iter().filter(|line| *line == "DB saved on disk").count();
        assert_eq!((process.exit, saves), (Some(0), 2), "{command}: {:#?}", process.log);
    }
}

#[test]
fn sigint_after_another_signal_exits_at_once() {
    for command in ["SAVE", "BGREWRITEAOF\r\nSAVE", "FLUSHALL", "DEBUG RELOAD", "SHUTDOWN"] {
        for first in ["SIGINT", "SIGTERM"] {
            let mut process = stalled();
            for what in [command, first, "SIGINT"] {
                assert_eq!(process.exit, None, "{command}, before {what}");
                request(&mut process, what);
            }
            assert_eq!(process.exit, Some(1), "{command}, {first}");
            process.resume_disk();
            assert!(process.disk.files.keys().all(|name| !name.contains("temp-")), "{command}, {first}");
        }
    }
}

#[test]
fn other_signals_leave_the_final_save_alone() {
    for requests in [["SHUTDOWN SAVE", "SIGINT"], ["SHUTDOWN SAVE", "SIGTERM"], ["SIGINT", "SIGTERM"]] {
        let mut process = stalled();
        for what in requests {
            request(&mut process, what);
        }
        process.resume_disk();
        let starts = process.log.iter().filter(|line| line.starts_with("Saving the final RDB")).count();
        assert_eq!((process.exit, starts, saved_keys(&process)), (Some(0), 1, 1), "{requests:?}");
    }
}

#[test]
fn after_a_failed_final_save_clients_are_served_and_sigint_is_the_first_again() {
    let mut process = stalled();
    process.disk.refuses = Some((Operation::Commit, "temp-".into()));
    request(&mut process, "SIGINT");
    let client = process.client();
    assert_eq!(process.call(client, "SET b 1"), "");
    process.resume_disk();
    assert_eq!(process.take(client), "+OK\r\n");

    process.disk.refuses = None;
    request(&mut process, "SIGINT");
    assert_eq!((process.exit, saved_keys(&process)), (Some(0), 2));
}

#[test]
fn a_signal_during_a_reload_does_not_save_the_partial_data() {
    let mut process = stalled();
    request(&mut process, "DEBUG RELOAD");
    while !process.node.is_loading() {
        process.run_disk_op(0);
    }
    request(&mut process, "SIGTERM");
    assert_eq!(process.exit, Some(0));
    process.resume_disk();
    assert_eq!(saved_keys(&process), 1);
}
