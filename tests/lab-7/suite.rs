// The scored suite of chapter 7. Each `tests/score.rs` includes it twice: with the answers under test as
// `lab`, and with the reference answers. A scenario calls only the functions of its own exercise, so one
// wrong answer fails only one exercise.

use std::collections::{BTreeMap, BTreeSet};

use core_types::{Broken, Millis, Rng};
use lab::{
    Candidate, Contact, DownReason, Due, Expected, GossipEntry, Greeting, Introduction, Known, Opinion, Plan,
    Reports, Seen, Serving, Welcome,
};
use score::Check;
use trace::Trace;

include!("time.rs");
include!("handshake.rs");
include!("heartbeat.rs");
include!("extra_ping.rs");
include!("choice.rs");
include!("belief.rs");
include!("reports.rs");
include!("failure.rs");
include!("serving.rs");
include!("cost.rs");

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("7.1", handshakes, handshakes_from_seed, 100),
        Check::seeded("7.2", dues, due_from_seed, 400),
        // The draws are random, so correct answers may differ from the reference.
        Check::seeded("7.3", extra_pings, extra_ping_from_seed, 400).by_outcome(),
        Check::seeded("7.4", choices, choice_from_seed, 300),
        Check::seeded("7.5", beliefs, belief_from_seed, BELIEF_CASES),
        Check::seeded("7.6", reporting, reports_from_seed, 300),
        Check::seeded("7.7", verdicts, verdict_from_seed, 200),
        Check::seeded("7.8", serving, serving_from_seed, 400),
        Check::seeded("7.9", costs, cost_from_seed, 300),
    ]
}

/// The nodes of these scenarios are called A, B, C and so on.
fn name(index: usize) -> char {
    char::from(b'A' + u8::try_from(index % 26).unwrap_or(0))
}

fn names(of: impl IntoIterator<Item = char>) -> String {
    let all: String = of.into_iter().collect();
    if all.is_empty() { "none".into() } else { all }
}

/// Returns a value within 2 of `bound` half of the time, and otherwise any value up to twice `bound`.
fn near(rng: &mut Rng, bound: u64) -> u64 {
    if rng.chance(50) { (bound + rng.below(5)).saturating_sub(2) } else { rng.below(2 * bound + 1) }
}

/// Draws one of `values`.
fn one_of<T: Copy>(rng: &mut Rng, values: &[T]) -> T {
    *rng.pick(values).expect("the list is not empty")
}

/// Draws a node timeout, from far below the default of 15 seconds to far above it.
fn node_timeout(rng: &mut Rng) -> u64 {
    let limit = one_of(rng, &[200, 3000, 20_000, 200_000]);
    rng.between(1, limit)
}
