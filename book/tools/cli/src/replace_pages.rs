//! Replaces old pages by new ones file by file, so that a request always finds one of the two versions.
//!
//! The folder itself is not replaced, because Windows cannot rename a folder while a file in it is open.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use walkdir::WalkDir;

/// The subfolder for the new pages. It is on the same file system, is never served, and does no harm if a
/// build is interrupted.
pub(crate) const NEW: &str = ".new";

/// Moves everything from `output/.new` to `output`, and removes all other files there.
pub(crate) fn replace(output: &Path) -> Result<()> {
    let new = output.join(NEW);
    let (wanted, old) = (list(&new)?, list(output)?);
    // A new page may need a new style sheet or script, so pages come last.
    let (pages, others): (Vec<_>, Vec<_>) =
        wanted.iter().partition(|file| file.extension().is_some_and(|extension| extension == "html"));
    for file in others.into_iter().chain(pages) {
        let target = output.join(file);
        prepare_path(output, file)?;
        fs::rename(new.join(file), &target).with_context(|| format!("cannot write {}", target.display()))?;
    }
    for file in old.difference(&wanted).map(|file| output.join(file)).filter(|file| file.is_file()) {
        fs::remove_file(&file).with_context(|| format!("cannot remove {}", file.display()))?;
        // Remove the folders that are now empty.
        let folders = file.ancestors().skip(1).take_while(|folder| *folder != output);
        folders.take_while(|folder| fs::remove_dir(folder).is_ok()).for_each(drop);
    }
    fs::remove_dir_all(&new).with_context(|| format!("cannot remove {}", new.display()))
}

/// Creates the parent folders of `file`, and removes a file or folder that is in the way.
fn prepare_path(output: &Path, file: &Path) -> Result<()> {
    let target = output.join(file);
    if target.is_dir() {
        fs::remove_dir_all(&target)?;
    }
    let folders = file.ancestors().skip(1).map(|folder| output.join(folder));
    for folder in folders.filter(|folder| folder.is_file()) {
        fs::remove_file(folder)?;
    }
    let folder = target.parent().unwrap_or(output);
    fs::create_dir_all(folder).with_context(|| format!("cannot make {}", folder.display()))
}

/// The files below `root`, as relative paths. The subfolder for new pages is skipped.
fn list(root: &Path) -> Result<BTreeSet<PathBuf>> {
    let entries =
        WalkDir::new(root).min_depth(1).into_iter().filter_entry(|entry| entry.path() != root.join(NEW));
    let files = entries.filter(|entry| !entry.as_ref().is_ok_and(|entry| entry.file_type().is_dir()));
    files.map(|file| Ok(file?.path().strip_prefix(root)?.to_path_buf())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replacing_a_folder_removes_its_old_files() {
        let folder = tempfile::tempdir().unwrap();
        let output = folder.path();
        let write = |path: &str, text: &str| {
            let path = output.join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        };
        for old in ["same.html", "gone.html", "css/deep/gone.css", "was-file", "was-folder/a.html"] {
            write(old, "old");
        }
        let new = ["css/new.css", "same.html", "was-file/a.html", "was-folder"];
        new.iter().for_each(|file| write(&format!("{NEW}/{file}"), "new"));
        replace(output).unwrap();
        let files = list(output).unwrap();
        assert_eq!(files, new.map(PathBuf::from).into());
        assert!(files.iter().all(|file| fs::read_to_string(output.join(file)).unwrap() == "new"));
        assert!(!output.join(NEW).exists() && !output.join("css/deep").exists());
    }
}
