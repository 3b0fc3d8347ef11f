//! Checks, independently of the summary's own rules, that a verdict shows the faulty step of a mistake.

use std::collections::{BTreeMap, BTreeSet};

use trace::{Event, Kind, Trace};

use crate::Shown;
use crate::summary::{AGAIN, IN_TRANSIT, STORM_IS_OVER};

/// Asserts that the timeline shows each fault, the last save before each crash, and the violation.
///
/// It must also contain `faulty_step`. If none is named, any step could be the faulty one, so it must
/// show every distinct message, request, save and report of the affected members. The only exception is a
/// routine message of the healthy beginning.
pub(super) fn assert_complete(name: &str, shown: &Shown, faulty_step: Option<&str>) {
    let Shown { story, about, violation, needed, .. } = shown;
    let whole = story.whole.as_deref().expect("a summary has its whole run");
    let timeline = story.to_text();
    for event in faults_and_last_saves(whole) {
        assert!(story.events.contains(event), "the verdict on {name} omits {event:?}\n{timeline}");
    }
    let marked = violation.last().map(|index| &story.events[*index]);
    assert_eq!(marked, whole.events.last(), "the violation in the verdict on {name}");
    let rows = shown.timeline();
    for index in needed {
        let event = &story.events[*index];
        let has_row = rows.iter().any(|(first, _)| first == index);
        assert!(has_row, "the verdict on {name} has no row for the needed {event:?}\n{timeline}");
        assert!(
            is_disturbance(event) || is_delayed(story, event),
            "{name} cannot need {event:?}\n{timeline}"
        );
    }
    if let Some(step) = faulty_step {
        assert!(timeline.contains(step), "the verdict on {name} omits \"{step}\"\n{timeline}");
        return;
    }
    let mut kept = steps(story);
    kept.extend(early_routine(shown, whole));
    for (member, step) in steps(whole).into_iter().filter(|(at, _)| about.is_empty() || about.contains(at)) {
        assert!(
            kept.iter().any(|(at, text)| *at == member && text.ends_with(step)),
            "the verdict on {name} omits \"{step}\" at {member}, so the test must name the faulty step\n{timeline}"
        );
    }
}

/// Whether this is a fault, a request or a lost message. The end of the storm is none of them.
fn is_disturbance(event: &Event) -> bool {
    match &event.kind {
        Kind::Fault { label } => label != STORM_IS_OVER,
        Kind::State { label, .. } => label.starts_with("is told"),
        Kind::Down { .. } | Kind::Drop { .. } => true,
        _ => false,
    }
}

/// Whether this is the row of a message that the summary calls delayed or a copy.
fn is_delayed(story: &Trace, event: &Event) -> bool {
    if let Kind::Note { label, .. } = &event.kind {
        return label.starts_with(IN_TRANSIT);
    }
    story.events.iter().any(|sent| match &sent.kind {
        Kind::Send { id, label, .. } => event.kind == Kind::Receive { id: *id } && label.contains("sent at"),
        _ => false,
    })
}

/// The routine messages that arrive before the first fault, request or marked event, as (receiver, text). A
/// message is routine if its link carries its text three times in the run, or its name six times by then.
fn early_routine<'a>(shown: &Shown, whole: &'a Trace) -> Vec<(&'a String, &'a str)> {
    let position = |index: &usize| whole.events.iter().position(|event| *event == shown.story.events[*index]);
    let is_scheduled = |event: &Event| is_disturbance(event) && !matches!(event.kind, Kind::Drop { .. });
    let disturbances =
        shown.needed.iter().filter_map(position).chain(whole.events.iter().position(is_scheduled));
    let is_calm = |event: &Event| matches!(&event.kind, Kind::Fault { label } if label == STORM_IS_OVER);
    let calm = whole.events.iter().position(is_calm).unwrap_or(usize::MAX);
    let Some(first) = disturbances.min().filter(|first| *first < calm) else { return Vec::new() };
    let end = shown.violation.iter().filter_map(position).fold(first, usize::min);

    let sent = |event: &'a Event| match &event.kind {
        Kind::Send { from, to, label, .. } => Some((from, to, label.as_str())),
        _ => None,
    };
    let name = |text: &'a str| text.split(|ch: char| !ch.is_alphabetic()).next();
    let mut routine = Vec::new();
    for event in &whole.events[..end] {
        let Kind::Receive { id } = event.kind else { continue };
        let Some(message @ (from, to, text)) = sent(&whole.events[id as usize]) else { continue };
        let mut same_text = whole.events.iter().filter_map(sent).filter(|other| *other == message);
        let early = whole.events[..end].iter().filter_map(sent);
        let mut same_name = early.filter(|other| (other.0, other.1, name(other.2)) == (from, to, name(text)));
        if same_name.nth(5).is_some() || same_text.nth(2).is_some() {
            routine.push((to, text));
        }
    }
    routine
}

fn faults_and_last_saves(trace: &Trace) -> Vec<&Event> {
    let (mut found, mut saves) = (Vec::new(), BTreeMap::new());
    for event in &trace.events {
        match &event.kind {
            Kind::Note { host: Some(host), .. } => _ = saves.insert(host, event),
            Kind::Down { host } => found.extend(saves.remove(host).into_iter().chain([event])),
            Kind::Up { .. } | Kind::Fault { .. } => found.push(event),
            _ => {}
        }
    }
    found
}

/// Everything that a member has received, saved or reported, as (member, text).
fn steps(trace: &Trace) -> BTreeSet<(&String, &str)> {
    let (mut steps, mut sent) = (BTreeSet::new(), BTreeMap::new());
    for event in &trace.events {
        match &event.kind {
            Kind::Send { id, to, label, .. } => _ = sent.insert(id, (to, label.trim_end_matches(AGAIN))),
            Kind::Receive { id } => steps.extend(sent.remove(id)),
            Kind::State { host, label } | Kind::Note { host: Some(host), label } => {
                _ = steps.insert((host, label.as_str()));
            }
            _ => {}
        }
    }
    steps
}
