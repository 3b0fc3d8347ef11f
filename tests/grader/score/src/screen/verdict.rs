//! The verdict on one exercise: the rule, the events that lead to the failure, and where to find help.

use std::fmt::Write;

use colored::Colorize;
use formats::catalog::{Exercise, Promise, design_stage_section, stage_section};
use formats::run::NEEDED_LEGEND;

use super::{Layout, Screen, field, indented};
use crate::captured_output::{CapturedOutput, Case};
use crate::compare::{Gutter, Timeline};
use crate::verdict::Verdict;

/// With the header and the result line, a verdict of this many rows fits a terminal of 24.
const MAX_ROWS: usize = 20;
/// With the stars, the stages, the costs and the result line, a design's verdict of this many rows stays
/// within 100.
const MAX_DESIGN_ROWS: usize = 81;
/// The most lines of context that an exercise's verdict can have.
const MAX_CONTEXT: usize = 18;

/// The most lines of output from before the failing row. The rest probably belongs to other cases.
const MAX_EARLIER_OUTPUT: usize = 4;

/// Longer lines of a timeline are truncated, so that the screen stays readable.
const WIDEST: usize = 150;

impl Screen<'_> {
    /// Prints the verdict with as much context as fits. For an exercise, printed output and a backtrace come
    /// on top of that. A design gets many more rows, because the whole storm explains its failure.
    pub(super) fn verdict(&self, out: &mut String, exercise: &Exercise, verdict: &Verdict, layout: Layout) {
        let render = |verdict: &Verdict, context: usize| {
            let mut text = String::new();
            self.verdict_with(&mut text, exercise, verdict, layout, context);
            text
        };
        let silent = Verdict { printed: CapturedOutput::default(), backtrace: Vec::new(), ..verdict.clone() };
        // The verdict on a bug's starter is followed by a row that names the file to fix.
        let is_unfixed = self.rows.iter().any(|row| row.exercise.id == exercise.id && row.bug.is_some());
        let (measured, max_rows, max_context) = match self.is_task(exercise) {
            true => (verdict, MAX_DESIGN_ROWS, MAX_DESIGN_ROWS),
            false => (&silent, MAX_ROWS - usize::from(is_unfixed), MAX_CONTEXT),
        };
        let fits =
            |text: &str| terminal::fit(text, Some(self.columns)).trim_end().lines().count() <= max_rows;
        // A line of context is worth more than the empty line below the rule.
        let without_gap = |text: String| text.replacen("\n\n", "\n", 1);
        let context_fits = |context: &usize| fits(&without_gap(render(measured, *context)));
        let context = match layout {
            Layout::Compact(lines) => lines,
            Layout::Full => (1..=max_context).rev().find(context_fits).unwrap_or(0),
        };

        // If a reason does not fit even without context, it replaces `Differs`, which only repeats the two
        // rows above it, and the second empty line.
        let has_reason = !verdict.why.is_empty() && verdict.cause(exercise).is_none();
        if layout == Layout::Full && has_reason && !context_fits(&context) {
            let brief = Verdict { difference: String::new(), ..verdict.clone() };
            return out.push_str(&without_gap(without_gap(render(&brief, context))));
        }

        let text = render(verdict, context);
        let gap_fits = layout == Layout::Full && fits(&render(measured, context));
        out.push_str(&if gap_fits { text } else { without_gap(text) });
    }

    fn is_task(&self, exercise: &Exercise) -> bool {
        self.task.is_some_and(|task| task.exercise.id == exercise.id)
    }

    fn verdict_with(
        &self,
        out: &mut String,
        exercise: &Exercise,
        verdict: &Verdict,
        layout: Layout,
        context: usize,
    ) {
        let mut heading = format!("{} {}", exercise.id, exercise.title);
        let mut section = exercise.chapter.clone();
        if let Some(stage) = &verdict.stage {
            let _ = write!(heading, ", {stage}");
            section = match self.is_task(exercise) {
                true => design_stage_section(&section, stage.number()),
                false => stage_section(&section, &stage.name),
            };
        }
        let _ = writeln!(out, "  {} {}", "✗".red().bold(), heading.bold());
        if let Some(stage) = &verdict.stage
            && let Some(remainder) = stage.remainder()
        {
            let progress = format!("all {} stages work; {remainder}", stage.total);
            self.paragraph(out, "So far", &progress, &progress);
        } else if let Some(stage) = verdict.stage.as_ref().filter(|stage| !stage.passed.is_empty())
            && !self.is_task(exercise)
        {
            let names = stage.passed.join(", ");
            self.paragraph(out, "Passed", &names.green().to_string(), &names);
        }
        let is_full_design = layout == Layout::Full && self.is_task(exercise);
        self.failure(out, exercise, verdict, layout, context);
        if verdict.diverged_earlier {
            indented(out, "  ", "Before that, your run had already diverged from the reference's run:");
        }
        if self.is_task(exercise) && !verdict.timeline.is_empty() {
            out.push('\n');
        }
        let is_summary =
            self.is_task(exercise) && verdict.timeline.iter().any(|(gutter, _)| *gutter == Gutter::Here);
        if is_full_design {
            self.timeline(out, &without_middle(&verdict.timeline, context, &exercise.id));
        } else if is_summary && verdict.timeline.len() > context {
            self.timeline(out, &marked_only(&verdict.timeline, context, &exercise.id));
        } else {
            self.timeline(out, &shortened(&verdict.timeline, context));
        }
        let is_unlimited = layout == Layout::Full && !is_full_design;
        printed(out, verdict, if is_unlimited { usize::MAX } else { context.max(3) });
        out.push('\n');
        self.warn_of_nondeterminism(out, verdict);
        // Other mistakes can fail in the same way, so the cause is only a suggestion.
        let mistake = verdict.cause(exercise);
        let why = mistake.map(|mistake| mistake.why.as_str());
        if let Some(why) = why.or(verdict.is_clock_overflow.then_some(crate::time_underflow::CAUSE)) {
            let known = format!("This often means: {}.", why.trim().trim_end_matches('.'));
            self.paragraph(out, "Cause", &known.yellow().to_string(), &known);
            if let Some(Promise { name, address }) =
                mistake.and_then(|mistake| mistake.breaks.as_ref()).filter(|_| layout == Layout::Full)
            {
                let broken = format!("That would break \"{name}\". See the book:");
                self.paragraph(out, "Promise", &broken, &broken);
                field(out, "", &self.book.url(address));
            }
        } else {
            if !verdict.difference.is_empty() {
                self.paragraph(out, "Differs", &verdict.difference, &verdict.difference);
            }
            if !verdict.why.is_empty() && !verdict.blames_workbook() {
                // The reason belongs to the case, so any mistake that first shows in this case gets it.
                // Without a row of the reference, it explains the broken rule instead.
                let shows_reference = verdict.timeline.iter().any(|(gutter, _)| *gutter == Gutter::Reference);
                let lead = if shows_reference { "The reference's reason, not a diagnosis: " } else { "" };
                let reason = format!("{lead}{}", verdict.why);
                self.paragraph(out, "Why", &reason.yellow().to_string(), &reason);
            }
        }
        // A design without a seed was not run, so there is no run to show or to give hints about.
        let helps = !verdict.blames_workbook() && (verdict.seed.is_some() || !self.is_task(exercise));
        if helps && (layout == Layout::Full || context > 2) {
            if !exercise.chapter.is_empty() {
                field(out, "Read", &self.book.url(&section));
            }
            if !exercise.test_file.is_empty() {
                field(out, "Test", &self.folder.convert(&exercise.test_file));
            }
        }
        // The command that the learner has just typed would only show this screen again.
        if verdict.seed != self.seed || layout == Layout::Full && !self.is_alone() {
            field(out, "Replay", &self.replay(&exercise.id, verdict.seed));
        }
        if helps && self.package.starts_with("lab-") {
            if is_full_design {
                field(
                    out,
                    "Show",
                    &format!("cargo workbook show {} --open  (a diagram of the run)", exercise.id),
                );
                field(out, "", &format!("cargo workbook show {} --all  (the whole run)", exercise.id));
                if verdict.test.is_some() {
                    field(out, "", &format!("cargo workbook show {}  (this storm as a test)", exercise.id));
                }
            } else if layout == Layout::Full && self.is_alone() {
                field(out, "Show", &format!("cargo workbook show {}  (the whole run)", exercise.id));
            }
            field(out, "Hint", &format!("cargo workbook hint {}", exercise.id));
        }
        out.push('\n');
    }

    /// Prints the broken rule, and what happened.
    fn failure(
        &self,
        out: &mut String,
        exercise: &Exercise,
        verdict: &Verdict,
        layout: Layout,
        context: usize,
    ) {
        let rule = if verdict.rule.is_empty() { &exercise.rule } else { &verdict.rule };
        if !rule.is_empty() {
            let name = if self.is_task(exercise) { "Promise" } else { "Rule" };
            self.paragraph(out, name, &rule.bold().to_string(), rule);
        }
        if !out.ends_with("\n\n") {
            out.push('\n');
        }
        indented(out, "  ", &self.folder.convert(&verdict.happened));
        let limit = match layout {
            Layout::Full if self.is_task(exercise) => context,
            Layout::Full => 12,
            Layout::Compact(_) => context.clamp(3, 12),
        };
        verdict.details.iter().take(limit).for_each(|detail| indented(out, "      ", &cut(detail)));
        if layout == Layout::Full && self.is_task(exercise) && verdict.details.len() > limit {
            indented(out, "      ", &format!("… the rest: cargo workbook show {}", exercise.id));
        }
        if !verdict.backtrace.is_empty() {
            indented(out, "  ", "Backtrace of your code, innermost call first:");
            verdict.backtrace.iter().for_each(|frame| indented(out, "      ", &self.folder.convert(frame)));
        }
    }

    pub(super) fn warn_of_nondeterminism(&self, out: &mut String, verdict: &Verdict) {
        const WARNING: &str = "Your design is nondeterministic: two runs of one storm differed. That costs no \
            star, but a replay may pass although the mistake is still there. The runs do not show why. What \
            can change between runs is the order of a `HashMap` or `HashSet` (unlike a `BTreeMap` or \
            `BTreeSet`), the system's clock (unlike `io.now()`), and random numbers that are not from \
            `io.random(…)`.";
        if verdict.is_nondeterministic {
            self.paragraph(out, "Warning", &WARNING.yellow().to_string(), WARNING);
        }
    }

    pub(super) fn timeline(&self, out: &mut String, lines: &Timeline) {
        let width = self.columns.saturating_sub(15);
        let lines = &without_padding(lines, width);
        let common = lines.iter().position(|(gutter, _)| *gutter == Gutter::Reference).and_then(|at| {
            let (_, reference) = &lines[at];
            let (gutter, yours) = &lines[at.checked_sub(1)?];
            (*gutter == Gutter::Yours).then(|| common_prefix(yours, reference))
        });
        for (gutter, line) in lines {
            let (label, text) = match gutter {
                Gutter::Plain | Gutter::Situation => ("           │ ".dimmed(), cut(line).normal()),
                Gutter::Remark => ("           │ ".dimmed(), line.dimmed()),
                Gutter::Yours => ("    yours  ▶ ".red().bold(), around(line, common).red()),
                Gutter::Here => ("           ▶ ".red().bold(), cut(line).red()),
                Gutter::Needed => ("           ● ".yellow().bold(), cut(line).yellow()),
                Gutter::Reference => ("reference  ▷ ".green().bold(), around(line, common).green()),
            };
            for (index, part) in
                text.split('\n').flat_map(|part| terminal::break_line(part, 0, width)).enumerate()
            {
                let label = if index == 0 { label.clone() } else { "           │ ".dimmed() };
                let mut part = colored::ColoredString::from(part);
                part.fgcolor = text.fgcolor;
                part.style = text.style;
                let _ = writeln!(out, "  {label}{part}");
            }
        }
        if lines.iter().any(|(gutter, _)| *gutter == Gutter::Needed) {
            let _ = writeln!(out, "             {}", NEEDED_LEGEND.dimmed());
        }
    }
}

