//! The append-only file with rewrites, replicas, crashes, corruption and full disks. Each case is tested on
//! both kinds of server.
#![cfg(target_os = "linux")]

use std::assert_matches;
use std::path::{Path, PathBuf};

use core_types::{Frame, Rng};
use system::compare::alike;
use system::reply::{bulk, ok};
use system::topology::{each_pair, together};
use system::{Kind, Server, ask, both, newer_or_skip, wait};

const AOF: [&str; 2] = ["--appendonly", "yes"];

fn increment(dir: &Path) -> PathBuf {
    // The manifest may not exist yet right after startup.
    let manifest = wait::find("a manifest", || {
        std::fs::read_to_string(dir.join("appendonlydir/appendonly.aof.manifest")).ok()
    });
    let last = manifest.lines().rfind(|line| line.contains(" type i")).expect("an increment");
    dir.join("appendonlydir").join(last.split(' ').nth(1).expect("its name"))
}

/// Waits until these bytes are in the file. They then survive a process crash, even before an fsync.
fn wait_until_written(server: &Server, text: &[u8]) {
    wait::until("a write in the file", || {
        let bytes = std::fs::read(increment(server.dir())).unwrap_or_default();
        bytes.windows(text.len()).any(|window| window == text)
    });
}

/// Kills a server, edits its file, and restarts it without waiting. Returns the file's path and new bytes.
fn relaunch_with(server: &mut Server, damage: impl FnOnce(&mut Vec<u8>)) -> (PathBuf, Vec<u8>) {
    server.kill();
    let path = increment(server.dir());
    let mut bytes = std::fs::read(&path).expect("the file");
    damage(&mut bytes);
    std::fs::write(&path, &bytes).expect("the file");
    server.relaunch();
    (path, bytes)
}

/// The sorted file names in the append-only directory.
fn parts(dir: &Path) -> Vec<String> {
    let mut names: Vec<String> = std::fs::read_dir(dir.join("appendonlydir"))
        .expect("a folder")
        .filter_map(|entry| Some(entry.ok()?.file_name().to_string_lossy().into_owned()))
        .collect();
    names.sort();
    names
}

#[test]
fn a_replica_restores_its_data_from_its_own_aof() {
    each_pair(|master_kind, kind| {
        let master = Server::start(master_kind, &[]);
        let mut client = master.client();
        client.run("SET before 1");
        client.run("PEXPIRE before 100000000");
        let mut replica = Server::start_replica(kind, &master, &AOF);
        for number in 0..500 {
            client.run(&format!("SADD set:{} {number}", number % 7));
            client.run(&format!("SPOP set:{}", number % 5));
            client.run("INCR n");
        }
        client.run("SELECT 3");
        client.run("RPUSH list a b c");
        let digest = client.run("DEBUG DIGEST");
        wait::until("the whole stream at the replica", || replica.run("DEBUG DIGEST") == digest);
        assert!(!master.dir().join("appendonlydir").exists());
        wait_until_written(&replica, b"list");
        drop(master);
        replica.restart();
        // The master is gone, so the replica's data must come from its own file.
        let mut client = replica.client();
        client.ok("REPLICAOF NO ONE");
        assert_eq!(client.run("DEBUG DIGEST"), digest, "{kind:?} of {master_kind:?}");
    });
}

#[test]
fn an_automatic_aof_rewrite_waits_for_the_minimum_size() {
    for kind in both() {
        let growth = ["--auto-aof-rewrite-percentage", "100", "--auto-aof-rewrite-min-size", "64kb"];
        let mut server = Server::start(kind, &[&AOF[..], &growth].concat());
        let mut client = server.client();
        // The file grows a hundredfold, but stays below the minimum size.
        for number in 0..200 {
            client.run(&format!("SET k {number}"));
        }
        assert!(client.number("aof_current_size") < 64 * 1024, "{kind:?}");
        let before = parts(server.dir());
        let mut number = 0;
        wait::until("an automatic rewrite", || {
            for _ in 0..500 {
                number += 1;
                client.run(&format!("SET k {number}"));
            }
            server.log().contains("Background AOF rewrite finished successfully")
        });
        let log = server.log();
        assert!(log.contains("Starting automatic rewriting of AOF on "), "{log}");
        assert_eq!(log.matches("Starting automatic rewriting").count(), 1, "{kind:?}: not again and again");
        wait::until("the old parts are gone", || {
            let now = parts(server.dir());
            before.iter().filter(|name| !name.ends_with("manifest")).all(|name| !now.contains(name))
        });
        let base = parts(server.dir()).into_iter().find(|name| name.contains("base")).expect("a base");
        let base = std::fs::metadata(server.dir().join("appendonlydir").join(base)).expect("a file").len();
        assert!(base < 1000, "{kind:?}: one key takes {base} bytes");
        // A percentage of zero disables automatic rewrites.
        client.ok("CONFIG SET auto-aof-rewrite-percentage 0");
        server.restart();
        let found = server.run("GET k");
        assert_matches!(found, Frame::Bulk(_), "{kind:?}");
    }
}

