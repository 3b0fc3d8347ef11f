//! AOF rewrites: the format of the files, how long they are kept, and loading them.

use core_types::Millis;
use node::config::{Access, Config};

use super::{MANIFEST, append_only, plain};
use crate::harness::{Disk, Operation, Process, START};

#[test]
fn an_expiry_extended_after_a_rewrite_survives_a_restart() {
    let mut process = Process::start(append_only(), Disk::default());
    for key in ["kept", "longer", "counter", "gone"] {
        process.run(&format!("SET {key} 1 PX 2500"));
    }
    process.run("BGREWRITEAOF");
    process.run("PERSIST kept");
    process.run("PEXPIRE longer 60000");
    process.run("INCR counter");
    process.run("PEXPIRE counter 50000");
    let mut again = Process::start_at(append_only(), process.disk.after_kill(), START + Millis(3000));
    assert_eq!(again.run("MGET kept longer counter gone"), "*4\r\n$1\r\n1\r\n$1\r\n1\r\n$1\r\n2\r\n$-1\r\n");
    assert_eq!(again.run("PTTL kept"), ":-1\r\n");
    assert_eq!(again.run("PTTL counter"), ":47000\r\n");
}

#[test]
fn no_key_expires_during_loading() {
    let mut process = Process::start(append_only(), Disk::default());
    process.run("SET kept 1 PX 2500");
    process.run("BGREWRITEAOF");
    process.run("PERSIST kept");
    let mut again = Process::new(append_only(), process.disk.after_kill(), 1, START);
    again.now += Millis(3000);
    while again.node.is_loading() {
        again.node.tick(again.now);
        assert!(again.step(), "{:#?}", again.log);
        again.now += Millis(100);
    }
    assert_eq!(again.run("GET kept"), "$1\r\n1\r\n");
}

#[test]
fn the_aof_base_can_be_written_as_timestamped_commands() {
    let config = Config { aof_use_rdb_preamble: false, aof_timestamp_enabled: true, ..append_only() };
    let mut process = Process::start(config.clone(), Disk::default());
    for command in ["RPUSH l a b", "HSET h f v", "ZADD z 1.5 m", "SADD s x", "SELECT 1", "SET k v PX 100000"]
    {
        process.run(command);
    }
    process.run("BGREWRITEAOF");
    let names = "file appendonly.aof.2.base.aof seq 2 type b\nfile appendonly.aof.2.incr.aof seq 2 type i\n";
    assert_eq!(process.disk.text(MANIFEST), names);
    let base = process.disk.text("appendonlydir/appendonly.aof.2.base.aof");
    assert!(base.starts_with("#TS:1000\r\n*2\r\n$6\r\nSELECT\r\n"), "{base}");
    process.run("SET after 1");
    let increment = process.disk.text("appendonlydir/appendonly.aof.2.incr.aof");
    assert!(increment.starts_with("*2\r\n$6\r\nSELECT\r\n"), "the second was told before: {increment}");
    let again = Process::start(append_only(), process.disk.after_crash());
    assert_eq!(again.node.keyspace(), process.node.keyspace());
}

#[test]
fn aof_disable_auto_gc_keeps_replaced_files() {
    let config = Config { aof_disable_auto_gc: true, ..append_only() };
    let mut process = Process::start(config, Disk::default());
    process.run("BGREWRITEAOF");
    process.run("BGREWRITEAOF");
    let names = "file appendonly.aof.3.base.rdb seq 3 type b\n\
                 file appendonly.aof.2.incr.aof seq 2 type h\n\
                 file appendonly.aof.2.base.rdb seq 2 type h\n\
                 file appendonly.aof.1.incr.aof seq 1 type h\n\
                 file appendonly.aof.1.base.rdb seq 1 type h\n\
                 file appendonly.aof.3.incr.aof seq 3 type i\n";
    assert_eq!(process.disk.text(MANIFEST), names);
    let again = Process::start(append_only(), process.disk.after_crash());
    assert_eq!(again.disk.files.len(), 3, "a start cleans up: {:?}", again.disk.files.keys());
    process.run("CONFIG SET aof-disable-auto-gc no");
    assert_eq!(process.disk.files.len(), 3, "{:?}", process.disk.files.keys());
}

