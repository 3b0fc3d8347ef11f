//! `{{#default NAME}}`: the default value of a configuration directive, from a file that `cargo book record`
//! writes.

use std::collections::BTreeMap;

use anyhow::{Result, anyhow};

/// The file in `book/src` with the default values.
pub const FILE: &str = "defaults.toml";

/// The default of a directive, as `CONFIG GET` reports it.
pub fn default(all: &BTreeMap<String, String>, name: &str) -> Result<String> {
    match all.get(name) {
        Some(value) if value.is_empty() => Err(anyhow!("`{name}` is empty by default: say so in words")),
        Some(value) => Ok(format!("`{value}`")),
        None => Err(anyhow!("the node has no directive `{name}`")),
    }
}
