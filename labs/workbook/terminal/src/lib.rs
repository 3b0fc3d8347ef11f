//! Text that fits the terminal, for `cargo workbook` and the score harness.
//!
//! A terminal breaks a long line in the middle of a word, and continues at its left edge. [`say!`] breaks it where a
//! reader would. It never breaks a command, which must work when it is copied, and it changes nothing in a pipe.

use std::{env, io};

/// `println!` for prose and for rows of a few columns. Code and JSON need the real one.
#[macro_export]
macro_rules! say {
    ($($format:tt)+) => {
        println!("{}", $crate::fit(&format!($($format)+), $crate::columns()))
    };
}

/// Turns colours off if the terminal cannot show them. `colored` itself only heeds `NO_COLOR` and its like.
pub fn init_colors() {
    if is_dumb() && env::var_os("CLICOLOR_FORCE").is_none() {
        colored::control::set_override(false);
    }
}

/// True if the terminal has no colours and cannot be cleared.
pub fn is_dumb() -> bool {
    env::var_os("TERM").is_some_and(|name| name == "dumb")
}

/// The width of the terminal. None if standard output is no terminal, or its size is unknown.
pub fn columns() -> Option<usize> {
    terminal_size::terminal_size_of(io::stdout()).map(|(width, _)| width.0.into())
}

/// Its height.
pub fn rows() -> Option<usize> {
    terminal_size::terminal_size_of(io::stdout()).map(|(_, height)| height.0.into())
}

/// The text without colours and other escape sequences.
pub fn plain(text: &str) -> String {
    let mut parts = text.split('\x1b');
    let first = parts.next().into_iter();
    // A letter ends each sequence.
    first
        .chain(parts.filter_map(|part| Some(part.split_once(|c: char| c.is_ascii_alphabetic())?.1)))
        .collect()
}

/// How many columns the text takes.
pub fn width(text: &str) -> usize {
    plain(text).chars().count()
}

/// A paragraph in lines of at most `columns`, with single spaces between its words.
pub fn wrap(text: &str, columns: usize) -> Vec<String> {
    fill(text.split_whitespace().map(|word| format!("{word} ")), 0, columns)
}

/// The same in lines that fit the terminal after an indentation, and are not too long to read.
pub fn paragraph(text: &str, indent: usize) -> Vec<String> {
    wrap(text, columns().map_or(84, |columns| columns.saturating_sub(indent).clamp(30, 84)))
}

/// Breaks each line that is wider than `columns`. The rest of it continues below the column in which it began.
pub fn fit(text: &str, columns: Option<usize>) -> String {
    let Some(columns) = columns else { return text.to_string() };
    let fit_line = |line: &str| {
        let starts = cells(line).scan(0, |start, cell| Some(std::mem::replace(start, *start + width(cell))));
        let indent = starts.take_while(|start| *start <= columns / 2).last().unwrap_or(0);
        if width(line) <= columns { line.to_string() } else { break_line(line, indent, columns).join("\n") }
    };
    text.split('\n').map(fit_line).collect::<Vec<_>>().join("\n")
}

/// Breaks a line between its cells. A cell that is too wide is broken between phrases, and such a phrase between words.
/// All lines but the first are indented.
pub fn break_line(line: &str, indent: usize, columns: usize) -> Vec<String> {
    let stays_whole = |piece: &str| {
        indent + width(piece.trim_end()) <= columns
            || ["cargo ", "ha-cli "].iter().any(|name| plain(piece).starts_with(name))
    };
    let mut pieces: Vec<&str> = cells(line).collect();
    for split in [phrases, words] {
        pieces = pieces
            .into_iter()
            .flat_map(|piece| if stays_whole(piece) { vec![piece] } else { split(piece) })
            .collect();
    }
    fill(pieces, indent, columns)
}

/// Puts as many pieces on each line as fit. A piece includes the spaces after it.
fn fill(pieces: impl IntoIterator<Item = impl AsRef<str>>, indent: usize, columns: usize) -> Vec<String> {
    let (mut lines, mut line) = (Vec::new(), String::new());
    for piece in pieces {
        let needed = width(piece.as_ref().trim_end());
        if !line.trim().is_empty() && width(&line) + needed > columns {
            lines.push(line.trim_end().to_string());
            // A long command or address moves to the left.
            line = " ".repeat(indent.min(columns.saturating_sub(needed).max(2)));
        }
        line += piece.as_ref();
    }
    lines.push(line.trim_end().to_string());
    lines
}

/// The parts of a line that have two spaces or more between them. An indentation is a cell, too.
fn cells(line: &str) -> impl Iterator<Item = &str> {
    split_where(line, |before, after| before.ends_with("  ") && !after.starts_with(' ')).into_iter()
}

/// Text in quotes is not split into phrases.
fn phrases(cell: &str) -> Vec<&str> {
    let ends_phrase = |text: &str| [". ", ", ", ": ", "; ", "? "].iter().any(|end| text.ends_with(end));
    split_where(cell, |before, _| ends_phrase(before) && before.matches(['"', '`']).count().is_multiple_of(2))
}

/// Code in backticks counts as one word.
fn words(phrase: &str) -> Vec<&str> {
    split_where(phrase, |before, _| before.ends_with(' ') && before.matches('`').count().is_multiple_of(2))
}

/// Splits at each place that `is_break` accepts. It gets the text before that place, and the text after it.
fn split_where(text: &str, is_break: impl Fn(&str, &str) -> bool) -> Vec<&str> {
    let breaks = text.char_indices().map(|(at, _)| at).filter(|at| is_break(&text[..*at], &text[*at..]));
    breaks.chain([text.len()]).scan(0, |start, end| Some(&text[std::mem::replace(start, end)..end])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_paragraph_breaks_between_words() {
        assert_eq!(wrap("a few short  words", 11), ["a few short", "words"]);
        assert_eq!(wrap("unbreakable é", 4), ["unbreakable", "é"]);
        assert_eq!(wrap("", 4), [""]);
    }

    #[test]
    fn a_line_continues_below_its_column_and_a_command_stays_whole() {
        for (line, expected) in [
            ("  Run   this one       and then see", "  Run   this one\n        and then see"),
            ("  It fails. Read the whole log.", "  It fails.\n  Read the whole log."),
            ("  A sentence without any comma", "  A sentence without any\n  comma"),
            ("  Next, type: cargo workbook cluster down", "  Next, type:\n  cargo workbook cluster down"),
            ("  Type the words `git merge --abort`", "  Type the words\n  `git merge --abort`"),
            ("  Read    book, ch05.html#who-leads", "  Read    book,\n     ch05.html#who-leads"),
            ("\n\x1b[1mColours\x1b[0m take no columns.\n", "\n\x1b[1mColours\x1b[0m take no columns.\n"),
        ] {
            assert_eq!(fit(line, Some(24)), expected);
            assert_eq!(fit(line, None), line, "in a pipe");
        }
    }
}
