//! Tests the judge with bugs that are planted in a correct design, one at a time.
//!
//! The design asks [`has`] whether a bug is planted, and takes its main timeout from [`timer`]. So it is
//! compiled once for all of its variants.

use std::cell::Cell;

use core_types::Millis;
use design::Launch;

use super::stages::pass_every_stage;
use crate::judge::with_runner;
use crate::rounds::{Rounds, run_random};
use crate::run::{End, mix};
use crate::{DEFAULT_SEEDS, Star, World};

/// What the judge must find in a design with a planted bug.
#[derive(Clone, Copy, Debug)]
pub enum Expected {
    /// The design loses this star, *safe* or *live*.
    Loses(Star),
    /// The design is safe and live, for this reason.
    Harmless(&'static str),
}

/// The name of the variant in which nothing is planted.
const NO_BUG: &str = "no bug";

thread_local! {
    static BUG: Cell<Option<&'static str>> = const { Cell::new(None) };
    static TIMER: Cell<Millis> = const { Cell::new(Millis::ZERO) };
    /// Whether the design has asked for the planted bug by its name.
    static IS_REACHED: Cell<bool> = const { Cell::new(false) };
}

/// Whether this bug is planted in the design that is being judged.
pub fn has(bug: &str) -> bool {
    let is_planted = BUG.get() == Some(bug);
    if is_planted {
        IS_REACHED.set(true);
    }
    is_planted
}

/// The main timeout of the design that is being judged.
pub fn timer() -> Millis {
    TIMER.get()
}

/// Asserts that the design is safe and live and passes every stage without a bug, and is judged as expected
/// with each of `bugs`.
///
/// Whether a storm finds a bug can depend on the design's timing, so each bug gets one of the `timers`. With
/// `STORM_ALL_TIMERS=1`, each is tried with all three. `STORM_BUG=text` selects bugs by a part of their name.
///
/// # Panics
/// If a variant is judged otherwise, or if no storm reaches its bug. The message lists all of these. Also if
/// `STORM_BUG` selects no bug of this design.
pub fn are_caught<W: World>(launch: Launch<W::Task>, timers: [u64; 3], bugs: &[(&'static str, Expected)]) {
    let has_all_timers = std::env::var_os("STORM_ALL_TIMERS").is_some();
    let filter = std::env::var("STORM_BUG").unwrap_or_default();
    let mut wrong = Vec::new();
    for (bug, expected) in select(bugs, &filter) {
        let timers = if has_all_timers { &timers[..] } else { &[timer_of(bug, timers)] };
        for &timer in timers {
            BUG.set(Some(bug));
            IS_REACHED.set(false);
            TIMER.set(Millis(timer));
            let failure = first_failure::<W>(launch);
            let (is_expected, found) = match (&failure, expected) {
                (None, _) => (matches!(expected, Expected::Harmless(_)), "is safe and live".to_string()),
                (Some((seed, End::Lost(lost))), _) => (
                    matches!(expected, Expected::Loses(star) if star == lost.star),
                    format!("is not {:?} with seed {seed}: {}", lost.star, lost.broken.rule),
                ),
                (Some((seed, _)), _) => (false, format!("panics with seed {seed}")),
            };
            let line = format!("\"{bug}\" with a timer of {timer} ms {found}");
            println!("{line}");
            if !is_expected {
                wrong.push(format!("{line}\n  expected: {expected:?}"));
            }
            if bug == NO_BUG {
                pass_every_stage::<W>(&[(&line, launch)]);
            }
            // A misspelt name plants nothing, which would pass for a harmless bug.
            if bug != NO_BUG && !IS_REACHED.get() {
                wrong.push(format!("{line}\n  but the design never calls `has` with this name"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The variants whose name contains `filter`, among the correct design and its `bugs`.
fn select(bugs: &[(&'static str, Expected)], filter: &str) -> Vec<(&'static str, Expected)> {
    let mut variants = vec![(NO_BUG, Expected::Harmless("the design is correct"))];
    variants.extend(bugs);
    variants.retain(|(bug, _)| bug.contains(filter));
    assert!(
        !variants.is_empty(),
        "STORM_BUG is \"{filter}\", but no bug of this design has that in its name"
    );
    variants
}

/// Chooses a bug's timer by its name, so that adding or moving a bug does not change the runs of the others.
fn timer_of(bug: &str, timers: [u64; 3]) -> u64 {
    let name: Vec<u64> = bug.bytes().map(u64::from).collect();
    timers[(mix(&name) % timers.len() as u64) as usize]
}

/// The seed and the end of the storm that costs the design a star. Preparing a verdict would take longer.
fn first_failure<W: World>(launch: Launch<W::Task>) -> Option<(u64, End)> {
    with_runner::<W, _>(launch, |runner| {
        let random = run_random(&runner, 0..DEFAULT_SEEDS, &mut |_| ());
        let rounds = Rounds::after(&runner, random, false, &mut |_| ());
        rounds.first_failure().map(|(storm, run)| (storm.seed, run.end.clone()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "no bug of this design has that in its name")]
    fn a_filter_that_selects_no_bug_fails() {
        select(&[("votes twice", Expected::Loses(Star::Safe))], "vote twice");
    }
}
