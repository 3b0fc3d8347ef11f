//! Which lab the learner is in, and which exercise comes next.

use anyhow::{Context, Result};
use formats::catalog::Catalog;
use formats::finished_steps::FinishedSteps;
use formats::main_path::{self, AfterCore, Status};
use formats::report::{Report, State};
use lessons::exercise_id::ExerciseId;
use lessons::exercises::Exercise;
use lessons::labs::Lab;
use lessons::programs::Program;
use repository::{LastScore, Progress, Repo};

/// The index of the learner's current lab: the most recently scored one, or else the highest that is begun.
pub(crate) fn current(repo: &Repo, progress: &Progress) -> Option<usize> {
    current_with(repo, progress, |lab| progress.unscored(repo, lab).is_ok_and(|ids| !ids.is_empty()))
}

/// Like [`current`], for a caller that has already searched the labs for unscored code.
pub(crate) fn current_with(
    repo: &Repo,
    progress: &Progress,
    has_unscored: impl Fn(&Lab) -> bool,
) -> Option<usize> {
    let scored = repo.labs.iter().position(|lab| Some(lab.id) == progress.current_lab);
    scored.or_else(|| repo.labs.iter().rposition(|lab| progress.has_begun(lab) || has_unscored(lab)))
}

/// The first failing exercise in this lab, or by default in the learner's current lab. The exercises that
/// were scored last take precedence.
pub(crate) fn failing(repo: &Repo, lab: Option<u32>) -> Result<Option<Exercise>> {
    let progress = Progress::load(repo)?;
    let lab = match lab {
        Some(lab) => repo.lab(lab)?,
        None => &repo.labs[current(repo, &progress).unwrap_or(0)],
    };
    let selection = repo.selection(lab);
    let failing = repo.exercises_and_task(lab)?.into_iter().filter(|exercise| progress.failed(exercise.id));
    Ok(failing.min_by_key(|exercise| !selection.contains(&exercise.id)))
}

/// The exercise that the score of this lab leads to, while its core does not pass.
pub(crate) fn next_in_lab(repo: &Repo, progress: &Progress, lab: &Lab) -> Result<Option<Exercise>> {
    let (catalog, exercises) = (catalog(repo, lab)?, repo.exercises(lab)?);
    let find = |id: &str| exercises.iter().find(|exercise| exercise.id == ExerciseId::of(id));
    let status = |exercise: &Exercise| {
        let state = match progress.get(exercise.id).map(|entry| entry.state) {
            Some(LastScore::Was(state)) => state,
            Some(LastScore::Never) | None => State::NotStarted,
        };
        Status { state, is_started: repo.is_written(lab, exercise) }
    };
    let Some(next) = main_path::next_exercise(&catalog, |listed| find(&listed.id).map(status)) else {
        return Ok(None);
    };

    let scores = Report::read(&repo.last_score(lab)).unwrap_or_default().exercises;
    let blocker =
        scores.iter().find(|score| score.id == next.id).and_then(|score| score.blocked_by.as_deref());
    // The learner may have written the blocking exercise since, and scored it alone.
    let blocker = blocker.and_then(find).filter(|blocker| !progress.passed(blocker.id));
    Ok(blocker.or_else(|| find(&next.id)).cloned())
}

/// The steps that the score of this lab names once its core passes. Call this after the progress was saved.
pub(crate) fn after_core(repo: &Repo, lab: &Lab) -> Result<AfterCore> {
    Ok(AfterCore::find(&repo.root, &catalog(repo, lab)?, &FinishedSteps::read(&repo.root)))
}

fn catalog(repo: &Repo, lab: &Lab) -> Result<Catalog> {
    Catalog::read(&repo.root, lab.id)
        .with_context(|| format!("cannot read {}", lab.suite().join("catalog.json").display()))
}

/// The current lab until its core and design are done, then the next.
pub(crate) fn default_lab(repo: &Repo) -> Result<Lab> {
    let progress = Progress::load(repo)?;
    if let Some(lab) = current(repo, &progress).map(|index| &repo.labs[index]) {
        let is_open = |one: &Exercise| (one.core || one.world.is_some()) && !progress.done(one.id);
        if repo.exercises_and_task(lab)?.iter().any(is_open) {
            return Ok(lab.clone());
        }
    }
    let next = next(repo, &progress)?.map(|(lab, _)| lab);
    next.or_else(|| repo.labs.last().cloned()).context("there are no labs")
}

/// The next exercise to do, unless the learner takes the current lab's design task first. The order is: core
/// exercises, design tasks, core exercises of optional labs, extras, and whole programs. Within each kind,
/// the current lab comes first, then later labs, then skipped ones. The current lab never counts as optional.
/// A lab's recommended extra precedes its other extras.
fn next(repo: &Repo, progress: &Progress) -> Result<Option<(Lab, Exercise)>> {
    next_from(repo, progress, current(repo, progress))
}

/// Like [`next`], given the index of the current lab.
pub(crate) fn next_from(
    repo: &Repo,
    progress: &Progress,
    here: Option<usize>,
) -> Result<Option<(Lab, Exercise)>> {
    let (before, after) = repo.labs.split_at(here.unwrap_or(0));
    type Filter = fn(&Exercise) -> bool;
    let passes: [(bool, Filter); 5] = [
        (false, |exercise| exercise.core),
        (false, |exercise| exercise.world.is_some()),
        (true, |exercise| exercise.core && Program::of(&exercise.id.to_string()).is_none()),
        (true, |exercise| !exercise.core),
        (true, |_| true),
    ];
    for (with_detours, is_wanted) in passes {
        for (index, lab) in (before.len()..).zip(after).chain((0..).zip(before)) {
            if lab.detour && !with_detours && here != Some(index) {
                continue;
            }
            let is_next = |exercise: &Exercise| is_wanted(exercise) && !progress.done(exercise.id);
            let open = repo.exercises_and_task(lab)?.into_iter().filter(is_next);
            if let Some(exercise) = open.min_by_key(Exercise::priority) {
                return Ok(Some((lab.clone(), exercise)));
            }
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The next exercise for a learner in lab `here`, who has passed the core of these labs.
    fn after(here: Option<usize>, finished: impl IntoIterator<Item = usize>) -> Exercise {
        let repo = Repo::find().unwrap();
        let mut progress = Progress::default();
        let all = finished.into_iter().flat_map(|lab| repo.exercises(&repo.labs[lab]).unwrap());
        all.filter(|exercise| exercise.core)
            .for_each(|core| progress.exercise(core.id).state = LastScore::Was(State::Passed));
        next_from(&repo, &progress, here).unwrap().unwrap().1
    }

    #[test]
    fn core_exercises_are_suggested_before_optional_ones() {
        let lab = |exercise: Exercise| exercise.id.lab;
        assert_eq!(lab(after(None, [])), 1, "lab 0 is a detour");
        assert_eq!(lab(after(Some(0), [])), 0, "for those who take it");
        assert_eq!(lab(after(Some(1), [1])), 2);
        assert!(after(Some(11), 1..=11).world.is_some());
        assert_eq!(after(Some(12), []).id, ExerciseId::new(12, 1));
    }

    #[test]
    fn the_recommended_extra_is_suggested_before_the_others() {
        let mut repo = Repo::find().unwrap();
        repo.labs.retain(|lab| lab.id == 10);
        let mut progress = Progress::default();
        for expected in ["10.1", "10.2", "10.3", "10.9", "10.4"].map(ExerciseId::of) {
            assert_eq!(next_from(&repo, &progress, None).unwrap().unwrap().1.id, expected);
            progress.exercise(expected).state = LastScore::Was(State::Passed);
        }
    }
}
