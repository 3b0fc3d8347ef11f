//! The end of a screen: the next exercise, or the steps after the core.

use std::fmt::Write;
use std::path::PathBuf;

use colored::Colorize;
use formats::finished_steps::FinishedSteps;
use formats::main_path::{self, AfterCore, Line, Status};

use super::{Layout, Row, Screen, field, indented, passed};
use crate::verdict::Outcome;
use crate::{report, snapshot};

impl Screen<'_> {
    pub(super) fn next_step(&self, out: &mut String, layout: Layout) {
        match self.first_open(|row| !row.is_ignored) {
            Some(next) => self.next_exercise(out, next, layout),
            None if self.is_empty() && self.own_tests.is_some() => {
                indented(out, "  ", "No exercise matches. The result of your own tests is above.\n");
            }
            None if self.is_empty() => {
                indented(out, "  ", "No exercise of this lab matches. `-- --list` lists all exercises.\n");
            }
            None if self.seed.is_some() || self.own_tests == Some(false) => {}
            None if self.filtered_out == 0 && self.passes() => self.finished(out),
            None if self.package.starts_with("lab-") => self.after_selection(out),
            None => {}
        }
    }

    /// Names the next step after a score of some exercises, which all pass, or of the design task alone.
    fn after_selection(&self, out: &mut String) {
        // The verdict on an unfinished design has said what to do.
        if self.rows.is_empty() && !self.task.is_some_and(is_done) {
            return;
        }
        let (root, finished) = self.finished_steps();
        let lines = main_path::after_step(&root, self.catalog, &finished, |path| self.folder.show(path));
        print_lines(out, lines);
    }

    /// The row to work on, among those for which `is_candidate` returns true.
    fn first_open(&self, is_candidate: fn(&Row) -> bool) -> Option<&Row> {
        let row_of = |id: &str| self.rows.iter().find(|row| row.exercise.id == id && is_candidate(row));
        let next = main_path::next_exercise(self.catalog, |exercise| {
            row_of(&exercise.id).map(|row| Status { state: row.outcome.state(), is_started: row.is_started })
        });
        // An author's new exercise may not be in the catalog yet.
        let any_open = || self.rows.iter().find(|row| is_candidate(row) && !passed(row));
        next.and_then(|exercise| row_of(&exercise.id)).or_else(any_open)
    }

    /// Links to the upstream fix of each bug that the learner has fixed.
    pub(super) fn upstream_fixes(&self, out: &mut String) {
        let before = out.len();
        for Row { exercise, .. } in self.rows.iter().filter(|row| passed(row)) {
            if let Some(bug) = &exercise.bug {
                field(out, "Upstream", &format!("fix of {}: {}", exercise.id, bug.upstream));
            }
        }
        if out.len() > before {
            out.push('\n');
        }
    }

    fn next_exercise(&self, out: &mut String, next: &Row, layout: Layout) {
        let is_untouched = |row: &Row| matches!(row.outcome, Outcome::NotStarted { .. }) && !row.is_started;
        let is_beginning = self.rows.iter().all(is_untouched);
        // If the learner's own tests fail, something is broken.
        if is_beginning && self.core().is_some() && self.own_tests != Some(false) {
            let text = match next.bug {
                Some(_) => {
                    "This is expected: every lab starts red. Each · is working code with a bug of Redis 7.0. \
                     The lab passes when you have fixed its core exercises."
                }
                None if self.has_programs => {
                    "Nothing is broken: every lab starts red. Each · is a program whose main is still a todo!(). \
                     Choose any: the lab passes when one program passes and no started one fails."
                }
                None => {
                    "Nothing is broken: every lab starts red. Each · is a function whose body is still a todo!(). \
                     The lab passes when you have written its core exercises."
                }
            };
            terminal::wrap(text, (self.columns - 2).min(78))
                .iter()
                .for_each(|line| indented(out, "  ", line));
            out.push('\n');
        }
        if let Some(verdict) = &next.bug {
            self.verdict(out, &next.exercise, verdict, layout);
            // Continue the verdict's list of fields.
            out.pop();
            return field(out, "Fix", &format!("{}\n", self.folder.show(&next.exercise.file)));
        }
        // An exercise may need another one to be written first.
        let id = match &next.outcome {
            Outcome::NotStarted { reached, .. } => reached,
            _ => &next.exercise.id,
        };
        let exercise = self.catalog.exercise(id).unwrap_or(&next.exercise);
        let name = format!("{} {}", exercise.id, exercise.title).bold();
        if self.core_passes() {
            // The main path goes on without this exercise, and its next step follows below.
            field(out, "Extra", &name.to_string());
        } else {
            let extra = if exercise.core { "" } else { ", an extra" };
            field(out, if is_beginning { "Start" } else { "Next" }, &format!("{name}{extra}"));
        }
        if !exercise.file.is_empty() {
            let file = self.folder.show(&exercise.file);
            field(out, "Open", &format!("{file}, at todo!(\"lab {}\")", exercise.id));
        }
        if !exercise.chapter.is_empty() {
            field(out, "Read", &self.book.url(&exercise.chapter));
        }
        field(out, "Hint", &format!("cargo workbook hint {}", exercise.id));
        if next.is_started && !next.exercise.core {
            let reset = format!("cargo workbook reset {}", next.exercise.id);
            field(out, "Or skip", &format!("{reset}  (an extra counts once it is started)"));
        }
        out.push('\n');
        self.core_passes_anyway(out, layout);
    }

    /// Whether this run has scored all core exercises, and they pass.
    fn core_passes(&self) -> bool {
        self.core().is_some_and(|(passed, all)| passed == all)
    }

    /// Says that the learner may go on, although a started extra makes the test fail.
    pub(super) fn core_passes_anyway(&self, out: &mut String, layout: Layout) {
        if !self.core_passes() {
            return;
        }
        let open = self.rows.iter().filter(|row| !passed(row) && !row.is_ignored);
        let extras: Vec<&str> = open.map(|row| row.exercise.id.as_str()).collect();
        let _ = writeln!(out, "  {}", "All core exercises pass, so you can go on.".green().bold());
        if layout == Layout::Full && self.own_tests != Some(false) {
            let extras = extras.join(", ");
            indented(
                out,
                "  ",
                &format!("The test fails only because of the extras that you have started: {extras}."),
            );
        }
        if self.package.starts_with("lab-") {
            self.after_core(
                out,
                |line| if layout == Layout::Full { !line.is_detail } else { line.label == "Next" },
            );
        } else {
            out.push('\n');
        }
    }

    /// Prints those lines of the steps after the core for which `is_shown` returns true.
    fn after_core(&self, out: &mut String, is_shown: impl Fn(&Line) -> bool) {
        let (root, finished) = self.finished_steps();
        let steps = AfterCore::find(&root, self.catalog, &finished);
        let lines = steps.lines(&self.book, |path| self.folder.show(path));
        print_lines(out, lines.into_iter().filter(is_shown));
    }

    /// The repository root, and the steps that are finished after this run.
    fn finished_steps(&self) -> (PathBuf, FinishedSteps) {
        let root = snapshot::root(self.lab).unwrap_or_default();
        let mut finished = FinishedSteps::read(&root);
        // The result of this run is saved only after its screen is printed.
        finished.absorb(&report::of(self));
        (root, finished)
    }

    fn finished(&self, out: &mut String) {
        let extra = self.first_open(|row| row.is_ignored);
        let result = match extra {
            Some(_) if self.has_programs => "Every program that you have started passes.".to_string(),
            Some(_) => "All core exercises pass.".to_string(),
            None => format!("All {} exercises pass.", self.rows.len()),
        };
        let _ = writeln!(out, "  {}\n", result.green().bold());
        if !self.package.starts_with("lab-") {
            return;
        }
        // A design's verdict has said where to read, and how to get a hint.
        let has_verdict = self.task.is_some_and(|task| matches!(task.outcome, Outcome::Judged(..)));
        self.after_core(out, |line| !(has_verdict && line.is_detail));
        if let Some(Row { exercise, .. }) = extra {
            // Continue the list of fields.
            out.pop();
            field(out, "Extra", &format!("{}  (optional)\n", self.replay(&exercise.id, None)));
        }
    }
}

fn print_lines(out: &mut String, lines: impl IntoIterator<Item = Line>) {
    for Line { label, text, .. } in lines {
        field(out, label, &if label == "Next" { text.bold().to_string() } else { text });
    }
    out.push('\n');
}

fn is_done(task: &Row) -> bool {
    matches!(&task.outcome, Outcome::Judged(stars, _) if stars.is_enough())
}
