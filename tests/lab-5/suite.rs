// The scored suite of lab 5. Each `tests/score.rs` includes it twice, with `lab` as the answers under test
// and as the reference. A scenario calls only its own exercise, so one wrong answer fails one exercise.

use core_types::{Broken, Endpoint, Epoch, Millis, Offset, Periods, Rng, RunId};
use lab::{
    Act, AdvertisedConfig, Attempt, Ballot, Candidate, Correction, Facts, Failover, Reconfiguration,
    ReconfigurationStep, Reported, Situation, Stage, Standing, Timing, Vote,
};
use score::Check;
use trace::Trace;

include!("ballot.rs");
include!("leader.rs");
include!("attempt.rs");
include!("choice.rs");
include!("stages.rs");
include!("rewire.rs");
include!("config.rs");

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("5.1", votes, votes_from_seed, 400),
        Check::seeded("5.2", tallies, tally_from_seed, 400),
        Check::seeded("5.3", attempts, attempt_from_seed, 300),
        Check::seeded("5.4", choices, choice_from_seed, 400),
        Check::seeded("5.5", failovers, failover_from_seed, 300),
        Check::seeded("5.6", reconfigurations, reconfiguration_from_seed, 400),
        Check::fixed("5.7", claims),
        Check::seeded("5.8", corrections, correction_from_seed, 400),
    ]
}

/// An easily recognised run ID: the same letter forty times.
fn id(letter: char) -> RunId {
    RunId::parse(letter.to_string().repeat(RunId::LEN).as_bytes()).expect("forty characters")
}

fn letter(id: &RunId) -> char {
    id.as_str().chars().next().unwrap_or('?')
}

/// The current time in all scenarios, large enough that `ago` never underflows.
const NOW: Millis = Millis(1_000_000);

fn ago(millis: u64) -> Millis {
    Millis(NOW.0 - millis)
}

/// A random number, usually close to `bound`, to catch off-by-one mistakes.
fn near(rng: &mut Rng, bound: u64) -> u64 {
    if rng.chance(60) { (bound + rng.between(0, 4)).saturating_sub(2) } else { rng.below(2 * bound + 10) }
}
