//! Helpers that the tests of lab 6 share.

use core_types::{Rng, show_bytes};

/// Formats a key for display. For a very long key, shows only its length.
pub(super) fn shown(key: &[u8]) -> String {
    if key.len() > 60 { format!("{} bytes", key.len()) } else { format!("\"{}\"", show_bytes(key)) }
}

/// A checksum of a value that is too long for a row, so that all of it is still compared.
pub(super) fn digest(value: &impl std::fmt::Debug) -> String {
    format!("checksum {:04x}", crc16::State::<crc16::XMODEM>::calculate(format!("{value:?}").as_bytes()))
}

/// Joins at most `limit` items. The others are represented by a checksum.
pub(super) fn abridged(items: &[String], separator: &str, limit: usize) -> String {
    if items.len() <= limit {
        return items.join(separator);
    }
    format!("{} and {} more ({})", items[..2].join(separator), items.len() - 2, digest(&items))
}

/// Draws one of `values`.
pub(super) fn one_of<T: Copy>(rng: &mut Rng, values: &[T]) -> T {
    *rng.pick(values).expect("the list is not empty")
}

pub(super) const MEGABYTE: usize = 1 << 20;
