//! Connects [`expand`] to mdBook's preprocessor interface.

use std::sync::{Arc, Mutex};

use anyhow::{Context, Result, bail};
use mdbook_preprocessor::book::Book;
use mdbook_preprocessor::{Preprocessor, PreprocessorContext};

use crate::expand::{self, Expanded};
use crate::language::{English, Language};
use crate::problem::Problem;

/// The preprocessor's name in `book.toml`. It includes the required mdBook version, because an older mdBook
/// prints nothing but this name when it fails.
pub const NAME: &str = "workbook-for-mdbook-0-5";

/// The preprocessor, see [`expand`].
#[derive(Clone)]
pub struct Workbook {
    language: Arc<dyn Language>,
    expanded: Arc<Mutex<Expanded>>,
}

impl Default for Workbook {
    fn default() -> Workbook {
        Workbook::new(Arc::new(English))
    }
}

impl Workbook {
    /// The preprocessor for pages in this language.
    pub fn new(language: Arc<dyn Language>) -> Workbook {
        Workbook { language, expanded: Arc::default() }
    }

    /// Takes the result of the last run.
    pub fn take(&self) -> Expanded {
        std::mem::take(&mut *self.expanded.lock().expect("the lock is not poisoned"))
    }
}

impl Preprocessor for Workbook {
    fn name(&self) -> &str {
        NAME
    }

    fn run(&self, context: &PreprocessorContext, mut book: Book) -> Result<Book> {
        let expanded = expand::book(&mut book, &context.root.join(&context.config.book.src), &*self.language);
        let problems = expanded.problems.clone();
        *self.expanded.lock().expect("the lock is not poisoned") = expanded;
        if !problems.is_empty() {
            let lines: Vec<String> = problems.iter().map(Problem::to_string).collect();
            bail!("{}", lines.join("\n"));
        }
        Ok(book)
    }
}

/// Runs as an external preprocessor: reads the book as JSON from `input`, and writes the expanded book to
/// `output`.
pub fn preprocess(input: impl std::io::Read, output: impl std::io::Write) -> Result<()> {
    let no_book = "mdBook sent something that is not a book";
    let sent: (serde_json::Value, serde_json::Value) = serde_json::from_reader(input).context(no_book)?;
    // mdBook used another JSON format before version 0.5.
    let version = sent.0["mdbook_version"].as_str().unwrap_or_default();
    let minor = version.strip_prefix("0.").and_then(|rest| rest.split('.').next()?.parse().ok());
    if minor.is_some_and(|minor: u32| minor < 5) {
        bail!(
            "this book needs mdBook 0.5, and yours is {version}. `cargo install mdbook` brings the new one; \
             `cargo book serve` needs none"
        );
    }
    let context = serde_json::from_value::<PreprocessorContext>(sent.0).context(no_book)?;
    let book = serde_json::from_value::<Book>(sent.1).context(no_book)?;
    let book = Workbook::default().run(&context, book)?;
    serde_json::to_writer(output, &book).context("cannot send the book back to mdBook")
}
