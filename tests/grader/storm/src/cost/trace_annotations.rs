//! What a trace lacks for explaining costs: the size of each message, and the cause of each call.

use core_types::Millis;
use design::Id;
use trace::{Kind, Trace};

use super::{Span, Traced};

/// The calls and messages of a traced run, in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Ledger {
    pub(crate) steps: Vec<Step>,
    pub(crate) messages: Vec<Message>,
    /// For each report, the index of its call and of its event in the trace.
    pub(super) reports: Vec<(usize, usize)>,
}

/// Why a member was called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trigger {
    Start,
    Message,
    Alarm,
    Request,
}

/// One call of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Step {
    pub(crate) at: Millis,
    pub(crate) member: Id,
    pub(super) trigger: Trigger,
    /// The number of trace events before the call. The last of them is its message or request.
    pub(super) events: usize,
    pub(super) sets_alarm: bool,
    pub(super) has_reported: bool,
}

/// A message that a member has sent. The network's duplicates are free, and are not listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Message {
    /// Its ID in the trace, which is also the index of its `Send` event.
    pub(crate) id: usize,
    pub(crate) at: Millis,
    pub(crate) from: Id,
    pub(crate) to: Id,
    pub(crate) bytes: u64,
    /// How long it waited behind the sender's earlier messages.
    pub(crate) queued: Millis,
    /// The result of `World::lacked`.
    pub(crate) lacked: Option<u64>,
}

impl Ledger {
    pub(crate) fn called(&mut self, at: Millis, member: Id, trigger: Trigger, events: usize) {
        self.steps.push(Step { at, member, trigger, events, sets_alarm: false, has_reported: false });
    }

    pub(crate) fn sent(&mut self, message: Message) {
        self.messages.push(message);
    }

    /// The index in the trace of the report with this number.
    pub(crate) fn report_event(&self, report: usize) -> Option<usize> {
        self.reports.get(report).map(|(_, event)| *event)
    }

    /// For each alarm, the index in the trace of the first event after it.
    pub(crate) fn alarms(&self) -> impl Iterator<Item = usize> {
        self.steps.iter().filter(|step| step.trigger == Trigger::Alarm).map(|step| step.events)
    }

    /// When a member was last called.
    pub(crate) fn last_call(&self) -> Option<Millis> {
        self.steps.last().map(|step| step.at)
    }

    /// Whether all messages have the same outer type, as in `Packet { epoch: 1, body: Ping }`.
    pub(super) fn is_wrapped(&self, trace: &Trace) -> bool {
        let mut kinds = self.messages.iter().map(|message| kind(label(trace, message.id), false));
        kinds.next().is_some_and(|first| kinds.all(|kind| kind == first))
    }

    /// The call that has sent this message.
    pub(super) fn sending_call(&self, message: &Message) -> Step {
        self.steps[self.steps.partition_point(|step| step.events <= message.id) - 1]
    }

    /// Names the design's method that has sent this message and, for `message`, what it had received.
    pub(super) fn origin(&self, trace: &Trace, message: &Message, is_wrapped: bool) -> String {
        let call = self.sending_call(message);
        match call.trigger {
            Trigger::Start => "from `start`".into(),
            Trigger::Alarm => "from `alarm`".into(),
            Trigger::Request => "from `request`".into(),
            Trigger::Message => match trace.events[call.events - 1].kind {
                Kind::Receive { id } => {
                    let received = kind(label(trace, id as usize), is_wrapped);
                    format!("from `message`, in response to {received} messages")
                }
                _ => "from `message`".into(),
            },
        }
    }

    pub(crate) fn alarm_set(&mut self) {
        if let Some(step) = self.steps.last_mut() {
            step.sets_alarm = true;
        }
    }

    pub(crate) fn reported(&mut self, event: usize) {
        if let Some(step) = self.steps.last_mut() {
            step.has_reported = true;
            self.reports.push((self.steps.len() - 1, event));
        }
    }
}

impl Traced {
    /// The message that arrives or is lost in this event. A duplicate has the ID after that of its original.
    pub(super) fn message(&self, event: usize) -> Option<&Message> {
        let (Kind::Receive { id } | Kind::Drop { id, .. }) = self.trace.events[event].kind else {
            return None;
        };
        let messages = &self.ledger.messages;
        messages[..messages.partition_point(|message| message.id as u64 <= id)].last()
    }

    /// The indexes of the call and of the event of the report that ends this span.
    pub(super) fn report(&self, span: Span) -> Option<(usize, usize)> {
        self.ledger.reports.get(span.report?).copied()
    }

    /// The text of the message with this ID.
    pub(super) fn label(&self, id: usize) -> &str {
        label(&self.trace, id)
    }

    pub(super) fn kind(&self, message: &Message, is_wrapped: bool) -> String {
        kind(self.label(message.id), is_wrapped)
    }

    pub(super) fn is_wrapped(&self) -> bool {
        self.ledger.is_wrapped(&self.trace)
    }
}

/// The text of the message with this ID.
pub(super) fn label(trace: &Trace, id: usize) -> &str {
    match &trace.events[id].kind {
        Kind::Send { label, .. } => label,
        _ => "",
    }
}

/// Names a kind of message after the first name in its `Debug` text or, with `is_wrapped`, the first two.
pub(crate) fn kind(text: &str, is_wrapped: bool) -> String {
    let words = text.trim_start_matches('"').split(|ch: char| !ch.is_alphanumeric() && ch != '_');
    let mut names = words.enumerate().filter(|(index, word)| {
        let is_name = word.starts_with(|ch: char| ch.is_uppercase() || *index == 0 && ch.is_alphabetic());
        is_name && !matches!(*word, "Some" | "None" | "Millis")
    });
    let Some((_, outer)) = names.next() else { return "unnamed".into() };
    if is_wrapped && let Some((_, inner)) = names.next() {
        return format!("`{outer}`/`{inner}`");
    }
    format!("`{outer}`")
}
