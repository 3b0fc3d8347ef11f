//! `cargo workbook author mutants`: tests the suites and their help with mistakes that nobody has declared.
//!
//! A mutant is a reference answer with one small change, which a learner could make too. Its exercise must
//! fail, and neither the cause nor the hints may be about another function. A mutant that passes must be
//! listed as a correct answer.
//! All mutants share one build: each is an [alternative body](crate::author::choices) of a marked region.

mod deletions;
mod replacements;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use anyhow::{Context, Result, ensure};
use formats::report::Score;
use lessons::hints::{self, Topic};
use regions::copy::{self, Choice, Source};
use serde::Deserialize;

use crate::author::choices::{self, Runner};
use crate::author::mistakes::cause;
use crate::copies::Purpose;
use crate::exercises::{self, Exercise};
use crate::repo::{self, Lab, Repo};

/// How long to wait for a mutant that loops.
const TIMEOUT_MS: &str = "5000";
/// The height of a small terminal.
const MAX_ROWS: usize = 24;
/// The mutants of a solution that are correct answers. Their names quote the reference answers, so the list
/// is in a folder that handouts omit.
const SURVIVORS: &str = "tests/survivors.toml";

struct Mutant<'a> {
    /// The region and the change. It has no line number, so that it survives edits elsewhere.
    name: String,
    exercise: &'a Exercise,
    /// The label of the region.
    function: Option<String>,
    choice: Choice,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Survivors {
    survivor: Vec<Survivor>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Survivor {
    mutants: Vec<String>,
    /// Why these mutants are correct answers.
    why: String,
}

/// Tests the mutants of a lab or of some exercises. Returns false if it has printed a problem.
pub(crate) fn mutants(repo: &Repo, lab: &Lab, is_wanted: &dyn Fn(&Exercise) -> bool) -> Result<bool> {
    println!("\n  Lab {} · {}", lab.id, lab.title);
    let (exercises, skipped): (Vec<_>, Vec<_>) = exercises::load(repo, lab)?.into_iter().partition(is_wanted);
    let sources = copy::reference(&repo.path(&lab.solution))?;
    let mut mutants = generate(&replacements::list(repo, lab)?, &sources, &exercises);
    let runner = build(repo, lab, &sources, &mut mutants)?;
    ensure!(
        runner.run_unchanged(&exercises)?.0.open().next().is_none(),
        "the solution itself does not pass, so its mutants cannot be tested"
    );
    let topics = hints::load(&repo.path(&lab.solution))?;
    let mut listed = survivors(repo, lab)?;
    listed.retain(|name| skipped.iter().all(|other| name.split([' ', ':']).next() != Some(&other.id)));
    let (mut detected, mut named, mut with_topic, mut fitting) = (0, 0, 0, 0);
    let (mut problems, mut log) = (Vec::new(), String::new());
    for mutant @ Mutant { name, .. } in &mutants {
        let (report, screen) = runner.screen(&mutant.choice.name, &mutant.exercise.id)?;
        let Some(score) = report.open().next() else {
            problems.extend((!listed.remove(name)).then(|| format!("not detected: {name}")));
            continue;
        };
        let topic = crate::hints::of_failure(&topics, score);
        problems.extend(misleading(mutant, score, topic).map(|what| format!("{what}: {name}")));
        detected += 1;
        named += usize::from(cause(score).is_some());
        with_topic += usize::from(topic.is_some());
        match screen.trim_matches('\n').lines().count() {
            rows if rows > MAX_ROWS => println!("  ! a verdict of {rows} rows: {name}"),
            _ => fitting += 1,
        }
        let fingerprint = score.diagnosis.as_ref().map_or("", |diagnosis| &diagnosis.fingerprint);
        let topic = topic.map_or("none".into(), Topic::name);
        writeln!(log, "Mutant: {name}\nFingerprint: {fingerprint}\nTopic: {topic}\n{screen}")?;
    }
    problems.extend(listed.iter().map(|name| format!("listed in {SURVIVORS}, but not a survivor: {name}")));
    problems.iter().for_each(|problem| println!("  ✗ {problem}"));
    let path = runner.crate_dir.join("verdicts.txt");
    repo::write(&path, &log)?;
    println!("  {detected} of {} mutants are detected. Their verdicts: {}", mutants.len(), path.display());
    println!("  {named} get a cause, and {with_topic} get the hints of a topic.");
    println!("  {fitting} of {detected} verdicts fit on {MAX_ROWS} rows.");
    Ok(problems.is_empty())
}

/// Describes the help that would send the learner to another function than the mutated one.
fn misleading(mutant: &Mutant<'_>, score: &Score, topic: Option<&Topic>) -> Option<String> {
    let known = mutant.exercise.mistakes.iter().find(|mistake| cause(score) == Some(&mistake.name));
    let about = |help: &str, function: &Option<String>| {
        function
            .as_ref()
            .filter(|_| *function != mutant.function)
            .map(|other| format!("{help} about {other}"))
    };
    known.and_then(|known| about("a cause", &known.region)).or_else(|| about("hints", &topic?.function))
}

/// The names of the mutants that are listed as correct answers.
fn survivors(repo: &Repo, lab: &Lab) -> Result<BTreeSet<String>> {
    let path = repo.path(&lab.solution).join(SURVIVORS);
    if !path.exists() {
        return Ok(BTreeSet::new());
    }
    let Survivors { survivor } =
        toml::from_str(&repo::read(&path)?).with_context(|| path.display().to_string())?;
    ensure!(survivor.iter().all(|one| !one.why.trim().is_empty()), "{}: a `why` is empty", path.display());
    Ok(survivor.into_iter().flat_map(|one| one.mutants).collect())
}

fn generate<'a>(
    all: &[replacements::Mutant],
    sources: &[Source],
    exercises: &'a [Exercise],
) -> Vec<Mutant<'a>> {
    let (mut mutants, mut counts) = (Vec::new(), BTreeMap::new());
    for source in sources {
        for region in &source.regions {
            let Some(exercise) = exercises.iter().find(|exercise| exercise.id == region.id) else { continue };
            let deleted = deletions::of_body(&region.body(&source.text));
            for (change, body) in replacements::of_region(all, source, region).into_iter().chain(deleted) {
                let name = format!("{}: {change}", region.name());
                let count = *counts.entry(name.clone()).and_modify(|count| *count += 1).or_insert(1);
                let name = if count == 1 { name } else { format!("{name} ({count})") };
                let choice =
                    Choice { name: format!("{}/{}", region.id, mutants.len()), region: region.name(), body };
                mutants.push(Mutant { name, exercise, function: region.label.clone(), choice });
            }
        }
    }
    mutants
}

/// Builds the suite with the mutants, dropping those that do not compile.
fn build(repo: &Repo, lab: &Lab, sources: &[Source], mutants: &mut Vec<Mutant<'_>>) -> Result<Runner> {
    loop {
        let bodies: Vec<Choice> = mutants.iter().map(|mutant| mutant.choice.clone()).collect();
        let errors = match choices::build(repo, lab, Purpose::Mutants, sources, &bodies, TIMEOUT_MS)? {
            Ok(runner) => return Ok(runner),
            Err(errors) => errors,
        };
        mutants
            .retain(|mutant| errors.iter().all(|error| error.choice.as_ref() != Some(&mutant.choice.name)));
        if mutants.len() == bodies.len() {
            return Err(choices::compile_failure("mutants", &errors));
        }
    }
}