fn is_marked((gutter, _): &(Gutter, String)) -> bool {
    matches!(gutter, Gutter::Here | Gutter::Needed)
}

/// About `limit` lines of a design's timeline: its beginning, its end, and the marked lines between them.
fn without_middle(timeline: &Timeline, limit: usize, id: &str) -> Timeline {
    if timeline.len() <= limit {
        return timeline.clone();
    }
    let (head, rest) = timeline.split_at(limit / 3);
    let (middle, tail) = rest.split_at(timeline.len() - limit);
    let mut lines = head.to_vec();
    for part in middle.chunk_by(|a, b| !is_marked(a) && !is_marked(b)) {
        lines.push(match part {
            [line] => line.clone(),
            _ => (Gutter::Remark, format!("… {} more lines: cargo workbook show {id}", part.len())),
        });
    }
    lines.extend_from_slice(tail);
    lines
}

/// A design's timeline for a screen that is too short for it. The cause may be in any line, so showing only
/// the last ones would mislead. If even the marked lines exceed `limit`, the earliest needed ones are
/// dropped.
fn marked_only(timeline: &Timeline, limit: usize, id: &str) -> Timeline {
    let mut lines: Timeline = timeline.iter().filter(|line| is_marked(line)).cloned().collect();
    while lines.len() > limit
        && let Some(earliest) = lines.iter().position(|(gutter, _)| *gutter == Gutter::Needed)
    {
        lines.remove(earliest);
    }
    let remark = format!("… all {} lines: cargo workbook show {id} --open", timeline.len());
    lines.insert(0, (Gutter::Remark, remark));
    lines
}

