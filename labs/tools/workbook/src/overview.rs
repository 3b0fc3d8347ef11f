//! `cargo workbook` without a command: what is written, what is understood, and what comes next.

use anyhow::Result;
use colored::Colorize;
use formats::main_path::{AfterCore, Line};
use formats::report::{Cost, Report, Star};
use lessons::exercise_id::{self, ExerciseId};
use lessons::exercises::Exercise;
use lessons::labs::Lab;
use lessons::questions;
use repository::{Progress, Repo};
use terminal::say;

use crate::checkpoint;
use crate::evening::Evening;
use crate::evening_route::{CAPSTONE, EXPERIMENT, TO_BREAK, has_passed_step, ids_in, record_capstone};
use crate::next::{self, current_with, next_from, next_in_lab};

pub(crate) fn overview(repo: &Repo) -> Result<()> {
    // Save the results of any `cargo test` runs since the last command.
    let progress = Progress::edit(repo, |_| ())?;
    say!("\n  {}\n", "Redis High Availability by Hand".bold());
    let (mut stale, mut unscored) = (Vec::new(), Vec::new());
    for lab in &repo.labs {
        stale.extend(repo.stale_exercises(lab, &progress)?);
        unscored.extend(progress.unscored(repo, lab)?);
    }
    stale.retain(|id| !unscored.contains(id));
    labs(repo, &progress, &stale, &unscored)?;
    println!();
    let evening = Evening::find(repo, &progress)?;
    let follows_evening = evening.as_ref().is_some_and(|evening| evening.is_default);
    footnote("* Changed since the last score:", &stale, follows_evening);
    footnote("? Written, but no score is stored:", &unscored, follows_evening);
    let current = current_with(repo, &progress, |lab| unscored.iter().any(|id| id.lab == lab.id));
    let here = &repo.labs[current.unwrap_or(0)];
    costs(repo, here, &stale);
    let exercises = repo.exercises(here)?;
    let is_finished = passes(here, &exercises, &progress);
    if is_finished && !exercises.iter().any(|exercise| exercise.core && stale.contains(&exercise.id)) {
        finished(here);
    }
    let steps = is_finished.then(|| next::after_core(repo, here)).transpose()?;
    let design = steps.as_ref().and_then(|steps| steps.design.as_ref()).map(|task| ExerciseId::of(&task.id));
    let in_lab = if current.is_some() && !is_finished { next_in_lab(repo, &progress, here)? } else { None };
    let next = match in_lab {
        Some(exercise) => Some((here.clone(), exercise)),
        None => next_from(repo, &progress, current)?,
    };
    let watched = match evening.as_ref().filter(|_| follows_evening) {
        Some(Evening { next: Some((_, exercise)), .. }) => exercise.id.to_string(),
        Some(Evening { main_path, .. }) => main_path.as_ref().map_or(1, |(lab, _)| lab.id).to_string(),
        None => match design {
            Some(task) => task.to_string(),
            None => next.as_ref().map_or(1, |(lab, _)| lab.id).to_string(),
        },
    };
    let watch = format!("cargo workbook watch {watched}");
    // At the start of chapter 5, both ways lead to the same exercise.
    let id = |step: &Option<(Lab, Exercise)>| step.as_ref().map(|(_, exercise)| exercise.id);
    let evening = evening.filter(|evening| id(&evening.next) != id(&evening.main_path));
    let needs_score = match &steps {
        // A learner who has begun to write the next lab is not sent back to the steps of this one.
        Some(AfterCore { chapter, .. }) => unscored
            .iter()
            .any(|id| design == Some(*id) || chapter.as_ref().is_some_and(|chapter| chapter.lab == id.lab)),
        None => next.as_ref().is_some_and(|(_, exercise)| unscored.contains(&exercise.id)),
    };
    match (evening, &steps, &next) {
        (Some(evening), ..) => next_in_evening(repo, &evening, &unscored)?,
        _ if needs_score => score_first(),
        (None, Some(steps), next) => after_core(repo, steps, next.as_ref()),
        (None, None, Some((lab, exercise))) => {
            let optional = if lab.has_programs() || !exercise.core { " (optional)" } else { "" };
            say!("  {}  {} {}{optional}", "Next".bold(), exercise.id, exercise.title);
            instructions(repo, lab, exercise, "");
        }
        (None, None, None) => {}
    }
    match next {
        None if stale.is_empty() => say!("  All exercises pass.\n"),
        None => say!("  All exercises passed when they were last scored.\n"),
        Some(_) => {}
    }
    say!("  Commands");
    for (label, command, what) in [
        ("read", "cargo workbook start", "the book and its nodes"),
        ("write", watch.as_str(), "a score each time you save"),
        ("run", "cargo workbook cluster up", "the reference nodes, for redis-cli or ha-cli"),
        ("check", "cargo workbook quiz", "your understanding, without code"),
    ] {
        say!("        {label:<8} {command:<26} {what}");
    }
    println!();
    Ok(())
}

