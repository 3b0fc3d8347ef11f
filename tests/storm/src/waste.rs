//! The message that was sent most in vain, for the verdict on a design that sends too much.

use core_types::Millis;

/// Remembers one message of a run.
#[derive(Default)]
pub(crate) struct Waste {
    in_vain: u64,
    description: String,
}

impl Waste {
    /// A message of so many bytes to a member that lacked so many of all that the sender has.
    pub(crate) fn sent(&mut self, now: Millis, [from, to]: [&str; 2], bytes: u64, lacked: u64) {
        let in_vain = bytes.saturating_sub(lacked);
        if in_vain > self.in_vain {
            self.in_vain = in_vain;
            self.description = format!(
                "the worst message: at {now} {from} sent {bytes} bytes to {to}, which lacked {lacked}"
            );
        }
    }

    /// Says it in a line.
    pub(crate) fn describe(&self) -> String {
        self.description.clone()
    }
}