#[test]
fn an_aof_with_an_incomplete_end_is_truncated_or_refused_as_in_redis() {
    // A partial command, and an unfinished transaction.
    let tails = [
        "*3\r\n$3\r\nSET\r\n$4\r\ntail\r\n$9\r\nhalf",
        "*1\r\n$5\r\nMULTI\r\n*3\r\n$3\r\nSET\r\n$4\r\ntail\r\n$1\r\nx\r\n",
    ];
    for tail in tails {
        let logged = alike(|kind| {
            let mut lines = Vec::new();
            for accept in ["yes", "no"] {
                let mut server = Server::start(kind, &[&AOF[..], &["--aof-load-truncated", accept]].concat());
                server.run("SET whole 1");
                wait_until_written(&server, b"whole\r\n$1\r\n1\r\n");
                let from = server.log().len();
                let (path, bytes) = relaunch_with(&mut server, |bytes| bytes.extend(tail.as_bytes()));
                let whole = bytes.len() - tail.len();
                if accept == "yes" {
                    wait::until("the end of loading", || ask(server.port(), "GET whole") == Some(bulk("1")));

                    assert_eq!(server.run("EXISTS tail"), Frame::Integer(0), "{kind:?}");
                    // The truncation is asynchronous, but it precedes any new write to the file.
                    wait::until("the tail is cut off", || {
                        std::fs::metadata(&path).is_ok_and(|file| file.len() == whole as u64)
                    });
                } else {
                    assert_eq!(server.wait_for_exit().code(), Some(1), "{kind:?}");
                    assert_eq!(std::fs::read(&path).expect("the file"), bytes, "{kind:?}: left as it is");
                }

                // Our lines are Redis's, but they add the file's path and where to get the repair tool.
                let log = server.log().split_off(from);
                let ending = format!(" (file {})\n", path.display());
                assert_eq!(log.matches(&ending).count(), usize::from(kind == Kind::Ours), "{log}");
                let tool = " The program redis-check-aof comes with Redis.";
                assert_eq!(log.contains(tool), kind == Kind::Ours && accept == "no", "{log}");
                lines.extend(warnings(&log.replace(&ending, "\n").replace(tool, "")));
            }
            lines
        });
        assert!(!logged.is_empty());
    }
}

/// The log's warnings about the append-only file.
fn warnings(log: &str) -> Vec<String> {
    let lines = log.lines().filter_map(|line| line.split_once(" # ").map(|(_, text)| text.to_owned()));
    lines.filter(|text| text.contains("AOF") || text.contains("append only")).collect()
}

#[test]
fn an_aof_corrupted_in_the_middle_is_refused_as_in_redis() {
    let mut logs = Vec::new();
    for kind in both() {
        let mut server = Server::start(kind, &AOF);
        for number in 0..100 {
            server.run(&format!("SET key:{number} {number}"));
        }
        wait_until_written(&server, b"\r\n99\r\n");
        let from = server.log().len();
        let (path, bytes) = relaunch_with(&mut server, |bytes| {
            let middle = bytes.windows(4).position(|window| window == b"\r\n50").expect("a value");
            let star = bytes[..middle].iter().rposition(|byte| *byte == b'*').expect("its command");
            bytes[star] = b'?';
        });
        assert_eq!(server.wait_for_exit().code(), Some(1), "{kind:?}");
        assert_eq!(std::fs::read(&path).expect("the file"), bytes, "{kind:?}: nothing is thrown away");
        logs.push(warnings(&server.log()[from..]));
    }
    // Our messages add the reason at the end.
    for real in &logs[1..] {
        assert_eq!(logs[0].len(), real.len(), "{logs:#?}");
        for (ours, real) in logs[0].iter().zip(real) {
            assert!(ours.starts_with(real.as_str()), "{logs:#?}");
        }
    }
}

