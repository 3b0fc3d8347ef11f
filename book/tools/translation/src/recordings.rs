//! Translates figures, plots and tables. Host names, commands, replies and log lines stay
//! English, as the reader will see them in a terminal.

use std::sync::LazyLock;

use book_preprocessor::data::{Cell, Plot, Recording, Table};
use book_preprocessor::figure;
use book_preprocessor::language::Language;
use regex::Regex;
use trace::{Kind, MARK, Trace};

use crate::markdown::has_words;
use crate::scripts::MOMENT;
use crate::template;
use crate::translator::Translator;

/// Matches a data command, a reply or a typed command: `SET order:1 lamp`, `-READONLY You can't…`, `redis-2>
/// ROLE`.
static PRINTED: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"^(SET|GET|DEL|INCR)( \S+){1,2}$|^[-+][A-Z]+( |$)|^\S+> ").expect("a fixed pattern")
});
/// Matches the beginning of a note that makes it a phase or a mark.
static PREFIX: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(&format!(r"^(\d+\. |{MARK})")).expect("a fixed pattern"));

pub(crate) fn translated(mut recording: Recording, translator: &Translator) -> Recording {
    let translate = |text: &mut String, what: &str| {
        if has_words(text) {
            *text = translator.text(text, what);
        }
    };
    match &mut recording {
        Recording::Run(Trace { title, events, .. }) => {
            translate(title, "The title of a figure.");
            events.iter_mut().for_each(|event| translate_event(&mut event.kind, translator));
        }
        Recording::Example(_) => {}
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

fn translate_event(event: &mut Kind, translator: &Translator) {
    let what = "In a figure: keep it as short. Names of hosts stay.";
    if let Kind::Note { host: None, label } = event {
        let (prefix, text) = label.split_at(PREFIX.find(label).map_or(0, |prefix| prefix.end()));
        let sentence = match template::recognise(text, &translator.elsewhere.moments) {
            Some((english, values)) => template::fill(&translator.text(english, MOMENT), &values),
            None => translator.text(text, what),
        };
        *label = format!("{prefix}{sentence}");
    } else if let Some(label) =
        figure::label(event).filter(|label| has_words(label) && !PRINTED.is_match(label))
    {
        *label = translator.text(label, what);
    }
}
