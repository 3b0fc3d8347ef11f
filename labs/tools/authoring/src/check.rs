//! `cargo workbook author check`: what CI requires of every lab.

mod book;
mod hint_topics;
pub(crate) mod questions;
mod quoted_runs;
mod released_answers;

use std::collections::BTreeSet;

use anyhow::Result;
use formats::files;
use formats::report::State;
use lessons::exercises::Exercise;
use lessons::labs::Lab;
use repository::{Repo, read_source};
use updater::Handout;

pub(crate) use self::released_answers::ReleasedAnswers;

/// The problems found, one sentence each.
pub(crate) type Problems = Vec<String>;

/// Prints all problems, and returns true if there are none. Checks the files first, and builds the labs in
/// `scored` only if all files are valid. The `released` answers must work in them, too.
pub(crate) fn check(repo: &Repo, scored: &[Lab], released: Option<&ReleasedAnswers>) -> Result<bool> {
    let mut problems = Problems::new();
    let with_code = Handout::load(repo)?.is_none();
    let minutes = book::minutes(repo)?;
    for lab in &repo.labs {
        generated(repo, lab, &mut problems)?;
        declared(&repo.exercises(lab)?, lab, with_code, &mut problems);
        patches_fit(repo, lab, &mut problems)?;
        hint_topics::check(repo, lab, &mut problems)?;
        if let Some(task) = repo.design_task(lab)? {
            declared_task(&task, lab, &mut problems);
        }
        for exercise in repo.exercises_and_task(lab)? {
            book::check(repo, &exercise, &minutes, &mut problems);
            let test_file = repository::test_file(lab, &exercise);
            if !repo.path(&test_file).is_file() {
                problems.push(format!("{test_file} is missing; the verdict of {} names it", exercise.id));
            }
        }
    }
    questions::check(repo, &mut problems)?;
    if let Some(released) = released {
        released.check_regions(repo, &mut problems)?;
    }
    if problems.is_empty() {
        for lab in scored {
            let before = problems.len();
            untouched_is_red(repo, lab, &mut problems)?;
            quoted_runs::check(repo, lab, &mut problems)?;
            solution_is_green(repo, lab, &mut problems)?;
            if let Some(released) = released {
                released.score(repo, lab, &mut problems)?;
            }
            let result = if problems.len() == before { "good" } else { "BAD" };
            println!("  lab {} {}: {result}", lab.id, lab.title);
        }
    }
    for problem in &problems {
        println!("  ✗ {problem}");
    }
    if problems.is_empty() && scored.is_empty() {
        println!("  Exercises, questions and the book agree.");
    }
    Ok(problems.is_empty())
}

/// Checks that the generated files are up to date.
fn generated(repo: &Repo, lab: &Lab, problems: &mut Problems) -> Result<()> {
    for (path, expected) in repo.generated_files(lab)?.into_iter().chain(repo.solution_root(lab)?) {
        let shown = files::slashes(&path);
        // `read_source` normalises line endings.
        let Ok(found) = read_source(&repo.path(&path)) else {
            problems.push(format!("{shown} is missing; run `cargo workbook author generate`"));
            continue;
        };
        if let Some((line, found, expected)) = first_difference(&found, &expected) {
            problems.push(format!(
                "{shown}:{line} differs from what is generated from the solution (run `author generate`, or reset the lab):\n      \
                 found     {found}\n      generated {expected}"
            ));
        }
    }
    for path in crate::generate::orphans(repo, lab)? {
        problems.push(format!("{} has no counterpart in the solution", files::slashes(&path)));
    }
    Ok(())
}

/// The number (from 1) of the first line in which two texts differ, and both versions of it.
fn first_difference<'a>(found: &'a str, expected: &'a str) -> Option<(usize, &'a str, &'a str)> {
    let lines = |text| str::split(text, '\n').chain(["(end of file)"]);
    let (number, (found, expected)) =
        (1..).zip(lines(found).zip(lines(expected))).find(|(_, (a, b))| a != b)?;
    Some((number, found, expected))
}

/// Checks that each exercise declares everything that a learner will see.
fn declared(exercises: &[Exercise], lab: &Lab, with_code: bool, problems: &mut Problems) {
    if exercises.is_empty() {
        problems.push(format!("lab {} has no exercises", lab.id));
    }
    if exercises.iter().filter(|exercise| exercise.recommended).count() > 1 {
        problems.push(format!("lab {} recommends more than one extra", lab.id));
    }
    for exercise in exercises {
        let mut report = |what: &str| {
            let folder = files::slashes(&lab.solution);
            problems.push(format!("{folder}/exercises/{}.toml: {what}", exercise.id));
        };
        if exercise.core && exercise.recommended {
            report("is a core exercise, but only an extra can be recommended");
        }
        if exercise.points == 0 {
            report("is worth no points");
        }
        if exercise.hints.len() != 3 || exercise.hints.iter().any(|hint| hint.trim().is_empty()) {
            report("needs three hints: a nudge, the rule, a sketch");
        }
        if exercise.mistakes.len() < 2 {
            report("needs at least two known mistakes");
        }
        let names: BTreeSet<_> = exercise.mistakes.iter().map(|mistake| &mistake.name).collect();
        if names.len() < exercise.mistakes.len() {
            report("has two mistakes of the same name");
        }
        if exercise.mistakes.iter().any(|mistake| mistake.why.trim().is_empty()) {
            report("has a mistake without a why");
        }
        if with_code && exercise.mistakes.iter().any(|mistake| mistake.body.is_none()) {
            report("has a mistake without a body");
        }
        let section = exercise.chapter.split_once('#');
        if !section.is_some_and(|(page, anchor)| page.ends_with(".html") && !anchor.is_empty()) {
            report("`chapter` should look like ch00-the-wire.html#lengths-are-claims");
        }
        if exercise.rule.trim().is_empty() || exercise.title.trim().is_empty() {
            report("needs a title and a rule");
        }
        if lab.layer && exercise.credit.as_ref().is_none_or(|credit| credit.phrase.trim().is_empty()) {
            report("needs a [credit]: the phrase with which a node's log credits the learner's code");
        }
        if exercise.id.lab != lab.id {
            report("belongs to another lab");
        }
    }
}

