//! Defers Ctrl-C and SIGTERM while slots are open, so that an interrupted command leaves nothing to repair.

use std::sync::Once;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{process, thread};

use super::console;
use crate::signals::Signals;

/// The exit code that shells report after Ctrl-C.
const INTERRUPTED: i32 = 130;

static DEFERRING: AtomicBool = AtomicBool::new(false);
static REQUESTED: AtomicBool = AtomicBool::new(false);

/// Runs `work`, during which the first signal only sets [`is_requested`]. If one arrives, the program exits
/// as soon as `work` has succeeded. A second signal exits at once.
pub(super) fn defer<E>(work: impl FnOnce() -> Result<(), E>) -> Result<(), E> {
    static LISTENER: Once = Once::new();
    LISTENER.call_once(listen);
    DEFERRING.store(true, Ordering::SeqCst);
    let result = work();
    DEFERRING.store(false, Ordering::SeqCst);
    if result.is_ok() && is_requested() {
        process::exit(INTERRUPTED);
    }
    result
}

/// Whether the user has asked us to stop.
pub(super) fn is_requested() -> bool {
    REQUESTED.load(Ordering::SeqCst)
}

/// Installs the handlers. The `ctrlc` crate would also stop on SIGHUP, even under `nohup`.
fn listen() {
    // If this fails, a signal ends the program at once, and `fix` can close the slots.
    let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_io().build() else { return };
    let mut signals = runtime.block_on(async { Signals::new() });
    thread::spawn(move || {
        runtime.block_on(signals.next());
        REQUESTED.store(true, Ordering::SeqCst);
        if DEFERRING.load(Ordering::SeqCst) {
            console::remark("Finishing the slots in progress. Press Ctrl-C again to leave them open.");
            runtime.block_on(signals.next());
        }
        process::exit(INTERRUPTED);
    });
}
