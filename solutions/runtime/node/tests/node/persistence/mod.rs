//! Persistence: writing and loading RDB and append-only files. `transcripts/persistence.txt` has more.

mod blocking_saves;
mod corruption;
mod expiries;
mod final_save;
mod flushall;
mod other_versions;
mod rewrites;
mod write_errors;

use core_types::Millis;
use node::config::{Config, Fsync};
use node::{ConnId, FileEffect};

use crate::harness::{Disk, Operation, Process, START};

const MANIFEST: &str = "appendonlydir/appendonly.aof.manifest";
const BASE: &str = "appendonlydir/appendonly.aof.1.base.rdb";
const INCREMENT: &str = "appendonlydir/appendonly.aof.1.incr.aof";

fn command(words: &[&str]) -> String {
    let words = words.iter().map(|word| format!("${}\r\n{word}\r\n", word.len()));
    format!("*{}\r\n{}", words.len(), words.collect::<String>())
}

/// The last log line of a failed startup.
fn fatal_error(process: &Process) -> &str {
    assert_eq!(process.exit, Some(1), "{:#?}", process.log);
    process.log.last().expect("a reason")
}

fn plain() -> Config {
    Config::default()
}

fn append_only() -> Config {
    Config { appendonly: true, appendfsync: Fsync::Always, ..Config::default() }
}

#[test]
fn saved_data_survive_a_restart() {
    let mut process = Process::with("");
    process.call_on_new_conn("MSET a 1 b 2");
    process.call_on_new_conn("RPUSH list x y");
    process.call_on_new_conn("SET gone 1 PX 500");
    assert_eq!(process.call_on_new_conn("SAVE"), "+OK\r\n");
    let again = Process::start(plain(), process.disk.after_crash());
    assert_eq!(again.node.keyspace(), process.node.keyspace());
    let mut late = Process::new(plain(), process.disk.after_crash(), 1, START);
    late.now += Millis(1000);
    late.node.tick(late.now);
    late.work();
    assert_eq!(late.call_on_new_conn("DBSIZE"), ":3\r\n", "a master leaves out what has expired");
}

#[test]
fn bgsave_writes_a_point_in_time_snapshot() {
    let (mut process, client) = Process::with_client("");
    for number in 0..5_000 {
        process.call_before_disk(client, &format!("SET key:{number} {}", "x".repeat(50)));
    }
    assert_eq!(process.call_before_disk(client, "BGSAVE"), "+Background saving started\r\n");
    assert_eq!(process.call_before_disk(client, "BGSAVE"), "-ERR Background save already in progress\r\n");
    process.call_before_disk(client, "SET key:1 changed");
    process.call_before_disk(client, "FLUSHDB");
    assert!(process.call_before_disk(client, "INFO persistence").contains("rdb_bgsave_in_progress:1"));
    process.work();
    assert!(
        process.call_before_disk(client, "INFO persistence").contains("rdb_changes_since_last_save:5001")
    );
    let mut again = Process::start(plain(), process.disk.after_crash());
    assert_eq!(again.call_on_new_conn("DBSIZE"), ":5000\r\n");
    assert_eq!(again.call_on_new_conn("STRLEN key:1"), ":50\r\n");
}

#[test]
fn clients_get_a_loading_error_during_startup() {
    let mut process = Process::with("");
    process.call_on_new_conn("SET a 1");
    process.call_on_new_conn("SAVE");
    let mut again = Process::new(plain(), process.disk.after_crash(), 1, START);
    let client = again.client();
    assert_eq!(
        again.call_before_disk(client, "GET a"),
        "-LOADING Redis is loading the dataset in memory\r\n"
    );
    assert!(again.call_before_disk(client, "INFO persistence").contains("loading:1"));
    again.work();
    assert_eq!(again.call_before_disk(client, "GET a"), "$1\r\n1\r\n");
}

/// The driver holds clients back until `is_reading_data`, so this decides whether they can see `-LOADING`.
#[test]
fn a_node_without_data_is_never_reading_data() {
    for lines in ["", "appendonly yes", "appendonly yes\ncluster-enabled yes"] {
        let config = Config::from_text(lines).expect("a sound configuration");
        let mut disk = Disk::default();
        // The second start finds the empty files of the first.
        for _ in 0..2 {
            let mut process = Process::new(config.clone(), disk, 1, START);
            while process.step() {
                assert!(!process.node.is_reading_data(), "{lines}");
            }
            assert_eq!(process.call_on_new_conn("SAVE"), "+OK\r\n");
            disk = process.disk.after_crash();
        }
    }
    let mut process = Process::start(append_only(), Disk::default());
    process.call_on_new_conn("SET a 1");
    process.call_on_new_conn("BGREWRITEAOF");
    let mut again = Process::new(append_only(), process.disk.after_crash(), 1, START);
    while !again.node.is_reading_data() {
        assert!(again.step(), "the base has a key");
    }
}

