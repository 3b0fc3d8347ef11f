//! `cargo workbook`: the learner's tool.
//!
//! It shows scores and hints, resets exercises, and runs the book's nodes. It passes `author` on to a
//! program of its own.

mod answers;
mod author;
mod checkpoint;
mod design_hints;
mod evening;
mod evening_route;
mod help;
mod hints;
mod next;
mod overview;
mod quiz;
mod score;
mod show;
mod watch;
mod worked_design;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use repository::{LabName, Repo};

use self::answers::Other;

/// The workbook's command-line tool. Without a command, it shows your progress and the next step.
#[derive(Parser)]
#[command(name = "cargo workbook", bin_name = "cargo workbook", display_name = "workbook", version)]
struct Cli {
    #[command(subcommand)]
    command: Option<Task>,
}

#[derive(Subcommand)]
enum Task {
    /// Score labs or exercises (default: your current lab)
    Score {
        /// Labs, such as 5 or lab-5, or exercises, such as 5.1 5.2
        names: Vec<LabName>,
        /// Score all labs
        #[arg(long, conflicts_with = "names")]
        all: bool,
        /// Print the result as JSON
        #[arg(long)]
        json: bool,
    },
    /// Score a lab or an exercise each time you save; h shows a hint, q quits
    Watch {
        /// The lab or the exercise (default: your current lab)
        lab: Option<LabName>,
    },
    /// Show a failing run beside the reference's (a design task or lab 10: draw and play it with --open)
    ///
    /// If a fault schedule of lab 10 passes, this shows the failure that it causes.
    Show {
        /// An exercise, or a lab to select its first failing exercise
        exercise: Option<LabName>,
        /// Show the complete runs, with no event omitted
        #[arg(long)]
        all: bool,
        /// Open the run of a design task or of lab 10 in the browser, as a sequence diagram and an animation
        #[arg(long, short)]
        open: bool,
    },
    /// Show the next hint for your current exercise: a nudge, then the rule, then a sketch
    Hint {
        /// An exercise, or a lab to select its next exercise (default: the exercise scored last)
        exercise: Option<LabName>,
        /// Show all hints
        #[arg(long)]
        all: bool,
    },
    /// Check your understanding with up to ten questions; no code needed
    Quiz {
        /// The lab or the exercise (default: all labs that you have started)
        about: Option<LabName>,
    },
    /// Save your answer to an exercise before an experiment
    Checkpoint {
        /// The exercise
        exercise: LabName,
    },
    /// Restore your answer from its checkpoint and score it; the experiment is backed up
    Undo {
        /// The exercise
        exercise: LabName,
    },
    /// Reset an exercise (0.3) or a whole lab (0) to its starter; your code is backed up
    Reset {
        /// The exercise or the lab
        #[arg(required_unless_present = "all")]
        what: Option<LabName>,
        /// Begin the course again: reset all labs, and your progress
        #[arg(long, conflicts_with = "what")]
        all: bool,
        /// Reset without asking
        #[arg(long)]
        yes: bool,
    },
    /// Show the reference answer of an exercise that passes
    Solution {
        /// The exercise
        exercise: LabName,
        /// For a design task: show what this stage's design adds to the previous one
        #[arg(long, value_name = "NUMBER")]
        stage: Option<usize>,
        /// Show it even if the exercise does not pass
        #[arg(long)]
        give_up: bool,
        /// In a handout: the key from your teacher
        #[arg(long, value_name = "WORD", requires = "give_up")]
        key: Option<String>,
    },
    /// Compare your passing answers with the reference
    Diff {
        /// The lab or the exercise
        lab: LabName,
        /// Compare with the starter instead
        #[arg(long)]
        starter: bool,
        /// Also compare exercises that do not pass
        #[arg(long, conflicts_with = "starter")]
        give_up: bool,
        /// In a handout: the key from your teacher
        #[arg(long, value_name = "WORD", requires = "give_up")]
        key: Option<String>,
    },
    /// Update this copy to the latest release, keeping your answers, progress and hints
    Update {
        /// Only show what would change
        #[arg(long)]
        check: bool,
    },
    /// Create your own copy of the workbook
    New {
        /// An empty folder, or one that does not exist yet
        folder: PathBuf,
    },
    #[command(flatten)]
    Nodes(node_control::Command),
    /// Test your code and its promises in running nodes, or your own client (`drill client`)
    Drill(drill_runner::Options),
    /// For authors: generate and check the labs
    // Only for the list in `--help`: the program of `authoring` parses the arguments.
    Author,
}

