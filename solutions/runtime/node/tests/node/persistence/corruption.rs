//! Loading removes what a crash has left unfinished, and destroys nothing else.

use core_types::Rng;
use node::config::Config;

use super::{BASE, INCREMENT, MANIFEST, append_only, command, fatal_error};
use crate::harness::{Disk, Operation, Process};

const LISTS_BASE: &str = "file appendonly.aof.1.base.rdb seq 1 type b\n";
const LISTS_INCREMENT: &str = "file appendonly.aof.1.incr.aof seq 1 type i\n";

fn with_increment(text: impl AsRef<[u8]>) -> Disk {
    Disk::with(&[(MANIFEST, LISTS_INCREMENT.as_bytes()), (INCREMENT, text.as_ref())])
}

/// Asserts that `text` is refused as an increment, a base and a single-file AOF, and that no file changes.
fn assert_refused(text: &(impl AsRef<[u8]> + ?Sized), cause: &str) {
    let bytes = text.as_ref();
    let text = String::from_utf8_lossy(bytes);
    let both = [LISTS_BASE, LISTS_INCREMENT].concat();
    for disk in [
        with_increment(bytes),
        Disk::with(&[(MANIFEST, both.as_bytes()), (BASE, bytes), (INCREMENT, b"")]),
        Disk::with(&[("appendonly.aof", bytes)]),
    ] {
        let process = Process::start(append_only(), disk.clone());
        assert!(fatal_error(&process).contains(cause), "{text:?}: {:#?}", process.log);
        assert_eq!(process.disk.files, disk.files);
    }
}

#[test]
fn an_aof_with_converted_line_ends_is_refused_and_left_unchanged() {
    let set = command(&["SET", "a", "1"]);
    for line_end in ["\n", "\r", "\r\r\n"] {
        for intact in ["", &set, &command(&["MULTI"])] {
            for annotation in ["", "#TS:1700000000\r\n"] {
                let converted = format!("{annotation}{set}{set}").replace("\r\n", line_end);
                assert_refused(&format!("{intact}{converted}"), "does not end with CR LF");
                assert_refused(&format!("{intact}{converted}\0\0"), "does not end with CR LF");
            }
        }
    }
    // The CR in this value makes the decoder fail before the end of the file.
    assert_refused(&command(&["SET", "a", "x\ry"]).replace("\r\n", "\n"), "does not end with CR LF");
}

#[test]
fn a_tail_that_cannot_begin_a_command_is_refused_and_left_unchanged() {
    for tail in ["* notes", "*-", "*3x", "*3\r\nSET a 1\n", "*3\r\n$x", "*3\r\n$\r", "*3\r\n$2\r\nSET"] {
        assert_refused(&(command(&["SET", "a", "1"]) + tail), "at byte 27");
    }
}

#[test]
fn zeros_that_do_not_end_a_torn_command_are_refused_and_left_unchanged() {
    let set = command(&["SET", "a", "1"]);
    assert_refused("\0\0", "at byte 0");
    assert_refused(&format!("{set}\0\0"), "at byte 27");
    for cut in 0..set.len() {
        assert_refused(&[&set, &set[..cut], &"\0".repeat(set.len() - cut), &set].concat(), "at byte 27");
    }
}

/// The RDB file of an empty node.
fn empty_snapshot() -> Vec<u8> {
    let mut process = Process::with("");
    process.call_on_new_conn("SAVE");
    process.disk.files["dump.rdb"].clone()
}

#[test]
fn a_length_that_no_write_can_have_is_refused_and_left_unchanged() {
    let set = command(&["SET", "a", "1"]);
    let damaged = [
        (set.replace("$1\r\n1", "$1999999999993\r\n1") + &set, "proto-max-bulk-len"),
        (set.replace("$3", "$536870913") + &set, "proto-max-bulk-len"),
        ("*3\r\n$1999999999993".into(), "proto-max-bulk-len"),
        (set.replace("*3", "*2000000003"), "client-query-buffer-limit"),
        ("*1999999999993".into(), "client-query-buffer-limit"),
        (set.replace("*3", "*2000000003") + &set, "Bad file format"),
    ];
    for before in [Vec::new(), set.clone().into(), command(&["MULTI"]).into(), empty_snapshot()] {
        for (rest, cause) in &damaged {
            assert_refused(&[&before, rest.as_bytes()].concat(), cause);
        }
    }
}

#[test]
fn an_impossible_length_in_a_preamble_is_refused_and_left_unchanged() {
    let huge = [&[0x81], &1_999_999_999_993_u64.to_be_bytes()[..]].concat();
    // A string, a compressed string, a set, a hash, a sorted set, a list, and the size of a database.
    let starts: [&[u8]; 7] =
        [b"\x00\x01k", b"\x00\x01k\xc3\x02", b"\x02\x01k", b"\x04\x01k", b"\x05\x01k", b"\x12\x01k", b"\xfb"];
    for start in starts {
        let set = command(&["SET", "a", "1"]);
        assert_refused(&[b"REDIS0010", start, &huge, set.as_bytes()].concat(), "Fatal error loading the DB");
    }
}