#[test]
fn shutting_down_saves_if_there_are_save_points() {
    for (save, command, saved) in [
        (vec![(60, 2)], "SHUTDOWN", true),
        (vec![(60, 2)], "SHUTDOWN NOSAVE", false),
        (Vec::new(), "SHUTDOWN", false),
        (Vec::new(), "SHUTDOWN SAVE", true),
    ] {
        let mut process = Process::start(Config { save, ..plain() }, Disk::default());
        process.call_on_new_conn("SET a 1");
        assert_eq!(process.call_on_new_conn(command), "");
        assert_eq!(process.exit, Some(0));
        assert_eq!(process.disk.after_crash().files.contains_key("dump.rdb"), saved, "{command}");
    }
    let mut process = Process::with("");
    process.disk.refuses = Some((Operation::Create, "".into()));
    assert_eq!(process.call_on_new_conn("SHUTDOWN SAVE"), "-ERR Errors trying to SHUTDOWN. Check logs.\r\n");
    assert_eq!(process.exit, None);
}

#[test]
fn a_second_sigint_exits_without_finishing_the_save() {
    let config = Config { save: vec![(60, 2)], rdb_key_save_delay: 100_000, ..plain() };
    let mut process = Process::start(config, Disk::default());
    (0..20).for_each(|key| drop(process.call_on_new_conn(&format!("SET key:{key} 1"))));
    process.node.terminate(process.now, "SIGINT");
    process.pass(500);
    assert_eq!((process.exit, process.disk.files.len()), (None, 1), "a file that is not complete");
    process.node.terminate(process.now, "SIGINT");
    process.work();
    assert_eq!((process.exit, process.disk.files.len()), (Some(1), 0));
}

#[test]
fn a_reply_waits_until_the_aof_write_is_durable() {
    let mut process = Process::start(append_only(), Disk::default());
    let (writer, reader) = (process.client(), process.client());
    assert_eq!(process.call_before_disk(reader, "GET a"), "$-1\r\n");
    assert_eq!(process.call_before_disk(writer, "SET a 1"), "", "not on the disk yet");
    assert!(process.node.holds_back(writer));
    assert_eq!(process.call_before_disk(reader, "GET a"), "", "it saw what may still be lost");
    process.work();
    assert_eq!(process.take(writer), "+OK\r\n");
    assert_eq!(process.take(reader), "$1\r\n1\r\n");
    let mut again = Process::start(append_only(), process.disk.after_crash());
    assert_eq!(again.call_on_new_conn("GET a"), "$1\r\n1\r\n");
}

#[test]
fn writes_that_arrive_during_an_fsync_share_one_group_commit() {
    let mut process = Process::start(append_only(), Disk::default());
    let clients: Vec<ConnId> = (0..10).map(|_| process.client()).collect();
    for (number, client) in clients.iter().enumerate() {
        process.call_before_disk(*client, &format!("SET key:{number} 1"));
    }
    process.disk.history.clear();
    process.work();
    let appends = process.disk.history.iter().filter(|effect| matches!(effect, FileEffect::Append { .. }));
    assert_eq!(appends.count(), 2);
    for client in clients {
        assert_eq!(process.take(client), "+OK\r\n");
    }
}

#[test]
fn aof_files_have_the_names_and_content_that_redis_expects() {
    let mut process = Process::start(append_only(), Disk::default());
    process.call_on_new_conn("SET a 1");
    assert_eq!(
        process.disk.text(MANIFEST),
        "file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n"
    );
    assert_eq!(
        process.disk.text(INCREMENT),
        "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n"
    );
    assert_eq!(
        process.call_on_new_conn("BGREWRITEAOF"),
        "+Background append only file rewriting started\r\n"
    );
    assert_eq!(
        process.disk.text(MANIFEST),
        "file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.2.incr.aof seq 2 type i\n"
    );
    assert_eq!(process.disk.files.len(), 3, "{:?}", process.disk.files.keys());
}

#[test]
fn acknowledged_writes_survive_a_power_failure_at_any_moment() {
    end_at_any_moment(Fsync::Always, Disk::after_crash);
}

/// Simulates a killed process, whose unsynced writes survive.
#[test]
fn acknowledged_writes_survive_a_kill_under_any_appendfsync_policy() {
    for policy in [Fsync::Always, Fsync::EverySec, Fsync::No] {
        end_at_any_moment(policy, Disk::after_kill);
    }
}

/// Runs writes and rewrites, and stops the process after each disk operation in turn. Every acknowledged
/// write must survive.
fn end_at_any_moment(policy: Fsync, end: fn(&Disk) -> Disk) {
    let mut crashes = 0;
    for moment in 0.. {
        let config = Config { appendfsync: policy, ..append_only() };
        let mut process = Process::start(config, Disk::default());
        let client = process.client();
        let mut replies = String::new();
        let mut left = moment;
        for number in 1..=12 {
            process.send(client, &format!("SET key {number}\r\nINCR sum"));
            if number % 4 == 0 {
                process.send(client, "BGREWRITEAOF");
            }
            while left > 0 && process.step() {
                left -= 1;
            }
            replies += &process.take(client);
        }
        let acknowledged = replies.matches("+OK").count();
        crashes += 1;
        let mut again = Process::start(append_only(), end(&process.disk));
        assert_eq!(again.exit, None, "after {moment} steps: {:#?}", again.log);
        let found = again.call_on_new_conn("GET key");
        let number = found.lines().nth(1).map_or(0, |text| text.parse::<usize>().expect("a number"));
        assert!(number >= acknowledged, "after {moment} steps: {number} of {acknowledged}");
        assert_eq!(again.call_on_new_conn("SET key 99"), "+OK\r\n");
        if left > 0 {
            break;
        }
    }
    assert!(crashes > 20, "{crashes}");
}

