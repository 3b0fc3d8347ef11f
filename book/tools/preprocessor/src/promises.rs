//! `{{#promises}}` and `{{#riddle}}`: a chapter's promises from its `promises.toml`.
//!
//! The table is plain Markdown, which is all that paper and browsers without scripts show. The page's script adds the buttons, and
//! loads a promise's recorded fork when the reader asks for it.

use std::path::Path;

use lessons::promises::Promise;
use serde::Serialize;

use crate::catalog::Catalog;
use crate::figure::escape;
use crate::language::{Language, fill};
use crate::playable;

/// What a translator is told about the name of a promise.
pub(crate) const NAME: &str = "The name of a promise. The chapter cites it in bold, with the same words.";

/// The promises of one chapter.
pub(crate) struct Promises<'a> {
    chapter: u32,
    all: Vec<Promise>,
    catalog: &'a Catalog,
    language: &'a dyn Language,
}

/// What the page's script needs to know of a promise.
#[derive(Serialize)]
struct Entry<'a> {
    id: &'a str,
    name: String,
    /// The name of its recorded fork.
    fork: String,
    exercise: Option<&'a str>,
    /// The address of the exercise.
    link: Option<&'a str>,
    /// An operator keeps it, and not the nodes' code.
    habit: bool,
}

impl<'a> Promises<'a> {
    /// `root` is the repository.
    pub(crate) fn load(
        root: &Path,
        chapter: u32,
        catalog: &'a Catalog,
        language: &'a dyn Language,
    ) -> Result<Promises<'a>, String> {
        Ok(Promises { chapter, all: lessons::promises::load(root, chapter)?, catalog, language })
    }

    /// The table. `page` is the chapter's path below `src`.
    pub(crate) fn table(&self, page: &Path) -> String {
        let [promise, breaks] = ["promise", "what breaks without it"]
            .map(|head| self.language.line(head, "The head of a column."));
        let rows: String = self.all.iter().map(|promise| row(promise, self.language)).collect();
        // Between blank lines, Markdown is read inside of HTML.
        let table = format!("\n| {promise} | {breaks} |\n|---|---|\n{rows}\n");
        playable::element(page, "ha-promises", &self.entries(), &table)
    }

    /// The element of "Which promise is missing?".
    pub(crate) fn riddle(&self, page: &Path) -> String {
        let text = self.language.text("This riddle is interactive. It needs a browser with scripts.", "");
        let fallback = format!("<p class=\"recorded\">{}</p>\n", escape(&text));
        playable::element(page, "ha-riddle", &self.entries(), &fallback)
    }

    fn entries(&self) -> Vec<Entry<'_>> {
        let entries = self.all.iter().map(|promise| {
            let exercise = promise.exercise.as_deref();
            let mut known = self.catalog.exercises.iter().chain(&self.catalog.tasks);
            Entry {
                id: &promise.id,
                name: capitalized(&self.language.text(&promise.name, NAME)),
                fork: lessons::forks::name(self.chapter, &promise.id),
                exercise,
                link: known.find(|known| Some(&*known.id) == exercise).map(|known| &*known.chapter),
                habit: promise.mistakes.is_empty(),
            }
        });
        entries.collect()
    }
}

/// How many words a chapter's table has. A file that cannot be read is reported where the table is made.
pub(crate) fn words(root: &Path, chapter: u32) -> usize {
    let all = lessons::promises::load(root, chapter).unwrap_or_default();
    let texts = all.iter().flat_map(|promise| [&promise.name, &promise.says, &promise.breaks]);
    texts.map(|text| text.split_whitespace().count()).sum()
}

fn row(promise: &Promise, language: &dyn Language) -> String {
    let cell = |text: &str| text.replace('|', "\\|");
    let sentence =
        |text: &str, what| cell(&language.line(&capitalized(text.trim()).replace('\n', " "), what));
    let name = cell(&capitalized(&language.text(&promise.name, NAME)));
    let says = sentence(&promise.says, "What the promise says.");
    let breaks = sentence(&promise.breaks, "What breaks without the promise.");
    let rule = language.line("**{name}.** {says}", "A promise in its table: its name, and a sentence.");
    let rule = fill(&rule, &[("name", &name), ("says", &says)]);
    format!("| <span id=\"without-{}\">{rule}</span> | {breaks} |\n", promise.id)
}

fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::English;

    #[test]
    fn a_promise_is_one_row_whatever_its_text_contains() {
        let promise =
            toml::from_str("id = 'a'\nname = 'one vote'\nsays = '`a|b`'\nbreaks = '''Two\nlead.'''");
        assert_eq!(
            row(&promise.unwrap(), &English),
            "| <span id=\"without-a\">**One vote.** `a\\|b`</span> | Two lead. |\n"
        );
    }
}
