//! What the scenes of the chapters tell: each is played as its author means it, one step after the other.
//!
//! The run stands in for the scene on paper and in browsers without scripts. So it holds what the page would say, and of the
//! messages only the first word between a client and its node after each turn.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use core_types::Millis;
use serde_json::{Map, Value, json};
use sim::Trace;
use sim::trace::Kind;

use chapters::data::Recording;
use chapters::scene::{self, Scene};

use crate::only::Only;

/// Whoever has this name writes from the beginning.
const CLIENT: &str = "client";
/// When the page shows a scene first, see `book/src/play/player.js`.
const BEGIN: u64 = 2000;
/// A reader needs a moment to see what has happened.
const MOMENT: u64 = 1000;
/// What has not come by then does not come.
const LONGEST: u64 = 60_000;
/// A longer sentence gets a second line.
const LINE: usize = 84;
/// Moments that are also marked on the line of their host, so that the figure has the hosts that decide.
const STATES: [(&str, &str); 4] = [
    ("election-started", "candidate"),
    ("no-majority", "not elected"),
    ("promoted", "master"),
    ("caught-up", "online"),
];

/// The run of each scene in the book.
pub(super) fn all(only: &Only) -> Vec<(&'static str, Recording)> {
    let chapters = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../src");
    let read = |file| std::fs::read_to_string(file).expect("the chapters can be read");
    let scenes: Vec<Scene> =
        crate::files(&chapters, "*.md").into_iter().flat_map(|file| scene::all(&read(file))).collect();
    // Names are made here once, and a recording lasts as long as the program.
    let name = |scene: &Scene| scene.recording().map(|name| &*name.leak());
    let meant = scenes.iter().filter_map(|scene| Some((name(scene).filter(|name| only.takes(name))?, scene)));
    meant.map(|(name, scene)| (name, played(scene).into())).collect()
}

/// What the engine answers.
fn ask(scene: &Scene, acts: &[Value], until: u64) -> Value {
    ask_with(scene, &scene.settings, acts, until)
}

fn ask_with(scene: &Scene, settings: &BTreeMap<String, String>, acts: &[Value], until: u64) -> Value {
    let request = json!({
        "version": 1, "scene": scene.scene, "seed": 1, "settings": settings, "acts": acts, "until": until,
    });
    let run: Value =
        serde_json::from_str(&play::run(&request.to_string())).expect("the engine answers in JSON");
    assert!(run["error"].is_null(), "the scene {:?} cannot be played: {}", scene.scene, run["error"]);
    run
}

/// When this moment comes, after `since` and for the nth time. `wanted` is its name, or its name and its host.
fn moment(run: &Value, wanted: &str, since: u64, times: usize) -> Option<u64> {
    let (name, host) = wanted.split_once(' ').map_or((wanted, None), |(name, host)| (name, Some(host)));
    let is = |moment: &&Value| moment["name"] == name && host.is_none_or(|host| moment["host"] == host);
    let moments = run["moments"].as_array()?.iter().filter(is);
    moments.filter_map(|moment| moment["at"].as_u64()).filter(|at| *at >= since).nth(times.saturating_sub(1))
}

fn played(scene: &Scene) -> Trace {
    let quiet = ask(scene, &[], 0);
    let hosts: Vec<String> = texts(&quiet["hosts"], "name");
    let client = hosts.iter().filter(|host| *host == CLIENT);
    let mut acts: Vec<Value> =
        client.map(|client| json!({ "at": 0, "do": "load", "client": client, "every": 500 })).collect();
    let mut now = BEGIN;
    for step in &scene.steps {
        if let Some(wanted) = &step.when {
            let at = moment(&ask(scene, &acts, LONGEST), wanted, now, 1);
            now = at.unwrap_or_else(|| panic!("`{wanted}` never comes in the scene {:?}", scene.scene))
                + MOMENT;
        }
        now += step.after;
        acts.extend(step.acts.iter().map(|act| timed(act, now, &hosts)));
    }
    let run = ask(scene, &acts, LONGEST);
    let end = match scene.settled.as_str() {
        // No question: something will have come of it by then.
        "" => now + 10 * MOMENT,
        settled => moment(&run, settled, BEGIN, scene.times)
            .unwrap_or_else(|| panic!("`{settled}` never comes in the scene {:?}", scene.scene)),
    };
    check_second_run(scene, &acts, end);
    to_trace(scene, &run, &acts, end.max(now) + 1)
}

/// A step's act as a request has it: with its time, and with the names of all other hosts in place of an empty `to`.
fn timed(act: &Map<String, Value>, at: u64, hosts: &[String]) -> Value {
    assert_eq!(play::Act::unknown_field(act), None, "an act has an unknown field");
    let mut act = Value::Object(act.clone());
    act["at"] = at.into();
    if let Some(from) = act["from"].as_array().filter(|_| act["to"] == json!([])) {
        act["to"] = hosts.iter().map(|host| json!(host)).filter(|host| !from.contains(host)).collect();
    }
    act
}

