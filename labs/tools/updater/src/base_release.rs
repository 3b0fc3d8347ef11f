//! Finds the release that a copy is based on.
//!
//! An update treats every difference from the base as the learner's work, so a wrong base would leave old
//! files in place. The base is git's merge base, or else the copy's own record. Either counts only if it has
//! the same release number as the files, because git can undo an update, and an update from an installed
//! program is not in git's history.

use std::path::Path;

use anyhow::{Context, Result, bail};
use formats::files;
use lessons::text;
use repository::BACKUP_FOLDER;

use crate::base::{Base, MANIFEST, release_number};
use crate::file_tree::{File, FileTree};
use crate::git::Git;
use crate::newest_release::Release;
use crate::plan::Read;

/// The record of the release that `new` or `update` has last written.
const RECORD: &str = "progress-backup/release.tar.gz";
/// The record of a handout. Git ignores `progress-backup`, but this file must reach a class through git.
pub(crate) const HANDOUT_RECORD: &str = "handout-release.tar.gz";

/// Records that the copy in `root` is now based on this release.
pub(crate) fn store(root: &Path, release: &FileTree) -> Result<()> {
    files::write(&root.join(BACKUP_FOLDER).join(".gitignore"), "*\n")?;
    write_record(&root.join(RECORD), release)
}

pub(crate) fn write_record(path: &Path, release: &FileTree) -> Result<()> {
    File { bytes: Base::of_tree(String::new(), release).record()?, executable: false }.write(path)
}

/// The release number of the files that `read` returns.
pub(crate) fn number_of_copy(read: Read<'_>) -> Result<i64> {
    release_number(&text::decode(&read(Path::new(MANIFEST)).unwrap_or_default()))?.context(
        "this copy's Cargo.toml has no release number, so your answers may not fit the newest starters. \
         See \"Older copies\" in CHANGELOG.md in the workbook's repository. Nothing was changed",
    )
}

/// The base of the files that `read` returns: those in `root`, or those of its last commit.
pub(crate) fn find(root: &Path, git: Option<&Git>, release: &Release, read: Read<'_>) -> Result<Base> {
    let number = number_of_copy(read)?;
    let mut is_undone = false;
    let mut fits = |files: &FileTree| {
        let recorded = files.release_number().ok().flatten();
        is_undone |= recorded > Some(number);
        recorded == Some(number)
    };
    if let (Some(git), Some(fetched)) = (git, &release.fetched)
        && let Some(ancestor) = git.merge_base(&git.head()?, fetched)
    {
        let tree = git.tree(&ancestor)?;
        if fits(&tree) {
            return Ok(with_originals(Base::of_tree(ancestor.chars().take(7).collect(), &tree), tree, read));
        }
    }
    let records = [read(Path::new(HANDOUT_RECORD)), std::fs::read(root.join(RECORD)).ok()];
    let unpack = |record: Option<Vec<u8>>| Base::of_record("the release in this folder", &record?).ok();
    if let Some(base) = records.into_iter().filter_map(unpack).find(|base| fits(&base.texts)) {
        return Ok(base);
    }
    let cause = if is_undone {
        "an update of this folder was undone, so its files are older than its history. Restore that update, for \
         example with `git revert` of the commit that undid it, and update again"
    } else {
        "the release that this folder was made from is unknown, because neither git's history nor a record in \
         the folder matches it"
    };
    bail!(
        "{cause}. To start from the newest release instead, run `workbook new FOLDER`, and copy your answers and \
         progress.toml there. Nothing was changed"
    )
}

/// A base that also has the original of each file that the learner has changed or deleted, for merging.
fn with_originals(mut base: Base, mut tree: FileTree, read: Read<'_>) -> Base {
    tree.0.retain(|path, file| read(path).as_ref() != Some(&file.bytes));
    base.texts.0.extend(tree.0);
    base
}
