//! Makes a handout: a copy for a class, in which no answer can be read by accident.
//!
//! The copy has the files that git tracks, without the history. It differs in these ways:
//!
//! - A solution's source is like its starter, but with a sealed body in place of each `todo!` (see
//!   [`crate::handout`]). The unit tests in it are left out, because they give answers away.
//! - The worked designs of a design task are sealed in the same way.
//! - Of a solution's integration tests, only `score.rs` is kept. The others may contain complete answers, as
//!   in chapter 10.
//! - Known mistakes keep their names and explanations, but not their code, which is nearly right. Mistakes
//!   that remove a promise keep their code, sealed.
//! - Every lab is reset to its starter.
//! - Files that only authors need are left out.
//! - It has a record of its own files, as the base of its first update.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use formats::{files, lab_files, region, seals};
use lessons::exercises::Exercise;
use lessons::labs::Lab;
use lessons::{promises, terminal_experiments};
use repository::Repo;

use crate::base_release::{HANDOUT_RECORD, write_record};
use crate::file_tree::{FileTree, is_empty_folder};
use crate::{Handout, handout};

/// What a handout omits: the CI scripts, which build every known mistake.
const LEFT_OUT: [&str; 2] = [".ci", ".github"];

/// The dependency that opens the seals, in a solution's manifest.
const SEAL: &str = "seal = { path = \"../../labs/tools/seal\" }\n";

/// The files that differ from the repository, keyed by relative path. `None` means that the file is left out.
type Changes = BTreeMap<PathBuf, Option<String>>;

/// Statistics for the summary.
#[derive(Default)]
pub struct Count {
    /// The files that were written.
    pub files: usize,
    /// The bodies that were sealed.
    pub sealed: usize,
    /// The known mistakes whose code was removed.
    pub removed: usize,
}

/// Writes a handout of the `tracked` files to `target`.
pub fn make(repo: &Repo, tracked: &[PathBuf], target: &Path, handout: &Handout) -> Result<Count> {
    ensure!(is_empty_folder(target), "{} is not empty; a handout needs an empty directory", target.display());
    let mut count = Count::default();
    let mut changes = Changes::new();
    // Skip labs that are not committed yet.
    for lab in repo.labs.iter().filter(|lab| tracked.iter().any(|path| path.starts_with(&lab.solution))) {
        solution(repo, lab, tracked, &mut changes, &mut count)?;
        // A lab's sources are generated. Any other file beside them may have the teacher's answers.
        let own = tracked.iter().filter(|path| path.starts_with(lab.lab.join("src")));
        changes.extend(own.map(|path| (path.clone(), None)));
        changes.extend(repo.generated_files(lab)?.into_iter().map(|(path, text)| (path, Some(text))));
    }
    let lock = files::read(&repo.path("Cargo.lock"))?;
    changes.insert("Cargo.lock".into(), Some(with_seals(&lock, &repo.labs)));
    for path in tracked {
        let from = repo.path(path);
        let is_left_out = LEFT_OUT.iter().any(|folder| path.starts_with(folder));
        // A tracked file may have been deleted.
        if !is_left_out && !changes.contains_key(path) && from.is_file() {
            repository::copy_file(&from, &target.join(path))?;
            count.files += 1;
        }
    }
    for (path, text) in &changes {
        if let Some(text) = text {
            files::write(&target.join(path), text)?;
            count.files += 1;
        }
    }
    files::write(&target.join(handout::FILE), &handout.text()?)?;
    write_record(&target.join(HANDOUT_RECORD), &FileTree::of_folder(target)?)?;
    Ok(count)
}

/// Seals one lab's solution.
fn solution(
    repo: &Repo,
    lab: &Lab,
    tracked: &[PathBuf],
    changes: &mut Changes,
    count: &mut Count,
) -> Result<()> {
    let sources = formats::lab_files::rust_sources(&repo.path(&lab.solution));
    let worked_designs: Vec<PathBuf> =
        repo.design_task(lab)?.iter().flat_map(Exercise::worked_designs).collect();
    for path in tracked.iter().filter(|path| path.starts_with(&lab.solution)) {
        let inside = path.strip_prefix(&lab.solution)?;
        let is_source = sources.iter().any(|file| Path::new("src").join(file) == inside);
        let has_answers =
            is_source && !lab_files::is_for_tests(inside) || worked_designs.iter().any(|file| file == inside);
        let change = match inside.components().next() {
            _ if !repo.path(path).is_file() => None,
            _ if has_answers => Some(sealed(path, &files::read(&repo.path(path))?, count)?),
            // The score's shim is added later, with the generated files.
            Some(folder) if ["src", "tests"].iter().any(|name| folder.as_os_str() == *name) => None,
            _ if inside.starts_with(lessons::patches::FOLDER) => None,
            _ if inside == Path::new("Cargo.toml") => Some(with_dependency(&files::read(&repo.path(path))?)),
            _ => continue,
        };
        changes.insert(path.clone(), change);
    }
    let promised = promised_mistakes(repo)?;
    for mut exercise in repo.exercises(lab)? {
        for mistake in &mut exercise.mistakes {
            let stays = promised.contains(&format!("{}/{}", exercise.id, mistake.name));
            mistake.body = mistake.body.take().filter(|_| stays).map(|body| seals::sealed(&body, " "));
            *(if stays { &mut count.sealed } else { &mut count.removed }) += 1;
        }
        let text =
            toml::to_string_pretty(&exercise).with_context(|| format!("cannot write {}", exercise.id))?;
        let path = lab.solution.join("exercises").join(format!("{}.toml", exercise.id));
        changes.insert(path, Some(text));
    }
    Ok(())
}

