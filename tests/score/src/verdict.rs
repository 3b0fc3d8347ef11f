//! The result of one exercise, and how it gets from the child process to the screen.

use formats::report::{Stars, State};
use serde::{Deserialize, Serialize};

use crate::compare::Timeline;
use crate::printed::{Case, Printed};

/// The result of scoring one exercise.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// Full points.
    Passed {
        /// Only filled for a replay by `--seed`.
        timeline: Timeline,
    },
    /// The run reached an exercise that is not written yet: this one, or an earlier one that it needs.
    NotStarted {
        /// The exercise whose `todo!()` was reached.
        reached: String,
        /// The function that has it, if others of the exercise are written.
        missing: Option<String>,
    },
    /// Why not.
    Failed(Box<Verdict>),
    /// A design: what it has earned, and why not more. Of a replay that passes, the run.
    Judged(Stars, Option<Box<Verdict>>),
}

/// Why an exercise failed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Verdict {
    /// The rule that broke; empty means the exercise's own rule from the catalogue.
    pub(crate) rule: String,
    /// What happened, as one sentence.
    pub(crate) happened: String,
    /// Lines that belong to it: a panic's message, the values that were seen.
    pub(crate) details: Vec<String>,
    /// The seed that shows it. None: the fixed scenario.
    pub(crate) seed: Option<u64>,
    /// The run around the place that matters.
    pub(crate) timeline: Timeline,
    /// Recognises a known mistake. Empty if this failure cannot be one.
    pub(crate) fingerprint: String,
    /// Where in the run it fails.
    pub(crate) case: Case,
    /// What the answer printed there.
    pub(crate) printed: Printed,
}

impl Verdict {
    const WORKBOOK: &str = "This is a fault of the workbook, not of your answer.";

    /// True if the workbook is to blame: then neither a hint nor the chapter helps.
    pub(crate) fn blames_workbook(&self) -> bool {
        self.rule == Verdict::WORKBOOK
    }

    /// A failure for which the workbook is to blame, not the answer.
    pub(crate) fn workbook(happened: impl Into<String>, details: Vec<String>) -> Verdict {
        Verdict {
            rule: Verdict::WORKBOOK.to_string(),
            happened: happened.into(),
            details,
            ..Verdict::default()
        }
    }
}

impl Outcome {
    pub(crate) fn state(&self) -> State {
        match self {
            Outcome::Passed { .. } => State::Passed,
            Outcome::NotStarted { .. } => State::NotStarted,
            Outcome::Judged(stars, _) if stars.all() => State::Passed,
            Outcome::Failed(_) | Outcome::Judged(..) => State::Failed,
        }
    }

    pub(crate) fn is_passed(&self) -> bool {
        self.state() == State::Passed
    }
}