/// Checks that each patch still applies, and that the section to which its verdict links exists.
fn patches_fit(repo: &Repo, lab: &Lab, problems: &mut Problems) -> Result<()> {
    let solution = repo.path(&lab.solution);
    for Exercise { id, file, chapter, .. } in repo.exercises(lab)? {
        for patch in lessons::patches::load(&solution, &id.to_string())? {
            let name = format!("{}/patches/{id}.toml, {}", files::slashes(&lab.solution), patch.name);
            if patch.apply(&read_source(&solution.join(&file))?).is_none() {
                problems.push(format!("{name}: `old` must occur exactly once in {file}"));
            }
            let section = formats::catalog::stage_section(&chapter, &patch.stage);
            if repo.section(&section).is_none() {
                problems.push(format!("{name}: the book has no section {section}"));
            }
        }
    }
    Ok(())
}

/// Checks the declaration of a design task, which has neither points nor mistakes.
fn declared_task(task: &Exercise, lab: &Lab, problems: &mut Problems) {
    let file = format!("{}/exercises/{}.toml", files::slashes(&lab.solution), task.id);
    if task.recommended {
        problems.push(format!("{file}: is a design task, but only an extra can be recommended"));
    }
    let texts = [&task.title, &task.chapter, &task.rule];
    if texts.iter().any(|text| text.trim().is_empty()) || task.hints.len() != 3 || task.points != 0 {
        problems.push(format!(
            "{file}: a task needs a title, a chapter, a promise and three hints, and has no points"
        ));
    }
}

fn untouched_is_red(repo: &Repo, lab: &Lab, problems: &mut Problems) -> Result<()> {
    let package = lab.package();
    let Some(report) = repo.run_suite(&package, &[], false)? else {
        problems.push(format!("`cargo test -p {package}` gives no score"));
        return Ok(());
    };
    if report.points != 0 {
        problems.push(format!("the starter of {package} scores {} points", report.points));
    }
    let states = report.exercises.iter().map(|score| (&score.id, score.state));
    for (id, state) in states.chain(report.task.iter().map(|task| (&task.id, task.state))) {
        if state != State::NotStarted {
            problems.push(format!("the starter of {id} is {state} instead of not-started"));
        }
    }
    let declared: Vec<String> = repo.exercises(lab)?.iter().map(|exercise| exercise.id.to_string()).collect();
    let scored: Vec<&str> = report.exercises.iter().map(|score| score.id.as_str()).collect();
    let suite = files::slashes(&lab.suite().join("suite.rs"));
    problems.extend(suite_gaps(&declared, &scored).iter().map(|gap| format!("{suite}: {gap}")));
    Ok(())
}

/// Compares the IDs of the declared exercises with those that the suite scores. Each needs exactly one check.
fn suite_gaps(declared: &[String], scored: &[&str]) -> Problems {
    let mut gaps = Problems::new();
    for id in declared {
        let checks = scored.iter().filter(|scored_id| *scored_id == id).count();
        if checks != 1 {
            gaps.push(format!("exercise {id} needs one `Check`, and has {checks}"));
        }
    }
    for id in scored {
        if !declared.iter().any(|declared_id| declared_id == id) {
            gaps.push(format!("{id} has a `Check`, but no exercises/{id}.toml declares it"));
        }
    }
    gaps
}

fn solution_is_green(repo: &Repo, lab: &Lab, problems: &mut Problems) -> Result<()> {
    let package = lab.solution_package();
    let Some(report) = repo.run_suite(&package, &[], false)? else {
        problems.push(format!("`cargo test -p {package}` gives no score"));
        return Ok(());
    };
    problems.extend(report.open().map(|score| format!("{package}: {score}")));
    if let Some(task) = report.task.filter(|task| !task.stars.all()) {
        problems.push(format!("{package} does not earn all stars: {:?}", task.stars));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_declared_exercise_needs_exactly_one_check() {
        let declared = ["3.1", "3.2", "3.10"].map(String::from);
        assert_eq!(suite_gaps(&declared, &["3.1", "3.2", "3.10"]), Problems::new());
        let expected = [
            "exercise 3.1 needs one `Check`, and has 2",
            "exercise 3.10 needs one `Check`, and has 0",
            "3.11 has a `Check`, but no exercises/3.11.toml declares it",
        ];
        assert_eq!(suite_gaps(&declared, &["3.1", "3.1", "3.2", "3.11"]), expected);
    }

    #[test]
    fn the_first_differing_line_is_reported() {
        assert_eq!(first_difference("a\nb\n", "a\nb\n"), None);
        assert_eq!(first_difference("a\nb\n", "a\nc\n"), Some((2, "b", "c")));
        assert_eq!(first_difference("a", "a\nc\n"), Some((2, "(end of file)", "c")));
        assert_eq!(first_difference("a", "a\n").map(|found| found.0), Some(2));
    }
}
