//! Helpers that the tests of lab 7 share.

use core_types::{Millis, Rng};

/// The current time. As in a real node it is Unix time, which does not fit into 32 bits.
pub(super) const NOW: Millis = Millis(1_800_000_000_000);

pub(super) fn ago(millis: u64) -> Millis {
    Millis(NOW.0 - millis)
}

/// Formats a time relative to `NOW`.
pub(super) fn show_time(at: Millis) -> String {
    match at {
        Millis::ZERO => "never".into(),
        at if at > NOW => format!("{} ahead", at.since(NOW).0),
        at => format!("{} ago", NOW.since(at).0),
    }
}

/// The nodes of these scenarios are called A, B, C and so on.
pub(super) fn name(index: usize) -> char {
    char::from(b'A' + u8::try_from(index % 26).unwrap_or(0))
}

pub(super) fn names(of: impl IntoIterator<Item = char>) -> String {
    let all: String = of.into_iter().collect();
    if all.is_empty() { "none".into() } else { all }
}

/// Returns a value within 2 of `bound` half of the time, and otherwise any value up to twice `bound`.
pub(super) fn near(rng: &mut Rng, bound: u64) -> u64 {
    if rng.chance(50) { (bound + rng.below(5)).saturating_sub(2) } else { rng.below(2 * bound + 1) }
}

/// Draws one of `values`.
pub(super) fn one_of<T: Copy>(rng: &mut Rng, values: &[T]) -> T {
    *rng.pick(values).expect("the list is not empty")
}

/// Draws a node timeout, from far below the default of 15 seconds to far above it.
pub(super) fn node_timeout(rng: &mut Rng) -> u64 {
    let limit = one_of(rng, &[200, 3000, 20_000, 200_000]);
    rng.between(1, limit)
}