/// The names of all known mistakes that remove a promise, in a page or in a terminal.
fn promised_mistakes(repo: &Repo) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for lab in &repo.labs {
        names.extend(promises::load(&repo.root, lab.id)?.into_iter().flat_map(|promise| promise.mistakes));
        let experiments = terminal_experiments::load(&repo.root, lab.id)?.all;
        names.extend(experiments.into_iter().filter_map(|experiment| experiment.recipe?.mistakes).flatten());
    }
    Ok(names)
}

/// Seals the bodies in one source file of a solution.
fn sealed(path: &Path, text: &str, count: &mut Count) -> Result<String> {
    let text = lab_files::without_tests(text);
    let regions = region::parse(path, &text)?;
    count.sealed += regions.len();
    Ok(region::replace(&text, &regions, |region| {
        Some(seals::sealed(&region.body(&text).join("\n"), &region.indent))
    }))
}

/// Adds the dependency on `seal` to a manifest, and removes the tests that a handout lacks.
fn with_dependency(manifest: &str) -> String {
    let is_kept = |table: &&str| !table.contains("[[test]]") || table.contains("name = \"score\"");
    let manifest: String = manifest.split_inclusive("\n\n").filter(is_kept).collect();
    let head = "[dependencies]\n";
    match manifest.contains(head) {
        true => manifest.replacen(head, &format!("{head}{SEAL}"), 1),
        false => format!("{manifest}\n{head}{SEAL}"),
    }
}

/// Updates the lock file to match [`with_dependency`], so that `--locked` works in the handout.
fn with_seals(lock: &str, labs: &[Lab]) -> String {
    let mut out = lock.to_string();
    for lab in labs {
        let head = format!("name = \"{}\"\n", lab.solution_package());
        let Some(start) = out.find(&head) else { continue };
        let end = out[start..].find("\n\n").map_or(out.len(), |length| start + length);
        let package = &out[start..end];
        let mut lines: Vec<&str> = package.lines().collect();
        match lines.iter().position(|line| *line == "dependencies = [") {
            None => lines.extend(["dependencies = [", " \"seal\",", "]"]),
            Some(list) => {
                let position = lines[list + 1..].iter().position(|line| *line == "]" || *line > " \"seal\",");
                lines.insert(list + 1 + position.unwrap_or(0), " \"seal\",");
            }
        }
        let package = lines.join("\n");
        out.replace_range(start..end, &package);
    }
    out
}

#[cfg(test)]
mod tests {
    use repository::fixture::{add_spares, small_workbook};

    use super::*;

    #[test]
    fn the_seal_dependency_is_sorted_into_the_lock_file() {
        let lock = "version = 4\n\n[[package]]\nname = \"solution-0\"\nversion = \"0.1.0\"\ndependencies = [\n \"bytes\",\n \
                    \"sim\",\n]\n\n[[package]]\nname = \"solution-1\"\nversion = \"0.1.0\"\n";
        let expected = lock.replace(" \"sim\"", " \"seal\",\n \"sim\"").replace(
            "solution-1\"\nversion = \"0.1.0\"\n",
            "solution-1\"\nversion = \"0.1.0\"\ndependencies = [\n \"seal\",\n]",
        );
        assert_eq!(
            with_seals(lock, &[0, 1, 7].map(|id| Lab { id, ..Lab::default() })).trim_end(),
            expected.trim_end()
        );
    }

    #[test]
    fn the_seal_dependency_is_added_to_a_manifest() {
        assert_eq!(with_dependency("[dependencies]\na = 1\n"), format!("[dependencies]\n{SEAL}a = 1\n"));
        assert!(with_dependency("[package]\n").ends_with(&format!("\n[dependencies]\n{SEAL}")));
        let (repo, path) = (Repo::find().unwrap(), SEAL.split('"').nth(1).unwrap());
        assert!(repo.labs.iter().all(|lab| repo.path(&lab.solution).join(path).join("Cargo.toml").is_file()));
    }

    #[test]
    fn sealing_hides_bodies_and_removes_tests() {
        let text = "/// Documented.\npub fn one() -> u8 {\n    // <exercise 0.1>\n    1 + 0\n    // </exercise>\n}\n\n\
                    #[cfg(test)]\nmod tests {\n    // One.\n}\n";
        let mut count = Count::default();
        let encoded = sealed(Path::new("a.rs"), text, &mut count).expect("a good region");
        assert!(
            encoded.starts_with(
                "/// Documented.\npub fn one() -> u8 {\n    // <exercise 0.1>\n    seal::open!("
            )
        );
        assert!(
            encoded.ends_with("    )\n    // </exercise>\n}\n") && !encoded.contains("1 + 0"),
            "{encoded}"
        );
        assert_eq!(count.sealed, 1);
    }

    #[test]
    fn a_handout_omits_spare_files_that_were_committed() {
        let (_folder, repo) = small_workbook();
        files::write(&repo.path("Cargo.lock"), "").expect("a file");
        let sources =
            ["labs/lab-0-wire/src/lib.rs", "solutions/lab-0-wire/src/lib.rs"].map(|file| repo.path(file));
        let spares = Vec::from_iter(sources.iter().flat_map(|file| add_spares(file, "the teacher's answer")));
        let inside = |path: &PathBuf| path.strip_prefix(&repo.root).expect("inside").to_path_buf();
        let tracked = Vec::from_iter(sources.iter().chain(&spares).map(inside));
        let target = tempfile::tempdir().expect("a temporary folder");
        make(&repo, &tracked, target.path(), &Handout::with_key(None)).expect("a handout");
        let copied = tracked.iter().filter(|path| target.path().join(path).exists());
        assert_eq!(Vec::from_iter(copied), Vec::from_iter(&tracked[..2]));
    }
}
