//! Checks the generated pages: they must be complete, and everything that they name must exist.

use std::path::Path;

use super::{load, read};
use book_preprocessor::differences;
use book_preprocessor::mistakes::{self, Evidence, Mistakes};
use book_preprocessor::problem::{Problem, line_of};
use book_preprocessor::syllabus::{self, Syllabus};
use book_preprocessor::workspace::{Workspace, read_toml};
use mdbook_preprocessor::book::{Book, BookItem};
use serde::de::DeserializeOwned;

/// The directive that includes a module's differences from Redis in a page.
const DIFFERENCES: &str = "{{#differences ";

/// The parts of the sidebar that a reader works through. The others, Operations and Reference, are for
/// looking things up.
const COURSE_PARTS: [&str; 4] = ["Replication", "Sentinel", "Cluster", "Practice"];

/// Checks an optional TOML file in `book/src`.
pub(super) fn check_file<T: DeserializeOwned>(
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

/// Checks that each row of the syllabus index is complete and links into the course, and that its tests
/// exist. Sections, exercises and figures are checked when the page is rendered.
pub(super) fn check_syllabus(workspace: &Workspace) -> Vec<Problem> {
    check_file(workspace, syllabus::FILE, |syllabus: Syllabus, file| {
        let Some(book) = load(workspace) else { return Vec::new() };
        let course = course_pages(&book.book);
        let text = read(file);

        let found = syllabus.problems(&workspace.root, &course).map(|(row, what)| {
            let line = line_of(&text, &format!("subject = \"{}\"", row.subject));
            Problem::new(file, line, what)
        });
        found.collect()
    })
}

/// The paths of the pages before the sidebar's first part, and of those in [`COURSE_PARTS`].
fn course_pages(book: &Book) -> Vec<String> {
    let mut pages = Vec::new();
    let mut in_course = true;
    for item in book.iter() {
        match item {
            BookItem::PartTitle(title) => in_course = COURSE_PARTS.contains(&title.as_str()),
            BookItem::Chapter(page) if in_course => {
                pages.extend(page.path.as_ref().map(|path| path.display().to_string()));
            }
            BookItem::Chapter(_) | BookItem::Separator => {}
        }
    }
    pages
}

/// Checks that every common mistake has a run or a test as evidence, and that those tests exist.
pub(super) fn check_mistakes(workspace: &Workspace) -> Vec<Problem> {
    check_file(workspace, mistakes::FILE, |evidence: Evidence, file| {
        let Some(book) = load(workspace) else { return Vec::new() };
        let references = evidence.shown.values().flatten();
        let missing = references.filter_map(|reference| {
            syllabus::missing_test(&workspace.root, reference.strip_prefix("test ")?)
        });
        let wrong = Mistakes::collect(&book_preprocessor::Document::all(&book.book)).problems(&evidence);
        wrong.into_iter().chain(missing).map(|what| Problem::new(file, 0, what)).collect()
    })
}

/// Checks that each module's "Differences from Redis" is shown exactly once.
pub(super) fn check_differences(workspace: &Workspace) -> Vec<Problem> {
    let pages = crate::files(&workspace.src(), "*.md").into_iter().map(|path| (read(&path), path));
    let pages: Vec<_> =
        pages.filter(|(text, _)| text.lines().any(|line| line.starts_with(DIFFERENCES))).collect();
    // A book need not have a page of differences.
    let Some((_, page)) = pages.first() else { return Vec::new() };
    let listed: Vec<&str> = pages
        .iter()
        .flat_map(|(text, _)| text.lines())
        .filter_map(|line| line.strip_circumfix(DIFFERENCES, "}}"))
        .collect();
    let files = differences::files(&workspace.root);
    if files.is_empty() {
        return vec![Problem::new(page, 0, "no module with differences from Redis was found")];
    }
    let mut problems = Vec::new();
    for file in files {
        let what = match listed.iter().filter(|listed| **listed == file).count() {
            0 => format!("`{file}` says what differs from Redis, and no page shows it"),
            1 => continue,
            _ => format!("`{file}` is shown twice"),
        };
        problems.push(Problem::new(page, 0, what));
    }
    problems
}
