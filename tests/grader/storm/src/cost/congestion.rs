//! Explains a missed deadline at which a member's own messages were waiting for its link.
//!
//! The timeline only counts them as in flight, and they look like messages that are about to arrive.

use std::collections::BTreeSet;

use core_types::Millis;
use trace::Trace;

use super::trace_annotations::label;
use super::{Ledger, Message, Parts};

/// A message takes a few milliseconds, and no task's deadline is shorter than this.
const LONG_WAIT: Millis = Millis(100);

/// Describes the longest queue at the end of a run, if messages wait long in it.
///
/// Repeated messages may come from a short timer, or from a reply that causes another message each time it
/// arrives. So the text says which of the design's methods have sent them, and gives no advice.
pub(crate) fn explain(ledger: &Ledger, trace: &Trace, end: Millis) -> Option<String> {
    let is_waiting = |message: &&Message| message.at + message.queued > end;
    let longest = ledger.messages.iter().filter(is_waiting).max_by_key(|message| message.queued)?;
    if longest.queued < LONG_WAIT {
        return None;
    }

    let is_wrapped = ledger.is_wrapped(trace);
    let (mut sent, mut waiting, mut repeats) = (BTreeSet::new(), 0, Parts::default());
    for message in ledger.messages.iter().filter(|message| message.from == longest.from) {
        let is_repeat = !sent.insert((message.to, label(trace, message.id)));
        if is_waiting(&message) {
            waiting += 1;
            if is_repeat {
                repeats.add(&ledger.origin(trace, message, is_wrapped), 1);
            }
        }
    }

    let sender = &trace.hosts[longest.from];
    let mut text = format!(
        "The link of {sender} had a backlog: {waiting} of its messages were still queued, for up to {}.",
        longest.queued
    );
    let mut rest = repeats.total();
    if 2 * rest > waiting {
        text += &format!("\n{rest} of them repeat earlier ones. These were sent:");
        while let Some(origin) = repeats.largest() {
            text += &format!("\n  {} {origin}", repeats.take(&origin, &mut rest));
        }
    }
    Some(text)
}
