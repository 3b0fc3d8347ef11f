//! `workbook new`: makes a learner's own folder, without a clone.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use terminal::say;

use super::carried;
use super::tree::Tree;
use crate::author::handout::make as seal_all;
use crate::handout::{self, Handout};
use crate::repo::Repo;

/// Writes the workbook into an empty or new folder.
pub(crate) fn new(folder: &Path) -> Result<()> {
    ensure!(
        !folder.read_dir().is_ok_and(|mut entries| entries.next().is_some()),
        "{} is not empty; the workbook needs an empty folder",
        folder.display()
    );
    let tree = match carried::tree()? {
        Some(tree) => tree,
        None => carried::around(&Repo::find()?)?,
    };
    tree.write(folder)?;
    say!(
        "\n  Your workbook is in {}. In that folder, serve the book and start some nodes:\n",
        folder.display()
    );
    say!("      cargo workbook start\n");
    say!("  Then score your first lab:\n");
    say!("      cargo test -p lab-1\n");
    Ok(())
}

/// Turns a release into a handout. A release from the teacher's handout is already sealed.
pub(super) fn sealed(release: &Tree, handout: &Handout) -> Result<Tree> {
    if release.0.contains_key(Path::new(handout::FILE)) {
        return Ok(release.clone());
    }
    let folder = tempfile::tempdir().context("cannot create a temporary folder")?;
    let (full, encoded) = (folder.path().join("full"), folder.path().join("handout"));
    release.write(&full)?;
    let files: Vec<PathBuf> = release.0.keys().cloned().collect();
    seal_all(&Repo::open(&full)?, &files, &encoded, handout)?;
    Tree::of_folder(&encoded)
}
