//! Standard output, whose reader may exit first, as in `ha-cli MONITOR | head`.

use std::io::{self, Write};

use crate::reason;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Output {
    #[default]
    Open,
    /// The reader has closed the pipe, which needs no error message.
    Closed,
    /// A write has failed, for example because the disk is full.
    Failed,
}

impl Output {
    pub(super) fn print(&mut self, text: &[u8]) {
        let mut stdout = io::stdout().lock();
        match stdout.write_all(text).and_then(|()| stdout.flush()) {
            Ok(()) => {}
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => *self = Output::Closed,
            Err(error) => {
                eprintln!("Error: cannot write to standard output: {}", reason(&error));
                *self = Output::Failed;
            }
        }
    }
}
