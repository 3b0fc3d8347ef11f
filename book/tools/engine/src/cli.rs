//! What `ha-cli` prints: its own module, compiled once more, so that a terminal in the page shows the same.

use core_types::Frame;

#[path = "../../../../solutions/server/src/cli/format/people.rs"]
mod people;

/// A reply as a person reads it.
pub(crate) fn print(reply: &Frame) -> Vec<u8> {
    people::for_people(reply)
}
