//! Reduces the run of a scene to a figure that fits one screen.
//!
//! The figure ends with the moment that settles the scene's question, and marks it. It has all faults, but no
//! routine moments, and only those writes that show something new.

use std::collections::{BTreeMap, BTreeSet};

use book_preprocessor::scene::Scene;
use core_types::Millis;
use serde_json::Value;
use sim::Trace;
use sim::trace::{Kind, MARK};

use super::{BEGIN, CLIENT, REACTION_TIME, list, text, time};

/// The first write of the figure comes before the reader's first step.
const START: u64 = BEGIN - REACTION_TIME;
/// A reply that takes more milliseconds than this is slow.
const SLOW_REPLY: u64 = 1000;
/// Moments that follow from others or from a reply. They are shown only if they settle the question.
const ROUTINE: [&str; 7] =
    ["all-know", "caught-up", "cluster-down", "partial-sync", "recovered", "refused", "unreachable"];
/// Moments that are drawn as a box on their host's lane, in place of their sentence.
const BOXES: [(&str, &str); 9] = [
    ("cluster-down", "refuses all commands"),
    ("election-started", "asks for votes"),
    ("fail", "flagged as FAIL"),
    ("full-sync", "starts a full sync"),
    ("no-majority", "not elected"),
    ("partial-sync", "partial resync"),
    ("promoted", "becomes master"),
    ("slow-reply", "gets a late reply"),
    ("unreachable", "still cannot write"),
];

/// The figure of a run up to `end`. `settling` is one of the run's moments.
pub(super) fn of(scene: &Scene, run: &Value, acts: &[Value], settling: Option<&Value>, end: u64) -> Trace {
    let mut trace = Trace::new(format!("The scene {}, played", scene.scene.as_deref().unwrap_or_default()));
    let is_at_client =
        |act: &&Value| list(run, "hosts").any(|host| host["name"] == act["host"] && host["kind"] == "client");
    let (sent, typed): (Vec<_>, Vec<_>) =
        acts.iter().filter(|act| act["do"] == "ask").partition(is_at_client);
    for act in typed {
        trace.fault(Millis(time(act)), format!("{}> {}", text(act, "host"), text(act, "command")));
    }
    add_faults(&mut trace, run);
    trace.events.retain(|event| (START..=end).contains(&event.at.0));
    add_writes(&mut trace, run, &sent, end);
    add_migrated_keys(&mut trace, run, end);
    add_demotions(&mut trace, run, end);
    add_moments(&mut trace, scene, run, settling, end);
    add_lanes(&mut trace, run);
    // Simultaneous crashes come first, so that they share a row.
    trace.events.sort_by_key(|event| (event.at, !matches!(event.kind, Kind::Down { .. })));
    trace
}

fn add_faults(trace: &mut Trace, run: &Value) {
    for event in list(run, "events") {
        let at = Millis(time(event));
        match text(event, "kind") {
            "fault" => trace.fault(at, text(event, "label")),
            "down" => trace.down(at, text(event, "host")),
            "up" => trace.up(at, text(event, "host")),
            _ => {}
        }
    }
}

/// Adds the commands that the reader has `sent` through a client, the first write with each kind of reply,
/// and the first write after each fault in the trace. Unanswered writes are left out.
fn add_writes(trace: &mut Trace, run: &Value, sent: &[&Value], end: u64) {
    let ask = list(run, "moments").find(|moment| moment["name"] == "ask");
    let changes = Vec::from_iter(trace.events.iter().map(|fault| fault.at.0));
    let (mut outcomes, mut last_shown) = (BTreeSet::new(), START);
    for request in list(run, "events").filter(|event| (START..end).contains(&time(event))) {
        let command = text(request, "label");
        let is_typed = sent.iter().any(|act| act["host"] == request["from"] && act["command"] == command);
        let is_write = request["from"] == CLIENT && command.starts_with("SET ");
        if !is_typed && !is_write {
            continue;
        }
        let Some(reply) = reply(run, request).filter(|reply| time(reply) <= end) else { continue };
        let status = first_words(text(reply, "label"), 1);
        // Redirections matter only where a slot moves.
        if status == "-MOVED" && ask.is_none() {
            continue;
        }
        let is_slow = fate(run, reply).is_some_and(|arrival| time(arrival) > time(request) + SLOW_REPLY);
        let is_new = outcomes.insert((status, is_slow));
        if is_typed || is_new || changes.iter().any(|at| (last_shown + 1..=time(request)).contains(at)) {
            last_shown = time(request);
            // The value of a generated write means nothing, and can be long.
            let label = if is_typed { command.into() } else { first_words(command, 2) };
            add_message(trace, run, request, &label);
            add_message(trace, run, reply, text(reply, "label"));
        }
    }
}

