//! From our servers to Redis's or Valkey's, with nobody stopped: real servers join as replicas and take over, and ours leave
//! ([`cluster`], [`sentinel`]). redis-rs clients write all the while, and every write is accounted for ([`system::writers`]).
//!
//! The book walks through the same steps in `book/src/graduation.md`, and accounts with `ha-cli --tally` ([`tally`]).
//! `HA_GRADUATION_RUNS` sets how many times each of them is gone through (once if it is not set).

mod cluster;

mod sentinel;
mod tally;
mod values;

use system::writers::Outcome;
use system::{Server, setting, wait};

/// Goes through it as often as was asked for.
fn each_run(mut once: impl FnMut() -> String) {
    let runs = setting("HA_GRADUATION_RUNS", 1);
    for run in 1..=runs {
        let figures = once();
        eprintln!("{}, run {run} of {runs}: {figures}", std::thread::current().name().unwrap_or_default());
    }
}

/// A replica has nearly everything that its master has said: what is missing can be had in a moment.
fn wait_for_small_lag(replica: &Server, master: &Server) {
    /// Far less than a second of anybody's stream.
    const SMALL: u64 = 64 * 1024;
    replica.wait_for_link();
    let offset = |server: &Server, field: &str| server.info(field).parse::<u64>().unwrap_or_default();
    wait::until("a small lag", || {
        let reported = offset(master, "master_repl_offset");
        let applied = offset(replica, "slave_repl_offset");
        applied > 0 && reported.saturating_sub(applied) < SMALL
    });
}

/// What came of a write that was sent.
fn outcome(result: redis::RedisResult<()>) -> Outcome {
    match result {
        Ok(()) => Outcome::Done,
        // It has a code only if a server has said so.
        Err(failure) if failure.code().is_some() => Outcome::Refused(failure.to_string()),
        Err(failure) => Outcome::Nothing(failure.to_string()),
    }
}
