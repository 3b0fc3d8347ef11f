//! The suite of 7.5 judges the effect of an answer, so it accepts answers that differ only in updates that
//! change nothing.

#![allow(clippy::duplicate_mod, reason = "the suite is compiled once for each set of answers")]

use score::Check;
use trace::Trace;

/// Withdraws only a report that exists, and returns the known timestamp instead of none.
mod equivalent {
    use core_types::Millis;
    pub(super) use solution_7::*;

    pub(super) fn merge(now: Millis, entry: &GossipEntry, known: &Known, votes: bool) -> Belief {
        let belief = solution_7::merge(now, entry, known, votes);
        Belief {
            report: belief.report.filter(|failing| *failing || known.reported),
            heard: belief.heard.or(Some(known.pong_received)),
            ..belief
        }
    }
}

mod subject {
    use crate::equivalent as lab;
    include!("../../../tests/lab-7/suite.rs");
}

mod reference {
    use solution_7 as lab;
    include!("../../../tests/lab-7/suite.rs");
}

/// The lines of all scenarios of 7.5.
fn transcript(suite: &[Check]) -> Vec<String> {
    let check = suite.iter().find(|check| check.id == "7.5").expect("the suite has this exercise");
    let family = check.family.as_ref().expect("the exercise has seeds");
    let mut trace = Trace::table("");
    (check.scenario)(&mut trace).expect("no rule is broken");
    let mut lines = trace.lines();
    for seed in 0..family.seeds {
        (family.run)(seed, &mut trace).expect("no rule is broken");
        lines.extend(trace.lines());
    }
    lines
}

#[test]
fn updates_without_an_effect_are_not_judged() {
    for (line, expected) in transcript(&subject::suite()).into_iter().zip(transcript(&reference::suite())) {
        assert_eq!(line, expected);
    }
}
