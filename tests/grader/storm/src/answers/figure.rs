//! Records the book's figure of a stage: a few events of the run in which the previous worked design fails.

use std::collections::BTreeMap;

use design::Launch;
use trace::{Event, Kind, MARK, Trace};

use super::assert_recorded;
use crate::judge::with_runner;
use crate::stages::{RUNS, replay_seed};
use crate::{End, World};

/// An event that a figure shows, with a label in words.
#[derive(Clone, Copy, Debug)]
pub struct Pick {
    pattern: &'static str,
    label: &'static str,
    after: u64,
    mark: Option<&'static str>,
    client: Option<&'static str>,
}

/// Picks the next event whose line contains `pattern`. With `--nocapture`, the test prints the run's lines.
/// The run may change, so the pattern must have every name and number that the `label` repeats.
pub fn pick(pattern: &'static str, label: &'static str) -> Pick {
    Pick { pattern, label, after: 0, mark: None, client: None }
}

impl Pick {
    /// Skips the events before this time, in milliseconds.
    #[must_use]
    pub fn after(self, after: u64) -> Pick {
        Pick { after, ..self }
    }

    /// Highlights the event with a remark, as the moment that the caption is about.
    #[must_use]
    pub fn mark(self, remark: &'static str) -> Pick {
        Pick { mark: Some(remark), ..self }
    }

    /// Draws a request as a message from this client, or a report as a message to it.
    #[must_use]
    pub fn client(self, name: &'static str) -> Pick {
        Pick { client: Some(name), ..self }
    }
}

/// Compares the figure of the stage with this number, from 1, with `book/src/traces/designs/ID-stage-N.json`.
/// With `STORM_RECORD=1`, it rewrites that file. The figure shows the first run that `design` fails.
///
/// # Panics
/// If the design fails no run, if the run lacks a picked event, or if the file differs.
pub fn record<W: World>(id: &str, stage: usize, design: Launch<W::Task>, picks: &[Pick]) {
    let run = with_runner::<W, _>(design, |runner| {
        (0..RUNS).find_map(|run_seed| {
            let storm = runner.storm(replay_seed(stage - 1, run_seed), &mut |_| ());
            let mut trace = Trace::default();
            let run = (runner.play)(storm.run_seed, &storm.schedule, None, Some(&mut trace));
            matches!(run.end, End::Lost(_)).then_some(trace)
        })
    });
    let run = run.unwrap_or_else(|| panic!("the design breaks no promise in stage {stage}"));
    run.events.iter().filter_map(line).for_each(|line| println!("{line}"));

    let title = format!("Stage {stage}: {}", W::STAGES[stage - 1].name);
    let figure = Trace { title, ..reduce(&run, picks) };
    assert_recorded(&format!("{id}-stage-{stage}"), &figure.to_json());
}

/// The text in which a pattern is searched. The outcome of a message has none, because it is picked with it.
fn line(Event { at, kind }: &Event) -> Option<String> {
    let text = match kind {
        Kind::Send { from, to, label, .. } => format!("{from} -> {to}: {label}"),
        Kind::State { host, label } | Kind::Note { host: Some(host), label } => format!("{host} {label}"),
        Kind::Note { label, .. } | Kind::Fault { label } => label.clone(),
        Kind::Down { host } => format!("{host} crashes"),
        Kind::Up { host } => format!("{host} starts again"),
        Kind::Receive { .. } | Kind::Drop { .. } | Kind::Call { .. } => return None,
    };
    Some(format!("{at} {text}"))
}

/// The picked events by their indexes in the run.
fn find(run: &Trace, picks: &[Pick]) -> BTreeMap<usize, Pick> {
    let mut picked = BTreeMap::new();
    let mut start = 0;
    for pick in picks {
        let matches = |event: &Event| {
            event.at.0 >= pick.after && line(event).is_some_and(|line| line.contains(pick.pattern))
        };
        let found = run.events[start..].iter().position(matches);
        let index = start + found.unwrap_or_else(|| panic!("the rest of the run lacks `{}`", pick.pattern));
        picked.insert(index, *pick);
        start = index + 1;
    }
    picked
}

fn reduce(run: &Trace, picks: &[Pick]) -> Trace {
    let picked = find(run, picks);
    let mut figure = Trace::default();
    // The IDs of the picked messages in the run, with their IDs in the figure.
    let mut messages = BTreeMap::new();

    for (index, Event { at, kind }) in run.events.iter().enumerate() {
        let at = *at;
        match kind {
            Kind::Receive { id } if messages.contains_key(id) => figure.receive(at, messages[id]),
            Kind::Drop { id, .. } if messages.contains_key(id) => figure.lose(at, messages[id], ""),
            _ => {}
        }

        let Some(&Pick { label, mark, client, .. }) = picked.get(&index) else { continue };
        match (kind, client) {
            (Kind::Send { id, from, to, .. }, _) => {
                messages.insert(*id, figure.send(at, from, to, label));
            }
            (Kind::State { host, label: text }, Some(client)) if text.starts_with("reports ") => {
                figure.message(at, host, client, label);
            }
            (Kind::State { host, .. }, Some(client)) => figure.message(at, client, host, label),
            (Kind::State { host, .. }, None) => figure.state(at, host, label),
            (Kind::Note { host, .. }, _) => figure.note(at, host.as_deref(), label),
            (Kind::Down { host }, _) => figure.down(at, host),
            (Kind::Up { host }, _) => figure.up(at, host),
            _ => figure.fault(at, label),
        }
        if let Some(remark) = mark {
            figure.note(at, None, format!("{MARK}{remark}"));
        }
    }

    // Clients come first, and the members keep their order.
    let position = |host: &String| run.hosts.iter().position(|member| member == host);
    figure.hosts.sort_by_key(position);
    figure
}
