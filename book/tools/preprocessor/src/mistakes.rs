//! `{{#mistakes}}`: the common mistakes of all chapters on one page.
//!
//! Each mistake is explained in a box in its chapter, and the list is generated from these boxes.
//! `book/src/mistakes.toml` names the evidence against each mistake, a run or a test, keyed by the first
//! words of its box.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::LazyLock;

use anyhow::Result;
use regex_lite::Regex;
use serde::Deserialize;

use crate::Document;
use crate::language::{Language, fill};
use crate::outline::Section;
use crate::syllabus::{HEADING, Known};
use crate::{include, markdown};

/// The file in `book/src` that names the evidence.
pub const FILE: &str = "mistakes.toml";

/// The start of a box with a common mistake.
pub(crate) const MARK: &str = "> **Common mistake.** ";

/// All common mistakes of a book, in order.
#[derive(Debug, Default)]
pub struct Mistakes {
    chapters: Vec<Chapter>,
}

#[derive(Debug)]
struct Chapter {
    name: String,
    path: String,
    mistakes: Vec<Mistake>,
}

#[derive(Debug)]
struct Mistake {
    /// The section that contains the mistake's box.
    section: Section,
    text: String,
}

impl Mistakes {
    /// Collects the mistakes of all pages.
    pub fn collect(book: &[Document]) -> Mistakes {
        let chapters = book.iter().map(|chapter| Chapter {
            name: chapter.name.clone(),
            path: chapter.path.clone(),
            mistakes: mistakes_of(&chapter.text),
        });
        Mistakes { chapters: chapters.filter(|chapter| !chapter.mistakes.is_empty()).collect() }
    }

    /// Renders a section for each chapter, with links to each mistake's explanation and evidence.
    ///
    /// # Errors
    /// If a reference to evidence cannot be resolved.
    pub fn to_markdown(&self, evidence: &Evidence, known: &Known<'_>) -> Result<String> {
        let (mut out, language) = (String::new(), known.language);
        let mut last_heading = None;
        for Chapter { name, path, mistakes } in &self.chapters {
            // The pages of a chapter share its heading.
            let chapter = known.contents.page(path).and_then(|page| page.chapter);
            let first_page = chapter.and_then(|chapter| known.contents.pages_of(chapter).next());
            let heading = first_page.map_or(name, |page| &page.name);
            if last_heading.replace(heading) != Some(heading) {
                let _ = writeln!(out, "{}\n", language.document(&format!("## {heading}")));
            }
            for mistake in mistakes {
                let Mistake { section, text } = mistake;
                let Section { title, fragment } = section;
                let words = include::links_to(path, &explanation(text, language));
                let _ = write!(out, "- {words} → [{}]({path}#{fragment})", language.line(title, HEADING));
                let shown: Vec<String> =
                    evidence.of(text).iter().map(|reference| known.show(reference)).collect::<Result<_>>()?;
                if !shown.is_empty() {
                    let line =
                        language.line("Shown by {proofs}", "Links to what proves a common mistake wrong.");
                    let _ = write!(out, "<br>{}", fill(&line, &[("proofs", &shown.join("; "))]));
                }
                out.push_str("\n\n");
            }
        }
        Ok(out.trim_end().to_string())
    }

    /// Reports mistakes without evidence, and evidence entries that match no mistake.
    pub fn problems(&self, evidence: &Evidence) -> Vec<String> {
        let texts =
            || self.chapters.iter().flat_map(|chapter| &chapter.mistakes).map(|mistake| &mistake.text);
        let start = |text: &str| text.chars().take(60).collect::<String>();
        let unshown = texts().filter(|text| evidence.of(text).is_empty());
        let unshown = unshown.map(|text| format!("nothing shows the mistake {}…", start(text)));
        let unknown = evidence.shown.keys().filter(|key| !texts().any(|text| text.starts_with(key.as_str())));
        unshown.chain(unknown.map(|key| format!("no chapter describes the mistake {key}"))).collect()
    }
}

/// The evidence against each common mistake.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Evidence {
    /// References in the syntax of the [syllabus](crate::syllabus), keyed by the first words of the mistake's
    /// box.
    pub shown: BTreeMap<String, Vec<String>>,
}

impl Evidence {
    /// The evidence against the mistake with this text.
    fn of(&self, text: &str) -> &[String] {
        let found = self.shown.iter().find(|(key, _)| text.starts_with(key.as_str()));
        found.map_or(&[], |(_, shown)| shown)
    }
}

/// Translates the box of a mistake, and removes its bold title.
fn explanation(text: &str, language: &dyn Language) -> String {
    static TITLE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(\*\*.*?\*\*|<strong>.*?</strong>) ?").expect("a fixed pattern"));
    let whole = language.line(&format!("{}{text}", MARK.trim_start_matches("> ")), "");
    TITLE.replace(&whole, "").into_owned()
}

fn mistakes_of(text: &str) -> Vec<Mistake> {
    let (mut section, mut found) = (Section::default(), Vec::new());
    let mut lines = markdown::prose(text).map(|(_, line)| line).peekable();
    while let Some(line) = lines.next() {
        match line.strip_prefix(MARK) {
            Some(first) => {
                let mut text = first.to_string();
                while let Some(more) = lines.next_if(|line| line.starts_with('>')) {
                    let _ = write!(text, " {}", more.trim_start_matches(['>', ' ']));
                }
                found.push(Mistake { section: section.clone(), text: text.trim_end().into() });
            }
            None if line.starts_with('#') => section = Section::of(line.trim_start_matches('#')),
            None => {}
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::catalog::Catalog;
    use crate::language::English;
    use crate::outline::Outline;

    #[test]
    fn mistakes_are_listed_with_their_section_and_evidence() {
        let text = "# One\n\n## The `GET` of it\n\n> [!WARNING]\n> **Common mistake.** \"So.\" Not so,\n> see [there](#there).\n\n\
                    ```console\n# no heading\n```\n> **Common mistake.** Again.\n";
        let appendix = Document::new("Appendix", "appendix.md", "# No mistakes\n");
        let book = [Document::new("1. One", "one.md", text), appendix];
        let mistakes = Mistakes::collect(&book);
        let (contents, catalog) = (Outline::collect(&book, Path::new(".")), Catalog::default());
        let known = Known { contents: &contents, catalog: &catalog, language: &English };
        let evidence: Evidence = toml::from_str("[shown]\n'\"So.\"' = ['test a.rs']\n'No.' = []").unwrap();
        assert_eq!(
            mistakes.to_markdown(&evidence, &known).unwrap(),
            "## 1. One\n\n- \"So.\" Not so, see [there](one.md#there). → [The `GET` of it](one.md#the-get-of-it)\
             <br>Shown by <code>a.rs</code>\n\n\
             - Again. → [The `GET` of it](one.md#the-get-of-it)"
        );
        assert_eq!(
            mistakes.problems(&evidence),
            ["nothing shows the mistake Again.…", "no chapter describes the mistake No."]
        );
    }
}
