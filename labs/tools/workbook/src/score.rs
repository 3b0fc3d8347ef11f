//! `cargo workbook score`.

use anyhow::Result;
use formats::report::{Report, State, Understanding};
use lessons::exercise_id::{self, ExerciseId};
use lessons::exercises::Exercise;
use lessons::questions::{self, Question};
use repository::{LabName, Progress, Repo};
use serde_json::Value;
use terminal::say;

use crate::evening::Evening;
use crate::evening_route::ids_in;
use crate::{next, overview};

/// Scores the named labs and exercises, all labs, or the current lab. Returns true if everything passes. With
/// `all`, exercises that are not started do not count as failures.
pub(crate) fn score_all(repo: &Repo, names: &[LabName], all: bool, json: bool) -> Result<bool> {
    names.iter().try_for_each(|name| require(repo, *name))?;
    let is_default = names.is_empty() && !all;
    let names = &if is_default { default_names(repo)? } else { names.to_vec() };
    let labs = repo.labs.iter().filter(|lab| all || names.iter().any(|name| name.lab == lab.id));
    let mut reports = Vec::new();
    let mut passed = true;
    for lab in labs {
        let mut report = repo.score(lab, &named_exercises(names, lab.id), all, !json)?;
        if json {
            add_understanding(&mut report, &Progress::load(repo)?, &questions::load(&repo.root, lab.id)?);
        }
        let good = match &report.task {
            _ if all => report.exercises.iter().all(|score| score.state != State::Failed),
            // As in `cargo test`, a design task decides the result only if it is scored alone.
            Some(task) if report.exercises.is_empty() => task.state == State::Passed,
            _ if lab.has_programs() && named_exercises(names, lab.id).is_empty() => {
                report.points > 0 && report.open().all(|score| score.state != State::Failed)
            }
            _ => report.points == report.of,
        };
        passed &= good && report.error.is_none();
        reports.push(report.to_json());
    }
    if json {
        let one = if reports.len() == 1 { reports.remove(0) } else { Value::Array(reports) };
        println!("{one:#}");
    } else if is_default && passed {
        // The score does not know the order of the evening.
        if let Some(evening) = Evening::for_defaults(repo)? {
            overview::next_in_evening(repo, &evening, &[])?;
        }
    }
    Ok(passed)
}

/// What `score` and `watch` take without an argument: one step of the evening, or else the default lab. The
/// list is never empty, and all its names are in one lab.
pub(crate) fn default_names(repo: &Repo) -> Result<Vec<LabName>> {
    match Evening::for_defaults(repo)? {
        Some(evening) => Ok(ids_in(evening.lab_to_score(repo)?).into_iter().map(LabName::from).collect()),
        None => Ok(vec![LabName::of_lab(next::default_lab(repo)?.id)]),
    }
}

/// Adds the quiz results to a lab's report.
fn add_understanding(report: &mut Report, progress: &Progress, questions: &[Question]) {
    report.questions = Some(progress.understanding(questions));
    for score in &mut report.exercises {
        let understood = progress.understood(ExerciseId::of(&score.id), questions);
        score.understanding = Some(Understanding { written: score.state == State::Passed, understood });
    }
}

/// Scores the restored answer, or the progress would keep the result of the discarded code. A pass takes one
/// line, so that the experiment's output stays on the screen.
pub(crate) fn score_restored(repo: &Repo, name: LabName) -> Result<()> {
    let (lab, Exercise { id, .. }) = repo.find_exercise(name)?;
    repo.failing_now(&lab, vec![id])?;

    let progress = Progress::load(repo)?;
    if repo.stale_exercises(&lab, &progress)?.contains(&id) {
        // The lab does not compile, and the compiler has just said why.
        return Ok(());
    }
    if progress.passed(id) {
        say!("  {id} passes its test.");
        return Ok(());
    }
    score_all(repo, &[name], false, false).map(drop)
}

/// Scores the code in a lab or an exercise that has no score, for a command that depends on the result. The
/// default is the current lab.
pub(crate) fn score_unscored(repo: &Repo, name: Option<LabName>) -> Result<()> {
    let progress = Progress::load(repo)?;
    let lab = match name {
        Some(name) => repo.lab(name.lab)?,
        None => &repo.labs[next::current(repo, &progress).unwrap_or(0)],
    };
    let mut ids = progress.unscored(repo, lab)?;
    ids.retain(|id| name.is_none_or(|name| name.id().is_none_or(|named| named == *id)));
    if ids.is_empty() {
        return Ok(());
    }
    say!("\n  No score is stored for your code of {}. Scoring it now …", exercise_id::join(&ids, ", "));
    // If the lab does not compile, the compiler's messages say so, and the exercises do not pass.
    repo.score_quietly(lab, &ids).map(drop)
}

/// Fails if the lab or exercise does not exist.
pub(crate) fn require(repo: &Repo, name: LabName) -> Result<()> {
    match name.id() {
        Some(id) => repo.find_exercise(id).map(drop),
        None => repo.lab(name.lab).map(drop),
    }
}

/// The named exercises of one lab. An empty list means the whole lab.
pub(crate) fn named_exercises(names: &[LabName], lab: u32) -> Vec<ExerciseId> {
    let own = names.iter().filter(|name| name.lab == lab);
    own.map(|name| name.id()).collect::<Option<_>>().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use formats::report::Score;
    use serde_json::json;

    use super::*;

    #[test]
    fn the_json_report_includes_quiz_results() {
        let (_folder, repo) = repository::fixture::small_workbook();
        let mut progress = Progress::default();
        progress.questions.entry("first".into()).or_default().streak = 1;
        let score = |id: ExerciseId, state| Score { id: id.into(), state, ..Score::default() };
        let mut report = Report::new(
            0,
            vec![score(ExerciseId::of("0.1"), State::Passed), score(ExerciseId::of("0.2"), State::Failed)],
            None,
        );
        add_understanding(&mut report, &progress, &questions::load(&repo.root, 0).unwrap());
        let json = report.to_json();
        let pair = |index: usize| ["written", "understood"].map(|name| json["exercises"][index].get(name));
        assert_eq!(json["questions"], json!({"understood": 1, "of": 2}));
        assert_eq!(pair(0), [Some(&json!(true)), Some(&json!(false))]);
        assert_eq!(pair(1), [Some(&json!(false)), Some(&Value::Null)]);
    }

    #[test]
    fn selecting_a_whole_lab_overrides_a_selection_of_its_exercises() {
        let names = ["5.1", "2.3", "5.4", "2"].map(|name| name.parse().unwrap());
        assert_eq!(named_exercises(&names, 5), ["5.1", "5.4"].map(ExerciseId::of));
        assert!(named_exercises(&names, 2).is_empty());
    }
}