#[test]
fn a_torn_command_within_the_default_or_the_configured_limits_is_truncated() {
    let set = command(&["SET", "a", "1"]);
    for (limits, torn) in [
        ("proto-max-bulk-len 1mb", "*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$536870912\r\nxx"),
        ("proto-max-bulk-len 2gb", "*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$2000000000\r\nxx"),
        ("client-query-buffer-limit 1mb", "*100000000\r\n$3\r\nDEL\r\n"),
        ("client-query-buffer-limit 3gb", "*400000000\r\n$3\r\nDEL\r\n"),
    ] {
        let config = Config::from_text(&format!("appendonly yes\n{limits}")).expect(limits);
        let process = Process::start(config, with_increment(set.clone() + torn));
        assert_eq!(process.exit, None, "{limits}: {:#?}", process.log);
        assert_eq!(process.disk.text(INCREMENT), set, "{limits}");
    }
}

/// An `RPUSH` whose value is made of pieces of the file's own syntax.
fn random_push(rng: &mut Rng) -> String {
    let pieces = ["\r", "\n", "\r\n", "\0", "#", "*1\n$4\n", "*1\r\n$4\r\nEXEC\r\n"];
    let value: String = (0..rng.below(4)).map(|_| *rng.pick(&pieces).expect("a piece")).collect();
    command(&["RPUSH", "list", &value])
}

#[test]
fn an_aof_that_is_cut_at_any_byte_loads_every_complete_write() {
    for seed in 0..4 {
        let rng = &mut Rng::new(seed);
        let transaction = [command(&["MULTI"]), random_push(rng), random_push(rng), command(&["EXEC"])];
        let ends = [1, 2, 3].map(|count| transaction[..count].concat());
        let mut units = [random_push(rng), "#TS:1700000000\r\n".into(), transaction.concat()];
        units.rotate_left(seed as usize % 3);
        let mut complete = String::new();
        for unit in units {
            for (cut, zeros) in (0..unit.len()).flat_map(|cut| [(cut, 0), (cut, 1), (cut, 4096)]) {
                let is_between_commands = cut == 0 || ends.iter().any(|end| unit[..cut] == *end);
                if zeros > 0 && is_between_commands {
                    continue;
                }
                let text = [&complete, &unit[..cut], &"\0".repeat(zeros)].concat();
                let mut process = Process::start(append_only(), with_increment(&text));
                assert_eq!(process.exit, None, "seed {seed}, {text:?}: {:#?}", process.log);
                assert_eq!(process.disk.text(INCREMENT), complete, "seed {seed}, {text:?}");
                let length = format!(":{}\r\n", complete.matches("RPUSH").count());
                assert_eq!(process.call_on_new_conn("LLEN list"), length, "seed {seed}, {text:?}");
            }
            complete += &unit;
        }
    }
}

#[test]
fn parts_that_no_manifest_lists_are_not_overwritten() {
    let (base, increment) = (command(&["SET", "a", "1"]), command(&["SET", "b", "2"]));
    for manifest in [None, Some("# only a comment\n"), Some(LISTS_BASE)] {
        let mut files = vec![(BASE, base.as_bytes()), (INCREMENT, increment.as_bytes())];
        files.extend(manifest.map(|text| (MANIFEST, text.as_bytes())));
        let mut process = Process::start(append_only(), Disk::with(&files));
        assert_eq!(process.call_on_new_conn("SET c 3"), "+OK\r\n");
        assert_eq!(process.disk.text(BASE), base, "{manifest:?}");
        assert_eq!(process.disk.text(INCREMENT), increment, "{manifest:?}");
        let warning = "No AOF manifest lists the file appendonly.aof.1.incr.aof";
        assert!(process.log.iter().any(|line| line.starts_with(warning)), "{:#?}", process.log);
        let again = Process::start(append_only(), process.disk.after_crash());
        assert_eq!(again.node.keyspace(), process.node.keyspace(), "{manifest:?}");
    }
}

#[test]
fn the_aof_upgrade_can_be_repeated_after_a_disk_error() {
    for operation in [Operation::Create, Operation::Append, Operation::Commit] {
        let mut disk = Disk::with(&[("appendonly.aof", command(&["SET", "a", "1"]).as_bytes())]);
        disk.refuses = Some((operation, "manifest".into()));
        let process = Process::start(append_only(), disk);
        assert!(fatal_error(&process).starts_with("Can't move the old-style AOF"), "{:#?}", process.log);
        let mut again = Process::start(append_only(), process.disk.after_kill());
        assert_eq!(again.call_on_new_conn("GET a"), "$1\r\n1\r\n", "{:#?}", again.log);
    }
}
