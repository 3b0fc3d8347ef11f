//! The score screen: the exercises, the points, and the verdict on the first failing exercise.

mod next;
mod verdict;

use std::fmt::Write;

use colored::Colorize;
use formats::book_address::BookAddress;
use formats::catalog::{Catalog, Exercise};
use formats::report::{Cost, Star, Stars};

use crate::verdict::{FailedStage, Outcome, Verdict};

/// One scored exercise.
pub(crate) struct Row {
    pub(crate) exercise: Exercise,
    pub(crate) outcome: Outcome,
    /// For a bug whose starter is unchanged: the verdict on that starter.
    pub(crate) bug: Option<Box<Verdict>>,
    /// Whether the learner has written part of the exercise, although its run reaches a `todo!`.
    pub(crate) is_started: bool,
    /// Whether this is an extra or a further program that is neither started nor explicitly requested.
    pub(crate) is_ignored: bool,
}

/// Everything the screen shows.
pub(crate) struct Screen<'a> {
    pub(crate) lab: u32,
    pub(crate) package: &'a str,
    pub(crate) catalog: &'a Catalog,
    /// Whether the exercises are whole programs, of which the learner chooses any.
    pub(crate) has_programs: bool,
    /// Whether the learner's own `#[test]` functions pass, if any were run.
    pub(crate) own_tests: Option<bool>,
    pub(crate) rows: &'a [Row],
    /// The design task.
    pub(crate) task: Option<&'a Row>,
    /// Whether to offer the quiz, because the core passes for the first time.
    pub(crate) offers_quiz: bool,
    pub(crate) filtered_out: usize,
    pub(crate) seed: Option<u64>,
    pub(crate) seconds: f64,
    /// Where the user is. Only the screen's paths depend on it, not those of a report.
    pub(crate) folder: terminal::Folder,
    pub(crate) book: BookAddress,
    /// The screen's width, or `usize::MAX` if the output is not a terminal.
    pub(crate) columns: usize,
    /// How many lines the screen may have, if there is a limit.
    pub(crate) height: Option<usize>,
}

/// With fewer columns than this, titles take only the space that they need.
const NARROW: usize = 90;

/// How much the screen shows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Layout {
    Full,
    /// Lists all exercises on one line. The number limits a verdict's context lines and its output lines.
    Compact(usize),
}

