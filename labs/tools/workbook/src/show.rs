//! `cargo workbook show`: the learner's run of a failing exercise, next to the reference's run.
//!
//! Design tasks and lab 10 have no reference to compare with, because any answer with the right outcome
//! passes. Their runs are drawn and played in a page of the book. A fault schedule of lab 10 passes by
//! causing a failure, so its run is also shown when it passes.

mod failed_storm;

use std::io::{self, IsTerminal};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use anyhow::{Context, Result};
use colored::Colorize;
use formats::files;
use formats::run::{FailedRun, GOAL_REACHED, NEEDED_LEGEND, OVER_BUDGET};
use lessons::exercise_id::ExerciseId;
use lessons::exercises::Exercise;
use node_control::english_server;
use repository::{LabName, Repo, temporary_file};
use serde::Deserialize;
use terminal::say;
use trace::{Kind, Trace};

use crate::next;
use crate::score::score_unscored;

/// The number of context lines around the divergence, unless `--all` is given.
const BEFORE: usize = 12;
const AFTER: usize = 24;

/// A longer test would push the timeline off the screen, so it needs `--all`.
const MAX_TEST_LINES: usize = 60;

/// The exercises whose answer is a fault schedule.
const SCHEDULES: [&str; 5] = ["10.1", "10.3", "10.4", "10.6", "10.7"];

/// Scores the exercise, and shows both runs. With `open`, a playable run opens in the browser.
pub(crate) fn show(repo: &Repo, name: Option<LabName>, all: bool, open: bool) -> Result<()> {
    let exercise = match name {
        Some(name) if name.id().is_some() => repo.find_exercise(name)?.1,
        _ => {
            score_unscored(repo, name)?;
            let lab = name.map(|name| name.lab);
            let failing = match next::failing(repo, lab)? {
                Some(exercise) => Some(exercise),
                None => failed_storm::design_task(repo, lab)?,
            };
            failing.context("no exercise of this lab failed when it was last scored. To score it again: cargo workbook score")?
        }
    };
    let lab = repo.lab(exercise.id.lab)?;
    let file = temporary_file()?;
    let score = |options: &[&str]| repo.record_run(lab, exercise.id, options, None, &file);
    let replay = failed_storm::repeat(repo, lab, &exercise, &file)?;
    let is_replay = replay.is_some();
    let output = match replay {
        Some(output) => output,
        None => score(&[])?,
    };
    if output.status.success() && SCHEDULES.map(ExerciseId::of).contains(&exercise.id) {
        score(&["--seed", "0"])?;
        if let Some(run) = FailedRun::read(&file).filter(|run| run.happened.is_empty()) {
            files::write(&file, &as_success(run, &exercise).to_json())?;
        }
    }
    let Some(mut run) = FailedRun::read(&file) else {
        // The exercise passes, is unwritten, crashed or does not compile. The output says which.
        eprint!("{}", String::from_utf8_lossy(&output.stderr));
        print!("{}", String::from_utf8_lossy(&output.stdout));
        return Ok(());
    };
    if all && run.reference.is_none() {
        restore_omitted(&mut run)?;
    }
    let seed = run.seed.map_or(String::new(), |seed| format!(", seed {seed}"));
    say!("\n  {} {}{seed}", exercise.id.to_string().bold(), exercise.title);
    let is_cost = run.happened == OVER_BUDGET;
    if !is_cost && !run.title.is_empty() && run.title != exercise.title {
        say!("  {}", run.title);
    }
    println!();
    let width = terminal::columns().unwrap_or(120).max(40);
    if let Some(reference) = &run.reference {
        for line in side_by_side(&run.yours, reference, run.divergence, width, all) {
            println!("{line}");
        }
    } else if is_cost {
        for line in cost(&run, width) {
            println!("{line}");
        }
    } else {
        let is_design = exercise.world.is_some();
        let failure = failure(&run, if is_design { "Promise" } else { "Rule" }, width);
        let timeline = timeline(&run, all)?;
        // A design's timeline is long, and the promise says what to look for in it.
        let parts = if is_design { [failure, timeline] } else { [timeline, failure] };
        println!("{}", parts.map(|part| part.join("\n")).join("\n\n"));
    }
    if let Some(test) = &run.test {
        let file = repository::here().show(lab.lab.join(&exercise.file));
        println!("\n{}", offer(test, &file.to_string(), exercise.id, all));
    }
    let test = format!("cargo test -p {} -- {}", lab.package(), exercise.id);
    if run.happened != GOAL_REACHED {
        match run.seed {
            Some(seed) if is_cost => say!("\n  Replay          {test} --seed {seed}"),
            Some(seed) if is_replay => say!("\n  Why it fails    {test} --seed {seed}"),
            _ => say!("\n  Why it fails    {test}"),
        }
        say!("  Next hint       cargo workbook hint {}", exercise.id);
    }
    println!();
    if !can_be_watched(&run) {
        return Ok(());
    }
    // Do not start a server when the output is piped: the consumer waits for this program to exit.
    if !open && !io::stdout().is_terminal() {
        say!("  Watch the run   cargo workbook show {} --open\n", exercise.id);
        return Ok(());
    }
    watch(repo, &file, open)
}

