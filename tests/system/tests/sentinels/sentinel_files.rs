//! Compares the handling of valid and invalid configuration files and flags with Redis 7.0. A sentinel either
//! fails with the same message and exit code, or starts and writes the same lines.
//!
//! # Known differences, and why
//!
//! - The ID in `myid` or `known-sentinel` must have 40 characters. Redis accepts any length for the latter,
//!   but never writes another.
//! - An epoch below zero or above 2^64 − 1 is read as 0. Redis reads it as the maximum, after which no
//!   election can have a greater one.
//! - A negative `parallel-syncs` is read as 0.
//! - `rename-command X ""` is refused. Redis accepts it, and writes a line that it cannot read back.
//! - A `known-slave` line is rewritten as `known-replica`. Redis writes both, and refuses the file at its
//!   next start.
//! - A value with spaces is written in quotes. Redis writes it without, and cannot read it back.
//! - A missing script is detected by the server at startup, or when it is to be run: the sentinel's state
//!   machine opens no files. If a flag names the script, the error has no line number.
//! - A hostname (`resolve-hostnames yes`) is resolved when connecting, and is written as a name until then.
//!   Redis resolves it when it reads the file and, without `announce-hostnames yes`, writes the address.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use core_types::Frame;
use system::compare::alike;
use system::{Kind, Sentinel, Server, cases, has_redis, watching};

const MONITOR: &str = "sentinel monitor m 127.0.0.1 1 2\n";
/// A valid sentinel ID.
const ID: &str = "0123456789012345678901234567890123456789";

/// The exit code and error message for a file and flags, or the lines that the sentinel writes back.
fn outcome(kind: Kind, text: &str, flags: &[&str]) -> String {
    let sentinel = match Sentinel::try_with_flags(kind, text, flags) {
        Ok(sentinel) => sentinel,
        Err(refusal) => return format!("refused, {:?}: {}", refusal.code, refusal.text),
    };
    sentinel.run("SENTINEL FLUSHCONFIG");
    let id = sentinel.client().text("SENTINEL MYID");
    let file = sentinel.file().replace(&format!("myid {id}"), "myid <me>");
    format!("taken:\n{}", sentinel_lines(&file).join("\n"))
}

/// The `sentinel` directives of a file, sorted.
pub(crate) fn sentinel_lines(file: &str) -> Vec<&str> {
    let mut lines: Vec<&str> =
        file.lines().filter(|line| line.to_lowercase().starts_with("sentinel ")).collect();
    lines.sort_unstable();
    lines
}

/// Compares both kinds on each file. `refused` is the expected outcome. The files use `no..host` as an
/// invalid host, which needs no DNS query.
fn compare(refused: bool, files: &[String]) {
    let outcomes =
        alike(|kind| files.iter().map(|file| (file, outcome(kind, file, &["--sentinel"]))).collect());
    for (file, outcome) in outcomes {
        assert_eq!(outcome.starts_with("refused"), refused, "this is in the wrong list: {file}\n{outcome}");
    }
}

/// The files of one section of `sentinel_files.txt`.
fn texts(section: &str) -> Vec<String> {
    let fill = |line: &str| format!("{}\n", line.replace("{id}", ID).replace(" / ", "\n"));
    cases(include_str!("../../scripts/sentinel_files.txt"), section).into_iter().map(fill).collect()
}

/// Like `texts`, after a line that monitors the master `m`.
fn with_master(section: &str) -> Vec<String> {
    texts(section).into_iter().map(|line| format!("{MONITOR}{line}")).collect()
}

#[test]
fn invalid_global_directives_are_refused_as_in_redis() {
    compare(true, &texts("refused"));
}

#[test]
fn invalid_per_master_directives_are_refused_as_in_redis() {
    compare(true, &with_master("refused with a master"));
}

#[test]
fn unusual_directives_are_accepted_as_in_redis() {
    let mut files = texts("accepted");
    files.extend(with_master("accepted with a master"));
    compare(false, &files);
}