/// Names the next step of the evening, and then that of the main path.
pub(crate) fn next_in_evening(repo: &Repo, evening: &Evening, unscored: &[ExerciseId]) -> Result<()> {
    match &evening.next {
        Some((_, exercise)) if unscored.contains(&exercise.id) => score_first(),
        Some((lab, exercise)) => {
            say!("  {}  {} {} (In one evening)", "Next".bold(), exercise.id, exercise.title);
            instructions(repo, lab, exercise, &format!(" -- {}", exercise_id::join(ids_in(lab), " ")));
        }
        None => offer_last_steps(repo)?,
    }
    evening.offer_main_path(repo);
    Ok(())
}

/// Records a passed `drill all`, and names the next step, in the evening or else in Graduation.
pub(crate) fn finish_capstone(repo: &Repo) -> Result<()> {
    record_capstone(repo)?;
    if let Some(evening) = Evening::find(repo, &Progress::load(repo)?)? {
        println!();
        return next_in_evening(repo, &evening, &[]);
    }
    say!("  {}  The rest of Graduation: {}", "Next".bold(), repo.book().url("graduation.html"));
    Ok(())
}

fn score_first() {
    say!("  {}  Score your code with the command above, to see what is left.\n", "Next".bold());
}

/// Says how to work on an exercise. The `filter` is appended to the command that scores its lab.
pub(crate) fn instructions(repo: &Repo, lab: &Lab, exercise: &Exercise, filter: &str) {
    say!("        read     {}", repo.book().url(&exercise.chapter));
    say!("        write    {}", repository::here().show(repo.file_of(lab, exercise)));
    say!("        score    cargo test -p {}{filter}", lab.package());
    say!("        stuck?   cargo workbook hint {}\n", exercise.id);
}

/// Explains a mark in the table, and says how to score the exercises that have it. The evening scores them
/// by name, because the score of a whole lab leads on to that lab's other exercises.
fn footnote(label: &str, ids: &[ExerciseId], follows_evening: bool) {
    if ids.is_empty() {
        return;
    }
    let mut labs: Vec<_> = ids.iter().map(|id| id.lab.to_string()).collect();
    labs.dedup();
    say!("  {} {}", label.yellow().bold(), exercise_id::join(ids, ", "));
    let names = if follows_evening { exercise_id::join(ids, " ") } else { labs.join(" ") };
    say!("        score    cargo workbook score {names}\n");
}

/// How many core exercises pass, and how many there are.
fn core(exercises: &[Exercise], progress: &Progress) -> (u64, u64) {
    let core = || exercises.iter().filter(|exercise| exercise.core);
    (core().filter(|exercise| progress.passed(exercise.id)).count() as u64, core().count() as u64)
}