/// Lays out the broken rule, which is introduced by `name`, and what happened.
fn failure(run: &FailedRun, name: &str, width: usize) -> Vec<String> {
    // A run that panicked has no rule.
    let rule = (!run.rule.is_empty()).then(|| format!("{name}: {}", run.rule));
    let seen = format!("{} {}", repository::here().convert(&run.happened), run.details.join("\n"));
    let lines = rule.iter().chain([&seen]).flat_map(|text| text.trim_end().lines());
    lines.flat_map(|line| split_to_width(line, width - 2)).map(|piece| format!("  {piece}")).collect()
}

/// Lays out the transcript. A design's summary has the marks of its verdict, but its whole run has none.
fn timeline(run: &FailedRun, is_whole: bool) -> Result<Vec<String>> {
    let mut gutters = vec![' '; run.yours.len()];
    let has_marks = !is_whole && !run.violation.is_empty();
    if has_marks {
        // A message has its line where it arrives or is lost.
        let events = Trace::deserialize(&run.trace).context("cannot read the run")?.events;
        let with_line = (0..events.len()).filter(|index| !matches!(events[*index].kind, Kind::Send { .. }));
        for (gutter, index) in gutters.iter_mut().zip(with_line) {
            if run.violation.contains(&index) {
                *gutter = '▶';
            } else if run.needed.contains(&index) {
                *gutter = '●';
            }
        }
    }

    let rows = gutters.iter().zip(&run.yours);
    let mut lines: Vec<String> = rows.map(|(gutter, line)| format!("{gutter} {line}")).collect();
    if has_marks && !run.needed.is_empty() {
        lines.push(NEEDED_LEGEND.into());
    }
    Ok(lines)
}

/// Offers a design's storm as a test. Its lines are neither indented nor wrapped, so that they can be pasted.
fn offer(test: &str, file: &str, id: ExerciseId, all: bool) -> String {
    match test.lines().count() {
        lines if lines > MAX_TEST_LINES && !all => {
            format!("  As a test, this storm has {lines} lines. To print it: cargo workbook show {id} --all")
        }
        _ => format!("  To keep this storm as a test, paste it at the end of {file}:\n\n{}", test.trim_end()),
    }
}

/// Explains a passing run by its exercise's rule, in the terminal and in the page.
fn as_success(run: FailedRun, exercise: &Exercise) -> FailedRun {
    FailedRun { seed: None, rule: exercise.rule.clone(), happened: GOAL_REACHED.into(), ..run }
}

/// Replaces a summary, or a stretch of a run, with the whole run.
fn restore_omitted(run: &mut FailedRun) -> Result<()> {
    if let Some(whole) = &run.whole {
        run.yours = Trace::deserialize(whole).context("cannot read the whole run")?.text_lines();
        run.title = "The whole run".into();
    }
    Ok(())
}

