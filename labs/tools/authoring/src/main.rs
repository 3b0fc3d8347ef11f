//! `cargo workbook author`: generates files, checks that each exercise works, and serves a class's teacher.
//!
//! `workbook` builds this program when it is first needed, and hands over to it.

mod check;
mod class;
mod generate;
mod handout;
mod leaks;
mod mistakes;
mod mutants;
mod suite_runner;

use std::hash::{BuildHasher, Hasher, RandomState};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Result, bail};
use clap::Parser;
use lessons::labs::Lab;
use repository::{LabName, Repo};
use updater::Handout;

use crate::check::ReleasedAnswers;

/// For authors: generate and check the labs
#[derive(Parser)]
#[command(name = "cargo workbook author", bin_name = "cargo workbook author")]
enum Task {
    /// Generate starters, shims and catalogs from the solutions
    Generate,
    /// Check that generated files are up to date, that untouched labs score 0, and that all solutions pass
    ///
    /// Also compares the book's runs of untouched labs with their real output.
    Check {
        /// Build and score only these labs
        #[arg(conflicts_with = "files")]
        labs: Vec<LabName>,
        /// Only check the files, without building anything
        #[arg(long)]
        files: bool,
        /// Also check that the reference answers of this release work in today's starters
        #[arg(long, value_name = "COMMIT")]
        release: Option<String>,
    },
    /// Compile each known wrong answer into the solution, and check that the verdict names it
    Mistakes {
        /// Only this lab
        lab: Option<LabName>,
        /// Record the fingerprints in the catalog
        #[arg(long)]
        record: bool,
        /// Of lab 12's wrong programs, try only one for each stage
        #[arg(long, conflicts_with = "record")]
        sample: bool,
    },
    /// Check that small changes to the answers are detected, and get help that fits (needs cargo-mutants)
    Mutants(mutants::Options),
    /// Create a working copy for a class, with the answers sealed
    Handout {
        /// An empty directory, or one that does not exist yet
        directory: PathBuf,
        /// Let learners who have this key give up and see an answer (without a value: generate a key)
        #[arg(long, value_name = "WORD", num_args = 0..=1, default_missing_value = "")]
        key: Option<String>,
        /// Build the copy and score every lab and solution in it
        #[arg(long = "try")]
        try_it: bool,
    },
    /// Search a directory for lines of this repository's answers
    Search {
        /// The directory, for example a handout
        directory: PathBuf,
    },
    /// Show the scores of a class in one table
    ///
    /// Each file has one learner's output of `cargo workbook score --all --json`, and is named after that
    /// learner. Files with the same name, as in `repos/*/score.json`, are told apart by their folders.
    /// A folder selects all `.json` files in it.
    Class {
        /// anna.json, ben.json, … or their folder
        #[arg(required = true)]
        files: Vec<PathBuf>,
        /// Print CSV, with one line for each learner and exercise
        #[arg(long)]
        csv: bool,
    },
}

fn main() -> ExitCode {
    if let Some(code) = node_control::act_as_wrapper() {
        return code;
    }
    terminal::init_colors();
    launch::exit_on_failed_output(false);
    let task = match Task::try_parse() {
        Ok(task) => task,
        Err(error) if error.use_stderr() || terminal::columns().is_none() => error.exit(),
        Err(help) => {
            // Unlike clap, `say!` wraps the help to the terminal's width.
            terminal::say!("{}", help.to_string().trim_end());
            return ExitCode::SUCCESS;
        }
    };
    match Repo::find().and_then(|repo| run(&repo, &task)) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            let message = repository::here().convert(&format!("error: {error:#}"));
            eprintln!("{}", terminal::fit(&message, terminal::columns()));
            ExitCode::from(2)
        }
    }
}

/// Runs a subcommand. Returns false if it found problems.
fn run(repo: &Repo, task: &Task) -> Result<bool> {
    let is_for_a_handout = matches!(task, Task::Check { .. } | Task::Class { .. });
    if !is_for_a_handout && Handout::load(repo)?.is_some() {
        bail!(
            "this is a handout: its answers are sealed, and the code of known mistakes is removed. \
                    This command needs the full repository"
        );
    }
    match task {
        Task::Generate => generate::generate(repo).map(|()| true),
        Task::Check { labs, files, release } => {
            let scored = if labs.is_empty() && !files {
                repo.labs.clone()
            } else {
                labs.iter().map(|name| repo.lab(name.lab).cloned()).collect::<Result<_>>()?
            };
            let released = release.as_ref().map(|commit| ReleasedAnswers::load(repo, commit)).transpose()?;
            check::check(repo, &scored, released.as_ref())
        }
        Task::Mistakes { lab, record, sample } => {
            let mut good = true;
            for lab in chosen(repo, lab.as_ref())? {
                good &= mistakes::mistakes(repo, &lab, *record, *sample)?;
            }
            Ok(good)
        }
        Task::Mutants(options) => {
            let mut good = true;
            for lab in chosen(repo, options.name.as_ref())? {
                good &= mutants::mutants(repo, &lab, options)?;
            }
            Ok(good)
        }
        Task::Handout { directory, key, try_it } => {
            let key = key.clone().map(|key| if key.is_empty() { new_key() } else { key });
            handout::handout(repo, directory, key.as_deref(), *try_it)
        }
        Task::Search { directory } => leaks::report(repo, directory),
        Task::Class { files, csv } => class::class(repo, files, *csv).map(|()| true),
    }
}

/// The named lab, or all labs.
fn chosen(repo: &Repo, name: Option<&LabName>) -> Result<Vec<Lab>> {
    name.map_or_else(|| Ok(repo.labs.clone()), |name| Ok(vec![repo.lab(name.lab)?.clone()]))
}

/// Generates a random key from letters that are easy to read aloud.
fn new_key() -> String {
    const LETTERS: &[u8] = b"bcdfghjkmnpqrstvwxz";
    let mut rest = RandomState::new().build_hasher().finish();
    let mut letters = std::iter::from_fn(|| {
        let letter = LETTERS[(rest % LETTERS.len() as u64) as usize];
        rest /= LETTERS.len() as u64;
        Some(char::from(letter))
    });
    let mut part = || letters.by_ref().take(4).collect::<String>();
    format!("{}-{}", part(), part())
}
