//! The part of a drill's report about the promises.

use colored::Colorize;
use node_control::topology::without::plain;
use node_control::topology::{Plan, Shape};
use node_control::{logs, shell};
use repository::exercise_id::ExerciseId;
use repository::exercises::Exercise;
use repository::repo::Repo;

use super::run::Finding;
use super::{Target, Trial, Untested, blame};

/// The exercise whose suggestion is preferred, because its mistake ends in a split brain.
const BEST_TO_BREAK: ExerciseId = ExerciseId::new(5, 2);

/// The height of a timeline, with which the whole report of one broken promise fits a screen.
const TIMELINE_ROWS: usize = 13;

/// The option with which `cluster log` shows a whole timeline.
const ALL_ROWS: &str = "--all";

/// What the experiments say about one promise.
enum Verdict<'a> {
    Kept(&'a Trial),
    Broken(&'a Trial, &'a [String]),
    /// A node hung or panicked.
    NodeFailed(&'a Trial, String),
    Inconclusive(String),
    /// The drill ended early, because a node had hung.
    Skipped,
    Untested(&'a Untested),
}

fn verdict<'a>(target: &'a Target, all: &[Target]) -> Verdict<'a> {
    if let Some(untested) = &target.untested {
        return Verdict::Untested(untested);
    }
    if let Some((trial, failure)) =
        target.trials.iter().find_map(|trial| Some((trial, trial.node_failure()?)))
    {
        return Verdict::NodeFailed(trial, failure.to_string());
    }
    for trial in &target.trials {
        let Finding::Broken(story) = &trial.finding else { continue };
        return match spoiler(trial, all) {
            Some(other) => Verdict::Inconclusive(format!("its experiment needs \"{}\"", other.promise.name)),
            None => Verdict::Broken(trial, story),
        };
    }
    if target.trials.iter().any(|trial| trial.is_skipped) {
        return Verdict::Skipped;
    }
    let doubt = target.trials.iter().find_map(|trial| match &trial.finding {
        Finding::Inconclusive(reason) => Some(reason.clone()),
        _ => None,
    });
    doubt.map_or(Verdict::Kept(&target.trials[0]), Verdict::Inconclusive)
}

/// The index of the broken promise whose run the report shows. That is the first one, but a promise whose own
/// exercise fails its test takes precedence, because its experiment was made for that mistake.
pub(super) fn featured(targets: &[Target], failing: &[ExerciseId]) -> Option<usize> {
    let is_broken = |index: &usize| matches!(verdict(&targets[*index], targets), Verdict::Broken(..));
    let has_failing_exercise = |index: &usize| failing.contains(&targets[*index].exercise());
    (0..targets.len()).filter(is_broken).min_by_key(|index| !has_failing_exercise(index))
}

/// Another promise that the same code has broken, and without which this trial fails anyway.
fn spoiler<'a>(trial: &Trial, all: &'a [Target]) -> Option<&'a Target> {
    let spoiled_by = &trial.experiment.recipe.as_ref()?.spoiled_by;
    let shares_code = |other: &Trial| other.under_test.iter().any(|id| trial.under_test.contains(id));
    let has_broken = |target: &Target| {
        target.trials.iter().any(|other| matches!(other.finding, Finding::Broken(_)) && shares_code(other))
    };
    all.iter().find(|target| spoiled_by.contains(&target.promise.id) && has_broken(target))
}

/// A line for each promise that was tried, and the story of each broken one. Failures come last, so that they
/// stay on the screen, and the very last has a timeline. `failing` has the exercises that fail their tests.
pub(crate) fn render(
    repo: &Repo,
    targets: &[Target],
    written: &[&Exercise],
    failing: &[ExerciseId],
) -> String {
    let featured = featured(targets, failing);
    let is_direct =
        |index: usize| !targets[index].trials.iter().any(|trial| blame::is_elsewhere(trial, failing));
    let (mut text, mut failures, mut last) = (String::new(), String::new(), String::new());
    let (mut unwritten, mut skipped) = (0, 0);
    for (index, target) in targets.iter().enumerate() {
        let verdict = verdict(target, targets);
        let name = name(target, &verdict, failing);
        let cross = |text: &str| item(&"✗".red().bold().to_string(), &format!("{name}: {text}"));
        let cause = |trial: &Trial, indent: usize| {
            let sentence = blame::sentence(trial, written, failing);
            let logs = shell::path(repo, &trial.folder);
            format!("{}{:indent$}Logs: {logs}\n", paragraph(&sentence, indent), "")
        };
        match verdict {
            Verdict::Kept(trial) => {
                text += &item(&"✓".green().to_string(), &format!("{name}: {}.", trial.experiment.kept));
            }
            Verdict::Untested(Untested::Unwritten) => unwritten += 1,
            Verdict::Skipped => skipped += 1,
            Verdict::Untested(Untested::Impossible(why)) => {
                text += &item("-", &format!("{name}: not tested here, because {why}."));
            }
            Verdict::Inconclusive(why) => {
                let sentence = format!("{name}: inconclusive, because {}.", why.trim_end_matches(['.', ':']));
                text += &item(&"?".yellow().to_string(), &sentence);
            }
            Verdict::NodeFailed(trial, failure) => failures += &(cross(&failure) + &cause(trial, 8)),
            Verdict::Broken(trial, story) if featured == Some(index) => {
                let (timeline, command) = timeline(repo, trial, story).unwrap_or_default();
                let indent = if timeline.is_empty() { 8 } else { 2 };
                last = [
                    cross("broken."),
                    timeline,
                    paragraph(&story.join(" "), indent),
                    cause(trial, indent),
                    command,
                ]
                .concat();
            }
            // The story would describe the experiment's own exercise, which is not the cause.
            Verdict::Broken(trial, _)
                if blame::is_elsewhere(trial, failing) && featured.is_some_and(is_direct) =>
            {
                failures += &cross("broken as a side effect.");
            }
            Verdict::Broken(trial, story) => {
                failures += &[cross("broken."), paragraph(&story.join(" "), 8), cause(trial, 8)].concat();
            }
        }
    }

    for (count, reason) in [(unwritten, "not written yet"), (skipped, "the drill ended when a node hung")] {
        if count > 0 {
            text += &item("-", &format!("{} not tested: {reason}.", promises(count)));
        }
    }
    if targets.is_empty() { text } else { format!("\n  {}\n{text}{failures}{last}", "Promises".bold()) }
}

