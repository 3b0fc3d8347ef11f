//! The results that are kept in [`HISTORY`](crate::report::HISTORY) between runs.
//!
//! Several processes may write there at once, because nextest starts one for each exercise.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use serde::{Deserialize, Serialize};

use crate::report::Report;

/// `lab-N.history.json`: what `cargo workbook` needs to know about a lab's results, besides their [`Report`].
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct History {
    /// For each exercise, a digest of its code when it was last scored.
    pub digests: BTreeMap<String, u64>,
    /// The exercises that the last run selected. Empty if it scored the whole lab.
    pub selection: Vec<String>,
    /// The ID that all processes of the last run shared, if nextest started them.
    pub run: Option<String>,
    /// How many hints were read for each stage of a whole program, and for each topic of a design.
    pub stage_hints: BTreeMap<String, usize>,
    /// The storm in which the design failed last, unless that was in an ordinary score.
    pub failed_storm: Option<FailedStorm>,
}

/// A storm that was run because of `--seed` or `STORM_SEEDS`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedStorm {
    /// The seed that replays it.
    pub seed: u64,
    /// The value of `STORM_SEEDS`. A replay needs it, because a budget applies to their average.
    pub storms: Option<u64>,
}

impl History {
    /// Reads a lab's history. A missing or invalid file counts as empty.
    pub fn read(folder: &Path, lab: u32) -> History {
        let text = fs::read_to_string(folder.join(file_name(lab))).unwrap_or_default();
        serde_json::from_str(&text).unwrap_or_default()
    }

    /// Reads, changes and writes a lab's history while holding the folder's lock.
    pub fn edit<T>(folder: &Path, lab: u32, change: impl FnOnce(&mut History) -> T) -> io::Result<T> {
        fs::create_dir_all(folder)?;
        let lock = fs::File::create(folder.join("lock"))?;
        // Some network drives do not support locks. Save the result anyway.
        let _ = lock.lock();
        let mut history = History::read(folder, lab);
        let result = change(&mut history);
        replace(&folder.join(file_name(lab)), &history)?;
        Ok(result)
    }

    /// Stores a report, and the `digests` of the exercises in it. Unless the report covers all exercises in
    /// `digests`, the others keep their earlier results. Call this inside [`History::edit`].
    pub fn add(&mut self, folder: &Path, report: &Report, digests: &BTreeMap<String, u64>) -> io::Result<()> {
        let (path, ids) = (folder.join(format!("lab-{}.json", report.lab)), report.ids());
        let is_partial = digests.keys().any(|id| !ids.contains(id));
        replace(&path, &report.clone().merged(Report::read(&path).filter(|_| is_partial)))?;
        self.digests.extend(digests.clone().into_iter().filter(|(id, _)| ids.contains(id)));
        Ok(())
    }
}

fn file_name(lab: u32) -> String {
    format!("lab-{lab}.history.json")
}

/// Writes and renames, so that readers need no lock.
fn replace(path: &Path, value: &impl Serialize) -> io::Result<()> {
    let new = path.with_extension("new");
    fs::write(&new, format!("{:#}\n", crate::sorted(value)))?;
    fs::rename(new, path)
}
