//! An outline of the book: each page's sections, the figures and sessions in them, and the amount to read.
//!
//! It is collected from the chapter sources before any directive is expanded. The syllabus index uses it for
//! links, and the reading times are computed from it.

use std::ops::AddAssign;
use std::path::Path;

use anyhow::{Context, Result};
use lessons::pages;
pub use lessons::section::Section;

use crate::Document;
use crate::markdown::{self, Part};
use crate::mistakes::MARK;
use crate::{expand, include, promises};

/// All pages of a book, in order.
#[derive(Debug, Default)]
pub struct Outline {
    /// The pages.
    pub pages: Vec<Page>,
}

/// One page.
#[derive(Debug, Default)]
pub struct Page {
    /// The path relative to `book/src`, such as `ch02-offsets.md`.
    pub path: String,
    /// The name in the table of contents.
    pub name: String,
    /// The number that a chapter's name begins with.
    pub number: Option<u32>,
    /// The number of the chapter that the page belongs to, as its first page or as one below it.
    pub chapter: Option<u32>,
    /// The page's headings, in order.
    pub sections: Vec<Section>,
    /// The page's figures, sessions and common mistakes.
    pub shown: Vec<Shown>,
    /// The amount to read outside the optional sections.
    pub core: Amount,
    /// The amount to read in the optional sections, see `EXTRAS`.
    pub extras: Amount,
    /// The amount to read in each of `sections`, up to the next heading.
    pub section_amounts: Vec<Amount>,
    /// The targets of the page's links, each with the index of its section.
    pub links: Vec<(usize, String)>,
    /// While the page is being parsed: whether the current section is optional.
    pub(crate) in_extras: bool,
}

/// The section with which a chapter's main line ends.
const SUMMARY: &str = "What to remember";

/// The sections that a reader may skip.
const EXTRAS: [&str; 3] = ["Extras", "Check your understanding", "Further reading"];

/// A figure, session or common mistake on a page.
#[derive(Debug, PartialEq, Eq)]
pub struct Shown {
    /// `figure`, `plot`, `table`, `transcript`, `session` or `mistake`.
    pub kind: &'static str,
    /// The name of the recording or session; empty for a mistake.
    pub name: String,
    /// The index of the enclosing section. The page title starts the first section.
    pub section: usize,
}

/// How much there is to read on a page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Amount {
    /// Words outside of code blocks: text, tables, boxes and folded answers.
    pub words: usize,
    /// Non-blank lines of listings and terminal sessions.
    pub lines: usize,
    /// Figures, transcripts, plots and recorded tables.
    pub drawings: usize,
    /// Commands in terminal sessions.
    pub commands: usize,
}

impl AddAssign for Amount {
    fn add_assign(&mut self, other: Amount) {
        self.words += other.words;
        self.lines += other.lines;
        self.drawings += other.drawings;
        self.commands += other.commands;
    }
}

impl Outline {
    /// Reads all chapters from the folder `src`.
    pub fn collect(book: &[Document], src: &Path) -> Outline {
        let pages = book.iter().map(|chapter| {
            let path = chapter.path.clone();
            let folder = src.join(&path).parent().unwrap_or(src).to_path_buf();
            let number = chapter.name.split('.').next().and_then(|number| number.parse().ok());
            let mut page = Page { path, name: chapter.name.clone(), number, ..Page::default() };
            page.chapter = number.or_else(|| pages::chapter_of(&page.path));
            page.read(&chapter.text, &folder);
            if let Some(number) = page.chapter.filter(|_| chapter.text.contains("{{#promises}}")) {
                page.core.words += promises::words(&expand::root(src), number);
            }
            page
        });
        Outline { pages: pages.collect() }
    }

    /// Looks up a page by its path.
    pub fn page(&self, path: &str) -> Option<&Page> {
        self.pages.iter().find(|page| page.path == path)
    }

    /// The pages of a chapter, beginning with its own.
    pub fn pages_of(&self, chapter: u32) -> impl Iterator<Item = &Page> {
        self.pages.iter().filter(move |page| page.chapter == Some(chapter))
    }

    /// The page of a chapter's design task, if that has a page of its own.
    pub fn design_task(&self, chapter: u32) -> Option<&Page> {
        self.page(&pages::design_task(chapter))
    }

