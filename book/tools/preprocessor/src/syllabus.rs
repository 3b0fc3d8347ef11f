//! `{{#syllabus}}`: each subject of the syllabus, with a short answer and the sections that teach it.
//!
//! The rows are in `book/src/syllabus.toml`, and [`Row`] describes their fields. A row also names the
//! exercises, runs and tests behind its answer, which are verified but not shown. `read`, `do` and `shown`
//! are lists of references:
//!
//! | reference | target |
//! |---|---|
//! | `ch02-offsets.md#the-backlog` | a section |
//! | `2.1`, `lab 2` | an exercise; a whole lab |
//! | `figure NAME`, `plot NAME`, `table NAME`, `transcript NAME` | a recording that some page shows |
//! | `session PAGE NAME` | a terminal session |
//! | `mistake PAGE#SECTION` | the box with a common mistake in that section |
//! | `test FILE::NAME`, `test FILE` | a test function, or all those of a file |
//!
//! A reference that cannot be resolved is an error of the page. `cargo book check` verifies that the tests
//! exist, and that each subject is taught in the course.

use std::fmt::Write;
use std::path::Path;

use anyhow::{Context, Result, anyhow, ensure};
use serde::Deserialize;

use crate::catalog::Catalog;
use crate::expand::PAGE_NAME;
use crate::figure::escape;
use crate::language::{Language, fill};
use crate::outline::{Outline, Page, Section};

/// The file in `book/src` that has the rows.
pub const FILE: &str = "syllabus.toml";

/// The translator's note for a heading.
pub(crate) const HEADING: &str = "A heading.";

/// The contents of `syllabus.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Syllabus {
    /// The parts, in order.
    #[serde(rename = "part")]
    pub parts: Vec<Part>,
}

/// Rows under one heading.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Part {
    /// The heading.
    pub title: String,
    /// The rows below the heading.
    #[serde(rename = "row")]
    pub rows: Vec<Row>,
}

/// One subject.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Row {
    /// The name by which readers know the subject, as Markdown.
    pub subject: String,
    /// The answer in one sentence, as Markdown.
    pub answer: String,
    /// A false claim that common notes make about the subject.
    pub wrong: Option<String>,
    /// A claim of common notes that was written for an older Redis.
    pub outdated: Option<String>,
    /// The sections that explain the subject, the best first.
    pub read: Vec<String>,
    /// The exercises that practise the subject.
    #[serde(rename = "do")]
    pub tasks: Vec<String>,
    /// The runs and tests that demonstrate the subject.
    pub shown: Vec<String>,
}

/// The data that resolves references.
pub struct Known<'a> {
    /// The pages.
    pub contents: &'a Outline,
    /// The exercises.
    pub catalog: &'a Catalog,
    /// The language of the page.
    pub language: &'a dyn Language,
}

impl Syllabus {
    /// Renders one table for each part.
    ///
    /// # Errors
    /// Lists every reference that cannot be resolved.
    pub fn to_markdown(&self, known: &Known<'_>) -> Result<String> {
        let mut out = String::new();
        let mut errors = Vec::new();
        let language = known.language;
        let heads = ["Subject", "Answer"].map(|head| language.text(head, "The head of a column."));
        for Part { title, rows } in &self.parts {
            let title = language.document(&format!("## {title}"));
            let heads = heads.join(" | ");
            let _ = write!(out, "{title}\n\n<div class=\"syllabus\">\n\n| {heads} |\n|---|---|\n");
            for row in rows {
                let unresolved = row.references().filter_map(|reference| known.show(reference).err());
                errors.extend(unresolved.map(|error| format!("{error:#}")));
                let _ = writeln!(out, "{}", row.to_markdown(known));
            }
            out.push_str("\n</div>\n\n");
        }
        if errors.is_empty() { Ok(out.trim_end().to_string()) } else { Err(anyhow!(errors.join("; "))) }
    }

    /// The problems that rendering does not find, each with its row: empty fields, missing tests, and
    /// subjects that link to none of the pages in `course`.
    pub fn problems<'a>(
        &'a self,
        root: &'a Path,
        course: &'a [String],
    ) -> impl Iterator<Item = (&'a Row, String)> {
        let rows = self.parts.iter().flat_map(|part| &part.rows);
        rows.flat_map(move |row| row.problems(root, course).into_iter().map(move |what| (row, what)))
    }
}

