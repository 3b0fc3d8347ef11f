//! The files that earlier releases wrote still load. `tests/releases/COMMIT/stored` has one for each format.

#![expect(clippy::disallowed_methods, reason = "reads test data")]

use std::fs;
use std::path::{Path, PathBuf};

use node::config::Config;

use crate::harness::{Disk, Process};

/// The folders that have a file or a folder with this name.
fn stored(name: &str) -> Vec<PathBuf> {
    let releases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/releases");
    let folders =
        fs::read_dir(releases).expect("releases").map(|entry| entry.expect("an entry").path().join("stored"));
    let found: Vec<PathBuf> = folders.filter(|folder| folder.join(name).exists()).collect();
    assert!(!found.is_empty());
    found
}

fn text(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Starts a node with this configuration line, and with the named files from `folder`.
fn started(folder: &Path, names: &[String], line: &str) -> Process {
    let mut disk = Disk::default();
    for name in names {
        disk.files.insert(name.clone(), fs::read(folder.join(name)).expect("a file"));
    }
    let config = Config::from_text(&format!("port 7000\nenable-debug-command yes\n{line}"));
    let mut process = Process::start(config.expect("a sound configuration"), disk);
    process.pass(1_000);
    assert_eq!(process.exit, None, "{:?}", process.log);
    process
}

fn digest(process: &mut Process) -> String {
    process.call_on_new_conn("DEBUG DIGEST").trim_start_matches('+').trim().to_string()
}

#[test]
fn the_rdb_file_of_every_format_loads_completely() {
    for folder in stored("dump.rdb") {
        let mut process = started(&folder, &["dump.rdb".into()], "");
        assert_eq!(digest(&mut process), text(&folder.join("dump.digest")).trim(), "{}", folder.display());
    }
}

#[test]
fn the_aof_of_every_format_loads_completely() {
    for folder in stored("appendonlydir") {
        let files = fs::read_dir(folder.join("appendonlydir")).expect("a folder");
        let name = |entry: std::io::Result<fs::DirEntry>| {
            format!("appendonlydir/{}", entry.expect("an entry").file_name().to_string_lossy())
        };
        let mut process = started(&folder, &files.map(name).collect::<Vec<_>>(), "appendonly yes");
        assert_eq!(
            digest(&mut process),
            text(&folder.join("appendonly.digest")).trim(),
            "{}",
            folder.display()
        );
    }
}

#[test]
fn the_nodes_conf_of_every_format_is_restored() {
    for folder in stored("nodes.conf") {
        let file = text(&folder.join("nodes.conf"));
        let mut process = started(&folder, &["nodes.conf".into()], "cluster-enabled yes");
        let nodes = process.call_on_new_conn("CLUSTER NODES");
        for line in file.lines().filter(|line| !line.starts_with("vars")) {
            let fields: Vec<&str> = line.split(' ').collect();
            let same = nodes.lines().find(|other| other.starts_with(fields[0])).expect("it is still known");
            // Compare the ID, the master, and the slots, including open migrations.
            assert!(same.contains(fields[3]) && same.ends_with(&fields[8..].join(" ")), "{same}\n{line}");
        }
        let epoch =
            file.split_once("currentEpoch ").expect("an epoch").1.split(' ').next().expect("a number");
        assert!(
            process.call_on_new_conn("CLUSTER INFO").contains(&format!("cluster_current_epoch:{epoch}\r\n"))
        );
        // No command shows the last vote or the shard ID, so the node must write them again.
        process.disk.files.insert("nodes.conf".into(), Vec::new());
        process.call_on_new_conn("CLUSTER SAVECONFIG");
        let vars = |text: &str| text.split_once("vars ").expect("a line of vars").1.trim().to_string();
        let mut expected = vars(&file);
        if !expected.contains("shardId") {
            // The files without a shard ID are masters', so each starts a shard with its own ID.
            let own_line = file.lines().find(|line| line.contains("myself")).expect("the node's own line");
            expected += &format!(" shardId {}", own_line.split(' ').next().expect("an ID"));
        }
        assert_eq!(vars(&process.disk.text("nodes.conf")), expected, "{}", folder.display());
    }
}

#[test]
fn the_sentinel_conf_of_every_format_is_restored() {
    for folder in stored("sentinel.conf") {
        let file = text(&folder.join("sentinel.conf"));
        let read = &mut |_: node::config::Source<'_>| Ok(file.clone().into_bytes());
        let config = Config::from_args(&["sentinel.conf", "--sentinel"], read).expect("a sound file");
        let mut process = Process::start(config, Disk::default());
        let after = |before: &str| {
            let rest = file.split_once(before).unwrap_or_else(|| panic!("no {before:?} in the file")).1;
            rest.split_whitespace().next().expect("a word").to_string()
        };
        assert!(process.call_on_new_conn("SENTINEL MYID").contains(&after("sentinel myid ")));
        let master = process.call_on_new_conn("SENTINEL MASTER mymaster");
        assert!(master.contains(&after("sentinel monitor mymaster 127.0.0.1 ")), "{master}");
        assert!(
            master.contains(&format!("config-epoch\r\n$1\r\n{}\r\n", after("config-epoch mymaster "))),
            "{master}"
        );
        assert!(
            process
                .call_on_new_conn("SENTINEL REPLICAS mymaster")
                .contains(&after("known-replica mymaster 127.0.0.1 "))
        );
        // The rewritten file also shows the last vote and the other sentinels.
        process.disk.files.clear();
        process.call_on_new_conn("SENTINEL FLUSHCONFIG");
        let written = process.disk.text("sentinel.conf");
        for line in file.lines().filter(|line| line.starts_with("sentinel ")) {
            assert!(written.lines().any(|other| other == line), "{line} is missing from:\n{written}");
        }
    }
}
