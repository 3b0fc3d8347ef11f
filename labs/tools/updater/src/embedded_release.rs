//! The release that is embedded in this program, so that an installed `workbook` needs neither a network nor
//! git.
//!
//! Only a release build, such as one from `cargo install`, embeds the files. `cargo workbook` does not need
//! them, because it runs inside a copy of the workbook.

use anyhow::Result;
use repository::Repo;

use crate::file_tree::{File, FileTree};

static ARCHIVE: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/workbook.tar.gz"));

/// Why [`tree`] finds no release, as the build script decides it.
pub(crate) const WHY_MISSING: &str =
    "this program includes no release, because it is a debug build or lacks the default features";

/// The embedded release, if this program has one.
pub(crate) fn tree() -> Result<Option<FileTree>> {
    if ARCHIVE.is_empty() { Ok(None) } else { FileTree::unpacked(ARCHIVE).map(Some) }
}

/// The files of this repository, with every lab reset to its starter.
pub(crate) fn around(repo: &Repo) -> Result<FileTree> {
    let mut tree = FileTree::of_folder(&repo.root)?;
    for lab in &repo.labs {
        // Helper modules and spare copies are the learner's work too.
        tree.0.retain(|path, _| !path.starts_with(&lab.lab) || *path == lab.lab.join("Cargo.toml"));
        for (path, text) in repo.generated_files(lab)? {
            tree.0.insert(path, File::text(text));
        }
    }
    Ok(tree)
}
