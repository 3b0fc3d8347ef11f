//! The harness behind `cargo test -p lab-N`.
//!
//! A suite is a list of [`Check`]s. It is built twice: with the answers under test, and with the reference
//! answers. Each check has a fixed scenario, and may have a family of random scenarios, each made from a
//! seed. [`main`] runs each exercise in a process of its own, so that a panic, an endless loop, a deep
//! recursion or too much memory is reported and cannot stop the others. Then it prints one screen: the
//! exercises, the score, and the verdict on the first exercise that fails.
//!
//! An exercise passes if all of this is true:
//!
//! - The run of the fixed scenario equals the reference's run, line by line. (The reference's run must equal
//!   the snapshot in `tests/lab-N/snapshots`.)
//! - No rule is broken.
//! - Each random scenario passes in the same way.
//!
//! A panic from `todo!("lab 3.2")` counts as "not started". So does a failure of unchanged buggy code.
//!
//! A lab passes if its core exercises and all started extras pass. The other extras are ignored, unless a
//! filter, `--ignored` or `--include-ignored` selects them. The design task affects the result only if it is
//! scored alone. A lab of whole [`Program`]s passes if one of them passes and no started one fails.
//!
//! If a file has changed since it was compiled, nothing is scored or saved, and the error says how to
//! rebuild.
//!
//! For a debugger, `--in-process` runs the exercises in this process and without timeouts. Because a score
//! depends on those limits, the result is not saved.
//!
//! Tools can set these environment variables: `SCORE_JSON=file`, `SCORE_TIMEOUT_MS`, `SCORE_MEMORY_MB`,
//! `SCORE_SNAPSHOTS=directory`, `SCORE_RUNS=file`, `SCORE_ROWS`, `SCORE_HISTORY=directory`,
//! `SCORE_FOLDER=directory`.

mod args;
mod captured_output;
mod child;
mod compare;
mod difference;
mod error;
mod failed_storm;
pub mod fingerprint;
mod judge;
mod lab;
mod own_tests;
mod panic;
mod parent;
mod program;
mod quiz_offer;
mod reasons;
mod report;
mod runs;
mod screen;
mod settings;
mod sleep;
mod snapshot;
mod source;
mod stale;
mod task;
mod time_underflow;
mod verdict;
mod watchdog;

use std::io::Write;
use std::process::ExitCode;
use std::time::Instant;
use std::{env, thread};

use formats::book_address::BookAddress;
use formats::catalog::Exercise;

pub use allocator::peak_bytes;
pub use lab::{Check, Family, Lab};
pub use panic::with_input;
pub use program::{EdgeCase, Failure, Program, Stage};
pub use reasons::why;
pub use storm;
pub use task::Task;
use verdict::Outcome;
pub use watchdog::unrecorded;

use crate::args::{Arguments, Names};
use crate::error::Error;

/// Scores `lab` according to the command line, and prints one screen. Succeeds if no exercise fails.
pub fn main(lab: Lab) -> ExitCode {
    if let Ok(id) = env::var(settings::CHILD) {
        return child::main(lab, &id);
    }
    run(&lab).unwrap_or_else(|error| {
        eprintln!("error: {}", settings::folder(lab.id).convert(&error.to_string()));
        ExitCode::from(2)
    })
}

