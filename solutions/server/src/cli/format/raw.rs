use core_types::{Frame, format_double};

use super::human_readable::line;
use super::separated;

/// Formats a reply for `--raw`: only the values, separated by `between`.
pub(in crate::cli) fn raw(reply: &Frame, between: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    plain(reply, between, &mut out);
    out
}

fn plain(reply: &Frame, between: &[u8], out: &mut Vec<u8>) {
    match reply {
        Frame::Simple(text) => out.extend_from_slice(text.as_bytes()),
        Frame::Error(text) => line(out, text.as_bytes()),
        Frame::Integer(number) => out.extend_from_slice(number.to_string().as_bytes()),
        Frame::Bulk(bytes) | Frame::Verbatim(_, bytes) => out.extend_from_slice(bytes),
        Frame::Null => {}
        Frame::Double(number) => out.extend_from_slice(format_double(*number).as_bytes()),
        Frame::Boolean(value) => out.extend_from_slice(if *value { b"(true)" } else { b"(false)" }),
        Frame::BigNumber(digits) => out.extend_from_slice(digits.as_bytes()),
        Frame::Array(values) | Frame::Set(values) | Frame::Push(values) => {
            separated(values, between, out, |value, out| plain(value, between, out));
        }
        Frame::Map(pairs) => separated(pairs, between, out, |(key, value), out| {
            plain(key, between, out);
            out.push(b' ');
            plain(value, between, out);
        }),
    }
}
