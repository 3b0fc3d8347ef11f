//! Assertions for testing a design task with known answers.

pub mod figure;
pub mod planted;
pub mod stages;
mod verdict_check;

use std::fs;
use std::ops::Range;
use std::path::Path;

use design::Launch;
use serde_json::json;

use crate::judge::judge_without_stages;
use crate::{AIMED, ALL_FAULTS, DEFAULT_SEEDS, FIRST_TARGETED, Judgement, LONG, Request, Star, World, judge};

/// The stars of an answer, with the verdict that it gets once it passes the named stages.
///
/// # Panics
/// If the answer is not deterministic, or if it is safe and live but fails a stage.
pub fn judged<W: World>(launch: Launch<W::Task>) -> Judgement {
    let judgement =
        judge_without_stages::<W>(launch, Request { seeds: DEFAULT_SEEDS, only: None, until: None });
    if judgement.live {
        stages::assert_first_red_stage::<W>("a correct answer", launch, 0, ALL_FAULTS);
    }
    assert!(judgement.is_repeatable, "a known answer must be deterministic\n{}", verdict(&judgement));
    judgement
}

fn verdict(judgement: &Judgement) -> String {
    let figures =
        judgement.figures.iter().map(|(figure, spent)| format!("{}: {spent} {}\n", figure.name, figure.unit));
    let shown = judgement.shown.as_ref().map_or(String::new(), |shown| {
        let broken = shown.broken.as_ref().map_or("it panicked".to_string(), ToString::to_string);
        let gutter = |event: usize| if shown.needed.contains(&event) { '●' } else { ' ' };
        let rows = shown.timeline().into_iter().map(|(event, row)| format!("{} {row}", gutter(event)));
        let rows: Vec<String> = rows.collect();
        let timeline = if judgement.safe && judgement.live { shown.story.to_text() } else { rows.join("\n") };
        format!("seed {}: {broken}\n{timeline}", shown.seed)
    });
    figures.collect::<String>() + &shown
}

/// Asserts that the answer earns all stars, also in a sample of replays.
///
/// # Panics
/// If a star is missing. The message includes the trace.
pub fn earns<W: World>(name: &str, launch: Launch<W::Task>) {
    let judgement = judged::<W>(launch);
    assert!(judgement.lean, "{name} should have all stars\n{}", verdict(&judgement));
    passes_replays::<W>(name, launch);
}

fn replayed<W: World>(launch: Launch<W::Task>, seed: u64) -> Judgement {
    judge::<W>(launch, Request { seeds: DEFAULT_SEEDS, only: Some(seed), until: None }, &mut |_| ())
}

/// Asserts that a design with all stars keeps them in the replay of a storm of each kind. A learner runs such
/// a replay after correcting a mistake.
fn passes_replays<W: World>(name: &str, launch: Launch<W::Task>) {
    let long = (W::LONG_RUNS > 0).then_some(LONG.start);
    for seed in [16, FIRST_TARGETED + 8, AIMED.start + 3].into_iter().chain(long) {
        let judgement = replayed::<W>(launch, seed);
        assert!(judgement.lean, "{name} should pass the replay of seed {seed}\n{}", verdict(&judgement));
    }
}

/// Asserts that `star` is the first star that the answer loses, and that the verdict contains `text`.
/// The timeline must show every distinct step but the routine of a healthy beginning or,
/// if `text` has a second line, that faulty step.
/// For *lean*, the verdict must show a short stretch of a run, and its replay the same one.
///
/// # Panics
/// If the assertion fails, or the verdict is not deterministic. The message includes the trace.
pub fn loses<W: World>(name: &str, launch: Launch<W::Task>, star: Star, text: &str) {
    let judgement = judged_to_lose::<W>(name, launch, star, text);
    // Skip the determinism check for *lean*: it would rerun all storms, and `compare` covers it.
    if star == Star::Lean {
        let shown = judgement.shown.expect("a missing star is explained");
        let lines = shown.story.text_lines();
        assert!((2..=10).contains(&lines.len()), "{name} needs a short stretch of its run: {lines:#?}");
        let replayed = replayed::<W>(launch, shown.seed).shown.map(|shown| shown.story.text_lines());
        assert_eq!(replayed, Some(lines), "the replay of {name} shows another stretch");
    } else {
        assert_eq!(judged::<W>(launch), judgement, "the second verdict on {name} differs from the first");
    }
}