/// Whether the lab's core passes. Of whole programs, one is enough if no started one fails.
fn passes(lab: &Lab, exercises: &[Exercise], progress: &Progress) -> bool {
    let (passed, of) = core(exercises, progress);
    let none_fails = !exercises.iter().any(|exercise| progress.failed(exercise.id));
    passed > 0 && (passed == of || lab.has_programs() && none_fails)
}

/// Says that the lab passes.
fn finished(lab: &Lab) {
    let what = if lab.has_programs() { "a program" } else { "the core" };
    say!("  {}  with {what} of lab {}\n", "Done".green().bold(), lab.id);
}

/// Names the steps after a lab's core. At the end of the main path, it also offers the `next` exercise, which
/// is an optional or a skipped one.
fn after_core(repo: &Repo, steps: &AfterCore, next: Option<&(Lab, Exercise)>) {
    for Line { label, text, .. } in steps.lines(&repo.book(), |path| repository::here().show(path)) {
        match label {
            "Next" | "Then" => say!("  {}  {text}", label.bold()),
            _ => say!("        {:<8} {text}", label.to_lowercase()),
        }
    }
    println!();

    if let Some((lab, next)) = next.filter(|_| steps.chapter.is_none() && steps.design.is_none()) {
        let kind = if next.core && !lab.detour { "skipped" } else { "optional" };
        say!("  {}    {} {} ({kind})", "Or".bold(), next.id, next.title);
        instructions(repo, lab, next, &format!(" -- {}", next.id));
    }
}

/// A row for each lab: its core, its extras, its points, its understood exercises and its stars. The points
/// have no total, because the share that a finished core earns would look like a failing grade.
fn labs(repo: &Repo, progress: &Progress, stale: &[ExerciseId], unscored: &[ExerciseId]) -> Result<()> {
    let widest = repo.labs.iter().map(|lab| lab.title.chars().count()).max().unwrap_or(0);
    // A row is 56 columns wide without its title.
    let width = terminal::columns().map_or(widest, |columns| columns.saturating_sub(56).min(widest));
    let row = |number: &str, title: &str, [core, extras, points, understood, stars]: [&str; 5]| {
        let title = match title.chars().count() > width {
            true => title.chars().take(width.saturating_sub(1)).chain(['…']).collect(),
            false => title.to_string(),
        };
        let line = format!(
            "  {number:>2}  {title:<width$}  {core:14}  {extras:7} {points:>6}  {understood:>10}  {stars}"
        );
        say!("{}", line.trim_end());
    };
    row("", "", ["written", "extras", "points", "understood", ""]);
    for lab in &repo.labs {
        let (tasks, exercises): (Vec<_>, Vec<_>) =
            repo.exercises_and_task(lab)?.into_iter().partition(|exercise| exercise.world.is_some());
        let passing = exercises.iter().filter(|exercise| progress.passed(exercise.id));
        let points: u64 = passing.map(|exercise| exercise.points).sum();
        let stars = tasks.first().map_or(String::new(), |task| {
            stars(progress, task.id) + if unscored.contains(&task.id) { "?" } else { mark(stale, task.id) }
        });
        let is_unscored =
            |core: bool| exercises.iter().any(|one| one.core == core && unscored.contains(&one.id));
        let is_stale = |core: bool| exercises.iter().any(|one| one.core == core && stale.contains(&one.id));
        let extras = || exercises.iter().filter(|exercise| !exercise.core);
        let extras = match (extras().filter(|extra| progress.passed(extra.id)).count(), extras().count()) {
            (_, 0) => String::new(),
            (passed, all) => format!(
                "{} of {all}{}",
                count(passed as u64, is_unscored(false)),
                if is_stale(false) { "*" } else { "" }
            ),
        };
        let questions = questions::load(&repo.root, lab.id)?;
        let quizzed = || exercises.iter().filter_map(|one| progress.understood(one.id, &questions));
        let understood = format!("{} of {}", quizzed().filter(|is| *is).count(), quizzed().count());
        let (passed, all) = core(&exercises, progress);
        let passed = count(passed, is_unscored(true));
        let (core, understood) = match lab.has_programs() {
            true if !progress.has_begun(lab) && !is_unscored(true) => ("optional".to_string(), String::new()),
            true => (format!("done: {passed} of {all}"), String::new()),
            false => (format!("core: {passed} of {all}"), understood),
        };
        let core = match passes(lab, &exercises, progress) {
            _ if is_stale(true) => format!("{core}* ").yellow().to_string(),
            true => format!("{core} ✓").green().to_string(),
            false => core,
        };
        let points = count(points, is_unscored(true) || is_unscored(false));
        row(&lab.id.to_string(), &lab.title, [&core, &extras, &points, &understood, &stars]);
    }
    Ok(())
}

