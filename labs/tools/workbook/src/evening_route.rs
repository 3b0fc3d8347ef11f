//! The steps of the book's short route, "In one evening". Its last two steps leave no code, so the progress
//! records them.

use anyhow::Result;
use formats::report::State;
use lessons::exercise_id::ExerciseId;
use lessons::exercises::EVENING_ROUTE;
use lessons::labs::Lab;
use repository::{LastScore, Progress, Repo};

/// The exercise that step 7 breaks on purpose.
pub(crate) const TO_BREAK: ExerciseId = ExerciseId::new(5, 2);

/// The ID of step 6 in `progress.toml`. It is stored like an exercise.
pub(crate) const CAPSTONE: &str = "evening-capstone";

/// The ID of step 7, which is stored like [`CAPSTONE`].
pub(crate) const EXPERIMENT: &str = "evening-experiment";

/// Records a passed `drill all`. It is step 6 only if it ran with all of the route's answers.
pub(crate) fn record_capstone(repo: &Repo) -> Result<()> {
    let progress = Progress::load(repo)?;
    let has_all_answers = EVENING_ROUTE.into_iter().all(|id| progress.passed(id));
    if has_all_answers { repo.record_step(CAPSTONE) } else { Ok(()) }
}

/// Records an `undo`, with which step 7 ends.
pub(crate) fn record_undo(repo: &Repo, id: ExerciseId) -> Result<()> {
    let ends_step_7 = id == TO_BREAK && has_passed_step(&Progress::load(repo)?, CAPSTONE);
    if ends_step_7 { repo.record_step(EXPERIMENT) } else { Ok(()) }
}

/// The labs that the route visits.
pub(crate) fn labs(repo: &Repo) -> impl Iterator<Item = &Lab> {
    repo.labs.iter().filter(|lab| !ids_in(lab).is_empty())
}

/// The route's exercises in one lab, which the page scores together.
pub(crate) fn ids_in(lab: &Lab) -> Vec<ExerciseId> {
    EVENING_ROUTE.into_iter().filter(|id| id.lab == lab.id).collect()
}

/// Whether the evening includes this exercise.
pub(crate) fn is_on_route(id: ExerciseId) -> bool {
    EVENING_ROUTE.contains(&id)
}

/// Whether [`CAPSTONE`] or [`EXPERIMENT`] has been recorded.
pub(crate) fn has_passed_step(progress: &Progress, step: &str) -> bool {
    progress.exercises.get(step).is_some_and(|step| step.state == LastScore::Was(State::Passed))
}

#[cfg(test)]
mod tests {
    use formats::files;
    use lessons::exercise_id;

    use super::*;

    #[test]
    fn the_route_has_the_exercises_that_the_page_scores() {
        let repo = Repo::find().unwrap();
        let page = files::read(&repo.path("book/src/evening.md")).unwrap();
        let section = page.split_once("## Route").unwrap().1.split("\n## ").next().unwrap();
        let mut on_page = Vec::new();
        for command in section.split('`').filter(|code| code.starts_with("cargo test ")) {
            if !on_page.contains(&command) {
                on_page.push(command);
            }
        }
        let command =
            |lab: &Lab| format!("cargo test -p {} -- {}", lab.package(), exercise_id::join(ids_in(lab), " "));
        assert_eq!(
            on_page,
            Vec::from_iter(labs(&repo).map(command)),
            "change EVENING_ROUTE together with the page"
        );
        for text in ["graduation.md#capstone", "\n7. **Break it", "`votes_needed`", "undo 5.2", "task 5.9"] {
            assert!(page.contains(text), "`offer_last_steps` relies on {text:?}");
        }
    }

    #[test]
    fn the_score_knows_the_same_route() {
        assert_eq!(formats::main_path::EVENING_EXERCISES.map(ExerciseId::of), EVENING_ROUTE);
    }

    #[test]
    fn the_capstone_counts_only_with_all_five_answers() {
        let (_folder, repo) = repository::fixture::small_workbook();
        for id in EVENING_ROUTE {
            record_capstone(&repo).unwrap();
            assert!(!has_passed_step(&Progress::load(&repo).unwrap(), CAPSTONE), "without {id}");
            repo.record_step(&id.to_string()).unwrap();
        }
        record_capstone(&repo).unwrap();
        assert!(has_passed_step(&Progress::load(&repo).unwrap(), CAPSTONE));
    }
}
