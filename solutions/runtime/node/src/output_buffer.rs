//! A connection's pending output, and the limit that holds while a reply is built.
//!
//! The output is a list of chunks, like Redis's reply list. One growing buffer would be copied at each
//! doubling, and could free nothing until the client had read all of it.

use std::collections::VecDeque;
use std::ops::Range;

use bytes::{Buf, BytesMut};
use core_types::{Protocol, Reply};

use crate::layers::wire;

/// A chunk grows until it holds this many bytes. After that, what does not fit goes into a new chunk.
const CHUNK: usize = 128 * 1024;

/// The largest capacity that an empty buffer keeps, in bytes.
const MAX_IDLE_CAPACITY: usize = 64 * 1024;

/// An upper bound for what RESP adds to a text, and for a whole number or header, in bytes.
const FRAMING: usize = 32;

/// The bytes that wait to be written to a connection. Indexes count from the first unwritten byte.
#[derive(Debug, Default)]
pub(crate) struct OutputBuffer {
    /// The chunks before `tail`, oldest first. None is empty.
    full: VecDeque<BytesMut>,
    /// The total length of `full`.
    full_len: usize,
    /// The total capacity of `full`.
    full_capacity: usize,
    /// The chunk that is being filled.
    tail: BytesMut,
    /// The length at which replies are discarded instead of stored.
    pub(crate) limit: Option<usize>,
    /// The approximate number of discarded bytes. They count as the end of the output.
    discarded: usize,
}

impl OutputBuffer {
    /// The length of the output, including what was discarded.
    #[inline]
    pub(crate) fn len(&self) -> usize {
        self.stored().saturating_add(self.discarded)
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    #[inline]
    fn stored(&self) -> usize {
        self.full_len + self.tail.len()
    }

    /// The allocated memory in bytes.
    #[inline]
    pub(crate) fn capacity(&self) -> usize {
        self.full_capacity + self.tail.capacity()
    }

    /// Has a part of a reply been discarded? The connection must then be closed.
    #[inline]
    pub(crate) fn has_overflowed(&self) -> bool {
        self.discarded > 0
    }

    /// The oldest chunk.
    #[inline]
    pub(crate) fn front(&self) -> &[u8] {
        self.full.front().unwrap_or(&self.tail)
    }

    /// The bytes from `index` to the end of their chunk. A line or a bulk string never spans two chunks.
    #[inline]
    pub(crate) fn at(&self, index: usize) -> &[u8] {
        let (mut start, mut chunk) = (self.full_len, &self.tail);
        for earlier in self.full.iter().rev() {
            if start <= index {
                break;
            }
            (start, chunk) = (start - earlier.len(), earlier);
        }
        chunk.get(index - start..).unwrap_or_default()
    }

    /// The text of the reply at `index`, if that reply is an error.
    #[inline]
    pub(crate) fn error_at(&self, index: usize) -> Option<&[u8]> {
        self.at(index).strip_prefix(b"-")
    }

    /// Appends bytes that are already encoded.
    pub(crate) fn extend_from_slice(&mut self, bytes: &[u8]) {
        if let Some(chunk) = self.chunk_for(bytes.len(), 0) {
            chunk.extend_from_slice(bytes);
        }
    }

    /// The chunk to which `len` bytes and at most `framing` more are appended, or `None` if they are
    /// discarded.
    #[inline]
    fn chunk_for(&mut self, len: usize, framing: usize) -> Option<&mut BytesMut> {
        if self.has_overflowed() || self.limit.is_some_and(|limit| self.stored() + len >= limit) {
            self.discarded = self.discarded.saturating_add(len.max(1));
            return None;
        }
        let needed = len + framing;
        if needed > self.tail.capacity() - self.tail.len() {
            self.grow(needed);
        }
        Some(&mut self.tail)
    }

    #[cold]
    fn grow(&mut self, needed: usize) {
        if self.tail.len() < CHUNK {
            return self.tail.reserve(needed);
        }
        // The next items probably have a similar size, and then they fill the chunk exactly.
        let full = std::mem::replace(&mut self.tail, BytesMut::with_capacity(CHUNK.next_multiple_of(needed)));
        self.full_len += full.len();
        self.full_capacity += full.capacity();
        self.full.push_back(full);
    }

    /// Removes the output from `index` on.
    pub(crate) fn truncate(&mut self, index: usize) {
        self.discarded = self.discarded.min(index.saturating_sub(self.stored()));
        while index < self.full_len
            && let Some(chunk) = self.full.pop_back()
        {
            self.full_len -= chunk.len();
            self.full_capacity -= chunk.capacity();
            self.tail = chunk;
        }
        self.tail.truncate(index - self.full_len);
    }

    /// Replaces a part of the output. Does nothing if output was discarded, because none will be sent then.
    pub(crate) fn replace(&mut self, range: Range<usize>, bytes: &[u8]) {
        if self.has_overflowed() || range.end > self.stored() {
            return;
        }
        let mut rest = Vec::new();
        while range.end + rest.len() < self.stored() {
            rest.extend_from_slice(self.at(range.end + rest.len()));
        }
        self.truncate(range.start);
        self.extend_from_slice(bytes);
        self.extend_from_slice(&rest);
    }

    /// Discards all output and frees its memory.
    pub(crate) fn clear(&mut self) {
        *self = OutputBuffer::default();
    }

    /// Drops `count` bytes of the [oldest chunk](OutputBuffer::front). Returns true if that was the rest of
    /// the chunk, and another one follows.
    #[inline]
    pub(crate) fn advance(&mut self, count: usize) -> bool {
        if let Some(chunk) = self.full.front_mut() {
            chunk.advance(count);
            self.full_len -= count;
            self.full_capacity -= count;
            if !chunk.is_empty() {
                return false;
            }
            self.full_capacity -= chunk.capacity();
            self.full.pop_front();
            if self.stored() > 0 {
                return true;
            }
        } else {
            self.tail.advance(count);
        }
        if self.tail.is_empty() {
            // Reclaim the written space at the front of the chunk. If the chunk grew instead, that space
            // would stay allocated but would not be counted.
            let _ = self.tail.try_reclaim(self.tail.capacity() + 1);
            if self.tail.capacity() > MAX_IDLE_CAPACITY {
                // One large reply must not hold its memory for the rest of the connection's life.
                (self.full, self.tail) = Default::default();
            }
        }
        false
    }
}

/// Writes replies to an [`OutputBuffer`]. It chooses the chunk, and chapter 0's encoder writes the bytes.
pub(crate) struct Encoder<'a> {
    out: &'a mut OutputBuffer,
    protocol: Protocol,
}