#[test]
fn failing_aof_rewrites_back_off() {
    let config = Config { auto_aof_rewrite_min_size: 1, auto_aof_rewrite_percentage: 1, ..append_only() };
    let mut process = Process::start(config, Disk::default());
    process.disk.refuses = Some((Operation::Create, "temp-rewriteaof"));
    process.run(&format!("SET k {}", "x".repeat(1000)));
    let mut tried = Vec::new();
    for _ in 0..4 {
        process.pass(60_000);
        tried.push(process.log.iter().filter(|line| line.contains("rewriting started")).count());
    }
    assert_eq!(tried, [3, 4, 4, 5], "after each minute: {:#?}", process.log);
    process.disk.refuses = None;
    process.run("BGREWRITEAOF");
    assert!(process.run("INFO persistence").contains("aof_rewrites_consecutive_failures:0"));
}

#[test]
fn debug_loadaof_reloads_the_data_from_the_aof() {
    let text = "appendonly yes\nappendfsync always\nenable-debug-command yes";
    let config = Config::from_text(text).expect("a good configuration");
    let mut process = Process::start(config, Disk::default());
    process.run("SET a 1");
    process.run("BGREWRITEAOF");
    process.run("SELECT 3");
    process.run("SET b 1 PX 100000");
    process.run("DEBUG POPULATE 5");
    assert_eq!(process.run("DEBUG LOADAOF"), "+OK\r\n", "{:#?}", process.log);
    assert_eq!(process.run("DBSIZE"), ":2\r\n", "what was never written is gone");
    assert_eq!(process.run("SET c 1"), "+OK\r\n");
    let again = Process::start(append_only(), process.disk.after_crash());
    assert_eq!(again.node.keyspace(), process.node.keyspace());
}

#[test]
fn flushed_keys_do_not_return_after_a_restart() {
    let config = Config { save: vec![(3600, 1)], ..plain() };
    let mut process = Process::start(config.clone(), Disk::default());
    process.run("SET a 1");
    process.run("SAVE");
    let client = process.client();
    assert_eq!(process.send(client, "BGSAVE"), "+Background saving started\r\n");
    assert_eq!(process.send(client, "FLUSHALL"), "+OK\r\n");
    assert!(process.send(client, "INFO persistence").contains("rdb_bgsave_in_progress:0"));
    process.pass(200);
    assert_eq!(process.run("SET b 1"), "+OK\r\n", "a save that was given up is no failure");
    assert_eq!(Process::start(config, process.disk.after_kill()).run("DBSIZE"), ":0\r\n");
}

#[test]
fn no_snapshot_starts_while_data_is_loading() {
    let config = Config { enable_debug_command: Access::Yes, repl_diskless_sync: false, ..append_only() };
    // The first case is the load at startup.
    for load in [None, Some("DEBUG RELOAD"), Some("DEBUG LOADAOF"), Some("PSYNC ? -1\r\nDEBUG RELOAD")] {
        let mut process = Process::start(config.clone(), Disk::default());
        process.run("MSET a 1 b 2");
        let mut process = Process::new(config.clone(), process.disk.after_crash(), 1, START);
        let (loader, other) = (process.client(), process.client());
        if let Some(commands) = load {
            process.work();
            process.send(loader, commands);
        }
        assert_eq!(process.send(other, "CONFIG SET hz 20"), "+OK\r\n");
        for refused in ["CONFIG SET appendonly yes", "BGREWRITEAOF", "DEBUG RELOAD", "DEBUG LOADAOF"] {
            assert!(process.send(other, refused).starts_with("-LOADING"), "{load:?}: {refused}");
        }
        assert!(process.send(other, "INFO stats").contains("total_forks:0"), "{load:?}");
        process.pass(1_000);
        assert_eq!(process.run("DBSIZE"), ":2\r\n", "{load:?}");
        assert_eq!(Process::start(config.clone(), process.disk.after_crash()).run("DBSIZE"), ":2\r\n");
    }
}
