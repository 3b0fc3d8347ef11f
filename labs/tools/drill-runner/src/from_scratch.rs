//! `cargo workbook drill 12`: runs each of the learner's finished programs among real nodes.
//!
//! The other drills run the learner's functions inside `ha-server`. Here the learner has written a whole
//! program, which is judged only by its replies and by what the real nodes report. Each program has a
//! scenario that requires no more than the chapter specifies.

mod client;
mod replica;
mod sentinel;

use std::path::Path;

use anyhow::{Context, Result, ensure};
use colored::Colorize;
use formats::report::State;
use lessons::exercise_id::ExerciseId;
use lessons::programs::{LAB, Program, REPLICA, SENTINEL};
use node_control::{Node, Plan, Shape, choose_server, nodes_folder};
use repository::Repo;
use terminal::say;

use crate::cleanup::{is_interrupted, with_cleanup};
use crate::options::Common;
use crate::scenario::{self, Executable, Scenario};

/// Drills the finished ones among these programs. Returns false if one fails, or if none is finished.
pub(crate) fn run(repo: &Repo, selected: &[Program], options: &Common) -> Result<bool> {
    ensure!(
        !options.keep,
        "this drill stops each program together with its nodes, so it has no --keep. Chapter {LAB} shows how \
         to run your program among real nodes by hand"
    );
    // The ports of a cluster include those of the other two scenarios.
    let cluster = |port| Plan { shape: Shape::Cluster, port, ..Plan::default() }.nodes();
    let port = node_control::make_room(repo, options.port, cluster)?;

    let finished = if options.reference { selected.to_vec() } else { finished(repo, selected)? };
    if finished.is_empty() {
        say!("\n  The drill needs a program that passes its exercise. To see what to write next:\n");
        say!("      cargo test -p lab-{LAB}\n");
        return Ok(false);
    }
    let executables = finished.iter().map(|program| executable(repo, *program, options.reference));
    let executables = executables.collect::<Result<Vec<_>>>()?;
    let nodes_of = |program: &Program| Plan { shape: shape_of(*program), port, ..Plan::default() }.nodes();
    let nodes: Vec<Node> = finished.iter().flat_map(nodes_of).collect();
    let server = choose_server(repo, options.server.as_deref(), &nodes)?;
    // Stop at the first failure, because the next scenario would overwrite the logs.
    let play =
        |(program, executable): &(&Program, &Executable)| play(repo, **program, executable, &server, port);
    let passed = with_cleanup(repo, || finished.iter().zip(&executables).take_while(play).count())?;
    if !options.reference {
        finished[..passed]
            .iter()
            .try_for_each(|program| repo.record_program_drill(ExerciseId::of(program.id)))?;
    }
    if is_interrupted() {
        say!("\n  Interrupted. The nodes are stopped.\n");
        return Ok(false);
    }
    say!("\n  Logs: {}\n", nodes_folder(repo).display());
    let passes = passed == finished.len();
    if passes && !options.reference {
        repo.print_next_step(LAB);
    }
    Ok(passes)
}

/// The programs that pass the lab's tests. Prints why the others are skipped.
fn finished(repo: &Repo, selected: &[Program]) -> Result<Vec<Program>> {
    say!("  Running the tests of lab {LAB} …");
    let package = repo.lab(LAB)?.package();
    let ids = Vec::from_iter(selected.iter().map(|program| ExerciseId::of(program.id)));
    let report = repo.run_suite(&package, &ids, false)?;
    let report = report.with_context(|| format!("`cargo test -p {package}` gives no score"))?;
    let mut finished = Vec::new();
    for program @ Program { id, name, .. } in selected {
        match report.exercises.iter().find(|score| score.id == *id).map(|score| score.state) {
            Some(State::Passed) => finished.push(*program),
            Some(State::Failed) => {
                say!("  Skipping your {name}, which fails a stage: cargo test -p {package} -- {id}");
            }
            Some(State::NotStarted) | None => say!("  Skipping the {name} ({id}), which is not started."),
        }
    }
    Ok(finished)
}

/// The learner's command for a program, or else the binary that the tests run.
fn executable(repo: &Repo, program: Program, is_reference: bool) -> Result<Executable> {
    let lab = repo.lab(LAB)?;
    let directory = repo.path(&lab.lab);
    let (package, binary) = if is_reference {
        (lab.solution_package(), program.reference_binary())
    } else if let Some(command) = program.command(&directory)? {
        return Ok(Executable { name: program.binary(), command, directory });
    } else {
        (lab.package(), program.binary())
    };
    let mut cargo = repo.suite(&package);
    cargo.args(["--quiet", "--no-run", "--message-format", "json-render-diagnostics"]);
    let output = cargo.output().context("cannot run cargo")?;
    ensure!(output.status.success(), "cannot build {binary}:\n{}", String::from_utf8_lossy(&output.stderr));
    let path = repository::executable(&String::from_utf8_lossy(&output.stdout), &binary)?;
    Ok(Executable { name: program.binary(), command: vec![path.display().to_string()], directory })
}

/// The real nodes among which a program runs.
fn shape_of(program: Program) -> Shape {
    match program {
        REPLICA => Shape::Pair,
        SENTINEL => Shape::Sentinel,
        _ => Shape::Cluster,
    }
}

/// Runs one program's scenario, stops the nodes, and prints the verdict.
fn play(repo: &Repo, program: Program, executable: &Executable, server: &Path, port: u16) -> bool {
    let Program { id, name, .. } = program;
    let server_name = server.file_stem().unwrap_or_default().display();
    say!("\n  {}\n", format!("{id}  Your {name}, with {server_name}").bold());
    let play = match program {
        REPLICA => replica::play,
        SENTINEL => sentinel::play,
        _ => client::play,
    };
    let testbed = scenario::testbed(repo, shape_of(program), server, port);
    let mut scenario = Scenario::new(&testbed, executable);
    let result = play(&mut scenario);
    scenario.stop();
    match &result {
        _ if is_interrupted() => return false,
        Ok(()) => say!("\n  {} Your {name} works with {server_name}.", "Passed.".green().bold()),
        Err(error) => scenario.print_failure(error),
    }
    result.is_ok()
}
