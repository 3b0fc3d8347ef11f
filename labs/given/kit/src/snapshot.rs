//! Reads an RDB snapshot of string keys.

/// The keys and values of a snapshot.
pub fn read_snapshot() {}
