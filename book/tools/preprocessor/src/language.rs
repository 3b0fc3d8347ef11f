//! The language of the pages. Every word for a reader passes through a [`Language`] on its way into a page.
//!
//! Only [`English`] is here. The others are in the crate `translation`, so that nobody waits for its dependencies to read the
//! English book. That crate also finds the texts to translate in this way: it notes what it is asked for.

use std::path::Path;

use crate::data::Recording;

/// Turns English into the language of the pages. `what` tells a translator where a text stands.
pub trait Language: Send + Sync {
    /// The texts that follow belong to this line of this file, which is named from `book/src`.
    fn at(&self, file: &Path, line: usize);

    /// Markdown with any blocks in it. Its headings keep their English ids, and its directives stay.
    fn document(&self, english: &str) -> String;

    /// One line of Markdown.
    fn line(&self, english: &str, what: &str) -> String;

    /// Plain text, in which `code` may stand between backticks.
    fn text(&self, english: &str, what: &str) -> String;

    /// The words of a figure, a plot or a table.
    fn recording(&self, english: Recording) -> Recording;
}

/// The language in which the book is written.
#[derive(Clone, Copy, Debug)]
pub struct English;

impl Language for English {
    fn at(&self, _: &Path, _: usize) {}

    fn document(&self, english: &str) -> String {
        english.into()
    }

    fn line(&self, english: &str, _: &str) -> String {
        english.into()
    }

    fn text(&self, english: &str, _: &str) -> String {
        english.into()
    }

    fn recording(&self, english: Recording) -> Recording {
        english
    }
}

/// `template` with a value in the place of each `{name}`. Braces within a value are no placeholders.
pub fn fill(template: &str, values: &[(&str, &str)]) -> String {
    let mut parts = template.split('{');
    let mut filled = parts.next().unwrap_or_default().to_string();
    for part in parts {
        let known = part.split_once('}').and_then(|(name, rest)| {
            values.iter().find(|(known, _)| *known == name).map(|(_, value)| [*value, rest])
        });
        filled.extend(known.unwrap_or(["{", part]));
    }
    filled
}

/// True for Chinese signs and their punctuation, which are twice as wide as a letter of a monospaced font.
pub fn is_wide(letter: char) -> bool {
    matches!(letter, '\u{2e80}'..='\u{9fff}' | '\u{ff01}'..='\u{ff60}')
}

/// How many letters of a monospaced font are as wide as `text`.
pub fn columns(text: &str) -> usize {
    text.chars().map(|letter| 1 + usize::from(is_wide(letter))).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_not_filled_again() {
        assert_eq!(fill("{b} {a} {c} {", &[("a", "1"), ("b", "{a}")]), "{a} 1 {c} {");
    }
}