/// Lays out where a design's cost goes, and then the stretch of its most expensive run.
fn cost(run: &FailedRun, width: usize) -> Vec<String> {
    let mut lines = vec![format!("  Promise: {}", run.rule), String::new(), format!("  {}", run.happened)];
    lines.extend(run.details.iter().map(|line| format!("    {line}")));
    lines.extend([String::new(), format!("  {}:", run.title)]);
    lines.extend(run.yours.iter().map(|line| format!("    {line}")));
    lines.iter().flat_map(|line| split_to_width(line, width)).collect()
}

/// Whether the player can show the run. That needs hosts and times, which a table or an early panic lacks.
fn can_be_watched(run: &FailedRun) -> bool {
    let trace = run.whole.as_ref().unwrap_or(&run.trace);
    let has_hosts = trace["hosts"].as_array().is_some_and(|hosts| !hosts.is_empty());
    run.reference.is_none() && has_hosts && trace["timeless"] == false
}

/// Serves the book with a page for this run until Ctrl-C.
fn watch(repo: &Repo, run: &Path, open: bool) -> Result<()> {
    // Let Ctrl-C and `kill` stop only the book's server, so that this program can clean up.
    let (stop, stopped) = mpsc::channel();
    ctrlc::set_handler(move || {
        let _ = stop.send(());
    })
    .context("cannot listen for Ctrl-C")?;

    let book_server = english_server(repo)?;
    let context = || "cannot serve the run";
    let mut command = Command::new(book_server);
    command.args(["serve", "--port", "0", "--run"]).arg(run).args(open.then_some("--open"));
    let mut server = command.current_dir(&repo.root).stdin(Stdio::null()).spawn().with_context(context)?;
    let _watchdog = launch::Watchdog::start(&server);
    while server.try_wait().with_context(context)?.is_none() {
        if stopped.recv_timeout(Duration::from_millis(50)).is_ok() {
            let _ = server.kill();
        }
    }
    Ok(())
}

/// Lays out two runs in columns, and marks the differing rows, starting at `divergence`.
fn side_by_side(
    yours: &[String],
    reference: &[String],
    divergence: Option<usize>,
    width: usize,
    all: bool,
) -> Vec<String> {
    let column = (width - 5) / 2;
    let rows = yours.len().max(reference.len());
    let middle = divergence.unwrap_or(rows);
    let (from, to) = match all {
        true => (0, rows),
        false => (middle.saturating_sub(BEFORE), rows.min(middle + AFTER)),
    };
    let mut shown = vec![format!("  {:column$} │ reference", "yours")];
    if from > 0 {
        shown.push(format!("  … {from} rows before, identical in both (`--all` shows them)"));
    }
    for row in from..to {
        let [left, right] = [yours, reference].map(|run| run.get(row).map_or("", String::as_str));
        let mark =
            if divergence.is_some_and(|divergence| row >= divergence) && left != right { '>' } else { ' ' };
        let (left, right) = (split_to_width(left, column), split_to_width(right, column));
        for part in 0..left.len().max(right.len()) {
            let [left, right] = [&left, &right].map(|parts| parts.get(part).map_or("", String::as_str));
            let mark = if part == 0 { mark } else { ' ' };
            shown.push(format!("{mark} {left:column$} │ {right}").trim_end().to_owned());
        }
    }
    if to < rows {
        shown.push(format!("  … {} rows after", rows - to));
    }
    shown
}

