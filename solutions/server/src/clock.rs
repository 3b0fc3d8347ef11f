//! The one place that reads the clock, or waits for it.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use core_types::Millis;

/// The wall clock: expiry times are wall-clock times and travel to the replicas.
#[expect(clippy::disallowed_methods, reason = "the edge, where time comes in")]
pub(crate) fn now() -> Millis {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Millis(since_epoch.as_millis() as u64)
}

/// For measuring how long something takes.
#[expect(clippy::disallowed_methods, reason = "the edge, where time comes in")]
pub(crate) fn instant() -> Instant {
    Instant::now()
}

/// Nothing happens in this thread meanwhile.
#[expect(clippy::disallowed_methods, reason = "people and real servers need real time")]
pub(crate) fn pause(time: Duration) {
    std::thread::sleep(time);
}

/// Seconds from the command line; no number of them is an error.
pub(crate) fn seconds(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX)
}
