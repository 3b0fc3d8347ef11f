//! Serialises the requested part of a run as JSON.
//!
//! Fields are written in the order of these structs, so that the same run gives the same text on every
//! platform.

use std::borrow::Cow;

use core_types::Millis;
use serde::Serialize;
use sim::trace::{self, Kind as Happened};

use crate::clients::ClientKind;
use crate::hosts::{Kind, Role};
use crate::keys::KeyChange;
use crate::ledger;
use crate::links::Link;
use crate::messages::Show;
use crate::moments::Moment;
use crate::observer::Answer;
use crate::request::{RunRequest, VERSION};
use crate::roster::Roster;
use crate::scenes::{self, Setting, Setup};
use crate::simulation::Simulation;
use crate::state::State;
use crate::transfers::Transfer;
use crate::typed_writes;

#[derive(Serialize)]
struct Run<'a> {
    version: u64,
    scene: &'a str,
    until: u64,
    hosts: Vec<Host<'a>>,
    events: Vec<Event<'a>>,
    states: &'a [State],
    links: &'a [Link],
    writes: Vec<Write<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    typed: Vec<TypedWrite>,
    #[serde(skip_serializing_if = "Option::is_none")]
    keys: Option<&'a [KeyChange]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    transfers: Option<&'a [Transfer]>,
    answers: &'a [Answer],
    moments: &'a [Moment],
}

#[derive(Serialize)]
struct Host<'a> {
    name: &'a str,
    kind: Kind,
    #[serde(skip_serializing_if = "Option::is_none")]
    client: Option<ClientKind>,
}

/// An event as in a recorded trace. `quiet` marks a keepalive.
#[derive(Serialize)]
struct Event<'a> {
    at: u64,
    #[serde(flatten)]
    what: What<'a>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    quiet: bool,
}