impl Row {
    /// All references, including those that the page does not show.
    fn references(&self) -> impl Iterator<Item = &String> {
        self.read.iter().chain(&self.tasks).chain(&self.shown)
    }

    /// Renders a row of the table. It omits links that cannot be resolved, which the caller reports.
    fn to_markdown(&self, known: &Known<'_>) -> String {
        let language = known.language;
        let subject = language.line(&self.subject, "A subject of the syllabus.");
        let mut lines = vec![language.line(&self.answer, "The short answer on a subject of the syllabus.")];

        for (label, claim) in [("Wrong:", &self.wrong), ("Out of date:", &self.outdated)] {
            let Some(claim) = claim else { continue };
            let label = language.text(label, "Stands before a claim that common notes on Redis make.");
            let claim = language.line(claim, "A wrong or outdated claim that common notes on Redis make.");
            lines.push(format!("**{label}** “{claim}”"));
        }

        let links = self.read.iter().filter_map(|reference| known.show(reference).ok());
        lines.extend(links.map(|link| format!("→ {link}")));

        let cells = [subject, lines.join("<br>")].map(|cell| cell.replace('|', "\\|"));
        format!("| {} |", cells.join(" | "))
    }

    fn problems(&self, root: &Path, course: &[String]) -> Vec<String> {
        let subject = &self.subject;
        let mut problems = Vec::new();

        for (field, is_empty) in [
            ("subject", subject.trim().is_empty()),
            ("answer", self.answer.trim().is_empty()),
            ("read", self.read.is_empty()),
            ("do", self.tasks.is_empty()),
            ("shown", self.shown.is_empty()),
        ] {
            if is_empty {
                problems.push(format!("the row \"{subject}\" has nothing under `{field}`"));
            }
        }

        // A reader who follows the course never opens the pages that are only for looking things up.
        let mut pages = self.read.iter().filter_map(|link| link.split_once('#')).map(|(page, _)| page);
        let is_taught = pages.any(|page| course.iter().any(|path| path == page));
        if !is_taught && !self.read.is_empty() {
            problems.push(format!(
                "the row \"{subject}\" links to no page of the course: \
                 teach it in a chapter or on a hands-on page, and add that section under `read`"
            ));
        }

        let tests = self.references().filter_map(|reference| reference.strip_prefix("test "));
        problems.extend(tests.filter_map(|test| missing_test(root, test)));
        problems
    }
}

/// Returns a message if the test does not exist.
pub fn missing_test(root: &Path, test: &str) -> Option<String> {
    let (file, function) = test.split_once("::").map_or((test, None), |(file, name)| (file, Some(name)));
    let Ok(text) = std::fs::read_to_string(root.join(file)) else {
        return Some(format!("there is no file `{file}`"));
    };
    let function = function?;
    let head = format!("fn {function}(");
    // A macro can generate tests from a list of bare names.
    let listed = || {
        text.lines().any(|line| {
            line.contains("!") && line.split([' ', '{', '}']).any(|reference| reference == function)
        })
    };
    (!text.contains(&head) && !listed()).then(|| format!("`{file}` has no test `{function}`"))
}

