//! Tells an interrupted write at the end of an append-only file from a damaged file.
//!
//! The decoder cannot do that, because it checks a line only when its CR has arrived. To the decoder, a small
//! file with LF line ends is one incomplete command, and truncating that command would erase the file.
//! A damaged length has the same effect: all later commands look like one incomplete argument.

use crate::config::Config;
use crate::layers::wire::Limits;

/// The default of `client-query-buffer-limit`, in bytes.
const DEFAULT_QUERY_BUFFER: usize = 1 << 30;

/// The encoding of the shortest argument.
const EMPTY_ARGUMENT: &str = "$0\r\n\r\n";

/// Why some bytes cannot be the beginning of a command or an annotation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Damage {
    /// A line has a CR or an LF at its end, but not CR LF.
    LineEnd,
    /// Any other byte is out of place.
    Syntax,
    /// An incomplete command announces more arguments than any write can have.
    Count(usize),
    /// An incomplete argument announces more bytes than any write can have.
    Length(usize),
}

/// Checks that `tail` starts with a well-formed command or annotation, which may be cut off at any byte and
/// followed by zeros.
pub(super) fn check(tail: &[u8], config: &Config) -> Result<(), Damage> {
    // A limit that is below its default may have been lowered after the write.
    let max_length = config.proto_max_bulk_len.max(Limits::DEFAULT.bulk as usize);
    let max_count = config.client_query_buffer_limit.max(DEFAULT_QUERY_BUFFER) / EMPTY_ARGUMENT.len();

    let mut tail = tail.iter().rposition(|byte| *byte != 0).map_or(tail, |last| &tail[..=last]);
    if tail.starts_with(b"#") {
        let end = tail.iter().position(|byte| *byte == b'\r').unwrap_or(tail.len());
        return skip_line_end(&mut &tail[end..]);
    }
    let Some(count) = read_length(&mut tail, b'*')? else { return Ok(()) };
    if count > max_count {
        return Err(Damage::Count(count));
    }
    for _ in 0..count {
        let Some(length) = read_length(&mut tail, b'$')? else { break };
        if length > max_length && length > tail.len() {
            return Err(Damage::Length(length));
        }
        // An argument may contain any bytes, even ones that look like commands.
        tail = tail.get(length..).unwrap_or_default();
        // A line end that is missing here usually means a wrong length, not a converted file.
        skip_line_end(&mut tail).map_err(|_| Damage::Syntax)?;
    }
    Ok(())
}

/// Reads a line such as `*3` or `$5`. Returns `Ok(None)` if the input ends before the first digit.
fn read_length(input: &mut &[u8], marker: u8) -> Result<Option<usize>, Damage> {
    if input.is_empty() || *input == [marker] {
        return Ok(None);
    }
    let line = input.strip_prefix(&[marker]).ok_or(Damage::Syntax)?;
    let (digits, rest) = line.split_at(line.iter().take_while(|byte| byte.is_ascii_digit()).count());
    let length = String::from_utf8_lossy(digits).parse().map_err(|_| Damage::Syntax)?;
    *input = rest;
    skip_line_end(input)?;
    Ok(Some(length))
}

/// Skips CR LF, or as much of it as the input still has.
fn skip_line_end(input: &mut &[u8]) -> Result<(), Damage> {
    *input = match *input {
        [] | [b'\r'] => &[],
        [b'\r', b'\n', rest @ ..] => rest,
        [b'\r' | b'\n', ..] => return Err(Damage::LineEnd),
        _ => return Err(Damage::Syntax),
    };
    Ok(())
}