/// A server whose increment ends with one `SET`.
fn with_one_write(kind: Kind) -> Server {
    let server = Server::start(kind, &AOF);
    server.run("SET whole 1");
    wait_until_written(&server, b"whole\r\n$1\r\n1\r\n");
    server
}

#[test]
fn an_aof_with_lf_line_ends_is_refused_as_in_redis() {
    for kind in both() {
        let mut server = with_one_write(kind);
        let (path, bytes) = relaunch_with(&mut server, |bytes| bytes.retain(|byte| *byte != b'\r'));
        assert_eq!(server.wait_for_exit().code(), Some(1), "{kind:?}");
        assert_eq!(std::fs::read(&path).expect("the file"), bytes, "{kind:?}");
        assert!(server.log().contains("Bad file format reading the append only file"), "{kind:?}");
    }
}

#[test]
fn a_torn_command_that_ends_in_zeros_is_truncated_as_in_redis() {
    together([both(), newer_or_skip()].concat(), |&kind| {
        let mut server = with_one_write(kind);
        let path = increment(server.dir());
        let intact = std::fs::read(&path).expect("the file");
        for torn in
            ["*", "*2", "*2\r\n$", "*2\r\n$3\r\nDEL\r\n$5", "*2\r\n$3\r\nDEL\r\n$5\r", "*2\r\n$99\r\nD"]
        {
            server.kill();
            std::fs::write(&path, [&intact, torn.as_bytes(), &[0; 16]].concat()).expect("the file");
            assert!(server.try_restart_with(&AOF), "{torn:?}");
            assert_eq!(server.run("GET whole"), bulk("1"), "{torn:?}");
            wait::until("the truncation", || std::fs::read(&path).is_ok_and(|bytes| bytes == intact));
        }
    });
}

#[test]
fn parts_with_any_number_survive_rewrites_after_their_manifest_is_lost() {
    let old = ["appendonly.aof.2.base.rdb", "appendonly.aof.3.incr.aof", "appendonly.aof.5.incr.aof"];
    for appendonly in ["yes", "no"] {
        let mut server = Server::start(Kind::Ours, &[]);
        let folder = server.dir().join("appendonlydir");
        std::fs::create_dir(&folder).expect("the folder");
        for name in old {
            std::fs::write(folder.join(name), name).expect("the file");
        }
        assert!(server.try_restart_with(&["--appendonly", appendonly]));
        for _ in 0..5 {
            server.run("BGREWRITEAOF");
            server.wait_for_info("aof_rewrite_in_progress", "0");
            server.shut_down("NOSAVE");
            assert!(server.try_restart_with(&AOF));
        }
        for name in old {
            assert_eq!(std::fs::read(folder.join(name)).ok(), Some(name.into()), "appendonly {appendonly}");
            assert!(server.log().contains(&format!("No AOF manifest lists the file {name}")));
        }
    }
}

#[test]
fn an_increment_survives_a_start_without_its_manifest_as_in_redis() {
    for kind in both() {
        let mut server = with_one_write(kind);
        let path = increment(server.dir());
        let bytes = std::fs::read(&path).expect("the file");
        std::fs::remove_file(path.with_file_name("appendonly.aof.manifest")).expect("the manifest");
        server.restart();
        assert_eq!(server.run("DBSIZE"), Frame::Integer(0), "{kind:?}");
        assert_eq!(std::fs::read(&path).expect("the file"), bytes, "{kind:?}");
    }
}

