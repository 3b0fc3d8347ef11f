//! Describes a sequence diagram for screen readers, because its labels alone do not say who sends what to
//! whom.

use core_types::Millis;
use trace::{Event, Kind, MARK, Trace};

use crate::language::{Language, fill};

/// Shorter delays are not mentioned, or nearly every sentence would begin with a time.
const MIN_DELAY: Millis = Millis(20);

/// One sentence for each event, in order. The labels of `trace` must already be in `language`.
pub(super) fn of(trace: &Trace, language: &dyn Language) -> String {
    let narrator = Narrator { trace, language };
    let (mut sentences, mut announced_at) = (Vec::new(), Millis::ZERO);
    for event in &trace.events {
        let Some(sentence) = narrator.event(event) else { continue };
        if event.at.since(announced_at) >= MIN_DELAY {
            announced_at = event.at;
            sentences.push(narrator.sentence("At {time} ms:", &[("time", &event.at.0.to_string())]));
        }
        sentences.push(sentence);
    }
    sentences.join(" ")
}

struct Narrator<'a> {
    trace: &'a Trace,
    language: &'a dyn Language,
}

impl Narrator<'_> {
    /// Returns `None` for an arrival or a loss, which is described together with its message.
    fn event(&self, event: &Event) -> Option<String> {
        Some(match &event.kind {
            Kind::Send { id, from, to, label } => {
                let values = [("sender", &**from), ("message", label), ("receiver", to)];
                let sent = self.sentence("{sender} sends “{message}” to {receiver}.", &values);
                match self.outcome(*id, event.at) {
                    Some(outcome) => format!("{sent} {outcome}"),
                    None => sent,
                }
            }
            Kind::Receive { .. } | Kind::Drop { .. } => return None,
            Kind::State { host, label } | Kind::Note { host: Some(host), label } => {
                self.with_full_stop(&format!("{host}: {label}"))
            }
            Kind::Note { host: None, label } | Kind::Fault { label } => {
                self.with_full_stop(label.trim_start_matches(MARK))
            }
            Kind::Call { input, output } => self.with_full_stop(&format!("{input} ⇒ {output}")),
            Kind::Down { host } => self.sentence("{host} crashes.", &[("host", host)]),
            Kind::Up { host } => self.sentence("{host} starts again.", &[("host", host)]),
        })
    }

    /// What happens to a message, unless it arrives promptly.
    fn outcome(&self, message_id: u64, sent_at: Millis) -> Option<String> {
        for Event { at, kind } in &self.trace.events {
            match kind {
                Kind::Receive { id } if *id == message_id => {
                    return (at.since(sent_at) >= MIN_DELAY)
                        .then(|| self.sentence("It arrives at {time} ms.", &[("time", &at.0.to_string())]));
                }
                Kind::Drop { id, why } if *id == message_id => {
                    let english = if why.is_empty() { "It is lost." } else { "It is lost: {reason}." };
                    return Some(self.sentence(english, &[("reason", why)]));
                }
                _ => {}
            }
        }
        Some(self.sentence("It is still in flight at the end.", &[]))
    }

    /// Ends a label like a sentence, so that a screen reader pauses after it.
    fn with_full_stop(&self, label: &str) -> String {
        if label.ends_with(['.', '?', '!', '。', '？', '！']) {
            return label.into();
        }
        self.sentence("{label}.", &[("label", label)])
    }

    fn sentence(&self, english: &str, values: &[(&str, &str)]) -> String {
        fill(&self.language.text(english, "Describes a figure for a screen reader."), values)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::English;

    #[test]
    fn a_message_has_a_sender_a_receiver_and_an_outcome() {
        let mut trace = Trace::new("Messages");
        let [fast, slow, lost, refused, _] =
            ["A", "B", "C", "D", "E"].map(|label| trace.send(Millis::ZERO, "s1", "s2", label));
        trace.receive(Millis(1), fast);
        trace.lose(Millis(1), lost, "");
        trace.lose(Millis(1), refused, "refused");
        trace.receive(Millis(300), slow);
        assert_eq!(
            of(&trace, &English),
            "s1 sends “A” to s2. \
             s1 sends “B” to s2. It arrives at 300 ms. \
             s1 sends “C” to s2. It is lost. \
             s1 sends “D” to s2. It is lost: refused. \
             s1 sends “E” to s2. It is still in flight at the end."
        );
    }

    #[test]
    fn other_events_name_their_host_and_the_time_after_a_delay() {
        let mut trace = Trace::new("A restart");
        trace.state(Millis::ZERO, "redis-1", "master");
        trace.down(Millis(500), "redis-1");
        trace.up(Millis(501), "redis-1");
        trace.note(Millis(501), None, format!("{MARK}It has no keys."));
        assert_eq!(
            of(&trace, &English),
            "redis-1: master. At 500 ms: redis-1 crashes. redis-1 starts again. It has no keys."
        );
    }
}
