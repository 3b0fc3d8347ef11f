//! The replies to commands that save, delete or read a file while another is being written. Real Redis is the judge.

use core_types::Frame;
use system::{Kind, Server, both, wait};

/// What is running: the command that has begun it, and the field of `INFO` that says so.
const RUNNING: [(&str, &str); 4] = [
    ("BGSAVE", "rdb_bgsave_in_progress"),
    ("BGREWRITEAOF", "aof_rewrite_in_progress"),
    ("CONFIG SET appendonly yes", "aof_rewrite_in_progress"),
    // A replica that takes all data.
    ("PSYNC ? -1", "rdb_bgsave_in_progress"),
];

const ASKED: [&str; 8] = [
    "SAVE",
    "BGSAVE",
    "BGSAVE SCHEDULE",
    "BGREWRITEAOF",
    "FLUSHALL",
    "DEBUG RELOAD",
    "CONFIG SET appendonly yes",
    "SHUTDOWN",
];

/// What is said, and then what `INFO` says of the jobs that wait.
fn ask(kind: Kind, (running, field): (&str, &str), asked: &str) -> String {
    let server = Server::start(kind, &["--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes"]);
    let mut client = server.client();
    for number in 0..8 {
        client.run(&format!("SET key:{number} 1"));
    }
    client.run("CONFIG SET rdb-key-save-delay 100000");
    let mut other = server.client();
    other.send(format!("{running}\r\n").as_bytes()).expect("the server listens");
    wait::until("the job in progress", || client.info(field) == "1");
    match client.try_call(&asked.split(' ').collect::<Vec<_>>()) {
        Ok(Frame::Error(text)) => format!("-{text}"),
        Ok(Frame::Simple(text)) => format!("+{text}"),
        Ok(other) => format!("{other:?}"),
        Err(_) => "the process ends".into(),
    }
}

#[test]
fn a_command_on_a_file_during_another_gets_the_reply_of_redis() {
    let kinds = both("a_command_on_a_file_during_another_gets_the_reply_of_redis");
    for running in RUNNING {
        for asked in ASKED {
            let results: Vec<String> = kinds.iter().map(|kind| ask(*kind, running, asked)).collect();
            assert!(
                results.iter().all(|text| *text == results[0]),
                "{asked} during {}: {results:#?}",
                running.0
            );
        }
    }
}
