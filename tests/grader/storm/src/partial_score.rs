//! How many random storms were run, and how many of them a design has passed. Stars cannot show how close a
//! design is, because one failure loses a star.

use std::fmt;

use crate::runner::Played;
use crate::{DEFAULT_SEEDS, End};

/// How a design has done in the random storms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The storms that ran to their end, and broke no rule. An unsafe run stops before its deadlines, so it
    /// says nothing about liveness, and the two are not counted separately.
    pub passed: u64,
    /// The storms that were run.
    pub played: u64,
    /// The storms that should have been run.
    pub requested: u64,
    /// Whether the design is safe and live in all kinds of storm.
    pub is_correct: bool,
}

impl Progress {
    pub(crate) fn of(runs: &[Played], requested: u64, is_correct: bool) -> Progress {
        let passed = runs.iter().filter(|(_, run)| run.end == End::Kept).count() as u64;
        Progress { passed, played: runs.len() as u64, requested, is_correct }
    }

    /// Whether the default number of storms was requested, and all of them were run.
    pub(crate) fn is_usual(&self) -> bool {
        self.requested == DEFAULT_SEEDS && self.played == self.requested
    }
}

impl fmt::Display for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Progress { passed, played, requested, is_correct } = *self;
        write!(f, "random storms: {passed} of {played} pass")?;
        if passed == played && !is_correct {
            write!(f, "; only a rarer kind of storm fails")?;
        }
        if played < requested {
            // See `run_random`: above the default, only a failure ends the storms early.
            let reason = match requested > DEFAULT_SEEDS {
                true => "a storm had failed",
                false => "they took so many messages and alarms",
            };
            write!(f, "\n(only {played} of {requested} were run, because {reason})")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fewer_storms_than_requested_are_stated_with_their_reason() {
        let chatty = Progress { passed: 60, played: 60, requested: DEFAULT_SEEDS, is_correct: true };
        assert!(!chatty.is_usual());
        assert_eq!(
            chatty.to_string(),
            "random storms: 60 of 60 pass\n(only 60 of 200 were run, because they took so many messages and alarms)"
        );

        let failed = Progress { passed: 299, played: 300, requested: 1000, is_correct: false };
        assert!(failed.to_string().ends_with("(only 300 of 1000 were run, because a storm had failed)"));
    }
}
