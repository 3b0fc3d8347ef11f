//! Failures of the harness itself, as opposed to wrong answers.

use std::path::PathBuf;
use std::{fmt, io};

use crate::settings::MAX_STORMS;

/// Why the harness cannot score a lab or an exercise.
#[derive(Debug)]
pub(crate) enum Error {
    /// An argument is unknown, or its value is invalid.
    Usage(lexopt::Error),
    /// The value of `--seed` is missing (`None`) or is not a number.
    Seed(Option<String>),
    /// This value of `STORM_SEEDS` is not a number in the allowed range.
    Storms(String),
    /// This lab has no exercise with this ID.
    NoExercise(u32, String),
    /// `--in-process` was given for a lab of whole programs.
    ProgramInProcess,
    /// This file has changed without a newer modification time. The command makes cargo rebuild the lab.
    StaleBuild {
        file: String,
        command: String,
    },
    /// This file was saved after the compiler had read it.
    EditedDuringBuild(String),
    /// The catalog of this lab is invalid.
    Catalog(u32, serde_json::Error),
    /// The suite of this lab is not in or above the current directory.
    NoRepository(u32),
    /// This snapshot is missing, or differs from the reference's run.
    Snapshot(PathBuf),
    Write(PathBuf, io::Error),
    /// The child process for this exercise cannot be started.
    Spawn(String, io::Error),
    /// The child process for this exercise timed out while none of the learner's code was running.
    Overloaded(String),
    /// The test of this exercise lacks a resource, such as open files.
    Machine(String, io::Error),
    /// The child process for this exercise exited before its first run, with this output.
    EarlyExit(String, Vec<String>),
    /// The child process reported an error with this message.
    Child(String),
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Usage(error) => write!(f, "{error}. `-- --help` lists the options"),
            Error::Seed(None) => write!(f, "--seed needs a number: --seed 7"),
            Error::Seed(Some(text)) => write!(f, "--seed needs a number, not \"{text}\""),
            Error::Storms(text) => {
                write!(f, "STORM_SEEDS needs a number from 1 to {MAX_STORMS}, not \"{text}\"")
            }
            Error::NoExercise(lab, id) => {
                write!(f, "lab {lab} has no exercise {id}. `-- --list` lists all exercises")
            }
            Error::ProgramInProcess => f.write_str(
                "--in-process does not work for whole programs. labs/README.md explains how to debug them",
            ),
            Error::StaleBuild { file, command } => write!(
                f,
                "the build is stale, so nothing was scored.\n\
                 {file} has changed since it was compiled.\n\
                 Cargo has not noticed, because the file's modification time is older than the build.\n\
                 Type this, and then run the tests again:\n\n    {command}\n"
            ),
            Error::EditedDuringBuild(file) => write!(
                f,
                "the build is stale, so nothing was scored.\n\
                 {file} was saved after it was compiled. Run `cargo test` again"
            ),
            Error::Catalog(lab, error) => write!(f, "tests/lab-{lab}/catalog.json: {error}"),
            Error::NoRepository(lab) => {
                write!(f, "cannot find tests/lab-{lab} from here: run `cargo test` in the repository instead")
            }
            Error::Snapshot(file) if file.exists() => {
                write!(f, "the reference's own run differs from {}", file.display())
            }
            Error::Snapshot(file) => write!(f, "there is no snapshot {}", file.display()),
            Error::Write(file, error) => write!(f, "cannot write {}: {error}", file.display()),
            Error::Spawn(id, error) => write!(f, "cannot start a process for {id}: {error}"),
            Error::Overloaded(id) => write!(
                f,
                "{id} was not judged, because the test itself took too long. Your stored score is unchanged. \
                 Try again when this machine is less busy, or allow more time with SCORE_TIMEOUT_MS"
            ),
            Error::Machine(id, error) => {
                write!(f, "{id} was not judged, and your stored score is unchanged. {error}")
            }
            Error::EarlyExit(id, lines) => {
                write!(f, "the process for {id} ended before its first run. It printed: {}", lines.join("\n"))
            }
            Error::Child(message) => f.write_str(message),
        }
    }
}

impl From<lexopt::Error> for Error {
    fn from(error: lexopt::Error) -> Error {
        Error::Usage(error)
    }
}

impl std::error::Error for Error {}