    /// The page and section of a link like `ch02-offsets.md#the-backlog`.
    ///
    /// # Errors
    /// If the page or the section does not exist.
    pub fn section(&self, link: &str) -> Result<(&Page, &Section)> {
        let (path, fragment) = link.split_once('#').unwrap_or((link, ""));
        let page = self.page(path).with_context(|| format!("the book has no page `{path}`"))?;
        let section = page.sections.iter().find(|section| section.fragment == fragment);
        section.map(|section| (page, section)).with_context(|| match fragment {
            "" => format!("`{link}` names no section"),
            _ => format!("`{path}` has no section `#{fragment}`"),
        })
    }

    /// Finds the first page that shows this item. Session names are not unique, so `name` can be `PAGE NAME`.
    pub fn shown(&self, kind: &str, name: &str) -> Option<(&Page, &Shown)> {
        let (path, name) = match name.split_once(' ') {
            Some((path, name)) => (Some(path), name),
            None => (None, name),
        };
        let mut pages = self.pages.iter().filter(|page| path.is_none_or(|path| page.path == path));
        pages.find_map(|page| {
            let found = page.shown.iter().find(|shown| shown.kind == kind && shown.name == name);
            found.map(|shown| (page, shown))
        })
    }
}

impl Page {
    /// Whether this is a page below a chapter that is neither its design task nor the rest of its main line.
    pub fn is_hands_on(&self) -> bool {
        let ends_main_line = self.sections.iter().any(|section| section.title == SUMMARY);
        let is_below_chapter = |chapter| self.number.is_none() && self.path != pages::design_task(chapter);
        self.chapter.is_some_and(is_below_chapter) && !ends_main_line
    }

    fn read(&mut self, text: &str, folder: &Path) {
        for part in markdown::parts(text) {
            match part {
                Part::Prose((_, line)) if include::is_tool_line(line) => {}
                // An exercise's minutes already include reading its contract.
                Part::Prose((_, line)) if markdown::content(line).starts_with("{{#contract ") => {}
                Part::Prose((_, line)) => self.read_prose(line, markdown::content(line)),
                Part::Fenced(block) => {
                    let session = block.is_terminal();
                    if session && !block.name.is_empty() {
                        self.show("session", block.name);
                    }
                    for (_, line) in block.body {
                        self.read_code(markdown::content(line), session, folder);
                    }
                }
            }
        }
    }

    fn read_code(&mut self, content: &str, session: bool, folder: &Path) {
        let include = content.strip_circumfix("{{#include", "}}");
        let lines = match include.map(|argument| include::read(folder, argument)) {
            // A failed include is reported when the page is expanded.
            Some(included) => included.map_or(0, |text| text.lines().filter(|line| !line.is_empty()).count()),
            None => usize::from(!(content.is_empty() || session && is_directive(content))),
        };
        let commands = usize::from(session && content.starts_with("$ "));
        self.count(Amount { lines, commands, ..Amount::default() });
    }

    /// Adds to the amounts of the current section and of the page.
    fn count(&mut self, amount: Amount) {
        *if self.in_extras { &mut self.extras } else { &mut self.core } += amount;
        if let Some(section) = self.section_amounts.last_mut() {
            *section += amount;
        }
    }

    fn read_prose(&mut self, line: &str, content: &str) {
        let title = line.trim_start_matches('#');
        if title.len() < line.len() && title.starts_with(' ') {
            let section = Section::of(title);
            if line.starts_with("## ") {
                self.in_extras = EXTRAS.contains(&section.title.as_str());
            }
            self.begin(section);
        }
        if line.starts_with(MARK) {
            self.show("mistake", "");
        }
        if let Some(directive) = content.strip_prefix("{{#") {
            let mut words = directive.trim_end_matches('}').split_whitespace();
            let kind = words.next().unwrap_or_default();
            let drawn = ["figure", "plot", "table", "transcript"].into_iter().find(|known| *known == kind);
            // The steps of a worked example together count as one transcript.
            if let (Some(kind), Some(name)) = (drawn, words.next())
                && !self.shown.iter().any(|shown| shown.kind == kind && shown.name == name)
            {
                self.show(kind, name);
                self.count(Amount { drawings: 1, ..Amount::default() });
            }
        }
        let is_word = |word: &&str| word.contains(char::is_alphanumeric) && !word.starts_with("{#");
        self.count(Amount { words: content.split_whitespace().filter(is_word).count(), ..Amount::default() });
        let section = self.sections.len().saturating_sub(1);
        let targets = content.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
        self.links.extend(targets.map(|target| (section, target.to_string())));
    }

