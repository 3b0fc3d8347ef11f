//! mdBook's protocol for preprocessors, which exchanges the book as JSON.

use std::path::Path;

use anyhow::{Context, Result, bail};
use serde_json::Value;

use crate::expand;
use crate::language::English;

/// The preprocessor's name in `book.toml`. It includes the required mdBook version, because an older mdBook
/// prints nothing but this name when it fails.
pub const NAME: &str = "workbook-for-mdbook-0-5";

/// A page of the book.
pub struct Document {
    /// The title in `SUMMARY.md`.
    pub name: String,
    /// The file below `src`, with forward slashes.
    pub path: String,
    /// The Markdown text.
    pub text: String,
}

impl Document {
    /// Creates a page.
    pub fn new(name: &str, path: &str, text: &str) -> Document {
        Document { name: name.into(), path: path.replace('\\', "/"), text: text.into() }
    }

    /// The pages of mdBook's `Book`, or of its JSON, in reading order.
    pub fn all(book: &impl serde::Serialize) -> Vec<Document> {
        let mut json = serde_json::to_value(book).expect("mdBook sends its book as JSON");
        let mut pages = Vec::new();
        for_each_chapter(&mut json["items"], &mut |chapter| {
            let [name, path, text] =
                ["name", "source_path", "content"].map(|key| chapter[key].as_str().unwrap_or_default());
            pages.push(Document::new(name, path, text));
        });
        pages
    }
}

/// Visits the chapters in a list of mdBook's items, in reading order. Drafts have no file, and are skipped.
pub(crate) fn for_each_chapter(items: &mut Value, visit: &mut dyn FnMut(&mut Value)) {
    for chapter in items.as_array_mut().into_iter().flatten().filter_map(|item| item.get_mut("Chapter")) {
        if chapter["source_path"].is_string() {
            visit(chapter);
        }
        for_each_chapter(&mut chapter["sub_items"], visit);
    }
}

/// Runs as an external preprocessor: reads the book as JSON from `input`, and writes the expanded book to
/// `output`.
pub fn preprocess(input: impl std::io::Read, output: impl std::io::Write) -> Result<()> {
    let no_book = "mdBook sent something that is not a book";
    let (context, mut book): (Value, Value) = serde_json::from_reader(input).context(no_book)?;
    // mdBook used another JSON format before version 0.5.
    let version = context["mdbook_version"].as_str().unwrap_or_default();
    let minor = version.strip_prefix("0.").and_then(|rest| rest.split('.').next()?.parse().ok());
    if minor.is_some_and(|minor: u32| minor < 5) {
        bail!(
            "this book needs mdBook 0.5, and yours is {version}. `cargo install mdbook` brings the new one; \
             `cargo book serve` needs none"
        );
    }
    let root = context["root"].as_str().filter(|_| book["items"].is_array()).context(no_book)?;
    let src = Path::new(root).join(context["config"]["book"]["src"].as_str().unwrap_or("src"));
    expand::book(&mut book, &src, &English).check()?;
    serde_json::to_writer(output, &book).context("cannot send the book back to mdBook")
}
