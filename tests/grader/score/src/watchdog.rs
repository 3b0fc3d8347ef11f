//! Decides when the child gives up on an answer.
//!
//! A score must not depend on the speed of the machine, so there is no time limit for a run or for all runs
//! together. The watchdog counts events instead: the lines of a trace, and the calls to a design. It stops an
//! answer if the events cease, because then a call has not returned, or if one run has too many of them.

use std::cell::Cell;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::mpsc::{Receiver, RecvTimeoutError};

use serde::{Deserialize, Serialize};
use trace::Trace;

use crate::child::End;
use crate::settings;

/// The budget for one run of an exercise. A wrong answer can keep a scenario going although every call
/// returns.
pub(crate) const MAX_EVENTS: usize = 500_000;

/// The watchdog counts its checks instead of reading the clock, so a suspended process loses only one check.
const CHECKS_PER_TIMEOUT: u32 = 20;

/// The setup runs none of the learner's code and reads files, so it gets this many timeouts.
const SETUP_TIMEOUTS: u32 = 6;

/// The judge of a design also works between the calls to it, for example to explain a flood. That is no fault
/// of the design, so it gets this many timeouts, and then the design is not judged at all.
const JUDGE_TIMEOUTS: u32 = 30;

/// The number of runs that have started. A child has one run at a time.
static RUNS: AtomicUsize = AtomicUsize::new(0);
/// The number of events in the current run.
static EVENTS: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    /// Whether this thread is inside [`unrecorded`].
    static IS_UNRECORDED: Cell<bool> = const { Cell::new(false) };
}

/// Why an answer was stopped.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Stop {
    /// There was no event for a whole timeout.
    NoProgress,
    /// One run exceeded [`MAX_EVENTS`].
    TooManyEvents,
}

pub(crate) fn start_run() {
    RUNS.fetch_add(1, Relaxed);
    EVENTS.store(0, Relaxed);
    // A panic may have ended the last run inside `unrecorded`.
    IS_UNRECORDED.set(false);
}

/// Counts an event and returns the new count, unless the event is [`unrecorded`].
pub(crate) fn count_event() -> Option<usize> {
    (!IS_UNRECORDED.get()).then(|| EVENTS.fetch_add(1, Relaxed) + 1)
}

/// Runs a few quick `steps` with a trace that is then discarded. Their output counts as that of the next row.
///
/// A verdict finds a row's output, or an endless loop, by counting events. The events of any other temporary
/// trace would shift that count.
pub fn unrecorded<T>(steps: impl FnOnce(&mut Trace) -> T) -> T {
    let was_unrecorded = IS_UNRECORDED.replace(true);
    let result = steps(&mut Trace::default());
    IS_UNRECORDED.set(was_unrecorded);
    result
}

/// The number of events in the current run.
pub(crate) fn events() -> usize {
    EVENTS.load(Relaxed)
}

/// Waits for the result of the answer's thread for as long as it makes progress. [`MAX_EVENTS`] does not
/// apply to a design, because the storms have their own budgets.
pub(crate) fn wait(result: &Receiver<End>, is_design: bool) -> End {
    let interval = settings::timeout() / CHECKS_PER_TIMEOUT;
    let (mut last_seen, mut idle_checks) = ((0, 0), 0);
    loop {
        match result.recv_timeout(interval) {
            Ok(end) => return end,
            Err(RecvTimeoutError::Disconnected) => {
                return End::Error("the scoring thread ended without an outcome".into());
            }
            Err(RecvTimeoutError::Timeout) => {}
        }
        let (runs, events) = (RUNS.load(Relaxed), events());
        if !is_design && events > MAX_EVENTS {
            return End::Stopped { reason: Stop::TooManyEvents, events };
        }
        idle_checks = if (runs, events) == last_seen { idle_checks + 1 } else { 0 };
        last_seen = (runs, events);
        let (timeouts, end) = match runs {
            0 => (SETUP_TIMEOUTS, End::Overloaded),
            _ if is_design && !storm::is_member_running() => (JUDGE_TIMEOUTS, End::Overloaded),
            _ => (1, End::Stopped { reason: Stop::NoProgress, events }),
        };
        if idle_checks >= timeouts * CHECKS_PER_TIMEOUT {
            return end;
        }
    }
}
