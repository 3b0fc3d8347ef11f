//! Checks that each exercise links to an existing section, because test reports send the learner there.

use std::path::Path;

use super::html::Pages;
use super::read;
use book_preprocessor::problem::{Problem, line_of};
use book_preprocessor::workspace::Workspace;

pub(super) fn check(workspace: &Workspace, pages: &Pages) -> Vec<Problem> {
    let mut problems = Vec::new();
    // A failed build has no pages, and `Part::Chapters` already reports it.
    if pages.pages.is_empty() {
        return problems;
    }
    for file in crate::files(&workspace.root, "solutions/*/exercises/*.toml") {
        let text = read(&file);
        let line = line_of(&text, "chapter");
        let declared = toml::from_str::<toml::Table>(&text);
        let what =
            match declared.as_ref().map(|table| table.get("chapter").and_then(|chapter| chapter.as_str())) {
                Err(error) => Some(error.to_string()),
                Ok(None) => Some("an exercise needs `chapter = \"page.html#section\"`".into()),
                Ok(Some(chapter)) => missing(pages, chapter),
            };
        problems.extend(what.map(|what| Problem::new(&file, line, what)));
    }
    problems
}

fn missing(pages: &Pages, chapter: &str) -> Option<String> {
    let (page, section) = chapter.split_once('#').unwrap_or((chapter, ""));
    match pages.pages.get(Path::new(page)) {
        None => Some(format!("the book has no page `{page}`")),
        Some(_) if section.is_empty() => Some(format!("`{chapter}` names no section")),
        Some(found) if found.ids.contains(section) => None,
        Some(_) => Some(format!("`{page}` has no section `#{section}`")),
    }
}
