//! Compares `COMMAND DOCS`, the source of `redis-cli`'s help and hints, with Redis 7.0 for every command that
//! we have.
//!
//! # Known differences, and why
//!
//! - Summaries are our own sentences.
//! - `complexity` is only the formula, without the explanation of its variables. It is missing where Redis
//!   gives no formula.
//! - `history` names the versions that brought new arguments, and no other changes.
//! - `replaced_by` shows the call itself.
//! - `SENTINEL FAILOVER` has the option `COORDINATED`, as in Valkey 9.

use std::collections::{BTreeMap, BTreeSet};

use core_types::Frame;
use system::reply::text_of;
use system::{Client, Kind, Sentinel, Server, redis_or_skip, watching};

/// The fields of each command and subcommand by its full name, in the order in which they are sent.
type Docs = BTreeMap<String, Vec<(String, Frame)>>;

fn docs(mut client: Client) -> Docs {
    fn add(answer: Frame, docs: &mut Docs) {
        let Frame::Map(commands) = answer else { panic!("no map: {answer:?}") };
        for (name, fields) in commands {
            let Frame::Map(fields) = fields else { panic!("no map: {fields:?}") };
            let mut kept = Vec::new();
            for (field, value) in fields {
                match &*text_of(&field) {
                    "subcommands" => add(value, docs),
                    field => kept.push((field.to_owned(), value)),
                }
            }
            docs.insert(text_of(&name), kept);
        }
    }
    client.run("HELLO 3");
    let mut docs = Docs::new();
    add(client.run("COMMAND DOCS"), &mut docs);
    docs
}

/// The formula at the beginning of a complexity: `O(N*M)` of `O(N * M) worst case …`.
fn formula(complexity: &str) -> Option<String> {
    let mut open = 0;
    let end = complexity.find(|char| {
        open += i32::from(char == '(') - i32::from(char == ')');
        char == ')' && open == 0
    })?;
    complexity.starts_with("O(").then(|| complexity[..=end].replace(' ', ""))
}

/// The versions in a command's `history` field.
fn versions(history: &Frame) -> BTreeSet<String> {
    let Frame::Set(entries) = history else { panic!("no set: {history:?}") };
    let version = |entry: &Frame| match entry {
        Frame::Array(entry) => text_of(&entry[0]),
        other => panic!("no entry: {other:?}"),
    };
    entries.iter().map(version).collect()
}

/// The comparable part of a field, if it has one.
fn fact(field: &str, value: &Frame) -> Option<Frame> {
    match field {
        "summary" | "history" => None,
        "complexity" => formula(&text_of(value)).map(Frame::Simple),
        "replaced_by" => {
            let instead = text_of(value);
            let command = instead.trim_start_matches('`').split(['`', ' ']).next().unwrap_or_default();
            Some(Frame::Simple(command.to_owned()))
        }
        _ => Some(value.clone()),
    }
}

fn compare(ours: Docs, mut real: Docs) {
    assert!(ours.len() > 50);
    for (name, ours) in ours {
        let real = real.remove(&name).unwrap_or_else(|| panic!("Redis has no {name}"));
        let facts = |fields: &[(String, Frame)]| -> Vec<(String, Frame)> {
            let facts = fields.iter().filter_map(|(name, value)| Some((name.clone(), fact(name, value)?)));
            facts.collect()
        };
        assert_eq!(facts(&ours), facts(&real), "{name}");
        let history = |fields: &[(String, Frame)]| {
            let history = fields.iter().find(|(name, _)| name == "history");
            history.map(|(_, value)| versions(value)).unwrap_or_default()
        };
        assert!(history(&ours).is_subset(&history(&real)), "{name}: {ours:?}\n{real:?}");
        assert!(ours.iter().any(|(field, value)| field == "summary" && !text_of(value).is_empty()), "{name}");
    }
}

#[test]
fn command_docs_of_a_node_match_redis() {
    let Some(real) = redis_or_skip(&[]) else { return };
    compare(docs(Server::start(Kind::Ours, &[]).client()), docs(real.client()));
}

#[test]
fn command_docs_of_a_sentinel_match_redis() {
    let Some(master) = redis_or_skip(&[]) else { return };
    let [ours, real] =
        [Kind::Ours, Kind::Redis].map(|kind| Sentinel::with_lines(kind, &watching(master.port(), 1)));
    let mut ours = docs(ours.client());
    let failover = ours.remove("sentinel|failover");
    assert!(format!("{failover:?}").contains("COORDINATED"), "{failover:?}");
    compare(ours, docs(real.client()));
}
