//! Explains a flood: a run that exceeds the limit on messages. Even its summary would have hundreds of rows,
//! so the verdict counts the messages by kind, and shows only a few of them.

use core_types::{Broken, Millis};
use trace::{Event, Kind, Trace};

use super::excerpt::{LINES, copy, with_whole};
use super::{Ledger, MAX_PARTS, Measured, Message, Parts, Span, Traced, Trigger};
use crate::{End, Shown};

/// The rule that a flood breaks. It is a liveness rule: no single message does harm, but an exchange must end
/// eventually, and the limit is its deadline, counted in messages instead of time.
///
/// `cargo workbook hint` recognises this text: keep it equal to `formats::report::Design::BOUNDED_MESSAGES`.
pub(crate) const RULE: &str = "The number of messages stays bounded.";

pub(crate) fn is_flood(end: &End) -> bool {
    matches!(end, End::Lost(lost) if lost.broken.rule == RULE)
}

/// Adds the traffic by kind to `broken`, and selects an excerpt that ends with the run's last event.
pub(crate) fn explain(seed: u64, mut broken: Broken, ledger: Ledger, trace: Trace) -> Shown {
    let evidence = Measured::Messages(Span::new(Millis::ZERO, trace.now())).with("");
    let run = Traced { seed, spent: ledger.messages.len() as u64, evidence, ledger, trace };
    let is_wrapped = run.is_wrapped();
    let mut kinds = Parts::default();
    for message in &run.ledger.messages {
        kinds.add(&run.kind(message, is_wrapped), 1);
    }
    let commonest = kinds.largest().unwrap_or_default();
    let (mut origins, mut last) = (Parts::default(), None);
    for message in run.ledger.messages.iter().filter(|message| run.kind(message, is_wrapped) == commonest) {
        origins.add(&run.ledger.origin(&run.trace, message, is_wrapped), 1);
        last = Some(message);
    }
    broken.detail += &table(kinds);
    if let Some((origin, count)) = origins.0.iter().max_by_key(|(_, count)| count) {
        broken.detail += &format!("\n{count} of the {commonest} messages were sent {origin}");
    }
    let events = run.trace.events.len();
    let mut story = with_whole(excerpt(&run, last), run.trace);
    if let Some(whole) = story.whole.as_mut().filter(|whole| whole.events.len() < events) {
        let label =
            format!("… {} events are omitted, because the run is so long", events - whole.events.len());
        whole.events.insert(0, Event { at: Millis::ZERO, kind: Kind::Note { host: None, label } });
    }
    Shown { broken: Some(broken), violation: vec![story.events.len() - 1], story, ..Shown::empty(seed) }
}

/// The kinds of message, commonest first.
fn table(mut kinds: Parts) -> String {
    let row = |name: &str, count: u64| format!("\n  {name:<34}{count:>9}");
    let (mut table, mut rest) = (String::new(), kinds.total());
    for _ in 0..MAX_PARTS {
        let Some(kind) = kinds.largest() else { break };
        table += &row(&format!("{kind} messages"), kinds.take(&kind, &mut rest));
    }
    if rest > 0 {
        table += &row("everything else", rest);
    }
    table
}

/// The index of the arrival that the sender of `message` was handling, if any.
fn cause(run: &Traced, message: &Message) -> Option<usize> {
    let call = run.ledger.sending_call(message);
    (call.trigger == Trigger::Message).then(|| call.events - 1)
}

/// The chain of messages that led to `last` or, if that is only a request and its reply, the end of the run.
fn excerpt(run: &Traced, last: Option<&Message>) -> Trace {
    let events = &run.trace.events;
    let previous = |arrival: &usize| cause(run, run.message(*arrival)?);
    let chain = std::iter::successors(last.and_then(|last| cause(run, last)), previous);
    let mut shown: Vec<usize> = chain.take(LINES).collect();
    let mut heading = "… an excerpt, in which each message causes the next";
    if shown.len() <= 2 {
        shown = (0..events.len()).rev().filter(|index| run.message(*index).is_some()).take(LINES).collect();
        heading = "… the end of the run";
    }
    shown.reverse();
    shown.push(events.len() - 1);
    let mut excerpt = Trace { hosts: run.trace.hosts.clone(), ..Trace::default() };
    excerpt.note(events[shown[0]].at, None, heading);
    shown.into_iter().for_each(|index| copy(run, index, &mut excerpt));
    excerpt
}
