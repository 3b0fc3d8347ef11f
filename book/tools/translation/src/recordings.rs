//! Translates figures, plots and tables. Host names, protocol messages, state names and log lines stay
//! English, as the reader will see them in a terminal.

use std::sync::LazyLock;

use chapters::data::{Cell, Plot, Recording, Table};
use chapters::figure;
use chapters::language::{Language, columns};
use regex::Regex;
use trace::{Event, Kind, Trace};

use crate::markdown::has_words;
use crate::scripts::MOMENT;
use crate::template;
use crate::translator::Translator;

/// The width in columns of a note across a figure. The recording of a scene wraps longer sentences.
const LINE: usize = 84;

/// Matches the output of a node or a terminal: `+sdown`, `Online ⇨ Waiting`, `MASTER timeout...`, `b> ROLE`.
static PRINTED: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^[+-]|^[A-Z][a-z]|\.\.\.$|^\S+> ").expect("a fixed pattern"));
/// Matches a plain-language message of a protocol that a chapter has invented: `who does billing?`.
static SPOKEN: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^[a-z][a-z0-9 ]*\??$").expect("a fixed pattern"));

pub(crate) fn translated(mut recording: Recording, translator: &Translator) -> Recording {
    let translate = |text: &mut String, what: &str| {
        if has_words(text) {
            *text = translator.text(text, what);
        }
    };
    match &mut recording {
        Recording::Run(Trace { title, events, .. }) => {
            translate(title, "The title of a figure.");
            *events = joined(events).into_iter().flat_map(|event| event_in(event, translator)).collect();
        }
        Recording::Plot(Plot { title, x, y, categories, marks, series, .. }) => {
            translate(title, "The title of a plot.");
            let names =
                [&mut x.name, &mut y.name].into_iter().chain(series.iter_mut().map(|one| &mut one.name));
            let labels = names.chain(categories).chain(marks.iter_mut().map(|mark| &mut mark.label));
            labels.for_each(|label| translate(label, "In a plot: at most 28 Chinese signs."));
        }
        Recording::Table(Table { title, columns, measured, rows }) => {
            translate(title, "The title of a table.");
            columns.iter_mut().for_each(|column| translate(&mut column.name, "The head of a column."));
            for cell in rows.iter_mut().flatten() {
                if let Cell::Text(text) = cell {
                    translate(text, "A cell of a table.");
                }
            }
            let origin = measured.iter_mut().flat_map(|measured| [&mut measured.with, &mut measured.machine]);
            origin.for_each(|text| translate(text, "What a table was measured with, or on."));
        }
    }
    recording
}

/// Rejoins each sentence that was wrapped into several notes.
fn joined(events: &[Event]) -> Vec<Event> {
    let mut joined: Vec<Event> = Vec::new();
    for event in events {
        if let Some(Event { at, kind: Kind::Note { host: None, label: begun } }) = joined.last_mut()
            && let Kind::Note { host: None, label } = &event.kind
            && *at == event.at
            && !begun.ends_with('.')
            && begun.len() + label.len() >= LINE
        {
            *begun = format!("{begun} {label}");
        } else {
            joined.push(event.clone());
        }
    }
    joined
}

/// Translates the label of an event. A long note is wrapped into several.
fn event_in(mut event: Event, translator: &Translator) -> Vec<Event> {
    let what = "In a figure: keep it as short. Names of hosts stay.";
    if let Kind::Note { host: None, label } = &event.kind {
        let sentence = match template::recognise(label, &translator.elsewhere.moments) {
            Some((english, values)) => template::fill(&translator.text(english, MOMENT), &values),
            None => translator.text(label, what),
        };
        let note = |label| Event { at: event.at, kind: Kind::Note { host: None, label } };
        return lines(&sentence).into_iter().map(note).collect();
    }
    let is_message = matches!(event.kind, Kind::Send { .. });
    if let Some(label) = figure::label(&mut event.kind)
        && has_words(label)
        && if is_message { SPOKEN.is_match(label) } else { !PRINTED.is_match(label) }
    {
        *label = translator.text(label, what);
    }
    vec![event]
}

/// Wraps a sentence into lines that fit a figure.
fn lines(sentence: &str) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for part in sentence.split_inclusive([' ', '，', '：', '；', '。']) {
        match lines.last_mut().filter(|line| columns(line) + columns(part) <= LINE) {
            Some(line) => line.push_str(part),
            None => lines.push(part.into()),
        }
    }
    lines
}
