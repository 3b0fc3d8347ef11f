//! Plays the experiment of each promise twice, with the promise and without it. The result is a [fork](lessons::forks),
//! which the page draws. `book/PAGES.md` describes how to write an experiment.
//!
//! - `script` is an experiment as `promises.toml` has it.
//! - `run` plays one side: it reads the journal of the nodes, or of one of the `programs`, and takes each step when it is due.
//! - [`pattern`] matches lines of the journal, and [`Values`] puts what was found into sentences and conditions.
//! - [`Experiment`] makes a fork of two runs, and [`Catalog`] records and checks all forks.

mod catalog;
mod experiment;
pub mod pattern;
mod programs;
mod run;
mod script;
mod values;

pub use catalog::Catalog;
pub use experiment::{Experiment, RECORDED_SEED, SEEDS};
pub use run::Run;
pub use script::Branch;
pub use values::Values;
