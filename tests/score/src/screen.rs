//! The one screen: every exercise, the score, and the verdict on the first that fails.

use std::fmt::Write;

use colored::Colorize;
use formats::catalog::{Exercise, Promise};
use formats::report::Cost;

use crate::compare::{Gutter, Timeline};
use crate::verdict::{Outcome, Verdict};

/// One scored exercise.
pub(crate) struct Row {
    pub(crate) exercise: Exercise,
    pub(crate) outcome: Outcome,
}

/// Everything the screen shows.
pub(crate) struct Screen<'a> {
    pub(crate) lab: u32,
    pub(crate) title: &'a str,
    pub(crate) package: &'a str,
    /// A node can run the answers.
    pub(crate) layer: bool,
    pub(crate) rows: &'a [Row],
    /// The design task.
    pub(crate) task: Option<&'a Row>,
    /// The core passes for the first time.
    pub(crate) offers_quiz: bool,
    pub(crate) filtered_out: usize,
    pub(crate) seed: Option<u64>,
    pub(crate) seconds: f64,
    /// How many characters a line has; `usize::MAX` where the output is no terminal.
    pub(crate) columns: usize,
}

/// Longer lines of a timeline are cut: the screen stays readable.
const WIDEST: usize = 150;

/// With fewer columns than this, titles take only the space that they need.
const NARROW: usize = 90;

