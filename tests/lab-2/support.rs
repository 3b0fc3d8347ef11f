//! Helpers that the tests of lab 2 share.

use core_types::{Millis, ReplId, Rng};
use trace::Trace;

/// The trace's current time plus one millisecond.
pub(super) fn later(trace: &Trace) -> Millis {
    trace.now() + Millis(1)
}

pub(super) fn heading(trace: &mut Trace, text: &str) {
    let at = if trace.timeless { Millis::ZERO } else { later(trace) };
    trace.note(at, None, text);
}

pub(super) fn secs(seconds: u64) -> Millis {
    Millis::from_secs(seconds)
}

/// An ID that repeats one digit forty times.
pub(super) fn id(digit: char) -> ReplId {
    digit.to_string().repeat(ReplId::LEN).parse().expect("it has 40 characters")
}

pub(super) fn any_of<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.below(choices.len() as u64) as usize]
}

/// An offset of a new stream, or of one that outgrows or has outgrown 32 bits.
pub(super) fn any_offset(rng: &mut Rng) -> u64 {
    let (small, large) = (rng.below(1000), rng.below(1 << 40));
    any_of(rng, &[0, small, (1 << 32) - 10, large])
}

/// A time in a simulation, which starts at zero, or on a real node, which counts from 1970.
pub(super) fn any_time(rng: &mut Rng) -> Millis {
    secs(any_of(rng, &[0, 10_000, 10_000, 1_800_000_000])) + Millis(rng.below(3000))
}

/// A time that a node has recorded, often about `limit` before `now`. Sometimes it is later than `now`,
/// because the clock has been set back since then.
pub(super) fn recorded_time(rng: &mut Rng, now: Millis, limit: Millis) -> Millis {
    let any_age = Millis(rng.below(3 * limit.0 + 2000));
    if rng.chance(10) {
        return now + any_age;
    }
    now - any_of(rng, &[Millis::ZERO, limit - Millis(1), limit, limit + Millis(1), any_age, any_age])
}

pub(super) fn show_age(now: Millis, time: Millis) -> String {
    if time > now { format!("{} in the future", time - now) } else { format!("{} ago", now - time) }
}
