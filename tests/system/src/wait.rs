//! Waiting for a condition. Nothing here waits for a fixed time and hopes.

use std::time::{Duration, Instant};

/// How long a condition may take to come true before the test fails. Generous: it is only ever used up by
/// a failing test.
pub const PATIENCE: Duration = Duration::from_secs(60);

/// How long to pause between two looks, at first.
const PAUSE: Duration = Duration::from_millis(5);

/// And after a while. Each look costs the test and a server some work, and many tests wait at the same time.
pub(crate) const LONG_PAUSE: Duration = Duration::from_millis(50);

/// Looks until `look` finds something.
///
/// # Panics
/// After [`PATIENCE`], with `what`.
pub fn find<T>(what: &str, look: impl FnMut() -> Option<T>) -> T {
    poll(PATIENCE, LONG_PAUSE, look).unwrap_or_else(|| panic!("waited {PATIENCE:?} in vain for: {what}"))
}

/// Tries until `attempt` succeeds.
///
/// # Panics
/// After [`PATIENCE`], with `what` and the last attempt's complaint.
pub fn for_success(what: &str, mut attempt: impl FnMut() -> Result<(), String>) {
    let mut last = String::new();
    let succeeded = poll(PATIENCE, LONG_PAUSE, || attempt().map_err(|complaint| last = complaint).ok());
    assert!(succeeded.is_some(), "waited {PATIENCE:?} in vain for: {what}\n{last}");
}

/// Looks until `look` finds something or the time is up, without slowing down: for those who measure how long it takes.
pub fn find_within<T>(patience: Duration, look: impl FnMut() -> Option<T>) -> Option<T> {
    poll(patience, PAUSE, look)
}

pub(crate) fn poll<T>(
    patience: Duration,
    longest_pause: Duration,
    mut look: impl FnMut() -> Option<T>,
) -> Option<T> {
    let begun = now();
    loop {
        if let Some(found) = look() {
            return Some(found);
        }
        if begun.elapsed() >= patience {
            return None;
        }
        std::thread::park_timeout((begun.elapsed() / 10).clamp(PAUSE, longest_pause));
    }
}

/// The time.
#[expect(clippy::disallowed_methods, reason = "real processes live in real time")]
pub fn now() -> Instant {
    Instant::now()
}

/// How much longer something may take that is made of many steps, each of which is bounded.
#[derive(Clone, Copy, Debug)]
pub struct Deadline(Instant);

impl Deadline {
    /// So long from now on.
    pub fn after(patience: Duration) -> Deadline {
        Deadline(now() + patience)
    }

    /// # Panics
    /// If the time is up, with `what` was to happen.
    pub fn check(self, what: &str) {
        assert!(now() < self.0, "this goes on and on: {what}");
    }
}

/// Waits until `holds` does.
///
/// # Panics
/// After [`PATIENCE`], with `what`.
pub fn until(what: &str, mut holds: impl FnMut() -> bool) {
    find(what, || holds().then_some(()));
}

/// Waits until a program serves on this port.
pub fn for_answer(port: u16) {
    until("an answer", || crate::client::serves(port));
}