fn run(lab: &Lab) -> Result<ExitCode, Error> {
    let arguments = &Arguments::parse(env::args_os().skip(1))?;
    if arguments.help {
        println!("{}", settings::folder(lab.id).convert(args::USAGE));
        return Ok(ExitCode::SUCCESS);
    }
    if arguments.in_process && lab.has_programs() {
        return Err(Error::ProgramInProcess);
    }
    let storms = settings::storms()?;
    let catalog = &lab.parse_catalog()?;
    let exercise = |check: &Check| {
        let title = "(not in the catalogue yet)".to_string();
        catalog.exercise(check.id).cloned().unwrap_or(Exercise {
            id: check.id.into(),
            title,
            ..Exercise::default()
        })
    };
    let mut exercises: Vec<_> = lab.subject.iter().map(exercise).collect();
    exercises.extend(lab.task.as_ref().and(catalog.task.clone()));
    let names = Vec::from_iter(exercises.iter().map(|exercise| Names {
        id: exercise.id.clone(),
        title: exercise.title.clone(),
        functions: source::functions(exercise),
    }));
    // Reject unknown IDs. Otherwise the run would pass and hide the typo. The solutions accept a single one,
    // because `cargo test 5.2` at the root passes it to all of them.
    let unknown = arguments.ids().find(|id| names.iter().all(|known| known.id != **id));
    if let Some(id) = unknown.filter(|_| arguments.filters.len() > 1 || lab.is_learners()) {
        return Err(Error::NoExercise(lab.id, id.clone()));
    }
    let has_core = catalog.exercises.iter().any(|exercise| exercise.core);
    let is_untouched_extra = |index: usize| {
        let exercise = &exercises[index];
        let is_extra = has_core && !exercise.core && index < lab.subject.len();
        lab.is_learners() && is_extra && !source::is_started(exercise)
    };
    // Nextest runs each test alone, and skips those that `--list --ignored` names. To agree with
    // `cargo test`, that list needs everything that does not affect the result of the whole lab.
    let is_ignored = |index: usize| match lab.subject.get(index) {
        None => lab.is_learners() && (arguments.list || !arguments.filters.is_empty()),
        Some(_) if lab.has_programs() => is_optional_program(lab, &exercises, index),
        Some(_) => is_untouched_extra(index),
    };
    let mut chosen = args::select(arguments, &names);
    chosen.retain(|&index| !arguments.ignored || is_ignored(index));
    if arguments.list {
        let mut tests: Vec<_> = chosen.iter().map(|&index| names[index].id.as_str()).collect();
        if arguments.filters.is_empty() && !arguments.ignored && own_tests::folder(lab, catalog).is_some() {
            tests.push(own_tests::NAME);
        }
        return Ok(list(arguments, &tests));
    }
    // Read the code first, because the learner may edit it during a long run.
    let digests = source::digests(&exercises);
    let stale_warning = stale::check(lab)?;
    match arguments.color {
        Some(color) => colored::control::set_override(color),
        None => terminal::init_colors(),
    }
    let own_tests = own_tests::run(lab, catalog, arguments);
    if lab.is_learners() && own_tests.is_none() && !chosen.is_empty() {
        let is_unknown = |filter: &&String| args::matching(filter, arguments.exact, &names).is_empty();
        for filter in arguments.filters.iter().filter(is_unknown) {
            eprintln!("warning: no exercise matches `{filter}`");
        }
    }
    #[expect(clippy::disallowed_methods, reason = "only for `finished in 0.21s`")]
    let begun = Instant::now();
    let echo = arguments.nocapture || arguments.in_process;
    let cores = thread::available_parallelism().ok().map(usize::from);
    // Programs mostly wait for their timers, so they need no core each.
    let threads = arguments.test_threads.or(if lab.has_programs() { Some(chosen.len()) } else { cores });
    let options = parent::Options {
        job: child::Job { seed: arguments.seed, storms, ..child::Job::default() },
        // Run one exercise at a time when echoing, so that their output is not interleaved.
        threads: threads.filter(|_| !echo).unwrap_or(1),
        echo,
        in_process: arguments.in_process,
    };
    // An unchanged starter design counts as not started. It is judged, and fails, only if scored alone.
    let waits = |index: usize| {
        let task = lab.task.as_ref().filter(|_| index == lab.subject.len() && chosen.len() > 1);
        task.is_some_and(Task::is_untouched)
    };
    let (waiting, scored): (Vec<usize>, Vec<usize>) = chosen.iter().partition(|index| waits(**index));
    let ids: Vec<String> = scored.iter().map(|&index| exercises[index].id.clone()).collect();
    let outcomes = parent::score_all(lab, &ids, &options)?;
    let is_any_started = outcomes.iter().any(|outcome| !matches!(outcome, Outcome::NotStarted { .. }));
    let row = |(index, outcome): (usize, Outcome)| {
        let exercise = exercises[index].clone();
        let (outcome, bug) = match outcome {
            Outcome::Failed(run) if lab.is_learners() && source::is_unfixed(&exercise) => {
                (Outcome::NotStarted { reached: exercise.id.clone(), missing: None }, Some(run))
            }
            outcome => (outcome, None),
        };
        let is_unfinished = matches!(outcome, Outcome::NotStarted { .. });
        let is_optional = if lab.has_programs() { is_any_started } else { is_untouched_extra(index) };
        let is_ignored = is_unfinished && !arguments.demands_extras() && is_optional;
        let is_function = index < lab.subject.len() && !lab.has_programs();
        let is_started = is_unfinished && is_function && source::is_started(&exercise);
        screen::Row { exercise, outcome, bug, is_started, is_ignored }
    };
    let mut rows: Vec<_> = scored.into_iter().zip(outcomes).map(row).collect();
    rows.extend(waiting.into_iter().map(|index| {
        let reached = exercises[index].id.clone();
        row((index, Outcome::NotStarted { reached, missing: None }))
    }));
    let task = if chosen.last() == Some(&lab.subject.len()) { rows.pop() } else { None };
    let may_offer_quiz = arguments.seed.is_none() && !arguments.in_process && !lab.has_programs();
    let screen = screen::Screen {
        lab: lab.id,
        package: lab.package,
        catalog,
        has_programs: lab.has_programs(),
        own_tests,
        rows: &rows,
        task: task.as_ref(),
        offers_quiz: may_offer_quiz && quiz_offer::make_once(lab, catalog, &rows, &digests),
        filtered_out: exercises.len() - chosen.len(),
        seed: arguments.seed,
        seconds: begun.elapsed().as_secs_f64(),
        folder: settings::folder(lab.id),
        book: snapshot::root(lab.id).map_or_else(BookAddress::default, |root| BookAddress::find(&root)),
        columns: columns(),
        height: settings::number(settings::ROWS).and_then(|rows| rows.try_into().ok()),
    };
    // `print!` would panic when the pipe closes, as in `cargo test -p lab-0 | head`.
    let _ = std::io::stdout().write_all(screen.render().as_bytes());
    if let Some(warning) = &stale_warning {
        eprintln!("warning: {warning}");
    }
    if !arguments.in_process {
        failed_storm::remember(lab, task.as_ref(), arguments.seed, storms);
        report::write(&screen, stale_warning.is_none().then_some(&digests))?;
    }
    Ok(if screen.passes() { ExitCode::SUCCESS } else { ExitCode::from(101) })
}

/// Whether this whole program is untouched, while another one is started.
fn is_optional_program(lab: &Lab, exercises: &[Exercise], index: usize) -> bool {
    let is_untouched = |index: usize| {
        let starter = lab.subject[index].program.as_ref().and_then(|program| program.starter.as_ref());
        starter.is_some_and(|starter| source::is_starter(&exercises[index], starter))
    };
    lab.is_learners() && is_untouched(index) && !(0..lab.subject.len()).all(is_untouched)
}

/// The screen's width: from `COLUMNS`, which `cargo workbook` sets, or else from the terminal.
fn columns() -> usize {
    let requested = env::var("COLUMNS").ok().and_then(|columns| columns.parse().ok());
    // A width of 0 means unknown. Fewer than 40 columns are too narrow for the text.
    requested
        .or_else(terminal::columns)
        .filter(|&columns| columns > 0)
        .map_or(usize::MAX, |columns| columns.max(40))
}

/// Lists the exercises in the format that IDEs and nextest expect.
fn list(arguments: &Arguments, tests: &[&str]) -> ExitCode {
    for name in tests {
        println!("{name}: test");
    }
    if !arguments.terse {
        println!("\n{} tests, 0 benchmarks", tests.len());
    }
    ExitCode::SUCCESS
}
