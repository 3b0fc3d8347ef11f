//! Puts the questions into the pages: in each exercise's box, below a table of extras, at the end of each
//! chapter, and on the overview (`{{#understood}}`). The scripts in `book/src/quiz` ask them.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use anyhow::{Context, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};
use lessons::promises::{self, Promise};
use lessons::questions::{self, Question};
use lessons::review::{INTERVALS, MIN_RIGHT_ANSWERS, ROUND};
use regex_lite::Regex;
use serde::Serialize;

use crate::expand::PAGE_NAME;
use crate::figure::escape;
use crate::language::{Language, fill};
use crate::outline::{Outline, Page, Section};
use crate::syllabus;

/// The heading below which a chapter has its mixed questions.
const HEADING: &str = "## Check your understanding";

/// The translator's note for the label of a quiz.
const TITLE: &str = "The title of a quiz.";

/// Matches the first line of an exercise's box in any language: `> **Exercise 5.2 · …`. A translation has
/// HTML tags instead of asterisks.
static EXERCISE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^> (?:\*\*|<)[^·]*?(\d+\.\d+) ?·").expect("a fixed pattern"));

/// Matches a row of a table of extras in any language: `| **5.3 · …`.
static EXTRA: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^\| (?:\*\*|<)[^·|]*?(\d+\.\d+) ?·").expect("a fixed pattern"));

/// The questions of all chapters, in the order of the book.
#[derive(Debug, Default)]
pub(crate) struct Quiz {
    chapters: Vec<Chapter>,
    /// The files that the questions were read from.
    pub(crate) files: Vec<PathBuf>,
}

#[derive(Debug, Serialize)]
struct Chapter {
    number: u32,
    name: String,
    questions: Vec<Entry>,
    #[serde(skip)]
    path: String,
    /// The paths of all the chapter's pages.
    #[serde(skip)]
    pages: Vec<String>,
    #[serde(skip)]
    promises: Vec<Promise>,
}

/// A question, with the extra data that the page needs.
#[derive(Debug, Serialize)]
struct Entry {
    #[serde(flatten)]
    question: Question,
    answer: usize,
    numeric: bool,
    /// The title of the section that explains the answer.
    heading: String,
}

/// The data for a page's scripts.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Bank<'a> {
    intervals: &'a [u64],
    round: usize,
    min_right_answers: u64,
    chapters: &'a [Chapter],
}

impl Quiz {
    /// Adds the questions of a page, if it is a chapter with a lab. `root` is the repository.
    pub(crate) fn read(
        &mut self,
        root: &Path,
        page: &Page,
        contents: &Outline,
        language: &dyn Language,
    ) -> Result<()> {
        let Some(number) = page.number else { return Ok(()) };
        let Some(solution) = lessons::labs::solution(root, number) else { return Ok(()) };
        self.files.extend(["questions.toml", "promises.toml"].map(|name| solution.join(name)));
        // Sort the questions' messages after the rest of the chapter, for translators.
        language.at(Path::new(&page.path), usize::MAX);
        let entry = |mut question: Question| {
            let section = contents.section(&question.section.replacen(".html", ".md", 1));
            let (_, section) = section.with_context(|| format!("question {}", question.id))?;
            question.situation = language.text(&question.situation, "A question of the quiz.");
            let numeric = question.is_numeric();
            for choice in &mut question.choices {
                if !numeric {
                    choice.text = language.text(&choice.text, "A choice for the question above.");
                }
                choice.why = language.text(&choice.why, "Why that choice is right or wrong.");
            }
            Ok(Entry {
                answer: question.answer(),
                numeric,
                heading: language.text(&section.title, syllabus::HEADING),
                question,
            })
        };
        let questions: Vec<_> =
            questions::load(root, number)?.into_iter().map(entry).collect::<Result<_>>()?;
        if !questions.is_empty() {
            let (name, path) = (language.text(&page.name, PAGE_NAME), page.path.clone());
            let promises = promises::load(root, number)?;
            let mut sections = contents.pages_of(number).flat_map(|page| &page.sections);
            ensure!(
                sections.any(|section| Some(&section.fragment) == heading_id(HEADING).as_ref()),
                "this chapter has questions, so it needs the heading `{HEADING}`"
            );
            let pages = contents.pages_of(number).map(|page| page.path.clone()).collect();
            self.chapters.push(Chapter { number, name, questions, path, pages, promises });
        }
        Ok(())
    }

