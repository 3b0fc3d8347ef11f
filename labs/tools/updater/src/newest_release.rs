//! Finds the release to update to.

use std::path::Path;

use anyhow::{Context, Result};

use crate::embedded_release;
use crate::file_tree::FileTree;
use crate::git::{self, Git};

/// How to update without a remote.
pub(crate) const INSTALL: &str = "The latest `workbook` program includes the latest release: run `cargo install --git \
                       URL workbook` without `--debug`, and then `workbook update` in this folder";

/// An available release.
pub(crate) struct Release {
    pub(crate) tree: FileTree,
    /// The remote's newest commit, if there is a remote.
    pub(crate) fetched: Option<String>,
    /// Whether the files are those of this program, and not of that commit.
    pub(crate) is_embedded: bool,
    /// The message for a copy that is up to date. It says where we looked, and where a newer release may be.
    pub(crate) up_to_date: String,
}

/// The newer of two releases: the remote's, and the one that is `carried` by this program.
pub(crate) fn newest(git: Option<&Git>, root: &Path, carried: Option<FileTree>) -> Result<Release> {
    let mut fetched = None;
    if let Some((git, remote)) = git.and_then(|git| Some((git, git.remote()?))) {
        let commit = git.fetch(&remote)?;
        let tree = git.tree(&commit)?;
        fetched = Some(commit);
        // The remote may be the learner's own fork, which is never updated.
        let carried_number = carried.as_ref().map(FileTree::release_number).transpose()?.flatten();
        if carried_number <= tree.release_number()? {
            let mut up_to_date = format!("{} has no new commits.", git.describe(&remote));
            if remote != "upstream" {
                up_to_date += " If that is your own fork, add the workbook's repository and update again: \
                               git remote add upstream URL";
            }
            return Ok(Release { tree, fetched, is_embedded: false, up_to_date });
        }
    }
    let tree = carried.with_context(|| {
        format!("{}, and {}. {INSTALL}", why_no_remote(git, root), embedded_release::WHY_MISSING)
    })?;
    let up_to_date = format!("The release included in this program has nothing newer. {INSTALL}");
    Ok(Release { tree, fetched, is_embedded: true, up_to_date })
}

/// Why no release can be fetched.
pub(crate) fn why_no_remote(git: Option<&Git>, root: &Path) -> String {
    match git {
        Some(_) => "this clone has no remote to fetch a newer release from".to_string(),
        None if !root.join(".git").exists() => "this folder is not a git clone".to_string(),
        None => format!("this folder is a git clone, but {}", git::why_unusable(root)),
    }
}
