//! Compares the replication streams of `ha-server` and Redis byte for byte.

use system::compare::{assert_alike, play};
use system::{Client, Kind, Server, fake_replica, quoted_cases, redis_or_skip, wait};

/// Commands that are rewritten for replication, or wrapped in a transaction.
const SCRIPT: &str = include_str!("../../scripts/replicated.txt");

#[test]
fn the_replication_stream_matches_redis() {
    compare(&[], SCRIPT);
}

/// A client's command is propagated under the name that the client used. A command that the server generates
/// has its original name.
#[test]
fn propagation_of_renamed_commands_matches_redis() {
    let names = quoted_cases(include_str!("../../scripts/streams.txt"), "renamed");
    let flags: Vec<&str> = names.iter().flat_map(|pair| ["--rename-command", &pair[0], &pair[1]]).collect();
    compare(&flags, include_str!("../../scripts/renamed.txt"));
}

/// Runs the script on both, and compares replies, streams and append-only files.
fn compare(more: &[&str], script: &str) {
    let flags = ["--repl-ping-replica-period", "3600", "--appendonly", "yes"];
    let flags = [&flags, more].concat();
    let Some(real) = redis_or_skip(&flags) else { return };
    let ours = Server::start(Kind::Ours, &flags);
    let mut replicas = [&ours, &real].map(|server| fake_replica(server, 7777));
    play(ours.port(), real.port(), script);
    let [to_ours, to_real] = replicas.each_mut().map(stream);
    assert_alike("the stream", &to_ours, &to_real);
    assert_alike("the append-only file", &file(&ours), &file(&real));
}

/// The commands in the append-only file, once the end marker is in it.
fn file(server: &Server) -> Vec<String> {
    let path = server.dir().join("appendonlydir/appendonly.aof.1.incr.aof");
    let read = || String::from_utf8_lossy(&std::fs::read(&path).unwrap_or_default()).into_owned();
    wait::until("the end in the append-only file", || read().to_lowercase().contains("the-end"));
    let text = read().replace("\r\n", " ").to_lowercase();
    text.split_inclusive(" *").map(mask_times).collect()
}

/// The commands in the stream, up to the end marker.
fn stream(replica: &mut Client) -> Vec<String> {
    let (mut commands, mut pings) = (Vec::new(), 0);
    loop {
        // Redis's generated commands vary in case.
        let command = String::from_utf8_lossy(&replica.next_bytes()).replace("\r\n", " ").to_lowercase();
        // Periodic PINGs depend on the clock, not on the writes.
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

/// Replaces every number that could be a Unix time in milliseconds with `<time>`.
fn mask_times(command: &str) -> String {
    let words = command.split(' ').map(|word| {
        let is_time = word.len() == 13 && word.bytes().all(|byte| byte.is_ascii_digit());
        if is_time { "<time>" } else { word }
    });
    words.collect::<Vec<_>>().join(" ")
}
