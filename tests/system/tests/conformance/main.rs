//! The same commands on `ha-server` and on a real Redis 7.0, replies compared byte for byte.
//!
//! # Known differences, and why
//!
//! - The order of what has none: members of large sets, fields of large hashes, `KEYS`, channels, patterns
//!   that match the same message. Ours follows from the commands alone. Such replies are sorted before they
//!   are compared, or are not in the scripts.
//! - What is drawn: `RANDOMKEY`, `SPOP`, `SRANDMEMBER`, cursors. Only their shape is comparable.
//! - `SORT … ALPHA` takes a value up to its first NUL byte for the whole of it in Redis (`strcoll`), here
//!   all of it counts. No such values are generated.
//! - `ZRANGEBYLEX`, `ZLEXCOUNT` and `ZREMRANGEBYLEX` on a set whose scores differ: what they mean there is left
//!   open by Redis. Ours searches by halves, Redis's small sets from one end, so that even what is removed can
//!   differ. No such calls are generated.
//! - `CONFIG SET maxclients` above what the system allows is taken; Redis refuses it.
//! - `HELP` and `DOCTOR` texts are our own, as are the sentences of `COMMAND DOCS`; `COMMAND LIST` names no subcommands.
//! - `FUNCTION STATS` names no engine.
//! - `CLIENT TRACKING` is refused; `LATENCY` has samples of commands, expiry and eviction only.
//! - Byte counts (`MEMORY USAGE`, `CLIENT LIST`, `INFO memory`), which depend on how things are kept.

mod bad_input;
mod command_docs;
mod config_defaults;
mod eviction;
mod generated;
mod info_fields;
mod limits;
mod standing_still;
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
    ($($name:ident)*) => {
        $(#[test]
        fn $name() {
            run_script( include_str!(concat!("../../scripts/", stringify!($name), ".txt")));
        })*
    };
}

scripts! { transactions pubsub blocking connection client server limits replication users }

/// What `COMMAND` shows of each command and subcommand: arity, flags, places of keys, ACL categories and tips.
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
fn every_command_is_declared_as_redis_declares_it() {
    let Some(real) = redis_or_skip(&[]) else { return };
    let ours = Server::start(Kind::Ours, &[]);
    let (ours, real) = (command_table(&ours), command_table(&real));
    assert!(ours.len() > 300);
    let differences: String = ours
        .iter()
        .filter(|(name, facts)| real.get(*name) != Some(facts))
        .map(|(name, facts)| format!("{name}\n   ours:  {facts:?}\n   redis: {:?}\n", real.get(name)))
        .collect();
    assert!(differences.is_empty(), "{differences}");
}