/// Asserts that the answer passes the random storms within budget, but loses `star` in a targeted storm.
///
/// # Panics
/// If the assertion fails. The message includes the trace.
pub fn loses_when_targeted<W: World>(name: &str, launch: Launch<W::Task>, star: Star, text: &str) {
    loses_only_in(FIRST_TARGETED..LONG.start, name, &judged_to_lose::<W>(name, launch, star, text));
}

/// Asserts that the answer passes all shorter storms within budget, but loses `star` in a long one.
///
/// # Panics
/// If the assertion fails. The message includes the trace.
pub fn loses_when_long<W: World>(name: &str, launch: Launch<W::Task>, star: Star, text: &str) {
    loses_only_in(LONG, name, &judged_to_lose::<W>(name, launch, star, text));
}

/// Asserts that the answer passes the random and the targeted storms within budget, but loses `star` in an
/// aimed storm.
///
/// # Panics
/// If the assertion fails. The message includes the trace.
pub fn loses_when_aimed<W: World>(name: &str, launch: Launch<W::Task>, star: Star, text: &str) {
    loses_only_in(AIMED, name, &judged_to_lose::<W>(name, launch, star, text));
}

fn loses_only_in(seeds: Range<u64>, name: &str, judgement: &Judgement) {
    let is_among = judgement.first_failure.is_some_and(|seed| seeds.contains(&seed));
    let is_cheap = judgement.figures.iter().all(|(figure, spent)| *spent <= figure.most);
    assert!(is_among && is_cheap, "{name} should pass all storms but {seeds:?}\n{}", verdict(judgement));
}

fn judged_to_lose<W: World>(name: &str, launch: Launch<W::Task>, star: Star, text: &str) -> Judgement {
    let judgement = judged::<W>(launch);
    let (text, faulty_step) = text.split_once('\n').map_or((text, None), |(text, step)| (text, Some(step)));
    let first = match judgement {
        Judgement { safe: false, .. } => Some(Star::Safe),
        Judgement { live: false, .. } => Some(Star::Live),
        Judgement { lean: false, .. } => Some(Star::Lean),
        _ => None,
    };
    let verdict = verdict(&judgement);
    assert_eq!(first, Some(star), "the first star that {name} loses\n{verdict}");
    assert!(verdict.contains(text), "the verdict on {name} does not say \"{text}\"\n{verdict}");
    if let Some(shown) = judgement.shown.as_ref().filter(|_| star != Star::Lean) {
        verdict_check::assert_complete(name, shown, faulty_step);
        assert_eq!(replayed::<W>(launch, shown.seed).shown, judgement.shown, "the replay of {name}");
    }
    judgement
}

/// Runs several answers, the reference first, and compares their stars and costs with the book's table in
/// `book/src/traces/designs/FILE.json`. With `STORM_RECORD=1`, it rewrites the table.
///
/// # Panics
/// If the table differs, if the reference lacks a star, or if its figures differ from the task's.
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
        if judgement.lean {
            passes_replays::<W>(name, *launch);
        }
        let mut row = vec![json!(name), json!(marks.iter().collect::<String>())];
        row.extend(spent.iter().map(|spent| json!(spent)));
        // A design that never completes a run has no figures.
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
    assert_recorded(file, &table);
}

/// Compares `text` with `book/src/traces/designs/FILE.json`. With `STORM_RECORD=1`, it writes that file
/// first.
fn assert_recorded(file: &str, text: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../../book/src/traces/designs")
        .join(format!("{file}.json"));
    if std::env::var_os("STORM_RECORD").is_some() {
        fs::write(&path, text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    }
    let known = fs::read_to_string(&path).unwrap_or_default().replace("\r\n", "\n");
    assert_eq!(known, text, "{file}.json is out of date: STORM_RECORD=1 regenerates it");
}
