//! The course as data: its labs, their exercises, promises and questions, and the terminal sessions.
//!
//! The files are in `solutions/*/`. The book, `cargo workbook` and the build script of `switch` read them
//! through this crate. It does not depend on the node, so that the book's first page builds quickly.

pub mod exercise_id;
pub mod exercises;
pub mod experiment_runs;
pub mod hints;
pub mod labs;
pub mod mistakes;
pub mod pages;
pub mod patches;
pub mod programs;
pub mod promises;
pub mod questions;
pub mod review;
pub mod section;
pub mod sessions;
pub mod steps;
pub mod terminal_experiments;
pub mod text;

use std::fmt;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;

/// Why the course's files cannot be loaded.
#[derive(Debug)]
pub enum Error {
    /// A file cannot be read, or has an invalid marker or seal.
    Source(formats::Error),
    /// A file is not valid TOML, or does not match its schema.
    Toml(PathBuf, Box<toml::de::Error>),
    /// No solution has exercises with this chapter number.
    NoChapter(u32),
    /// This file declares this exercise ID, but is not named after the ID.
    FileName(PathBuf, String),
    /// A design task's starter file has no marked region.
    NoStarter(PathBuf),
    /// The known mistake of this name does not match exactly one region.
    NoRegion(String),
    /// The question with this ID, in this chapter, has an invalid set of choices.
    Choices(String, u32),
    /// This `commands.toml` has this problem.
    Commands(PathBuf, String),
}

/// The result of this crate's operations.
pub type Result<T> = std::result::Result<T, Error>;

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Source(error) => error.fmt(f),
            Error::Toml(path, error) => write!(f, "{}: {error}", path.display()),
            Error::NoChapter(chapter) => write!(f, "there is no chapter {chapter}"),
            Error::FileName(path, id) => {
                write!(f, "{}: declares exercise {id}, so it should be named {id}.toml", path.display())
            }
            Error::NoStarter(path) => write!(f, "{}: the starter has no marked region", path.display()),
            Error::NoRegion(name) => {
                write!(f, "{name}: no region matches; set `region` if the exercise has several")
            }
            Error::Commands(path, problem) => {
                let example = r#"replica = ["python3", "replica.py"]"#;
                write!(f, "{}: {problem}. A line looks like this: {example}", path.display())
            }
            Error::Choices(id, chapter) => write!(
                f,
                "question {id} of chapter {chapter} needs two to four choices, exactly one of them without a `mistake`"
            ),
        }
    }
}

impl std::error::Error for Error {}

impl From<formats::Error> for Error {
    fn from(error: formats::Error) -> Error {
        Error::Source(error)
    }
}

/// Reads and parses a TOML file.
pub fn read_toml<T: DeserializeOwned>(path: &Path) -> Result<T> {
    toml::from_str(&formats::files::read(path)?).map_err(|error| Error::Toml(path.into(), error.into()))
}

/// Reads one of a chapter's TOML files.
fn read<T: DeserializeOwned>(root: &Path, chapter: u32, name: &str) -> Result<T> {
    read_toml(&labs::solution(root, chapter).ok_or(Error::NoChapter(chapter))?.join(name))
}