impl Known<'_> {
    /// Renders one reference as Markdown.
    ///
    /// # Errors
    /// If the reference cannot be resolved.
    pub fn show(&self, reference: &str) -> Result<String> {
        if let Some((kind, rest)) = reference.split_once(' ') {
            return match kind {
                "test" => Ok(test(rest)),
                "lab" => self.lab(rest),
                "mistake" => self.mistake(rest),
                "figure" | "plot" | "table" | "transcript" | "session" => self.drawing(kind, rest),
                _ => Err(anyhow!(
                    "`{reference}` begins with an unknown word: use test, lab, mistake, figure, plot, table, transcript or session"
                )),
            };
        }
        if let Some(exercise) = self.catalog.get(reference) {
            let title = self.language.text(&exercise.title, "The title of an exercise, as in its box.");
            return Ok(format!("[{} {title}]({})", exercise.id, exercise.link()));
        }
        ensure!(reference.contains('#'), "there is no exercise `{reference}`");
        let (page, section) = self.contents.section(reference)?;
        Ok(format!("[{}]({reference})", self.place(page, section)))
    }

    /// Formats a location, such as `2 · The backlog`.
    fn place(&self, page: &Page, section: &Section) -> String {
        format!("{} · {}", self.label(page), plain(&self.language.line(&section.title, HEADING)))
    }

    /// A chapter's number, or another page's name.
    pub(crate) fn label(&self, page: &Page) -> String {
        page.number.map_or_else(|| self.language.text(&page.name, PAGE_NAME), |number| number.to_string())
    }

    /// A link whose text is a translated template.
    fn link(&self, english: &str, values: &[(&str, &str)], target: &str) -> String {
        let what = "A link in an index. A place is a chapter's number and a heading.";
        format!("[{}]({target})", fill(&self.language.text(english, what), values))
    }

    fn lab(&self, number: &str) -> Result<String> {
        let count = number.parse().map_or(0, |lab| self.catalog.of_lab(lab).count());
        let page =
            self.contents.pages.iter().find(|page| page.number.is_some_and(|n| n.to_string() == number));
        match (count, page) {
            (0, _) | (_, None) => Err(anyhow!("there is no lab {number}")),
            (count, Some(page)) => {
                let values = [("number", number), ("count", &count.to_string())];
                Ok(self.link("lab {number}, all {count} exercises", &values, &page.path))
            }
        }
    }

    fn mistake(&self, link: &str) -> Result<String> {
        let (page, section) = self.contents.section(link)?;
        let at = page.sections.iter().position(|known| known == section);
        let here = page.shown.iter().any(|shown| shown.kind == "mistake" && Some(shown.section) == at);
        ensure!(here, "`{link}` has no \"Common mistake\" box");
        Ok(self.link("common mistake in {place}", &[("place", &self.place(page, section))], link))
    }

    fn drawing(&self, kind: &str, name: &str) -> Result<String> {
        let (page, shown) =
            self.contents.shown(kind, name).with_context(|| format!("no page shows the {kind} `{name}`"))?;
        let section = &page.sections[shown.section];
        let fragment = match kind {
            "figure" | "plot" => format!("figure-{name}"),
            "table" => format!("table-{}", name.replace('/', "-")),
            // Sessions and transcripts have no ID of their own.
            _ => section.fragment.clone(),
        };
        let (english, name) = match kind {
            "session" => ("terminal session in {place}".into(), String::new()),
            _ => (
                format!("{kind} \"{{name}}\" in {{place}}"),
                self.language.text(&words(name), "The short name of a figure or table, in an index."),
            ),
        };
        let values = [("name", &*name), ("place", &self.place(page, section))];
        Ok(self.link(&english, &values, &format!("{}#{fragment}", page.path)))
    }
}

/// Renders the name of a test, with line-break opportunities after its separators.
fn test(name: &str) -> String {
    let name = escape(name).replace('/', "/<wbr>").replace("::", "::<wbr>").replace('_', "_<wbr>");
    format!("<code>{name}</code>")
}

/// Turns the name of a recording into words: `ch00-one-by-one` becomes `one by one`.
fn words(name: &str) -> String {
    let name = name.rsplit('/').next().unwrap_or(name);
    let name = match name.split_once('-') {
        Some((chapter, rest)) if chapter.starts_with("ch") || chapter == "foundations" => rest,
        _ => name,
    };
    name.replace('-', " ")
}

