//! Loading files from other Redis versions, from servers with more types and commands, and after crashes.

use core_types::Millis;
use keyspace::rdb::crc64;
use node::config::Config;

use super::{BASE, INCREMENT, MANIFEST, append_only, command, fatal_error, plain};
use crate::harness::{Disk, Process, START};

/// An RDB file of this version, with `body` between its header and its EOF marker.
fn rdb(version: u32, body: &[u8]) -> Vec<u8> {
    let mut file = [format!("REDIS{version:04}").as_bytes(), body, &[255]].concat();
    if version >= 5 {
        file.extend_from_slice(&crc64(&file).to_le_bytes());
    }
    file
}

#[test]
fn a_single_file_aof_of_redis_6_becomes_the_base() {
    let commands = command(&["SELECT", "0"]) + &command(&["SET", "a", "1"]);
    let mixed = [&rdb(9, b"\xfe\x00\x00\x01b\x012")[..], commands.as_bytes()].concat();
    for (file, keys) in [(commands.as_bytes(), ":1\r\n"), (&mixed, ":2\r\n")] {
        let mut process = Process::start(append_only(), Disk::with(&[("appendonly.aof", file)]));
        assert_eq!(process.call_on_new_conn("DBSIZE"), keys, "{:#?}", process.log);
        assert_eq!(process.call_on_new_conn("SET c 3"), "+OK\r\n");
        assert!(!process.disk.files.contains_key("appendonly.aof"), "it has moved");
        assert_eq!(process.disk.files["appendonlydir/appendonly.aof"], file);
        let names = "file appendonly.aof seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n";
        assert_eq!(process.disk.text(MANIFEST), names);
        let mut again = Process::start(append_only(), process.disk.after_crash());
        assert_eq!(again.node.keyspace(), process.node.keyspace());
        again.call_on_new_conn("BGREWRITEAOF");
        assert_eq!(again.disk.files.len(), 3, "{:?}", again.disk.files.keys());
    }
}

#[test]
fn the_aof_upgrade_survives_a_crash_at_any_step() {
    let file = command(&["SET", "a", "1"]);
    let whole = Disk::with(&[("appendonly.aof", file.as_bytes())]);
    for moment in 0.. {
        let mut process = Process::new(append_only(), whole.clone(), 1, START);
        let left = (0..moment).find(|_| !process.step());
        let mut again = Process::start(append_only(), process.disk.after_crash());
        assert_eq!(again.call_on_new_conn("GET a"), "$1\r\n1\r\n", "after {moment} steps: {:#?}", again.log);
        if left.is_some() {
            assert!(moment > 6, "{moment}");
            break;
        }
    }
}

#[test]
fn an_incomplete_last_command_in_a_single_file_aof_is_truncated() {
    let preamble = rdb(9, b"\xfe\x00\x00\x01b\x012");
    let file = [&preamble[..], command(&["SET", "a", "1"]).as_bytes(), b"*3\r\n$3\r\nSE"].concat();
    let mut process = Process::start(append_only(), Disk::with(&[("appendonly.aof", &file)]));
    assert_eq!(process.call_on_new_conn("DBSIZE"), ":2\r\n", "{:#?}", process.log);
    let kept = &process.disk.files["appendonlydir/appendonly.aof"];
    assert_eq!(kept.len(), file.len() - 10);
}

#[test]
fn unsupported_data_is_reported_with_its_location() {
    let before = command(&["SET", "a", "1"]);
    let cut = command(&["MULTI"]) + &command(&["XADD", "s", "*", "f", "v"]);
    let payload = b"\x0f\x00\x0a\x00";
    let head = b"*4\r\n$7\r\nRESTORE\r\n$1\r\ns\r\n$1\r\n0\r\n$12\r\n";
    let restore = [&head[..], payload, &crc64(payload).to_le_bytes(), b"\r\n"].concat();
    for (tail, named) in [
        (command(&["PFADD", "h", "x"]).into_bytes(), "Unknown command 'PFADD' reading the append only file"),
        (cut.into_bytes(), "Unknown command 'XADD' reading the append only file"),
        (restore, "Unknown type 'stream' of key \"s\" in a command 'RESTORE' reading the append only file"),
        (
            command(&["SET", "a", "2", "IFGT", "1"]).into_bytes(),
            "Can't apply the command 'SET' (SET a 2 IFGT 1)",
        ),
        (command(&["INCR", "a", "2"]).into_bytes(), "Can't apply an unsupported form of the command 'INCR'"),
        (
            command(&["CLUSTER", "NEW"]).into_bytes(),
            "Can't apply an unsupported form of the command 'CLUSTER'",
        ),
    ] {
        let file = [before.as_bytes(), &tail].concat();
        let names = b"file appendonly.aof.1.incr.aof seq 1 type i\n";
        let process = Process::start(append_only(), Disk::with(&[(MANIFEST, names), (INCREMENT, &file)]));
        let text = fatal_error(&process);
        assert!(text.starts_with(named), "{text}");
        assert!(
            text.contains("appendonly.aof.1.incr.aof, at byte ") && text.contains("BGREWRITEAOF"),
            "{text}"
        );
        assert_eq!(process.disk.files[INCREMENT], file, "nothing was touched");
    }
    let file = rdb(10, b"\xfe\x02\x0f\x03log\x00");
    let process = Process::start(plain(), Disk::with(&[("dump.rdb", &file)]));
    let text = fatal_error(&process);
    assert!(text.contains("dump.rdb: key \"log\" in database 2 is a stream"), "{text}");
    // Types from newer servers, between two keys that could be loaded.
    for (version, value, named) in [
        (12, &b"\x18\x03odd"[..], "key \"odd\" in database 0 is a hash with fields that expire"),
        (14, b"\x1b\x03odd", "key \"odd\" in database 0 is a stream"),
        (14, b"\x1c\x03odd", "key \"odd\" in database 0 is a sparse array"),
    ] {
        let file = rdb(version, &[b"\xfe\x00\x00\x01k\x01v", value, b"\x00\x01l\x01v"].concat());
        let process = Process::start(plain(), Disk::with(&[("dump.rdb", &file)]));
        assert!(fatal_error(&process).contains(&format!("dump.rdb: {named}")), "{:#?}", process.log);
        let names =
            b"file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n";
        let parts = [(MANIFEST, &names[..]), (BASE, &file), (INCREMENT, before.as_bytes())];
        let process = Process::start(append_only(), Disk::with(&parts));
        assert!(fatal_error(&process).contains(&format!("base.rdb: {named}")), "{:#?}", process.log);
        assert_eq!(process.disk.files[BASE], file, "nothing was touched");
    }
    // Redis marks an unfinished slot import with an aux field, and Valkey with an opcode.
    let halves = rdb(14, b"\xfa\x10cluster-asm-task\x04task\xfe\x00\x00\x01k\x01v");
    let process = Process::start(plain(), Disk::with(&[("dump.rdb", &halves)]));
    assert!(fatal_error(&process).contains("slots whose migration was not complete"), "{:#?}", process.log);
    let halves = b"VALKEY080\xf3\x03job\x01\x00\x00\xff\0\0\0\0\0\0\0\0";
    let process = Process::start(plain(), Disk::with(&[("dump.rdb", halves)]));
    assert!(fatal_error(&process).contains("slots whose migration was not complete"), "{:#?}", process.log);
}