/// Such as "a majority of all (5.2)". After a failure, the exercise is one that is to blame.
fn name(target: &Target, verdict: &Verdict<'_>, failing: &[ExerciseId]) -> String {
    let own = target.exercise();
    let ids = match verdict {
        Verdict::Broken(trial, _) | Verdict::NodeFailed(trial, _) => blame::suspects(trial, failing),
        // A learner may have written only an exercise that the promise's own one relies on.
        _ => target.trials.iter().flat_map(|trial| trial.under_test.clone()).collect(),
    };
    let id = ids.first().filter(|_| !ids.contains(&own)).unwrap_or(&own);
    format!("{} ({id})", plain(&target.promise.name))
}

/// What the nodes of a trial did, and a line with the command that shows all of it. Many experiments only
/// send commands, and have no timeline.
fn timeline(repo: &Repo, trial: &Trial, story: &[String]) -> Option<(String, String)> {
    // A replica that has no part in the story would fill the rows with its resynchronisation.
    let shape = Shape::of_chapter(trial.chapter);
    let is_in_story = |name: &str| story.iter().any(|sentence| sentence.contains(name));
    let mut bystanders =
        if shape == Shape::Sentinel { Plan { shape, ..Plan::default() }.nodes() } else { Vec::new() };
    bystanders.retain(|node| node.replica_of.is_some() && !is_in_story(&node.name));

    let rows = logs::timeline(repo, &trial.folder, &bystanders, TIMELINE_ROWS)?;
    // The note on omitted rows says to add an option that `drill` lacks. The command below takes its place.
    let rows = Vec::from_iter(rows.lines().filter(|row| !row.contains(ALL_ROWS))).join("\n");
    let command = format!("cargo workbook cluster log {ALL_ROWS} {}", shell::path(repo, &trial.folder));
    Some((format!("\n{rows}\n\n"), format!("  All rows: {command}\n")))
}

fn has_own_exercise(target: &Target) -> bool {
    target.trials.iter().any(|trial| trial.under_test.contains(&target.exercise()))
}

/// Wraps to the terminal's width, because stories are long and rows are scarce.
fn paragraph(text: &str, indent: usize) -> String {
    let width = terminal::columns().map_or(78, |columns| columns.clamp(40, 100) - 1);
    terminal::wrap(text, width - indent).iter().map(|line| format!("{:indent$}{line}\n", "")).collect()
}

/// A line that begins with a mark, and continues below its text.
fn item(mark: &str, text: &str) -> String {
    format!("    {mark} {}", paragraph(text, 5 + terminal::width(mark)).trim_start())
}

/// The numbers of the promises with each verdict, such as "5 promises kept, 1 not tested".
pub(crate) fn tally(targets: &[Target]) -> String {
    let count = |is_counted: fn(&Verdict<'_>) -> bool| {
        targets.iter().filter(|target| is_counted(&verdict(target, targets))).count()
    };
    let others = [
        (count(|verdict| matches!(verdict, Verdict::Broken(..))), "broken"),
        (count(|verdict| matches!(verdict, Verdict::NodeFailed(..))), "failed"),
        (count(|verdict| matches!(verdict, Verdict::Inconclusive(_))), "inconclusive"),
        (count(|verdict| matches!(verdict, Verdict::Untested(_) | Verdict::Skipped)), "not tested"),
    ];
    let others =
        others.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!(", {count} {what}"));
    let kept = count(|verdict| matches!(verdict, Verdict::Kept(_)));
    format!("{} kept{}", promises(kept), others.collect::<String>())
}

fn promises(count: usize) -> String {
    format!("{count} {}", if count == 1 { "promise" } else { "promises" })
}

/// Suggests a change of one line that breaks a kept promise. It names neither the promise nor the damage,
/// because the reader is to predict them.
pub(crate) fn suggestion(targets: &[Target], exercises: &[&Exercise]) -> String {
    let kept = targets.iter().filter(|target| matches!(verdict(target, targets), Verdict::Kept(_)));
    let candidates = kept.filter(|target| has_own_exercise(target)).filter_map(|target| {
        let exercise = exercises.iter().find(|exercise| exercise.id == target.exercise())?;
        let change = target.trials.iter().find_map(|trial| trial.experiment.suggestion.as_ref())?;
        Some((*exercise, change))
    });
    let best = candidates.min_by_key(|(exercise, _)| (exercise.id != BEST_TO_BREAK, !exercise.core));
    let Some((Exercise { id, .. }, change)) = best else { return String::new() };

    let lab = id.lab;
    let steps = [
        item("1.", &format!("Save your answer: cargo workbook checkpoint {id}")),
        item("2.", &format!("In exercise {id}, {change}.")),
        item("3.", &format!("Predict what the nodes will do, and check: cargo workbook drill {lab}")),
        item("4.", &format!("Restore your answer: cargo workbook undo {id}")),
    ];
    format!("\n  {}\n{}", "Now break it, with one line".bold(), steps.concat())
}

#[cfg(test)]
mod tests;
