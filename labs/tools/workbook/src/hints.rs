//! `hint`: three hints for an exercise, about the function or rule that fails.

use anyhow::{Context, Result};
use colored::Colorize;
use formats::catalog::design_stage_section;
use formats::region;
use formats::report::Report;
use lessons::exercise_id::ExerciseId;
use lessons::exercises::Exercise;
use lessons::hints::{Topic, hint_topic};
use lessons::labs::Lab;
use repository::{LabName, Progress, Repo, read_source};
use terminal::say;

use crate::evening::Evening;
use crate::evening_route::labs;
use crate::score::score_unscored;
use crate::{design_hints, next, overview};

const HINTS: [&str; 3] = ["A nudge", "The rule", "A sketch"];
/// A design has no body to sketch, so its last hint names a technique.
const DESIGN_HINTS: [&str; 3] = ["A nudge", "The rule", "The technique"];

/// Shows one more hint, or `all` of them. For a lab, shows those of its next exercise.
pub(crate) fn hint(repo: &Repo, name: Option<LabName>, all: bool) -> Result<()> {
    // The scores decide which exercise is next.
    let evening = if name.is_none() { scored_evening(repo)? } else { None };
    if evening.is_none() && name.is_none_or(|name| name.id().is_none()) {
        score_unscored(repo, name)?;
    }
    let (lab, exercise) = match (name, &evening) {
        (Some(name), _) if name.id().is_some() => repo.find_exercise(name)?,
        (Some(name), _) => next_in(repo, repo.lab(name.lab)?.clone())?,
        (None, None) => current_exercise(repo)?,
        (None, Some(Evening { next: Some(next), .. })) => next.clone(),
        (None, Some(finished)) => {
            say!("\n  You have written all exercises of the evening.\n");
            overview::offer_last_steps(repo)?;
            finished.offer_main_path(repo);
            return Ok(());
        }
    };
    let id = exercise.id;
    let topic = current_topic(repo, &lab, &exercise);
    let hints = topic.as_ref().map_or(&exercise.hints, |topic| &topic.hints);
    let count = hints.len();
    let progress = Progress::load(repo)?;
    let read = progress.get(id).map_or(0, |entry| entry.hints);
    let one_more = |read: usize| if all { count } else { (read + 1).min(count) };
    let shown = match &topic {
        // Each stage, rule or cost is a new problem, so its count starts again. The progress keeps the
        // highest.
        Some(stage) if lab.has_programs() || exercise.world.is_some() => {
            repo.edit_history(&lab, |history| {
                let shown = history.stage_hints.entry(format!("{id} {}", stage.name())).or_default();
                *shown = one_more(read.min(*shown));
                *shown
            })?
        }
        _ => one_more(read),
    };
    Progress::edit(repo, |progress| progress.exercise(id).hints = shown.max(read))?;
    let route = if evening.is_some() { " (In one evening)" } else { "" };
    say!("\n  {}{route}\n", format!("{} {}", exercise.id, exercise.title).bold());
    if topic.is_some() && progress.failed(id) && repo.stale_exercises(&lab, &progress)?.contains(&id) {
        say!("  These hints are about your last score. The code has changed since then.\n");
    } else if topic.is_none() && progress.unscored(repo, &lab)?.contains(&id) {
        say!("  No score is stored for your code. To see whether it passes: cargo workbook score {id}\n");
    }
    let labels = if exercise.world.is_some() { DESIGN_HINTS } else { HINTS };
    let about = topic.as_ref().map(Topic::name).filter(|name| !name.is_empty());
    let about = about.map_or(String::new(), |name| format!("About {name}: "));
    for (number, text) in hints.iter().take(shown).enumerate() {
        say!("  {}", labels.get(number).unwrap_or(&"More").dimmed());
        for line in format!("{about}{}", text.trim()).lines().flat_map(wrapped) {
            say!("      {line}");
        }
        println!();
    }
    if shown < count {
        say!("  Hints left: {}. Try this one first, then run: cargo workbook hint {id}\n", count - shown);
    } else if let Some(stage) = topic.and_then(|topic| topic.stage) {
        let section = design_stage_section(&exercise.chapter, stage);
        say!("  That was the last hint. The book explains the rest: {}", repo.book().url(&section));
        say!("  To see a worked design: cargo workbook solution {id} --stage {stage} --give-up\n");
    } else {
        say!(
            "  That was the last hint. The book explains the rest: {}\n",
            repo.book().url(&exercise.chapter)
        );
    }
    // A learner who has not begun this exercise may have wanted a hint for another one.
    if let Some(evening) = evening.filter(|_| !repo.is_written(&lab, &exercise)) {
        evening.offer_main_path(repo);
    } else if name.is_none() && exercise.world.is_some() && !repo.is_written(&lab, &exercise) {
        say!("  You can skip the design task. To see what follows it: cargo workbook\n");
    }
    Ok(())
}