#[derive(Serialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
enum What<'a> {
    Send { id: u64, from: &'a str, to: &'a str, label: Cow<'a, str> },
    Receive { id: u64 },
    Drop { id: u64, why: &'a str },
    State { host: &'a str, label: Cow<'a, str> },
    Note { host: Option<&'a str>, label: Cow<'a, str> },
    Call { input: &'a str, output: &'a str },
    Fault { label: &'a str },
    Down { host: &'a str },
    Up { host: &'a str },
}

#[derive(Serialize)]
struct Write<'a> {
    at: u64,
    client: &'a str,
    node: &'a str,
    key: &'a str,
    value: &'a str,
    answered: Option<u64>,
    outcome: &'static str,
    why: Option<&'a str>,
    lost: Option<u64>,
}

#[derive(Serialize)]
struct TypedWrite {
    act: usize,
    answered: u64,
    outcome: &'static str,
    lost: Option<u64>,
    untracked: Option<u64>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Listed {
    name: &'static str,
    title: &'static str,
    about: &'static str,
    hosts: Vec<Host<'static>>,
    settings: Vec<Setting>,
    length: u64,
    shows_writes: bool,
}

/// The answer to a request that cannot be played.
pub(crate) fn error(message: &str) -> String {
    #[derive(Serialize)]
    struct Refusal<'a> {
        version: u64,
        error: &'a str,
    }
    text(&Refusal { version: VERSION, error: message })
}

fn hosts(scene: &Setup) -> Vec<Host<'static>> {
    let host = |&(name, role): &(_, Role)| Host { name, kind: role.kind(), client: scene.client_kind(role) };
    scene.hosts.0.iter().map(host).collect()
}

/// The list of all scenes.
pub(crate) fn scenes() -> String {
    let scenes = scenes::all().map(|scene| Listed {
        name: scene.name,
        title: scene.title,
        about: scene.about,
        hosts: hosts(&scene.with(&[]).expect("a preset is valid")),
        settings: scene.settings,
        length: scene.length,
        shows_writes: scene.shows_writes,
    });
    text(&scenes.collect::<Vec<_>>())
}

/// The part of the run between the request's `after` and `until`.
pub(crate) fn run(simulation: &Simulation, play: &RunRequest) -> String {
    let seen = simulation.seen();
    let window = Window { after: play.after, until: play.until };
    let (trace, begin) = simulation.recorded();
    let events = trace.map_or(&[][..], |trace| &trace.events);
    let events = events.iter().zip(&seen.messages.shown).filter(|(_, show)| **show != Show::Not);
    let events = events.map(|(event, show)| (event.at.since(begin), event, show));
    let scene = &simulation.setup;
    text(&Run {
        version: VERSION,
        scene: scene.name,
        until: play.until.0,
        hosts: hosts(scene),
        events: events
            .filter(|(at, ..)| window.has(at.0))
            .map(|(at, event, show)| Event {
                at: at.0,
                what: what(event, &seen.roster),
                quiet: *show == Show::Quietly,
            })
            .collect(),
        states: window.of(&seen.states, |state| state.at),
        links: window.of(&seen.links.changes, |link| link.at),
        writes: seen.ledger.writes.iter().filter_map(|write| window.write(write)).collect(),
        typed: seen.typed.answered.iter().filter_map(|write| window.typed_write(write)).collect(),
        keys: seen.keys.as_ref().map(|keys| window.of(&keys.changes, |change| change.at)),
        transfers: seen.transfers.as_ref().map(|all| window.of(&all.changes, |change| change.at)),
        answers: window.of(&seen.answers, |answer| answer.at),
        moments: window.of(&seen.moments.all, |moment| moment.at),
    })
}

/// The requested time range of a run.
struct Window {
    after: Millis,
    until: Millis,
}

impl Window {
    fn has(&self, at: u64) -> bool {
        (at > self.after.0 || self.after == Millis::ZERO) && at <= self.until.0
    }

    /// The items within the window, from a list that is sorted by time.
    fn of<'a, T>(&self, all: &'a [T], at: impl Fn(&T) -> u64) -> &'a [T] {
        let begin = all.partition_point(|one| at(one) <= self.after.0 && self.after > Millis::ZERO);
        let end = all.partition_point(|one| at(one) <= self.until.0);
        &all[begin.min(end)..end]
    }

    /// The state of a write at the end of the window, if it was sent, answered or lost within the window.
    fn write<'a>(&self, write: &'a ledger::Write) -> Option<Write<'a>> {
        let answer = write.answer.as_ref().filter(|(at, ..)| *at <= self.until);
        let answered = answer.map(|(at, ..)| at.0);
        let lost = write.lost.map(|at| at.0).filter(|at| *at <= self.until.0);
        let has_changed = [Some(write.at.0), answered, lost].into_iter().flatten().any(|at| self.has(at));
        (has_changed && write.at <= self.until).then(|| Write {
            at: write.at.0,
            client: write.client,
            node: answer.map_or(&write.node, |(_, by, _)| by),
            key: &write.key,
            value: &write.value,
            answered,
            outcome: match answer {
                None => "unanswered",
                Some((_, _, None)) => "acknowledged",
                Some((_, _, Some(_))) => "refused",
            },
            why: match answer {
                None if !write.sent => Some("There was no connection."),
                answer => answer.and_then(|(_, _, why)| why.as_deref()),
            },
            lost,
        })
    }

    /// The state of a typed write at the end of the window, if it has changed within the window.
    fn typed_write(&self, write: &typed_writes::TypedWrite) -> Option<TypedWrite> {
        let so_far = |at: Option<Millis>| at.filter(|at| *at <= self.until).map(|at| at.0);
        let answered = write.answered.0;
        let lost = so_far(write.lost);
        let untracked = so_far(write.untracked);
        let has_changed = [Some(answered), lost, untracked].into_iter().flatten().any(|at| self.has(at));
        let outcome = if write.is_refused { "refused" } else { "acknowledged" };
        has_changed.then_some(TypedWrite { act: write.act, answered, outcome, lost, untracked })
    }
}

fn what<'a>(event: &'a trace::Event, roster: &Roster) -> What<'a> {
    match &event.kind {
        Happened::Send { id, from, to, label } => {
            What::Send { id: *id, from, to, label: roster.named(label) }
        }
        Happened::Receive { id } => What::Receive { id: *id },
        Happened::Drop { id, why } => What::Drop { id: *id, why },
        Happened::State { host, label } => What::State { host, label: roster.named(label) },
        Happened::Note { host, label } => What::Note { host: host.as_deref(), label: roster.named(label) },
        Happened::Call { input, output } => What::Call { input, output },
        Happened::Fault { label } => What::Fault { label },
        Happened::Down { host } => What::Down { host },
        Happened::Up { host } => What::Up { host },
    }
}

pub(crate) fn text(value: &impl Serialize) -> String {
    // Serialising cannot fail, because all map keys are strings.
    serde_json::to_string(value).unwrap_or_default()
}
