//! The result of one exercise, as the child process reports it to the parent.

use std::fmt;

use formats::catalog::{Exercise, Mistake};
use formats::report::{Stars, State};
use serde::{Deserialize, Serialize};

use crate::captured_output::{CapturedOutput, Case};
use crate::compare::Timeline;

/// The result of scoring one exercise.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// Full points.
    Passed {
        /// The whole run in a replay with `--seed`, and otherwise empty.
        timeline: Timeline,
    },
    /// The run reached an exercise that is not written yet: this one, or an earlier one that it needs.
    NotStarted {
        /// The exercise whose `todo!()` was reached.
        reached: String,
        /// The function with that `todo!()`, if other functions of the exercise are written.
        missing: Option<String>,
    },
    /// The answer is wrong.
    Failed(Box<Verdict>),
    /// A design's stars, and the verdict on the first missing one (see `task::judge` if none is missing).
    Judged(Stars, Option<Box<Verdict>>),
}

/// Why an exercise failed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Verdict {
    /// The rule that was broken. If empty, the exercise's own rule from the catalog applies.
    pub(crate) rule: String,
    /// What happened, as one sentence.
    pub(crate) happened: String,
    /// Further lines, such as a panic message or the values observed.
    pub(crate) details: Vec<String>,
    /// The learner's stack frames at a panic, if `RUST_BACKTRACE` is set.
    pub(crate) backtrace: Vec<String>,
    /// Whether `timeline` shows a divergence that came before what `happened`.
    pub(crate) diverged_earlier: bool,
    /// How the first differing lines differ, as one sentence. Empty if `details` say what is wrong.
    pub(crate) difference: String,
    /// Why the reference decides this fixed case as it does. Empty if the suite does not say.
    pub(crate) why: String,
    /// The failing seed, or `None` for the fixed scenario.
    pub(crate) seed: Option<u64>,
    /// The lines of the run around the failure.
    pub(crate) timeline: Timeline,
    /// Identifies a known mistake. Empty if this failure cannot be one.
    pub(crate) fingerprint: String,
    /// The checksum of the failing run, if every answer with the same mistake has this run.
    pub(crate) run: Option<String>,
    /// The part of the run that fails.
    pub(crate) case: Case,
    /// What the answer printed during `case`.
    pub(crate) printed: CapturedOutput,
    /// How many random storms a design passes, or why none was run. Empty if it passes the usual number.
    pub(crate) progress: String,
    /// The source of a test with the storm in which a design fails.
    pub(crate) test: Option<String>,
    /// Whether a design did different things in two runs of one storm.
    pub(crate) is_nondeterministic: bool,
    /// Whether the answer panicked because it subtracted raw times after the clock was set back.
    pub(crate) is_clock_overflow: bool,
    /// Where the exercise fails, if it is a whole program or a design.
    pub(crate) stage: Option<FailedStage>,
}

/// The first stage that a design or a program fails, or else the stage of a program's first failing edge
/// case.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FailedStage {
    pub(crate) name: String,
    /// The names of the stages before it.
    pub(crate) passed: Vec<String>,
    /// How many stages there are.
    pub(crate) total: usize,
    /// How many edge cases of all stages fail. It is 0 until all stages work, because none is played before.
    pub(crate) edge_cases_left: usize,
}

impl FailedStage {
    /// The number of the stage, from 1.
    pub(crate) fn number(&self) -> usize {
        self.passed.len() + 1
    }

    /// Says how many edge cases fail, if all stages work.
    pub(crate) fn remainder(&self) -> Option<String> {
        match self.edge_cases_left {
            0 => None,
            1 => Some("1 edge case is left".into()),
            count => Some(format!("{count} edge cases are left")),
        }
    }
}

impl fmt::Display for FailedStage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let prefix = if self.edge_cases_left > 0 { "an edge case in " } else { "" };
        write!(f, "{prefix}stage {} of {}: {}", self.number(), self.total, self.name)
    }
}

impl Verdict {
    pub(crate) const WORKBOOK: &str = "This is a fault of the workbook, not of your answer.";

    /// Whether the failure is a bug in the workbook, so that neither a hint nor the chapter helps.
    pub(crate) fn blames_workbook(&self) -> bool {
        self.rule == Verdict::WORKBOOK
    }

    /// The known mistake that fails in this way.
    pub(crate) fn cause<'a>(&self, exercise: &'a Exercise) -> Option<&'a Mistake> {
        let mistake = exercise.mistake(&self.fingerprint)?;
        let runs = self.run.as_ref().zip(mistake.run.as_ref());
        runs.is_none_or(|(yours, known)| yours == known).then_some(mistake)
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