/// A number in the table. It has a question mark if unscored code may add to it.
fn count(number: u64, has_unscored: bool) -> String {
    match (number, has_unscored) {
        (_, false) => number.to_string(),
        (0, true) => "?".to_string(),
        (_, true) => format!("{number}?"),
    }
}

fn mark(stale: &[ExerciseId], id: ExerciseId) -> &'static str {
    if stale.contains(&id) { "*" } else { "" }
}

/// The stars that a design task has earned.
fn stars(progress: &Progress, id: ExerciseId) -> String {
    let earned = progress.get(id).map_or(&[][..], |exercise| &exercise.stars);
    let mark = |star| if earned.contains(&star) { '★' } else { '☆' };
    [Star::Safe, Star::Live, Star::Lean].map(mark).iter().collect::<String>().yellow().to_string()
}

/// Prints the costs of the learner's design next to the reference's.
fn costs(repo: &Repo, lab: &Lab, stale: &[ExerciseId]) {
    let task = Report::read(&repo.last_score(lab)).and_then(|report| report.task);
    let Some(task) = task.filter(|task| !task.stars.costs.is_empty()) else { return };
    say!("  Your design {} {}{}", task.id, task.title, mark(stale, ExerciseId::of(&task.id)));
    for Cost { name, unit, yours, reference, .. } in &task.stars.costs {
        say!("        {name}: {} (reference: {reference})", format!("{yours} {unit}").trim_end());
    }
    println!();
}

/// Names what follows the exercises: the capstone, then step 7, and then the design task.
pub(crate) fn offer_last_steps(repo: &Repo) -> Result<()> {
    let (progress, next) = (Progress::load(repo)?, "Next".bold());
    let is_saved = checkpoint::exists(repo, TO_BREAK);
    if !has_passed_step(&progress, CAPSTONE) {
        say!("  {next}  Run your five answers in running nodes (In one evening)");
        say!("        read     {}", repo.book().url("graduation.html#capstone"));
        say!("        run      cargo workbook drill all\n");
    } else if is_saved || !has_passed_step(&progress, EXPERIMENT) {
        say!("  {next}  Step 7: break {TO_BREAK} with one line (In one evening)");
        say!("        read     {}", repo.book().url("evening.html#route"));
        // Once the answer has changed, a second checkpoint would save the broken code.
        let stale = repo.stale_exercises(&repo.find_exercise(TO_BREAK)?.0, &progress)?;
        let is_changed = !progress.passed(TO_BREAK) || stale.contains(&TO_BREAK);
        if !(is_saved && is_changed) {
            say!("        save     cargo workbook checkpoint {TO_BREAK}");
        }
        say!("        change   let `votes_needed` return just the quorum");
        say!("        run      cargo workbook drill 5");
        say!("        restore  cargo workbook undo {TO_BREAK}\n");
    } else {
        let (lab, task) = repo.find_exercise(ExerciseId::new(5, 9))?;
        say!("  {next}  Design task {} {} (after the evening)", task.id, task.title);
        instructions(repo, &lab, &task, &format!(" -- {}", task.id));
    }
    Ok(())
}
