//! Time limits for polling real processes.

use std::time::{Duration, Instant};

/// The minimum interval between two polls.
const MIN_PAUSE: Duration = Duration::from_millis(5);
/// The minimum if each poll starts a program, which costs about 10 ms of CPU time.
const MIN_PROGRAM_PAUSE: Duration = Duration::from_millis(100);
/// The default maximum. Each poll may start a process, which slows down the server under test.
const MAX_PAUSE: Duration = Duration::from_millis(250);

/// A time limit on the real clock.
#[derive(Clone, Copy, Debug)]
pub struct Deadline {
    begin: Instant,
    limit: Duration,
}

#[expect(clippy::disallowed_methods, reason = "real processes run on the real clock")]
impl Deadline {
    /// A deadline `limit` from now.
    pub fn after(limit: Duration) -> Deadline {
        Deadline { begin: Instant::now(), limit }
    }

    /// The remaining time, or `None` after the deadline.
    pub fn left(self) -> Option<Duration> {
        self.limit.checked_sub(self.begin.elapsed()).filter(|left| !left.is_zero())
    }

    /// Panics if the deadline has passed, for a loop whose single steps have their own timeouts.
    pub fn check(self, what: &str) {
        assert!(self.left().is_some(), "still not finished after {:?}: {what}", self.limit);
    }

    /// Sleeps between two polls, for a tenth of the elapsed time. Returns false after the deadline.
    pub fn pause(self) -> bool {
        self.pause_within(MIN_PAUSE, MAX_PAUSE)
    }

    /// Like [`Self::pause`], between two polls that each start a program.
    pub fn pause_between_programs(self) -> bool {
        self.pause_within(MIN_PROGRAM_PAUSE, MAX_PAUSE)
    }

    /// Polls until `probe` returns a value, or the deadline passes.
    pub fn poll<T>(self, max_pause: Duration, mut probe: impl FnMut() -> Option<T>) -> Option<T> {
        loop {
            let found = probe();
            if found.is_some() || !self.pause_within(MIN_PAUSE, max_pause) {
                return found;
            }
        }
    }

    fn pause_within(self, min: Duration, max: Duration) -> bool {
        let pause = (self.begin.elapsed() / 10).max(min).min(max);
        self.left().map(|left| std::thread::sleep(pause.min(left))).is_some()
    }
}
