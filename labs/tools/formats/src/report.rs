//! The score of a lab. The harness writes it to `SCORE_JSON` or `target/score/lab-N.json`,
//! `cargo workbook score --json` prints it, and `cargo workbook author class` reads it.

use std::path::Path;
use std::{fmt, fs};

use serde::{Deserialize, Serialize};

/// The folder in which `cargo test -p lab-N` leaves `lab-N.json`, relative to the repository root.
pub const HISTORY: &str = "target/score";

/// The file in [`HISTORY`] with the number of the lab that `cargo test` scored last. `cargo workbook` moves
/// the number into `progress.toml`.
pub const CURRENT_LAB: &str = "current-lab";

/// The score of a lab, or of those exercises that were run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Report {
    /// The chapter's number.
    pub lab: u32,
    /// The points earned.
    pub points: u64,
    /// The points available.
    pub of: u64,
    /// The exercises' scores, in order.
    #[serde(default)]
    pub exercises: Vec<Score>,
    /// The design task.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub task: Option<Design>,
    /// How many of the lab's questions have been answered correctly. Added by `score --json`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub questions: Option<Tally>,
    /// Why the lab has no score, usually a compile error.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// The score of one exercise.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Score {
    /// The exercise's ID, such as `0.3`.
    pub id: String,
    /// The exercise's title.
    pub title: String,
    /// The points earned: all or none.
    pub points: u64,
    /// The points available.
    pub of: u64,
    /// Whether the exercise passes.
    pub state: State,
    /// Another exercise that must be written first, because the run has reached its `todo!()`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blocked_by: Option<String>,
    /// The rule that was broken.
    pub rule: Option<String>,
    /// What happened, if the exercise fails.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub happened: Option<String>,
    /// The lines that follow `happened`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub details: Option<Vec<String>>,
    /// Identifies the mistake. Present only if the failure could be a known mistake.
    #[serde(flatten)]
    pub diagnosis: Option<Diagnosis>,
    /// Whether the exercise is written and understood. Added by `score --json`.
    #[serde(flatten)]
    pub understanding: Option<Understanding>,
}

/// The state of an exercise.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum State {
    /// The run reached a `todo!()`.
    #[default]
    NotStarted,
    /// The answer is written but wrong.
    Failed,
    /// Full points, or all stars.
    Passed,
}

/// Identifies the mistake behind a failure.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Diagnosis {
    /// A description of the first failure.
    pub fingerprint: String,
    /// The name of the known mistake with this fingerprint.
    pub mistake: Option<String>,
}

/// The learner's progress on an exercise's code and on its questions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Understanding {
    /// Whether the exercise passes.
    pub written: bool,
    /// Whether the quiz counts the exercise as understood. `None` if it has no questions.
    pub understood: Option<bool>,
}

/// A count of correctly answered questions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// The number of correctly answered questions.
    pub understood: usize,
    /// The total number of questions.
    pub of: usize,
}

/// The score of a design task.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Design {
    /// The task's ID, such as `5.9`.
    pub id: String,
    /// The task's title.
    pub title: String,
    /// A design passes if it earns all stars.
    pub state: State,
    /// The stars earned.
    #[serde(flatten)]
    pub stars: Stars,
    /// The rule that was broken, if the design is not safe or not live. Empty if the code panicked or did not
    /// return.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rule: Option<String>,
    /// The number of the first stage that fails, from 1, if the design is not safe or not live.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stage: Option<usize>,
}

impl Design {
    /// [`Design::rule`] for a design that sends messages without end.
    pub const BOUNDED_MESSAGES: &str = "The number of messages stays bounded.";
    /// [`Design::rule`] for a design whose runs cannot be repeated.
    pub const DETERMINISM: &str = "The same run gives the same result each time.";
}

/// The stars that a design has earned, and its costs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stars {
    /// The promise never breaks.
    pub safe: bool,
    /// The group recovers soon after the storm.
    pub live: bool,
    /// No cost is above its limit.
    pub lean: bool,
    /// The design's costs, averaged over the storms.
    #[serde(rename = "spent")]
    pub costs: Vec<Cost>,
}

/// One of a design's three stars.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Star {
    /// [`Stars::safe`].
    Safe,
    /// [`Stars::live`].
    Live,
    /// [`Stars::lean`].
    Lean,
}

