//! The passages of a page that are translated one by one: paragraphs, headings, cells and items.
//!
//! `mdbook-i18n-helpers` groups a page into messages and normalises them, so a paragraph keeps its
//! translation when it is rewrapped. The library does not write the translated page: it knows neither
//! mdBook's alerts nor our blocks, and would translate the comments in listings. Instead, each translation
//! replaces the bytes of its passage.

use std::ops::Range;
use std::sync::LazyLock;

use book_preprocessor::language::is_wide;
use book_preprocessor::outline::Section;
use mdbook_i18n_helpers::{Group, group_events, reconstruct_markdown};
use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};
use regex::Regex;

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("a fixed pattern")
}

/// Matches a paragraph that consists of directives, which translate their own text.
static DIRECTIVE: LazyLock<Regex> = LazyLock::new(|| pattern(r"^(\{\{#[^}]*\}\}\s*)+$"));
static SUMMARY: LazyLock<Regex> = LazyLock::new(|| pattern("<summary>(.+?)</summary>"));
/// Distinguishes a drawing from program output, by lines and arrows or by words in columns.
static DRAWN: LazyLock<Regex> = LazyLock::new(|| pattern("[─│▶]|[^ \n] {3,}[a-z]| {9}[a-z]"));

/// A part of a page.
#[derive(Debug)]
pub(crate) struct Passage {
    /// Its byte range in the page.
    pub(crate) range: Range<usize>,
    /// The passage's message, or `None` if there is nothing to translate.
    pub(crate) english: Option<String>,
    pub(crate) kind: Kind,
}

#[derive(Debug)]
pub(crate) enum Kind {
    Prose,
    /// `id` is the ID that mdBook derives from the English text, or `None` if the heading has an explicit ID.
    Heading {
        id: Option<String>,
    },
    Cell {
        is_first: bool,
    },
    /// The summary of a `<details>` element.
    Summary,
    /// A whole `text` block that contains a drawing.
    Drawing,
}

/// The passages of a page, in their order.
pub(crate) fn passages(page: &str) -> Vec<Passage> {
    let options = Options::ENABLE_TABLES
        | Options::ENABLE_STRIKETHROUGH
        | Options::ENABLE_HEADING_ATTRIBUTES
        | Options::ENABLE_GFM;
    let (mut found, mut events) = (Vec::new(), Vec::new());
    let mut parser = Parser::new_ext(page, options).into_offset_iter();
    while let Some((event, range)) = parser.next() {
        match event {
            Event::Start(Tag::CodeBlock(kind)) => {
                let _ = parser.find(|(event, _)| *event == Event::End(TagEnd::CodeBlock));
                if kind == CodeBlockKind::Fenced("text".into()) {
                    found.extend(drawing(page, range.clone()));
                }
                // A placeholder event keeps the text before and after the block in separate passages.
                events.push((Event::Rule, range));
            }
            Event::Html(_) => {
                let title = SUMMARY.captures(&page[range.clone()]).and_then(|found| found.get(1));
                found.extend(title.map(|title| Passage {
                    range: range.start + title.start()..range.start + title.end(),
                    english: Some(title.as_str().replace("<code>", "`").replace("</code>", "`")),
                    kind: Kind::Summary,
                }));
            }
            Event::SoftBreak => events.push((Event::Text(" ".into()), range)),
            _ => events.push((event, range)),
        }
    }
    found.extend(prose(page, &events));
    found.sort_by_key(|passage| passage.range.start);
    found
}

/// A line of Markdown as one passage.
pub(crate) fn line(text: &str) -> Passage {
    let heading = as_heading(text);
    let events: Vec<_> = inline(&heading).map(|(event, _)| (0, event)).collect();
    Passage { range: 0..text.len(), english: message(&events), kind: Kind::Prose }
}

/// Turns a line into a heading, so that Markdown cannot parse it as a list or another block.
pub(crate) fn as_heading(line: &str) -> String {
    format!("# {line}")
}

/// The events within a heading, each with its byte range.
pub(crate) fn inline(heading: &str) -> impl Iterator<Item = (Event<'_>, Range<usize>)> {
    let events = Parser::new_ext(heading, Options::ENABLE_STRIKETHROUGH).into_offset_iter();
    events.skip(1).take_while(|(event, _)| !matches!(event, Event::End(TagEnd::Heading(_))))
}

