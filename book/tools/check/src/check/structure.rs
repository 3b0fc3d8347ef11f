//! Checks how the book is divided into pages: their length, their links to chapters, and the names of their
//! terminal groups.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::LazyLock;

use book_preprocessor::problem::Problem;
use book_preprocessor::session;
use book_preprocessor::workspace::Workspace;
use lessons::pages::chapter_of;
use regex::Regex;

use super::read;

/// The chapters that are divided into short pages.
const DIVIDED: RangeInclusive<u32> = 1..=9;

/// The most words in the source of one of their pages, as `wc -w` counts them.
const MAX_WORDS: usize = 4500;

/// Matches a link that is labelled `5` or `chapter 5`, and captures the number and the page.
static CHAPTER_LINK: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\[(?:[Cc]hapter )?(\d+)\]\(([^)#]+)").expect("a fixed pattern"));

pub(super) fn check(workspace: &Workspace) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut page_of_group = BTreeMap::new();
    for file in crate::files(&workspace.src(), "*.md") {
        let page = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let text = read(&file);

        let words = text.split_whitespace().count();
        if words > MAX_WORDS && chapter_of(&page).is_some_and(|chapter| DIVIDED.contains(&chapter)) {
            let what = format!("this page has {words} words, and a chapter's page may have {MAX_WORDS}");
            problems.push(Problem::new(&file, 0, what));
        }

        for (line, link) in mislabelled_links(&text) {
            problems.push(Problem::new(&file, line, format!("`{link}…` leads to no page of that chapter")));
        }

        // The build reports a block that cannot be parsed, and `follow` a name that one page uses twice.
        for group in session::groups(&page, &text).unwrap_or_default() {
            let Some(name) = group.name else { continue };
            if let Some(other) = page_of_group.insert(name.clone(), page.clone()) {
                let what = format!("{other} already has a group named `{name}`");
                problems.push(Problem::new(&file, group.blocks[0].line, what));
            }
        }
    }
    problems
}

/// The links whose label is a chapter's number, but which open another page, each with its line.
fn mislabelled_links(text: &str) -> Vec<(usize, &str)> {
    let mut links = Vec::new();
    for (line_number, line) in (1..).zip(text.lines()) {
        for (link, [chapter, page]) in CHAPTER_LINK.captures_iter(line).map(|found| found.extract()) {
            if chapter_of(page) != chapter.parse().ok() {
                links.push((line_number, link));
            }
        }
    }
    links
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chapters_number_must_lead_to_one_of_its_pages() {
        let text = "[2](ch02-offsets.md#a), [Chapter 10](ch10-running-it.md)\n\
                    [2](replication-details.md#a), [chapter 3](ch04-down.md), [details](cluster-details.md)";
        assert_eq!(
            mislabelled_links(text),
            [(2, "[2](replication-details.md"), (2, "[chapter 3](ch04-down.md")]
        );
    }
}
