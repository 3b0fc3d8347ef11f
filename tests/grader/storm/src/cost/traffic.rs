//! Explains a cost that counts messages or bytes.

use core_types::Millis;
use trace::{Kind, Trace};

use super::excerpt::{LINES, copy};
use super::{Measured, Message, Parts, Span, Traced};

/// The stretch begins where one member sends the most bytes within this time.
const PEAK: Millis = Millis(300);
/// The number of lines before the peak, which show what has caused it.
const LEAD_IN: usize = 2;
/// A message is oversized if it exceeds what its receiver lacks by this many bytes: one value and a header.
const OVERSIZED: u64 = 240;

/// What a message adds to the figure.
fn weight(run: &Traced, span: Span, message: &Message) -> u64 {
    match run.evidence.measured {
        _ if !(span.start..span.end).contains(&message.at) || !span.includes(message.from) => 0,
        Measured::Bytes(_) => message.bytes,
        _ => 1,
    }
}

fn name(run: &Traced, message: &Message, is_wrapped: bool) -> String {
    run.kind(message, is_wrapped) + " messages"
}

/// The traffic in the span, by kind of message.
pub(super) fn parts(run: &Traced, span: Span, is_wrapped: bool) -> Parts {
    let mut parts = Parts::default();
    for message in &run.ledger.messages {
        match weight(run, span, message) {
            0 => {}
            weight => parts.add(&name(run, message, is_wrapped), weight),
        }
    }
    parts
}

/// Returns the peak of the most expensive kind of message, and describes that kind in `finding`.
pub(super) fn stretch(run: &Traced, span: Span, is_wrapped: bool, finding: &mut String) -> Trace {
    let kind = parts(run, span, is_wrapped).largest().unwrap_or_default();
    let mut messages = run.ledger.messages.clone();
    messages.retain(|message| weight(run, span, message) > 0 && name(run, message, is_wrapped) == kind);
    let Some(first) = peak(run, span, &messages) else { return Trace::default() };
    *finding += &describe(run, span, &kind, &messages, first);

    let sender = &run.trace.hosts[first.from];
    let is_shown = |index: &usize| match &run.trace.events[*index].kind {
        Kind::State { host, label } => host == sender && !label.starts_with("reports "),
        Kind::Down { host } | Kind::Up { host } => host == sender || *host == run.trace.hosts[first.to],
        // A loss is recorded when the message is sent, so the losses of a burst would fill the stretch.
        Kind::Drop { .. } if span.member.is_some() => false,
        Kind::Receive { id } | Kind::Drop { id, .. } => run.message(*index).is_some_and(|message| {
            let is_own = message.from == first.from && message.id as u64 == *id;
            let is_context = span.member.is_none() || *index < first.id;
            message.at >= span.start && (is_own || message.to == first.from && is_context)
        }),
        _ => false,
    };
    let [start, end] =
        [span.start, span.end].map(|at| run.trace.events.partition_point(|event| event.at < at));
    let start = (start..first.id).rev().filter(is_shown).nth(LEAD_IN - 1).unwrap_or(start);
    let mut stretch = Trace::new(format!("Where {sender} spends the most on {kind}"));
    for index in (start..end).filter(is_shown).take(LINES) {
        copy(run, index, &mut stretch);
    }
    stretch
}

/// The message that begins the most expensive [`PEAK`] of any one sender.
fn peak<'a>(run: &Traced, span: Span, messages: &'a [Message]) -> Option<&'a Message> {
    // A rate of messages is steady, so it needs only the busiest sender.
    let window = if matches!(run.evidence.measured, Measured::Bytes(_)) { PEAK } else { span.length() };
    let mut sums = vec![0; run.trace.hosts.len()];
    let (mut best, mut most, mut end) = (None, 0, 0);
    for first in messages {
        while let Some(next) = messages.get(end).filter(|next| next.at < first.at + window) {
            sums[next.from] += weight(run, span, next);
            end += 1;
        }
        // Skip the small messages at the start of a peak.
        let is_larger = best.is_some_and(|best| weight(run, span, first) > 2 * weight(run, span, best));
        if sums[first.from] > most || is_larger && sums[first.from] * 10 >= most * 9 {
            (best, most) = (Some(first), most.max(sums[first.from]));
        }
        sums[first.from] -= weight(run, span, first);
    }
    best
}

/// Says whether the messages of one kind are many or large. `first` begins their peak.
fn describe(run: &Traced, span: Span, kind: &str, messages: &[Message], first: &Message) -> String {
    let (count, names) = (messages.len() as u64, &run.trace.hosts);
    if matches!(run.evidence.measured, Measured::Messages(_)) {
        let (mut links, mut gaps, mut last) = (vec![0; names.len() * names.len()], 0, first.at);
        for message in messages {
            links[message.from * names.len() + message.to] = 1;
            if (message.from, message.to) == (first.from, first.to) && message.id > first.id {
                (gaps, last) = (gaps + 1, message.at);
            }
        }
        let mut text =
            format!("\n{count} {kind}, on {} of the links between members", links.iter().sum::<u64>());
        if let Some(interval) = last.since(first.at).0.checked_div(gaps) {
            text +=
                &format!("\n{} sent one to {} about every {interval}ms", names[first.from], names[first.to]);
        }
        return text;
    }
    let bytes: u64 = messages.iter().map(|message| message.bytes).sum();
    let mut text = format!("\n{count} {kind} of {} bytes on average (40 are overhead)", bytes / count);
    let mut lost = 0;
    for event in &run.trace.events {
        if let Kind::Drop { id, .. } = event.kind
            && let Ok(index) = messages.binary_search_by_key(&id, |message| message.id as u64)
        {
            lost += messages[index].bytes;
        }
    }
    if span.member.is_some() {
        let peak = messages.iter().filter(|message| (first.at..first.at + PEAK).contains(&message.at));
        text += &format!("\n{} of them within {PEAK}, from {}", peak.count(), first.at);
    } else if lost * 4 >= bytes {
        text += &format!("\n{} % of those bytes were lost", lost * 100 / bytes);
    }
    let excess = |message: &&Message| message.lacked.map_or(0, |lacked| message.bytes.saturating_sub(lacked));
    let oversized: u64 = messages.iter().map(|one| excess(&one)).filter(|excess| *excess >= OVERSIZED).sum();
    // One large message would be a false lead if the cost comes from many small ones.
    if oversized * 4 >= bytes
        && let Some(Message { at, to, bytes, lacked: Some(lacked), .. }) = messages.iter().max_by_key(excess)
    {
        text += &format!("\nthe worst: {bytes} bytes at {at} to {}, which lacked {lacked}", names[*to]);
    }
    text
}
