//! `cargo workbook author generate`: writes the starters, shims and catalogs, and each solution's table of
//! exercises.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};
use formats::files;
use formats::lab_files::rust_sources;
use lessons::labs::Lab;
use repository::{Repo, has_text};

/// Writes the files that have changed, and removes the orphans.
pub(crate) fn generate(repo: &Repo) -> Result<()> {
    let mut written = 0;
    for lab in &repo.labs {
        // Only the old sources still name these modules.
        let orphans = orphans(repo, lab)?;
        for (path, text) in repo.generated_files(lab)?.into_iter().chain(repo.solution_root(lab)?) {
            let absolute = repo.path(&path);
            if has_text(&absolute, &text) {
                continue;
            }
            files::write(&absolute, &text)?;
            println!("  wrote {}", files::slashes(&path));
            written += 1;
        }
        for path in orphans {
            fs::remove_file(repo.path(&path)).with_context(|| format!("cannot remove {}", path.display()))?;
            println!("  removed {}, which no longer has a counterpart", files::slashes(&path));
            written += 1;
        }
    }
    if written == 0 {
        println!("  Everything is up to date.");
    }
    Ok(())
}

/// Source files in a lab that have no counterpart in the solution.
pub(crate) fn orphans(repo: &Repo, lab: &Lab) -> Result<Vec<PathBuf>> {
    let wanted = repo.generated_files(lab)?;
    let source = lab.lab.join("src");
    let existing = rust_sources(&repo.path(&lab.lab)).into_iter().map(|file| source.join(file));
    Ok(existing.filter(|path| !wanted.contains_key(path)).collect())
}

#[cfg(test)]
mod tests {
    use repository::fixture::{add_spares, small_workbook};

    use super::*;

    #[test]
    fn spare_files_are_neither_generated_nor_removed() {
        let (_folder, repo) = small_workbook();
        let expected = repo.generated_files(&repo.labs[0]).unwrap();
        let [lab, solution] = ["labs/lab-0-wire", "solutions/lab-0-wire"].map(|folder| repo.path(folder));
        let starter = files::read(&lab.join("src/lib.rs")).unwrap();
        let spares = add_spares(&lab.join("src/lib.rs"), &starter);
        add_spares(&solution.join("src/lib.rs"), &starter);
        for copy in ["solutions/lab-0-wire copy", "solutions/a copy of wire"] {
            files::write(&repo.path(copy).join("exercises/0.1.toml"), "").unwrap();
        }
        let repo = Repo::open(&repo.root).unwrap();
        assert_eq!(repo.generated_files(&repo.labs[0]).unwrap(), expected);
        // A module that the solution no longer has is still removed.
        files::write(&lab.join("src/lib.rs"), "mod gone;").unwrap();
        files::write(&lab.join("src/gone.rs"), "").unwrap();
        generate(&repo).unwrap();
        assert!(spares.iter().all(|spare| spare.exists()) && !lab.join("src/gone.rs").exists());
    }
}
