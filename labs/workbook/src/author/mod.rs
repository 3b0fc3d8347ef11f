//! The author's tools: they generate files, and check that each exercise works.

pub(crate) mod book;
mod catalog;
mod check;
mod choices;
mod class;
mod core_only;
pub(crate) mod generate;
pub(crate) mod handout;
mod leaks;
mod mistakes;
mod mutants;
mod questions;
mod releases;

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Subcommand;

use crate::handout::Handout;
use crate::name::Name;
use crate::repo::{Lab, Repo};

/// The `author` subcommands.
#[derive(Subcommand)]
pub(crate) enum Task {
    /// Write starters, shims and catalogues from the solutions
    Generate,
    /// Check that generated files are up to date, that untouched labs score 0, and that all solutions pass
    Check {
        /// Only what can be read in the files: it takes a second
        #[arg(long)]
        files: bool,
    },
    /// Compile each known wrong answer into the solution, and check that the verdict names it
    Mistakes {
        /// Only this lab
        lab: Option<Name>,
        /// Write the fingerprints that were found into the catalogue
        #[arg(long)]
        record: bool,
    },
    /// Try small changes to the answers, and list those that no exercise notices (needs cargo-mutants)
    Mutants {
        /// Only this lab, or this exercise
        name: Option<Name>,
    },
    /// Check that answers to earlier releases still score as they did, after `git merge` and after `update`
    Releases {
        /// Make the copy of this repository here, and keep it with the answers in its labs
        #[arg(long = "in", value_name = "DIR")]
        folder: Option<PathBuf>,
    },
    /// Store what later updates from a release need: its starters, and answers to them
    Release {
        /// The commit, as short as git shows it
        commit: String,
    },
    /// Make a copy for a class, in which the answers are sealed and everything works
    Handout {
        /// An empty directory, or one that does not exist yet
        directory: PathBuf,
        /// Let learners give up and see an answer if they have this word; without a word, a new one is made
        /// (without --key, nobody can give up)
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
    /// Each file has the output of `cargo workbook score --all --json` for one learner, and the learner's
    /// name. A folder stands for all its `.json` files.
    Class {
        /// anna.json, ben.json, … or their folder
        #[arg(required = true)]
        files: Vec<PathBuf>,
        /// For a spreadsheet: one line for each learner and exercise
        #[arg(long)]
        csv: bool,
    },
}

/// Runs a subcommand. Returns false if it found problems.
pub(crate) fn run(repo: &Repo, task: &Task) -> Result<bool> {
    let is_for_a_handout = matches!(task, Task::Check { .. } | Task::Class { .. });
    if !is_for_a_handout && Handout::load(repo)?.is_some() {
        bail!(
            "this is a handout: its answers are sealed, and the code of known wrong answers is gone. \
                    For this command you need the full repository"
        );
    }
    match task {
        Task::Generate => generate::generate(repo).map(|()| true),
        Task::Check { files } => check::check(repo, *files),
        Task::Mistakes { lab, record } => {
            let mut good = true;
            for lab in chosen(repo, lab.as_ref())? {
                good &= mistakes::mistakes(repo, &lab, *record)?;
            }
            Ok(good)
        }
        Task::Mutants { name } => {
            let exercise = name.filter(|name| name.exercise.is_some()).map(|name| name.to_string());
            for lab in chosen(repo, name.as_ref())? {
                mutants::mutants(repo, &lab, exercise.as_deref())?;
            }
            Ok(true)
        }
        Task::Releases { folder } => {
            releases::check(repo, &folder.clone().unwrap_or_else(|| releases::default_folder(repo)))
        }
        Task::Release { commit } => releases::record(repo, commit).map(|()| true),
        Task::Handout { directory, key, try_it } => {
            let key = key.clone().map(|key| if key.is_empty() { crate::handout::new_key() } else { key });
            handout::handout(repo, directory, key.as_deref(), *try_it)
        }
        Task::Search { directory } => leaks::report(repo, directory),
        Task::Class { files, csv } => class::class(repo, files, *csv).map(|()| true),
    }
}

/// The named lab, or all labs.
fn chosen(repo: &Repo, name: Option<&Name>) -> Result<Vec<Lab>> {
    name.map_or_else(|| Ok(repo.labs.clone()), |name| Ok(vec![repo.lab(name.lab)?.clone()]))
}