impl Screen<'_> {
    /// Renders the most detailed layout that fits.
    pub(crate) fn render(&self) -> String {
        let fits = |text: &String| self.height.is_none_or(|height| text.lines().count() <= height);
        let layouts = [Layout::Full].into_iter().chain((2..=20).rev().map(Layout::Compact));
        layouts.map(|layout| self.render_as(layout)).find(fits).unwrap_or_else(|| {
            let text = self.render_as(Layout::Compact(1));
            text.split_inclusive('\n').filter(|line| *line != "\n").collect()
        })
    }

    /// Whether the run succeeds.
    pub(crate) fn passes(&self) -> bool {
        self.own_tests != Some(false) && self.deciding().all(|row| passed(row) || row.is_ignored)
    }

    /// The rows that decide the result. A design task counts only if it is scored alone.
    fn deciding(&self) -> impl Iterator<Item = &Row> {
        self.rows.iter().chain(self.task.filter(|_| self.rows.is_empty()))
    }

    /// Whether the arguments have selected no exercise.
    pub(crate) fn is_empty(&self) -> bool {
        self.rows.is_empty() && self.task.is_none()
    }

    /// Whether a single exercise or the design task was scored.
    fn is_alone(&self) -> bool {
        self.rows.len() + usize::from(self.task.is_some()) == 1
    }

    fn render_as(&self, layout: Layout) -> String {
        let mut out = String::new();
        self.header(&mut out);
        self.list(&mut out, layout);
        // Show the design's verdict only once all exercises are done.
        let is_finished = self.rows.iter().all(|row| passed(row) || row.is_ignored);
        let failed =
            self.rows.iter().chain(self.task.filter(|_| is_finished)).find_map(|row| match &row.outcome {
                Outcome::Failed(verdict) => Some((&row.exercise, verdict.as_ref())),
                Outcome::Judged(stars, Some(verdict)) if !stars.all() => {
                    Some((&row.exercise, verdict.as_ref()))
                }
                _ => None,
            });
        if let Some((exercise, verdict)) = failed {
            self.verdict(&mut out, exercise, verdict, layout);
        }
        if failed.is_some() && !is_finished {
            self.core_passes_anyway(&mut out, layout);
        }
        self.upstream_fixes(&mut out);
        if failed.is_none() || (is_finished && layout == Layout::Full) {
            self.next_step(&mut out, layout);
        }
        if self.seed.is_some() {
            self.replays(&mut out);
        }
        if self.offers_quiz {
            let quiz = format!("cargo workbook quiz {}", self.lab);
            let result = match self.core() {
                Some(_) => "The core exercises pass.",
                None => "Each core exercise passed when it was last scored.",
            };
            let _ = writeln!(out, "  {result} Check your understanding:  {}\n", quiz.bold());
        }
        let mut out = terminal::fit(&out, Some(self.columns));
        if self.height.is_some() {
            return format!("{}\n", out.trim_matches('\n'));
        }
        // Tools parse the last line, so it is never wrapped.
        self.result_line(&mut out);
        out
    }

    fn list(&self, out: &mut String, layout: Layout) {
        // The learner must choose among whole programs, so each keeps its line.
        let (extras, rows): (Vec<_>, Vec<_>) =
            self.rows.iter().partition(|row| row.is_ignored && !self.has_programs);
        if layout == Layout::Full {
            // The verdict on an exercise that is scored alone would repeat its line.
            let has_verdict = |row: &Row| matches!(row.outcome, Outcome::Failed(_)) || row.bug.is_some();
            let listed = rows.iter().filter(|row| !(self.is_alone() && has_verdict(row)));
            let longest_title = rows.iter().map(|row| row.exercise.title.chars().count()).max().unwrap_or(0);
            listed.for_each(|row| self.exercise_line(out, row, longest_title));
        } else if !rows.is_empty() {
            out.extend(rows.iter().map(|row| format!("  {} {}", mark(row), row.exercise.id)));
            out.push('\n');
        }
        if let Some(task) = self.task {
            self.task_lines(out, task);
        }
        if layout == Layout::Full && !extras.is_empty() {
            let ids = Vec::from_iter(extras.iter().map(|row| row.exercise.id.as_str())).join(", ");
            let _ = writeln!(out, "  {}", format!("· Optional extras, not started: {ids}").dimmed());
        }
        if self.own_tests == Some(false) {
            let _ = writeln!(
                out,
                "  {} Your own tests fail:  cargo test -p {} --lib{}",
                "✗".red().bold(),
                self.package,
                if self.has_programs { " --bins" } else { "" }
            );
        }
        if !out.ends_with("\n\n") {
            out.push('\n');
        }
    }

    /// The number of passing core exercises, and their total. `None` unless all of them were scored, with
    /// all their scenarios.
    fn core(&self) -> Option<(usize, usize)> {
        let all = self.catalog.exercises.iter().filter(|exercise| exercise.core).count();
        let scored = || self.rows.iter().filter(|row| row.exercise.core);
        let is_complete = all > 0 && scored().count() == all && self.seed.is_none();
        is_complete.then(|| (scored().filter(|row| passed(row)).count(), all))
    }

    fn header(&self, out: &mut String) {
        let points: u64 = self.rows.iter().filter(|row| passed(row)).map(|row| row.exercise.points).sum();
        let of: u64 = self.rows.iter().map(|row| row.exercise.points).sum();
        let kind = if self.has_programs { "programs" } else { "core" };
        let core = self.core().map_or(String::new(), |(passed, all)| format!("{kind}: {passed} of {all} · "));
        let score = match self.core() {
            _ if self.rows.is_empty() => String::new(),
            // Beside a complete core, a share of all points would look like a failing grade.
            Some((passed, all)) if passed == all && points < of => {
                format!("{core}{points} points, {} more in extras", of - points)
            }
            Some(_) if self.has_programs && self.passes() && points < of => {
                format!("{core}{points} points, {} more optional", of - points)
            }
            _ => format!("{core}{points} of {of} points"),
        };
        let name = format!("Lab {} · {}", self.lab, self.catalog.title);
        let fits = name.chars().count() + score.chars().count() + 4 <= self.columns;
        let name = if fits && !self.catalog.title.is_empty() { name } else { format!("Lab {}", self.lab) };
        let gap =
            (self.columns - 2).min(72).saturating_sub(name.chars().count() + score.chars().count()).max(2);
        let line = format!("  {}{}{}", name.bold(), " ".repeat(gap), score.bold());
        let _ = writeln!(out, "\n{}\n", line.trim_end());
    }

    fn replay(&self, id: &str, seed: Option<u64>) -> String {
        let seed = seed.map_or(String::new(), |seed| format!(" --seed {seed}"));
        format!("cargo test -p {} -- {id}{seed}", self.package)
    }

    /// Shows the complete passing runs for `--seed N`. For a design, says how to run all storms instead.
    fn replays(&self, out: &mut String) {
        if let Some(task) = self.task.filter(|task| passed(task)) {
            if let Outcome::Judged(_, Some(verdict)) = &task.outcome {
                self.warn_of_nondeterminism(out, verdict);
            }
            let command = self.replay(&task.exercise.id, None);
            let _ = writeln!(out, "  A replay awards no stars. Run all storms:  {}\n", command.bold());
        }
        for row in self.rows {
            let Outcome::Passed { timeline: lines } = &row.outcome else { continue };
            let seed = self.seed.unwrap_or_default();
            let _ = writeln!(out, "  {} {} with seed {seed} passes:\n", row.exercise.id, row.exercise.title);
            self.timeline(out, lines);
            out.push('\n');
        }
    }

    fn exercise_line(&self, out: &mut String, row: &Row, longest_title: usize) {
        let exercise = &row.exercise;
        let is_narrow = self.columns < NARROW;
        let note = match &row.outcome {
            Outcome::Failed(verdict) => verdict.stage.as_ref().map_or(String::new(), |stage| {
                stage
                    .remainder()
                    .unwrap_or_else(|| format!("{} of {} stages", stage.passed.len(), stage.total))
            }),
            _ if row.is_ignored => "optional".to_string(),
            Outcome::NotStarted { missing: Some(function), .. } => {
                format!("started, `{function}` is not written yet")
            }
            Outcome::NotStarted { reached, .. } if *reached != exercise.id => {
                let state = if row.is_started { "started" } else { "not started" };
                format!("{state}, needs {reached} first")
            }
            Outcome::NotStarted { .. } if row.is_started => "started, reaches its todo!()".to_string(),
            Outcome::NotStarted { .. } => "not started".to_string(),
            _ => String::new(),
        };
        let width = if is_narrow { longest_title.min(44) } else { 44 };
        let title = format!("{:<width$}", exercise.title);
        let points = format!("{:>3}", exercise.points);
        // In a narrow window, omit the words "not started", and show only the symbol.
        let note =
            if is_narrow { note.replace("not started, ", "").replace("not started", "") } else { note };
        let line = format!("  {} {:<5} {title} {points}   {}", mark(row), exercise.id, note.dimmed());
        let _ = writeln!(out, "{}", line.trim_end());
    }

    /// Prints the design's stars, its stages and, if it works, its costs.
    fn task_lines(&self, out: &mut String, row: &Row) {
        let exercise = &row.exercise;
        let (stars, words, costs) = match &row.outcome {
            // A verdict without a seed has no run.
            Outcome::Judged(stars, Some(verdict)) if !stars.safe && verdict.seed.is_none() => {
                (['☆'; 3], "not judged".to_string(), &[][..])
            }
            // One storm cannot show that a design is safe or live, so a replay has no stars.
            Outcome::Judged(stars, _) if self.seed.is_some() => {
                let words = match stars.named().into_iter().find(|(_, has_it)| !has_it) {
                    Some((Star::Safe, _)) => "this storm fails: not safe, live not judged".into(),
                    Some((star, _)) => format!("this storm fails: not {star}"),
                    None => "this storm passes".into(),
                };
                ([if stars.all() { '✓' } else { '✗' }, ' ', ' '], words, &stars.costs[..])
            }
            Outcome::Judged(stars, _) => {
                let marks = stars.named().map(|(_, has_it)| if has_it { '★' } else { '☆' });
                // A star is judged only if the earlier ones are earned. An unsafe run stops before its
                // deadlines, so it shows nothing about liveness.
                let words = match stars {
                    Stars { safe: false, .. } => "not safe, live not judged",
                    Stars { live: false, .. } => "safe, not live",
                    Stars { lean: false, .. } => "safe, live, not lean",
                    Stars { .. } => "safe, live, lean",
                };
                (marks, words.to_string(), &stars.costs[..])
            }
            _ => (['☆'; 3], "your own design: not started".to_string(), &[][..]),
        };
        let stars: String = stars.iter().collect();
        let width = if self.columns < NARROW { exercise.title.chars().count() + 1 } else { 42 };
        let _ = writeln!(
            out,
            "  {} {:<5} {:<width$} {}",
            stars.yellow().bold(),
            exercise.id,
            exercise.title,
            words.dimmed()
        );
        if let Outcome::Judged(_, Some(verdict)) = &row.outcome {
            verdict.stage.iter().for_each(|stage| stage_lines(out, stage));
            verdict.progress.lines().for_each(|line| indented(out, "            ", line));
        }
        for Cost { name, unit, yours, most, reference } in costs {
            let unit = if unit.is_empty() { String::new() } else { format!(" {unit}") };
            let line = format!("{name}: {yours}{unit} (lean: up to {most}; reference: {reference})");
            indented(out, "            ", &line);
        }
    }

    /// Prints a field whose text may wrap. `plain` is the text without colours.
    fn paragraph(&self, out: &mut String, name: &str, coloured: &str, plain: &str) {
        // Repeat the colour codes on each wrapped line.
        let (on, off) = coloured.split_once(plain).unwrap_or(("", ""));
        for (index, line) in terminal::wrap(plain, self.columns.saturating_sub(12).min(84)).iter().enumerate()
        {
            field(out, if index == 0 { name } else { "" }, &format!("{on}{line}{off}"));
        }
    }

    /// Prints libtest's summary line, for people and tools that look for it.
    fn result_line(&self, out: &mut String) {
        let passed = self.deciding().filter(|row| passed(row)).count();
        let ignored = self.deciding().filter(|row| row.is_ignored).count();
        let failed = self.deciding().count() - passed - ignored + usize::from(self.own_tests == Some(false));
        let word = match self.passes() {
            // The exit code stays 0, as in libtest, because the filter may be meant for another test program.
            true if self.is_empty() && self.package.starts_with("lab-") => "NOTHING SCORED".yellow(),
            true => "ok".green(),
            false => "FAILED".red(),
        };
        let _ = writeln!(
            out,
            "test result: {word}. {passed} passed; {failed} failed; {ignored} ignored; 0 measured; {} filtered out; \
             finished in {:.2}s\n",
            self.filtered_out, self.seconds
        );
    }
}

/// Lists a design's stages, up to the first one that fails.
fn stage_lines(out: &mut String, stage: &FailedStage) {
    for (number, name) in (1..).zip(&stage.passed) {
        let _ = writeln!(out, "            {} stage {number} of {}: {name}", "✓".green().bold(), stage.total);
    }
    let _ = writeln!(out, "            {} {stage}", "✗".red().bold());
}

fn passed(row: &Row) -> bool {
    row.outcome.is_passed()
}

fn mark(row: &Row) -> colored::ColoredString {
    match &row.outcome {
        Outcome::Passed { .. } => "✓".green().bold(),
        Outcome::NotStarted { .. } => "·".dimmed(),
        Outcome::Failed(_) | Outcome::Judged(..) => "✗".red().bold(),
    }
}

fn field(out: &mut String, name: &str, text: &str) {
    let _ = writeln!(out, "  {:<9} {text}", name.dimmed());
}

fn indented(out: &mut String, indent: &str, text: &str) {
    let _ = writeln!(out, "{indent}{text}");
}
