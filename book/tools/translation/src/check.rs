//! Reads the translations for what a program can find: broken markup, links, placeholders and terms. A message without a
//! translation is only counted: an author of the English book need not know another language.

use std::collections::BTreeSet;
use std::fs;
use std::sync::LazyLock;

use anyhow::Result;
use chapters::problem::Problem;
use chapters::workspace::Workspace;
use pulldown_cmark::{Event, Tag};
use regex::Regex;

use crate::messages::{self, Form, Message};
use crate::{catalog, markdown};

/// The file in `book/po` whose table has the terms: English, the word to use, the words not to use.
const TERMS: &str = "README.md";

/// A directive, a real brace, or a placeholder.
static BRACES: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\{\{#[^}]*\}\}|\{\{|\}\}|\{[^{}`]*\}").expect("a fixed pattern"));
/// The number in the title of an exercise's box, by which the quiz finds the box.
static EXERCISE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^\*\*[^·*]*?(\d+\.\d+) ?·").expect("a fixed pattern"));

/// What the check of one language has found.
#[derive(Debug, Default)]
pub struct Checked {
    /// What is wrong in its translations.
    pub problems: Vec<Problem>,
    /// How many messages the book has.
    pub messages: usize,
    /// How many of them are shown in English.
    pub untranslated: usize,
}

/// Checks the file of a language against today's English book.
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
        let terms = banned.iter().filter(|(word, _)| translation.contains(word));
        let terms = terms.map(|(word, right)| format!("write {right}, not {word}"));
        for what in differences(message, translation).into_iter().chain(terms) {
            let begin: String = message.english.chars().take(40).collect();
            checked.problems.push(Problem::new(
                &file,
                line_of(&text, &message.english),
                format!("\"{begin}\": {what}"),
            ));
        }
    }
    Ok(checked)
}

/// Each word in the third column of a table, with the second column of its row.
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

/// What a translation has lost or added.
fn differences(message: &Message, translation: &str) -> Vec<String> {
    let [english, translated] = [&*message.english, translation].map(|text| kept(text, message.form));
    let lost = english.difference(&translated).map(|part| format!("the translation lacks {part}"));
    let added = translated.difference(&english).map(|part| format!("the English has no {part}"));
    lost.chain(added).collect()
}

/// What must be the same in a message and its translation, each named as a problem would name it.
fn kept(text: &str, form: Form) -> BTreeSet<String> {
    let mut kept: BTreeSet<String> =
        BRACES.find_iter(text).map(|found| format!("placeholder {}", found.as_str())).collect();
    if form == Form::Drawing {
        return kept;
    }
    kept.extend(text.contains('\n').then(|| "line break".into()));
    if form == Form::Plain {
        kept.extend(text.split('`').skip(1).step_by(2).map(|code| format!("code `{code}`")));
        kept.extend((text.matches('`').count() % 2 == 1).then(|| "single backtick".into()));
        kept.extend(text.contains("**").then(|| "bold text".into()));
        return kept;
    }
    kept.extend(EXERCISE.captures(text).map(|found| format!("title in bold with `{} ·`", &found[1])));
    for (event, _) in markdown::inline(&markdown::as_heading(&markdown::with_tags(text))) {
        kept.extend(match event {
            Event::Code(code) => Some(format!("code `{code}`")),
            Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                Some(format!("link to {dest_url}"))
            }
            // A language may stress a word by other means.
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
    kept
}

/// The line at which a message begins in the text of its file, however its lines are broken there.
fn line_of(text: &str, english: &str) -> usize {
    let lines: Vec<&str> = text.lines().collect();
    let is_at = |index: &usize| {
        let Some(first) = lines[*index].strip_prefix("msgid ") else { return false };
        let more = lines[index + 1..].iter().copied().take_while(|line| line.starts_with('"'));
        // A text of gettext is one of JSON, too.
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
    fn words_between_two_braces_in_code_are_no_placeholder() {
        assert_eq!(
            kept("Between `{` and `}`.", Form::Markdown),
            kept("在 `{` 与 `}` 之间。", Form::Markdown)
        );
    }
}
