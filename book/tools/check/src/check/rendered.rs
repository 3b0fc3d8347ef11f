//! Checks the result of mdBook's build.

use std::path::{Path, PathBuf};

use super::config::line_of_error;
use super::html::{Dead, Pages};
use super::read;
use book::pages::Built;
use book_preprocessor::problem::{Problem, line_of};
use book_preprocessor::workspace::Workspace;

/// Reports the problems of the build, including those that mdBook only logs.
pub(super) fn check(workspace: &Workspace, built: &Built) -> Vec<Problem> {
    let mut problems = built.problems.clone();
    let config = workspace.book.join("book.toml");
    if let Some(failure) = &built.failure {
        problems.push(Problem::new(&config, 0, format!("mdBook gives up: {failure}")));
    }
    for logged in &built.logged {
        let line = line_of_error(&read(&config), &logged.message);
        problems.push(Problem::new(&config, line, format!("mdBook says: {}", logged.message)));
    }
    problems
}

/// Reports broken links, and directives that were not expanded.
pub(super) fn check_links(workspace: &Workspace, pages: &Pages) -> Vec<Problem> {
    let source_of =
        |page: &Path| Some(workspace.src().join(page.with_extension("md"))).filter(|path| path.is_file());
    let mut problems = Vec::new();
    for (page, content) in &pages.pages {
        let Some(source) = source_of(page) else { continue };
        let text = read(&source);
        if content.directives > text.matches("\\{{#").count() {
            let open = |line: &str| line.replace("\\{{#", "").contains("{{#");
            let line = text.lines().position(open).map_or(0, |index| index + 1);
            problems.push(Problem::new(source, line, "a `{{#` is left over on the page"));
        }
    }
    let dead = pages.dead_links();
    // The index page, the print page and the table of contents repeat the chapters' links.
    let (of_chapters, of_others): (Vec<_>, Vec<_>) =
        dead.into_iter().partition(|dead| source_of(&dead.page).is_some());
    let dead = if of_chapters.is_empty() { of_others } else { of_chapters };
    problems.extend(dead.iter().map(|dead| {
        let (file, line) = match source_of(&dead.page) {
            Some(source) => (source.clone(), line_of_link(&source, dead)),
            None => (PathBuf::from(&dead.page), dead.line),
        };
        Problem::new(file, line, format!("the link `{}` {}", dead.target, dead.what))
    }));
    problems
}

/// Finds the source line of a rendered link. mdBook has turned `.md` into `.html`.
fn line_of_link(source: &Path, dead: &Dead) -> usize {
    let text = read(source);
    let as_written = dead.target.replace(".html", ".md");
    [as_written.as_str(), dead.target.as_str()]
        .iter()
        .map(|target| line_of(&text, target))
        .find(|&line| line > 0)
        .unwrap_or(0)
}
