//! Writes the introduction as a plain page, and prints its URL. `cargo workbook start` runs this first,
//! because it builds in seconds, whereas `cargo book` takes minutes. The page lacks the scene, the times and
//! the links.

use std::process::ExitCode;
use std::{env, fs, io};

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd, html};

const HEAD: &str = include_str!("head.html");
const INTRODUCTION: &str = include_str!("../../../src/introduction.md");
const SCENE: &str = "<aside>The preview has no nodes. In the book, you find them here.</aside>\n";

fn main() -> ExitCode {
    match write() {
        Ok(address) => {
            eprintln!("  While you wait, read the introduction in your browser:\n  {address}\n");
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!(
                "  The preview cannot be written ({error}). Its text is in book/src/introduction.md.\n"
            );
            ExitCode::FAILURE
        }
    }
}

/// Writes the page next to this program, in cargo's target folder, and returns its URL.
fn write() -> io::Result<String> {
    let path = env::current_exe()?.with_file_name("introduction.html");
    fs::write(&path, page(INTRODUCTION))?;
    Ok(address(&path.to_string_lossy()))
}

fn page(markdown: &str) -> String {
    let markdown = without_directives(&markdown.replace("\r\n", "\n"));
    let mut events = Parser::new_ext(&markdown, Options::ENABLE_TABLES);
    let mut shown = Vec::new();
    while let Some(event) = events.next() {
        match event {
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(kind))) if &*kind == "play" => {
                events.find(|event| *event == Event::End(TagEnd::CodeBlock));
                shown.push(Event::Html(SCENE.into()));
            }
            Event::Start(Tag::Link { .. }) | Event::End(TagEnd::Link) => {}
            event => shown.push(event),
        }
    }
    let mut page = HEAD.to_string();
    html::push_html(&mut page, shown.into_iter());
    page
}

/// Removes directives. In a table, a directive becomes an ellipsis. Elsewhere, its whole sentence is dropped.
fn without_directives(markdown: &str) -> String {
    let paragraph = |text: &str| {
        if !text.starts_with('|') {
            return sentences(text).filter(|sentence| !sentence.contains("{{#")).collect();
        }
        let parts = text.split("{{#").map(|part| part.split_once("}}").map_or(part, |(_, after)| after));
        parts.collect::<Vec<_>>().join("…")
    };
    markdown.split("\n\n").map(paragraph).collect::<Vec<String>>().join("\n\n")
}

fn sentences(text: &str) -> impl Iterator<Item = &str> {
    text.split_inclusive(". ").flat_map(|part| part.split_inclusive(".\n"))
}

/// A `file:` URL without spaces, so that terminals recognise all of it as a link.
fn address(path: &str) -> String {
    let escaped = |byte: u8| match byte {
        b'\\' if cfg!(windows) => "/".to_string(),
        _ if byte.is_ascii_alphanumeric() || b"/:._-".contains(&byte) => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    format!("file:///{}", path.trim_start_matches('/').bytes().map(escaped).collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_preview_contains_no_unexpanded_markup() {
        let page = page(INTRODUCTION);
        for raw in ["{{", "}}", ".md\"", "scene = "] {
            assert!(!page.contains(raw), "{raw} in\n{page}");
        }
        assert!(page.contains(SCENE) && page.contains("<h2>Your machine</h2>"), "{page}");
    }

    #[test]
    fn the_preview_omits_a_sentence_that_contains_a_directive() {
        let text = "One. It takes\n{{#way a.md}}, or {{#way all}}.\nTwo.\n\n| a | {{#way a.md}}, detour |";
        assert_eq!(without_directives(text), "One. Two.\n\n| a | …, detour |");
    }

    #[test]
    fn the_url_is_percent_encoded() {
        assert_eq!(address("/my \"labs\"/ü.html"), "file:///my%20%22labs%22/%C3%BC.html");
    }
}
