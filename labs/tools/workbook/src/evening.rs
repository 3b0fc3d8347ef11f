//! Where the learner is on the book's short route, "In one evening".
//!
//! The route takes one or two exercises from the middle of four labs, so the order of the labs would lead its
//! reader astray. No file records that a learner has chosen it. We infer that from the code: something is
//! written, and all of it belongs to the route.

use anyhow::Result;
use colored::Colorize;
use lessons::exercise_id::ExerciseId;
use lessons::exercises::{EVENING_ROUTE, Exercise};
use lessons::labs::Lab;
use repository::{Progress, Repo};
use terminal::say;

use crate::evening_route::{CAPSTONE, TO_BREAK, has_passed_step, ids_in, is_on_route, labs};
use crate::{checkpoint, next};

/// The exercise of the book's introduction, which comes before the choice of a route.
const FIRST_EXERCISE: ExerciseId = ExerciseId::new(1, 8);

/// The position of a learner who has written nothing but exercises of the route.
pub(crate) struct Evening {
    /// The exercise to work on. `None` once all of them pass, when [`offer_last_steps`] takes over.
    pub(crate) next: Option<(Lab, Exercise)>,
    /// The next exercise of the main path.
    pub(crate) main_path: Option<(Lab, Exercise)>,
    /// Whether commands without an argument follow the route. They stay with the current lab if the learner
    /// has just scored something off the route, or may simply have begun a chapter.
    pub(crate) is_default: bool,
    /// The index of the current lab.
    current: usize,
}

impl Evening {
    /// Returns `None` if nothing is written, or if anything outside the route is.
    pub(crate) fn find(repo: &Repo, progress: &Progress) -> Result<Option<Evening>> {
        let (mut route, mut written) = (Vec::new(), Vec::new());
        // 5.1 and 5.2 are also how chapter 5 begins. Only a skipped core exercise is evidence of the route.
        let mut has_skipped = false;
        for lab in &repo.labs {
            let mut follows_other_core = false;
            for exercise in repo.exercises_and_task(lab)? {
                let has_code = progress.done(exercise.id) || repo.is_written(lab, &exercise);
                if !is_on_route(exercise.id) {
                    if has_code && exercise.id != FIRST_EXERCISE {
                        return Ok(None);
                    }
                    follows_other_core |= exercise.core;
                    continue;
                }
                if has_code {
                    has_skipped |= follows_other_core;
                    written.push(exercise.id);
                }
                route.push((lab, exercise));
            }
        }
        if written.is_empty() || route.len() < EVENING_ROUTE.len() {
            return Ok(None);
        }

        let current = next::current(repo, progress).unwrap_or(0);
        let here = &repo.labs[current];
        let selection = repo.selection(here);
        let has_scored_route = !ids_in(here).is_empty() && selection.iter().all(|id| is_on_route(*id));
        let is_default = has_skipped && has_scored_route;

        // During step 7 an exercise fails on purpose, and `undo` will repair it.
        let is_in_step_7 = has_passed_step(progress, CAPSTONE) && checkpoint::exists(repo, TO_BREAK);
        let is_open = |id: ExerciseId| !(progress.passed(id) || id == TO_BREAK && is_in_step_7);

        // As on the main path, the exercises scored last come first, and skipped labs come last.
        let open = route.into_iter().filter(|(_, exercise)| is_open(exercise.id));
        let next = open.min_by_key(|(lab, Exercise { id, .. })| {
            (!selection.contains(id), lab.id < here.id, !progress.failed(*id), !written.contains(id))
        });
        let next = next.map(|(lab, exercise)| (lab.clone(), exercise));

        // The route's reader has skipped chapter 1, so the main path begins there and not in the current lab.
        let main_path = next::next_from(repo, progress, (!is_default).then_some(current))?;
        Ok(Some(Evening { next, main_path, is_default, current }))
    }

    /// Like [`Evening::find`], but only if commands without an argument follow the route.
    pub(crate) fn for_defaults(repo: &Repo) -> Result<Option<Evening>> {
        Ok(Evening::find(repo, &Progress::load(repo)?)?.filter(|evening| evening.is_default))
    }

    /// The lab whose exercises `score` and `watch` take. That is the lab of the next exercise, unless the
    /// learner has not begun that one and has changed an answer that passed.
    pub(crate) fn lab_to_score<'a>(&'a self, repo: &'a Repo) -> Result<&'a Lab> {
        if let Some((lab, _)) = self.next.as_ref().filter(|(lab, next)| repo.is_written(lab, next)) {
            return Ok(lab);
        }
        let progress = Progress::load(repo)?;
        for lab in labs(repo) {
            if repo.stale_exercises(lab, &progress)?.iter().any(|id| progress.passed(*id)) {
                return Ok(lab);
            }
        }
        match &self.next {
            Some((lab, _)) => Ok(lab),
            None if progress.failed(TO_BREAK) => repo.lab(TO_BREAK.lab),
            None => Ok(&repo.labs[self.current]),
        }
    }

    /// Names the main path as the alternative to the route's next step.
    pub(crate) fn offer_main_path(&self, repo: &Repo) {
        let Some((_, exercise)) = &self.main_path else { return };
        say!("  {}    The main path: {} {}", "Or".bold(), exercise.id, exercise.title);
        say!("        read     {}", repo.book().url(&exercise.chapter));
        say!("        stuck?   cargo workbook hint {}\n", exercise.id);
    }
}
