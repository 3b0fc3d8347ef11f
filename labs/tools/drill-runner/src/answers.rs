//! The drill of the learner's answers, which run inside our nodes. It plays the [incidents] of one or two
//! schedules. Meanwhile, [experiments] on other nodes put each of that code's promises at risk.
//!
//! The [tests](lab_tests) run before any node. The experiments of an exercise that fails its test come next.
//! If one fails, the incidents are skipped: most wrong answers survive them, and that success would bury the
//! failure.

mod lab_tests;
pub(crate) mod verdict;

use anyhow::{Result, ensure};
use colored::Colorize;
use lessons::exercise_id::ExerciseId;
use lessons::labs::Lab;
use node_control::{
    Author, LOG_POINTER, Plan, Programs, make_room, nodes_folder, running_plan, shell_path, stop_all,
};
use repository::Repo;
use terminal::say;

use crate::cleanup::{is_interrupted, with_cleanup};
use crate::experiments::{self, Conditions, Hang, TestedPromise};
use crate::incidents::record::Record;
use crate::incidents::schedule::{Schedule, assign_redis};
use crate::incidents::{self, report};
use crate::narration::{Narration, announce};
use crate::options::{Common, Scope};

/// Returns true only if the nodes recovered and kept their promises.
pub(crate) fn run(repo: &Repo, scope: Scope, mut schedules: Vec<Schedule>, options: &Common) -> Result<bool> {
    ensure!(!options.reference && options.server.is_none(), "--reference and --server are only for lab 12");
    let is_drilled = |lab: &&Lab| lab.layer && [Scope::All, Scope::Lab(lab.id)].contains(&scope);
    let labs = Vec::from_iter(repo.labs.iter().filter(is_drilled));
    let mut authors = Vec::new();
    for lab in &labs {
        authors.extend(node_control::authors(repo, lab)?);
    }
    let written = authors.iter().filter(|(_, author)| *author != Author::Reference);
    let written = Vec::from_iter(written.map(|(exercise, _)| exercise));
    let ids = Vec::from_iter(written.iter().map(|exercise| exercise.id));
    let mut promises = experiments::load(repo, &Vec::from_iter(labs.iter().map(|lab| lab.id)), &ids)?;

    choose_ports(repo, &mut schedules, options.port)?;
    assign_redis(repo, &mut schedules);
    let Some(failing) = lab_tests::failing(repo, &labs, &written)? else { return Ok(false) };
    let nodes = Vec::from_iter(schedules.iter().flat_map(|schedule| schedule.plan.nodes()));
    let programs = Programs::make(repo, &Vec::from_iter(&nodes), false)?;

    let failing_ids = Vec::from_iter(failing.iter().map(|exercise| exercise.id));
    let path = nodes_folder(repo).join("drill.log");
    let narration = Narration::new(&path, shell_path(repo, &path))?;
    let conditions = Conditions { failing: &failing_ids, wants_logs: options.keep, hang: &Hang::default() };
    let records = with_cleanup(repo, || {
        let incidents =
            || play_schedules(repo, &programs, &schedules, options.keep, &narration, conditions.hang);
        let records =
            experiments::run_all(repo, &programs, &mut promises, &conditions, incidents).unwrap_or_default();
        if options.keep {
            keep_nodes(repo, &programs, &records, &mut promises, &failing_ids, schedules[0].plan.port);
        }
        records
    })?;
    if is_interrupted() {
        say!("\n  Interrupted. The nodes are stopped.\n");
        return Ok(false);
    }

    let passes = records.iter().all(Record::passes) && !promises.iter().any(TestedPromise::is_broken);
    let mut text = String::new();
    if !records.is_empty() {
        text += &report::render(&records, &experiments::calls(&promises), &authors, scope);
    }
    let in_incidents = Vec::from_iter(records.iter().flat_map(|record| &record.ran).copied());
    text += &experiments::report::render(repo, &promises, &written, &failing_ids, &in_incidents);
    if passes && failing.is_empty() {
        text += &experiments::report::suggestion(&promises, &written);
    }
    say!("{text}{}", verdict::render(&records, &promises, &failing, &nodes_folder(repo)));
    if let (true, Scope::Lab(lab)) = (passes, scope) {
        repo.record_drill(repo.lab(lab)?)?;
    }
    match scope {
        // The verdict has ended with the command that scores the failing exercises.
        _ if !failing.is_empty() => {}
        _ if !passes => say!("  {}  Fix the cause above, and run the drill again.", "Next".bold()),
        Scope::Lab(lab) => repo.print_next_step(lab),
        // What follows `drill all` depends on the learner's route, which only the caller knows.
        Scope::All | Scope::Program(_) => {}
    }
    Ok(passes)
}

/// Removes the earlier nodes, and gives the schedules their ports.
fn choose_ports(repo: &Repo, schedules: &mut [Schedule], requested: Option<u16>) -> Result<()> {
    let port = make_room(repo, requested, |port| {
        schedules.iter().flat_map(|schedule| Plan { port, ..schedule.plan.clone() }.nodes()).collect()
    })?;
    schedules.iter_mut().for_each(|schedule| schedule.plan.port = port);
    Ok(())
}

/// For `--keep`: leaves the nodes of a failed schedule running, or else those of a broken promise, or else
/// those of the last schedule.
fn keep_nodes(
    repo: &Repo,
    programs: &Programs,
    records: &[Record],
    promises: &mut [TestedPromise],
    failing: &[ExerciseId],
    port: u16,
) {
    // The verdict points to the logs of a failed schedule, which other nodes would overwrite.
    if records.iter().all(Record::passes) && !is_interrupted() {
        experiments::keep_broken(repo, programs, promises, failing, port);
    }

    if is_interrupted() {
        stop_all(repo, |_| ());
    } else if running_plan(repo).is_some() {
        say!("\n  The nodes are still running. To stop them: cargo workbook cluster down");
        say!("  {}", LOG_POINTER);
    } else {
        say!("\n  No nodes are kept, but their logs are.");
    }
}

/// Runs the schedules in order. `--keep` keeps the nodes of the last schedule, or of the first one that
/// fails.
fn play_schedules(
    repo: &Repo,
    programs: &Programs,
    schedules: &[Schedule],
    keeps: bool,
    narration: &Narration,
    hang: &Hang,
) -> Vec<Record> {
    announce(&format!("\n  What the nodes do, step by step: {}", narration.shown_path));
    let mut records = Vec::new();
    for (number, schedule) in (1..).zip(schedules) {
        let record = incidents::play(repo, programs, schedule, narration);
        hang.note(record.node_failure());
        let is_last = number == schedules.len() || hang.has_happened();
        let is_kept = keeps && (is_last || !record.passes());
        records.push(record);
        if is_kept {
            break;
        }
        narration.detail("");
        stop_all(repo, |line| narration.detail(line));
        if is_last || is_interrupted() {
            break;
        }
    }
    records
}
