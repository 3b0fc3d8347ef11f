//! The part of a drill's report about the promises.

use colored::Colorize;
use lessons::exercise_id::ExerciseId;
use lessons::exercises::Exercise;
use lessons::text::without_markup;
use node_control::{Plan, Shape, shell_path};
use repository::Repo;

use super::run::Verdict;
use super::{Experiment, TestedPromise, Untested, blame};

/// The exercise whose suggestion is preferred, because its mistake ends in a split brain.
const BEST_TO_BREAK: ExerciseId = ExerciseId::new(5, 2);

/// The height of a timeline, with which the whole report of one broken promise fits a screen.
const TIMELINE_ROWS: usize = 13;

/// The option with which `cluster log` shows a whole timeline.
const ALL_ROWS: &str = "--all";

/// What the experiments say about one promise.
enum PromiseVerdict<'a> {
    Kept(&'a Experiment),
    Broken(&'a Experiment, &'a [String]),
    /// A node hung or panicked.
    NodeFailed(&'a Experiment, String),
    Inconclusive(String),
    /// The drill ended early, because a node had hung.
    Skipped,
    Untested(&'a Untested),
}

fn verdict<'a>(promise: &'a TestedPromise, all: &[TestedPromise]) -> PromiseVerdict<'a> {
    if let Some(untested) = &promise.untested {
        return PromiseVerdict::Untested(untested);
    }
    if let Some((experiment, failure)) =
        promise.experiments.iter().find_map(|experiment| Some((experiment, experiment.node_failure()?)))
    {
        return PromiseVerdict::NodeFailed(experiment, failure.to_string());
    }
    for experiment in &promise.experiments {
        let Verdict::Broken(story) = &experiment.verdict else { continue };
        return match spoiler(experiment, all) {
            Some(other) => {
                PromiseVerdict::Inconclusive(format!("its experiment needs \"{}\"", other.declared.name))
            }
            None => PromiseVerdict::Broken(experiment, story),
        };
    }
    if promise.experiments.iter().any(|experiment| experiment.is_skipped) {
        return PromiseVerdict::Skipped;
    }
    let doubt = promise.experiments.iter().find_map(|experiment| match &experiment.verdict {
        Verdict::Inconclusive(reason) => Some(reason.clone()),
        _ => None,
    });
    doubt.map_or(PromiseVerdict::Kept(&promise.experiments[0]), PromiseVerdict::Inconclusive)
}

/// The index of the broken promise whose run the report shows. That is the first one, but a promise whose own
/// exercise fails its test takes precedence, because its experiment was made for that mistake.
pub(super) fn featured(promises: &[TestedPromise], failing: &[ExerciseId]) -> Option<usize> {
    let is_broken =
        |index: &usize| matches!(verdict(&promises[*index], promises), PromiseVerdict::Broken(..));
    let has_failing_exercise = |index: &usize| failing.contains(&promises[*index].exercise);
    (0..promises.len()).filter(is_broken).min_by_key(|index| !has_failing_exercise(index))
}

/// Another promise that the same code has broken, and without which this experiment fails anyway.
fn spoiler<'a>(experiment: &Experiment, all: &'a [TestedPromise]) -> Option<&'a TestedPromise> {
    let spoiled_by = &experiment.script.recipe.as_ref()?.spoiled_by;
    let shares_code =
        |other: &Experiment| other.under_test.iter().any(|id| experiment.under_test.contains(id));
    let has_broken = |promise: &TestedPromise| {
        promise
            .experiments
            .iter()
            .any(|other| matches!(other.verdict, Verdict::Broken(_)) && shares_code(other))
    };
    all.iter().find(|promise| spoiled_by.contains(&promise.declared.id) && has_broken(promise))
}

