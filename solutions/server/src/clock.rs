//! The only module that reads the clock or, apart from `durable_rename`, sleeps.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use core_types::Millis;

/// The wall-clock time. Expiry times use it, because they are sent to replicas.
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

/// Blocks the current thread.
#[expect(clippy::disallowed_methods, reason = "people and real servers need real time")]
pub(crate) fn pause(time: Duration) {
    std::thread::sleep(time);
}

/// Converts seconds from the command line. An out-of-range value becomes `Duration::MAX`.
pub(crate) fn seconds(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX)
}
