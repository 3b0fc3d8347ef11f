//! Replies as text, byte for byte as `redis-cli` 7.0 prints them.

mod csv;
mod human_readable;
mod json;
mod raw;

use core_types::Frame;

pub(super) use human_readable::{for_people, quote};
pub(super) use raw::raw;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Style {
    /// With types, quotes and indices.
    Pretty,
    /// Values only.
    Plain {
        /// Between the values of one reply.
        between: Vec<u8>,
        /// After each reply.
        terminator: Vec<u8>,
    },
    Csv,
    Json {
        ascii: bool,
    },
}

impl Style {
    /// Formats a reply, including its terminator.
    pub(super) fn show(&self, reply: &Frame) -> Vec<u8> {
        let (mut text, terminator) = match self {
            Style::Pretty => return for_people(reply),
            Style::Plain { between, terminator } => (raw(reply, between), terminator.as_slice()),
            Style::Csv => (csv::csv(reply), b"\n".as_slice()),
            Style::Json { ascii } => (json::json(reply, *ascii), b"\n".as_slice()),
        };
        text.extend_from_slice(terminator);
        text
    }
}

/// Writes the items, separated by `between`.
fn separated<T>(items: &[T], between: &[u8], out: &mut Vec<u8>, write: impl Fn(&T, &mut Vec<u8>)) {
    for (index, item) in items.iter().enumerate() {
        if index > 0 {
            out.extend_from_slice(between);
        }
        write(item, out);
    }
}
