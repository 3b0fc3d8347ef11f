//! The suite of 7.5 judges the effect of an answer, so it accepts answers that differ only in updates that
//! change nothing.

use core_types::{Broken, Millis, Rng};
use solution_7::{Belief, GossipEntry, Known};
use trace::Trace;

include!("../../../tests/lab-7/time.rs");

/// The lines of the suite's scenarios, for the answer in the module `$answer`.
macro_rules! transcript {
    ($answer:path) => {{
        mod suite {
            use $answer as lab;

            use super::*;

            include!("../../../tests/lab-7/belief.rs");

            pub(super) fn lines() -> Result<Vec<String>, Broken> {
                let mut trace = Trace::table("");
                beliefs(&mut trace)?;
                let mut lines = trace.lines();
                for seed in 0..BELIEF_CASES {
                    belief_from_seed(seed, &mut trace)?;
                    lines.extend(trace.lines());
                }
                Ok(lines)
            }
        }
        suite::lines().expect("no rule is broken")
    }};
}

/// Withdraws only a report that exists, and returns the known timestamp instead of none.
mod equivalent {
    use super::*;

    pub(super) fn merge(now: Millis, entry: &GossipEntry, known: &Known, votes: bool) -> Belief {
        let belief = solution_7::merge(now, entry, known, votes);
        Belief {
            report: belief.report.filter(|failing| *failing || known.reported),
            heard: belief.heard.or(Some(known.pong_received)),
            ..belief
        }
    }
}

#[test]
fn updates_without_an_effect_are_not_judged() {
    for (line, expected) in transcript!(crate::equivalent).into_iter().zip(transcript!(solution_7)) {
        assert_eq!(line, expected);
    }
}
