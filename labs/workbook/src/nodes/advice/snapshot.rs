//! Reads the header of an RDB file, which says how much of the replication stream the snapshot includes.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use crate::repo;

/// The magic word and the version, such as `REDIS0010`.
const SIGNATURE_LENGTH: usize = 9;
/// The auxiliary fields take about 200 bytes.
const HEADER_LIMIT: u64 = 1024;

const OPCODE_AUX: u8 = 0xFA;
const OPCODE_EOF: u8 = 0xFF;

#[derive(Default, PartialEq, Eq, Debug)]
pub(super) struct Header {
    pub(super) is_empty: bool,
    pub(super) replication_id: Option<String>,
    pub(super) offset: Option<u64>,
}

/// Whether this is, or contains, a snapshot with keys or an AOF with commands.
pub(super) fn may_have_keys(path: &Path) -> bool {
    match path.extension().and_then(|extension| extension.to_str()) {
        Some("rdb") => path.exists() && !header(path).is_empty,
        Some("aof") => path.metadata().is_ok_and(|file| file.len() > 0),
        _ => repo::sorted_entries(path).unwrap_or_default().iter().any(|entry| may_have_keys(entry)),
    }
}

/// A file that cannot be read or parsed counts as one with keys from an unknown history.
pub(super) fn header(path: &Path) -> Header {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(HEADER_LIMIT).read_to_end(&mut bytes));
    read.ok().and_then(|_| parse(&bytes)).unwrap_or_default()
}

fn parse(bytes: &[u8]) -> Option<Header> {
    let mut rest = bytes.get(SIGNATURE_LENGTH..)?;
    let mut header = Header::default();
    loop {
        let [opcode] = take(&mut rest)?;
        if opcode != OPCODE_AUX {
            return Some(Header { is_empty: opcode == OPCODE_EOF, ..header });
        }

        let name = string(&mut rest)?;
        let value = string(&mut rest)?;
        match name.as_str() {
            "repl-id" => header.replication_id = Some(value),
            "repl-offset" => header.offset = value.parse().ok(),
            _ => {}
        }
    }
}

/// Reads a short string or an integer. Redis rarely uses another encoding in the header.
fn string(rest: &mut &[u8]) -> Option<String> {
    Some(match take(rest)? {
        [length @ ..64] => String::from_utf8_lossy(rest.split_off(..usize::from(length))?).into_owned(),
        [0xC0] => i8::from_le_bytes(take(rest)?).to_string(),
        [0xC1] => i16::from_le_bytes(take(rest)?).to_string(),
        [0xC2] => i32::from_le_bytes(take(rest)?).to_string(),
        _ => return None,
    })
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    rest.split_off(..N)?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_header_has_the_position_and_a_truncated_one_has_nothing() {
        let fields = b"REDIS0010\xFA\x07repl-id\x03abc\xFA\x0Brepl-offset\xC1\x2C\x01";
        for (opcode, is_empty) in [(OPCODE_EOF, true), (0xFE, false)] {
            let expected = Header { is_empty, replication_id: Some("abc".into()), offset: Some(300) };
            assert_eq!(parse(&[&fields[..], &[opcode]].concat()), Some(expected));
        }
        assert!((0..=fields.len()).all(|length| parse(&fields[..length]).is_none()));
    }
}
