//! For the tests of a task: known answers, and what each comes to.

use std::fs;
use std::path::Path;

use design::Launch;
use serde_json::json;

use crate::{FIRST_TARGETED, Judgement, Request, Star, World, judge};

/// As many storms as a learner's answer meets.
const SEEDS: u64 = 200;

fn judged<W: World>(launch: Launch<W::Task>) -> Judgement {
    judge::<W>(launch, Request { seeds: SEEDS, only: None, until: None }, &mut |_| ())
}

/// The verdict in words.
fn verdict(judgement: &Judgement) -> String {
    let figures =
        judgement.figures.iter().map(|(figure, spent)| format!("{}: {spent} {}\n", figure.name, figure.unit));
    let shown = judgement.shown.as_ref().map_or(String::new(), |shown| {
        let broken = shown.broken.as_ref().map_or("it panicked".to_string(), ToString::to_string);
        format!("seed {}: {broken}\n{}\n{}", shown.seed, shown.faults.join("\n"), shown.story.to_text())
    });
    figures.collect::<String>() + &shown
}

/// This answer has all stars.
///
/// # Panics
/// If it has not, with the story.
pub fn earns<W: World>(name: &str, launch: Launch<W::Task>) {
    let judgement = judged::<W>(launch);
    assert!(judgement.lean, "{name} should have all stars\n{}", verdict(&judgement));
}

/// This answer loses that star first, and the verdict has these words. It is the same verdict each time.
///
/// # Panics
/// If it is otherwise, with the story.
pub fn loses<W: World>(name: &str, launch: Launch<W::Task>, star: Star, words: &str) {
    let judgement = judged_to_lose::<W>(name, launch, star, words);
    // Costs take all storms, and `compare` shows that they stay the same.
    if star != Star::Lean {
        assert_eq!(judged::<W>(launch), judgement, "the second verdict on {name} differs from the first");
    }
}

/// This answer survives the random storms within its budget, and loses that star in a targeted storm.
///
/// # Panics
/// If it is otherwise, with the story.
pub fn loses_when_targeted<W: World>(name: &str, launch: Launch<W::Task>, star: Star, words: &str) {
    let judgement = judged_to_lose::<W>(name, launch, star, words);
    let is_targeted = judgement.shown.as_ref().is_some_and(|shown| shown.seed >= FIRST_TARGETED);
    let is_cheap = judgement.figures.iter().all(|(figure, spent)| *spent <= figure.most);
    assert!(is_targeted && is_cheap, "{name} should pass the random storms\n{}", verdict(&judgement));
}

fn judged_to_lose<W: World>(name: &str, launch: Launch<W::Task>, star: Star, words: &str) -> Judgement {
    let judgement = judged::<W>(launch);
    let first = match judgement {
        Judgement { safe: false, .. } => Some(Star::Safe),
        Judgement { live: false, .. } => Some(Star::Live),
        Judgement { lean: false, .. } => Some(Star::Lean),
        _ => None,
    };
    let verdict = verdict(&judgement);
    assert_eq!(first, Some(star), "the first star that {name} loses\n{verdict}");
    assert!(verdict.contains(words), "the verdict on {name} does not say \"{words}\"\n{verdict}");
    judgement
}

/// The stars and costs of several answers in the same storms, the reference first, as a table of the book:
/// `book/src/traces/designs/FILE.json`.
///
/// # Panics
/// If the table differs from the one in the book, if the reference lacks a star, or if its figures differ from those of the task. With
/// `STORM_RECORD=1` the table is written anew.
pub fn compare<W: World>(file: &str, title: &str, answers: &[(&str, Launch<W::Task>)]) {
    let rows = answers.iter().enumerate().map(|(index, (name, launch))| {
        let judgement = judged::<W>(*launch);
        let marks =
            [judgement.safe, judgement.live, judgement.lean].map(|has_it| if has_it { '★' } else { '☆' });
        let spent: Vec<u64> = judgement.figures.iter().map(|(_, spent)| *spent).collect();
        if index == 0 {
            assert!(judgement.lean, "the reference should have all stars\n{}", verdict(&judgement));
            let known: Vec<u64> = W::FIGURES.iter().map(|figure| figure.reference).collect();
            assert_eq!(spent, known, "the reference's figures in {}::FIGURES", std::any::type_name::<W>());
        }
        let mut row = vec![json!(name), json!(marks.iter().collect::<String>())];
        row.extend(spent.iter().map(|spent| json!(spent)));
        // A design that never comes to the end of a run has no figures.
        row.resize(2 + W::FIGURES.len(), json!("–"));
        format!("    {}", json!(row))
    });
    let rows = rows.collect::<Vec<_>>().join(",\n");
    let mut columns = vec![json!({ "name": "answer", "unit": "" }), json!({ "name": "stars", "unit": "" })];
    columns.extend(W::FIGURES.iter().map(|figure| json!({ "name": figure.name, "unit": figure.unit })));
    let columns = columns.iter().map(|column| format!("    {column}")).collect::<Vec<_>>().join(",\n");
    let table = format!(
        "{{\n  \"kind\": \"table\",\n  \"title\": {},\n  \"columns\": [\n{columns}\n  ],\n  \"rows\": [\n{rows}\n  ]\n}}\n",
        json!(title)
    );
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../book/src/traces/designs")
        .join(format!("{file}.json"));
    if std::env::var_os("STORM_RECORD").is_some() {
        fs::write(&path, &table).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    }
    let known = fs::read_to_string(&path).unwrap_or_default().replace("\r\n", "\n");
    assert_eq!(known, table, "{file}.json is not what comes out today: STORM_RECORD=1 writes it anew");
}
