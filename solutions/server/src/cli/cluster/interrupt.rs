//! Defers Ctrl-C while slots are open, so that an interrupted command leaves nothing to repair.

use std::process;
use std::sync::Once;
use std::sync::atomic::{AtomicBool, Ordering};

use super::console;
use crate::cli::interrupt::{EXIT_CODE, on_ctrl_c};

static DEFERRING: AtomicBool = AtomicBool::new(false);
static REQUESTED: AtomicBool = AtomicBool::new(false);

/// Runs `work`, during which the first Ctrl-C only sets [`is_requested`]. If one arrives, the program exits
/// as soon as `work` has succeeded. A second Ctrl-C exits at once.
pub(super) fn defer<E>(work: impl FnOnce() -> Result<(), E>) -> Result<(), E> {
    static LISTENER: Once = Once::new();
    LISTENER.call_once(listen);
    DEFERRING.store(true, Ordering::SeqCst);
    let result = work();
    DEFERRING.store(false, Ordering::SeqCst);
    if result.is_ok() && is_requested() {
        process::exit(EXIT_CODE);
    }
    result
}

/// Whether the user has asked us to stop.
pub(super) fn is_requested() -> bool {
    REQUESTED.load(Ordering::SeqCst)
}

/// Exits at once, unless slots are open. In that case it returns, and [`defer`] exits later.
pub(in crate::cli) fn request() {
    REQUESTED.store(true, Ordering::SeqCst);
    if !DEFERRING.load(Ordering::SeqCst) {
        process::exit(EXIT_CODE);
    }
}

fn listen() {
    let mut was_pressed = false;
    // If this fails, Ctrl-C ends the program at once, and `fix` can close the slots.
    let _ = on_ctrl_c(move || {
        if std::mem::replace(&mut was_pressed, true) {
            process::exit(EXIT_CODE);
        }
        request();
        console::remark("Finishing the slots in progress. Press Ctrl-C again to leave them open.");
    });
}
