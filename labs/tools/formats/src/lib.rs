//! The formats that the score harness, `cargo workbook` and the book share: a lab's sources with their marked
//! regions, the JSON of catalogs and scores, the book's address, and the order of the main path. This is
//! the only parser of exercise markers.
//!
//! Every lab's test depends on this crate, so the crate only uses dependencies that a lab builds anyway.

pub mod book_address;
pub mod cargo_folders;
pub mod catalog;
pub mod copy;
pub mod digest;
mod error;
pub mod files;
pub mod finished_steps;
pub mod history;
pub mod imports;
pub mod lab_files;
pub mod main_path;
pub mod modules;
pub mod region;
pub mod report;
pub mod run;
pub mod scanner;
pub mod seals;
pub mod stale_build;

pub use error::{Error, Result};

/// Converts to a `Value`, which sorts keys alphabetically, so that the files are stable.
fn sorted(file: &impl serde::Serialize) -> serde_json::Value {
    serde_json::to_value(file).expect("strings and numbers always become JSON")
}
