//! The complete run of a failing exercise. The harness writes it to `SCORE_RUNS`. It is read by
//! `cargo workbook show`, by the check of the quiz questions, and by the player in the book's pages.

use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// [`FailedRun::happened`] for a design that is safe and live, but not lean. Its transcript is a stretch
/// of an expensive run, and its title says which.
pub const OVER_BUDGET: &str = "Where the cost goes:";

/// [`FailedRun::happened`] for a schedule of lab 10 that passes, because it causes the failure that its
/// exercise asks for.
pub const GOAL_REACHED: &str = "Your schedule passes: it causes this failure.";

/// The line that explains the mark of the events in [`FailedRun::needed`]. A learner's storm test prints the
/// same.
pub const NEEDED_LEGEND: &str = "● marks an event without which this failure does not happen.";

/// The contents of the `SCORE_RUNS` file. A replay with `--seed` is also written if it passes, and then has
/// neither `rule` nor `happened`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct FailedRun {
    /// The exercise's ID, such as `0.3`.
    pub exercise: String,
    /// The title of the scenario.
    pub title: String,
    /// The seed, or `None` for the fixed scenario.
    pub seed: Option<u64>,
    /// The rule that was broken. Empty if the run panicked or only differs from the reference's.
    pub rule: String,
    /// What happened, as one sentence.
    pub happened: String,
    /// The lines that follow `happened`.
    pub details: Vec<String>,
    /// The transcript of the learner's run.
    pub yours: Vec<String>,
    /// The reference's transcript, if the two runs must be equal.
    pub reference: Option<Vec<String>>,
    /// The index of the first line in which the transcripts differ.
    #[serde(rename = "parting")]
    pub divergence: Option<usize>,
    /// The learner's run as a recorded trace.
    pub trace: Value,
    /// The whole run, if `trace` is shortened.
    pub whole: Option<Value>,
    /// For a design: the events of `trace` that together break the promise, as indexes.
    #[serde(default)]
    pub violation: Vec<usize>,
    /// For a design: the events of `trace` that the failure was shown to need, as indexes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needed: Vec<usize>,
    /// For a design: the source of a test with the same storm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub test: Option<String>,
}

impl FailedRun {
    /// Reads a run. Returns `None` if the file is missing or empty, which means that no run failed.
    pub fn read(path: &Path) -> Option<FailedRun> {
        serde_json::from_str(&fs::read_to_string(path).ok()?).ok()
    }

    /// The run as JSON with sorted keys.
    pub fn to_json(&self) -> String {
        crate::sorted(self).to_string()
    }
}
