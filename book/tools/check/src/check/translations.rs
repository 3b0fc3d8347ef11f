//! Checks the translations of the book.

use book_preprocessor::problem::Problem;
use book_preprocessor::workspace::Workspace;
use translation::Checked;

use super::html::Pages;

/// Reports broken translations. Missing ones are not errors: `remark` only gets their count.
pub(super) fn check(workspace: &Workspace, remark: fn(&str)) -> Vec<Problem> {
    let mut found = Vec::new();
    for language in workspace.languages() {
        match translation::check(workspace, &language) {
            Ok(Checked { problems, messages, untranslated }) => {
                if untranslated > 0 {
                    remark(&format!(
                        "{language}: {untranslated} of {messages} texts are shown in English (book/po/README.md)"
                    ));
                }
                found.extend(problems);
            }
            Err(error) => found.push(Problem::new(workspace.po(), 0, format!("{error:#}"))),
        }
    }
    found
}

/// Checks that each translated page has the same scenes, quizzes and IDs as the English one. Links and the
/// language switch rely on the IDs.
pub(super) fn check_pages(workspace: &Workspace, Pages { pages, .. }: &Pages) -> Vec<Problem> {
    let mut problems = Vec::new();
    for language in workspace.languages() {
        for (path, page) in pages {
            let Some(english) = path.strip_prefix(&language).ok().and_then(|name| pages.get(name)) else {
                continue;
            };
            let ids =
                english.ids.difference(&page.ids).map(|id| format!("lacks the `#{id}` of the English page"));
            let elements = (english.elements != page.elements)
                .then(|| "has other scenes or quizzes than the English page".into());
            problems.extend(ids.chain(elements).map(|what| Problem::new(path, 0, what)));
        }
    }
    problems
}