/// One measured cost of a design.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cost {
    /// What is counted.
    pub name: String,
    /// The unit: `ms`, or empty for a count.
    pub unit: String,
    /// The cost of the learner's design.
    pub yours: u64,
    /// The limit for a lean design.
    pub most: u64,
    /// The cost of the reference design.
    pub reference: u64,
}

impl Report {
    /// Creates a report and sums up the points.
    pub fn new(lab: u32, exercises: Vec<Score>, task: Option<Design>) -> Report {
        let points = exercises.iter().map(|score| score.points).sum();
        let of = exercises.iter().map(|score| score.of).sum();
        Report { lab, points, of, exercises, task, ..Report::default() }
    }

    /// Reads a report. Returns `None` if the file is missing or invalid.
    pub fn read(path: &Path) -> Option<Report> {
        serde_json::from_str(&fs::read_to_string(path).ok()?).ok()
    }

    /// The report as JSON with sorted keys.
    pub fn to_json(&self) -> serde_json::Value {
        crate::sorted(self)
    }

    /// Adds the earlier scores of the exercises that were not run this time.
    #[must_use]
    pub fn merged(self, earlier: Option<Report>) -> Report {
        let Report { mut exercises, task, .. } = earlier.unwrap_or_default();
        exercises.retain(|old| self.exercises.iter().all(|new| new.id != old.id));
        exercises.extend(self.exercises);
        exercises.sort_by_key(|score| score.id.split_once('.')?.1.parse::<u32>().ok());
        Report::new(self.lab, exercises, self.task.or(task))
    }

    /// The IDs of the exercises and of the design task.
    pub fn ids(&self) -> Vec<String> {
        let task = self.task.iter().map(|task| &task.id);
        self.exercises.iter().map(|score| &score.id).chain(task).cloned().collect()
    }

    /// The exercises that do not pass.
    pub fn open(&self) -> impl Iterator<Item = &Score> {
        self.exercises.iter().filter(|score| score.state != State::Passed)
    }
}

impl Diagnosis {
    /// The kind of an answer that breaks a rule.
    pub const BROKEN: &str = "broken";
    /// The [kind](Diagnosis::kind) of an answer that does not return, or whose run does not end.
    pub const LOOPS: &str = "loops";
    /// The kind of an answer that calls `thread::sleep`.
    pub const SLEEPS: &str = "sleeps";
    /// The kind of an answer that exceeds the memory limit.
    pub const EATS_MEMORY: &str = "eats memory";
    /// The kind of an answer that overflows its stack.
    pub const OVERFLOWS: &str = "overflows the stack";
    /// The kind of an answer that panics.
    pub const PANICS: &str = "panics";

    /// The kind of failure, with which the fingerprint begins.
    pub fn kind(&self) -> &str {
        self.fingerprint.split(" | ").next().unwrap_or_default()
    }
}

impl Stars {
    /// Whether the learner can move on. A design must be safe and live, but need not be lean.
    pub fn is_enough(&self) -> bool {
        self.safe && self.live
    }

    /// Each star, and whether it is earned.
    pub fn named(&self) -> [(Star, bool); 3] {
        [(Star::Safe, self.safe), (Star::Live, self.live), (Star::Lean, self.lean)]
    }

    /// The number of stars earned.
    pub fn count(&self) -> usize {
        self.named().iter().filter(|(_, is_earned)| *is_earned).count()
    }

    /// Whether all stars are earned.
    pub fn all(&self) -> bool {
        self.safe && self.live && self.lean
    }
}

impl fmt::Display for Star {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

/// Formats a score as `5.2 is failed: Your code panicked at …`.
impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is {}", self.id, self.state)?;
        self.happened.iter().try_for_each(|happened| write!(f, ": {happened}"))
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{} of {}", self.understood, self.of))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merging_a_partial_run_keeps_the_other_scores() {
        let score = |id: &str, points| Score { id: id.into(), points, of: 10, ..Score::default() };
        let report = |points| {
            let scores = vec![score("2.1", points), score("2.3", 10), score("2.10", 0)];
            Report::new(2, scores, Some(Design::default()))
        };
        let merged = Report::new(2, vec![score("2.1", 10)], None).merged(Some(report(0)));
        assert_eq!((merged.points, merged.of, merged.to_json()), (20, 30, report(10).to_json()));
    }
}
