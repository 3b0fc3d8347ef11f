//! Helpers that the tests of lab 11 share.

use core_types::{Broken, Millis, Rng};
use trace::Trace;

/// The default of `cluster-node-timeout`.
pub(super) const NODE_TIMEOUT: Millis = Millis(15_000);

pub(super) fn one_of<T: Copy>(rng: &mut Rng, items: &[T]) -> T {
    *rng.pick(items).expect("the list is not empty")
}

/// Draws a node timeout, and traces it as the scenario's heading.
pub(super) fn random_timeout(rng: &mut Rng, trace: &mut Trace) -> Millis {
    let timeout = one_of(rng, &[1000, 5000, NODE_TIMEOUT.0, 60_000]);
    trace.note(Millis::ZERO, None, format!("The node timeout is {timeout} ms"));
    Millis(timeout)
}

/// A fixed case. Its reason says what the case protects, and never which code is at fault, because finding
/// that is the exercise.
pub(super) struct Case<'a> {
    pub(super) title: &'static str,
    pub(super) why: &'static str,
    pub(super) play: &'a dyn Fn(&mut Trace) -> Result<(), Broken>,
}

/// Plays each case from time 0. The trace ends up with the case that fails, or else with all of them.
pub(super) fn play_cases(trace: &mut Trace, cases: &[Case<'_>]) -> Result<(), Broken> {
    let mut all = Trace::default();
    for (number, Case { title, why, play }) in (1..).zip(cases) {
        score::why(&all, why);
        *trace = Trace::default();
        trace.note(Millis::ZERO, None, format!("Case {number} of {}: {title}", cases.len()));
        play(trace)?;
        trace.hosts.iter().for_each(|host| all.host(host));
        all.events.append(&mut trace.events);
    }
    *trace = all;
    Ok(())
}

/// Reports a promise as broken at the time of the last event.
pub(super) fn broken(trace: &Trace, promise: &str, detail: impl std::fmt::Display) -> Result<(), Broken> {
    Err(Broken::new(promise, format!("At {} ms, {detail}.", trace.now().0)))
}