    fn begin(&mut self, section: Section) {
        let Section { title, fragment: base } = section;
        // mdBook appends a number to a repeated ID.
        let taken = |id: &str| self.sections.iter().any(|section| section.fragment == id);
        let mut id = base.clone();
        let mut suffix = 1;
        while taken(&id) {
            id = format!("{base}-{suffix}");
            suffix += 1;
        }
        self.sections.push(Section { title, fragment: id });
        self.section_amounts.push(Amount::default());
    }

    fn show(&mut self, kind: &'static str, name: &str) {
        let section = self.sections.len().saturating_sub(1);
        self.shown.push(Shown { kind, name: name.to_string(), section });
    }
}

/// Whether this is a session directive such as `#wait …`, which the page does not show.
pub fn is_directive(line: &str) -> bool {
    line.strip_prefix('#').is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_lowercase()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "# 3. Of it\n\nTwo words — here.\n\n## The `GET` of it\n\n{{#figure one \"A caption\"}}\n\n> [!WARNING]\n\
        > **Common mistake.** No.\n\n```session pair\n#start ha-server\n# Replication\n$ ha-cli PING\nPONG\n```\n\n## Of it\n\n\
        ```rust\n{{#include a.rs:x}}\n```\n\n## Of it\n\n## New words {#old-words}\n";

    fn contents() -> Outline {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("a.rs"), "// ANCHOR: x\nfn a() {\n\n}\n// ANCHOR_END: x\n")
            .unwrap();
        Outline::collect(&[Document::new("3. Of it", "of-it.md", TEXT)], folder.path())
    }

    #[test]
    fn section_ids_match_those_of_mdbook() {
        let contents = contents();
        let page = contents.page("of-it.md").unwrap();
        let fragments: Vec<&str> = page.sections.iter().map(|section| section.fragment.as_str()).collect();
        assert_eq!(fragments, ["3-of-it", "the-get-of-it", "of-it", "of-it-1", "old-words"]);
        assert_eq!(page.number, Some(3));
        assert_eq!(contents.section("of-it.md#the-get-of-it").unwrap().1.title, "The `GET` of it");
        for (link, what) in
            [("no.md#x", "no page `no.md`"), ("of-it.md", "no section"), ("of-it.md#x", "`#x`")]
        {
            let error = contents.section(link).unwrap_err().to_string();
            assert!(error.contains(what), "{error}");
        }
    }

    #[test]
    fn optional_sections_are_counted_separately() {
        let text = "# A\n\none\n\n## Extras\n\ntwo words\n\n### More\n\nfour\n\n## After\n\nfive\n";
        let page = &Outline::collect(&[Document::new("A", "a.md", text)], Path::new("")).pages[0];
        // The counts include the headings.
        assert_eq!((page.core.words, page.extras.words), (4, 5));
    }

    #[test]
    fn anchors_are_not_counted_as_words() {
        let text = "<!-- ANCHOR: x -->\ntwo words\n<!-- ANCHOR_END: x -->\n";
        let page = &Outline::collect(&[Document::new("A", "a.md", text)], Path::new("")).pages[0];
        assert_eq!(page.core.words, 2);
    }

    #[test]
    fn a_heading_can_have_an_explicit_id() {
        let section =
            |title: &str, fragment: &str| Section { title: title.into(), fragment: fragment.into() };
        assert_eq!(
            Section::of(" From `PFAIL` to FAIL {#old-name}"),
            section("From `PFAIL` to FAIL", "old-name")
        );
        assert_eq!(Section::of("What `{a}` is"), section("What `{a}` is", "what-a-is"));
    }

    #[test]
    fn figures_and_sessions_are_assigned_to_their_sections() {
        let contents = contents();
        for (kind, name) in
            [("figure", "one"), ("session", "pair"), ("session", "of-it.md pair"), ("mistake", "")]
        {
            assert_eq!(contents.shown(kind, name).map(|(_, shown)| shown.section), Some(1), "{kind} {name}");
        }
        for (kind, name) in [("figure", "two"), ("plot", "one"), ("session", "other.md pair")] {
            assert!(contents.shown(kind, name).is_none(), "{kind} {name}");
        }
    }

    #[test]
    fn words_lines_drawings_and_commands_are_counted_separately() {
        let contents = contents();
        let amount = contents.pages[0].core;
        assert_eq!((amount.lines, amount.drawings, amount.commands), (5, 1, 1), "{amount:?}");
        assert_eq!(amount.words, 24, "{amount:?}");
    }
}