impl<'a> Encoder<'a> {
    pub(crate) fn new(out: &'a mut OutputBuffer, protocol: Protocol) -> Encoder<'a> {
        Encoder { out, protocol }
    }

    /// Writes one item whose text has `len` bytes, unless the output has reached its limit.
    #[inline]
    fn write(&mut self, len: usize, encode: impl FnOnce(&mut wire::Encoder<'_>)) {
        if let Some(chunk) = self.out.chunk_for(len, FRAMING) {
            encode(&mut wire::Encoder::new(chunk, self.protocol));
        }
    }
}

impl Reply for Encoder<'_> {
    fn simple(&mut self, text: &str) {
        self.write(text.len(), |reply| reply.simple(text));
    }

    fn error(&mut self, text: &str) {
        self.write(text.len(), |reply| reply.error(text));
    }

    fn integer(&mut self, value: i64) {
        self.write(0, |reply| reply.integer(value));
    }

    fn bulk(&mut self, bytes: &[u8]) {
        self.write(bytes.len(), |reply| reply.bulk(bytes));
    }

    fn null(&mut self) {
        self.write(0, |reply| reply.null());
    }

    fn null_array(&mut self) {
        self.write(0, |reply| reply.null_array());
    }

    fn array(&mut self, len: usize) {
        self.write(0, |reply| reply.array(len));
    }

    fn map(&mut self, pairs: usize) {
        self.write(0, |reply| reply.map(pairs));
    }

    fn set(&mut self, len: usize) {
        self.write(0, |reply| reply.set(len));
    }

    fn push(&mut self, len: usize) {
        self.write(0, |reply| reply.push(len));
    }

    fn double(&mut self, value: f64) {
        /// The length of the longest double, as in `-2.4999999999999999e-307`.
        const LONGEST: usize = 24;
        self.write(LONGEST, |reply| reply.double(value));
    }

    fn boolean(&mut self, value: bool) {
        self.write(0, |reply| reply.boolean(value));
    }

    fn big_number(&mut self, digits: &str) {
        self.write(digits.len(), |reply| reply.big_number(digits));
    }

    fn verbatim(&mut self, format: &str, text: &[u8]) {
        self.write(text.len(), |reply| reply.verbatim(format, text));
    }

    fn is_full(&self) -> bool {
        self.out.has_overflowed()
    }
}

#[cfg(test)]
mod tests {
    use core_types::Rng;

    use super::*;

    #[test]
    fn the_chunks_behave_like_one_buffer() {
        let mut rng = Rng::new(1);
        let (mut out, mut model) = (OutputBuffer::default(), Vec::new());
        for step in 0..3000_usize {
            let index = rng.below(model.len() as u64 + 1) as usize;
            match rng.below(20) {
                0 => {
                    out.truncate(index);
                    model.truncate(index);
                }
                1..=6 => {
                    let count = index.min(out.front().len());
                    assert!(out.front()[..count] == model[..count]);
                    out.advance(count);
                    model.drain(..count);
                }
                _ => {
                    let bytes = vec![step as u8; rng.below(2 * CHUNK as u64) as usize >> rng.below(12)];
                    out.extend_from_slice(&bytes);
                    assert!(out.at(model.len()) == bytes);
                    model.extend_from_slice(&bytes);
                }
            }
            assert_eq!((out.len(), out.front().is_empty()), (model.len(), model.is_empty()));
            assert_eq!(out.full_capacity, out.full.iter().map(BytesMut::capacity).sum());
        }
    }

    #[test]
    fn a_long_output_is_never_moved_and_has_little_unused_capacity() {
        for size in [10, 5000, CHUNK / 2 + 1, 3 * CHUNK] {
            let (mut out, value) = (OutputBuffer::default(), vec![b'x'; size]);
            let mut fill = |len| {
                while out.len() < len {
                    Encoder::new(&mut out, Protocol::Resp2).bulk(&value);
                }
                out.front().as_ptr()
            };
            assert_eq!(fill(1 << 20), fill(4 << 20));
            assert!(out.capacity() < out.len() + out.len() / 8, "{size}: {}", out.capacity());
        }
    }
}
