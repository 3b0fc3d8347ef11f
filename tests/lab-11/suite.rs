// The scored suite of chapter 11. Each exercise has a small model of the nodes in its bug report. Only the
// promises are checked, so an answer need not agree with the reference.

use core_types::{Broken, Epoch, Millis, NodeId, Offset, Rng};
use score::{Check, with_input};
use trace::Trace;

include!("candidate.rs");
include!("voter.rs");
include!("address.rs");
include!("role.rs");

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("11.1", elections, election_from_seed, 300).by_outcome(),
        Check::seeded("11.2", votes, vote_from_seed, 300).by_outcome(),
        Check::seeded("11.3", restarts, restart_from_seed, 50).by_outcome(),
        Check::seeded("11.4", heartbeats, heartbeats_from_seed, 300).by_outcome(),
    ]
}

/// The default of `cluster-node-timeout`.
const NODE_TIMEOUT: Millis = Millis(15_000);

fn one_of<T: Copy>(rng: &mut Rng, items: &[T]) -> T {
    *rng.pick(items).expect("the list is not empty")
}

/// Draws a node timeout, and traces it as the scenario's heading.
fn random_timeout(rng: &mut Rng, trace: &mut Trace) -> Millis {
    let timeout = one_of(rng, &[1000, 5000, NODE_TIMEOUT.0, 60_000]);
    trace.note(Millis::ZERO, None, format!("The node timeout is {timeout} ms"));
    Millis(timeout)
}

type Case<'a> = (&'a str, &'a dyn Fn(&mut Trace) -> Result<(), Broken>);

/// Plays each case from time 0. The trace ends up with the case that fails, or else with all of them.
fn play_cases(trace: &mut Trace, cases: &[Case<'_>]) -> Result<(), Broken> {
    let mut all = Trace::default();
    for (number, (title, play)) in (1..).zip(cases) {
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
fn broken(trace: &Trace, promise: &str, detail: impl std::fmt::Display) -> Result<(), Broken> {
    Err(Broken::new(promise, format!("At {} ms, {detail}.", trace.now().0)))
}
