//! Fuzzes the RESP decoder that lab 12's programs and their test peers use.

use std::assert_matches;

use kit::Frame;

use crate::bounded;

/// Allowed bytes of memory per input byte. An array of one element takes three bytes of input, but reserves
/// four frames of 40 bytes.
const FACTOR: usize = 128;

/// Reads `data` as a sequence of frames.
///
/// # Panics
/// If a property is violated: see the crate documentation.
pub fn check(mut data: &[u8]) {
    while let Ok(Some((frame, length))) = bounded(data.len(), FACTOR, || Frame::decode(data)) {
        for end in [length / 2, length - 1] {
            assert_matches!(Frame::decode(&data[..end]), Ok(None), "a part of a frame is incomplete");
        }
        let alone = Frame::decode(&data[..length]).ok().flatten();
        assert_eq!(alone, Some((frame, length)), "a frame does not depend on the bytes after it");
        data = &data[length..];
    }
}
