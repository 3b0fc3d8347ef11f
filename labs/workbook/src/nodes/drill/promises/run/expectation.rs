//! Puts into words what a step of an experiment expects.

use lessons::terminal_experiments::{Action, Condition, Step};

/// The words that follow "expected". `fill` replaces the placeholders in a text, and shortens it.
pub(super) fn describe(step: &Step, fill: impl Fn(&str) -> String) -> String {
    let required = step.expect.iter().chain(&step.until).map(|condition| (condition, true));
    // In a log, the line that the step waits for is the alternative to the forbidden one, and says enough.
    let forbidden = step.never.iter().filter(|_| step.until.is_none() || !judges_log_lines(step));
    let conditions = required.chain(forbidden.map(|condition| (condition, false)));
    let predicates = Vec::from_iter(conditions.map(|(condition, holds)| predicate(condition, holds, &fill)));
    let predicates =
        if predicates.is_empty() { "not to be an error".into() } else { predicates.join(" and ") };
    format!("{} {predicates}", subject(step, &fill))
}

/// Whether the step judges lines of a log, which are too long to quote.
pub(super) fn judges_log_lines(step: &Step) -> bool {
    matches!(step.action, Action::Log(_)) && step.count.is_none() && step.word.is_none()
}

/// The part of the output that the step judges.
fn subject(step: &Step, fill: impl Fn(&str) -> String) -> String {
    let list = |names: &str| names.replace(',', ", ");
    let mut subject = match &step.action {
        Action::Log(names) if names.contains(',') => format!("the logs of {}", list(names)),
        Action::Log(name) => format!("the log of {name}"),
        Action::Send(commands) | Action::Ask(commands) => {
            let command = fill(commands.lines().last().unwrap_or_default());
            format!("the reply of {} to {command}", list(&step.on))
        }
        Action::Bytes(_) => format!("the reply of {}", list(&step.on)),
        _ => "the value".to_owned(),
    };

    if let Some(text) = &step.line {
        subject = format!("the lines with \"{}\" in {subject}", fill(text));
    }
    if let Some(text) = &step.count {
        subject = format!("the count of \"{}\" in {subject}", fill(text));
    }
    if let Some(name) = &step.field {
        subject = format!("{name} in {subject}");
    }
    if let Some(number) = step.word {
        subject = format!("word {number} of {subject}");
    }
    if let Some(number) = step.plus {
        subject = format!("{subject}, plus {number},");
    }
    subject
}

fn predicate(condition: &Condition, holds: bool, fill: impl Fn(&str) -> String) -> String {
    match (condition, holds) {
        (Condition::Has(text), true) | (Condition::Lacks(text), false) => {
            format!("to contain \"{}\"", fill(text))
        }
        (Condition::Has(text), false) | (Condition::Lacks(text), true) => {
            format!("not to contain \"{}\"", fill(text))
        }
        (Condition::Is(text), true) => format!("to be {}", value(&fill(text))),
        (Condition::Is(text), false) => format!("not to be {}", value(&fill(text))),
        (Condition::Above(limit), true) => format!("to be more than {}", fill(limit)),
        (Condition::Above(limit), false) => format!("to be at most {}", fill(limit)),
        (Condition::Below(limit), true) => format!("to be less than {}", fill(limit)),
        (Condition::Below(limit), false) => format!("to be at least {}", fill(limit)),
    }
}

/// A number as it is, and any other text in quotes.
pub(super) fn value(text: &str) -> String {
    if text.parse::<i64>().is_ok() { text.to_owned() } else { format!("\"{text}\"") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_expectation_names_the_output_and_each_condition() {
        for (step, expected) in [
            (
                "on = 'node-4'\nsend = \"READONLY\\nSET a b\"\nexpect.has = 'MOVED'",
                "the reply of node-4 to SET a b to contain \"MOVED\"",
            ),
            (
                "log = 's1,s3'\ncount = 'voted for'\nuntil.above = '1'",
                "the count of \"voted for\" in the logs of s1, s3 to be more than 1",
            ),
            (
                "log = 's1'\nuntil.has = '-abort'\nnever.has = '+elected'",
                "the log of s1 to contain \"-abort\"",
            ),
            ("log = 's1'\nnever.has = '+odown'", "the log of s1 not to contain \"+odown\""),
            ("on = 'master'\nsend = 'INCR a'", "the reply of master to INCR a not to be an error"),
        ] {
            assert_eq!(describe(&toml::from_str(step).unwrap(), str::to_owned), expected);
        }
    }
}
