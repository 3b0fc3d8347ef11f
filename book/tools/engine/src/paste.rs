//! Reads a deployment from pasted configuration files and command output.
//!
//! A text is read correctly, or refused with the next step. Whatever has to be assumed is missing from
//! `read`, and has a warning. Of the text, only addresses, names of places, the master's name and validated
//! values get into the answer, because any line may hold a password.
//!
//! # The request
//!
//! `{"version": 1, "paste": ["…", "…"]}` has one text for each file or command, without prompts. The
//! shape of a line shows its format, so several files may also follow each other in one text. It reads:
//!
//! - `CLUSTER NODES`, `nodes.conf`, `CLUSTER SHARDS`, and the tables of `redis-cli --cluster`;
//! - `sentinel.conf`, and `SENTINEL MASTER`, `MASTERS`, `REPLICAS` and `SENTINELS`;
//! - `INFO`, `redis.conf` and `CONFIG GET`;
//! - `kubectl get pods -o wide`.
//!
//! A line that begins with `#paste` passes on what a prompt has shown about the lines after it. It has any of
//! the words `host=…`, `port=…`, `role=master`, `role=replica`, `filtered` (by `grep`, for example), `pod` or
//! `container` (where the command has run) and `changes` (the command changes the deployment). After
//! `#paste earlier`, the texts belong to an earlier paste. Within a file, a later directive overrides an
//! earlier one. Within a paste, the texts must agree about each node. A paste overrides the values of earlier
//! pastes.
//!
//! # The answer
//!
//! | field | meaning |
//! |---|---|
//! | `kind` | `replication`, `sentinel` or `cluster` |
//! | `hosts` | Empty if the text has only settings. See below. |
//! | `settings` | The values for all hosts. |
//! | `master_name` | The name in `sentinel monitor`, or `null`. |
//! | `read` | What the text states: `kind`, a setting, `<host>`, `<host> zone` or `<host> <directive>`. |
//! | `warnings` | Each has a `code`, and the `names` of the hosts, settings or formats that it is about. |
//! | `understood`, `ignored` | Each has a `line`, counted through all texts, a `name`, and perhaps `why`. |
//!
//! A host has a generated `name`, a `role` as in a scene, its own directives in `config`, and `down`. Its
//! `address`, `zone` and `machine` are empty, and its `port` is 0, where the text does not give them.
//!
//! A refusal has only `error`. It also has `"incomplete": true` if more text can make up for what is missing.

mod address;
mod cluster;
mod cluster_nodes;
mod directives;
mod error;
mod facts;
mod info;
mod pods;
mod reader;
mod records;
mod replies;
mod sentinel_group;
mod sentinels;
mod settings;
mod unmodelled;
mod unsupported_formats;
mod zones;

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use crate::error::Error;
use crate::request::VERSION;
use error::Refusal;
use facts::{Facts, Form, Host, Layout, Note, Role};

pub(crate) const MAX_TEXTS: usize = 100;
const MAX_BYTES: usize = 1024 * 1024;

#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum Deployment {
    Read(Box<Answer>),
    Incomplete { version: u64, error: String, incomplete: bool },
}

#[derive(Serialize)]
pub(crate) struct Answer {
    version: u64,
    kind: &'static str,
    hosts: Vec<Host>,
    settings: BTreeMap<&'static str, String>,
    master_name: Option<String>,
    read: BTreeSet<String>,
    warnings: Vec<Warning>,
    understood: Vec<Note>,
    ignored: Vec<Note>,
}

#[derive(Serialize)]
struct Warning {
    code: &'static str,
    names: BTreeSet<String>,
}

pub(crate) fn read(texts: &[&str]) -> Result<Deployment, Error> {
    let facts = match texts.iter().map(|text| text.len()).sum::<usize>() {
        0..=MAX_BYTES => reader::read(texts),
        _ => Err(Refusal::TooLong),
    };
    match facts.and_then(answer) {
        Ok(answer) => Ok(Deployment::Read(Box::new(answer))),
        Err(refusal) if refusal.is_incomplete() => {
            Ok(Deployment::Incomplete { version: VERSION, error: refusal.to_string(), incomplete: true })
        }
        Err(refusal) => Err(Error::Invalid(refusal.to_string())),
    }
}

fn answer(mut facts: Facts) -> Result<Answer, Refusal> {
    let kind = kind(&facts)?;
    let mut layout = match kind {
        "cluster" => cluster::layout(&mut facts)?,
        _ => sentinel_group::layout(&facts, kind == "sentinel")?,
    };
    let settings = settings::resolve(&mut facts, &mut layout, kind == "cluster")?;
    unsupported_formats::check(&facts, &mut layout, kind, !settings.is_empty())?;
    pods::place(&facts.pods, &mut layout);
    zones::check(&facts, &mut layout);
    let Layout { hosts, mut read, mut warnings, .. } = layout;
    if kind != "replication" {
        read.insert("kind".into());
    }
    warnings.append(&mut facts.warnings);
    facts.notes.sort_by_key(|note| note.line);
    let (understood, ignored) = facts.notes.into_iter().partition(|note| note.why.is_none());
    Ok(Answer {
        version: VERSION,
        kind,
        hosts,
        settings,
        master_name: facts.master_name,
        read,
        warnings: warnings.into_iter().map(|(code, names)| Warning { code, names }).collect(),
        understood,
        ignored,
    })
}

fn kind(facts: &Facts) -> Result<&'static str, Refusal> {
    let states = |wanted| facts.sections.iter().any(|section| section.cluster_enabled == Some(wanted));
    let is_cluster = states(true) || !facts.members.is_empty();
    let is_monitored = facts.sections.iter().any(|section| section.is_sentinel);
    // Redis refuses to start with both `replicaof` and `cluster-enabled yes` in its file.
    let follows = facts.sections.iter().any(|section| {
        section.form == Form::File && section.role == Some(Role::Replica) && section.master.is_some()
    });
    match (is_cluster, is_monitored) {
        (true, true) => Err(Refusal::ClusterAndSentinel),
        (true, false) if states(false) || follows => Err(Refusal::ClusterAndStandalone),
        (true, false) => Ok("cluster"),
        (false, true) => Ok("sentinel"),
        (false, false) => Ok("replication"),
    }
}
