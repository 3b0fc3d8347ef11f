//! The values of RESP2, and their encoding.

use std::{fmt, io, str};

use bytes::Bytes;

/// Limits the recursion. The deepest reply that the programs need, `CLUSTER SLOTS`, has four levels.
const MAX_DEPTH: usize = 16;
/// Redis's limits for a line and for a bulk string, in bytes.
const MAX_LINE: usize = 64 * 1024;
const MAX_LENGTH: i64 = 512 * 1024 * 1024;

/// A command or a reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Frame {
    /// `+OK`, without the `+`.
    Simple(String),
    /// `-ERR why`, without the `-`.
    Error(String),
    /// `:1`
    Integer(i64),
    /// `$5` and five bytes.
    Bulk(Bytes),
    /// `$-1` or `*-1`: there is no such value.
    Null,
    /// `*2` and two frames. A command is an array of bulk strings.
    Array(Vec<Frame>),
}

impl Frame {
    /// A bulk string with a copy of these bytes.
    pub fn bulk(bytes: impl AsRef<[u8]>) -> Frame {
        Frame::Bulk(Bytes::copy_from_slice(bytes.as_ref()))
    }

    /// An array of bulk strings, such as `Frame::strings(&["GET", "price"])`.
    pub fn strings(words: &[impl AsRef<[u8]>]) -> Frame {
        Frame::Array(words.iter().map(Frame::bulk).collect())
    }

    /// The text of a simple string or a bulk string.
    pub fn as_text(&self) -> Option<&str> {
        match self {
            Frame::Simple(text) => Some(text),
            Frame::Bulk(bytes) => str::from_utf8(bytes).ok(),
            _ => None,
        }
    }

    /// The elements of an array. Other frames have none.
    pub fn elements(&self) -> &[Frame] {
        if let Frame::Array(elements) = self { elements } else { &[] }
    }

    /// The words of a command. There is at least one.
    pub fn into_command(self) -> io::Result<Vec<Bytes>> {
        let word = |frame: &Frame| if let Frame::Bulk(word) = frame { Some(word.clone()) } else { None };
        let words: Option<Vec<Bytes>> = self.elements().iter().map(word).collect();
        words
            .filter(|words| !words.is_empty())
            .ok_or_else(|| invalid("a command is an array of bulk strings"))
    }

    /// The frame's bytes on the wire.
    pub fn encode(&self) -> Vec<u8> {
        // An error may quote a client's text, in which a line break would begin another reply.
        let line =
            |kind: char, text: &str| format!("{kind}{}\r\n", text.replace(['\r', '\n'], " ")).into_bytes();
        match self {
            Frame::Simple(text) => line('+', text),
            Frame::Error(text) => line('-', text),
            Frame::Integer(number) => line(':', &number.to_string()),
            Frame::Bulk(bytes) => [&line('$', &bytes.len().to_string()), &bytes[..], b"\r\n"].concat(),
            Frame::Null => line('$', "-1"),
            Frame::Array(elements) => {
                let mut bytes = line('*', &elements.len().to_string());
                bytes.extend(elements.iter().flat_map(Frame::encode));
                bytes
            }
        }
    }

    /// Decodes the first frame of `input`, and returns it with its length. `None` if it is incomplete.
    pub fn decode(input: &[u8]) -> io::Result<Option<(Frame, usize)>> {
        let mut rest = input;
        Ok(take_frame(&mut rest, 0)?.map(|frame| (frame, input.len() - rest.len())))
    }
}

/// Shows a frame on one line, for logs: `+OK`, `:1`, `[GET price]`.
impl fmt::Display for Frame {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Frame::Simple(text) => write!(f, "+{text}"),
            Frame::Error(text) => write!(f, "-{text}"),
            Frame::Integer(number) => write!(f, ":{number}"),
            Frame::Bulk(bytes) if bytes.is_empty() || bytes.contains(&b' ') => {
                write!(f, "\"{}\"", bytes.escape_ascii())
            }
            Frame::Bulk(bytes) => write!(f, "{}", bytes.escape_ascii()),
            Frame::Null => f.write_str("(nil)"),
            Frame::Array(elements) => {
                write!(f, "[{}]", Vec::from_iter(elements.iter().map(Frame::to_string)).join(" "))
            }
        }
    }
}

fn take_frame(input: &mut &[u8], depth: usize) -> io::Result<Option<Frame>> {
    let Some(line) = take_line(input)? else { return Ok(None) };
    let (kind, text) = line.split_at_checked(1).unwrap_or_default();
    let frame = match (kind, text.parse::<i64>()) {
        ("+", _) => Frame::Simple(text.into()),
        ("-", _) => Frame::Error(text.into()),
        (":", Ok(number)) => Frame::Integer(number),
        ("$" | "*", Ok(-1)) => Frame::Null,
        ("$", Ok(length @ 0..=MAX_LENGTH)) => {
            let Some(bytes) = input.split_off(..length as usize + 2) else { return Ok(None) };
            Frame::bulk(
                bytes.strip_suffix(b"\r\n").ok_or_else(|| invalid("a bulk string has the wrong length"))?,
            )
        }
        ("*", Ok(count @ 0..=MAX_LENGTH)) if depth < MAX_DEPTH => {
            let mut elements = Vec::new();
            for _ in 0..count {
                let Some(element) = take_frame(input, depth + 1)? else { return Ok(None) };
                elements.push(element);
            }
            Frame::Array(elements)
        }
        _ => return Err(invalid(&format!("no RESP frame begins with the line {:?}", format!("{line:.60}")))),
    };
    Ok(Some(frame))
}

/// Removes the first line from `input`, and returns it without its line end.
pub(crate) fn take_line(input: &mut &[u8]) -> io::Result<Option<String>> {
    let Some(end) = input.iter().take(MAX_LINE).position(|byte| *byte == b'\n') else {
        return if input.len() < MAX_LINE { Ok(None) } else { Err(invalid("a line is longer than 64 KiB")) };
    };
    let line = &input[..end];
    *input = &input[end + 1..];
    Ok(Some(String::from_utf8_lossy(line.strip_suffix(b"\r").unwrap_or(line)).into_owned()))
}

pub(crate) fn invalid(why: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why)
}
