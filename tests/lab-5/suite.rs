// The scored suite of chapter 5. Included twice by each `tests/score.rs`, once with the answers under
// test as `lab` and once with the reference answers. A scenario calls the functions of its own exercise
// and nothing else that is to be written, so that one wrong answer turns one exercise red.

use core_types::{Broken, Endpoint, Epoch, Millis, Offset, Periods, Rng, RunId};
use lab::{
    Act, AdvertisedConfig, Attempt, Ballot, Candidate, Correction, Facts, Failover, Reconfiguration,
    ReconfigurationStep, Reported, Situation, Standing, Timing, Vote,
};
use score::Check;
use sim::trace::Trace;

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

/// A run id of one letter, as far as a reader is concerned.
fn id(letter: char) -> RunId {
    RunId::parse(letter.to_string().repeat(RunId::LEN).as_bytes()).expect("forty characters")
}

fn letter(id: &RunId) -> char {
    id.as_str().chars().next().unwrap_or('?')
}

/// The time at which the scenarios happen: late enough that everything has been long ago.
const NOW: Millis = Millis(1_000_000);

fn ago(millis: u64) -> Millis {
    Millis(NOW.0 - millis)
}

/// Mostly around a bound, where mistakes live.
fn near(rng: &mut Rng, bound: u64) -> u64 {
    if rng.chance(60) { (bound + rng.between(0, 4)).saturating_sub(2) } else { rng.below(2 * bound + 10) }
}
