//! What the page shows of a run, and in which words. Events are chosen by patterns for the lines of a journal, as in `forks`.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Error, Result};
use forks::Values;
use forks::pattern::{self, Captures, Piece};
use serde::Deserialize;
use sim::Trace;
use sim::trace::{Event, Kind};

/// The fields take effect in this order, so all patterns but those of `words` see the new words.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) struct View {
    /// Patterns, each with a new label. The first that matches counts.
    words: Vec<[String; 2]>,
    /// The figure ends with the first line that matches.
    last: Option<String>,
    /// Only these hosts are shown, in this order; by default all.
    hosts: Vec<String>,
    /// Only these lines are shown; by default all.
    show: Vec<String>,
    hide: Vec<String>,
    /// Lines that are hidden before the first line that matches the key.
    hide_before: BTreeMap<String, Vec<String>>,
    /// Lines that are hidden from the first line on that matches the key.
    hide_after: BTreeMap<String, Vec<String>>,
    /// How often the same line is shown, if it matches the key.
    at_most: BTreeMap<String, usize>,
    /// A message that a cut link holds back until nobody wants it is shown as lost where it was sent.
    lose_undelivered: bool,
}

impl View {
    /// Shortens a trace. Faults, crashes and remarks about the whole run always stay.
    pub(crate) fn apply(&self, trace: &mut Trace) -> Result<()> {
        self.reword(trace)?;
        if let Some(last) = &self.last {
            trace.events.truncate(place_of(last, trace)? + 1);
        }
        self.select(trace)?;
        if !self.hosts.is_empty() {
            retain(trace, |event| hosts_of(&event.kind).iter().all(|host| self.hosts.contains(host)));
            trace.hosts.clone_from(&self.hosts);
        }
        for (pattern, most) in &self.at_most {
            let (limited, mut counts) = (Patterns::parse([pattern])?, BTreeMap::new());
            retain(trace, |event| {
                let Some(line) = line(&event.kind).filter(|line| limited.matches(line)) else { return true };
                *counts.entry(line).and_modify(|count| *count += 1).or_insert(1) <= *most
            });
        }
        if self.lose_undelivered {
            lose_undelivered(trace);
        }
        if !self.show.is_empty() {
            renumber(trace);
        }
        Ok(())
    }

    fn reword(&self, trace: &mut Trace) -> Result<()> {
        let patterns = Patterns::parse(self.words.iter().map(|[pattern, _]| pattern))?;
        for event in &mut trace.events {
            let found = line(&event.kind).and_then(|line| patterns.find(&line));
            if let (Some((place, captures)), Some(label)) = (found, label_mut(&mut event.kind)) {
                *label = captures.fill(&self.words[place][1]).map_err(Error::msg)?;
            }
        }
        Ok(())
    }

    fn select(&self, trace: &mut Trace) -> Result<()> {
        let show = Patterns::parse(&self.show)?;
        let mut hide = vec![(0..usize::MAX, Patterns::parse(&self.hide)?)];
        for (first, patterns) in &self.hide_before {
            hide.push((0..place_of(first, trace)?, Patterns::parse(patterns)?));
        }
        for (first, patterns) in &self.hide_after {
            hide.push((place_of(first, trace)?..usize::MAX, Patterns::parse(patterns)?));
        }
        let mut places = 0..;
        retain(trace, |event| {
            let (Some(place), Some(line)) = (places.next(), line(&event.kind)) else { return true };
            let is_hidden =
                || hide.iter().any(|(range, hidden)| range.contains(&place) && hidden.matches(&line));
            (self.show.is_empty() || show.matches(&line)) && !is_hidden()
        });
        Ok(())
    }
}

/// Patterns, of which one has to match.
pub(super) struct Patterns<'a>(Vec<Vec<Piece<'a>>>);

impl<'a> Patterns<'a> {
    pub(super) fn parse<T: AsRef<str> + ?Sized + 'a>(texts: impl IntoIterator<Item = &'a T>) -> Result<Self> {
        let patterns = texts.into_iter().map(|text| pattern::parse(text.as_ref()).map_err(Error::msg));
        patterns.collect::<Result<_>>().map(Patterns)
    }

    /// The place of the first pattern that matches, and what it captures.
    fn find(&self, line: &str) -> Option<(usize, Captures)> {
        let mut patterns = self.0.iter().enumerate();
        patterns.find_map(|(place, pattern)| Some((place, pattern::find(pattern, line, &Captures::new())?)))
    }

    fn matches(&self, line: &str) -> bool {
        self.find(line).is_some()
    }

    /// The place of the first event that matches.
    pub(super) fn first_in(&self, events: &[Event]) -> Option<usize> {
        events.iter().position(|event| line(&event.kind).is_some_and(|line| self.matches(&line)))
    }
}

fn place_of(pattern: &str, trace: &Trace) -> Result<usize> {
    Patterns::parse([pattern])?.first_in(&trace.events).with_context(|| format!("`{pattern}` does not come"))
}

/// An event as a line of the journal, if it is one that a view can choose.
fn line(kind: &Kind) -> Option<String> {
    match kind {
        Kind::Send { from, to, label, .. } => Some(format!("{from} -> {to}: {label}")),
        Kind::State { host, label } => Some(format!("{host} state: {label}")),
        Kind::Note { host: Some(host), label } => Some(format!("{host} log: {label}")),
        _ => None,
    }
}

pub(super) fn label_mut(kind: &mut Kind) -> Option<&mut String> {
    match kind {
        Kind::Send { label, .. } | Kind::State { label, .. } | Kind::Note { host: Some(_), label } => {
            Some(label)
        }
        _ => None,
    }
}

fn hosts_of(kind: &Kind) -> Vec<&String> {
    match kind {
        Kind::Send { from, to, .. } => vec![from, to],
        Kind::State { host, .. } | Kind::Down { host } | Kind::Up { host } => vec![host],
        Kind::Note { host, .. } => host.iter().collect(),
        _ => Vec::new(),
    }
}

/// Keeps the events that `keep` wants. The arrival or loss of a message stays only if the message does.
pub(crate) fn retain(trace: &mut Trace, mut keep: impl FnMut(&mut Event) -> bool) {
    let mut sent = BTreeSet::new();
    trace.events.retain_mut(|event| {
        keep(event)
            && match event.kind {
                Kind::Send { id, .. } => sent.insert(id),
                Kind::Receive { id } | Kind::Drop { id, .. } => sent.contains(&id),
                _ => true,
            }
    });
}

fn lose_undelivered(trace: &mut Trace) {
    let mut events = std::mem::take(&mut trace.events);
    events.retain(|event| !matches!(event.kind, Kind::Drop { .. }));
    for event in &events {
        trace.events.push(event.clone());
        if let Kind::Send { id, .. } = event.kind
            && !events.iter().any(|other| other.kind == Kind::Receive { id })
        {
            trace.lose(event.at, id, "");
        }
    }
}

/// Where a few messages are picked from many, their numbers should not change with the others.
fn renumber(trace: &mut Trace) {
    let mut numbers = BTreeMap::new();
    for event in &mut trace.events {
        if let Kind::Send { id, .. } | Kind::Receive { id } | Kind::Drop { id, .. } = &mut event.kind {
            let next = numbers.len() as u64;
            *id = *numbers.entry(*id).or_insert(next);
        }
    }
}
