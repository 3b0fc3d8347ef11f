//! Reads source files in any common encoding, with Unix or Windows line endings.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
pub(crate) use regions::files::decode as text;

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
