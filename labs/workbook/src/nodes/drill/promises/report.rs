//! The part of a drill's report about the promises.

use colored::Colorize;

use super::run::Finding;
use super::{Target, Trial, Untested};
use crate::exercises::Exercise;
use crate::nodes::drill::report::paragraph;
use crate::nodes::riddle::plain;
use crate::nodes::shell;
use crate::repo::Repo;

/// The exercise whose suggestion is preferred, because its mistake ends in a split brain.
const BEST_TO_BREAK: &str = "5.2";

/// What the experiments say about one promise.
enum Verdict<'a> {
    Kept(&'a Trial),
    Broken(&'a Trial, Vec<String>),
    Inconclusive(String),
    Untested(&'a Untested),
}

fn verdict<'a>(target: &'a Target, all: &[Target]) -> Verdict<'a> {
    if let Some(untested) = &target.untested {
        return Verdict::Untested(untested);
    }
    for trial in &target.trials {
        let story = match &trial.finding {
            Finding::Broken(story) => story.clone(),
            Finding::NodeFailed(failure) => vec![failure.to_string()],
            Finding::Kept | Finding::Inconclusive(_) => continue,
        };
        return match spoiler(trial, all) {
            Some(other) => Verdict::Inconclusive(format!("its experiment needs \"{}\"", other.promise.name)),
            None => Verdict::Broken(trial, story),
        };
    }
    let doubt = target.trials.iter().find_map(|trial| match &trial.finding {
        Finding::Inconclusive(reason) => Some(reason.clone()),
        _ => None,
    });
    doubt.map_or(Verdict::Kept(&target.trials[0]), Verdict::Inconclusive)
}

/// The index of the first promise that the report shows as broken.
pub(super) fn first_broken(targets: &[Target]) -> Option<usize> {
    targets.iter().position(|target| matches!(verdict(target, targets), Verdict::Broken(..)))
}

/// Another promise that the same code has broken, and without which this trial fails anyway.
fn spoiler<'a>(trial: &Trial, all: &'a [Target]) -> Option<&'a Target> {
    let spoiled_by = &trial.experiment.recipe.as_ref()?.spoiled_by;
    let shares_code = |other: &Trial| other.choices.iter().any(|choice| trial.choices.contains(choice));
    let has_broken =
        |target: &Target| target.trials.iter().any(|other| other.is_broken() && shares_code(other));
    all.iter().find(|target| spoiled_by.contains(&target.promise.id) && has_broken(target))
}

/// A line for each promise, and the story of each broken one. Unless `lists_unwritten` is set, the promises
/// of unwritten exercises share one line.
pub(in crate::nodes::drill) fn render(
    repo: &Repo,
    targets: &[Target],
    exercises: &[&Exercise],
    lists_unwritten: bool,
) -> String {
    let is_listed = |target: &&Target| lists_unwritten || target.untested != Some(Untested::Unwritten);
    let mut text: String =
        targets.iter().filter(is_listed).map(|target| entry(repo, target, targets, exercises)).collect();
    let unlisted = targets.len() - targets.iter().filter(is_listed).count();
    if unlisted > 0 {
        text += &item("-", &format!("{} not tested: their exercises are not written.", promises(unlisted)));
    }
    if text.is_empty() { text } else { format!("\n  {}\n\n{text}", "Promises".bold()) }
}

fn entry(repo: &Repo, target: &Target, all: &[Target], exercises: &[&Exercise]) -> String {
    let own = target.promise.exercise.as_deref().unwrap_or_default();
    // A learner may have written only an exercise that the promise's own one relies on.
    let id = if has_own_exercise(target) {
        own
    } else {
        target.trials.first().map_or(own, |trial| &trial.choices[0])
    };
    let name = format!("{} ({id})", plain(&target.promise.name));
    match verdict(target, all) {
        Verdict::Kept(trial) => {
            item(&"✓".green().to_string(), &format!("{name}: {}.", trial.experiment.kept))
        }
        Verdict::Untested(Untested::Unwritten) => {
            item("-", &format!("{name}: not tested, because it is not written."))
        }
        Verdict::Untested(Untested::Impossible(why)) => {
            item("-", &format!("{name}: not tested here, because {why}."))
        }
        Verdict::Inconclusive(why) => item(
            &"?".yellow().to_string(),
            &format!("{name}: inconclusive, because {}.", why.trim_end_matches(['.', ':'])),
        ),
        Verdict::Broken(trial, story) => {
            let heading = item(&"✗".red().bold().to_string(), &format!("{name}: broken."));
            let lines = paragraph(&story.join(" "), 8) + &paragraph(&deciders(trial, exercises), 8);
            format!("{heading}{lines}        Logs: {}\n", shell::path(repo, &trial.folder))
        }
    }
}

