//! Tells the score's watchdog whether the design's code or the judge's own is running.
//!
//! The judge can work for seconds without calling a member, for example to explain a flood. On a busy
//! machine, the watchdog would take that for a call that never returns.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

static IS_RUNNING: AtomicBool = AtomicBool::new(false);

/// Whether a member has been called and has not returned yet. This assumes that the process runs one storm at
/// a time, as the score does.
pub fn is_member_running() -> bool {
    IS_RUNNING.load(Relaxed)
}

pub(crate) fn set_running(is_running: bool) {
    IS_RUNNING.store(is_running, Relaxed);
}
