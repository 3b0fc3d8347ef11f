//! Explains a cost that is a time, by its critical path: the chain of calls that leads to the awaited report.

use trace::{Kind, Trace};

use super::excerpt::{LINES, copy};
use super::trace_annotations::Step;
use super::{Message, Parts, Span, Traced, Trigger};

/// The most lines that show how a span begins.
const OPENING: usize = 2;

fn received<'a>(run: &'a Traced, step: &Step) -> Option<&'a Message> {
    if step.trigger == Trigger::Message { run.message(step.events - 1) } else { None }
}

/// The call that sent this call's message or set its alarm. A request in the middle of a wait is either a
/// redirection, reported just now, or a retry, which succeeds because of the member's last other call.
fn cause(run: &Traced, index: usize) -> Option<usize> {
    let (earlier, step) = (&run.ledger.steps[..index], &run.ledger.steps[index]);
    if let Some(message) = received(run, step) {
        return earlier.partition_point(|other| other.events <= message.id).checked_sub(1);
    }
    earlier.iter().rposition(|other| match step.trigger {
        Trigger::Request if other.at == step.at && other.has_reported => other.trigger != Trigger::Request,
        _ if other.member != step.member => false,
        Trigger::Alarm => other.sets_alarm,
        _ => other.trigger != Trigger::Request,
    })
}

/// The indexes of the calls on the critical path, in order.
fn path(run: &Traced, span: Span) -> Vec<usize> {
    let steps = &run.ledger.steps;
    let (mut path, mut next) = (Vec::new(), run.report(span).map(|(step, _)| step));
    while let Some(index) = next.filter(|index| steps[*index].at > span.start) {
        path.push(index);
        next = cause(run, index);
    }
    path.reverse();
    path
}

/// The time of these spans, by what the critical path was waiting for.
pub(super) fn parts(run: &Traced, spans: &[Span], is_wrapped: bool) -> Parts {
    let mut parts = Parts::default();
    for span in spans {
        let mut since = span.start;
        for index in path(run, *span) {
            let step = &run.ledger.steps[index];
            let took = step.at.since(since).0;
            match received(run, step) {
                Some(message) => {
                    let kind = run.kind(message, is_wrapped);
                    let queued = (message.at + message.queued).since(since).0;
                    parts.add(&format!("{kind} queued on a busy link"), queued);
                    parts.add(&format!("{kind} in transit"), took - queued);
                }
                None if step.trigger == Trigger::Alarm => parts.add("waiting for an alarm", took),
                None if step.trigger == Trigger::Start => parts.add("waiting for a restart", took),
                None => parts.add("waiting for a client's retry", took),
            }
            since = step.at;
        }
    }
    parts
}

/// The event that begins the span, the critical path, and the report. A long path loses its middle.
pub(super) fn stretch(run: &Traced, span: Span, is_wrapped: bool) -> Trace {
    let (path, steps) = (path(run, span), &run.ledger.steps);
    let mut stretch = Trace::new(format!("The chain of events from {} to {}", span.start, span.end));
    for (index, event) in run.trace.events.iter().enumerate().filter(|(_, event)| event.at == span.start) {
        let opens = match &event.kind {
            Kind::State { label, .. } => {
                label.starts_with("is told") && label.contains(&run.evidence.request)
            }
            kind => matches!(kind, Kind::Note { host: None, .. } | Kind::Down { .. }),
        };
        if opens && stretch.events.len() < OPENING {
            copy(run, index, &mut stretch);
        }
    }
    if let Some(message) = path.first().and_then(|index| received(run, &steps[*index]))
        && message.at < span.start
    {
        let note = format!("{} was already sent at {}", run.kind(message, is_wrapped), message.at);
        stretch.events.truncate(OPENING - 1);
        stretch.note(span.start, None, note);
    }
    let room = LINES - OPENING - 1;
    let omitted = if path.len() > room { room / 2..path.len() - room / 2 } else { 0..0 };
    for (position, &index) in path.iter().enumerate() {
        let step = &steps[index];
        if omitted.contains(&position) {
            if position == omitted.start {
                stretch.note(step.at, None, format!("… {} more steps", omitted.len()));
            }
        } else if step.trigger == Trigger::Alarm {
            stretch.note(step.at, Some(&run.trace.hosts[step.member]), alarm(run, index, is_wrapped));
        } else {
            copy(run, step.events - 1, &mut stretch);
        }
    }
    if let Some((_, report)) = run.report(span) {
        copy(run, report, &mut stretch);
    }
    stretch
}

/// Describes a call for an alarm, which has no event in the trace.
fn alarm(run: &Traced, index: usize, is_wrapped: bool) -> String {
    let (steps, step) = (&run.ledger.steps, &run.ledger.steps[index]);
    let after = step.at.since(steps[cause(run, index).unwrap_or(index)].at);
    let events = step.events..steps.get(index + 1).map_or(usize::MAX, |next| next.events);
    match run.ledger.messages.iter().find(|message| events.contains(&message.id)) {
        Some(message) => format!("alarm after {after}: sends {}", run.kind(message, is_wrapped)),
        None => format!("alarm after {after}"),
    }
}
