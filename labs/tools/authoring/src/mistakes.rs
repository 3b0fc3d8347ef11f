//! `cargo workbook author mistakes`: proof that each known wrong answer is caught and named.
//!
//! For each lab, a crate is generated under `target/mistakes`. It is the solution, but each region has
//! [suite_runner](crate::suite_runner). The crate is built once. A first run without a mistake must
//! pass. Then each mistake gets a run: only that mistake's exercise must fail, with the recorded fingerprint.
//!
//! The first run also records which exercises use which regions. A mistake cannot change an exercise that
//! does not use its region, so such exercises are skipped. In a lab with independent answers, this saves most
//! of the work.

mod core_only;
pub(crate) mod patches;

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail};
use formats::catalog::{Catalog, Mistake};
use formats::copy::{Choice, Source};
use formats::files;
use formats::report::{Report, Score, State};
use lessons::exercise_id::ExerciseId;
use lessons::labs::Lab;
use node_control::Purpose;
use repository::Repo;

use crate::check::questions::wrong_choices;
use crate::suite_runner::{self, Runner};

/// The timeout for a mistake that loops forever (none does at present). It is high so that slow node
/// simulations on a busy machine do not reach it.
pub(crate) const TIMEOUT_MS: &str = "60000";

/// Returns true if every mistake is caught, is recognised, and behaves as the questions claim.
pub(crate) fn mistakes(repo: &Repo, lab: &Lab, record: bool, sample: bool) -> Result<bool> {
    let exercises = repo.exercises(lab)?;
    println!("\n  Lab {} · {}", lab.id, lab.title);
    if lab.has_programs() {
        return patches::mistakes(repo, lab, record, sample);
    }
    let sources = formats::copy::reference(&repo.path(&lab.solution))?;
    let unwritten = core_only::choices(&exercises, &sources);
    let runner = build(repo, lab, &sources, &unwritten)?;
    let (clean, reached) = runner.run_unchanged(&exercises)?;
    let mut good = true;
    for score in clean.open() {
        println!("  ✗ without a mistake, {score}");
        good = false;
    }
    for (what, holds) in core_only::check(&runner, &exercises, &unwritten)? {
        println!("  {} {what}", if holds { "✓" } else { "✗ expected:" });
        good &= holds;
    }
    let recorded = repo.catalog(lab)?;
    let needs = |id: ExerciseId| -> Option<Vec<String>> {
        let others = exercises.iter().map(|other| other.id).filter(|other| *other != id);
        Some(others.filter(|other| reached.contains(&(id, *other))).map(String::from).collect())
    };
    for id in exercises.iter().map(|exercise| exercise.id) {
        let was = recorded.exercise(&id.to_string()).and_then(|exercise| exercise.needs.clone());
        if !record && was.is_some() && was != needs(id) {
            println!("  ✗ {id} now needs other exercises, {:?}; record again", needs(id).unwrap_or_default());
            good = false;
        }
    }
    let questions = lessons::questions::load(&repo.root, lab.id)?;
    let mut found: BTreeMap<(ExerciseId, String), Failure> = BTreeMap::new();
    for exercise in &exercises {
        for mistake in &exercise.mistakes {
            let name = format!("{}/{}", exercise.id, mistake.name);
            let untouched = exercises
                .iter()
                .map(|other| other.id)
                .filter(|other| *other != exercise.id && !reached.contains(&(*other, exercise.id)));
            let report = runner.run_with(&name, untouched)?;
            let outcome = caught(&report, exercise.id)
                .map(|fingerprint| Failure { fingerprint, run: runner.failed_run_checksum() });
            let expected = failure(&recorded, exercise.id, &mistake.name);
            let is_named = report.open().any(|score| cause(score) == Some(&mistake.name));
            let problem = match &outcome {
                Err(error) => Some(error.to_string()),
                Ok(failure) => same_fingerprint(&found, exercise.id, &failure.fingerprint).or_else(|| {
                    let is_recorded = *failure == expected && is_named;
                    (!record && !is_recorded)
                        .then(|| changed_fingerprint(&expected.fingerprint, &failure.fingerprint))
                }),
            };
            let mut problems = Vec::from_iter(problem);
            problems.extend(wrong_choices(&questions, exercise.id, &mistake.name, &runner.failed_run()));
            if problems.is_empty() {
                println!("  ✓ {name}");
            }
            for problem in problems {
                println!("  ✗ {name}: {problem}");
                good = false;
            }
            if let Ok(failure) = outcome {
                found.insert((exercise.id, mistake.name.clone()), failure);
            }
        }
    }
    if record {
        write_catalog(repo, lab, needs, &found)?;
    }
    Ok(good)
}