fn main() -> ExitCode {
    if let Some(code) = node_control::act_as_wrapper() {
        return code;
    }
    terminal::init_colors();
    if let Some(arguments) = author::arguments(std::env::args_os().skip(1).collect()) {
        return author::run(&arguments).unwrap_or_else(|error| report(&error));
    }
    let matches = help::grouped(Cli::command()).try_get_matches();
    let cli = matches.and_then(|matches| Cli::from_arg_matches(&matches));
    launch::exit_on_failed_output(matches!(cli, Ok(Cli { command: Some(Task::Score { .. }), .. })));
    let cli = cli.unwrap_or_else(|error| exit_with_help(&error));
    let done = match cli.command {
        Some(Task::New { folder }) => updater::new(&folder).map(|()| true),
        Some(Task::Nodes(command)) => command.run(),
        command => Repo::find().and_then(|repo| run(&repo, command)),
    };
    match done {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => report(&error),
    }
}

/// Prints an error, and returns its exit code.
fn report(error: &anyhow::Error) -> ExitCode {
    let message = repository::here().convert(&format!("error: {error:#}"));
    eprintln!("{}", terminal::fit(&message, terminal::columns()));
    launch::fail_eval();
    ExitCode::from(2)
}

/// Like [`clap::Error::exit`], but wraps the help to the terminal's width.
fn exit_with_help(error: &clap::Error) -> ! {
    if error.use_stderr() {
        launch::fail_eval();
    }
    if error.use_stderr() || terminal::columns().is_none() {
        error.exit();
    }
    let help = error.render();
    let has_colors = colored::control::SHOULD_COLORIZE.should_colorize();
    terminal::say!("{}", if has_colors { help.ansi().to_string() } else { help.to_string() }.trim_end());
    std::process::exit(0)
}

/// Runs a command. Returns false if it found a failure, which gives exit code 1.
fn run(repo: &Repo, task: Option<Task>) -> Result<bool> {
    let done = |()| true;
    match task {
        None => overview::overview(repo).map(done),
        Some(Task::Score { names, all, json }) => score::score_all(repo, &names, all, json),
        Some(Task::Quiz { about }) => quiz::quiz(repo, about).map(done),
        Some(Task::Checkpoint { exercise }) => checkpoint::checkpoint(repo, exercise).map(done),
        Some(Task::Undo { exercise }) => {
            checkpoint::undo(repo, exercise)?;
            score::score_restored(repo, exercise).map(done)
        }
        Some(Task::Watch { lab }) => watch::watch(repo, lab).map(done),
        Some(Task::Show { exercise, all, open }) => show::show(repo, exercise, all, open).map(done),
        Some(Task::Hint { exercise, all }) => hints::hint(repo, exercise, all).map(done),
        Some(Task::Reset { what: Some(what), yes, .. }) => answers::reset(repo, what, yes).map(done),
        Some(Task::Reset { what: None, yes, .. }) => answers::reset_course(repo, yes).map(done),
        Some(Task::Solution { exercise, stage, give_up, key }) => {
            let gives_up = give_up.then_some(key.as_deref());
            match stage {
                Some(stage) => worked_design::show(repo, exercise, stage, gives_up).map(done),
                None => answers::solution(repo, exercise, gives_up).map(done),
            }
        }
        Some(Task::Diff { lab, starter, give_up, key }) => {
            let other =
                if starter { Other::Starter } else { Other::Reference(give_up.then_some(key.as_deref())) };
            answers::diff(repo, lab, other).map(done)
        }
        Some(Task::Update { check }) => {
            updater::update(repo, check, node_control::refresh_reference).map(done)
        }
        Some(Task::New { folder }) => updater::new(&folder).map(done),
        Some(Task::Nodes(command)) => command.run(),
        Some(Task::Drill(options)) => drill_runner::run(repo, &options, overview::finish_capstone),
        Some(Task::Author) => unreachable!("`main` passes it on"),
    }
}

#[cfg(test)]
mod tests {
    use formats::{files, region};
    use lessons::exercise_id::ExerciseId;

    use super::*;

    #[test]
    fn the_version_option_prints_the_version() {
        let output =
            help::grouped(Cli::command()).try_get_matches_from(["workbook", "--version"]).unwrap_err();
        assert_eq!(output.to_string(), format!("workbook {}\n", env!("CARGO_PKG_VERSION")));
    }

    #[test]
    fn the_commands_and_folders_in_agents_md_exist() {
        let repo = Repo::find().unwrap();
        let text = files::read(&repo.path("AGENTS.md")).unwrap();
        let code = || text.split('`').skip(1).step_by(2);
        let commands: Vec<_> = code().filter(|code| code.starts_with("cargo workbook")).collect();
        assert!(commands.len() >= 10, "{commands:?}");
        for command in commands {
            if let Err(error) = Cli::try_parse_from(command.split_whitespace().skip(1)) {
                panic!("{command}: {error}");
            }
            for id in command.split_whitespace().filter(|word| region::is_id(word)) {
                repo.find_exercise(ExerciseId::of(id)).unwrap();
            }
        }
        let folders: Vec<_> = code().filter(|code| code.ends_with('/')).collect();
        assert!(!folders.is_empty());
        for folder in folders {
            assert!(repo.path(folder).is_dir(), "{folder}");
        }
    }
}
