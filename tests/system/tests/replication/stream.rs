//! What a replica is sent: the stream of commands of `ha-server` and of a real Redis, byte for byte.

use std::time::Duration;

use system::compare::{RawClient, differences};
use system::{Kind, Server, redis_or_skip, wait};

const PATIENCE: Duration = Duration::from_secs(30);

/// Commands that come to the replicas in another form than they were sent in, and what is kept together.
const SCRIPT: &str = include_str!("../../scripts/replicated.txt");

#[test]
fn replicas_are_sent_the_same_stream() {
    compare("replicas_are_sent_the_same_stream", &[], SCRIPT);
}

/// What is typed goes on under the name that was typed, what the server writes under the command's own.
#[test]
fn renamed_commands_are_propagated_as_by_redis() {
    let names = [
        ["SET", "WRITE"],
        ["DEL", "SET"],
        ["KEYS", ""],
        ["FLUSHALL", "ADMINFLUSHALL"],
        ["SPOP", "grab"],
        ["EXPIRE", "later"],
        ["MULTI", "together"],
        ["EXEC", "done"],
        ["SELECT", "choose"],
        ["PUBLISH", "say"],
        ["BLPOP", "lwait"],
        ["AUTH", "login"],
        ["ZUNION", "merge"],
    ];
    let flags: Vec<&str> = names.iter().flat_map(|[own, other]| ["--rename-command", own, other]).collect();
    compare("renamed_commands_are_propagated_as_by_redis", &flags, include_str!("../../scripts/renamed.txt"));
}

/// Runs the script on both, and compares replies, streams and append-only files.
fn compare(test: &str, more: &[&str], script: &str) {
    let flags =
        ["--repl-ping-replica-period", "3600", "--enable-debug-command", "yes", "--appendonly", "yes"];
    let flags = [&flags, more].concat();
    let Some(real) = redis_or_skip(test, &flags) else { return };
    let ours = Server::start(Kind::Ours, &flags);
    ours.wait_until_loaded();
    let mut replicas = [&ours, &real].map(|server| attach(server.port()));
    let found = differences(ours.port(), real.port(), script, PATIENCE);
    assert!(found.is_empty(), "{found}");
    assert_same("the stream", &replicas.each_mut().map(stream));
    assert_same("the append-only file", &[&ours, &real].map(file));
}

fn assert_same(place: &str, [left, right]: &[Vec<String>; 2]) {
    for at in 0..left.len().max(right.len()) {
        let before = &right[at.saturating_sub(3)..at.min(right.len())];
        assert_eq!(left.get(at), right.get(at), "command {at} of {place}, behind {before:#?}");
    }
}

/// The commands in the append-only file, up to the one that says the end.
fn file(server: &Server) -> Vec<String> {
    let path = server.dir().join("appendonlydir/appendonly.aof.1.incr.aof");
    let read = || String::from_utf8_lossy(&std::fs::read(&path).unwrap_or_default()).into_owned();
    wait::until("the end in the append-only file", || read().to_lowercase().contains("the-end"));
    let text = read().replace("\r\n", " ").to_lowercase();
    text.split_inclusive(" *").map(mask_times).collect()
}

/// Asks for everything, and passes by the snapshot.
fn attach(port: u16) -> RawClient {
    let mut replica = RawClient::connect(port, PATIENCE);
    let answer = replica.call("PSYNC ? -1");
    assert!(answer.starts_with(b"+FULLRESYNC"), "{}", String::from_utf8_lossy(&answer));
    replica.skip_snapshot();
    replica
}

/// The commands up to the one that says the end.
fn stream(replica: &mut RawClient) -> Vec<String> {
    let (mut commands, mut pings) = (Vec::new(), 0);
    loop {
        // Redis writes its own words now in upper, now in lower case.
        let command = String::from_utf8_lossy(&replica.reply()).replace("\r\n", " ").to_lowercase();
        // A sign of life comes when the clock says so, whatever was written.
        if command == "*1 $4 ping " {
            pings += 1;
            assert!(pings < 60, "ten minutes of silence after {commands:?}");
            continue;
        }
        let last = command.contains("the-end") || command.starts_with('<');
        // Absolute times differ by the moment at which the two servers ran the command.
        let masked = mask_times(&command);
        commands.push(masked);
        if last {
            return commands;
        }
    }
}

/// Puts `<time>` for every number that can be a Unix time in milliseconds.
fn mask_times(command: &str) -> String {
    let words = command.split(' ').map(|word| {
        let is_time = word.len() == 13 && word.bytes().all(|byte| byte.is_ascii_digit());
        if is_time { "<time>" } else { word }
    });
    words.collect::<Vec<_>>().join(" ")
}
