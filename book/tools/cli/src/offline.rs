//! The player in one file, for pages that are opened from a disk.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::json;

/// What makes modules out of texts.
const LOADER: &str = include_str!("offline.js");

/// Writes `offline.js` beside the modules of the built pages in `output`. A book without a player needs none.
pub fn write(output: &Path) -> Result<()> {
    let folder = output.join("play");
    let Ok(engine) = fs::read(folder.join("engine.wasm")) else { return Ok(()) };
    let modules = texts(&folder, |name| name.ends_with(".js") && !["load.js", "offline.js"].contains(&name))?;
    let forks = texts(&output.join("forks"), |name| name.ends_with(".json"))?;
    // Text is all that a script can hold: each byte is a character, from a range in which none has to be escaped. An array of bytes
    // takes their last eight bits.
    let engine: String =
        engine.into_iter().filter_map(|byte| char::from_u32(0x100 + u32::from(byte))).collect();
    let text = format!("{LOADER}{});\n", json!({ "modules": modules, "engine": engine, "forks": forks }));
    let file = folder.join("offline.js");
    fs::write(&file, text).with_context(|| format!("cannot write {}", file.display()))
}

/// The wanted files of a folder, by name. A folder that does not exist has none.
fn texts(folder: &Path, is_wanted: impl Fn(&str) -> bool) -> Result<BTreeMap<String, String>> {
    let mut texts = BTreeMap::new();
    for entry in fs::read_dir(folder).into_iter().flatten() {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if is_wanted(&name) {
            texts.insert(name, fs::read_to_string(entry.path())?);
        }
    }
    Ok(texts)
}
