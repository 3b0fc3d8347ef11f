//! What each chapter teaches, as data. The files stand beside a chapter's exercises, in `solutions/*/`. The
//! book and `cargo workbook` read them through this crate, which depends on no node, so that the first page
//! builds fast.

pub mod forks;
pub mod promises;
pub mod questions;
pub mod review;
pub mod section;
pub mod steps;
pub mod terminal;

use std::fs;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;

/// The folder of a chapter's reference answers: the one that declares its first exercise.
pub fn room(root: &Path, chapter: u32) -> Option<PathBuf> {
    let mut rooms = fs::read_dir(root.join("solutions")).ok()?.flatten().map(|entry| entry.path());
    rooms.find(|room| room.join(format!("exercises/{chapter}.1.toml")).is_file())
}

/// Reads one of a chapter's files. The error names the file.
fn read<T: DeserializeOwned>(root: &Path, chapter: u32, name: &str) -> Result<T, String> {
    let path = room(root, chapter).ok_or_else(|| format!("there is no chapter {chapter}"))?.join(name);
    let text = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    toml::from_str(&text).map_err(|error| format!("{}: {error}", path.display()))
}
