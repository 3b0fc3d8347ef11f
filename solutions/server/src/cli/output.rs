//! Standard output and standard error, whose reader may exit first, as in `ha-cli < script | head`.
//!
//! A write that fails ends nothing here, because a half-run script or a half-migrated slot is worse than a
//! lost line. Only `-r`, `--scan` and the endless modes check whether they still have a reader.

use std::fmt::Arguments;
use std::io::{self, ErrorKind, Write};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::reason;

/// Why the first write to standard output failed. Nothing is written after it, so the output has no gaps.
static FAILURE: OnceLock<ErrorKind> = OnceLock::new();

static IS_STDERR_CLOSED: AtomicBool = AtomicBool::new(false);

/// Prints and flushes, without a line break. Returns [`is_open`].
pub(super) fn print(text: impl AsRef<[u8]>) -> bool {
    let mut stdout = io::stdout().lock();
    if is_open()
        && let Err(error) = stdout.write_all(text.as_ref()).and_then(|()| stdout.flush())
    {
        FAILURE.get_or_init(|| error.kind());
        if has_failed() {
            errln!("Error: cannot write to standard output: {}", reason(&error));
        }
    }
    is_open()
}

/// Whether every write to standard output has succeeded so far.
pub(super) fn is_open() -> bool {
    FAILURE.get().is_none()
}

/// Whether the reader of standard output has closed its pipe.
pub(super) fn has_lost_reader() -> bool {
    FAILURE.get() == Some(&ErrorKind::BrokenPipe)
}

/// Whether output was lost, for example on a full disk. A reader that closes its pipe wants no more output,
/// so that is not a failure.
pub(super) fn has_failed() -> bool {
    !is_open() && !has_lost_reader()
}

/// Prints to standard error, without a line break.
pub(super) fn print_error(text: Arguments<'_>) {
    if io::stderr().write_fmt(text).is_err() {
        IS_STDERR_CLOSED.store(true, Ordering::SeqCst);
    }
}

/// Whether every write to standard error has succeeded so far.
pub(super) fn is_stderr_open() -> bool {
    !IS_STDERR_CLOSED.load(Ordering::SeqCst)
}