/// Records these fingerprints, which are keyed by exercise and mistake.
pub(crate) fn write_catalog(
    repo: &Repo,
    lab: &Lab,
    needs: impl Fn(ExerciseId) -> Option<Vec<String>>,
    found: &BTreeMap<(ExerciseId, String), Failure>,
) -> Result<()> {
    let mut catalog = repo.catalog(lab)?;
    for exercise in &mut catalog.exercises {
        let id = ExerciseId::of(&exercise.id);
        exercise.needs = needs(id);
        for mistake in &mut exercise.mistakes {
            let failure = found.get(&(id, mistake.name.clone())).cloned().unwrap_or_default();
            (mistake.fingerprint, mistake.run) = (failure.fingerprint, failure.run);
        }
    }
    let path = lab.suite().join("catalog.json");
    files::write(&repo.path(&path), &catalog.to_json())?;
    println!("  Recorded {} fingerprints in {}.", found.len(), files::slashes(&path));
    Ok(())
}

/// The fingerprint of the failure, if exactly this exercise failed.
pub(crate) fn caught(report: &Report, id: ExerciseId) -> Result<String> {
    let own =
        report.exercises.iter().find(|score| score.id == id).context("the exercise is not in the suite")?;
    if let Some(other) = report.open().find(|score| score.id != id) {
        bail!("also breaks {} ({})", other.id, other.state);
    }
    match (own.state, &own.diagnosis) {
        (State::Failed, Some(diagnosis)) => Ok(diagnosis.fingerprint.clone()),
        (State::Failed, None) => bail!("fails without a fingerprint, which suggests a bug in the suite"),
        (State::Passed, _) => bail!("is not caught: the exercise passes"),
        (state, _) => bail!("the exercise is {state} instead of failed"),
    }
}

/// The name of the known mistake that the verdict gives as the cause.
pub(crate) fn cause(score: &Score) -> Option<&String> {
    score.diagnosis.as_ref()?.mistake.as_ref()
}

/// Reports another mistake of the exercise that has the same fingerprint.
pub(crate) fn same_fingerprint(
    found: &BTreeMap<(ExerciseId, String), Failure>,
    id: ExerciseId,
    fingerprint: &str,
) -> Option<String> {
    let same = found.iter().find(|((other, _), seen)| *other == id && seen.fingerprint == fingerprint);
    same.map(|((_, name), _)| format!("has the same fingerprint as {name}: \"{fingerprint}\""))
}

pub(crate) fn changed_fingerprint(expected: &str, fingerprint: &str) -> String {
    if expected.is_empty() {
        return "its fingerprint is not recorded; run `cargo workbook author mistakes --record`".to_string();
    }
    format!(
        "its fingerprint or its run has changed; review it, then record again\n      was {expected}\n      is  {fingerprint}"
    )
}

fn build(repo: &Repo, lab: &Lab, sources: &[Source], unwritten: &[Choice]) -> Result<Runner> {
    let mut all = lessons::mistakes::choices(&repo.path(&lab.solution), sources)?;
    all.extend_from_slice(unwritten);
    let built = suite_runner::build(repo, lab, Purpose::Mistakes, sources, &all, None, TIMEOUT_MS)?;
    built.map_err(|errors| suite_runner::compile_failure("mistakes", &errors))
}

/// How a known mistake fails. See the fields of [`Mistake`].
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Failure {
    /// What the verdict recognises the mistake by.
    pub(crate) fingerprint: String,
    /// The checksum of the failing run.
    pub(crate) run: Option<String>,
}

/// The recorded failure of a mistake, or an empty one.
pub(crate) fn failure(catalog: &Catalog, id: ExerciseId, mistake: &str) -> Failure {
    let known = catalog
        .exercise(&id.to_string())
        .and_then(|entry| entry.mistakes.iter().find(|known| known.name == mistake));
    known.cloned().map(|Mistake { fingerprint, run, .. }| Failure { fingerprint, run }).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use formats::report::Diagnosis;

    use super::*;

    #[test]
    fn a_known_mistake_must_fail_its_own_exercise_and_no_other() {
        let score = |id: &str, state| {
            let diagnosis = Some(Diagnosis { fingerprint: format!("of {id}"), mistake: None });
            Score { id: id.into(), state, diagnosis, ..Score::default() }
        };
        let caught = |own, other| {
            caught(&Report::new(0, vec![score("0.1", own), score("0.2", other)], None), ExerciseId::of("0.1"))
        };
        assert_eq!(caught(State::Failed, State::Passed).unwrap(), "of 0.1");
        let error = |own, other| caught(own, other).unwrap_err().to_string();
        assert_eq!(error(State::Passed, State::Passed), "is not caught: the exercise passes");
        assert_eq!(error(State::Failed, State::Failed), "also breaks 0.2 (failed)");
    }
}
