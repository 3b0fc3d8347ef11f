//! All that there is to translate, in the order in which a reader meets it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use chapters::contents::Contents;
use chapters::expand;
use chapters::workspace::Workspace;

use crate::catalog::Catalog;
use crate::translator::Translator;
use crate::{forks, scripts, site};

/// How a message is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// One line of Markdown.
    Markdown,
    /// One line of text, with `code` in backticks.
    Plain,
    /// Lines whose letters stand in columns.
    Drawing,
}

/// A text to translate.
#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) english: String,
    pub(crate) form: Form,
    /// Where it stands, in words for the translator.
    pub(crate) what: String,
    /// The files that show it, from `book/src`.
    pub(crate) files: Vec<PathBuf>,
    /// Its line in the first of them.
    pub(crate) line: usize,
}

/// The messages of the book.
pub(crate) fn all(workspace: &Workspace) -> Result<Vec<Message>> {
    // Without translations the pages keep their lines, by which the messages are sorted.
    let translator = Translator::new(workspace, Catalog::default())?;
    let mut loaded = press::pages::load(workspace, None)?;
    let contents = Contents::collect(&loaded.book, &workspace.src());
    site::describe(&mut loaded.config.book, &translator);
    if let Some(problem) = expand::book(&mut loaded.book, &workspace.src(), &translator).problems.pop() {
        bail!("{}", problem.relative_to(&workspace.root));
    }
    forks::translated(workspace, &contents, &translator)?;
    scripts::words(workspace, &translator)?;

    let mut asked = translator.asked();
    asked.sort_by_cached_key(|Message { files, line, .. }| {
        let page = contents.pages.iter().position(|page| files[0] == Path::new(&page.path));
        (page.unwrap_or(usize::MAX), *line)
    });
    Ok(merged(asked))
}

/// One message for each English text, at its first place.
fn merged(asked: Vec<Message>) -> Vec<Message> {
    let mut messages: Vec<Message> = Vec::new();
    let mut places = BTreeMap::new();
    for again in asked {
        let place = *places.entry(again.english.clone()).or_insert(messages.len());
        let Some(first) = messages.get_mut(place) else {
            messages.push(again);
            continue;
        };
        // What is shown as plain text anywhere must not get any markup.
        if again.form == Form::Plain {
            first.form = Form::Plain;
        }
        if !first.what.contains(&again.what) {
            first.what = format!("{} {}", first.what, again.what).trim().into();
        }
        if !first.files.contains(&again.files[0]) {
            first.files.extend(again.files);
        }
    }
    messages
}
