use core_types::{Frame, format_double};

use super::human_readable::quote;
use super::separated;

/// Formats a reply as one line of comma-separated values. Nested collections are flattened.
pub(in crate::cli) fn csv(reply: &Frame) -> Vec<u8> {
    let mut out = Vec::new();
    write(reply, &mut out);
    out
}

fn write(reply: &Frame, out: &mut Vec<u8>) {
    match reply {
        Frame::Error(text) => {
            out.extend_from_slice(b"ERROR,");
            quote(text.as_bytes(), out);
        }
        Frame::Simple(text) => quote(text.as_bytes(), out),
        Frame::Integer(number) => out.extend_from_slice(number.to_string().as_bytes()),
        Frame::Double(number) => out.extend_from_slice(format_double(*number).as_bytes()),
        Frame::Bulk(bytes) | Frame::Verbatim(_, bytes) => quote(bytes, out),
        Frame::BigNumber(digits) => out.extend_from_slice(digits.as_bytes()),
        Frame::Null => out.extend_from_slice(b"NULL"),
        Frame::Boolean(value) => out.extend_from_slice(if *value { b"true" } else { b"false" }),
        Frame::Array(values) | Frame::Set(values) | Frame::Push(values) => {
            separated(values, b",", out, write);
        }
        Frame::Map(pairs) => separated(pairs, b",", out, |(key, value), out| {
            write(key, out);
            out.push(b',');
            write(value, out);
        }),
    }
}