/// The learner's position in the evening, if `hint` follows it. Each step is in another lab, so the code that
/// has no score yet is usually not in the current one.
fn scored_evening(repo: &Repo) -> Result<Option<Evening>> {
    if Evening::for_defaults(repo)?.is_none() {
        return Ok(None);
    }
    for lab in labs(repo) {
        score_unscored(repo, Some(LabName::of_lab(lab.id)))?;
    }
    Evening::for_defaults(repo)
}

/// The exercise that was scored last. If it passes, or if a whole lab was scored, the next one to work on.
fn current_exercise(repo: &Repo) -> Result<(Lab, Exercise)> {
    let progress = Progress::load(repo)?;
    if let Some(lab) = next::current(repo, &progress).map(|index| &repo.labs[index]) {
        let selection = repo.selection(lab);
        let mut scored = repo.exercises_and_task(lab)?;
        scored.retain(|exercise| selection.contains(&exercise.id));
        if let Some(exercise) = first_open(scored, &progress) {
            return Ok((lab.clone(), exercise));
        }
        if let [id] = &selection[..] {
            say!("\n  {id} passed its last score, so this hint is about your next exercise.");
        }
    }
    next_in(repo, current_lab(repo)?)
}

/// The lab that `score` would take, unless an extra of the lab that was scored last still fails.
fn current_lab(repo: &Repo) -> Result<Lab> {
    match next::failing(repo, None)? {
        Some(exercise) => Ok(repo.lab(exercise.id.lab)?.clone()),
        None => next::default_lab(repo),
    }
}

/// The first failing exercise, or else the first open one of the core, the design task and the extras. A
/// design that only lacks its third star is open, but not failing.
fn first_open(exercises: Vec<Exercise>, progress: &Progress) -> Option<Exercise> {
    let is_failing = |id: ExerciseId| progress.failed(id) && !progress.done(id);
    let open = exercises.into_iter().filter(|exercise| !progress.passed(exercise.id));
    open.min_by_key(|one| (!is_failing(one.id), one.priority()))
}

fn next_in(repo: &Repo, lab: Lab) -> Result<(Lab, Exercise)> {
    let next = first_open(repo.exercises_and_task(&lab)?, &Progress::load(repo)?);
    let id = lab.id;
    next.map(|exercise| (lab, exercise))
        .with_context(|| format!("lab {id} is done. To see a hint again, name the exercise, as in {id}.1"))
}

/// The topic of the exercise's last failure. Without a failure, that of the first function that is missing
/// from an exercise that is partly written.
fn current_topic(repo: &Repo, lab: &Lab, exercise: &Exercise) -> Option<Topic> {
    if exercise.world.is_some() {
        return design_hints::topic(repo, lab, exercise);
    }
    let topics = &exercise.topics;
    let scores = Report::read(&repo.last_score(lab)).unwrap_or_default().exercises;
    let score = scores.into_iter().find(|score| score.id == exercise.id);
    let failure = score.as_ref().and_then(|score| hint_topic(topics, score));
    let is_missing = |topic: &&Topic| {
        topic.rule.is_none()
            && topic.function.is_some()
            && topic.function == missing_function(repo, lab, exercise)
    };
    failure.or_else(|| topics.iter().find(is_missing)).cloned()
}

/// The label of the first region that is still a `todo!`, if another region of the exercise is written.
fn missing_function(repo: &Repo, lab: &Lab, exercise: &Exercise) -> Option<String> {
    let path = repo.file_of(lab, exercise);
    let text = read_source(&repo.path(&path)).ok()?;
    let own = region::parse(&path, &text).ok()?.into_iter().filter(|region| region.id == exercise.id);
    let (missing, written): (Vec<_>, Vec<_>) =
        own.partition(|region| region.body(&text).iter().any(|line| line.trim_start().starts_with("todo!(")));
    missing.into_iter().next().filter(|_| !written.is_empty())?.label
}

/// Wraps prose to the terminal's width. Indented lines, such as a sketch, are left unchanged.
fn wrapped(line: &str) -> Vec<String> {
    if line.starts_with(' ') { vec![line.to_string()] } else { terminal::paragraph(line, 6) }
}
