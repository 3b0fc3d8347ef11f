//! The language of the pages. All text for the reader passes through a [`Language`].
//!
//! Only [`English`] is defined here. Other languages are in the crate `translation`, so that the English book
//! builds without its dependencies. That crate also finds the texts to translate by recording the calls to
//! this trait.

use std::path::Path;

use crate::data::Recording;

/// Translates English into the language of the pages. `what` is a note for the translator about where a text
/// appears.
pub trait Language: Send + Sync {
    /// The code of a translated edition, such as `zh-CN`.
    fn code(&self) -> Option<&str> {
        None
    }

    /// Sets the source location of the texts that follow. `file` is relative to `book/src`.
    fn at(&self, file: &Path, line: usize);

    /// Translates a Markdown document. Headings keep their English IDs, and directives are unchanged.
    fn document(&self, english: &str) -> String;

    /// Translates one line of Markdown.
    fn line(&self, english: &str, what: &str) -> String;

    /// Translates plain text, which can have `code` between backticks.
    fn text(&self, english: &str, what: &str) -> String;

    /// Translates the labels of a figure, a plot or a table.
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

/// Replaces each `{name}` in `template` by its value. Braces within a value are not expanded.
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

/// Whether this is a Chinese character or punctuation mark, which takes two columns in a monospaced font.
pub fn is_wide(ch: char) -> bool {
    matches!(ch, '\u{2e80}'..='\u{9fff}' | '\u{ff01}'..='\u{ff60}')
}

/// The width of `text` in columns of a monospaced font.
pub fn columns(text: &str) -> usize {
    text.chars().map(|ch| 1 + usize::from(is_wide(ch))).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholders_in_values_are_not_expanded() {
        assert_eq!(fill("{b} {a} {c} {", &[("a", "1"), ("b", "{a}")]), "{a} 1 {c} {");
    }
}
