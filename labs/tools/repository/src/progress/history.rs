//! Which code the stored results belong to, and which exercises were scored last.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use formats::catalog::Catalog;
use formats::digest::Sources;
use formats::history::History;
use formats::report::HISTORY;
use lessons::exercise_id::ExerciseId;
use lessons::labs::Lab;

use super::Progress;
use crate::repo::Repo;

pub(crate) type Digests = BTreeMap<String, u64>;

/// The stored history of a lab.
pub(crate) fn read(repo: &Repo, lab: &Lab) -> History {
    History::read(&repo.path(HISTORY), lab.id)
}

impl Repo {
    /// The exercises of a lab that were scored last by name.
    pub fn selection(&self, lab: &Lab) -> Vec<ExerciseId> {
        read(self, lab).selection.iter().map(|id| ExerciseId::of(id)).collect()
    }

    /// Changes the stored history of a lab.
    pub fn edit_history<T>(&self, lab: &Lab, change: impl FnOnce(&mut History) -> T) -> Result<T> {
        History::edit(&self.path(HISTORY), lab.id, change)
            .with_context(|| format!("cannot write to {HISTORY}"))
    }

    /// The exercises whose code has changed since they were scored, in order.
    pub fn stale_exercises(&self, lab: &Lab, progress: &Progress) -> Result<Vec<ExerciseId>> {
        let mut scored = read(self, lab).digests;
        // A file in another language may belong to any program, so it says nothing about the unstarted ones.
        let has_result = |id| progress.passed(id) || progress.failed(id);
        scored.retain(|id, _| !lab.has_programs() || has_result(ExerciseId::of(id)));
        if scored.is_empty() {
            return Ok(Vec::new());
        }
        let current = digests(self, lab)?;
        scored.retain(|id, old| current.get(id).is_some_and(|new| new != old));
        let mut ids = Vec::from_iter(scored.keys().map(|id| ExerciseId::of(id)));
        ids.sort();
        Ok(ids)
    }
}

/// The digest of each exercise's current code.
pub(crate) fn digests(repo: &Repo, lab: &Lab) -> Result<Digests> {
    let catalog = Catalog::read(&repo.root, lab.id).unwrap_or_default();
    let sources = Sources::read(&repo.path(&lab.lab));
    let digest = |id: &str| {
        let needs = catalog.exercise(id).and_then(|exercise| exercise.needs.as_deref());
        (id.to_string(), sources.digest(id, needs.unwrap_or_default()))
    };
    Ok(repo.exercises_and_task(lab)?.iter().map(|exercise| digest(&exercise.id.to_string())).collect())
}
