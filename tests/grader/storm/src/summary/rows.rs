//! Reads a trace as the rows of its timeline.

use std::collections::BTreeSet;

use core_types::Millis;
use trace::{Kind, Trace};

use super::{Delay, Facts};
use crate::cost::kind;

/// What a row shows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Class {
    Delivered,
    Delayed(Delay),
    Lost,
    /// A message that has not arrived when the run ends.
    InFlight,
    Request,
    Report,
    Save,
    Crash,
    Restart,
    /// Another fault, or a remark of the simulator.
    Remark,
}

/// One row of a timeline. A message has its row where it arrives or is lost.
pub(super) struct Row<'a> {
    pub(super) class: Class,
    pub(super) at: Millis,
    /// The index of its event in the trace.
    pub(super) event: usize,
    /// For a message, the index of its `Send` event. Otherwise the same as `event`.
    pub(super) origin: usize,
    /// The member at which it happens, which for a message is the receiver.
    pub(super) member: &'a str,
    /// For a message, the sender. Otherwise the same as `member`.
    pub(super) from: &'a str,
    pub(super) text: &'a str,
    /// The name of the message, request or report, such as `Vote`.
    pub(super) kind: String,
    /// The row of the message, request or restart that `from` was handling.
    pub(super) trigger: Option<usize>,
}

impl Row<'_> {
    pub(super) fn is_message(&self) -> bool {
        self.is_arrival() || matches!(self.class, Class::Lost | Class::InFlight)
    }

    pub(super) fn is_arrival(&self) -> bool {
        matches!(self.class, Class::Delivered | Class::Delayed(_))
    }
}

/// The rows of a run's trace, in which a message's ID is the index of its `Send` event.
pub(super) fn rows<'a>(trace: &'a Trace, facts: &Facts) -> Vec<Row<'a>> {
    let (mut settled, mut kinds) = (BTreeSet::new(), BTreeSet::new());
    for event in &trace.events {
        match &event.kind {
            Kind::Receive { id } | Kind::Drop { id, .. } => _ = settled.insert(*id),
            Kind::Send { label, .. } => _ = kinds.insert(kind(label, false)),
            _ => {}
        }
    }
    let (mut rows, mut triggers, mut trigger) = (Vec::new(), Vec::new(), None);
    for (index, event) in trace.events.iter().enumerate() {
        trigger = trigger.filter(|_| !facts.alarms.contains(&index));
        triggers.push(trigger);
        let (class, origin) = match &event.kind {
            Kind::Send { id, .. } if settled.contains(id) => continue,
            Kind::Send { .. } => (Class::InFlight, index),
            Kind::Receive { id } => {
                (facts.delays.get(id).copied().map_or(Class::Delivered, Class::Delayed), *id as usize)
            }
            Kind::Drop { id, .. } => (Class::Lost, *id as usize),
            Kind::State { label, .. } if label.starts_with("reports ") => (Class::Report, index),
            Kind::State { .. } => (Class::Request, index),
            Kind::Note { label, .. } if label.starts_with("saves ") => (Class::Save, index),
            Kind::Down { .. } => (Class::Crash, index),
            Kind::Up { .. } => (Class::Restart, index),
            Kind::Note { .. } | Kind::Fault { .. } | Kind::Call { .. } => (Class::Remark, index),
        };
        let (from, member, text): (&str, &str, &str) = match &trace.events[origin].kind {
            Kind::Send { from, to, label, .. } => (from, to, label),
            // Skip the verb, so that the first word is the design's own.
            Kind::State { host, label } | Kind::Note { host: Some(host), label } => {
                (host, host, label.trim_start_matches(char::is_lowercase))
            }
            Kind::Down { host } | Kind::Up { host } => (host, host, ""),
            Kind::Fault { label } => ("", "", label),
            _ => ("", "", ""),
        };
        let is_effect = !from.is_empty() && !matches!(class, Class::Request | Class::Crash | Class::Restart);
        if matches!(class, Class::Delivered | Class::Delayed(_) | Class::Request | Class::Restart) {
            trigger = Some(rows.len());
        }
        let (kind, trigger) = (kind(text, kinds.len() == 1), triggers[origin].filter(|_| is_effect));
        rows.push(Row { class, at: event.at, event: index, origin, member, from, text, kind, trigger });
    }
    rows
}
