//! Runs the same scripts on our sentinel and on one of Redis 7.0. Both monitor the same master and know each
//! other.
//!
//! IDs, ports, times and cached `INFO` texts are masked. Everything else is compared byte for byte.
//!
//! # Known differences, and why
//!
//! - Several masters in `SENTINEL MASTERS` and `INFO sentinel` are sorted by name here, and in random order
//!   in Redis.
//! - A hostname (`resolve-hostnames yes`) is resolved when connecting, not when it is configured. A name that
//!   cannot be resolved is accepted, and shown until it resolves. See `sentinel_hostnames.rs`.
//! - `is-master-down-by-addr` treats a negative epoch as an old one. Redis treats it as a huge one, and
//!   votes.
//! - `SENTINEL CONFIG SET announce-ip ""` restores the default address. Redis then sends hellos without an
//!   address, and is forgotten.
//! - Hellos with port 0, an ID of the wrong length, or a non-numeric epoch are ignored here.
//! - `SENTINEL CONFIG` has the six options of 7.0, and sets several at a time, as 7.2 does. The text of
//!   `HELP` is our own.
//! - In the file, Redis puts an empty line before a batch of new lines. Values with spaces are quoted here,
//!   while Redis cannot read them back. Redis also adds `latency-tracking-info-percentiles`, `protected-mode`
//!   and `user default` lines with their default values.

use system::compare::play_masked;
use system::{Kind, Sentinel, Server, WATCHED, free_port, has_redis, watching};

use crate::sentinel_files::sentinel_lines;

struct Group {
    master: Server,
    replica: Server,
    /// Our sentinel, and Redis's.
    sentinels: [Sentinel; 2],
}

/// Starts our master, a Redis replica and both sentinels, and waits for discovery.
fn group() -> Option<Group> {
    if !has_redis() {
        return None;
    }
    let master = Server::start(Kind::Ours, &[]);
    let replica = Server::start_replica(Kind::Redis, &master, &[]);
    let lines = format!("# who\n{}# and no more\n", watching(master.port(), 2));
    let sentinels = [Kind::Ours, Kind::Redis].map(|kind| Sentinel::with_lines(kind, &lines));
    sentinels.iter().for_each(Sentinel::shorten_periods);
    sentinels.iter().for_each(|sentinel| sentinel.wait_until_it_knows(1, 1));
    Some(Group { master, replica, sentinels })
}

/// Runs a script on both sentinels, and fails if the replies differ.
fn compare(group: &Group, script: &str) {
    let dead = free_port().to_string();
    let ports = [0, 1].map(|side| group.sentinels[side].port());
    let script = script
        .replace("{master}", &group.master.port_text())
        .replace("{replica}", &group.replica.port_text())
        .replace("{dead}", &dead);
    let scripts = [0, 1].map(|side| script.replace("{me}", &ports[side].to_string()));
    let mask = |side: usize, reply: Vec<u8>| masked(&reply, ports[side], ports[1 - side]);
    play_masked(ports, [&scripts[0], &scripts[1]], mask);
}

/// Masks the parts of a reply that differ between runs or between sentinels.
fn masked(reply: &[u8], me: u16, peer: u16) -> Vec<u8> {
    let mut masked = String::new();
    let mut rest = reply;
    let mut before = String::new();
    while let Some(end) = rest.windows(2).position(|pair| pair == b"\r\n") {
        let head = String::from_utf8_lossy(&rest[..end]).into_owned();
        rest = &rest[end + 2..];
        let Some(length) = head.strip_prefix('$').and_then(|length| length.parse::<usize>().ok()) else {
            let is_client_id = before == "id";
            masked += if is_client_id { ": <id>" } else { &head };
            masked += "\r\n";
            continue;
        };
        let value = String::from_utf8_lossy(&rest[..length]).into_owned();
        rest = &rest[length + 2..];
        masked += &mask_of(&before, &value).unwrap_or_else(|| format!("${length} {value}"));
        masked += "\r\n";
        before = value;
    }
    masked += &String::from_utf8_lossy(rest);
    let masked = masked.replace(&me.to_string(), "<me>").replace(&peer.to_string(), "<peer>");
    mask_ages(&masked).into_bytes()
}

/// The placeholder for a bulk string that cannot be compared. `before` is the preceding string.
fn mask_of(before: &str, value: &str) -> Option<String> {
    let is_id = value.len() == 40 && value.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_count = ["info-refresh", "role-reported-time", "link-pending-commands", "slave-repl-offset"];
    match value {
        _ if is_id => Some("$ <id>".into()),
        _ if before.starts_with("last-") || is_count.contains(&before) => {
            Some(if value.parse::<u64>().is_ok() { "$ <number>" } else { "$ <no number>" }.into())
        }
        info if info.starts_with("# Server") => Some("$ <info>".into()),
        _ => None,
    }
}

/// Masks the age that precedes each `INFO` in `INFO-CACHE`.
fn mask_ages(text: &str) -> String {
    let lines: Vec<&str> = text.split("\r\n").collect();
    let is_age = |index: usize| lines.get(index + 1) == Some(&"$ <info>") && lines[index].starts_with(':');
    let shown = |index: usize| if is_age(index) { ": <age>" } else { lines[index] };
    (0..lines.len()).map(shown).collect::<Vec<_>>().join("\r\n")
}

#[test]
fn sentinel_queries_get_the_same_replies_as_in_redis() {
    let Some(group) = group() else { return };
    compare(&group, include_str!("../../scripts/sentinel.txt"));
}

#[test]
fn sentinel_reconfiguration_commands_match_redis() {
    let Some(group) = group() else { return };
    compare(&group, include_str!("../../scripts/sentinel_changes.txt"));
    // After a reset, everything is rediscovered.
    let [ours, real] = group.sentinels.each_ref();
    for sentinel in [ours, real] {
        assert_eq!(sentinel.run("SENTINEL RESET *"), core_types::Frame::Integer(2));
        sentinel.wait_until_it_knows(1, 1);
    }
    let script = format!(
        "a> SENTINEL MASTER {WATCHED}\na> SENTINEL REPLICAS {WATCHED}\na> SENTINEL SENTINELS {WATCHED}\n\
         a> SENTINEL CKQUORUM {WATCHED}\na> SENTINEL SET {WATCHED} quorum 3\na> SENTINEL CKQUORUM {WATCHED}\n\
         a> SENTINEL FLUSHCONFIG\n"
    );
    compare(&group, &script);
    let [ours, real] = [ours, real].map(|sentinel| lines_of(&group, sentinel));
    assert_eq!(ours, real);
}

/// Returns the kinds of the file's original lines, in order, and all `sentinel` lines. The latter are sorted,
/// because the two sentinels may list the masters in a different order.
fn lines_of(group: &Group, sentinel: &Sentinel) -> (Vec<String>, String) {
    let [ours, real] = group.sentinels.each_ref();
    let peer = if sentinel.port() == ours.port() { real } else { ours };
    let id = |sentinel: &Sentinel| sentinel.client().text("SENTINEL MYID");
    let text = sentinel.file();
    let text = text.replace(&id(sentinel), "<me>").replace(&id(peer), "<peer>");
    let text = text.replace(&sentinel.port().to_string(), "<me>").replace(&peer.port().to_string(), "<peer>");
    let (first, _) = text.split_once("# Generated by CONFIG REWRITE").expect("something was added");
    let kind = |line: &str| line.split(' ').take(2).collect::<Vec<_>>().join(" ");
    let kinds = first.lines().filter(|line| !line.trim().is_empty()).map(kind).collect();
    (kinds, sentinel_lines(&text).join("\n"))
}
