//! A node's reply, and how it is read from a connection.

use std::fmt;
use std::io::{BufRead, Read};

use anyhow::{Context, Result, bail, ensure};

/// The limit for a bulk string, in bytes.
const MAX_BULK: u64 = 1 << 20;

/// A RESP2 reply.
#[derive(PartialEq, Eq, Debug)]
pub(crate) enum Reply {
    /// A simple string or a bulk string.
    Text(String),
    Integer(i64),
    Nil,
    Array(Vec<Reply>),
    Error(ErrorReply),
}

/// The text of an error reply. Unlike an I/O error, it shows that the node is running.
#[derive(PartialEq, Eq, Debug)]
pub(crate) struct ErrorReply(String);

impl ErrorReply {
    /// The first word, such as `NOAUTH` or `MOVED`.
    pub(crate) fn code(&self) -> &str {
        self.0.split(' ').next().unwrap_or_default()
    }
}

impl fmt::Display for ErrorReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ErrorReply {}

impl Reply {
    pub(super) fn read(reader: &mut impl BufRead) -> Result<Reply> {
        let mut line = String::new();
        reader.read_line(&mut line)?;
        let line = line.trim_end();
        ensure!(!line.is_empty(), "no reply");
        // The program on this port may not be a Redis server.
        let invalid = || format!("invalid reply: {line}");
        Ok(match line.split_at_checked(1) {
            Some(("+", text)) => Reply::Text(text.to_owned()),
            Some(("-", text)) => Reply::Error(ErrorReply(text.to_owned())),
            Some((":", number)) => Reply::Integer(number.parse().with_context(invalid)?),
            Some(("$" | "*", "-1")) => Reply::Nil,
            Some(("$", length)) => Reply::Text(read_bulk(reader, length.parse().with_context(invalid)?)?),
            Some(("*", count)) => {
                let count: u32 = count.parse().with_context(invalid)?;
                Reply::Array((0..count).map(|_| Reply::read(reader)).collect::<Result<_>>()?)
            }
            _ => bail!(invalid()),
        })
    }

    /// The text of a string or an integer. An error reply fails with its [`ErrorReply`].
    pub(crate) fn into_text(self) -> Result<String> {
        match self {
            Reply::Text(text) => Ok(text),
            Reply::Integer(number) => Ok(number.to_string()),
            Reply::Error(error) => Err(error.into()),
            other => bail!("expected a string or an integer, but got `{other}`"),
        }
    }

    /// The texts of a flat array. An error reply fails with its [`ErrorReply`].
    pub(crate) fn into_list(self) -> Result<Vec<String>> {
        match self {
            Reply::Array(elements) => elements.into_iter().map(Reply::into_text).collect(),
            Reply::Error(error) => Err(error.into()),
            other => bail!("expected an array, but got `{other}`"),
        }
    }
}

/// Prints `OK`, `3`, `(nil)`, `(error) TEXT`, or an array's elements with spaces between them.
impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Reply::Text(text) => f.write_str(text),
            Reply::Integer(number) => write!(f, "{number}"),
            Reply::Nil => f.write_str("(nil)"),
            Reply::Array(elements) => {
                f.write_str(&Vec::from_iter(elements.iter().map(Reply::to_string)).join(" "))
            }
            Reply::Error(error) => write!(f, "(error) {error}"),
        }
    }
}

fn read_bulk(reader: &mut impl BufRead, length: u64) -> Result<String> {
    let mut bulk = String::new();
    reader.take(length.min(MAX_BULK)).read_to_string(&mut bulk)?;
    // Consume the line ending after the bulk string.
    reader.read_line(&mut String::new())?;
    Ok(bulk)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Reply {
        Reply::read(&mut text.as_bytes()).expect("a valid reply")
    }

    #[test]
    fn a_value_that_looks_like_an_error_is_a_value() {
        assert_eq!(read("$11\r\n(error) ERR\r\n").into_text().unwrap(), "(error) ERR");
        let error = read("-NOAUTH Authentication required.\r\n").into_text().unwrap_err();
        assert_eq!(error.downcast_ref().map(ErrorReply::code), Some("NOAUTH"));
    }

    #[test]
    fn an_array_is_printed_on_one_line() {
        assert_eq!(read("*4\r\n+OK\r\n:3\r\n$-1\r\n-ERR no\r\n").to_string(), "OK 3 (nil) (error) ERR no");
    }
}
