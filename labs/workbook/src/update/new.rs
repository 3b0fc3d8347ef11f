//! `workbook new`: makes a learner's own folder, without a clone. Also generates a handout's files.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use lessons::mistakes::REDIS_7_0;
use terminal::say;

use super::carried;
use super::tree::{Tree, is_empty_folder};
use crate::author::handout::make as seal_all;
use crate::author::{catalog, generate};
use crate::handout::{self, Handout};
use crate::repo::{self, Lab, Repo};
use crate::{exercises, region, source};

/// Writes the workbook into an empty or new folder.
pub(crate) fn new(folder: &Path) -> Result<()> {
    ensure!(is_empty_folder(folder), "{} is not empty; the workbook needs an empty folder", folder.display());
    let tree = match carried::tree()? {
        Some(tree) => tree,
        None => enclosing_workbook(&env::current_dir().context("cannot read the current directory")?)?,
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

/// The files of the workbook that contains `here`, for a program without an embedded release.
fn enclosing_workbook(here: &Path) -> Result<Tree> {
    let root = repo::enclosing_root(here).with_context(|| {
        format!(
            "{}. Install it again without `--debug` or `--no-default-features` (`cargo install --git URL \
             workbook`), or run this command inside a clone of the workbook",
            carried::WHY_MISSING
        )
    })?;
    carried::around(&Repo::open(root)?)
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

/// Repairs a handout after an update by release 213ce8d or older. Those programs know no bugs to fix: they
/// generate a `todo!` in place of the buggy code, and a catalog without the bugs.
pub(crate) fn restore_bugs(repo: &Repo) -> Result<()> {
    let has_bugs = |lab: &&Lab| repo.path(&lab.solution).join(REDIS_7_0).is_dir();
    for lab in repo.labs.iter().filter(has_bugs).filter(|_| repo.path(handout::FILE).exists()) {
        if catalog::read(repo, lab)?.exercises.iter().any(|exercise| exercise.bug.is_some()) {
            continue;
        }
        for exercise in exercises::load(repo, lab)? {
            let path = repo.path(lab.lab.join(&exercise.file));
            // A file that is missing or has broken markers is left to `reset`.
            let Ok(text) = source::read(&path) else { continue };
            let restored =
                region::replace(&text, &region::parse(&path, &text).unwrap_or_default(), |region| {
                    let is_todo = region.body(&text).concat().trim() == generate::unwritten(&exercise);
                    is_todo.then(|| generate::first_body(&exercise, region))
                });
            repo::write(&path, &restored)?;
        }
        repo::write(&repo.path(lab.suite().join("catalog.json")), &catalog::text(repo, lab)?)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::small_workbook;

    #[test]
    fn a_debug_build_outside_a_workbook_advises_a_release_build() {
        let outside = tempfile::tempdir().unwrap();
        let error = format!("{:#}", enclosing_workbook(outside.path()).map(drop).unwrap_err());
        assert!(error.contains("it is a debug build") && error.contains("without `--debug`"), "{error}");
        assert!(!error.contains("workbook new"), "{error}");
    }

    #[test]
    fn a_debug_build_copies_the_enclosing_workbook() {
        let (_folder, repo) = small_workbook();
        let tree = enclosing_workbook(&repo.path("solutions/wire")).unwrap();
        assert!(tree.0.contains_key(Path::new("labs/lab-0-wire/src/lib.rs")));
    }

    #[test]
    fn a_handout_from_an_older_program_gets_its_buggy_starter() {
        let (_folder, repo) = small_workbook();
        let file = repo.path("labs/lab-0-wire/src/lib.rs");
        generate::generate(&repo).unwrap();
        let todo = repo::read(&file).unwrap();
        let bug = "upstream = 'u'\nmistakes = [{ name = 'n', why = 'w', body = '1 + 1' }]";
        repo::write(&repo.path("solutions/wire/redis-7.0/0.1.toml"), bug).unwrap();
        repo::write(&repo.path(handout::FILE), "").unwrap();
        restore_bugs(&repo).unwrap();
        assert_eq!(repo::read(&file).unwrap(), todo.replace("todo!(\"lab 0.1: One\")", "1 + 1"));
        assert!(catalog::read(&repo, &repo.labs[0]).unwrap().exercises[0].bug.is_some());
    }
}