/// The second run repeats the acts before the answer. It must come to its own result, and not to that of the first run.
fn check_second_run(scene: &Scene, acts: &[Value], answered: u64) {
    let Some(again) = &scene.again else { return };
    let mut settings = scene.settings.clone();
    settings.insert(again.setting.clone(), again.value.clone());
    let before = acts.partition_point(|act| act["at"].as_u64() <= Some(answered));
    let run = ask_with(scene, &settings, &acts[..before], LONGEST);
    let name = format!("the scene {:?} with `{}`", scene.scene, again.value);
    assert!(moment(&run, &again.settled, BEGIN, 1).is_some(), "`{}` never comes in {name}", again.settled);
    assert!(moment(&run, &scene.settled, BEGIN, scene.times).is_none(), "{name} ends like the first run");
}

/// The run as a trace: what is done, what comes of it, and the first word of the client after each.
fn to_trace(scene: &Scene, run: &Value, acts: &[Value], end: u64) -> Trace {
    let list = |name: &str| run[name].as_array().into_iter().flatten();
    let asked = acts.iter().filter(|act| act["do"] == "ask").map(|act| (0, act));
    let all =
        asked.chain(list("moments").map(|moment| (1, moment))).chain(list("events").map(|event| (2, event)));
    let mut all: Vec<(u64, u8, &Value)> =
        all.map(|(order, what)| (what["at"].as_u64().unwrap_or_default(), order, what)).collect();
    all.retain(|(at, ..)| (BEGIN - MOMENT..=end).contains(at));
    all.sort_by_key(|(at, order, _)| (*at, *order));

    let mut trace = Trace::new(format!("The scene {}, played", scene.scene.as_deref().unwrap_or_default()));
    let mut exchange = Exchange::Due;
    let mut shown = BTreeSet::new();
    for (at, order, what) in all {
        let at = Millis(at);
        let text = |field: &str| what[field].as_str().unwrap_or_default();
        match (order, text("kind")) {
            (0, _) => trace.fault(at, format!("{}> {}", text("host"), text("command"))),
            (1, _) => {
                if let Some((_, label)) = STATES.iter().find(|(name, _)| *name == text("name")) {
                    trace.push(at, Kind::State { host: text("host").into(), label: (*label).into() });
                }
                lines(text("text")).into_iter().for_each(|line| trace.note(at, None, line));
            }
            (_, "fault") => trace.fault(at, text("label")),
            (_, "down") => trace.down(at, text("host")),
            (_, "up") => trace.up(at, text("host")),
            (_, "send") => {
                let next = match exchange {
                    Exchange::Due if text("from") == CLIENT && text("label").starts_with("SET ") => {
                        Exchange::Asked
                    }
                    Exchange::Asked if text("to") == CLIENT => Exchange::Done,
                    _ => continue,
                };
                exchange = next;
                let (from, to, label) = (text("from").into(), text("to").into(), text("label").into());
                let id = what["id"].as_u64().unwrap_or_default();
                shown.insert(id);
                trace.push(at, Kind::Send { id, from, to, label });
                continue;
            }
            (_, "receive" | "drop") => {
                let id = what["id"].as_u64().unwrap_or_default();
                if shown.remove(&id) {
                    let why = text("why").to_string();
                    let kind =
                        if text("kind") == "drop" { Kind::Drop { id, why } } else { Kind::Receive { id } };
                    trace.push(at, kind);
                }
                continue;
            }
            _ => continue,
        }
        exchange = Exchange::Due;
    }
    let is_there = |host: &String| {
        trace.events.iter().any(|event| match &event.kind {
            Kind::Send { from, to, .. } => [from, to].contains(&host),
            Kind::Down { host: other } | Kind::Up { host: other } | Kind::State { host: other, .. } => {
                other == host
            }
            _ => false,
        })
    };
    trace.hosts = texts(&run["hosts"], "name").into_iter().filter(is_there).collect();
    trace
}

/// How far the client's next exchange with its node is.
#[derive(Clone, Copy)]
enum Exchange {
    /// Something has happened: what the client hears next is worth showing.
    Due,
    Asked,
    Done,
}

/// A sentence in lines that the figure has room for.
fn lines(text: &str) -> Vec<String> {
    let mut lines = vec![String::new()];
    for word in text.split_whitespace() {
        let last = lines.last_mut().expect("there is one");
        if last.len() + word.len() >= LINE {
            lines.push(word.into());
        } else {
            last.push_str(if last.is_empty() { "" } else { " " });
            last.push_str(word);
        }
    }
    lines
}

fn texts(list: &Value, field: &str) -> Vec<String> {
    let items = list.as_array().into_iter().flatten();
    items.filter_map(|item| item[field].as_str().map(str::to_string)).collect()
}
