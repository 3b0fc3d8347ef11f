//! Polling for conditions, so that tests never sleep for a fixed time.

use std::time::{Duration, Instant};

pub use supervisor::Deadline;

/// How long to wait for a condition. The timeout can be generous, since only a failing test reaches it.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// The pause between two polls of a measurement.
const PAUSE: Duration = Duration::from_millis(5);

/// The longest pause between two polls. Polls cost CPU time, and many tests wait concurrently.
pub(crate) const LONG_PAUSE: Duration = Duration::from_millis(50);

/// Polls until `probe` returns a value.
///
/// # Panics
/// After [`TIMEOUT`]. The message includes `what`.
pub fn find<T>(what: &str, probe: impl FnMut() -> Option<T>) -> T {
    poll(TIMEOUT, LONG_PAUSE, probe).unwrap_or_else(|| panic!("waited {TIMEOUT:?} in vain for: {what}"))
}

/// Tries until `attempt` succeeds.
///
/// # Panics
/// After [`TIMEOUT`]. The message includes `what` and the last error.
pub fn for_success<E: ToString>(what: &str, mut attempt: impl FnMut() -> Result<(), E>) {
    let mut last = String::new();
    let succeeded = poll(TIMEOUT, LONG_PAUSE, || attempt().map_err(|error| last = error.to_string()).ok());
    assert!(succeeded.is_some(), "waited {TIMEOUT:?} in vain for: {what}\n{last}");
}

/// Polls at a constant, fast rate, for measurements. Returns `None` on timeout.
pub fn find_within<T>(timeout: Duration, probe: impl FnMut() -> Option<T>) -> Option<T> {
    poll(timeout, PAUSE, probe)
}

/// Polls a few times a second, for costly probes of which dozens run at once. Returns `None` on timeout.
pub fn find_slowly<T>(timeout: Duration, mut probe: impl FnMut() -> Option<T>) -> Option<T> {
    poll(timeout, LONG_PAUSE, || {
        probe().or_else(|| {
            std::thread::park_timeout(5 * LONG_PAUSE);
            None
        })
    })
}

pub(crate) fn poll<T>(
    timeout: Duration,
    longest_pause: Duration,
    probe: impl FnMut() -> Option<T>,
) -> Option<T> {
    Deadline::after(timeout).poll(longest_pause, probe)
}

/// The current time.
#[expect(clippy::disallowed_methods, reason = "real processes live in real time")]
pub fn now() -> Instant {
    Instant::now()
}

/// Waits until `holds` returns true.
///
/// # Panics
/// After [`TIMEOUT`]. The message includes `what`.
pub fn until(what: &str, mut holds: impl FnMut() -> bool) {
    find(what, || holds().then_some(()));
}

/// Waits until a program serves on this port.
pub fn for_answer(port: u16) {
    until("an answer", || crate::client::serves(port));
}
