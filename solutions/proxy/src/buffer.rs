//! Removes consumed bytes from a connection's buffer.

use bytes::{Buf, BytesMut};

/// An empty buffer with this much capacity is freed, so that one large value does not hold memory forever.
const MAX_IDLE_CAPACITY: usize = 4 * 1024 * 1024;

/// Removes the first `count` bytes.
pub(crate) fn consume(buffer: &mut BytesMut, count: usize) {
    buffer.advance(count);
    if buffer.is_empty() && buffer.try_reclaim(MAX_IDLE_CAPACITY) {
        *buffer = BytesMut::new();
    }
}