fn add_migrated_keys(trace: &mut Trace, run: &Value, end: u64) {
    for message in list(run, "events").filter(|event| time(event) <= end) {
        let label = text(message, "label");
        if label.starts_with("RESTORE-ASKING ") {
            add_message(trace, run, message, &first_words(label, 2));
        }
    }
}

fn first_words(label: &str, count: usize) -> String {
    Vec::from_iter(label.split(' ').take(count)).join(" ")
}

/// The event in which a message arrives or is lost.
fn fate<'a>(run: &'a Value, message: &Value) -> Option<&'a Value> {
    list(run, "events").find(|event| event["id"] == message["id"] && event["kind"] != "send")
}

/// The first status or error that a node sends back after the request has arrived.
fn reply<'a>(run: &'a Value, request: &Value) -> Option<&'a Value> {
    let arrival = fate(run, request).filter(|event| event["kind"] == "receive")?;
    list(run, "events").skip_while(|event| *event != arrival).find(|event| {
        (&event["from"], &event["to"]) == (&request["to"], &request["from"])
            && text(event, "label").starts_with(['+', '-'])
    })
}

fn add_message(trace: &mut Trace, run: &Value, message: &Value, label: &str) {
    let id = trace.send(Millis(time(message)), text(message, "from"), text(message, "to"), label);
    match fate(run, message) {
        Some(event) if event["kind"] == "drop" => trace.lose(Millis(time(event)), id, ""),
        Some(event) => trace.receive(Millis(time(event)), id),
        None => {}
    }
}

/// Adds a box where a master becomes a replica, because the engine has no moment for that.
fn add_demotions(trace: &mut Trace, run: &Value, end: u64) {
    let mut roles = BTreeMap::new();
    for state in list(run, "states").filter(|state| time(state) <= end) {
        let (host, role) = (text(state, "host"), text(state, "role"));
        if roles.insert(host, role) == Some("master") && role == "replica" {
            trace.state(Millis(time(state)), host, "becomes a replica");
        }
    }
}

fn add_moments(trace: &mut Trace, scene: &Scene, run: &Value, settling: Option<&Value>, end: u64) {
    for moment in list(run, "moments").filter(|moment| (START..=end).contains(&time(moment))) {
        let (at, name, settles) = (Millis(time(moment)), text(moment, "name"), Some(moment) == settling);
        // What settles the question at one host also matters at the others.
        let is_alike = settling.is_some_and(|last| last["name"] == name && last["host"] != moment["host"]);
        if ROUTINE.contains(&name) && !settles && !is_alike {
            continue;
        }
        // If the scene rewords a moment, the usual box does not describe it either.
        let words = scene.words.get(name);
        let sentence = words.map_or(text(moment, "text"), String::as_str);
        match BOXES.iter().find(|(boxed, _)| *boxed == name && words.is_none()) {
            Some((_, label)) => trace.state(at, text(moment, "host"), *label),
            None if !settles && !sentence.is_empty() => trace.note(at, None, sentence),
            // The mark goes to the previous row, which is the moment's cause.
            None => {}
        }
        if settles {
            return trace.note(at, None, format!("{MARK}{sentence}"));
        }
    }
}

/// Gives a lane and its initial role to each node, and to each other host that has an event.
fn add_lanes(trace: &mut Trace, run: &Value) {
    let active = std::mem::take(&mut trace.hosts);
    let mut hosts = Vec::from_iter(list(run, "hosts"));
    // Beside the first master, a client's arrows cross the fewest lanes.
    hosts.sort_by_key(|host| host["kind"] != "client");
    for host in hosts {
        let name = text(host, "name");
        if host["kind"] != "node" && !active.iter().any(|other| other == name) {
            continue;
        }
        let state = list(run, "states").find(|state| state["host"] == name).expect("every host has a state");
        let is_in_cluster = !state["serves"].is_null();
        match text(state, "role") {
            "" => trace.host(name),
            "replica" if is_in_cluster => {
                trace.state(Millis::ZERO, name, format!("replica of {}", text(state, "of")));
            }
            role => trace.state(Millis::ZERO, name, role),
        }
    }
}
