//! `progress-backup/N`: copies of a learner's files, made before `reset`, `undo` or `update` changes them.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow};

use crate::repo::{self, Repo};

/// The backup folder, relative to the repository root.
pub const FOLDER: &str = "progress-backup";

/// Creates the backup folder with its own `.gitignore`.
pub fn prepare(repo: &Repo) -> Result<()> {
    Ok(repo::write(&repo.path(FOLDER).join(".gitignore"), "*\n")?)
}

/// The relative paths of all copies of a file, the newest first.
pub fn copies(repo: &Repo, file: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(repo.path(FOLDER)).into_iter().flatten().flatten();
    let numbered = |entry: fs::DirEntry| {
        let number: u32 = entry.file_name().to_str()?.parse().ok()?;
        let copy = Path::new(FOLDER).join(entry.file_name()).join(file);
        // A deleted folder's number is used again, so the time comes first.
        let made = entry.metadata().and_then(|folder| folder.modified()).ok();
        repo.path(&copy).is_file().then_some((made, number, copy))
    };
    let mut copies = Vec::from_iter(entries.filter_map(numbered));
    copies.sort();
    copies.into_iter().rev().map(|(.., copy)| copy).collect()
}

/// Copies the files that exist to the first unused numbered folder, and returns its relative path. On
/// failure, the folder is removed.
pub fn make<'a>(repo: &Repo, files: impl IntoIterator<Item = &'a PathBuf>) -> Result<PathBuf> {
    prepare(repo)?;
    let mut numbered = (1..).map(|number| Path::new(FOLDER).join(format!("{number:03}")));
    let folder =
        numbered.find(|path| !repo.path(path).exists()).context("no free number in progress-backup")?;
    let target = repo.path(&folder);
    let mut files = files.into_iter().filter(|file| repo.path(file).is_file());
    let copied = fs::create_dir(&target)
        .map_err(anyhow::Error::from)
        .and_then(|()| files.try_for_each(|file| repo::copy(&repo.path(file), &target.join(file))));
    copied.map(|()| folder).map_err(|why| {
        let _ = fs::remove_dir_all(&target);
        anyhow!("cannot back up your files: {why:#}. Nothing was changed")
    })
}
