//! Finds the most wasteful message, for the verdict on a design that sends too much.

use core_types::Millis;

/// The message of a run with the most unnecessary bytes.
#[derive(Default)]
pub(crate) struct Waste {
    wasted: u64,
    description: String,
}

impl Waste {
    /// Records a message of `bytes` bytes. `lacked` is how many bytes of data the receiver was missing.
    pub(crate) fn sent(&mut self, now: Millis, [from, to]: [&str; 2], bytes: u64, lacked: u64) {
        let wasted = bytes.saturating_sub(lacked);
        if wasted > self.wasted {
            self.wasted = wasted;
            self.description = format!(
                "the worst message: at {now} {from} sent {bytes} bytes to {to}, which lacked {lacked}"
            );
        }
    }

    /// Describes the most wasteful message in one line.
    pub(crate) fn describe(&self) -> String {
        self.description.clone()
    }
}