#[test]
fn flags_are_accepted_and_refused_as_in_redis() {
    for (section, refused) in [("accepted flags", false), ("refused flags", true)] {
        let lines = cases(include_str!("../../scripts/sentinel_files.txt"), section);
        let start = |kind, line: &str| outcome(kind, MONITOR, &Vec::from_iter(line.split(' ')));
        for (line, outcome) in alike(|kind| lines.iter().map(|line| (line, start(kind, line))).collect()) {
            assert_eq!(outcome.starts_with("refused"), refused, "{line}\n{outcome}");
        }
    }
}

/// A sentinel can be replaced by one of the other kind, with the same file.
#[test]
fn sentinel_conf_is_interchangeable_with_redis() {
    if !has_redis() {
        return;
    }
    let lines = format!(
        "{MONITOR}sentinel down-after-milliseconds m 1234\nsentinel config-epoch m 3\nsentinel leader-epoch m 4\n\
         sentinel current-epoch 5\nsentinel auth-pass m secret\nsentinel announce-ip 127.0.0.1\n\
         sentinel known-replica m 127.0.0.1 2\nsentinel known-sentinel m 127.0.0.1 3 {ID}\n"
    );
    for (from, to) in [(Kind::Ours, Kind::Redis), (Kind::Redis, Kind::Ours)] {
        let mut first = Sentinel::with_lines(from, &lines);
        first.run("SENTINEL FLUSHCONFIG");
        let (file, id) = (first.file(), first.run("SENTINEL MYID"));
        let port = format!("port {}\n", first.port());
        // Kill the sentinel without dropping it, because the file refers to its directory.
        first.kill();
        let second = Sentinel::with_lines(to, &file.replace(&port, ""));
        assert_eq!(second.run("SENTINEL MYID"), id);
        second.run("SENTINEL FLUSHCONFIG");
        assert_eq!(sentinel_lines(&second.file()), sentinel_lines(&file), "{from:?} to {to:?}");
    }
}

/// The contents of all files below a folder.
fn files_below(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in std::fs::read_dir(folder).expect("a folder").flatten() {
        let path = entry.path();
        match path.is_dir() {
            true => files.extend(files_below(&path)),
            false => drop(files.insert(path.clone(), std::fs::read(path).expect("a file"))),
        }
    }
    files
}

/// Distribution packages give nodes and sentinels the same folder, and templates give both the same
/// directives.
#[test]
fn a_sentinel_does_not_modify_data_files_in_a_shared_folder() {
    let other = if has_redis() { Kind::Redis } else { Kind::Ours };
    for end in ["SHUTDOWN", "SHUTDOWN SAVE", "-TERM", "-INT"] {
        let shared = tempfile::tempdir().expect("a temporary directory");
        let dir = shared.path().to_str().expect("a plain path");
        let mut node = Server::start(Kind::Ours, &["--dir", dir, "--appendonly", "yes"]);
        let mut member = Server::start_member(other, &["--dir", dir]);
        let lines = format!(
            "dir {dir}\nappendonly yes\nappendfsync always\nsave 1 0\ncluster-enabled yes\nmaxmemory 1\n\
             replicaof 127.0.0.1 {}\n{}",
            node.port(),
            watching(node.port(), 2)
        );
        let mut sentinel = Sentinel::with_lines(Kind::Ours, &lines);
        node.run("MSET a 1 b 2 c 3");
        node.ok("SAVE");
        node.kill();
        member.kill();

        let before = files_below(shared.path());
        let names: Vec<String> = before.keys().map(|path| path.to_string_lossy().into_owned()).collect();
        for file in ["dump.rdb", "nodes.conf", "appendonlydir/appendonly.aof.manifest"] {
            assert!(names.iter().any(|name| name.ends_with(file)), "{file} is not there: {names:?}");
        }
        assert_eq!(sentinel.end(end), Some(0), "{end}");
        assert!(files_below(shared.path()) == before, "{end} has changed a file of the nodes");
        node.restart();
        assert_eq!(node.run("DBSIZE"), Frame::Integer(3), "{end}");
    }
}