#[test]
fn a_compressed_file_is_refused_with_the_setting_to_change() {
    let file = b"VCS\x01\x01\x00\x01\x04\x22\x4d\x18";
    let names = b"file appendonly.aof.1.base.rdb seq 1 type b\n";
    for (config, disk) in [
        (plain(), Disk::with(&[("dump.rdb", file)])),
        (append_only(), Disk::with(&[(MANIFEST, names), (BASE, file)])),
    ] {
        let process = Process::start(config, disk);
        let text = fatal_error(&process);
        assert!(text.contains("compressed with LZ4") && text.contains("rdbcompression yes"), "{text}");
    }
}

#[test]
fn an_aof_with_script_load_and_newer_commands_is_loaded() {
    let commands: [&[&str]; 9] = [
        &["SCRIPT", "LOAD", "return 1"],
        &["FUNCTION", "FLUSH"],
        &["MULTI"],
        &["SET", "a", "x", "IFNE", "y"],
        &["MULTI"],
        &["SET", "b", "1"],
        &["EXEC"],
        &["SET", "{06S}moved", "1"],
        &["TRIMSLOTS", "RANGES", "1", "0", "0"],
    ];
    let file = commands.map(command).concat();
    let mut process = Process::start(append_only(), Disk::with(&[("appendonly.aof", file.as_bytes())]));
    let values = "*3\r\n$1\r\nx\r\n$1\r\n1\r\n$-1\r\n";
    assert_eq!(process.call_on_new_conn("MGET a b {06S}moved"), values, "{:#?}", process.log);
}

/// When a client's write replaces an expired key on a writable replica, no `DEL` is recorded.
#[test]
fn an_aof_write_can_replace_an_expired_key_of_another_type() {
    let file = command(&["SET", "a", "x", "PXAT", "1"]) + &command(&["RPUSH", "a", "y"]);
    let mut process = Process::start(append_only(), Disk::with(&[("appendonly.aof", file.as_bytes())]));
    assert_eq!(process.call_on_new_conn("LLEN a"), ":1\r\n", "{:#?}", process.log);
}

#[test]
fn every_rdb_version_loads_even_with_trailing_bytes() {
    for version in 1..=15 {
        let mut file = rdb(version, b"\xfe\x00\x00\x01k\x01v");
        file.extend_from_slice(&[0; 512]);
        let mut process = Process::start(plain(), Disk::with(&[("dump.rdb", &file)]));
        assert_eq!(process.call_on_new_conn("GET k"), "$1\r\nv\r\n", "version {version}: {:#?}", process.log);
        assert_eq!(process.call_on_new_conn("OBJECT IDLETIME k"), ":0\r\n");
        let process = Process::start(plain(), Disk::with(&[("dump.rdb", &file[..12])]));
        assert!(fatal_error(&process).contains("unexpected end"), "{:#?}", process.log);
    }
}

#[test]
fn lru_and_lfu_data_survive_a_restart() {
    for (policy, ask, reply) in [("allkeys-lru", "IDLETIME", ":70\r\n"), ("allkeys-lfu", "FREQ", ":6\r\n")] {
        let text = format!("maxmemory-policy {policy}\nlfu-decay-time 0\nlfu-log-factor 0");
        let config = Config::from_text(&text).expect("a good configuration");
        let mut process = Process::start(config.clone(), Disk::default());
        process.call_on_new_conn("SET k v");
        process.call_on_new_conn("GET k");
        process.pass(50_000);
        process.call_on_new_conn("SAVE");
        let mut again = Process::start_at(config, process.disk.after_crash(), START + Millis(70_000));
        again.pass(20_000);
        assert_eq!(again.call_on_new_conn(&format!("OBJECT {ask} k")), reply, "{policy}");
    }
}
