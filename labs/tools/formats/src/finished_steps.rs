//! The steps that a learner has finished: exercises, design tasks, drills and riddles.
//!
//! `progress.toml` stores all of them in its table `exercises`. The score needs them to name the next step,
//! but a TOML parser would lengthen every learner's first build. So this module reads the file line by line,
//! in the layout that `cargo workbook` writes. Each `cargo workbook` restores that layout after an edit.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::fs;
use std::path::Path;

use crate::region;
use crate::report::{HISTORY, Report, State};

/// The file with the learner's progress, relative to the repository root.
pub const PROGRESS: &str = "progress.toml";

const RIDDLE_PREFIX: &str = "riddle-";

/// The key in [`PROGRESS`] for the drill of a lab, or of a whole program: `drill-5`, `drill-12.1`.
pub fn drill_key(subject: impl Display) -> String {
    format!("drill-{subject}")
}

/// The key in [`PROGRESS`] for a chapter's riddles. One of them is enough to finish the step.
pub fn riddle_key(chapter: u32) -> String {
    format!("{RIDDLE_PREFIX}{chapter}")
}

/// The IDs of finished exercises and design tasks, and the keys of finished drills and riddles.
#[derive(Debug, Default)]
pub struct FinishedSteps(BTreeSet<String>);

impl FinishedSteps {
    /// Reads the saved progress, and adds the newer results of `cargo test`. A missing file counts as empty.
    pub fn read(root: &Path) -> FinishedSteps {
        let saved = fs::read(root.join(PROGRESS)).unwrap_or_default();
        let mut finished = FinishedSteps::parse(&String::from_utf8_lossy(&saved));

        for entry in fs::read_dir(root.join(HISTORY)).into_iter().flatten().flatten() {
            let is_its_file = |report: &Report| entry.file_name() == *format!("lab-{}.json", report.lab);
            if let Some(report) = Report::read(&entry.path()).filter(is_its_file) {
                finished.absorb(&report);
            }
        }
        finished
    }

    /// Parses the text of [`PROGRESS`], and ignores the lines that it does not understand.
    pub fn parse(text: &str) -> FinishedSteps {
        let mut finished = FinishedSteps::default();
        let mut step = None;
        for line in text.lines() {
            // No key or value of a step contains a space, a quote or a `#`.
            let line = line.split('#').next().unwrap_or_default().replace([' ', '\t', '"', '\''], "");
            if let Some(header) = line.strip_prefix('[') {
                step =
                    header.strip_prefix("exercises.").and_then(|key| key.strip_suffix(']')).map(String::from);
            }
            let (Some(step), Some((key, value))) = (&step, line.split_once('=')) else { continue };
            let is_finished = match key {
                "state" => value == "passed",
                "stars" => value.contains("safe") && value.contains("live"),
                // An exercise stays open after a look at its answer, but a riddle does not.
                "gave_up" => value == "true" && step.starts_with(RIDDLE_PREFIX),
                _ => false,
            };
            if is_finished {
                finished.0.insert(step.clone());
            }
        }
        finished
    }

    /// Replaces what is known about the exercises and the design task in this report.
    pub fn absorb(&mut self, report: &Report) {
        let exercises = report.exercises.iter().map(|score| (&score.id, score.state == State::Passed));
        let task = report.task.iter().map(|task| (&task.id, task.stars.is_enough()));
        for (id, is_finished) in exercises.chain(task) {
            if is_finished {
                self.0.insert(id.clone());
            } else {
                self.0.remove(id);
            }
        }
    }

    /// The IDs of the finished exercises and design tasks.
    pub fn exercises(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str).filter(|step| region::is_id(step))
    }

    /// Whether the step with this ID or key is finished.
    pub fn contains(&self, step: &str) -> bool {
        self.0.contains(step)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files;
    use crate::report::Score;

    #[test]
    fn only_a_pass_two_stars_or_a_skipped_riddle_finish_a_step() {
        let text = "[exercises.\"1.1\"]\r\nstate = 'passed' # At last.\r\n\
            [exercises.\"1.3\"]\nstate = \"failed\"\n# state = \"passed\"\ngave_up = true\n\
            [exercises.\"1.10\"]\nstate = \"failed\"\nstars = [\"safe\", \"live\"]\n\
            [exercises.drill-1]\nstate=\"passed\"\n\
            [exercises.\"riddle-1\"]\nstate = \"\"\ngave_up = true\n\
            [exercises.\"2.10\"]\nstate = \"failed\"\nstars = [\"safe\"]\n\
            [questions.first]\nstate = \"passed\"\n";
        assert_eq!(Vec::from_iter(FinishedSteps::parse(text).0), ["1.1", "1.10", "drill-1", "riddle-1"]);
    }

    #[test]
    fn a_result_of_cargo_test_overrides_the_saved_one() {
        let root = tempfile::tempdir().unwrap();
        let saved = "[exercises.\"1.1\"]\nstate = \"passed\"\n[exercises.\"1.3\"]\nstate = \"passed\"\n";
        files::write(&root.path().join(PROGRESS), saved).unwrap();
        let score = |id: &str, state| Score { id: id.into(), state, ..Score::default() };
        let report = Report::new(1, vec![score("1.1", State::Failed), score("1.4", State::Passed)], None);
        files::write(&root.path().join(HISTORY).join("lab-1.json"), &report.to_json().to_string()).unwrap();

        assert_eq!(Vec::from_iter(FinishedSteps::read(root.path()).0), ["1.3", "1.4"]);
    }
}
