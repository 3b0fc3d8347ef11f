//! Checks translations for broken markup, links, placeholders and terms. Missing translations are only
//! counted, because an author of the English book need not know another language.

use std::collections::BTreeSet;
use std::fs;
use std::sync::LazyLock;

use anyhow::Result;
use book_preprocessor::problem::Problem;
use book_preprocessor::workspace::Workspace;
use pulldown_cmark::{Event, Tag};
use regex::Regex;

use crate::messages::{self, Form, Message};
use crate::{catalog, markdown};

/// The file in `book/po` with the table of terms: English, the word to use, and the words to avoid.
const TERMS: &str = "README.md";

/// Matches a directive, an escaped brace, or a placeholder.
static BRACES: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\{\{#[^}]*\}\}|\{\{|\}\}|\{[^{}`]*\}").expect("a fixed pattern"));
/// The number in the title of an exercise's box, by which the quiz finds the box.
static EXERCISE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^\*\*[^·*]*?(\d+\.\d+) ?·").expect("a fixed pattern"));

/// The result of checking one language.
#[derive(Debug, Default)]
pub struct Checked {
    /// The problems in its translations.
    pub problems: Vec<Problem>,
    /// How many messages the book has.
    pub messages: usize,
    /// How many messages are untranslated, and so shown in English.
    pub untranslated: usize,
}

/// Checks the file of a language against the current English book.
pub fn check(workspace: &Workspace, language: &str) -> Result<Checked> {
    let file = catalog::file(workspace, language);
    let catalog = match catalog::read(&file) {
        Ok(catalog) => catalog,
        Err(problem) => return Ok(Checked { problems: vec![problem], ..Checked::default() }),
    };
    let text = fs::read_to_string(&file)?;
    let terms = fs::read_to_string(workspace.po().join(TERMS)).unwrap_or_default();
    let banned = banned(&terms);
    let messages = messages::all(workspace)?;
    let mut checked = Checked { messages: messages.len(), ..Checked::default() };
    for message in &messages {
        let Some(translation) = catalog.get(&message.english) else {
            checked.untranslated += 1;
            continue;
        };
        // A banned word is allowed in quotation marks, where it is mentioned for readers who search for it.
        let is_used = |word: &str| translation.replace(&format!("“{word}”"), "").contains(word);
        let terms = banned.iter().filter(|(word, _)| is_used(word));
        let terms = terms.map(|(word, right)| format!("write {right}, not {word}"));
        for what in differences(message, translation).into_iter().chain(terms) {
            let begin: String = message.english.chars().take(40).collect();
            let line = line_of(&text, &message.english);
            checked.problems.push(Problem::new(&file, line, format!("\"{begin}\": {what}")));
        }
    }
    Ok(checked)
}

/// Each word to avoid, with the word to use instead.
fn banned(terms: &str) -> Vec<(&str, &str)> {
    let rows = terms.lines().skip_while(|line| !line.ends_with("| not |")).skip(2);
    let rows = rows.take_while(|line| line.starts_with('|')).filter_map(|row| {
        let [_, _, right, wrong, _] = row.split('|').map(str::trim).collect::<Vec<_>>()[..] else {
            return None;
        };
        let words = wrong.split(['、', '，', '；', ',']).map(str::trim).filter(|word| !word.is_empty());
        Some(words.map(move |word| (word, right)))
    });
    rows.flatten().collect()
}

/// Describes the markup that a translation has lost or added.
fn differences(message: &Message, translation: &str) -> Vec<String> {
    let [english, translated] = [&*message.english, translation].map(|text| markup(text, message.form));
    let lost = english.difference(&translated).map(|part| format!("the translation lacks {part}"));
    let added = translated.difference(&english).map(|part| format!("the English has no {part}"));
    lost.chain(added).collect()
}

/// The markup that a translation must preserve, with each item described as in a problem's message.
fn markup(text: &str, form: Form) -> BTreeSet<String> {
    let mut markup: BTreeSet<String> =
        BRACES.find_iter(text).map(|found| format!("placeholder {}", found.as_str())).collect();
    if form == Form::Drawing {
        return markup;
    }
    markup.extend(text.contains('\n').then(|| "line break".into()));
    if form == Form::Plain {
        markup.extend(text.split('`').skip(1).step_by(2).map(|code| format!("code `{code}`")));
        markup.extend((text.matches('`').count() % 2 == 1).then(|| "single backtick".into()));
        markup.extend(text.contains("**").then(|| "bold text".into()));
        return markup;
    }
    markup.extend(EXERCISE.captures(text).map(|found| format!("title in bold with `{} ·`", &found[1])));
    for (event, _) in markdown::inline(&markdown::as_heading(&markdown::with_tags(text))) {
        markup.extend(match event {
            Event::Code(code) => Some(format!("code `{code}`")),
            Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                Some(format!("link to {dest_url}"))
            }
            // A translation may add or drop emphasis.
            Event::InlineHtml(tag)
                if tag.starts_with("<em ") || ["<em>", "</em>", "</strong>"].contains(&&*tag) =>
            {
                None
            }
            Event::InlineHtml(tag) if &*tag == "<strong>" => Some("bold text".into()),
            Event::InlineHtml(tag) => Some(format!("tag {tag}")),
            Event::Text(text) => {
                text.chars().find(|mark| "*_`".contains(*mark)).map(|mark| format!("single {mark}"))
            }
            _ => None,
        });
    }
    markup
}

/// The line at which a message begins in a `.po` file, even if the message is wrapped there.
fn line_of(text: &str, english: &str) -> usize {
    let lines: Vec<&str> = text.lines().collect();
    let is_at = |index: &usize| {
        let Some(first) = lines[*index].strip_prefix("msgid ") else { return false };
        let more = lines[index + 1..].iter().copied().take_while(|line| line.starts_with('"'));
        // A gettext string is also a valid JSON string.
        let parts =
            std::iter::once(first).chain(more).filter_map(|part| serde_json::from_str::<String>(part).ok());
        parts.collect::<String>() == english
    };
    (0..lines.len()).find(is_at).map_or(0, |index| index + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_between_two_braces_in_code_is_not_a_placeholder() {
        assert_eq!(
            markup("Between `{` and `}`.", Form::Markdown),
            markup("在 `{` 与 `}` 之间。", Form::Markdown)
        );
    }
}