/// The lines with an arrow, and at most `context` lines before them. Those that describe the situation are
/// dropped last.
fn shortened(timeline: &Timeline, context: usize) -> Timeline {
    let has_arrow = |(gutter, _): &(Gutter, String)| matches!(gutter, Gutter::Yours | Gutter::Here);
    let Some(arrow) = timeline.iter().position(has_arrow) else {
        return timeline.iter().take(context).cloned().collect();
    };
    if arrow <= context {
        return timeline.clone();
    }
    // A remark counts the omitted lines, so it is wrong as soon as one more is dropped.
    let mut kept: Vec<usize> = (0..arrow).filter(|at| timeline[*at].0 != Gutter::Remark).collect();
    kept.sort_by_key(|at| (timeline[*at].0 == Gutter::Situation, *at));
    let has_room_for_gap = context > 1;
    kept.drain(..kept.len().saturating_sub(context - usize::from(has_room_for_gap)));
    kept.sort_unstable();
    let adjacent = kept.iter().rev().zip((0..arrow).rev()).take_while(|(kept, at)| *kept == at).count();
    let gap = kept.len() - adjacent;
    let mut lines: Timeline =
        kept.into_iter().chain(arrow..timeline.len()).map(|at| timeline[at].clone()).collect();
    if has_room_for_gap {
        lines.insert(gap, (Gutter::Remark, "…".into()));
    }
    lines
}