fn prose(page: &str, events: &[(Event<'_>, Range<usize>)]) -> Vec<Passage> {
    // The library expects a line number with each event. Passing the index instead lets us find the byte
    // range again.
    let numbered: Vec<_> = events.iter().map(|(event, _)| event.clone()).enumerate().collect();
    let mut ids = Vec::new();
    let mut found = Vec::new();
    for group in group_events(&numbered).expect("only a block of code can fail, and there is none") {
        let Group::Translate { events: mut group, .. } = group else { continue };
        group.retain(|(_, event)| {
            !matches!(event, Event::Start(Tag::Paragraph) | Event::End(TagEnd::Paragraph))
        });
        let (Some(&(first, _)), Some(&(last, _))) = (group.first(), group.last()) else { continue };
        // The range of an escaped character starts after its backslash.
        let start = events[first].1.start;
        let range = start - usize::from(page[..start].ends_with('\\'))..events[last].1.end;
        let kind = match &events[..first] {
            [.., (Event::Start(Tag::Heading { id, .. }), _)] => {
                Kind::Heading { id: id.is_none().then(|| unique_id(&page[range.clone()], &mut ids)) }
            }
            [.., (before, _), (Event::Start(Tag::TableCell), _)] => {
                Kind::Cell { is_first: *before == Event::Start(Tag::TableRow) }
            }
            _ => Kind::Prose,
        };
        if !DIRECTIVE.is_match(&page[range.clone()]) {
            found.push(Passage { range, english: message(&group), kind });
        }
    }
    found
}

/// The ID of a heading. As in mdBook, an ID that is already `taken` gets a number.
fn unique_id(title: &str, taken: &mut Vec<String>) -> String {
    let id = Section::of(title).fragment;
    let before = taken.iter().filter(|other| **other == id).count();
    taken.push(id.clone());
    if before == 0 { id } else { format!("{id}-{before}") }
}

fn message(events: &[(usize, Event<'_>)]) -> Option<String> {
    let texts = events.iter().map(|(_, event)| if let Event::Text(text) = event { &**text } else { " " });
    let (message, _) = reconstruct_markdown(events, None).ok()?;
    has_words(&texts.collect::<String>()).then_some(message)
}

/// The passage of a top-level `text` block, if it is a drawing that contains words.
fn drawing(page: &str, range: Range<usize>) -> Option<Passage> {
    let text = page[range.clone()].strip_circumfix("```text\n", "\n```")?;
    (DRAWN.is_match(text) && has_words(text)).then(|| Passage {
        range,
        english: Some(text.into()),
        kind: Kind::Drawing,
    })
}

/// Whether a text needs translating. Numbers with units, code, directives and protocol keywords do not.
pub(crate) fn has_words(text: &str) -> bool {
    static NO_WORDS: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"`[^`]*`|\{\{#[^}]*\}\}|[\d ](ms|min|kb|mb|gb)\b"));
    let rest = NO_WORDS.replace_all(text, " ");
    rest.as_bytes().windows(2).any(|pair| pair[0].is_ascii_alphabetic() && pair[1].is_ascii_lowercase())
}

/// Replaces the emphasis markers in a line of Markdown by HTML tags.
///
/// CommonMark requires a space or punctuation outside of `**注意。**`, and Chinese has no spaces. So a delimiter
/// next to a Chinese character is temporarily surrounded by punctuation while the line is parsed.
pub(crate) fn with_tags(line: &str) -> String {
    const MARK: char = '\u{2e31}';
    let chars: Vec<char> = line.chars().collect();
    let is_delimiter = |ch: &char| matches!(ch, '*' | '_');
    let mut marked = String::new();
    let mut end = 0;
    for run in chars.chunk_by(|one, other| is_delimiter(one) == is_delimiter(other)) {
        end += run.len();
        let around = [chars[..end - run.len()].last(), chars.get(end)];
        let is_marked = is_delimiter(&run[0]) && around.iter().flatten().any(|ch| !ch.is_ascii());
        let [before, after] =
            around.map(|ch| ch.filter(|ch| is_marked && !ch.is_whitespace()).map(|_| &MARK));
        marked.extend(before.into_iter().chain(run).chain(after));
    }
    let heading = as_heading(&marked);
    let (mut tagged, mut done) = (String::new(), as_heading("").len());
    for (event, Range { start, end }) in inline(&heading) {
        let (delimiter, tag) = match event {
            Event::Start(Tag::Strong) => (start..start + 2, "<strong>"),
            Event::End(TagEnd::Strong) => (end - 2..end, "</strong>"),
            // The style sheet emphasises Chinese characters differently from Latin letters.
            Event::Start(Tag::Emphasis) if heading[start..end].contains(is_wide) => {
                (start..start + 1, "<em class=\"wide\">")
            }
            Event::Start(Tag::Emphasis) => (start..start + 1, "<em>"),
            Event::End(TagEnd::Emphasis) => (end - 1..end, "</em>"),
            _ => continue,
        };
        tagged.extend([&heading[done..delimiter.start], tag]);
        done = delimiter.end;
    }
    (tagged + &heading[done..]).replace(MARK, "")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn messages(page: &str) -> Vec<String> {
        passages(page).into_iter().filter_map(|passage| passage.english).collect()
    }

    #[test]
    fn wrapping_and_nesting_do_not_change_the_extracted_text() {
        let message = "**Predict.** Is _it_ `so`?";
        assert_eq!(messages("> [!TIP]\n> **Predict.** Is\n> *it* `so`?\n"), [message]);
        assert_eq!(messages("- **Predict.**\n  Is *it* `so`?\n"), [message]);
        assert_eq!(line("**Predict.** Is *it* `so`?").english.unwrap(), message);
    }

    #[test]
    fn only_prose_is_extracted_for_translation() {
        let page = "```rust\n// A comment\n```\n\n```text\nport 7000\n```\n\n{{#figure a \"Its caption\"}}\n\n\
                    | `code` | 10 ms | ASK | {{#default port}} | a word |\n|-|-|-|-|-|\n\n\
                    ```text\none ─▶ two\n```\n\n<details><summary>Answer</summary>\n";
        assert_eq!(messages(page), ["a word", "one ─▶ two", "Answer"]);
    }

    #[test]
    fn emphasis_works_next_to_chinese_characters() {
        for (line, tagged) in [
            ("**预测。**哨兵", "<strong>预测。</strong>哨兵"),
            (
                "叫**“纪元”**的数，_不_是*b*的",
                "叫<strong>“纪元”</strong>的数，<em class=\"wide\">不</em>是<em>b</em>的",
            ),
            ("**满了。**Redis 和 A**“甲”**", "<strong>满了。</strong>Redis 和 A<strong>“甲”</strong>"),
            ("**[承诺](#a)：**一票", "<strong>[承诺](#a)：</strong>一票"),
            ("5. 用 `*中*` 和 a_b_c，2 * 3", "5. 用 `*中*` 和 a_b_c，2 * 3"),
        ] {
            assert_eq!(with_tags(line), tagged);
        }
    }
}
