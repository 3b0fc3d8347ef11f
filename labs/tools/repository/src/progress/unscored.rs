//! Finds code that is written but has no score.
//!
//! `cargo test` stores its results in `target`, and they reach `progress.toml` only when the workbook next
//! saves that file. So after `cargo clean`, or in a new clone of the answers, only the code shows what the
//! learner has done.

use anyhow::Result;
use formats::region::{self, Region};
use formats::scanner::{find_todo, is_todo, normalised};
use lessons::exercise_id::ExerciseId;
use lessons::exercises::Exercise;
use lessons::labs::Lab;
use lessons::programs::Program;

use super::{LastScore, Progress, history};
use crate::repo::Repo;
use crate::source;

impl Progress {
    /// The exercises of a lab that are written, at least in part, but have no score.
    pub fn unscored(&self, repo: &Repo, lab: &Lab) -> Result<Vec<ExerciseId>> {
        let mut written = repo.exercises_and_task(lab)?;
        written.retain(|exercise| !self.done(exercise.id) && repo.is_written(lab, exercise));
        if written.is_empty() {
            return Ok(Vec::new());
        }
        let (scored, current) = (history::read(repo, lab).digests, history::digests(repo, lab)?);
        let has_score = |id: ExerciseId| match self.get(id).map(|entry| entry.state) {
            None | Some(LastScore::Never) => false,
            // If the digest is gone, a later result that passed may have been deleted with it.
            Some(_) if self.failed(id) => scored.contains_key(&id.to_string()),
            // Code that reaches a `todo!` scores as "not started", which holds until the code changes.
            Some(_) => scored.get(&id.to_string()) == current.get(&id.to_string()),
        };
        Ok(written.into_iter().map(|exercise| exercise.id).filter(|id| !has_score(*id)).collect())
    }
}

impl Repo {
    /// Whether the exercise differs from its starter in more than comments and layout.
    pub fn is_written(&self, lab: &Lab, exercise: &Exercise) -> bool {
        let folder = self.path(&lab.lab);
        if Program::of(&exercise.id.to_string())
            .is_some_and(|program| matches!(program.command(&folder), Ok(Some(_))))
        {
            return true;
        }
        let path = self.path(self.file_of(lab, exercise));
        let Ok(text) = source::read_source(&path) else { return false };
        let mut regions = region::parse(&path, &text).unwrap_or_default();
        regions.retain(|region| region.id == exercise.id);
        if regions.is_empty() {
            // The learner has removed a marker, which does not keep the code from being scored.
            return find_todo(&normalised(&text), &exercise.id.to_string()).is_none();
        }
        let is_changed = |region: &Region| {
            let code = normalised(&region.body(&text).join("\n"));
            !is_todo(&code) && code != normalised(&exercise.first_body(region))
        };
        regions.iter().any(is_changed)
    }
}