/// A line for each promise that was tried, and the story of each broken one. Failures come last, so that they
/// stay on the screen, and the very last has a timeline. `failing` has the exercises that fail their tests,
/// and `in_incidents` those that ran in the incidents.
pub(crate) fn render(
    repo: &Repo,
    promises: &[TestedPromise],
    written: &[&Exercise],
    failing: &[ExerciseId],
    in_incidents: &[ExerciseId],
) -> String {
    let featured = featured(promises, failing);
    let is_direct = |index: usize| {
        !promises[index].experiments.iter().any(|experiment| blame::is_elsewhere(experiment, failing))
    };
    let (mut text, mut failures, mut last) = (String::new(), String::new(), String::new());
    let (mut unwritten, mut skipped) = (Vec::new(), Vec::new());
    for (index, promise) in promises.iter().enumerate() {
        let verdict = verdict(promise, promises);
        let name = name(promise, &verdict, failing);
        let cross = |text: &str| item(&"✗".red().bold().to_string(), &format!("{name}: {text}"));
        let cause = |experiment: &Experiment, indent: usize| {
            let sentence = blame::sentence(experiment, written, failing);
            let logs = shell_path(repo, &experiment.folder);
            format!("{}{:indent$}Logs: {logs}\n", paragraph(&sentence, indent), "")
        };
        match verdict {
            PromiseVerdict::Kept(experiment) => {
                text += &item(&"✓".green().to_string(), &format!("{name}: {}.", experiment.script.kept));
            }
            PromiseVerdict::Untested(Untested::Unwritten) => unwritten.push(name),
            PromiseVerdict::Skipped => skipped.push(name),
            // The report has just credited this exercise, so "not tested" alone would seem to contradict it.
            PromiseVerdict::Untested(Untested::Impossible(why))
                if in_incidents.contains(&promise.exercise) =>
            {
                text += &item(
                    "-",
                    &format!("{name}: your code ran, but the promise has no experiment, because {why}."),
                );
            }
            PromiseVerdict::Untested(Untested::Impossible(why)) => {
                text += &item("-", &format!("{name}: not tested here, because {why}."));
            }
            PromiseVerdict::Inconclusive(why) => {
                let sentence = format!("{name}: inconclusive, because {}.", why.trim_end_matches(['.', ':']));
                text += &item(&"?".yellow().to_string(), &sentence);
            }
            PromiseVerdict::NodeFailed(experiment, failure) => {
                failures += &(cross(&failure) + &cause(experiment, 8));
            }
            PromiseVerdict::Broken(experiment, story) if featured == Some(index) => {
                let (timeline, command) = timeline(repo, experiment, story).unwrap_or_default();
                let indent = if timeline.is_empty() { 8 } else { 2 };
                last = [
                    cross("broken."),
                    timeline,
                    paragraph(&story.join(" "), indent),
                    cause(experiment, indent),
                    command,
                ]
                .concat();
            }
            // The story would describe the experiment's own exercise, which is not the cause.
            PromiseVerdict::Broken(experiment, _)
                if blame::is_elsewhere(experiment, failing) && featured.is_some_and(is_direct) =>
            {
                failures += &cross("broken as a side effect.");
            }
            PromiseVerdict::Broken(experiment, story) => {
                failures +=
                    &[cross("broken."), paragraph(&story.join(" "), 8), cause(experiment, 8)].concat();
            }
        }
    }

    for (names, reason) in [(unwritten, "not written yet"), (skipped, "the drill ended when a node hung")] {
        if names.is_empty() {
            continue;
        }
        let mut sentence = format!("{} not tested: {reason}.", counted(names.len()));
        // The story of a broken promise needs the rest of the screen.
        if featured.is_none() {
            let subject = if names.len() == 1 { "It is" } else { "They are" };
            sentence += &format!(" {subject}: {}.", names.join("; "));
        }
        text += &item("-", &sentence);
    }
    if promises.is_empty() { text } else { format!("\n  {}\n{text}{failures}{last}", "Promises".bold()) }
}