    /// Inserts the quizzes into the text of the page at `path`.
    pub(crate) fn insert(&self, path: &Path, text: &mut String, language: &dyn Language) {
        let has_page = |chapter: &Chapter| chapter.pages.iter().any(|page| Path::new(page) == path);
        let Some(index) = self.chapters.iter().position(has_page) else { return };
        let chapter = &self.chapters[index];
        let mut out = String::new();
        let mut open_box = None;
        let mut extras = Vec::new();
        for line in text.lines().chain([""]) {
            if let Some(id) = chapter.exercise_with_questions(&EXERCISE, line) {
                open_box = Some(id);
            } else if let Some(id) = chapter.exercise_with_questions(&EXTRA, line) {
                extras.push(id);
            } else if line.is_empty() && !extras.is_empty() {
                out += &chapter.extras(&std::mem::take(&mut extras), language);
            } else if let Some(id) = open_box.take_if(|_| line.is_empty()) {
                // The quiz ends the exercise's box, so that the two interrupt the text only once.
                let quiz = chapter.element("Check yourself", &format!("data-exercise=\"{id}\""), language);
                let _ = writeln!(out, ">\n> {}", quiz.trim());
            }
            let _ = writeln!(out, "{line}");
            if heading_id(line) == heading_id(HEADING) {
                out += &chapter.element("Up to ten questions", "data-mixed", language);
            }
        }
        // The questions are most of a page's size, so a page without a quiz does not get them.
        if out.contains("<ha-quiz ") {
            *text = out + &scripts(&self.chapters[..=index]);
        }
    }

    /// The overview as Markdown: a table of the chapters, then each chapter's promises with their questions.
    pub(crate) fn overview(&self, language: &dyn Language) -> String {
        let mut out = language.document("| Chapter | Promises | Exercises |\n|---|---|---|\n");
        for Chapter { number, name, .. } in &self.chapters {
            let count = |what| format!("<ha-understood data-chapter=\"{number}\" {what}></ha-understood>");
            let _ =
                writeln!(out, "| [{name}](#chapter-{number}) | {} | {} |", count("data-promises"), count(""));
        }
        for chapter @ Chapter { number, name, path, .. } in &self.chapters {
            let read = language.line("Read the chapter.", "A link.");
            let _ = writeln!(out, "\n## {name} {{#chapter-{number}}}\n\n[{read}]({path})");
            out += &chapter.element("The whole chapter", "", language);
            for Promise { id, name, .. } in &chapter.promises {
                let line = language.line("Promise: **{name}**. [Take it away.]({link})", "");
                let (name, link) =
                    (language.text(name, crate::promises::NAME), format!("{path}#without-{id}"));
                let _ = writeln!(out, "{}\n", fill(&line, &[("name", &name), ("link", &link)]));
                if chapter.has(|question| question.promises.contains(id)) {
                    out += &chapter.element("Check yourself", &format!("data-promise=\"{id}\""), language);
                }
            }
        }
        out + "\n" + &scripts(&self.chapters)
    }
}

impl Chapter {
    fn has(&self, is_wanted: impl Fn(&Question) -> bool) -> bool {
        self.questions.iter().any(|entry| is_wanted(&entry.question))
    }

    /// The ID of the exercise that `pattern` finds in `line`, if that exercise has questions.
    fn exercise_with_questions<'a>(&self, pattern: &Regex, line: &'a str) -> Option<&'a str> {
        let id = pattern.captures(line)?.get(1)?.as_str();
        self.has(|question| question.exercise == id).then_some(id)
    }

    /// Renders the quizzes below a table of extras, one for each of these exercises.
    fn extras(&self, ids: &[&str], language: &dyn Language) -> String {
        let label = language.text("Check yourself: {exercise}", TITLE);
        let quiz =
            |id: &&str| self.tag(&fill(&label, &[("exercise", id)]), &format!("data-exercise=\"{id}\""));
        format!("\n<div class=\"quiz-row\">{}</div>\n", ids.iter().map(quiz).collect::<String>())
    }

    /// Renders a quiz as a block of its own, and translates its label.
    fn element(&self, label: &str, filter: &str, language: &dyn Language) -> String {
        format!("\n<div>{}</div>\n\n", self.tag(&language.text(label, TITLE), filter))
    }

    /// Renders `<ha-quiz>`. The attribute `filter` selects its questions.
    fn tag(&self, label: &str, filter: &str) -> String {
        let (number, label) = (self.number, escape(label));
        format!("<ha-quiz data-label=\"{label}\" data-chapter=\"{number}\" {filter}></ha-quiz>")
    }
}

/// The ID of a second-level heading, which is the same in every language.
fn heading_id(line: &str) -> Option<String> {
    line.strip_prefix("## ").map(|title| Section::of(title).fragment)
}

/// The questions of these chapters, and the scripts that ask them.
///
/// The questions are embedded in the page, because a preprocessor cannot add a file, and a page that is
/// opened from disk cannot fetch one. Base64 hides the answers from a casual look at the source, and keeps
/// any text from closing the element.
fn scripts(chapters: &[Chapter]) -> String {
    let bank = Bank { intervals: &INTERVALS, round: ROUND, min_right_answers: MIN_RIGHT_ANSWERS, chapters };
    let bank = BASE64_STANDARD.encode(serde_json::to_vec(&bank).expect("it has only texts and numbers"));
    let scripts = ["review", "storage", "elements"]
        .map(|name| format!("<script defer src=\"quiz/{name}.js\"></script>\n"));
    format!(
        "<div>\n<link rel=\"stylesheet\" href=\"quiz/quiz.css\">\n\
         <script class=\"quiz-bank\" type=\"text/plain\">{bank}</script>\n{}</div>\n",
        scripts.concat()
    )
}