#[test]
fn aof_load_truncated_repairs_nothing_but_the_end_of_the_file() {
    let mut process = Process::start(append_only(), Disk::default());
    process.call_on_new_conn("SET a 1");
    let whole = process.disk.text(INCREMENT).len();
    for tail in
        ["*3\r\n$3\r\nSET\r\n$1\r\nb", "*1\r\n$5\r\nMULTI\r\n*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$1\r\n2\r\n", "*"]
    {
        let mut disk = process.disk.after_crash();
        disk.files.get_mut(INCREMENT).unwrap().extend_from_slice(tail.as_bytes());
        let strict = Process::start(Config { aof_load_truncated: false, ..append_only() }, disk.clone());
        assert_eq!(strict.exit, Some(1));
        assert!(strict.log.last().unwrap().contains("redis-check-aof comes with Redis"), "{:#?}", strict.log);
        let mut again = Process::start(append_only(), disk);
        assert!(again.log.iter().any(|line| line.starts_with("!!! Warning: short read")), "{:#?}", again.log);
        assert_eq!(again.disk.text(INCREMENT).len(), whole);
        assert_eq!(again.call_on_new_conn("DBSIZE"), ":1\r\n");
        again.call_on_new_conn("SET c 1");
        assert_eq!(
            Process::start(append_only(), again.disk.after_crash()).call_on_new_conn("DBSIZE"),
            ":2\r\n"
        );
    }
    for broken in ["hello\r\n", "*0\r\n", "*1\r\n$x\r\n", "\0\0\0\0"] {
        let mut disk = process.disk.after_crash();
        let bytes = disk.files.get_mut(INCREMENT).unwrap();
        bytes.splice(23..23, broken.bytes());
        let again = Process::start(append_only(), disk);
        assert_eq!(again.exit, Some(1), "{broken}");
        let error = again.log.last().unwrap();
        assert!(error.starts_with("Bad file format reading the append only file"), "{error}");
        assert!(error.contains("redis-check-aof comes with Redis"), "{error}");
    }
}

#[test]
fn the_replication_id_and_offset_are_restored_from_an_rdb_file() {
    let mut process = Process::with("");
    // `PSYNC` creates a backlog, so the file gets a replication ID and offset.
    process.call_on_new_conn("PSYNC ? -1");
    process.call_on_new_conn("SELECT 3");
    process.call_on_new_conn("SET a 1");
    process.call_on_new_conn("SAVE");
    let (id, offset) = (process.node.replication_id(), process.node.replication_offset());
    let master = core_types::Endpoint::new("127.0.0.1", 1);
    let replica = Process::start(Config { replicaof: Some(master), ..plain() }, process.disk.after_crash());
    assert_eq!((replica.node.replication_id(), replica.node.replication_offset()), (id, offset));
    let mut again = Process::start(plain(), process.disk.after_crash());
    assert_ne!(again.node.replication_id(), id);
    let info = again.call_on_new_conn("INFO replication");
    assert!(offset.0 > 0 && info.contains(&format!("master_replid2:{id}")), "{info}");
    assert!(info.contains(&format!("second_repl_offset:{}", offset.0 + 1)), "{info}");
    assert!(info.contains(&format!("master_repl_offset:{offset}")), "{info}");
}

#[test]
fn saving_the_replication_id_requires_a_backlog() {
    let mut process = Process::with("");
    process.call_on_new_conn("SET a 1");
    process.call_on_new_conn("SAVE");
    let id = process.node.replication_id();
    let mut again = Process::start(plain(), process.disk.after_crash());
    assert!(!again.call_on_new_conn("INFO replication").contains(&id.to_string()));
}

#[test]
fn a_restarted_master_propagates_del_for_expired_keys() {
    let mut process = Process::with("");
    process.call_on_new_conn("PSYNC ? -1");
    process.call_on_new_conn("SET gone 1 PX 5");
    process.call_on_new_conn("SET stays 1");
    process.call_on_new_conn("SAVE");
    let offset = process.node.replication_offset();
    process.now += Millis(1000);
    let now = process.now;
    let again = Process::start_at(plain(), process.disk.after_crash(), now);
    assert_eq!(again.node.keyspace().len(0), 1);
    // The backlog holds `SELECT 0` and `DEL gone`, 23 bytes each.
    assert_eq!(again.node.log_window(), Some((offset, offset.plus(23 + 23))));
}
