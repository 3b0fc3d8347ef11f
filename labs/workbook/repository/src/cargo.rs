//! Runs cargo, and reads what it reports.

use std::env;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};
use serde_json::Value;

use crate::repo::Repo;

/// The cargo that started this program, so that a toolchain override also applies to child processes.
pub fn cargo() -> Command {
    Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
}

/// The folders to which cargo writes. By default both are `target`.
pub struct CargoFolders {
    /// For finished programs.
    pub target: PathBuf,
    /// For everything else.
    pub build: PathBuf,
}

impl CargoFolders {
    /// Where `cargo test` builds.
    pub fn tests(&self) -> PathBuf {
        self.build.join("debug")
    }
}

/// Asks cargo for its folders, which the learner may have moved.
pub fn cargo_folders(repo: &Repo) -> Option<CargoFolders> {
    let output =
        cargo().current_dir(&repo.root).args(["metadata", "--no-deps", "--format-version=1"]).output();
    let metadata: Value = serde_json::from_slice(&output.ok()?.stdout).ok()?;
    let target = metadata["target_directory"].as_str()?;
    let build = metadata["build_directory"].as_str().unwrap_or(target);
    Some(CargoFolders { target: target.into(), build: build.into() })
}

/// Finds the path of a binary in cargo's JSON messages.
pub fn executable(messages: &str, name: &str) -> Result<PathBuf> {
    let messages = messages.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let mut own = messages.filter(|message| message["target"]["name"] == name);
    let path = own.find_map(|message| message["executable"].as_str().map(PathBuf::from));
    path.with_context(|| format!("cargo did not report the path of {name}"))
}
