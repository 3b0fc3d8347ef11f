//! Checks `book.toml`. mdBook drops a whole section that has one unknown key, and skips a preprocessor that
//! does not compile.

use std::collections::BTreeMap;
use std::str::FromStr;

use anyhow::{Result, anyhow};
use mdbook_driver::book::Book;
use mdbook_driver::builtin_preprocessors::CmdPreprocessor;
use mdbook_driver::config::{Config, HtmlConfig};
use mdbook_preprocessor::{Preprocessor, PreprocessorContext};

use super::{load, read};
use book_preprocessor::expand;
use book_preprocessor::language::English;
use book_preprocessor::problem::{Problem, line_of};
use book_preprocessor::workspace::Workspace;

pub(super) fn check(workspace: &Workspace) -> Vec<Problem> {
    let file = workspace.book.join("book.toml");
    let text = read(&file);
    let config = match Config::from_str(&text) {
        Ok(config) => config,
        Err(error) => {
            let message = format!("{error:#}");
            return vec![Problem::new(&file, line_of_error(&text, &message), message)];
        }
    };
    // mdBook parses this section into the same type, but only logs a failure.
    if let Err(error) = config.get::<HtmlConfig>("output.html") {
        let message = error.root_cause().to_string();
        let line = line_of_error(&text, &message);
        return vec![Problem::new(&file, line, format!("[output.html]: {message}"))];
    }
    let mut problems = Vec::new();
    let mut problem = |needle: &str, what| problems.push(Problem::new(&file, line_of(&text, needle), what));
    for name in config.outputs::<toml::Table>().unwrap_or_default().into_keys().filter(|name| name != "html")
    {
        problem(&format!("[output.{name}"), format!("[output.{name}]: `cargo book` only makes HTML"));
    }
    let ours = config.get::<toml::Table>(&format!("preprocessor.{}", book_preprocessor::NAME)).ok().flatten();
    match ours {
        None => {
            problem("", format!("plain mdBook needs a section [preprocessor.{}]", book_preprocessor::NAME));
        }
        Some(table) => {
            let before = table.get("before").and_then(|before| before.as_array());
            if !before.is_some_and(|before| before.iter().any(|name| name.as_str() == Some("links"))) {
                let what = format!("[preprocessor.{}] needs `before = [\"links\"]`", book_preprocessor::NAME);
                problem(&format!("[preprocessor.{}]", book_preprocessor::NAME), what);
            }
        }
    }
    problems
}

/// Finds the line of an error, from the position or the key in its message.
pub(super) fn line_of_error(text: &str, message: &str) -> usize {
    let after = |start: &str| message.split_once(start).map(|(_, rest)| rest);
    let by_position = after("at line ").and_then(|rest| rest.split([',', ' ']).next()?.parse().ok());
    let by_key = || {
        let key = after("unknown field `")?.split('`').next()?;
        text.lines().position(|line| line.trim_start().starts_with(key)).map(|index| index + 1)
    };
    by_position.or_else(by_key).unwrap_or(0)
}

/// Runs the commands of `[preprocessor.*]` as plain mdBook does, and checks our preprocessor's output.
pub(super) fn check_preprocessors(workspace: &Workspace) -> Vec<Problem> {
    let file = workspace.book.join("book.toml");
    let Some(loaded) = load(workspace) else { return Vec::new() };
    let tables: BTreeMap<String, toml::Table> = loaded.config.preprocessors().unwrap_or_default();
    let mut problems = Vec::new();
    for (name, table) in tables {
        let Some(command) = table.get("command").and_then(|command| command.as_str()) else { continue };
        let line = line_of(&read(&file), command);
        let external = CmdPreprocessor::new(name.clone(), command.into(), loaded.root.clone(), false);
        let problem = match external.supports_renderer("html") {
            Ok(true) if name == book_preprocessor::NAME => compare(&loaded, &external).err(),
            Ok(true) => None,
            // mdBook treats any failure as "does not support this renderer", and skips the preprocessor.
            Ok(false) => {
                Some(anyhow!("mdBook would skip the preprocessor `{name}`: its command fails: {command}"))
            }
            Err(error) => Some(error.context(format!("the preprocessor `{name}` cannot be run"))),
        };
        problems.extend(problem.map(|error| Problem::new(&file, line, error)));
    }
    problems
}

/// Checks that the external preprocessor produces the same book as the one inside `cargo book`.
fn compare(loaded: &mdbook_driver::MDBook, external: &CmdPreprocessor) -> Result<()> {
    let mut inside: Book = loaded.book.clone();
    if !expand::book(&mut inside, &loaded.source_dir(), &English).problems.is_empty() {
        // The chapters have errors, so the external preprocessor would fail too.
        return Ok(());
    }
    let context = PreprocessorContext::new(loaded.root.clone(), loaded.config.clone(), "html".into());
    match external.run(&context, loaded.book.clone()) {
        Ok(outside) if outside == inside => Ok(()),
        Ok(_) => {
            Err(anyhow!("plain mdBook gets other pages than `cargo book`: the command runs another program"))
        }
        Err(error) => Err(error.context("the preprocessor fails on this book")),
    }
}
