//! Shortens the trace of a run for a verdict, without losing the cause of the failure.
//!
//! The summary knows nothing about a design but the text of its messages, saves and reports. It omits rows
//! that [repeat](repeats) earlier ones, wherever they are in the run, and [counts](omissions) them. It also
//! omits the routine of a healthy [beginning]. Nothing is cut to a length, so an eventful run has a long
//! summary.

mod beginning;
mod omissions;
mod repeats;
mod rows;
mod select;
#[cfg(test)]
mod tests;
mod timeline;

use std::collections::{BTreeMap, BTreeSet};

use trace::{Event, Kind, Trace};

use crate::prints::{self, Print};
pub(crate) use timeline::timeline;

/// What follows the text of a message's copy in the trace of a run.
pub(crate) const AGAIN: &str = " (again)";

/// The text of the event that ends all faults.
pub(crate) const STORM_IS_OVER: &str = "the storm is over: no more faults";

/// How the note begins that stands for a needed message which is delayed beyond the end of the run.
pub(crate) const IN_TRANSIT: &str = "(delayed, still in transit at the end)";

/// How the note after a crash begins, which names what the member had yet to do.
pub(crate) const BEFORE: &str = "before ";
/// How the note after a restart begins, which names what is on the member's disk.
pub(crate) const LOADS: &str = "loads ";

/// What a fault did to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Delay {
    /// The network delayed it, or it waited for a paused member.
    Late,
    /// It is a copy that the network made.
    Copy,
}

/// What the simulator knows about a run besides its trace.
#[derive(Default)]
pub(crate) struct Facts {
    /// The affected members. Empty if all are affected.
    pub(crate) about: Vec<String>,
    /// The indexes of the events that together break the promise.
    pub(crate) violation: Vec<usize>,
    /// The indexes of the events that the failure [needs](crate::needed).
    pub(crate) needed: Vec<usize>,
    /// The messages that a fault delayed or copied, by ID.
    pub(crate) delays: BTreeMap<u64, Delay>,
    /// For each alarm, the index of the first event after it.
    pub(crate) alarms: BTreeSet<usize>,
    /// What the design has printed. It does not affect which other rows are shown.
    pub(crate) prints: Vec<Print>,
}

/// A shortened trace, and the indexes of its marked events.
pub(crate) struct Summary {
    /// It has the whole trace attached.
    pub(crate) story: Trace,
    pub(crate) violation: Vec<usize>,
    pub(crate) needed: Vec<usize>,
}

pub(crate) fn summary(mut whole: Trace, facts: &Facts) -> Summary {
    let rows = rows::rows(&whole, facts);
    let beginning = beginning::length(&rows, facts);
    let mut kept = select::select(&rows, facts, whole.hosts.len(), beginning);
    let mut marks = omissions::marks(&rows, &mut kept, beginning);
    let shown = rows.iter().zip(kept).filter(|(_, is_kept)| *is_kept);
    let shown: BTreeSet<usize> = shown.flat_map(|(row, _)| [row.origin, row.event]).collect();
    let (mut events, mut violation, mut needed) = (Vec::new(), Vec::new(), Vec::new());
    let mut printed = prints::for_summary(&facts.prints, &whole, &shown).into_iter().peekable();
    for (index, event) in whole.events.iter().enumerate() {
        while let Some((_, print)) = printed.next_if(|(before, _)| *before == index) {
            events.push(print);
        }
        if let Some(label) = marks.remove(&index) {
            events.push(Event { at: event.at, kind: Kind::Note { host: None, label } });
        }
        if facts.violation.contains(&index) {
            violation.push(events.len());
        } else if facts.needed.contains(&index) {
            needed.push(events.len());
        }
        if let Kind::Send { from, to, label, .. } = &event.kind
            && facts.needed.contains(&index)
        {
            // A message has its row where it arrives, and this one never does.
            let label = format!("{IN_TRANSIT} to {to}: {label}");
            events.push(Event { at: event.at, kind: Kind::Note { host: Some(from.clone()), label } });
        } else if shown.contains(&index) {
            events.push(with_delay(event.clone(), facts));
        }
    }
    events.extend(printed.map(|(_, print)| print));
    prints::add_to_whole(&mut whole, &facts.prints);
    let (title, hosts) = (whole.title.clone(), whole.hosts.clone());
    let story = Trace { title, hosts, timeless: false, events, whole: Some(Box::new(whole)) };
    Summary { story, violation, needed }
}

/// Says when a delayed or copied message was sent. That comes first, because a long row is truncated.
fn with_delay(mut event: Event, facts: &Facts) -> Event {
    if let Kind::Send { id, label, .. } = &mut event.kind
        && let Some(delay) = facts.delays.get(id)
    {
        *label = match delay {
            Delay::Late => format!("(delayed, sent at {}) {label}", event.at),
            Delay::Copy => format!("(copy, sent at {}) {}", event.at, label.trim_end_matches(AGAIN)),
        };
    }
    event
}
