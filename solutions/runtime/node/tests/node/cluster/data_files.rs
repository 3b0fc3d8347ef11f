//! The data files of a cluster node.

use node::config::Config;

use super::cluster;
use crate::harness::{Disk, Process};

/// The files of a standalone node that has run these commands.
fn files_after(lines: &str, commands: &str) -> Disk {
    let mut process = Process::with(lines);
    process.call_on_new_conn(commands);
    process.disk.after_kill()
}

fn start_in_cluster(lines: &str, disk: Disk) -> Process {
    let config = Config::from_text(&format!("cluster-enabled yes\n{lines}")).expect("a sound configuration");
    Process::start(config, disk)
}

#[test]
fn a_file_with_keys_outside_database_0_is_refused_and_left_as_it_is() {
    for (lines, save) in [("", "SAVE"), ("appendonly yes", "PING"), ("appendonly yes", "BGREWRITEAOF")] {
        let mut disk = files_after(lines, &format!("SET a 1\r\nSELECT 3\r\nSET hidden 1\r\n{save}"));
        // A node that accepts the file truncates this incomplete command.
        for (_, bytes) in disk.files.iter_mut().filter(|(name, _)| name.ends_with(".incr.aof")) {
            bytes.extend_from_slice(b"*3\r\n$3\r\nSE");
        }

        let process = start_in_cluster(lines, disk.clone());
        assert_eq!(process.exit, Some(1), "{lines}, {save}");
        let error = process.log.last().expect("a reason");
        assert!(error.contains("database 3 has keys, but a cluster has only database 0"), "{error}");
        for (name, bytes) in &disk.files {
            assert_eq!(process.disk.files.get(name), Some(bytes), "{name}");
        }
    }
}

#[test]
fn an_aof_loads_once_its_keys_have_moved_to_database_0() {
    let mut process = Process::with("appendonly yes");
    process.call_on_new_conn("SELECT 3\r\nSET hidden 1\r\nBGREWRITEAOF\r\nMOVE hidden 0");
    let process = start_in_cluster("appendonly yes", process.disk.after_kill());
    assert_eq!((process.exit, process.node.keyspace().len(0)), (None, 1), "{:#?}", process.log);
}

#[test]
fn the_data_of_a_replica_do_not_return_after_cluster_reset() {
    for (name, value) in [("appendonly", "yes"), ("save", "\"3600 1\"")] {
        let mut net = cluster(1, &[7000]);
        net.call_on_new_conn(7000, "SET a 1\r\nDEBUG REPLICATE FUNCTION LOAD \"#!lua name=shop\\nreturn\"");
        assert_eq!(net.node(7001).keyspace().libraries.iter().len(), 1);
        net.call_on_new_conn(7001, &format!("CONFIG SET {name} {value}\r\nSAVE"));
        net.pass(500);

        assert_eq!(net.call_on_new_conn(7001, "CLUSTER RESET"), "+OK\r\n");
        net.kill(7001);
        net.start(7001, &format!("cluster-enabled yes\n{name} {value}"));
        let keyspace = net.node(7001).keyspace();
        assert_eq!((keyspace.len(0), keyspace.libraries.iter().len()), (0, 0), "{name}");
    }
}
