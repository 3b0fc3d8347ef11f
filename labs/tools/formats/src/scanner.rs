//! A minimal scanner for Rust source: it separates code from strings and comments, and matches braces.
//!
//! A learner's file may not compile, so a real parser would reject it.

/// Where the code is in a source file, as opposed to strings and comments.
pub struct Code {
    /// For each line, whether it starts in code rather than inside a string or a comment.
    lines: Vec<bool>,
    /// The byte offset of each brace in code, and whether it opens a block.
    braces: Vec<(usize, bool)>,
}

impl Code {
    /// Scans a source file. If a string or comment is unterminated, all lines count as code, so that no
    /// marker is hidden.
    pub fn of(text: &str) -> Code {
        let mut code = Code { lines: vec![true], braces: Vec::new() };
        let bytes = text.as_bytes();
        let mut at = 0;
        while at < bytes.len() {
            let Some(end) = end_of_token(text, at) else {
                return Code { lines: vec![true; text.lines().count()], braces: Vec::new() };
            };
            match bytes[at] {
                b'\n' => code.lines.push(true),
                brace @ (b'{' | b'}') => code.braces.push((at, brace == b'{')),
                _ => {
                    let inside = bytes[at..end].iter().filter(|byte| **byte == b'\n').count();
                    code.lines.extend(std::iter::repeat_n(false, inside));
                }
            }
            at = end;
        }
        code
    }

    /// Whether a line, counted from 0, starts in code.
    pub fn begins(&self, line: usize) -> bool {
        self.lines.get(line).copied().unwrap_or(true)
    }

    /// The contents of the first block that opens at or after byte `from`. `None` if the block is not closed.
    pub fn block(&self, from: usize) -> Option<std::ops::Range<usize>> {
        let mut open = 0usize;
        let mut start = None;
        for (at, opens) in self.braces.iter().copied().skip_while(|(at, _)| *at < from) {
            match opens {
                true => {
                    start.get_or_insert(at + 1);
                    open += 1;
                }
                false => open = open.checked_sub(1)?,
            }
            if open == 0 {
                return Some(start?..at);
            }
        }
        None
    }
}

/// Removes all comments from a source file.
pub fn without_comments(text: &str) -> String {
    tokens(text).collect()
}

/// Normalises code by removing comments and everything that rustfmt may change: white space, commas, the
/// semicolon at the end of a block, and the braces around the body of a closure or match arm.
pub fn normalised(text: &str) -> String {
    let mut code = String::new();
    // For each open brace, whether it is omitted.
    let mut braces = Vec::new();
    for token in tokens(text) {
        if token == "}" && code.ends_with(';') {
            code.pop();
        }
        let is_layout = match token {
            "{" => {
                braces.push(code.ends_with('|') || code.ends_with("=>"));
                braces.last() == Some(&true)
            }
            "}" => braces.pop() == Some(true),
            _ => token == "," || token.trim().is_empty(),
        };
        if !is_layout {
            code += token;
        }
    }
    code
}

/// Whether a body's normalised code is only the starter's `todo!`.
pub fn is_todo(code: &str) -> bool {
    let message =
        code.trim_end_matches(';').strip_prefix("todo!(\"").and_then(|rest| rest.strip_suffix("\")"));
    message.is_some_and(|message| !message.replace("\\\"", "").contains('"'))
}

/// The first `todo!` in normalised code that names exercise `id`, such as `todo!("lab 5.8")`. Its message may
/// continue after a colon.
pub fn find_todo<'a>(code: &'a str, id: &str) -> Option<&'a str> {
    let start = format!("todo!(\"lab {id}");
    let mut calls = code.match_indices(&start).map(|(at, _)| &code[at..]);
    let call = calls.find(|call| call[start.len()..].starts_with(['"', ':']))?;
    call.split_inclusive("\")").next()
}

/// The function's name, if the line is a signature such as `pub(crate) const fn name(`.
pub fn function(line: &str) -> Option<&str> {
    let line = line.trim_start();
    let before = line.find("fn ").filter(|_| !line.starts_with("//"))?;
    let is_word = |word: &str| {
        ["pub", "const", "async", "unsafe", "extern"].iter().any(|known| word.starts_with(known))
            || word == "\"C\""
    };
    let name = &line[before + 3..];
    let length = name.find(|ch: char| !ch.is_alphanumeric() && ch != '_')?;
    line[..before].split_whitespace().all(is_word).then_some(&name[..length])
}

/// The identifiers, literals and punctuation marks of a source file, each with its byte range.
pub(crate) fn words(text: &str) -> Vec<(std::ops::Range<usize>, &str)> {
    let is_identifier = |ch: char| ch.is_alphanumeric() || ch == '_';
    let (mut words, mut start) = (Vec::new(), 0);
    while start < text.len() {
        let mut end = end_of_token(text, start).unwrap_or(text.len());
        if text[start..end].chars().all(is_identifier) {
            // A raw identifier, such as `r#type`, is one word.
            end += usize::from(text[start..].starts_with("r#"));
            end = text.len() - text[end..].trim_start_matches(is_identifier).len();
        }
        let word = &text[start..end];
        if !word.trim().is_empty() && !word.starts_with("//") && !word.starts_with("/*") {
            words.push((start..end, word));
        }
        start = end;
    }
    words
}

