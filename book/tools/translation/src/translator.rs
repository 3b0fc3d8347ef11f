//! Translates text for the preprocessor, and records each lookup.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};

use anyhow::Result;
use book_preprocessor::data::Recording;
use book_preprocessor::figure::{escape, with_code};
use book_preprocessor::language::{Language, is_wide};
use book_preprocessor::workspace::Workspace;

use crate::catalog::Catalog;
use crate::markdown::{self, Kind, Passage};
use crate::messages::{Form, Message};
use crate::recordings;
use crate::scripts::Elsewhere;

/// The glossary page, whose terms are shown in both languages.
const GLOSSARY: &str = "glossary.md";

/// A cell with at least this many Chinese characters gets a class that keeps its column wide enough to read.
const LONG_CELL: usize = 16;

/// The translator for one language.
pub(crate) struct Translator {
    /// The edition that is being built, if any.
    pub(crate) code: Option<String>,
    catalog: Catalog,
    pub(crate) elsewhere: Elsewhere,
    notes: Mutex<Notes>,
}

#[derive(Default)]
struct Notes {
    file: PathBuf,
    line: usize,
    asked: Vec<Message>,
}

impl Translator {
    pub(crate) fn new(workspace: &Workspace, catalog: Catalog) -> Result<Translator> {
        Ok(Translator {
            code: None,
            catalog,
            elsewhere: Elsewhere::read(workspace)?,
            notes: Mutex::default(),
        })
    }

    /// Takes all lookups so far, including duplicates.
    pub(crate) fn asked(&self) -> Vec<Message> {
        std::mem::take(&mut self.notes().asked)
    }

    /// The translation of a message, if there is one.
    pub(crate) fn find(&self, english: &str, form: Form, what: &str) -> Option<&str> {
        let mut notes = self.notes();
        let (files, line) = (vec![notes.file.clone()], notes.line);
        notes.asked.push(Message { english: english.into(), form, what: what.into(), files, line });
        self.catalog.get(english).map(String::as_str)
    }

    fn notes(&self) -> MutexGuard<'_, Notes> {
        self.notes.lock().expect("the lock is not poisoned")
    }

    /// Translates a passage, whose text in the page is `source`.
    fn passage(&self, Passage { english, kind, .. }: &Passage, source: &str, what: &str) -> String {
        let prose = |what| match english.as_ref().map(|english| self.find(english, Form::Markdown, what)) {
            Some(Some(translation)) => markdown::with_tags(translation),
            Some(None) => untranslated(source),
            None => source.into(),
        };
        match kind {
            Kind::Prose => prose(what),
            Kind::Heading { id: Some(id) } => format!("{} {{#{id}}}", prose("A heading.")),
            Kind::Heading { id: None } => prose("A heading."),
            Kind::Cell { is_first } => {
                let is_term = *is_first && self.notes().file == Path::new(GLOSSARY);
                cell(&prose("A cell of a table."), source.split("**").nth(1).filter(|_| is_term))
            }
            Kind::Summary => {
                let found = english
                    .as_ref()
                    .and_then(|english| self.find(english, Form::Plain, "The title of a fold."));
                found.map_or_else(|| untranslated(source), with_code)
            }
            Kind::Drawing => {
                let what = "A drawing. Keep its columns: a Chinese sign takes two. Commands and names from the code stay.";
                let found = english.as_ref().and_then(|english| self.find(english, Form::Drawing, what));
                found.map_or_else(|| source.into(), drawing)
            }
        }
    }
}

impl Language for Translator {
    fn code(&self) -> Option<&str> {
        self.code.as_deref()
    }

    fn at(&self, file: &Path, line: usize) {
        let mut notes = self.notes();
        (notes.file, notes.line) = (file.into(), line);
    }

    fn document(&self, english: &str) -> String {
        // A line number other than 0 means that the text comes from a directive on that line.
        let is_page = self.notes().line == 0;
        let (mut translated, mut done) = (String::new(), 0);
        for passage in markdown::passages(english) {
            let range = passage.range.clone();
            if is_page {
                self.notes().line = english[..range.start].matches('\n').count() + 1;
            }
            translated += &english[done..range.start];
            translated += &self.passage(&passage, &english[range.clone()], "");
            done = range.end;
        }
        translated + &english[done..]
    }

    fn line(&self, english: &str, what: &str) -> String {
        self.passage(&markdown::line(english), english, what)
    }

    fn text(&self, english: &str, what: &str) -> String {
        let found = if english.is_empty() { None } else { self.find(english, Form::Plain, what) };
        found.unwrap_or(english).into()
    }

    fn recording(&self, english: Recording) -> Recording {
        recordings::translated(english, self)
    }
}

/// Wraps English text so that the style sheet marks it as untranslated.
fn untranslated(english: &str) -> String {
    format!("<span class=\"untranslated\" lang=\"en\">{english}</span>")
}

/// Formats a table cell. The English `term` is put in front, unless the translation already has it in bold.
fn cell(text: &str, term: Option<&str>) -> String {
    let mut cell = text.replace("\\|", "|").replace('|', "\\|");
    let is_there =
        |term: &&str| text.contains(&format!("**{term}**")) || text.contains(&format!(">{term}</strong>"));
    if let Some(term) = term.filter(|term| !is_there(term)) {
        cell = format!("<span class=\"term\" lang=\"en\">{term}</span> {cell}");
    }
    let is_long = text.chars().filter(|ch| is_wide(*ch)).count() >= LONG_CELL;
    if is_long { format!("<span class=\"long\">{cell}</span>") } else { cell }
}

/// Renders a drawing as HTML. The style sheet makes each Chinese character exactly two columns wide, which no
/// font does.
fn drawing(text: &str) -> String {
    let chars: Vec<char> = escape(text).chars().collect();
    let runs = chars.chunk_by(|one, other| is_wide(*one) == is_wide(*other)).map(|run| {
        let text: String = run.iter().collect();
        if is_wide(run[0]) { format!("<span class=\"wide\">{text}</span>") } else { text }
    });
    format!("<pre><code class=\"nohighlight\">{}</code></pre>", runs.collect::<String>())
}
