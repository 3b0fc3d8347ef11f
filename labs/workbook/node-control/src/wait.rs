//! Waits for other processes, and for the end of standard input.

use std::io;
use std::sync::mpsc::Sender;
use std::time::{Duration, Instant};

/// How many times to poll a node for readiness, and the interval between polls.
pub(crate) const READY_TRIES: u32 = 150;

pub const PAUSE: Duration = Duration::from_millis(50);

/// Polls `is_done`, with at most `pauses` pauses in between. Returns false on timeout.
pub fn wait_until(pauses: u32, mut is_done: impl FnMut() -> bool) -> bool {
    for _ in 0..pauses {
        if is_done() {
            return true;
        }
        pause();
    }
    is_done()
}

#[expect(clippy::disallowed_methods, reason = "the time that a person waits or sees")]
pub fn now() -> Instant {
    Instant::now()
}

pub fn pause() {
    #[expect(clippy::disallowed_methods, reason = "waiting for another process, in steps; not a test")]
    std::thread::sleep(PAUSE);
}

/// Sends a message when standard input closes.
pub(crate) fn send_at_end_of_input(sender: Sender<()>) {
    std::thread::spawn(move || {
        end_of_input();
        sender.send(())
    });
}

/// Reads and discards standard input until it closes.
pub(crate) fn end_of_input() {
    let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
}

/// Formats a duration as "41 s" or "2 min 5 s".
pub(crate) fn shown(time: Duration) -> String {
    match (time.as_secs() / 60, time.as_secs() % 60) {
        (0, seconds) => format!("{seconds} s"),
        (minutes, seconds) => format!("{minutes} min {seconds} s"),
    }
}