/// Wraps a line to `width`, and indents the continuation lines.
fn split_to_width(line: &str, width: usize) -> Vec<String> {
    const INDENT: usize = 4;
    let mut chars: Vec<char> = line.chars().collect();
    let mut pieces = Vec::new();
    while chars.len() > width {
        // Break between words, unless that would leave the line less than half full.
        let space = chars[..=width].iter().rposition(|ch| *ch == ' ').filter(|at| *at > width / 2);
        let rest = chars.split_off(space.unwrap_or(width));
        pieces.push(chars.into_iter().collect());
        chars = std::iter::repeat_n(' ', INDENT)
            .chain(rest.into_iter().skip(usize::from(space.is_some())))
            .collect();
    }
    pieces.push(chars.into_iter().collect());
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(lines: &[&str]) -> Vec<String> {
        lines.iter().map(|line| (*line).to_owned()).collect()
    }

    #[test]
    fn a_cost_is_explained_before_its_stretch_is_shown() {
        let run = FailedRun {
            rule: "Be lean.".into(),
            happened: OVER_BUDGET.into(),
            details: run(&["Ping 9"]),
            title: "The peak".into(),
            yours: run(&["1ms Ping"]),
            ..FailedRun::default()
        };
        assert_eq!(
            cost(&run, 80).join("\n"),
            "  Promise: Be lean.\n\n  Where the cost goes:\n    Ping 9\n\n  The peak:\n    1ms Ping"
        );
    }

    #[test]
    fn a_storm_is_offered_unchanged_and_a_long_one_only_with_all() {
        let (id, long) = (ExerciseId::of("1.10"), "    storm.wait(1);\n".repeat(61));
        assert!(
            offer("#[test]\nfn storm_7() {}\n", "task.rs", id, false)
                .ends_with("task.rs:\n\n#[test]\nfn storm_7() {}")
        );
        assert!(
            offer(&long, "task.rs", id, false)
                .ends_with("61 lines. To print it: cargo workbook show 1.10 --all")
        );
        assert!(offer(&long, "task.rs", id, true).ends_with(long.trim_end()));
    }

    #[test]
    fn all_shows_the_events_that_a_summary_omits() {
        let mut whole = Trace::default();
        whole.message(core_types::Millis(1), "a", "b", "Ping");
        let mut run =
            FailedRun { whole: serde_json::from_str(&whole.to_json()).ok(), ..FailedRun::default() };
        restore_omitted(&mut run).unwrap();
        assert_eq!(run.yours, ["   1ms  a → b   Ping"]);
    }

    #[test]
    fn a_summary_has_the_marks_of_its_verdict() {
        let (mut trace, at) = (Trace::default(), core_types::Millis(1));
        trace.message(at, "a", "b", "Ping");
        let pong = trace.send(at, "b", "a", "Pong");
        trace.lose(at, pong, "");
        trace.state(at, "a", "reports Down");
        let run = FailedRun {
            yours: trace.text_lines(),
            trace: serde_json::from_str(&trace.to_json()).unwrap(),
            needed: vec![3],
            violation: vec![4],
            ..FailedRun::default()
        };
        let lines = timeline(&run, false).unwrap();
        let gutters: String = lines.iter().filter_map(|line| line.chars().next()).collect();
        assert_eq!((gutters.as_str(), lines[3].as_str()), (" ●▶●", NEEDED_LEGEND));
        assert!(timeline(&run, true).unwrap().iter().all(|line| line.starts_with("  ")));
    }

    #[test]
    fn differing_rows_are_marked_in_the_two_columns() {
        let (yours, reference) = (run(&["a", "x", "same", "more"]), run(&["a", "b", "same"]));
        assert_eq!(
            side_by_side(&yours, &reference, Some(1), 17, false),
            ["  yours  │ reference", "  a      │ a", "> x      │ b", "  same   │ same", "> more   │"]
        );
    }

    #[test]
    fn long_runs_are_truncated_and_long_lines_are_wrapped() {
        let yours: Vec<String> = (0..50).map(|row| row.to_string()).collect();
        let shown = side_by_side(&yours, &yours[..20], Some(20), 40, false);
        assert_eq!(shown[1], "  … 8 rows before, identical in both (`--all` shows them)");
        assert_eq!(shown.last().unwrap(), "  … 6 rows after");
        assert_eq!(side_by_side(&yours, &yours[..20], Some(20), 40, true).len(), 51);
        assert_eq!(split_to_width("abcdefghijkl", 6), ["abcdef", "    gh", "    ij", "    kl"]);
        assert_eq!(split_to_width("some words here", 11), ["some words", "    here"]);
    }
}