#[test]
fn an_old_style_aof_is_not_moved_without_a_manifest_as_in_redis() {
    for kind in both() {
        let mut server = Server::start_in_shell(kind, "[ -e \"$6/full\" ] && ulimit -f 0", &AOF);
        server.run("SET whole 1");
        wait_until_written(&server, b"whole\r\n$1\r\n1\r\n");
        server.kill();
        let folder = server.dir().join("appendonlydir");
        std::fs::rename(increment(server.dir()), server.dir().join("appendonly.aof")).expect("the file");
        std::fs::remove_dir_all(&folder).expect("the folder");
        // While this file exists, the server can write to no file, so writing the manifest fails.
        let obstacle = server.dir().join("full");
        std::fs::write(&obstacle, "").expect("a file");
        server.relaunch();
        assert_eq!(server.wait_for_exit().code(), Some(1), "{kind:?}");
        assert!(server.dir().join("appendonly.aof").exists(), "{kind:?}");
        std::fs::remove_file(&obstacle).expect("the file");
        server.restart();
        assert_eq!(server.run("GET whole"), bulk("1"), "{kind:?}");
    }
}

fn incompressible(rng: &mut Rng) -> Vec<u8> {
    (0..10_000 / 8).flat_map(|_| rng.next_u64().to_le_bytes()).collect()
}

const FULL: u64 = 300_000;

#[test]
fn a_full_disk_blocks_writes_but_loses_no_data() {
    for kind in both() {
        let mut server = Server::start_in_shell(kind, "", &AOF);
        server.limit_files(Some(FULL));
        let (mut client, mut rng) = (server.client(), Rng::new(1));
        let mut accepted = 0;
        let refused = loop {
            assert!(accepted < 100 * FULL / 10_000, "{kind:?}: the disk does not get full");
            match client.set(&format!("k:{accepted}"), &incompressible(&mut rng)) {
                Frame::Error(text) => break text,
                _ => accepted += 1,
            }
        };
        assert!(refused.starts_with("MISCONF Errors writing to the AOF file: "), "{kind:?}: {refused}");
        assert_eq!(client.info("aof_last_write_status"), "err", "{kind:?}");
        assert_matches!(client.run("GET k:0"), Frame::Bulk(_), "{kind:?}: reading goes on");
        assert_matches!(client.run("DEL k:0"), Frame::Error(_), "{kind:?}: any write is refused");
        server.limit_files(None);
        wait::until("writes are taken again", || client.run("SET again 1") == ok());
        assert_eq!(client.info("aof_last_write_status"), "ok", "{kind:?}");
        let digest = client.run("DEBUG DIGEST");
        wait_until_written(&server, b"again");
        server.restart();
        assert_eq!(server.run("DEBUG DIGEST"), digest, "{kind:?}: {accepted} keys of 10,000 bytes");
    }
}

#[test]
fn a_full_disk_stops_the_server_with_appendfsync_always() {
    for kind in both() {
        let mut server = Server::start_in_shell(kind, "", &[&AOF[..], &["--appendfsync", "always"]].concat());
        server.limit_files(Some(FULL));
        let (mut client, mut rng) = (server.client(), Rng::new(1));
        let mut accepted = 0;
        loop {
            assert!(accepted < 2 * FULL / 10_000, "{kind:?}: the disk does not get full");
            let command = [b"SET".to_vec(), format!("k:{accepted}").into_bytes(), incompressible(&mut rng)];
            match client.try_call(&command) {
                Ok(reply) => assert_eq!(reply, ok(), "{kind:?}"),
                Err(_) => break,
            }
            accepted += 1;
        }
        assert_eq!(server.wait_for_exit().code(), Some(1), "{kind:?}");
        let message = "Can't recover from AOF write error when the AOF fsync policy is 'always'. Exiting...";
        assert!(server.log().contains(message), "{kind:?}");
        server.restart();
        for number in 0..accepted {
            let found = server.run(&format!("EXISTS k:{number}"));
            assert_eq!(found, Frame::Integer(1), "{kind:?}: k:{number} of {accepted} was acknowledged");
        }
    }
}

#[test]
fn a_closing_connection_gets_the_reply_that_waited_for_the_disk() {
    for kind in both() {
        let server = Server::start(kind, &["--appendonly", "yes", "--appendfsync", "always"]);
        let mut client = server.client();
        client.send(b"SET k v\r\nQUIT\r\n").unwrap();
        assert_eq!(client.read_to_end(), b"+OK\r\n+OK\r\n", "{kind:?}");
    }
}
