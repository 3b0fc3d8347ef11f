//! Fingerprints, by which the harness recognises a known mistake: a description of the first failure.
//!
//! A fingerprint has no seed, line number or path. So it survives small changes to the suite, and also
//! matches other code with the same mistake. Different mistakes can begin to fail in the same way, so a cause
//! also needs the checksum of the whole run to match.

use core_types::Broken;
use formats::report::Diagnosis;
use trace::Trace;

use crate::compare::Divergence;

/// Longer fingerprints are truncated and get a checksum, so that catalogs stay readable.
const LONGEST: usize = 240;

/// The checksum of a whole run.
pub(crate) fn of_run(run: &Trace) -> String {
    formats::seals::checksum(&run.text_lines().join("\n"))
}

/// Where a run went wrong before it broke a rule or panicked: its first `wrong` line, or else the `input`
/// that panicked, or else its last line. Hints follow this, because several functions can break one rule.
pub(crate) fn case(run: &Trace, wrong: Option<&Divergence>, input: Option<&str>) -> Option<String> {
    let call = input.map(|input| format!("{input} ⇒"));
    wrong.map(both_lines).or(call).or_else(|| run.lines().pop())
}

/// The fingerprint of a broken rule.
pub fn of_broken(broken: &Broken, case: Option<String>) -> String {
    with_case(format!("{} | {} | {}", Diagnosis::BROKEN, broken.rule, broken.detail), case)
}

/// The fingerprint of a program's failing stage.
pub(crate) fn of_stage(name: &str, detail: &str) -> String {
    shorten(format!("stage {name} | {detail}"))
}

/// The fingerprint of a divergence between two runs.
pub(crate) fn of_divergence(divergence: &Divergence) -> String {
    shorten(format!("parts | {}", both_lines(divergence)))
}

fn both_lines(divergence: &Divergence) -> String {
    let line = |line: &Option<String>| line.clone().unwrap_or_else(|| "(end)".to_string());
    format!("{} | {}", line(&divergence.yours), line(&divergence.reference))
}

/// The fingerprint of a panic. It omits the location, which differs between answers.
pub(crate) fn of_panic(message: &str, case: Option<String>) -> String {
    with_case(format!("{} | {message}", Diagnosis::PANICS), case)
}

/// The fingerprint of a timeout or crash. `next` is the reference's line after the last event seen.
pub(crate) fn of_death(kind: &str, next: Option<&str>) -> String {
    shorten(format!("{kind} | {}", next.unwrap_or("(end)")))
}

fn with_case(failure: String, case: Option<String>) -> String {
    Vec::from_iter([failure].into_iter().chain(case).map(shorten)).join(" | ")
}

fn shorten(text: String) -> String {
    let text: String = text.split_whitespace().collect::<Vec<_>>().join(" ");
    if text.chars().count() <= LONGEST {
        return text;
    }
    let cut: String = text.chars().take(LONGEST).collect();
    format!("{cut}… {}", formats::seals::checksum(&text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fingerprint_does_not_depend_on_the_line_index() {
        let divergence = |index| Divergence { index, yours: Some("f 1  ⇒ 2".into()), reference: None };
        assert_eq!(of_divergence(&divergence(3)), "parts | f 1 ⇒ 2 | (end)");
        assert_eq!(of_divergence(&divergence(3)), of_divergence(&divergence(4)));
    }

    #[test]
    fn long_fingerprints_are_truncated_but_stay_distinct() {
        let long = |last: char| of_panic(&format!("{}{last}", "x".repeat(1000)), None);
        assert!(long('a').chars().count() < 300);
        assert_ne!(long('a'), long('b'));
        assert_eq!(long('a'), long('a'));
    }
}
