//! Writes the introduction as a plain page, and says where it is. `cargo workbook start` runs this first: it is built in
//! seconds, and the press in minutes. The page lacks what only the press can make: the scene, the times and the links.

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

/// The page goes beside this program, into cargo's folder. Returns its address.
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

/// A table gets dots in place of a `{{#directive}}`. Elsewhere, the sentence that has one is left out.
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

/// A `file:` address in one word, so that terminals take all of it for the link.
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
    fn the_introduction_shows_nothing_that_is_meant_for_the_press() {
        let page = page(INTRODUCTION);
        for raw in ["{{", "}}", ".md\"", "scene = "] {
            assert!(!page.contains(raw), "{raw} in\n{page}");
        }
        assert!(page.contains(SCENE) && page.contains("<h2>Your machine</h2>"), "{page}");
    }

    #[test]
    fn only_the_sentence_with_a_directive_is_left_out() {
        let text = "One. It takes\n{{#way a.md}}, or {{#way all}}.\nTwo.\n\n| a | {{#way a.md}}, detour |";
        assert_eq!(without_directives(text), "One. Two.\n\n| a | …, detour |");
    }

    #[test]
    fn an_address_is_one_word() {
        assert_eq!(address("/my \"labs\"/ü.html"), "file:///my%20%22labs%22/%C3%BC.html");
    }
}
