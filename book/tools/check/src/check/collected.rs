//! Pages that are made from elsewhere: nothing may be missing there, and nothing may be named that does not exist.

use std::path::Path;

use super::{load, read};
use chapters::catalog::Catalog;
use chapters::differences;
use chapters::mistakes::{self, Mistakes, Proofs};
use chapters::problem::{Problem, line_of};
use chapters::syllabus::{self, Syllabus};
use chapters::times::{self, Times};
use chapters::workspace::{Workspace, read_toml};
use serde::de::DeserializeOwned;

/// The directive of a page that collects differences.
const DIFFERENCES: &str = "{{#differences ";

/// Checks what a file among the chapters says, if the book has that file.
fn check_file<T: DeserializeOwned>(
    workspace: &Workspace,
    name: &str,
    check: impl Fn(T, &Path) -> Vec<Problem>,
) -> Vec<Problem> {
    let file = workspace.src().join(name);
    match read_toml(&workspace.src(), name) {
        Ok(content) => content.map(|content| check(content, &file)).unwrap_or_default(),
        Err(what) => vec![Problem::new(file, 0, what)],
    }
}

/// The index of the syllabus: every cell holds something, and every test exists. That sections, exercises and figures exist is
/// found when the page is made.
pub(super) fn check_syllabus(workspace: &Workspace) -> Vec<Problem> {
    check_file(workspace, syllabus::FILE, |syllabus: Syllabus, file| {
        let found = syllabus.problems(&workspace.root);
        found.map(|(row, what)| Problem::new(file, line_of(&read(file), &row.says), what)).collect()
    })
}

/// Every common mistake is shown to be one by a run or a test, and those tests exist.
pub(super) fn check_mistakes(workspace: &Workspace) -> Vec<Problem> {
    check_file(workspace, mistakes::FILE, |proofs: Proofs, file| {
        let Some(book) = load(workspace) else { return Vec::new() };
        let words = proofs.shown.values().flatten();
        let missing =
            words.filter_map(|word| syllabus::missing_test(&workspace.root, word.strip_prefix("test ")?));
        let wrong = Mistakes::collect(&book.book).problems(&proofs);
        wrong.into_iter().chain(missing).map(|what| Problem::new(file, 0, what)).collect()
    })
}

/// Each module that says what it does in another way than Redis is on a page that collects them, once.
pub(super) fn check_differences(workspace: &Workspace) -> Vec<Problem> {
    let pages = crate::files(&workspace.src(), "*.md").into_iter().map(|path| (read(&path), path));
    let pages: Vec<_> =
        pages.filter(|(text, _)| text.lines().any(|line| line.starts_with(DIFFERENCES))).collect();
    // A book without such a page collects nothing.
    let Some((_, page)) = pages.first() else { return Vec::new() };
    let listed: Vec<&str> = pages
        .iter()
        .flat_map(|(text, _)| text.lines())
        .filter_map(|line| line.strip_prefix(DIFFERENCES)?.strip_suffix("}}"))
        .collect();
    let mut problems = Vec::new();
    for file in differences::files(&workspace.root) {
        let what = match listed.iter().filter(|listed| **listed == file).count() {
            0 => format!("`{file}` says what differs from Redis, and no page shows it"),
            1 => continue,
            _ => format!("`{file}` is shown twice"),
        };
        problems.push(Problem::new(page, 0, what));
    }
    problems
}

/// Each exercise has its minutes, and there are no others.
pub(super) fn check_times(workspace: &Workspace) -> Vec<Problem> {
    check_file(workspace, times::FILE, |times: Times, file| {
        let catalog = Catalog::read(&workspace.root);
        let all = || catalog.exercises.iter().chain(&catalog.tasks);
        let without = all().filter(|exercise| !times.exercises.contains_key(&exercise.id));
        let without = without.map(|exercise| format!("exercise {} has no minutes", exercise.id));
        let unknown = times.exercises.keys().filter(|id| all().all(|exercise| exercise.id != **id));
        let unknown = unknown.map(|id| format!("there is no exercise {id}"));
        without.chain(unknown).map(|what| Problem::new(file, 0, what)).collect()
    })
}
