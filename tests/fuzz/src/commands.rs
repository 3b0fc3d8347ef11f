//! Fuzzes the server's RESP decoder: commands as arrays or inline.

use bytes::BytesMut;
use core_types::write_command;
use solution_0::{CommandDecoder, Limits, ProtocolError};

use crate::{Chunking, bounded, in_all_chunkings};

/// Allowed bytes of memory per input byte. An empty argument (`$0\r\n\r\n`) is six bytes of input, but needs
/// a 16-byte span, plus an owned copy in this check.
const FACTOR: usize = 64;

type Command = Vec<Vec<u8>>;

/// Limits that small inputs can reach.
const NARROW: Limits = Limits { inline: 40, multibulk: 6, bulk: 30, authenticated: true };

/// Decodes `data` as a client's input.
///
/// # Panics
/// If a property is violated: see the crate documentation.
pub fn check(data: &[u8]) {
    for limits in [Limits::DEFAULT, Limits::UNAUTHENTICATED, NARROW] {
        let (commands, _) =
            bounded(data.len(), FACTOR, || in_all_chunkings(data, |pieces| decode(pieces, &limits)));
        for command in commands.iter().filter(|command| !command.is_empty()) {
            round_trip(command);
        }
    }
}

/// Returns all commands, and the error that ended decoding.
fn decode(pieces: Chunking<'_>, limits: &Limits) -> (Vec<Command>, Option<ProtocolError>) {
    let (mut decoder, mut buffer, mut commands) = (CommandDecoder::new(), Vec::new(), Vec::new());
    for piece in pieces {
        buffer.extend_from_slice(piece);
        loop {
            match decoder.decode(&buffer, limits) {
                Ok(Some(length)) => {
                    commands.push(decoder.args(&buffer).iter().map(<[u8]>::to_vec).collect());
                    assert!((1..=buffer.len()).contains(&length), "a command of {length} bytes");
                    buffer.drain(..length);
                }
                Ok(None) => break,
                Err(error) => return (commands, Some(error)),
            }
        }
    }
    (commands, None)
}

/// Checks that a command is unchanged after encoding and decoding.
fn round_trip(command: &Command) {
    let mut bytes = BytesMut::new();
    write_command(&mut bytes, command.iter().map(Vec::as_slice));
    let mut decoder = CommandDecoder::new();
    let read = decoder.decode(&bytes, &Limits::DEFAULT);
    assert_eq!(read, Ok(Some(bytes.len())), "what was written is one command");
    assert!(decoder.args(&bytes).iter().eq(command.iter().map(Vec::as_slice)), "it is another command");
}