/// The literals and the other single characters of a source file, without its comments.
fn tokens(text: &str) -> impl Iterator<Item = &str> {
    let mut end = 0;
    let all = std::iter::from_fn(move || {
        let start = end;
        end = end_of_token(text, start).unwrap_or(text.len());
        (start < end).then(|| &text[start..end])
    });
    all.filter(|token| !token.starts_with("//") && !token.starts_with("/*"))
}

/// The end of the string, comment or character that starts at `at`. `None` if it is unterminated.
fn end_of_token(text: &str, at: usize) -> Option<usize> {
    let rest = &text[at..];
    if rest.starts_with("//") {
        return Some(at + rest.find('\n').unwrap_or(rest.len()));
    }
    if rest.starts_with("/*") {
        return end_of_comment(rest).map(|length| at + length);
    }
    let in_identifier = text[..at].chars().next_back().is_some_and(|ch| ch.is_alphanumeric() || ch == '_');
    if !in_identifier && let Some(quotes) = raw_string(rest) {
        let (head, hashes) = quotes;
        let end = format!("\"{}", "#".repeat(hashes));
        return rest[head..].find(&end).map(|length| at + head + length + end.len());
    }
    let first = rest.chars().next()?;
    match first {
        '"' => end_of_string(rest).map(|length| at + length),
        '\'' => Some(at + char_or_lifetime(rest)),
        _ => Some(at + first.len_utf8()),
    }
}

/// The length of a block comment, which may contain nested comments.
fn end_of_comment(text: &str) -> Option<usize> {
    let bytes = text.as_bytes();
    let (mut depth, mut at) = (0usize, 0);
    while at + 1 < bytes.len() {
        match &bytes[at..at + 2] {
            b"/*" => (depth, at) = (depth + 1, at + 2),
            b"*/" if depth == 1 => return Some(at + 2),
            b"*/" => (depth, at) = (depth - 1, at + 2),
            _ => at += 1,
        }
    }
    None
}

/// The length of a raw string's prefix, such as `r##"` or `br"`, and its number of `#`.
fn raw_string(text: &str) -> Option<(usize, usize)> {
    let prefix = ["r", "br", "cr"].into_iter().find(|prefix| {
        text.strip_prefix(prefix).is_some_and(|rest| rest.trim_start_matches('#').starts_with('"'))
    })?;
    let rest = &text[prefix.len()..];
    let hashes = rest.len() - rest.trim_start_matches('#').len();
    Some((prefix.len() + hashes + 1, hashes))
}

fn end_of_string(text: &str) -> Option<usize> {
    let mut escaped = false;
    for (at, ch) in text.char_indices().skip(1) {
        match ch {
            _ if escaped => escaped = false,
            '\\' => escaped = true,
            '"' => return Some(at + 1),
            _ => {}
        }
    }
    None
}

/// The length of a character literal such as `'{'`, or 1 for the quote of a lifetime such as `'a`.
fn char_or_lifetime(text: &str) -> usize {
    let mut chars = text.char_indices().skip(1);
    match chars.next() {
        Some((_, '\\')) => {
            chars.next();
            chars.find(|(_, ch)| *ch == '\'').map_or(1, |(at, _)| at + 1)
        }
        Some(_) => match chars.next() {
            Some((at, '\'')) => at + 1,
            _ => 1,
        },
        None => 1,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_todo_is_found_by_its_whole_number() {
        let code = normalised(r#"todo!("lab 1.10"); todo!("lab 1.1"); todo!( "lab 1.2: later", ); f("x")"#);
        assert_eq!(find_todo(&code, "1.1"), Some(r#"todo!("lab 1.1")"#));
        assert_eq!(find_todo(&code, "1.2"), Some(r#"todo!("lab 1.2: later")"#));
        assert_eq!(find_todo(&code, "1.3"), None);
    }

    #[test]
    fn the_semicolon_that_rustfmt_adds_is_layout() {
        assert_eq!(normalised("let A = a else { return };"), normalised("let A = a else {\n    return;\n};"));
    }

    #[test]
    fn braces_in_strings_and_comments_are_ignored() {
        let text = "fn a<'x>(b: &'x str) {\n    let c = '{'; let d = \"}\\\"}\"; /* { /* } */ */ // }\n    \
                    if c == '\\'' { r#\"}\"}\"#; }\n}\n";
        let block = Code::of(text).block(0).expect("it ends");
        assert!(text[block.end..].starts_with("}\n") && text[block.start..].starts_with("\n    let c"));
        assert_eq!(text.len(), block.end + 2);
    }

    #[test]
    fn lines_inside_strings_and_comments_are_not_code() {
        let text = "let a = \"\n// <exercise 0.1>\n\";\nlet b = r\"\n//\";\n/*\n*/ x\n";
        let code = Code::of(text);
        let begins: Vec<bool> = (0..7).map(|line| code.begins(line)).collect();
        assert_eq!(begins, [true, false, false, true, false, true, false]);
    }

    #[test]
    fn lines_after_an_unterminated_string_count_as_code() {
        let code = Code::of("fn a() {\n    \"\n// x\n");
        assert!(code.begins(2));
        assert_eq!(code.block(0), None);
        assert_eq!(Code::of("fn a() { {\n").block(0), None);
        assert_eq!(Code::of("}").block(0), None);
    }
}
