//! The score offers a lab's quiz once: when all core exercises pass for the first time.

use std::path::PathBuf;
use std::{env, fs};

use serde_json::Value;

use crate::catalog::Catalog;
use crate::screen::Row;
use crate::{Lab, knobs, snapshot};

/// True if this run makes the offer. A file notes that, so that no later run repeats it.
pub(crate) fn claim(lab: &Lab, catalog: &Catalog, rows: &[Row]) -> bool {
    let Some(folder) = history(lab).filter(|_| lab.package.starts_with("lab-")) else { return false };
    let report = folder.join(format!("lab-{}.json", lab.id));
    let earlier: Value = serde_json::from_slice(&fs::read(&report).unwrap_or_default()).unwrap_or_default();
    let earlier = earlier["exercises"].as_array().map_or(&[][..], Vec::as_slice);
    let passes = |id: &str| match rows.iter().find(|row| row.exercise.id == id) {
        Some(row) => row.outcome.state() == "passed",
        None => earlier.iter().any(|exercise| exercise["id"] == id && exercise["state"] == "passed"),
    };
    catalog.exercises.iter().filter(|exercise| exercise.core).all(|exercise| passes(&exercise.id))
        && fs::create_dir_all(&folder).is_ok()
        && fs::File::create_new(report.with_extension("quiz-offered")).is_ok()
}

/// The folder with earlier results. None if only a tool reads this run: the one offer would be wasted.
fn history(lab: &Lab) -> Option<PathBuf> {
    match env::var_os(knobs::HISTORY) {
        Some(folder) => Some(folder.into()),
        None if [knobs::JSON, knobs::RUNS].iter().any(|knob| env::var_os(knob).is_some()) => None,
        None => Some(snapshot::root(lab.id)?.join("target/score")),
    }
}
