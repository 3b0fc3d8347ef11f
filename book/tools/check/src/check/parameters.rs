//! Checks that each row of the Parameters page links only to sections that name one of its parameters.

use std::path::Path;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use super::html::Pages;
use book_preprocessor::problem::Problem;
use book_preprocessor::workspace::Workspace;

pub(super) fn check(workspace: &Workspace, pages: &Pages) -> Vec<Problem> {
    let file = workspace.src().join("parameters.md");
    let Ok(text) = std::fs::read_to_string(&file) else { return Vec::new() };
    let (mut problems, mut names, mut column) = (Vec::new(), Vec::new(), 0);
    for (event, range) in Parser::new_ext(&text, Options::ENABLE_TABLES).into_offset_iter() {
        match event {
            Event::Start(Tag::TableCell) => column += 1,
            Event::End(TagEnd::TableHead | TagEnd::TableRow) => (names, column) = (Vec::new(), 0),
            Event::Code(code) if column == 1 => names.push(name(&code).to_string()),
            Event::Start(Tag::Link { dest_url, .. }) if is_unrelated(pages, &dest_url, &names) => {
                let what = format!(
                    "the link `{dest_url}` leads to no section that names `{}`: change it, or remove it",
                    names.join("` or `")
                );
                problems.push(Problem::new(&file, text[..range.end].lines().count(), what));
            }
            _ => {}
        }
    }
    problems
}

/// The name in `replica-priority 0` or `sentinel parallel-syncs`, as the chapters write it.
fn name(directive: &str) -> &str {
    directive.trim_start_matches("sentinel ").split(' ').next().unwrap_or_default()
}

/// Whether `target` is in the book, and has none of `names`. Only code and headings count, because `save`
/// and `timeout` are also ordinary words.
fn is_unrelated(pages: &Pages, target: &str, names: &[String]) -> bool {
    let (file, id) = target.split_once('#').unwrap_or((target, ""));
    let file = Path::new(if file.is_empty() { "parameters" } else { file }).with_extension("html");
    let Some(page) = pages.pages.get(&file).filter(|_| !names.is_empty()) else { return false };
    let terms = page.terms_in(id);
    let mut words = terms.split(|ch: char| !ch.is_alphanumeric() && !"-_".contains(ch));
    !words.any(|word| names.iter().any(|name| name == word.trim_start_matches("--")))
}
