//! Collects all messages, in reading order.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use book_preprocessor::expand;
use book_preprocessor::outline::Outline;
use book_preprocessor::workspace::Workspace;

use crate::catalog::Catalog;
use crate::translator::Translator;
use crate::{experiments, scripts, site};

/// The format of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// One line of Markdown.
    Markdown,
    /// One line of text, with `code` in backticks.
    Plain,
    /// A text drawing, whose columns must stay aligned.
    Drawing,
}

/// A text to translate.
#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) english: String,
    pub(crate) form: Form,
    /// A note for the translator about where the text appears.
    pub(crate) what: String,
    /// The files that show the text, relative to `book/src`.
    pub(crate) files: Vec<PathBuf>,
    /// The text's line in the first file.
    pub(crate) line: usize,
}

/// The messages of the book.
pub(crate) fn all(workspace: &Workspace) -> Result<Vec<Message>> {
    // Translate with an empty catalogue, which preserves the line numbers by which messages are sorted.
    let translator = Translator::new(workspace, Catalog::default())?;
    let mut loaded = book::pages::load(workspace, None)?;
    let contents = Outline::collect(&book_preprocessor::Document::all(&loaded.book), &workspace.src());
    site::describe(&mut loaded.config.book, &translator);
    if let Some(problem) = expand::book(&mut loaded.book, &workspace.src(), &translator).problems.pop() {
        bail!("{}", problem.relative_to(&workspace.root));
    }
    experiments::translated(workspace, &contents, &translator)?;
    scripts::words(workspace, &translator)?;

    let mut asked = translator.asked();
    asked.sort_by_cached_key(|Message { files, line, .. }| {
        let page = contents.pages.iter().position(|page| files[0] == Path::new(&page.path));
        (page.unwrap_or(usize::MAX), *line)
    });
    Ok(merged(asked))
}

/// Merges duplicates into the first occurrence of each English text.
fn merged(asked: Vec<Message>) -> Vec<Message> {
    let mut messages: Vec<Message> = Vec::new();
    let mut indexes = BTreeMap::new();
    for duplicate in asked {
        let index = *indexes.entry(duplicate.english.clone()).or_insert(messages.len());
        let Some(first) = messages.get_mut(index) else {
            messages.push(duplicate);
            continue;
        };
        // A message that is shown as plain text anywhere must not contain markup.
        if duplicate.form == Form::Plain {
            first.form = Form::Plain;
        }
        if !first.what.contains(&duplicate.what) {
            first.what = format!("{} {}", first.what, duplicate.what).trim().into();
        }
        if !first.files.contains(&duplicate.files[0]) {
            first.files.extend(duplicate.files);
        }
    }
    messages
}
