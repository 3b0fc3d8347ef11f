//! `{{#default NAME}}`: what a directive is if no line sets it. The node was asked, and its answers are in a file.

use std::collections::BTreeMap;

/// The file among the chapters.
pub const FILE: &str = "defaults.toml";

/// The default of a directive, as `CONFIG GET` tells it.
pub fn default(all: &BTreeMap<String, String>, name: &str) -> Result<String, String> {
    match all.get(name) {
        Some(value) if value.is_empty() => Err(format!("`{name}` is empty by default: say so in words")),
        Some(value) => Ok(format!("`{value}`")),
        None => Err(format!("the node has no directive `{name}`")),
    }
}