/// Removes the spaces that align columns, if a line would otherwise wrap.
fn without_padding(timeline: &Timeline, width: usize) -> Timeline {
    if timeline.iter().all(|(_, line)| line.chars().count() <= width) {
        return timeline.clone();
    }
    let squeezed = |line: &str| {
        let columns = line.split("  ").map(str::trim).filter(|column| !column.is_empty());
        let spaced = columns.collect::<Vec<_>>().join("  ");
        // A line is broken between its columns if it has any, which would waste a row.
        if spaced.chars().count() <= width { spaced } else { spaced.replace("  ", " ") }
    };
    timeline.iter().map(|(gutter, line)| (*gutter, squeezed(line))).collect()
}

/// Shows the last `limit` lines that the answer printed in the failing case.
fn printed(out: &mut String, verdict: &Verdict, limit: usize) {
    let printed = &verdict.printed;
    let (scope, limit) = match verdict.case {
        Case::Run => ("in this run", limit),
        Case::UpTo(_) => ("up to here", limit),
        Case::Row(_) if printed.lines.is_empty() => ("up to here", limit),
        Case::Row(_) => ("in this case", limit),
        Case::Before(_) => ("up to the previous row", limit.min(MAX_EARLIER_OUTPUT)),
    };
    let heading = match printed.lines.len() {
        0 if printed.any => format!("Your code printed nothing {scope}"),
        0 => return,
        lines if printed.dropped > 0 || lines > limit => {
            format!("The end of your output {scope}")
        }
        _ => format!("Your output {scope}"),
    };
    let end = if printed.lines.is_empty() { '.' } else { ':' };
    let amount = if verdict.stage.is_some() { "more" } else { "all" };
    let _ = writeln!(out, "\n  {}", format!("{heading} (`-- --nocapture` shows {amount}){end}").dimmed());
    let lines = printed.lines.iter().skip(printed.lines.len().saturating_sub(limit));
    lines.for_each(|line| indented(out, "      ", &cut(line)));
}

