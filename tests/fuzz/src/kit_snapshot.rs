//! Fuzzes the snapshot reader that lab 12's replica is given.

use kit::read_snapshot;

use crate::bounded;
use crate::rdb::FACTOR;

/// Reads `data` as a snapshot of string keys.
///
/// # Panics
/// If a property is violated: see the crate documentation.
pub fn check(data: &[u8]) {
    if bounded(data.len(), FACTOR, || read_snapshot(data)).is_ok() {
        for end in [data.len() / 2, data.len() - 1] {
            assert!(read_snapshot(&data[..end]).is_err(), "a truncated snapshot is refused");
        }
    }
}
