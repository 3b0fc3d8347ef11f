//! Runs the terminal sessions of the pages.

mod compare;
mod ids;
mod ports;
mod process;
mod programs;
mod run;

pub use programs::{Programs, on_path};
pub use run::{Edit, Outcome, Runner};
