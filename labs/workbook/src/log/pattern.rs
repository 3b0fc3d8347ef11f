//! Patterns for log messages, in the wording of Redis 5 to 8.
//!
//! A pattern matches the start of a message. `{}` captures the text up to whatever follows it, and `…` skips
//! such text, as in `symptoms.toml`. Each pattern also matches in the wording of Redis 3 and 4 (`slave`), and
//! in that of Valkey (`primary`).

const OLDER: [(&str, &str); 3] = [("REPLICA", "SLAVE"), ("Replica", "Slave"), ("replica", "slave")];
const VALKEY: [(&str, &str); 3] = [("MASTER", "PRIMARY"), ("Master", "Primary"), ("master", "primary")];

/// Patterns, each with a value. They are grouped by their first byte, so most messages meet only a few.
pub(super) struct Patterns<T>(Vec<Vec<(String, T)>>);

impl<T: Copy> Patterns<T> {
    pub(super) fn new<'a>(patterns: impl IntoIterator<Item = (&'a str, T)>) -> Patterns<T> {
        let mut groups = vec![Vec::new(); 256];
        for (pattern, value) in patterns {
            let pattern = pattern.trim_end_matches('.');
            let reworded = |words: [(&str, &str); 3]| {
                words.iter().fold(pattern.to_owned(), |text, (ours, theirs)| text.replace(ours, theirs))
            };
            let mut variants = vec![reworded(OLDER), pattern.to_owned(), reworded(VALKEY)];
            variants.dedup();
            for variant in variants {
                groups[usize::from(variant.as_bytes()[0])].push((variant, value));
            }
        }
        Patterns(groups)
    }

    /// The value and the captures of the first pattern that matches.
    pub(super) fn find<'m>(&self, message: &'m str) -> Option<(T, Vec<&'m str>)> {
        let [first, second, third, ..] = *message.as_bytes() else { return None };
        for (pattern, value) in &self.0[usize::from(first)] {
            // No pattern has a placeholder this early.
            if matches!(pattern.as_bytes(), [_, two, three, ..] if *two == second && *three == third)
                && let Some(captures) = captures(pattern, message)
            {
                return Some((*value, captures));
            }
        }
        None
    }
}

fn captures<'m>(pattern: &str, message: &'m str) -> Option<Vec<&'m str>> {
    let (literal, mut pattern) = split_literal(pattern);
    let (mut rest, mut captures) = (message.strip_prefix(literal)?, Vec::new());
    while !pattern.is_empty() {
        let is_capture = pattern.starts_with("{}");
        let literal;
        (literal, pattern) = split_literal(&pattern[if is_capture { 2 } else { '…'.len_utf8() }..]);
        let value;
        (value, rest) = if literal.is_empty() { (rest, "") } else { rest.split_once(literal)? };
        captures.extend(is_capture.then_some(value));
    }
    Some(captures)
}

/// Splits a pattern before its first placeholder.
fn split_literal(pattern: &str) -> (&str, &str) {
    pattern.split_at(pattern.find(['{', '…']).unwrap_or(pattern.len()))
}
