//! The reply formatter of `ha-cli`, compiled a second time, so that a terminal in the page prints the same
//! text.

use core_types::Frame;

#[path = "../../../../solutions/server/src/cli/format/human_readable.rs"]
mod human_readable;

/// Formats a reply as `ha-cli` does on a terminal.
pub(crate) fn print(reply: &Frame) -> Vec<u8> {
    human_readable::for_people(reply)
}