fn common_prefix(a: &str, b: &str) -> usize {
    a.chars().zip(b.chars()).take_while(|(a, b)| a == b).count()
}

/// Truncates a long line so that the first difference, at column `common`, stays visible.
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn truncating_a_long_line_keeps_the_difference_visible() {
        let (yours, reference) = (format!("{}a", "x".repeat(300)), format!("{}b", "x".repeat(300)));
        let common = Some(common_prefix(&yours, &reference));
        assert!(around(&yours, common).ends_with("xa"));
        assert!(around(&reference, common).ends_with("xb"));
        assert!(around(&yours, None).ends_with(" …"));
        assert_eq!(around("short", Some(2)), "short");
    }

    #[test]
    fn a_short_screen_keeps_the_marked_lines_of_a_design() {
        use Gutter::{Here, Needed, Plain, Remark};
        let gutters = [Plain, Plain, Needed, Plain, Plain, Here, Needed, Plain, Plain, Plain, Here];
        let timeline: Timeline = gutters.into_iter().zip("ab1cdX2efgY".chars().map(String::from)).collect();
        let shown = |lines: Timeline| -> String {
            lines.into_iter().map(|(gutter, line)| if gutter == Remark { "…".into() } else { line }).collect()
        };
        assert_eq!(shown(without_middle(&timeline, 3, "9.11")), "ab1…X2…gY");
        let short = [4, 3, 1].map(|limit| shown(marked_only(&timeline, limit, "9.11")));
        assert_eq!(short, ["…1X2Y", "…X2Y", "…XY"]);
    }

    #[test]
    fn shortening_keeps_the_arrows_then_the_situation_then_the_nearest_lines() {
        use Gutter::{Plain, Reference, Remark, Situation, Yours};
        let gutters = [Situation, Remark, Plain, Plain, Plain, Yours, Reference];
        let timeline: Timeline = gutters.into_iter().zip("h.abcyr".chars().map(String::from)).collect();
        let shown =
            |context| shortened(&timeline, context).into_iter().map(|(_, line)| line).collect::<String>();
        assert_eq!([5, 4, 2, 1, 0].map(shown), ["h.abcyr", "h…bcyr", "h…yr", "hyr", "yr"]);
    }
}
