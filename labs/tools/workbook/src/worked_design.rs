//! `solution --stage`: shows what the worked design of a stage adds to the previous one.

use std::path::PathBuf;

use anyhow::{Result, bail, ensure};
use colored::Colorize;
use formats::report::Report;
use lessons::exercises::Exercise;
use lessons::labs::Lab;
use repository::{LabName, Progress, Repo};
use terminal::say;

use crate::answers::{GivesUp, give_up, line_diff, regions_of};
use crate::score::score_unscored;

/// Shows the worked design of the stage with this number, if that stage passes or the learner gives up.
pub(crate) fn show(repo: &Repo, name: LabName, stage: usize, gives_up: GivesUp<'_>) -> Result<()> {
    let (lab, task) = repo.find_exercise(name)?;
    let id = task.id;
    ensure!(task.world.is_some(), "{id} is not a design task, so it has no stages. Leave out --stage");
    let designs = designs(&lab, &task);
    let last_stage = designs.len() - 1;
    ensure!((1..=last_stage).contains(&stage), "{id} has the stages 1 to {last_stage}");

    if gives_up.is_none() {
        score_unscored(repo, Some(name))?;
    }
    if !has_passed(repo, &lab, &task, stage)? {
        let Some(key) = gives_up else {
            let what = match stage == last_stage {
                true => format!("the last stage shows the reference answer, and {id} lacks a star"),
                false => format!("stage {stage} of {id} did not pass when it was last scored"),
            };
            bail!(
                "{what}. Try a hint first: cargo workbook hint {id}. \
                 To see the design anyway: cargo workbook solution {id} --stage {stage} --give-up"
            );
        };
        give_up(repo, id, key)?;
    }

    let path = &designs[stage];
    say!("\n  {id} {}, stage {stage}, {}\n", task.title, repository::here().show(path));
    let body = |path: &PathBuf| regions_of(repo, path, id).map(|mut bodies| bodies.remove(0).1);
    for line in line_diff(&body(&designs[stage - 1])?, &body(path)?) {
        println!("    {line}");
    }
    let previous = if stage == 1 { "the starter".into() } else { format!("stage {}", stage - 1) };
    say!("\n  {} {previous}   {} stage {stage}\n", "-".red(), "+".green());
    Ok(())
}

/// The files of the starter and of each stage's design. The last stage, "all faults", has the reference.
fn designs(lab: &Lab, task: &Exercise) -> Vec<PathBuf> {
    let starter = PathBuf::from(format!("exercises/{}.rs", task.id));
    let files = [starter].into_iter().chain(task.worked_designs()).chain([PathBuf::from(&task.file)]);
    files.map(|file| lab.solution.join(file)).collect()
}

/// Whether the last score has passed this stage. The reference needs all stars, as it does without `--stage`.
fn has_passed(repo: &Repo, lab: &Lab, task: &Exercise, stage: usize) -> Result<bool> {
    let progress = Progress::load(repo)?;
    if stage > task.stages().count() {
        return Ok(progress.passed(task.id));
    }
    let first_red = Report::read(&repo.last_score(lab)).and_then(|report| report.task?.stage);
    Ok(progress.done(task.id) || first_red.is_some_and(|first_red| stage < first_red))
}
