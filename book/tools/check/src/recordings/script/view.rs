//! Selects and rewords the events of a run that the page shows. Its patterns have the same syntax as a
//! step's.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use forks::Values;
use forks::pattern::{self, Captures, Piece};
use serde::Deserialize;
use sim::Trace;
use sim::trace::{Event, Kind};

/// A filter for a trace. The fields are applied in order, so later patterns see the labels rewritten by
/// `words`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) struct View {
    /// Patterns, each with a replacement label. The first match is used.
    words: Vec<[String; 2]>,
    /// The figure ends with the first line that matches.
    last: Option<String>,
    /// Only these hosts are shown, in this order; by default all.
    hosts: Vec<String>,
    /// Only these lines are shown; by default all.
    show: Vec<String>,
    hide: Vec<String>,
    /// For each key pattern, the lines to hide until that pattern first matches.
    hide_before: BTreeMap<String, Vec<String>>,
    /// For each key pattern, the lines to hide once that pattern has matched.
    hide_after: BTreeMap<String, Vec<String>>,
    /// For each key pattern, how many times a matching line may be shown.
    at_most: BTreeMap<String, usize>,
    /// Whether undelivered messages are shown as lost at their send time.
    lose_undelivered: bool,
}

impl View {
    /// Applies the view to a trace. Faults, crashes and notes about the whole run are never removed.
    pub(crate) fn apply(&self, trace: &mut Trace) -> Result<()> {
        self.reword(trace)?;
        if let Some(last) = &self.last {
            trace.events.truncate(index_of(last, trace)? + 1);
        }
        self.select(trace)?;
        if !self.hosts.is_empty() {
            retain(trace, |event| hosts_of(&event.kind).iter().all(|host| self.hosts.contains(host)));
            trace.hosts.clone_from(&self.hosts);
        }
        for (pattern, max) in &self.at_most {
            let (limited, mut counts) = (Patterns::parse([pattern])?, BTreeMap::new());
            retain(trace, |event| {
                let Some(line) = line(&event.kind).filter(|line| limited.matches(line)) else { return true };
                *counts.entry(line).and_modify(|count| *count += 1).or_insert(1) <= *max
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
            if let (Some((index, captures)), Some(label)) = (found, label_mut(&mut event.kind)) {
                *label = captures.fill(&self.words[index][1])?;
            }
        }
        Ok(())
    }

    fn select(&self, trace: &mut Trace) -> Result<()> {
        let show = Patterns::parse(&self.show)?;
        let mut hide = vec![(0..usize::MAX, Patterns::parse(&self.hide)?)];
        for (first, patterns) in &self.hide_before {
            hide.push((0..index_of(first, trace)?, Patterns::parse(patterns)?));
        }
        for (first, patterns) in &self.hide_after {
            hide.push((index_of(first, trace)?..usize::MAX, Patterns::parse(patterns)?));
        }
        let mut indexes = 0..;
        retain(trace, |event| {
            let (Some(index), Some(line)) = (indexes.next(), line(&event.kind)) else { return true };
            let is_hidden =
                || hide.iter().any(|(range, hidden)| range.contains(&index) && hidden.matches(&line));
            (self.show.is_empty() || show.matches(&line)) && !is_hidden()
        });
        Ok(())
    }
}

/// A list of alternative patterns.
struct Patterns<'a>(Vec<Vec<Piece<'a>>>);

impl<'a> Patterns<'a> {
    fn parse<T: AsRef<str> + ?Sized + 'a>(texts: impl IntoIterator<Item = &'a T>) -> Result<Self> {
        let patterns = texts.into_iter().map(|text| pattern::parse(text.as_ref()));
        patterns.collect::<Result<_>>().map(Patterns)
    }

    /// The index of the first pattern that matches, and its captures.
    fn find(&self, line: &str) -> Option<(usize, Captures)> {
        let mut patterns = self.0.iter().enumerate();
        patterns.find_map(|(index, pattern)| Some((index, pattern::find(pattern, line, &Captures::new())?)))
    }

    fn matches(&self, line: &str) -> bool {
        self.find(line).is_some()
    }

    /// The index of the first event that matches.
    fn first_in(&self, events: &[Event]) -> Option<usize> {
        events.iter().position(|event| line(&event.kind).is_some_and(|line| self.matches(&line)))
    }
}

fn index_of(pattern: &str, trace: &Trace) -> Result<usize> {
    Patterns::parse([pattern])?.first_in(&trace.events).with_context(|| format!("`{pattern}` does not come"))
}

/// The journal line of an event, if it has one.
pub(super) fn line(kind: &Kind) -> Option<String> {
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

/// Keeps the events that `keep` accepts. The arrival or loss of a message is kept only with the message.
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

/// Numbers the remaining messages consecutively, so that hidden messages do not affect the recording.
fn renumber(trace: &mut Trace) {
    let mut numbers = BTreeMap::new();
    for event in &mut trace.events {
        if let Kind::Send { id, .. } | Kind::Receive { id } | Kind::Drop { id, .. } = &mut event.kind {
            let next = numbers.len() as u64;
            *id = *numbers.entry(*id).or_insert(next);
        }
    }
}
