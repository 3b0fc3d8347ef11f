//! Tests the judge with bugs that are planted in a correct design, one at a time.
//!
//! The design asks [`has`] whether a bug is planted, and takes its main timeout from [`timer`]. So it is
//! compiled once for all of its variants.

use std::cell::Cell;

use core_types::Millis;
use design::Launch;

use crate::judge::with_runner;
use crate::rounds::{Rounds, run_random};
use crate::run::End;
use crate::{DEFAULT_SEEDS, Star, World};

/// What the judge must find in a design with a planted bug.
#[derive(Clone, Copy, Debug)]
pub enum Expected {
    /// The design loses this star, *safe* or *live*.
    Loses(Star),
    /// The design is safe and live, for this reason.
    Harmless(&'static str),
}

thread_local! {
    static BUG: Cell<Option<&'static str>> = const { Cell::new(None) };
    static TIMER: Cell<Millis> = const { Cell::new(Millis::ZERO) };
}

/// Whether this bug is planted in the design that is being judged.
pub fn has(bug: &str) -> bool {
    BUG.get() == Some(bug)
}

/// The main timeout of the design that is being judged.
pub fn timer() -> Millis {
    TIMER.get()
}

/// Asserts that the design is safe and live without a bug, and is judged as expected with each of `bugs`.
///
/// Whether a storm finds a bug can depend on the design's timing, so the bugs take the `timers` in turn. With
/// `STORM_ALL_TIMERS=1`, each is tried with all three. `STORM_BUG=text` selects bugs by a part of their name.
///
/// # Panics
/// If a variant is judged otherwise. The message lists all of these.
pub fn are_caught<W: World>(launch: Launch<W::Task>, timers: [u64; 3], bugs: &[(&'static str, Expected)]) {
    let has_all_timers = std::env::var_os("STORM_ALL_TIMERS").is_some();
    let selected = std::env::var("STORM_BUG").unwrap_or_default();
    let correct = ("no bug", Expected::Harmless("the design is correct"));
    let mut wrong = Vec::new();
    for (index, &(bug, expected)) in [correct].iter().chain(bugs).enumerate() {
        if !bug.contains(&selected) {
            continue;
        }
        let timers = if has_all_timers { &timers[..] } else { &[timers[index % timers.len()]] };
        for &timer in timers {
            BUG.set(Some(bug));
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
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The seed and the end of the storm that costs the design a star. Preparing a verdict would take longer.
fn first_failure<W: World>(launch: Launch<W::Task>) -> Option<(u64, End)> {
    with_runner::<W, _>(launch, |runner| {
        let random = run_random(runner, 0..DEFAULT_SEEDS, &mut |_| ());
        let rounds = Rounds::after(runner, random, false, &mut |_| ());
        rounds.first_failure().map(|(storm, run)| (storm.seed, run.end.clone()))
    })
}