/// Removes the chapter number from a page title.
fn plain(title: &str) -> &str {
    match title.split_once(". ") {
        Some((number, rest)) if number.bytes().all(|byte| byte.is_ascii_digit()) => rest,
        _ => title,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Document;
    use crate::catalog::Exercise;
    use crate::language::English;

    const TEXT: &str = "# 2. Offsets\n\n## The backlog\n\n> **Common mistake.** No.\n\n{{#figure ch02-cut-short \"x\"}}\n\n```session pair\n```\n";

    fn known(show: impl FnOnce(&Known<'_>)) {
        let contents = Outline::collect(&[Document::new("2. Offsets", "two.md", TEXT)], Path::new("."));
        let exercise = Exercise {
            id: "2.1".into(),
            title: "Keep".into(),
            chapter: "two.html#the-backlog".into(),
            ..Exercise::default()
        };
        let catalog = Catalog { exercises: vec![exercise], ..Catalog::default() };
        show(&Known { contents: &contents, catalog: &catalog, language: &English });
    }

    #[test]
    fn references_become_links() {
        known(|known| {
            for (reference, shown) in [
                ("two.md#the-backlog", "[2 · The backlog](two.md#the-backlog)"),
                ("two.md#2-offsets", "[2 · Offsets](two.md#2-offsets)"),
                ("2.1", "[2.1 Keep](two.md#the-backlog)"),
                ("lab 2", "[lab 2, all 1 exercises](two.md)"),
                (
                    "figure ch02-cut-short",
                    "[figure \"cut short\" in 2 · The backlog](two.md#figure-ch02-cut-short)",
                ),
                ("session two.md pair", "[terminal session in 2 · The backlog](two.md#the-backlog)"),
                ("mistake two.md#the-backlog", "[common mistake in 2 · The backlog](two.md#the-backlog)"),
                ("test x/a.rs::b_c", "<code>x/<wbr>a.rs::<wbr>b_<wbr>c</code>"),
            ] {
                assert_eq!(known.show(reference).unwrap(), shown);
            }
            for (reference, what) in [
                ("two.md#none", "no section"),
                ("2.9", "no exercise"),
                ("lab 3", "no lab 3"),
                ("plot ch02-cut-short", "no page shows"),
                ("session two.md none", "no page shows"),
                ("mistake two.md#2-offsets", "no \"Common mistake\" box"),
                ("song x", "unknown word"),
            ] {
                let error = known.show(reference).unwrap_err().to_string();
                assert!(error.contains(what), "{error}");
            }
        });
    }

    /// A syllabus with one valid row, in which `fields` are replaced or added.
    fn syllabus(fields: &str) -> Syllabus {
        let mut row = toml::toml! {
            subject = "a | b"
            answer = "It is so."
            read = ["two.md#the-backlog"]
            do = ["2.1"]
            shown = ["test a.rs"]
        };
        row.extend(fields.parse::<toml::Table>().unwrap());
        Syllabus { parts: vec![Part { title: "One".into(), rows: vec![row.try_into().unwrap()] }] }
    }

    fn problems(fields: &str) -> Vec<String> {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("a.rs"), "fn one() {}\nscripts! { two three }\n").unwrap();
        syllabus(fields).problems(root.path(), &["two.md".into()]).map(|(_, what)| what).collect()
    }

    #[test]
    fn empty_fields_and_missing_tests_are_reported() {
        assert_eq!(problems("shown = ['test a.rs::one', 'test a.rs::two', 'test a.rs']"), [""; 0]);
        assert_eq!(
            problems("answer = ' '\ndo = []\nshown = ['test a.rs::four', 'test b.rs']"),
            [
                "the row \"a | b\" has nothing under `answer`",
                "the row \"a | b\" has nothing under `do`",
                "`a.rs` has no test `four`",
                "there is no file `b.rs`"
            ]
        );
    }

    #[test]
    fn a_subject_needs_a_link_into_the_course() {
        assert_eq!(problems("read = ['details.md#x', 'two.md#the-backlog']"), [""; 0]);
        let found = problems("read = ['details.md#x']");
        assert!(matches!(&found[..], [what] if what.contains("no page of the course")), "{found:?}");
    }

    #[test]
    fn a_row_shows_its_answer_and_sections_but_no_tests() {
        known(|known| {
            let text = syllabus("wrong = 'No.'\noutdated = 'Once.'").to_markdown(known).unwrap();
            assert_eq!(
                text,
                "## One\n\n<div class=\"syllabus\">\n\n| Subject | Answer |\n|---|---|\n\
                 | a \\| b | It is so.<br>**Wrong:** “No.”<br>**Out of date:** “Once.”<br>\
                 → [2 · The backlog](two.md#the-backlog) |\n\n</div>"
            );
        });
    }

    #[test]
    fn references_that_the_page_omits_are_still_resolved() {
        known(|known| {
            let broken = syllabus("do = ['2.9']\nshown = ['plot none']");
            let error = broken.to_markdown(known).unwrap_err().to_string();
            assert_eq!(error, "there is no exercise `2.9`; no page shows the plot `none`");
        });
    }
}
