//! Any lab, with scenarios that pass, fail or reach a `todo!` on request.

use std::path::Path;
use std::process::{Command, ExitCode};
use std::{env, fs};

use core_types::Broken;
use formats::catalog::Catalog;
use formats::files;
use score::{Check, Lab};
use trace::Trace;

/// The number of the lab to be.
const LAB: &str = "STAND_IN_LAB";

/// The answers, such as `1.1=right 1.3=wrong`. The other exercises are not written.
const ANSWERS: &str = "STAND_IN_ANSWERS";

/// The command that stands in for `cargo test -p lab-N` in this copy.
pub(crate) fn command(root: &Path, lab: u32, answers: &str) -> Command {
    let snapshots = root.join("snapshots");
    for exercise in Catalog::read(root, lab).unwrap().exercises {
        let snapshot = "---\nsource: stand_in_lab.rs\n---\nanswer ⇒ right\n";
        files::write(&snapshots.join(format!("{}.snap", exercise.id)), snapshot).unwrap();
    }
    let mut command = Command::new(env::current_exe().unwrap());
    command.env(LAB, lab.to_string()).env(ANSWERS, answers);
    command.env("INSTA_WORKSPACE_ROOT", root).env("SCORE_SNAPSHOTS", snapshots);
    command
}

/// Scores the lab, if this process was started by [`command`].
pub(crate) fn score_if_asked() -> Option<ExitCode> {
    let id = env::var(LAB).ok()?.parse().unwrap();
    let catalog = fs::read_to_string(format!("tests/lab-{id}/catalog.json")).unwrap().leak();
    let suite = |scenario| {
        let mut exercises = Catalog::parse(catalog).unwrap().exercises;
        // Each exercise costs a process, so leave out the extras that have no answer.
        exercises.retain(|exercise| exercise.core || answer_to(&exercise.id).is_some());
        exercises.into_iter().map(|exercise| Check::fixed(exercise.id.leak(), scenario)).collect()
    };
    let (subject, reference) = (suite(learners_answer), suite(reference_answer));
    let package = format!("lab-{id}").leak();
    Some(score::main(Lab { id, package, catalog, subject, reference, task: None }))
}

fn answer_to(id: &str) -> Option<String> {
    let answers = env::var(ANSWERS).unwrap();
    answers.split(' ').find_map(|answer| answer.strip_prefix(id)?.strip_prefix('=')).map(String::from)
}

#[expect(clippy::unnecessary_wraps, reason = "the signature of a scenario")]
fn reference_answer(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("");
    trace.call("answer", "right");
    Ok(())
}

#[expect(clippy::todo, clippy::unnecessary_wraps, reason = "what a starter holds, as a scenario")]
fn learners_answer(trace: &mut Trace) -> Result<(), Broken> {
    // The harness runs each exercise in a process of its own.
    let id = env::var("SCORE_CHILD").unwrap();
    let Some(answer) = answer_to(&id) else { todo!("lab {id}") };
    if let Some(other) = answer.strip_prefix("calls-") {
        todo!("lab {other}");
    }
    *trace = Trace::table("");
    trace.call("answer", answer);
    Ok(())
}
