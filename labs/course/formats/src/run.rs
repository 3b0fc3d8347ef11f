//! The complete run of an exercise that fails. The harness writes it to `SCORE_RUNS`, for `cargo workbook show`, the
//! proof of the questions, and the player in the book's pages.

use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The file.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct FailedRun {
    /// `0.3`.
    pub exercise: String,
    /// What the scenario shows.
    pub title: String,
    /// None in the fixed scenario.
    pub seed: Option<u64>,
    /// The rule that broke. Empty if the run only differs from the reference's, or panics.
    pub rule: String,
    /// What happened, as one sentence.
    pub happened: String,
    /// The lines that follow it.
    pub details: Vec<String>,
    /// The transcript of the learner's run.
    pub yours: Vec<String>,
    /// That of the reference, if the two must be equal.
    pub reference: Option<Vec<String>>,
    /// The index of the first line in which they differ.
    #[serde(rename = "parting")]
    pub divergence: Option<usize>,
    /// The learner's run as a recorded trace.
    pub trace: Value,
    /// The whole run, if `trace` is shortened.
    pub whole: Option<Value>,
}

impl FailedRun {
    /// None if the file is missing or empty: no run has failed.
    pub fn read(path: &Path) -> Option<FailedRun> {
        serde_json::from_str(&fs::read_to_string(path).ok()?).ok()
    }

    /// As it is written.
    pub fn to_json(&self) -> String {
        crate::sorted(self).to_string()
    }
}
