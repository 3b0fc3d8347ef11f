//! Finds the statements of a body.
//!
//! The reference answers are formatted by rustfmt, so indentation shows where a statement ends, and no Rust
//! parser is needed. If a wrong guess breaks the code, that mutant fails to compile and is dropped.

/// The lines of a body, without comments and empty lines.
pub(super) fn code_lines(lines: &[&str]) -> Vec<String> {
    let code = formats::scanner::without_comments(&lines.join("\n"));
    code.lines().map(str::trim_end).filter(|line| !line.is_empty()).map(String::from).collect()
}

/// The index of the last line of the statement that begins in line `first`, if one begins there.
pub(super) fn end(lines: &[String], first: usize) -> Option<usize> {
    let line = lines.get(first)?.trim();
    let follows_statement = lines[..first].last().is_none_or(|previous| previous.ends_with([';', '{', '}']));
    let last = last_line(lines, first);
    let is_statement = follows_statement && !is_continuation(line) && !line.contains(" => ");
    (is_statement && lines[last].ends_with([';', '}'])).then_some(last)
}

/// The index of the last line of whatever begins in line `first`.
pub(super) fn last_line(lines: &[String], first: usize) -> usize {
    let own = indent(&lines[first]);
    let belongs = |line: &str| indent(line) > own || indent(line) == own && is_continuation(line.trim());
    first + lines[first + 1..].iter().take_while(|line| belongs(line)).count()
}

pub(super) fn indent(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

fn is_continuation(line: &str) -> bool {
    line.starts_with(['{', '}', ')', ']', '.']) || line.starts_with("else ")
}
