//! The replies to commands that save, delete or read a file during a background save, compared with Redis.

use core_types::Frame;
use system::compare::alike;
use system::topology::together;
use system::{Kind, Server, wait, words};

/// The command that starts a background job, and the `INFO` field that shows it is running.
const RUNNING: [(&str, &str); 4] = [
    ("BGSAVE", "rdb_bgsave_in_progress"),
    ("BGREWRITEAOF", "aof_rewrite_in_progress"),
    ("CONFIG SET appendonly yes", "aof_rewrite_in_progress"),
    // A replica requests a full sync.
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

/// The reply to `asked` while a job is running.
fn reply_during(kind: Kind, (running, field): (&str, &str), asked: &str) -> String {
    let server = Server::start(kind, &[]);
    let mut client = server.client();
    for number in 0..8 {
        client.run(&format!("SET key:{number} 1"));
    }
    // The job takes four seconds: long enough for a machine that is busy.
    client.ok("CONFIG SET rdb-key-save-delay 500000");
    let mut other = server.client();
    other.send(format!("{running}\r\n").as_bytes()).expect("the server listens");
    wait::until("the job in progress", || client.info(field) == "1");
    match client.try_call(&words(asked)) {
        Ok(Frame::Error(text)) => format!("-{text}"),
        Ok(Frame::Simple(text)) => format!("+{text}"),
        Ok(other) => format!("{other:?}"),
        Err(_) => "the process ends".into(),
    }
}

#[test]
fn commands_during_a_background_save_get_the_same_replies_as_in_redis() {
    for running in RUNNING {
        alike(|kind| {
            together(ASKED, |asked| {
                format!("{asked} during {}: {}", running.0, reply_during(kind, running, asked))
            })
        });
    }
}
