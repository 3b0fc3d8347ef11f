//! `cargo workbook` without a command: what is written, what is understood, and what comes next.

use colored::Colorize;
use formats::report::{Cost, Report};
use lessons::questions;
use terminal::say;

use crate::exercises;
use crate::progress::{self, Progress};
use crate::repo::{self, Lab, Repo};
use crate::scoring::{current, is_through, next};

/// Prints the overview.
pub(crate) fn overview(repo: &Repo) -> Result<(), String> {
    // This saves what `cargo test` has found since the last time.
    let progress = Progress::edit(repo, |_| ())?;
    say!("\n  {}\n", "Redis High Availability by Hand".bold());
    labs(repo, &progress)?;
    println!();
    let here = &repo.labs[current(repo, &progress).unwrap_or(0)];
    costs(repo, here);
    if here.layer && is_through(repo, here, &progress)? {
        say!("  {}  with lab {}: the core and the design", "Done".green().bold(), here.id);
        say!(
            "        run      cargo workbook drill {}    your code in real nodes, one of which crashes\n",
            here.id
        );
    }
    let next = next(repo, &progress)?;
    let watch = format!("cargo workbook watch {}", next.as_ref().map_or(1, |(lab, _)| lab.id));
    match next {
        Some((lab, exercise)) => {
            say!("  {}  {} {}", "Next".bold(), exercise.id, exercise.title);
            say!("        read the book, {}", exercise.chapter);
            say!("        write    {}/{}", repo::slashes(&lab.lab), exercise.file);
            say!("        score    cargo test -p {}", lab.package());
            say!("        stuck?   cargo workbook hint {}\n", exercise.id);
        }
        None => say!("  Every exercise so far passes.\n"),
    }
    say!("  Ways in");
    for (way, command, what) in [
        ("read", "cargo workbook start", "the book, and the nodes it talks about"),
        ("write", watch.as_str(), "a score at each save"),
        ("run", "cargo workbook cluster up", "the reference nodes, for redis-cli or ha-cli"),
        ("check", "cargo workbook quiz", "what you have understood, without code"),
    ] {
        say!("        {way:<8} {command:<26} {what}");
    }
    println!();
    Ok(())
}

/// A row for each lab: its points, its questions and its stars.
fn labs(repo: &Repo, progress: &Progress) -> Result<(), String> {
    let widest = repo.labs.iter().map(|lab| lab.title.chars().count()).max().unwrap_or(0);
    let is_narrow = terminal::columns().is_some_and(|columns| columns < widest + 47);
    let row = |number: &str, title: &str, bar: &str, written: &str, understood: &str, stars: &str| {
        let line = match is_narrow {
            true => format!("  {number:>2}  {written:>10}  {understood:>10}  {title}  {stars}"),
            false => {
                format!("  {number:>2}  {title:<widest$}  {bar:10}  {written:>10}  {understood:>10}  {stars}")
            }
        };
        say!("{}", line.trim_end());
    };
    row("", "", "", "written", "understood", "");
    for lab in &repo.labs {
        let exercises = exercises::load(repo, lab)?;
        let of: u64 = exercises.iter().map(|exercise| exercise.points).sum();
        let points: u64 = exercises
            .iter()
            .filter(|exercise| progress.passed(&exercise.id))
            .map(|exercise| exercise.points)
            .sum();
        let task = exercises::task(repo, lab)?;
        let stars = task.as_ref().map_or(String::new(), |task| stars(progress, &task.id));
        let score = format!("{points} of {of}");
        let understood = progress.understanding(&questions::load(&repo.root, lab.id)?).to_string();
        row(&lab.id.to_string(), &lab.title, &bar(points, of), &score, &understood, &stars);
    }
    Ok(())
}

/// What the design task of a lab has earned.
fn stars(progress: &Progress, id: &str) -> String {
    let earned = progress.exercises.get(id).map_or(&[][..], |exercise| &exercise.stars);
    let mark = |star: &str| if earned.iter().any(|one| one == star) { '★' } else { '☆' };
    ["safe", "live", "lean"].map(mark).iter().collect::<String>().yellow().to_string()
}

/// What the design of this lab costs, beside the reference's: two who have one can compare.
fn costs(repo: &Repo, lab: &Lab) {
    let task = Report::read(&progress::last_score(repo, lab)).and_then(|report| report.task);
    let Some(task) = task.filter(|task| !task.stars.costs.is_empty()) else { return };
    say!("  Your design {} {}", task.id, task.title);
    for Cost { name, unit, yours, reference, .. } in &task.stars.costs {
        say!("        {name}: {}, the reference: {reference}", format!("{yours} {unit}").trim_end());
    }
    println!();
}

fn bar(points: u64, of: u64) -> String {
    const WIDTH: u64 = 10;
    let full = (points * WIDTH).checked_div(of).unwrap_or(0);
    let text: String = (0..WIDTH).map(|at| if at < full { '█' } else { '░' }).collect();
    if of > 0 && points == of { text.green().to_string() } else { text }
}
