//! `cargo workbook author handout DIR`: makes a copy for a class, searches it for answers, and tries it.

use std::path::Path;

use anyhow::{Context, Result};
use repository::Repo;
use terminal::say;
use updater::sealing::make;
use updater::{Handout, git};

use crate::{check, leaks};

/// Makes the handout and searches it for leaks. If `try_it`, also builds and scores it. Returns true on
/// success.
pub(crate) fn handout(repo: &Repo, target: &Path, key: Option<&str>, try_it: bool) -> Result<bool> {
    let target = std::path::absolute(target).with_context(|| target.display().to_string())?;
    let files = git::tracked(&repo.root).context("a handout is a copy of what git tracks")?;
    let count = make(repo, &files, &target, &Handout::with_key(key))?;
    say!("\n  A handout of {} files is in {}", count.files, target.display());
    say!(
        "  {} bodies are sealed, and the code of {} known mistakes is removed.",
        count.sealed,
        count.removed
    );
    if !leaks::report(repo, &target)? {
        return Ok(false);
    }
    say!("  `solution` and `diff` show the answers of exercises that pass.");
    match key {
        Some(key) => {
            say!("  To give up, a learner needs this key. Note it now, because it is not stored: {key}");
        }
        None => say!("  Nobody can give up (see --key)."),
    }
    if !try_it {
        say!("  Not tested. Add --try to build it and score every lab and solution in it.\n");
        return Ok(true);
    }
    say!("  Building it and scoring every lab and solution in it:");
    let copy = Repo::open(&target)?;
    check::check(&copy, &copy.labs, None)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// This test is skipped without git and inside a handout, because it cannot make a handout there.
    #[test]
    fn a_handout_of_this_repository_leaks_no_answers() {
        let repo = Repo::find().expect("a repository");
        let files = git::tracked(&repo.root).unwrap_or_default();
        if Handout::load(&repo).expect("readable").is_some() || files.is_empty() {
            say!("skipped: a handout is made of the full repository, in git");
            return;
        }
        let folder = tempfile::tempdir().expect("a temporary folder");
        let count = make(&repo, &files, folder.path(), &Handout::with_key(None)).expect("a handout");
        let declared: usize = repo.labs.iter().map(|lab| repo.exercises(lab).unwrap().len()).sum();
        assert!(count.sealed >= declared && declared > 0, "{} of {declared}", count.sealed);
        assert_eq!(leaks::find(&repo, folder.path()).unwrap(), Vec::new());
        assert!(!folder.path().join(".git").exists() && !folder.path().join(".ci").exists());
        let patches = "solutions/lab-12-from-scratch/patches";
        assert!(repo.path(patches).exists() && !folder.path().join(patches).exists());
        // An existing handout is not overwritten.
        assert!(make(&repo, &files, folder.path(), &Handout::with_key(None)).is_err());
        // The handout is a valid workbook with the same exercises and starters.
        let copy = Repo::open(folder.path()).expect("the copy is a repository");
        assert!(Handout::load(&copy).expect("readable").is_some());
        for (ours, theirs) in repo.labs.iter().zip(&copy.labs) {
            assert_eq!(copy.generated_files(theirs).unwrap(), repo.generated_files(ours).unwrap());
        }
    }
}
