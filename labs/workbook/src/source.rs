//! Reads source files in any common encoding, with Unix or Windows line endings.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};

/// Decodes a source file, and converts its line endings to `\n`.
///
/// A byte-order mark determines the encoding. Without one, invalid UTF-8 is read as Windows-1252, in which
/// every byte is valid. Code is ASCII, so at worst a comment has a wrong character.
pub(crate) fn text(bytes: &[u8]) -> String {
    let (text, _) = match encoding_rs::Encoding::for_bom(bytes) {
        Some((encoding, mark)) => encoding.decode_without_bom_handling(&bytes[mark..]),
        None if std::str::from_utf8(bytes).is_ok() => encoding_rs::UTF_8.decode_without_bom_handling(bytes),
        None => encoding_rs::WINDOWS_1252.decode_without_bom_handling(bytes),
    };
    text.replace("\r\n", "\n")
}

/// Reads and decodes a learner's source file.
pub(crate) fn read(path: &Path) -> Result<String> {
    let bytes = fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(text(&bytes))
}

/// Whether the file has this text, ignoring line endings. The encoding must be UTF-8, as the compiler
/// requires.
pub(crate) fn has_text(path: &Path, text: &str) -> bool {
    fs::read_to_string(path).is_ok_and(|found| found.replace("\r\n", "\n") == text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_encodings_decode_to_the_same_text() {
        let expected = "// für später\nfn a() {}\n";
        let utf16 = |to_bytes: fn(u16) -> [u8; 2]| {
            let marked = format!("\u{feff}{expected}");
            marked.encode_utf16().flat_map(to_bytes).collect::<Vec<u8>>()
        };
        for (name, bytes) in [
            ("UTF-8", expected.as_bytes().to_vec()),
            ("UTF-8 with a mark", format!("\u{feff}{expected}").into_bytes()),
            ("UTF-16, little end first", utf16(u16::to_le_bytes)),
            ("UTF-16, big end first", utf16(u16::to_be_bytes)),
            ("Windows-1252", b"// f\xfcr sp\xe4ter\nfn a() {}\n".to_vec()),
            ("Windows line ends", expected.replace('\n', "\r\n").into_bytes()),
        ] {
            assert_eq!(text(&bytes), expected, "{name}");
        }
    }
}
