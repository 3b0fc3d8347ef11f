//! The same commands on `ha-server` and on a real Redis 7.0, replies compared byte for byte.
//!
//! # Known differences, and why
//!
//! - The order of unordered replies: members of large sets, fields of large hashes, `KEYS`, channels, and
//!   patterns that match the same message. Our order depends only on the commands. Such replies are sorted
//!   before they are compared, or are not in the scripts.
//! - Random results: `RANDOMKEY`, `SPOP`, `SRANDMEMBER`, cursors. Only their shape is comparable.
//! - In Redis, `SORT … ALPHA` compares values only up to their first NUL byte (`strcoll`). Here the whole
//!   value counts. No such values are generated.
//! - `ZRANGEBYLEX`, `ZLEXCOUNT` and `ZREMRANGEBYLEX` are unspecified on a set whose scores differ. We use
//!   binary search and Redis scans small sets linearly, so even the removed members can differ. No such calls
//!   are generated.
//! - `HELP` and `DOCTOR` texts are our own, as are the sentences of `COMMAND DOCS`; `COMMAND LIST` names no
//!   subcommands.
//! - `FUNCTION STATS` names an engine only if there are libraries for it. It counts no functions, and
//!   `FUNCTION LIST` lists none.
//! - `CLIENT TRACKING` is refused; `LATENCY` has samples of commands, expiry and eviction only.
//! - On a replica, `MONITOR` and `SLOWLOG` omit a newer master's commands that have no equivalent in
//!   Redis 7.0.
//! - Byte counts (`MEMORY USAGE`, `CLIENT LIST`, `INFO memory`), which depend on the data structures.
//!   `MEMORY STATS` has no figures for single databases, scripts and the allocator.

mod bad_input;
mod command_docs;
mod config_defaults;
#[cfg(unix)]
mod debug_crash;
mod during_migrate;
mod eviction;
mod generated;
mod info_fields;
mod limits;
mod loading;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod resident_memory;
mod transcripts;

use std::collections::BTreeMap;

use core_types::Frame;
use system::compare::play;
use system::{Kind, Server, redis_or_skip};

fn run_script(script: &str) {
    let Some(real) = redis_or_skip(&[]) else { return };
    let ours = Server::start(Kind::Ours, &[]);
    play(ours.port(), real.port(), script);
}

macro_rules! scripts {
    ($($name:ident: $script:literal,)*) => {
        $(#[test]
        fn $name() {
            run_script(include_str!(concat!("../../scripts/", $script, ".txt")));
        })*
    };
}

scripts! {
    transactions_match_redis: "transactions",
    pubsub_commands_match_redis: "pubsub",
    blocking_commands_match_redis: "blocking",
    connection_commands_match_redis: "connection",
    client_commands_match_redis: "client",
    server_commands_match_redis: "server",
    limits_match_redis: "limits",
    replication_commands_match_redis: "replication",
    acl_users_match_redis: "users",
}

/// The `COMMAND` entry of each command and subcommand: arity, flags, key positions, ACL categories and tips.
fn command_table(server: &Server) -> BTreeMap<String, Vec<Frame>> {
    fn add(entries: &[Frame], table: &mut BTreeMap<String, Vec<Frame>>) {
        for entry in entries {
            let Frame::Array(fields) = entry else { panic!("no entry: {entry:?}") };
            let [Frame::Bulk(name), facts @ .., _key_specs, Frame::Array(subcommands)] = &fields[..] else {
                panic!("no entry: {entry:?}");
            };
            table.insert(String::from_utf8_lossy(name).into_owned(), facts.to_vec());
            add(subcommands, table);
        }
    }
    let Frame::Array(entries) = server.run("COMMAND") else { panic!("no table") };
    let mut table = BTreeMap::new();
    add(&entries, &mut table);
    table
}

#[test]
fn command_info_matches_redis_for_every_command() {
    let Some(real) = redis_or_skip(&[]) else { return };
    let (ours, real) = (command_table(&Server::start(Kind::Ours, &[])), command_table(&real));
    assert!(ours.len() > 300);
    let differences: String = ours
        .iter()
        .filter(|(name, facts)| real.get(*name) != Some(facts))
        .map(|(name, facts)| format!("{name}\n   ours:  {facts:?}\n   redis: {:?}\n", real.get(name)))
        .collect();
    assert!(differences.is_empty(), "{differences}");
}