/// Such as "a majority of all (5.2)". After a failure, the exercise is one that is to blame.
fn name(promise: &TestedPromise, verdict: &PromiseVerdict<'_>, failing: &[ExerciseId]) -> String {
    let own = promise.exercise;
    let ids = match verdict {
        PromiseVerdict::Broken(experiment, _) | PromiseVerdict::NodeFailed(experiment, _) => {
            blame::suspects(experiment, failing)
        }
        // A learner may have written only an exercise that the promise's own one relies on.
        _ => promise.experiments.iter().flat_map(|experiment| experiment.under_test.clone()).collect(),
    };
    let id = ids.first().filter(|_| !ids.contains(&own)).unwrap_or(&own);
    format!("{} ({id})", without_markup(&promise.declared.name))
}

/// What the nodes of an experiment did, and a line with the command that shows all of it. Many experiments
/// only send commands, and have no timeline.
fn timeline(repo: &Repo, experiment: &Experiment, story: &[String]) -> Option<(String, String)> {
    // A replica that has no part in the story would fill the rows with its resynchronisation.
    let shape = Shape::of_chapter(experiment.chapter);
    let is_in_story = |name: &str| story.iter().any(|sentence| sentence.contains(name));
    let mut bystanders =
        if shape == Shape::Sentinel { Plan { shape, ..Plan::default() }.nodes() } else { Vec::new() };
    bystanders.retain(|node| node.replica_of.is_some() && !is_in_story(&node.name));

    let rows = node_control::timeline(repo, &experiment.folder, &bystanders, TIMELINE_ROWS)?;
    // The note on omitted rows says to add an option that `drill` lacks. The command below takes its place.
    let rows = Vec::from_iter(rows.lines().filter(|row| !row.contains(ALL_ROWS))).join("\n");
    let command = format!("cargo workbook cluster log {ALL_ROWS} {}", shell_path(repo, &experiment.folder));
    Some((format!("\n{rows}\n\n"), format!("  All rows: {command}\n")))
}

fn has_own_exercise(promise: &TestedPromise) -> bool {
    promise.experiments.iter().any(|experiment| experiment.under_test.contains(&promise.exercise))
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
pub(crate) fn tally(promises: &[TestedPromise]) -> String {
    let count = |is_counted: fn(&PromiseVerdict<'_>) -> bool| {
        promises.iter().filter(|promise| is_counted(&verdict(promise, promises))).count()
    };
    let others = [
        (count(|verdict| matches!(verdict, PromiseVerdict::Broken(..))), "broken"),
        (count(|verdict| matches!(verdict, PromiseVerdict::NodeFailed(..))), "failed"),
        (count(|verdict| matches!(verdict, PromiseVerdict::Inconclusive(_))), "inconclusive"),
        (
            count(|verdict| matches!(verdict, PromiseVerdict::Untested(_) | PromiseVerdict::Skipped)),
            "not tested",
        ),
    ];
    let others =
        others.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!(", {count} {what}"));
    let kept = count(|verdict| matches!(verdict, PromiseVerdict::Kept(_)));
    format!("{} kept{}", counted(kept), others.collect::<String>())
}

fn counted(count: usize) -> String {
    format!("{count} {}", if count == 1 { "promise" } else { "promises" })
}

/// Suggests a change of one line that breaks a kept promise. It names neither the promise nor the damage,
/// because the reader is to predict them.
pub(crate) fn suggestion(promises: &[TestedPromise], exercises: &[&Exercise]) -> String {
    let kept =
        promises.iter().filter(|promise| matches!(verdict(promise, promises), PromiseVerdict::Kept(_)));
    let candidates = kept.filter(|promise| has_own_exercise(promise)).filter_map(|promise| {
        let exercise = exercises.iter().find(|exercise| exercise.id == promise.exercise)?;
        let change =
            promise.experiments.iter().find_map(|experiment| experiment.script.suggestion.as_ref())?;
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
