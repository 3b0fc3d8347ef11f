//! The steps that leave no code, such as drills and riddles. Each is stored like an exercise, under a key of
//! its own.

use anyhow::Result;
use colored::Colorize;
use formats::catalog::Catalog;
use formats::finished_steps::{FinishedSteps, drill_key, riddle_key};
use formats::main_path::{self, Line};
use formats::report::State;
use lessons::exercise_id::ExerciseId;
use lessons::exercises::Exercise;
use lessons::labs::Lab;
use terminal::say;

use super::{LastScore, Progress};
use crate::repo::{Repo, here};

impl Progress {
    /// Forgets the drill that has tested this answer, because the answer was replaced by the starter. A lab's
    /// drill needs only the core, so it stays passed if an extra is replaced.
    pub fn forget_drill(&mut self, exercise: &Exercise) {
        self.exercises.remove(&drill_key(exercise.id));
        if exercise.core {
            self.exercises.remove(&drill_key(exercise.id.lab));
        }
    }
}

impl Repo {
    /// Prints the step that follows a drill or a riddle of this lab. Call this after the step was recorded.
    pub fn print_next_step(&self, lab: u32) {
        let Some(catalog) = Catalog::read(&self.root, lab) else { return };
        let finished = FinishedSteps::read(&self.root);
        let lines = main_path::after_step(&self.root, &catalog, &finished, |path| here().show(path));
        // The later steps would push the report off the screen.
        for Line { label, text, .. } in lines.iter().take_while(|line| line.label != "Then") {
            match *label {
                "Next" => say!("  {}  {text}", label.bold()),
                _ => say!("        {:<8} {text}", label.to_lowercase()),
            }
        }
    }

    /// Records that the step with this key has passed.
    pub fn record_step(&self, key: &str) -> Result<()> {
        Progress::edit(self, |progress| progress.entry(key).state = LastScore::Was(State::Passed)).map(drop)
    }

    /// Records a passed drill of a lab. It counts only once the core passes, because a drill also passes with
    /// the reference in place of unwritten exercises.
    pub fn record_drill(&self, lab: &Lab) -> Result<()> {
        let progress = Progress::load(self)?;
        let is_open = |exercise: &Exercise| exercise.core && !progress.passed(exercise.id);
        if self.exercises(lab)?.iter().any(is_open) {
            return Ok(());
        }
        self.record_step(&drill_key(lab.id))
    }

    /// Records a passed drill of a whole program.
    pub fn record_program_drill(&self, program: ExerciseId) -> Result<()> {
        self.record_step(&drill_key(program))
    }

    /// Records the right answer to one of a chapter's riddles.
    pub fn record_solved_riddle(&self, chapter: u32) -> Result<()> {
        self.record_step(&riddle_key(chapter))
    }

    /// Records that the learner has skipped a chapter's riddle, or has asked for its answer.
    pub fn record_skipped_riddle(&self, chapter: u32) -> Result<()> {
        Progress::edit(self, |progress| progress.entry(&riddle_key(chapter)).gave_up = true).map(drop)
    }
}