fn has_own_exercise(target: &Target) -> bool {
    target
        .trials
        .iter()
        .flat_map(|trial| &trial.choices)
        .any(|id| target.promise.exercise.as_ref() == Some(id))
}

/// Names the learner's exercises that ran in a broken trial. The rest of its nodes was the reference.
fn deciders(trial: &Trial, exercises: &[&Exercise]) -> String {
    let title =
        |id: &str| exercises.iter().find(|exercise| exercise.id == id).map(|found| &found.display_title);
    match (&trial.choices[..], title(&trial.choices[0])) {
        ([id], Some(title)) => format!("Exercise {id} ({title}) decides this."),
        (ids, _) => format!("These exercises decide this: {}.", ids.join(", ")),
    }
}

/// A line that begins with a mark, and continues below its text.
fn item(mark: &str, text: &str) -> String {
    format!("    {mark} {}", paragraph(text, 5 + terminal::width(mark)).trim_start())
}

/// The numbers of the promises with each verdict, such as "5 promises kept, 1 not tested".
pub(in crate::nodes::drill) fn tally(targets: &[Target]) -> String {
    let count = |is_counted: fn(&Verdict<'_>) -> bool| {
        targets.iter().filter(|target| is_counted(&verdict(target, targets))).count()
    };
    let others = [
        (count(|verdict| matches!(verdict, Verdict::Broken(..))), "broken"),
        (count(|verdict| matches!(verdict, Verdict::Inconclusive(_))), "inconclusive"),
        (count(|verdict| matches!(verdict, Verdict::Untested(_))), "not tested"),
    ];
    let others =
        others.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!(", {count} {what}"));
    let kept = count(|verdict| matches!(verdict, Verdict::Kept(_)));
    format!("{} kept{}", promises(kept), others.collect::<String>())
}

fn promises(count: usize) -> String {
    format!("{count} {}", if count == 1 { "promise" } else { "promises" })
}

/// Suggests a change of one line that breaks a kept promise.
pub(in crate::nodes::drill) fn suggestion(targets: &[Target], exercises: &[&Exercise]) -> String {
    let kept = targets.iter().filter(|target| matches!(verdict(target, targets), Verdict::Kept(_)));
    let candidates = kept.filter(|target| has_own_exercise(target)).filter_map(|target| {
        let exercise =
            exercises.iter().find(|exercise| target.promise.exercise.as_ref() == Some(&exercise.id))?;
        let change = target.trials.iter().find_map(|trial| trial.experiment.suggestion.as_ref())?;
        Some((&target.promise, exercise, change))
    });
    let best = candidates.min_by_key(|(_, exercise, _)| (exercise.id != BEST_TO_BREAK, !exercise.core));
    let Some((promise, Exercise { id, .. }, change)) =
        best.map(|(promise, exercise, change)| (promise, *exercise, change))
    else {
        return String::new();
    };

    let lab = crate::exercises::number(id).0;
    let watch = format!("Watch the line \"{}\". {}", plain(&promise.name), plain(&promise.breaks));
    let steps = [
        item("1.", &format!("Save your answer: cargo workbook checkpoint {id}")),
        item("2.", &format!("In exercise {id}, {change}.")),
        item("3.", &format!("Predict what the nodes will do. Then: cargo workbook drill {lab}")),
        item("4.", &watch),
        item("5.", &format!("Restore your answer: cargo workbook undo {id}")),
    ];
    format!("\n  {}\n\n{}", "Now break it, with one line".bold(), steps.concat())
}
