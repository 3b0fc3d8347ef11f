//! Failed disk writes: the node keeps the unwritten data, and reports the error.

use node::config::{Config, Fsync};

use super::append_only;
use crate::harness::{Disk, Operation, Process};

fn every_second() -> Config {
    Config { appendfsync: Fsync::EverySec, aof_load_truncated: false, ..append_only() }
}

fn counter(process: &mut Process) -> String {
    let client = process.client();
    process.send(client, "SELECT 3");
    process.send(client, "GET n")
}

#[test]
fn a_failed_aof_append_is_retried_without_duplicating_data() {
    let mut process = Process::start(every_second(), Disk::default());
    let client = process.client();
    assert_eq!(process.say(client, "SELECT 3\r\nINCR n"), "+OK\r\n:1\r\n");
    process.disk.refuses = Some((Operation::Append, "incr"));
    assert_eq!(process.say(client, "INCR n"), ":2\r\n", "it was taken before the disk refused it");
    let refused = "-MISCONF Errors writing to the AOF file: No space left on device\r\n";
    assert_eq!(process.say(client, "INCR n"), refused);
    assert!(process.run("INFO persistence").contains("aof_last_write_status:err"));
    let mut again = Process::start(every_second(), process.disk.after_kill());
    assert_eq!(counter(&mut again), "$1\r\n1\r\n", "the file ends with a whole command: {:#?}", again.log);
    process.pass(3000);
    assert_eq!(process.say(client, "INCR n"), refused, "it is still full");
    process.disk.refuses = None;
    process.pass(1100);
    assert_eq!(process.say(client, "INCR n"), ":3\r\n", "{:#?}", process.log);
    assert!(process.log.contains(&"AOF write error looks solved, Redis can write again.".to_owned()));
    let mut again = Process::start(every_second(), process.disk.after_kill());
    assert_eq!(counter(&mut again), "$1\r\n3\r\n", "{:#?}", again.log);
}

#[test]
fn unwritten_commands_go_into_the_next_incremental_file() {
    let mut process = Process::start(every_second(), Disk::default());
    let client = process.client();
    process.say(client, "SELECT 3\r\nINCR n");
    process.disk.refuses = Some((Operation::Append, "1.incr"));
    process.say(client, "INCR n\r\nBGREWRITEAOF\r\nINCR n");
    assert_eq!(process.say(client, "INCR n"), ":4\r\n", "{:#?}", process.log);
    let mut again = Process::start(every_second(), process.disk.after_kill());
    assert_eq!(counter(&mut again), "$1\r\n4\r\n", "nothing is missing, and nothing is there twice");
    process.pass(5000);
    assert!(
        process.log.iter().any(|line| line.contains("rewrite finished successfully")),
        "{:#?}",
        process.log
    );
    let mut again = Process::start(every_second(), process.disk.after_kill());
    assert_eq!(counter(&mut again), "$1\r\n4\r\n", "{:#?}", again.log);
}

#[test]
fn a_failed_manifest_write_is_retried() {
    let mut process = Process::start(every_second(), Disk::default());
    process.run("INCR n");
    process.disk.refuses = Some((Operation::Append, "manifest"));
    process.run("BGREWRITEAOF");
    assert!(process.run("INCR n").starts_with("-MISCONF"), "{:#?}", process.log);
    let mut again = Process::start(every_second(), process.disk.after_kill());
    assert_eq!(again.run("GET n"), "$1\r\n1\r\n", "the old manifest is whole: {:#?}", again.log);
    process.disk.refuses = None;
    process.pass(2200);
    assert_eq!(process.run("INCR n"), ":2\r\n", "{:#?}", process.log);
    let mut again = Process::start(every_second(), process.disk.after_kill());
    assert_eq!(again.run("GET n"), "$1\r\n2\r\n", "{:#?}", again.log);
}

#[test]
fn a_failed_write_leaves_no_temporary_file() {
    let text = "enable-debug-command yes\nsave 3600 1\naclfile users.acl";
    let read = &mut |source: node::config::Source<'_>| match source {
        node::config::Source::File("users.acl") => Ok(Vec::new()),
        _ => Ok(text.into()),
    };
    let config = Config::from_args(&["redis.conf"], read).expect("a sound configuration");
    let mut process = Process::start(config, Disk::default());
    process.disk.refuses = Some((Operation::Append, "temp-"));
    process.run("SET a 1");
    for command in ["SAVE", "BGSAVE", "DEBUG RELOAD", "FLUSHALL", "ACL SAVE", "CONFIG REWRITE"] {
        process.run(command);
        let names: Vec<&String> = process.disk.files.keys().collect();
        assert!(names.is_empty(), "{command}: {names:?}");
    }
}

#[test]
fn save_can_overlap_with_bgsave_and_bgrewriteaof() {
    let mut process = Process::with("");
    process.run("SET a 1");
    let clients: Vec<_> = (0..4).map(|_| process.client()).collect();
    assert!(process.send(clients[0], "BGREWRITEAOF").ends_with("started\r\n"));
    assert_eq!(process.send(clients[1], "SAVE"), "");
    process.work();
    process.pass(100);
    assert_eq!(process.take(clients[1]), "+OK\r\n");
    // Redis blocks during a `SAVE`, so in Redis these commands would all run after it and succeed.
    assert_eq!(process.send(clients[1], "SAVE"), "");
    assert_eq!(process.send(clients[2], "SAVE"), "");
    assert_eq!(process.send(clients[3], "BGSAVE"), "+Background saving started\r\n");
    assert_eq!(
        process.send(clients[3], "BGREWRITEAOF"),
        "+Background append only file rewriting started\r\n"
    );
    process.work();
    process.pass(100);
    assert_eq!((process.take(clients[1]), process.take(clients[2])), ("+OK\r\n".into(), "+OK\r\n".into()));
    process.pass(300);
    assert!(process.run("INFO persistence").contains("rdb_saves:4"), "{:#?}", process.log);
    assert!(process.disk.files.keys().any(|name| name.ends_with("base.rdb")), "{:#?}", process.log);
}

#[test]
fn enabling_the_aof_during_a_rewrite_loses_no_write() {
    let (mut process, client) = Process::with_client("");
    process.send(client, "SET a 1\r\nBGREWRITEAOF\r\nSET b 1\r\nCONFIG SET appendonly yes");
    assert_eq!(process.send(client, "SHUTDOWN"), "-ERR Errors trying to SHUTDOWN. Check logs.\r\n");
    process.work();
    let mut again = Process::start(append_only(), process.disk.after_kill());
    assert_eq!(again.run("DBSIZE"), ":2\r\n", "{:#?}", process.log);
}
