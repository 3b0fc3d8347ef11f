//! `cargo workbook drill N`: runs the learner's code in real nodes, breaks something, and tells what happens.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use terminal::say;

use super::cluster;
use super::picture::{Facts, Picture};
use super::shape::{Shape, UpOptions};
use super::{nodes_folder, pause, talk, watch};
use crate::repo::Repo;

/// How long to look at most; and how long nothing may change before it is over.
const LONGEST: Duration = Duration::from_secs(45);
const QUIET: Duration = Duration::from_secs(6);

/// What happens in the drill of a lab.
struct Drill {
    /// Printed before it happens.
    announcement: &'static str,
    incident: Incident,
}

enum Incident {
    /// This node crashes.
    Crash(&'static str),
    /// This node crashes, and is started again.
    Restart(&'static str),
    /// The connections between the master and its replicas break.
    Disconnect,
}

fn of(lab: u32) -> Option<Drill> {
    let (announcement, incident) = match lab {
        0 => (
            "The replica crashes and starts again. All bytes between the two nodes pass through your code.",
            Incident::Restart("replica"),
        ),
        1 => (
            "The replica crashes and starts again. It has to do the handshake, load a snapshot, and follow the stream.",
            Incident::Restart("replica"),
        ),
        2 => (
            "The connection between master and replica breaks. Can the replica continue where it was?",
            Incident::Disconnect,
        ),
        3 => (
            "The replica in the middle of the tree crashes and starts again. Two others depend on it.",
            Incident::Restart("replica-1"),
        ),
        4 | 5 => (
            "The master crashes. Three sentinels have to notice, agree, and promote a replica.",
            Incident::Crash("master"),
        ),
        6..=9 => (
            "A master of the cluster crashes. The others have to notice, and its replica has to win an election.",
            Incident::Crash("node-0"),
        ),
        _ => return None,
    };
    Some(Drill { announcement, incident })
}

/// Starts nodes with what is written in the lab, breaks something, and tells what follows.
pub(crate) fn drill(repo: &Repo, lab: u32, keep: bool, port: Option<u16>) -> Result<(), String> {
    let drill = of(lab).ok_or_else(|| {
        let about = if lab == 10 { "its answers are drills themselves" } else { "there is no such lab" };
        format!("lab {lab} has no code that a node runs: {about}")
    })?;
    let before = credits(repo);
    cluster::up(repo, &UpOptions::for_drill(lab, port))?;
    let result = play(repo, &drill, &before);
    if !keep {
        cluster::down(repo);
        println!();
    }
    result
}

fn play(repo: &Repo, drill: &Drill, before: &BTreeSet<Credit>) -> Result<(), String> {
    let plan = cluster::plan(repo);
    let nodes = plan.nodes();
    let picture = || cluster::picture(repo, &plan);
    let mut facts = picture().facts;
    say!("  {}\n", drill.announcement);
    match drill.incident {
        Incident::Crash(name) => cluster::kill(repo, &plan.find(name)?)?,
        Incident::Restart(name) => {
            cluster::kill(repo, &plan.find(name)?)?;
            print_changes(&mut facts, &picture());
            cluster::start_missing(repo, &plan)?;
        }
        Incident::Disconnect => drop(talk::ask(nodes[0].port, "CLIENT KILL TYPE replica")?),
    }
    let (mut looked, mut quiet) = (Duration::ZERO, Duration::ZERO);
    while looked < LONGEST && quiet < QUIET {
        pause();
        looked += super::PAUSE;
        quiet = if print_changes(&mut facts, &picture()) { Duration::ZERO } else { quiet + super::PAUSE };
    }
    say!("\n  How it ends:\n");
    cluster::state(repo, &plan).print();
    if plan.shape == Shape::Cluster {
        // Where a key belongs is decided only when a client asks for one.
        for (node, key) in nodes.iter().zip(["lamp", "table", "chair", "{shop}:stock", "bed", "shelf"]) {
            let _ = talk::ask(node.port, &format!("GET {key}"));
        }
        pause();
    }
    credit(repo, before);
    println!();
    Ok(())
}

/// Tells which decisions were the learner's since then, in their order.
fn credit(repo: &Repo, before: &BTreeSet<Credit>) {
    // The same words of several nodes, or of one that was started again, are one line.
    let mut decisions: Vec<(&str, BTreeSet<&str>)> = Vec::new();
    let all = credits(repo);
    for Credit { node, message, .. } in all.difference(before) {
        match decisions.iter_mut().find(|(other, _)| other == message) {
            Some((_, nodes)) => drop(nodes.insert(node)),
            None => decisions.push((message, BTreeSet::from([&**node]))),
        }
    }
    say!("\n  Decided by your code, as the nodes' logs say:\n");
    if decisions.is_empty() {
        say!("      nothing: the reference stood in for what is not written yet");
    }
    for (message, nodes) in decisions {
        say!("      {}: {message}", Vec::from_iter(nodes).join(", "));
    }
}

/// Prints what has changed; true if anything has.
fn print_changes(facts: &mut Facts, now: &Picture) -> bool {
    // How often an exercise has run changes all the time.
    let news = watch::changes(facts, &now.facts);
    news.iter().for_each(|change| say!("      {change}"));
    facts.clone_from(&now.facts);
    !news.is_empty()
}

/// A line in which a log gives the learner credit. The earliest is the smallest.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Credit {
    when: String,
    node: String,
    message: String,
}

impl Credit {
    /// `8466:X 23 Dec 2026 00:50:31.149 # +sdown …, judged by your code (4.5)`
    fn parse(node: &str, line: &str) -> Option<Credit> {
        let (head, message) = line.split_once(['#', '*'])?;
        let (_, when) = head.split_once(' ')?;
        let [when, node, message] = [when, node, message].map(|text| text.trim().to_owned());
        message.contains("by your code").then_some(Credit { when, node, message })
    }
}

fn credits(repo: &Repo) -> BTreeSet<Credit> {
    let files = fs::read_dir(nodes_folder(repo)).into_iter().flatten().flatten().map(|entry| entry.path());
    let logs = files.filter(|path| path.extension().is_some_and(|extension| extension == "log"));
    let lines = logs.flat_map(|path| {
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let log = fs::read_to_string(&path).unwrap_or_default();
        log.lines().filter_map(|line| Credit::parse(&name, line)).collect::<Vec<_>>()
    });
    lines.collect()
}
