//! Translates the comments of a listing, which begin with `//` or `#`.
//!
//! Each paragraph or list item is one message, so it keeps its translation when the source is rewrapped.
//! Code, and a comment on the same line as code, stay as they are.

use std::path::Path;
use std::sync::LazyLock;

use regex_lite::Regex;

use crate::language::{Language, columns, is_wide};

/// The extensions of the files whose comments are translated.
const EXTENSIONS: [&str; 8] = ["rs", "py", "mjs", "java", "go", "sh", "conf", "yml"];
/// The width of a translated comment. A page has room for 110 columns, but only in its smallest font.
const WIDTH: usize = 96;
/// Chinese punctuation that cannot begin a line.
const CLOSING: &str = "，。、；：？！）”";
/// Chinese punctuation that cannot end a line.
const OPENING: &str = "（“";

/// Splits a line of a comment into its prefix, the marker of a list item or a heading, and the text.
static COMMENT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^( *(?://[/!]?|#) )(- |[0-9]\. |#+ |) *(.+)").expect("a fixed pattern"));
/// Matches rustdoc's link to an item, which cannot be followed in a listing.
static LINK: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\[(`[^`\n]+`)\](\([^)\n]*\))?").expect("a fixed pattern"));

pub(crate) fn are_translated_in(file: &Path) -> bool {
    file.extension().is_some_and(|extension| EXTENSIONS.iter().any(|known| extension == *known))
}

/// The listing with its comments in `language`. A paragraph without a translation keeps its lines.
pub(crate) fn translated(listing: &str, language: &dyn Language) -> String {
    rewritten(listing, |english| language.text(english, "A comment in a listing."))
}

fn rewritten(listing: &str, translate: impl Fn(&str) -> String) -> String {
    let listing = LINK.replace_all(listing, "$1");
    let mut lines = listing.lines().peekable();
    let mut out: Vec<String> = Vec::new();
    let mut in_fence = false;
    while let Some(line) = lines.next() {
        let start = out.len();
        out.push(line.into());
        let Some([prefix, marker, text]) = split(line) else { continue };
        in_fence ^= is_fence(text);
        if in_fence || is_fence(text) {
            continue;
        }
        let mut english = text.to_string();
        while !marker.starts_with('#')
            && let Some([next_prefix, "", text]) = lines.peek().copied().and_then(split)
            && next_prefix == prefix
            && !is_fence(text)
        {
            english.extend([" ", text]);
            out.extend(lines.next().map(String::from));
        }
        let has_words = english.split('`').step_by(2).any(|prose| prose.contains(char::is_alphabetic));
        if let Some(translation) = has_words.then(|| translate(&english)).filter(|text| *text != english) {
            out.truncate(start);
            out.extend(wrapped(prefix, marker, &translation));
        }
    }
    out.join("\n")
}

fn split(line: &str) -> Option<[&str; 3]> {
    COMMENT.captures(line).map(|found| found.extract().1)
}

fn is_fence(text: &str) -> bool {
    text.starts_with("```")
}

/// Wraps a paragraph. The lines after the first are indented by the width of `marker`.
fn wrapped(prefix: &str, marker: &str, text: &str) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = format!("{prefix}{marker}");
    for (index, word) in words(text).into_iter().enumerate() {
        if index > 0 && columns(&line) + columns(word) > WIDTH {
            lines.push(line);
            line = format!("{prefix}{}{}", " ".repeat(marker.len()), word.trim_start());
        } else {
            line += word;
        }
    }
    lines.push(line);
    lines
}

/// Splits a text wherever a line may end: before a space or next to a Chinese character, but not in `code`.
fn words(text: &str) -> Vec<&str> {
    let (mut words, mut start, mut in_code) = (Vec::new(), 0, false);
    for (before, (index, after)) in text.chars().zip(text.char_indices().skip(1)) {
        in_code ^= before == '`';
        let is_gap = before != ' ' && (after == ' ' || is_wide(before) || is_wide(after));
        if is_gap && !in_code && !OPENING.contains(before) && !CLOSING.contains(after) {
            words.push(&text[start..index]);
            start = index;
        }
    }
    words.push(&text[start..]);
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_paragraph_item_and_heading_is_one_message() {
        let listing =
            "/// See\n/// [`a`](B::a).\n///\n/// - One\n///   item.\n/// - Two.\n/// # Errors\n/// None.";
        assert_eq!(
            rewritten(listing, |text| format!("<{text}>")),
            "/// <See `a`.>\n///\n/// - <One item.>\n/// - <Two.>\n/// # <Errors>\n/// <None.>"
        );
    }

    #[test]
    fn a_configuration_file_keeps_its_directives() {
        let listing = "#!/bin/sh\n# One\n# reason.\nmaxmemory 4gb # beside code";
        assert_eq!(
            rewritten(listing, |text| format!("<{text}>")),
            "#!/bin/sh\n# <One reason.>\nmaxmemory 4gb # beside code"
        );
    }

    #[test]
    fn code_drawings_and_untranslated_paragraphs_keep_their_lines() {
        let code = "//! ```text\n//! a   b\n//! ```\n/// `PING`\nlet url = \"a:// b\";";
        assert_eq!(rewritten(code, |_| "changed".into()), code);
        assert_eq!(rewritten("/// One\n/// two.", str::to_string), "/// One\n/// two.");
    }

    #[test]
    fn a_translation_is_wrapped_without_splitting_code_or_stranding_punctuation() {
        for length in 1..WIDTH {
            let text = format!("{}（见 `PSYNC ? -1`），然后继续。", "字".repeat(length));
            let listing = rewritten("    /// - An item.", |_| text.clone());
            assert_eq!(listing.replace(['/', ' ', '\n'], ""), format!("-{}", text.replace(' ', "")));
            assert!(listing.contains("`PSYNC ? -1`），") && listing.contains("（见"), "{listing}");
            assert!(listing.lines().all(|line| columns(line) <= WIDTH), "{listing}");
            assert!(listing.lines().skip(1).all(|line| line.starts_with("    ///   ")), "{listing}");
        }
    }
}
