//! The score offers a lab's quiz once: when all core exercises pass for the first time.

use std::collections::BTreeMap;
use std::fs;

use formats::catalog::Catalog;
use formats::history::History;
use formats::report::{Report, State};

use crate::screen::Row;
use crate::{Lab, settings};

/// Whether this run offers the quiz. A marker file prevents later runs from repeating the offer.
pub(crate) fn make_once(lab: &Lab, catalog: &Catalog, rows: &[Row], digests: &BTreeMap<String, u64>) -> bool {
    let Some(folder) = settings::history(lab.id) else { return false };
    core_passes(lab, catalog, rows, digests)
        && fs::create_dir_all(&folder).is_ok()
        && fs::File::create_new(folder.join(format!("lab-{}.quiz-offered", lab.id))).is_ok()
}

/// Whether each of the learner's core exercises passes, in `rows` or else when it was last scored.
///
/// `digests` identifies the current code. An earlier result counts only if it is for that code.
fn core_passes(lab: &Lab, catalog: &Catalog, rows: &[Row], digests: &BTreeMap<String, u64>) -> bool {
    let Some(folder) = settings::history(lab.id).filter(|_| lab.is_learners()) else { return false };
    let report = folder.join(format!("lab-{}.json", lab.id));
    let earlier = Report::read(&report).unwrap_or_default().exercises;
    let scored = History::read(&folder, lab.id).digests;
    let is_unchanged = |id: &str| digests.get(id).is_some_and(|digest| scored.get(id) == Some(digest));
    let passes = |id: &str| match rows.iter().find(|row| row.exercise.id == id) {
        Some(row) => row.outcome.is_passed(),
        None => {
            is_unchanged(id) && earlier.iter().any(|score| score.id == id && score.state == State::Passed)
        }
    };
    catalog.exercises.iter().filter(|exercise| exercise.core).all(|exercise| passes(&exercise.id))
}
