//! Translates the recorded experiments. Their sentences contain the values of a run, so the messages are the
//! templates in `promises.toml` that produced them.

use std::path::Path;

use anyhow::{Context, Result};
use book_preprocessor::language::{Language, fill};
use book_preprocessor::outline::Outline;
use book_preprocessor::workspace::Workspace;
use lessons::experiment_runs::{self, ExperimentRuns};

use crate::markdown::has_words;
use crate::template;
use crate::translator::Translator;

/// The fields of an experiment that a reader sees, in order, each with a note for the translator.
const FIELDS: [(&str, &str); 5] = [
    ("change", "An experiment: what is different without the promise."),
    ("say", "An experiment: a step. Names of hosts stay."),
    ("question", "An experiment: the decision at which its two runs part."),
    ("answer", "An experiment: the answer of one run to the decision."),
    ("outcome", "An experiment: how one run ends, as a headline."),
];

/// Translates all recorded experiments, and returns each with its name.
pub(crate) fn translated(
    workspace: &Workspace,
    contents: &Outline,
    translator: &Translator,
) -> Result<Vec<(String, ExperimentRuns)>> {
    let mut translated = Vec::new();
    for page in &contents.pages {
        let Some(chapter) =
            page.number.filter(|number| lessons::labs::solution(&workspace.root, *number).is_some())
        else {
            continue;
        };
        // These messages sort after the chapter's text and before its questions.
        translator.at(Path::new(&page.path), usize::MAX - 1);
        for promise in lessons::promises::load(&workspace.root, chapter)? {
            let name = experiment_runs::name(chapter, &promise.id);
            let file = experiment_runs::folder(&workspace.root).join(format!("{name}.json"));
            // `cargo book check` reports a missing recording.
            let (Some(experiment), Ok(text)) = (promise.experiment, std::fs::read_to_string(&file)) else {
                continue;
            };
            let mut recording =
                serde_json::from_str(&text).with_context(|| format!("cannot read {}", file.display()))?;
            translate(&mut recording, &experiment.into(), translator);
            translated.push((name, recording));
        }
    }
    Ok(translated)
}

fn translate(recording: &mut ExperimentRuns, experiment: &toml::Value, translator: &Translator) {
    let (mut english, mut translations) = (Vec::new(), Vec::new());
    for (field, what) in FIELDS {
        for text in texts(experiment, field).into_iter().filter(|text| has_words(&template::words(text))) {
            // Chinese has other words for answering a question than for a table's "yes" and "no".
            let message = match text {
                "yes" => "Yes.",
                "no" => "No.",
                _ => text,
            };
            translations.push(translator.text(message, what));
            english.push(text.to_string());
        }
    }
    let bytes = translator.text("{count} bytes", "A size in a sentence of an experiment.");
    for sentence in sentences(recording) {
        let Some((found, mut values)) = template::recognise(sentence, &english) else { continue };
        for (_, size) in values.iter_mut().filter(|(name, _)| name.ends_with(":bytes")) {
            if let Some(count) = size.strip_suffix(" bytes") {
                *size = fill(&bytes, &[("count", count)]);
            }
        }
        let index = english.iter().position(|template| template == found).expect("it is one of them");
        *sentence = template::fill(&translations[index], &values);
    }
}

/// All sentences of a recorded experiment.
fn sentences(recording: &mut ExperimentRuns) -> Vec<&mut String> {
    let ExperimentRuns { change, shared, question, with, without, despite } = recording;
    let mut sentences = vec![change, question];
    sentences.extend(shared.iter_mut().map(|line| &mut line.text));
    for side in [with, without].into_iter().chain(despite.values_mut()) {
        sentences.extend([&mut side.answer, &mut side.outcome]);
        sentences.extend(side.lines.iter_mut().map(|line| &mut line.text));
    }
    sentences
}

/// All strings under the key `field`, at any depth.
fn texts<'a>(value: &'a toml::Value, field: &str) -> Vec<&'a str> {
    match value {
        toml::Value::Array(items) => items.iter().flat_map(|item| texts(item, field)).collect(),
        toml::Value::Table(table) => {
            let own = table.get(field).and_then(toml::Value::as_str);
            own.into_iter().chain(table.values().flat_map(|value| texts(value, field))).collect()
        }
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_sentence_of_the_recorded_experiments_is_translatable() {
        let workspace = Workspace::find().unwrap();
        let messages = crate::messages::all(&workspace).unwrap().into_iter();
        let catalog = messages.map(|message| (message.english.clone(), format!("译{}", message.english)));
        let translator = Translator::new(&workspace, catalog.collect()).unwrap();
        let contents = Outline::collect(
            &book_preprocessor::Document::all(&book::pages::load(&workspace, None).unwrap().book),
            &workspace.src(),
        );
        let mut recordings = translated(&workspace, &contents, &translator).unwrap();
        assert!(!recordings.is_empty());
        let all = recordings.iter_mut().flat_map(|(_, recording)| sentences(recording));
        let english: Vec<_> =
            all.filter(|sentence| has_words(sentence) && !sentence.starts_with('译')).collect();
        assert!(english.is_empty(), "{english:#?}");
    }
}
