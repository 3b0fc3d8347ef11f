use core_types::{Frame, format_double};

/// Formats a reply for a terminal: types are shown, strings are quoted, lists are numbered and indented.
pub(in crate::cli) fn for_people(reply: &Frame) -> Vec<u8> {
    let mut out = Vec::new();
    pretty(reply, "", &mut out);
    out
}

fn pretty(reply: &Frame, prefix: &str, out: &mut Vec<u8>) {
    match reply {
        Frame::Simple(text) => line(out, text.as_bytes()),
        Frame::Error(text) => line(out, format!("(error) {text}").as_bytes()),
        Frame::Integer(number) => line(out, format!("(integer) {number}").as_bytes()),
        Frame::Bulk(bytes) => {
            quote(bytes, out);
            out.push(b'\n');
        }
        Frame::Verbatim(_, bytes) => line(out, bytes),
        Frame::Null => line(out, b"(nil)"),
        Frame::Double(number) => line(out, format!("(double) {}", format_double(*number)).as_bytes()),
        Frame::Boolean(value) => line(out, if *value { b"(true)" } else { b"(false)" }),
        Frame::BigNumber(digits) => line(out, digits.as_bytes()),
        Frame::Array(values) => pretty_list(values, "(empty array)", ')', prefix, out),
        Frame::Set(values) => pretty_list(values, "(empty set)", '~', prefix, out),
        Frame::Push(values) => pretty_list(values, "(empty push)", ')', prefix, out),
        Frame::Map(pairs) if pairs.is_empty() => line(out, b"(empty hash)"),
        Frame::Map(pairs) => {
            let (width, inner) = indent(pairs.len(), prefix);
            for (index, (key, value)) in pairs.iter().enumerate() {
                start_entry(index, width, '#', prefix, out);
                pretty(key, &inner, out);
                // The value continues on the key's line.
                out.pop();
                out.extend_from_slice(b" => ");
                pretty(value, &inner, out);
            }
        }
    }
}

fn pretty_list(values: &[Frame], empty: &str, mark: char, prefix: &str, out: &mut Vec<u8>) {
    if values.is_empty() {
        return line(out, empty.as_bytes());
    }
    let (width, inner) = indent(values.len(), prefix);
    for (index, value) in values.iter().enumerate() {
        start_entry(index, width, mark, prefix, out);
        pretty(value, &inner, out);
    }
}

/// Returns the width of the largest index, and the prefix for the lines of nested values.
fn indent(count: usize, prefix: &str) -> (usize, String) {
    let width = count.to_string().len();
    (width, format!("{prefix}{}", " ".repeat(width + 2)))
}

/// Writes an entry's index. The first entry shares the line of its parent's index, so it gets no prefix.
fn start_entry(index: usize, width: usize, mark: char, prefix: &str, out: &mut Vec<u8>) {
    let prefix = if index == 0 { "" } else { prefix };
    out.extend_from_slice(format!("{prefix}{:>width$}{mark} ", index + 1).as_bytes());
}

pub(super) fn line(out: &mut Vec<u8>, text: &[u8]) {
    out.extend_from_slice(text);
    out.push(b'\n');
}

/// Writes bytes in double quotes, escaping all but printable ASCII (`sdscatrepr` in Redis).
pub(in crate::cli) fn quote(bytes: &[u8], out: &mut Vec<u8>) {
    out.push(b'"');
    for &byte in bytes {
        match byte {
            b'\\' | b'"' => out.extend_from_slice(&[b'\\', byte]),
            b'\n' => out.extend_from_slice(b"\\n"),
            b'\r' => out.extend_from_slice(b"\\r"),
            b'\t' => out.extend_from_slice(b"\\t"),
            0x07 => out.extend_from_slice(b"\\a"),
            0x08 => out.extend_from_slice(b"\\b"),
            0x20..=0x7e => out.push(byte),
            _ => out.extend_from_slice(format!("\\x{byte:02x}").as_bytes()),
        }
    }
    out.push(b'"');
}
