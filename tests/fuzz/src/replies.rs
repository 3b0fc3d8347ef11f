//! Fuzzes the client's decoder for RESP2 and RESP3 replies.

use bytes::BytesMut;
use solution_0::FrameDecoder;

use crate::{Chunking, bounded, in_all_chunkings};

/// Allowed bytes of memory per input byte. A null (`_\r\n`) is three bytes of input, but becomes a frame of a
/// few words, in a vector that may just have doubled. This check also formats the frame as text.
const FACTOR: usize = 256;

/// Decodes `data` as a server's output.
///
/// # Panics
/// If a property is violated: see the crate documentation.
pub fn check(data: &[u8]) {
    bounded(data.len(), FACTOR, || in_all_chunkings(data, decode));
}

/// Returns all replies and the final error as text, because a frame with NaN does not equal itself.
fn decode(pieces: Chunking<'_>) -> String {
    let (mut decoder, mut buffer, mut text) = (FrameDecoder::new(), BytesMut::new(), String::new());
    for piece in pieces {
        buffer.extend_from_slice(piece);
        loop {
            match decoder.decode(&mut buffer) {
                Ok(Some(frame)) => text += &format!("{frame:?}\n"),
                Ok(None) => break,
                Err(error) => return text + &format!("{error:?}"),
            }
        }
    }
    text
}