impl Screen<'_> {
    pub(crate) fn render(&self) -> String {
        let mut out = String::new();
        self.header(&mut out);
        self.rows.iter().for_each(|row| self.exercise_line(&mut out, row));
        if let Some(task) = self.task {
            self.task_lines(&mut out, task);
        }
        if !self.rows.is_empty() || self.task.is_some() {
            out.push('\n');
        }
        // A design is worth a look when nothing else is open.
        let task = self.task.filter(|_| self.rows.iter().all(passed));
        let failed = self.rows.iter().chain(task).find_map(|row| match &row.outcome {
            Outcome::Failed(verdict) => Some((&row.exercise, verdict.as_ref())),
            Outcome::Judged(stars, Some(verdict)) if !stars.all() => Some((&row.exercise, verdict.as_ref())),
            _ => None,
        });
        match failed {
            Some((exercise, verdict)) => self.verdict(&mut out, exercise, verdict),
            None => self.next_step(&mut out),
        }
        if self.seed.is_some() {
            self.replays(&mut out);
        }
        if self.offers_quiz {
            let quiz = format!("cargo workbook quiz {}", self.lab);
            let _ =
                writeln!(out, "  The core is written. Check what you have understood:  {}\n", quiz.bold());
        }
        // Tools look for the last line, so it is never broken.
        let mut out = terminal::fit(&out, Some(self.columns));
        self.result_line(&mut out);
        out
    }

    fn header(&self, out: &mut String) {
        let points: u64 = self.rows.iter().filter(|row| passed(row)).map(|row| row.exercise.points).sum();
        let of: u64 = self.rows.iter().map(|row| row.exercise.points).sum();
        let name = match self.title {
            "" => format!("Lab {}", self.lab),
            title => format!("Lab {} · {title}", self.lab),
        };
        let score = if self.rows.is_empty() { String::new() } else { format!("{points} of {of} points") };
        let gap =
            (self.columns - 2).min(72).saturating_sub(name.chars().count() + score.chars().count()).max(2);
        let line = format!("  {}{}{}", name.bold(), " ".repeat(gap), score.bold());
        let _ = writeln!(out, "\n{}\n", line.trim_end());
    }

    fn verdict(&self, out: &mut String, exercise: &Exercise, verdict: &Verdict) {
        let rule = if verdict.rule.is_empty() { &exercise.rule } else { &verdict.rule };
        let heading = format!("{} {}", exercise.id, exercise.title);
        let _ = writeln!(out, "  {} {}", "✗".red().bold(), heading.bold());
        if !rule.is_empty() {
            let name = if self.task.is_some_and(|task| task.exercise.id == exercise.id) {
                "Promise"
            } else {
                "Rule"
            };
            self.paragraph(out, name, &rule.bold().to_string(), rule);
        }
        out.push('\n');
        indented(out, "  ", &verdict.happened);
        verdict.details.iter().take(12).for_each(|detail| indented(out, "      ", &cut(detail)));
        if !verdict.timeline.is_empty() {
            out.push('\n');
            self.timeline(out, &verdict.timeline);
        }
        if !verdict.printed.is_empty() {
            let _ = writeln!(out, "\n  {}", "The last lines that your code printed:".dimmed());
            verdict.printed.iter().for_each(|line| indented(out, "      ", &cut(line)));
        }
        out.push('\n');
        if let Some(mistake) = exercise.mistake(&verdict.fingerprint) {
            let known = format!("{}: {}.", mistake.name, mistake.why.trim().trim_end_matches('.'));
            self.paragraph(out, "Mistake", &known.yellow().to_string(), &known);
            if let Some(Promise { name, address }) = &mistake.breaks {
                let broken = format!("This breaks \"{name}\". See what this leads to:");
                self.paragraph(out, "Promise", &broken, &broken);
                field(out, "", &format!("the book, {address}"));
            }
        }
        let helps = !verdict.blames_workbook();
        if helps && !exercise.chapter.is_empty() {
            field(out, "Read", &format!("the book, {}", exercise.chapter));
        }
        field(out, "Replay", &self.replay(&exercise.id, verdict.seed));
        if helps && self.package.starts_with("lab-") {
            field(out, "Hint", &format!("cargo workbook hint {}", exercise.id));
        }
        out.push('\n');
    }

    fn replay(&self, id: &str, seed: Option<u64>) -> String {
        let seed = seed.map_or(String::new(), |seed| format!(" --seed {seed}"));
        format!("cargo test -p {} -- {id}{seed}", self.package)
    }

    /// Where the answers can run.
    fn drill(&self, out: &mut String) {
        if self.package.starts_with("lab-") && self.layer {
            let run = format!("cargo workbook drill {}", self.lab);
            let _ = writeln!(out, "  Now run them in real nodes, and crash one:  {}", run.bold());
        }
    }

    /// Nothing failed: what to do now.
    fn next_step(&self, out: &mut String) {
        let waiting = |row: &&Row| matches!(row.outcome, Outcome::NotStarted { .. });
        // First what the rest of the book builds on, then the design, then the extras.
        let open = || self.rows.iter().filter(waiting);
        let task = self.task.filter(waiting);
        let next = open()
            .find(|row| row.exercise.core)
            .or_else(|| open().next().and_then(|extra| task.or(Some(extra))));
        let Some(next) = next else {
            if self.rows.is_empty() && self.task.is_some() {
                return;
            }
            if self.rows.is_empty() {
                indented(out, "  ", "No exercise of this lab matches. `-- --list` names them all.\n");
            } else if self.filtered_out == 0 && self.seed.is_none() {
                let all = format!("All {} exercises pass.", self.rows.len());
                let _ = writeln!(out, "  {}", all.green().bold());
                self.drill(out);
                if let Some(Row { exercise, .. }) = task {
                    let _ = writeln!(
                        out,
                        "  And a design of your own:  {}",
                        self.replay(&exercise.id, None).bold()
                    );
                }
                out.push('\n');
            }
            return;
        };
        let mut core = self.rows.iter().filter(|row| row.exercise.core).peekable();
        let has_core = core.peek().is_some();
        if has_core && core.all(passed) && self.filtered_out == 0 && self.seed.is_none() {
            let _ = writeln!(out, "  {}", "All core exercises pass.".green().bold());
            self.drill(out);
            out.push('\n');
        }
        let untouched = |row: &Row| matches!(row.outcome, Outcome::NotStarted { missing: None, .. });
        if self.rows.iter().all(untouched) {
            let text = "Nothing is broken: every lab starts like this. Each · is a function whose body is still a \
                        todo!(), and you will write it.";
            terminal::wrap(text, (self.columns - 2).min(78))
                .iter()
                .for_each(|line| indented(out, "  ", line));
            out.push('\n');
        }
        let id = match &next.outcome {
            Outcome::NotStarted { reached, .. } => reached,
            _ => &next.exercise.id,
        };
        let begin = self.rows.iter().find(|row| row.exercise.id == *id).unwrap_or(next);
        let exercise = &begin.exercise;
        let is_task = self.task.is_some_and(|task| task.exercise.id == exercise.id);
        let any = self.rows.iter().any(passed);
        let word = if any { "Next" } else { "Begin" };
        let extra = if exercise.core || is_task || !has_core { "" } else { ", an extra" };
        field(out, word, &format!("{}{extra}", format!("{} {}", exercise.id, exercise.title).bold()));
        if !exercise.file.is_empty() {
            let place =
                if is_task { String::new() } else { format!(", at todo!(\"lab {}: …\")", exercise.id) };
            field(out, "Open", &format!("{}{place}", exercise.file));
        }
        if !exercise.chapter.is_empty() {
            field(out, "Read", &format!("the book, {}", exercise.chapter));
        }
        field(out, "Hint", &format!("cargo workbook hint {}", exercise.id));
        out.push('\n');
    }

    /// `--seed N` shows whole runs, also those that pass.
    fn replays(&self, out: &mut String) {
        for row in self.rows {
            let Outcome::Passed { timeline: lines } = &row.outcome else { continue };
            let seed = self.seed.unwrap_or_default();
            let _ = writeln!(out, "  {} {} with seed {seed} passes:\n", row.exercise.id, row.exercise.title);
            self.timeline(out, lines);
            out.push('\n');
        }
    }

    fn exercise_line(&self, out: &mut String, row: &Row) {
        let exercise = &row.exercise;
        let mark = match &row.outcome {
            Outcome::Passed { .. } => "✓".green().bold(),
            Outcome::NotStarted { .. } => "·".dimmed(),
            Outcome::Failed(_) | Outcome::Judged(..) => "✗".red().bold(),
        };
        let note = match &row.outcome {
            Outcome::NotStarted { missing: Some(function), .. } => {
                format!("begun, `{function}` is not written yet")
            }
            Outcome::NotStarted { reached, .. } if *reached != exercise.id => {
                format!("not started, needs {reached} first")
            }
            Outcome::NotStarted { .. } => "not started".to_string(),
            _ => String::new(),
        };
        // In a narrow window the mark says enough.
        let titles = self.rows.iter().map(|row| row.exercise.title.chars().count());
        let is_narrow = self.columns < NARROW;
        let width = if is_narrow { titles.max().unwrap_or(0).min(44) } else { 44 };
        let title = format!("{:<width$}", exercise.title);
        let points = format!("{:>3}", exercise.points);
        let note =
            if is_narrow { note.replace("not started, ", "").replace("not started", "") } else { note };
        let line = format!("  {mark} {:<5} {title} {points}   {}", exercise.id, note.dimmed());
        let _ = writeln!(out, "{}", line.trim_end());
    }

    /// The design: its stars, and what it costs as soon as it does its work.
    fn task_lines(&self, out: &mut String, row: &Row) {
        let exercise = &row.exercise;
        let (stars, words, costs) = match &row.outcome {
            Outcome::Judged(stars, _) => {
                let all = stars.named();
                let marks = all.map(|(_, has_it)| if has_it { '★' } else { '☆' });
                // Whether a design is lean is a question for one that does its work.
                let judged = if stars.safe && stars.live { &all[..] } else { &all[..2] };
                let word = |(word, has_it): &(&str, bool)| {
                    if *has_it { (*word).into() } else { format!("not {word}") }
                };
                let words: Vec<String> = judged.iter().map(word).collect();
                (marks, words.join(", "), &stars.costs[..])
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
        for Cost { name, unit, yours, most, reference } in costs {
            let unit = if unit.is_empty() { String::new() } else { format!(" {unit}") };
            let line = format!("{name}: {yours}{unit} (lean: up to {most}; the reference: {reference})");
            indented(out, "            ", &line);
        }
    }

    fn timeline(&self, out: &mut String, lines: &Timeline) {
        let common = lines.iter().position(|(gutter, _)| *gutter == Gutter::Reference).and_then(|at| {
            let (_, reference) = &lines[at];
            let (gutter, yours) = &lines[at.checked_sub(1)?];
            (*gutter == Gutter::Yours).then(|| common_prefix(yours, reference))
        });
        for (gutter, line) in lines {
            let (label, text) = match gutter {
                Gutter::Plain => ("           │ ".dimmed(), cut(line).normal()),
                Gutter::Remark => ("           │ ".dimmed(), line.dimmed()),
                Gutter::Yours => ("    yours  ▶ ".red().bold(), around(line, common).red()),
                Gutter::Here => ("           ▶ ".red().bold(), cut(line).red()),
                Gutter::Reference => ("reference  ▷ ".green().bold(), around(line, common).green()),
            };
            let room = self.columns.saturating_sub(15);
            for (index, part) in
                text.split('\n').flat_map(|part| terminal::break_line(part, 0, room)).enumerate()
            {
                let label = if index == 0 { label.clone() } else { "           │ ".dimmed() };
                let mut part = colored::ColoredString::from(part);
                part.fgcolor = text.fgcolor;
                part.style = text.style;
                let _ = writeln!(out, "  {label}{part}");
            }
        }
    }

    /// A field whose text may need several lines. `plain` is the text without colours.
    fn paragraph(&self, out: &mut String, name: &str, coloured: &str, plain: &str) {
        // Words keep the colour of the whole: it is switched on again on each line.
        let (on, off) = coloured.split_once(plain).unwrap_or(("", ""));
        for (index, line) in terminal::wrap(plain, self.columns.saturating_sub(12).min(84)).iter().enumerate()
        {
            field(out, if index == 0 { name } else { "" }, &format!("{on}{line}{off}"));
        }
    }

    /// As cargo's own harness ends, for people and tools that look for it.
    fn result_line(&self, out: &mut String) {
        let decides =
            if self.rows.is_empty() { self.task.as_slice() } else { &self.rows.iter().collect::<Vec<_>>() };
        let passed = decides.iter().filter(|row| passed(row)).count();
        let failed = decides.len() - passed;
        let word = if failed == 0 { "ok".green() } else { "FAILED".red() };
        let _ = writeln!(
            out,
            "test result: {word}. {passed} passed; {failed} failed; 0 ignored; 0 measured; {} filtered out; \
             finished in {:.2}s\n",
            self.filtered_out, self.seconds
        );
    }
}

fn passed(row: &Row) -> bool {
    row.outcome.is_passed()
}

fn common_prefix(a: &str, b: &str) -> usize {
    a.chars().zip(b.chars()).take_while(|(a, b)| a == b).count()
}

/// A long line that differs far to the right: the part around the difference.
fn around(line: &str, common: Option<usize>) -> String {
    match common {
        Some(at) if at + 20 > WIDEST => {
            let skipped: String = line.chars().skip(at - 60).collect();
            cut(&format!("… {skipped}"))
        }
        _ => cut(line),
    }
}

fn cut(line: &str) -> String {
    if line.chars().count() <= WIDEST {
        return line.to_string();
    }
    let kept: String = line.chars().take(WIDEST).collect();
    format!("{kept} …")
}

fn field(out: &mut String, name: &str, text: &str) {
    let _ = writeln!(out, "  {:<9} {text}", name.dimmed());
}

fn indented(out: &mut String, indent: &str, text: &str) {
    let _ = writeln!(out, "{indent}{text}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_line_is_shown_around_its_difference() {
        let (yours, reference) = (format!("{}a", "x".repeat(300)), format!("{}b", "x".repeat(300)));
        let common = Some(common_prefix(&yours, &reference));
        assert!(around(&yours, common).ends_with("xa"));
        assert!(around(&reference, common).ends_with("xb"));
        assert!(around(&yours, None).ends_with(" …"));
        assert_eq!(around("short", Some(2)), "short");
    }
}
