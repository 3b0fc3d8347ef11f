//! Experiments with real processes: `solutions/*/terminal.toml`. Each shows whether the nodes keep one
//! promise. Only a promise with an experiment can be the answer to `cargo workbook riddle`.

use std::path::Path;

use serde::Deserialize;

use crate::{Result, labs};

const FILE: &str = "terminal.toml";

/// Commands for freshly started nodes, and the output that shows whether the promise holds.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct TerminalExperiment {
    /// The ID of the promise.
    pub promise: String,
    /// Mistakes to use if the promise's own have no visible effect in a terminal.
    pub mistakes: Option<Vec<String>>,
    /// The numbers of the nodes that break the promise, if not all nodes should.
    pub nodes: Option<Vec<u16>>,
    /// The IDs of other promises whose absence also makes this experiment fail.
    #[serde(default)]
    pub spoiled_by: Vec<String>,
    /// Shell commands. `{0}` is the port of the first node, `{1}` that of the second, and so on.
    commands: String,
    /// The outcome if the nodes keep the promise.
    pub with: Outcome,
    /// The outcome if the nodes break the promise.
    pub without: Outcome,
}

/// How an experiment ends.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outcome {
    /// A sentence for the user.
    pub says: String,
    /// Part of the last command's output, with which tests verify `says`.
    pub prints: String,
}

impl TerminalExperiment {
    /// The commands for nodes whose ports begin at `port`.
    pub fn commands(&self, port: u16) -> Vec<String> {
        let fill = |text: String, node: u16| text.replace(&format!("{{{node}}}"), &(port + node).to_string());
        (0..6).fold(self.commands.clone(), fill).lines().map(str::to_owned).collect()
    }
}

/// The experiments of a chapter, which may have none. `root` is the repository root.
pub fn load(root: &Path, chapter: u32) -> Result<Vec<TerminalExperiment>> {
    #[derive(Deserialize)]
    struct File {
        experiment: Vec<TerminalExperiment>,
    }
    if !labs::solution(root, chapter).is_some_and(|solution| solution.join(FILE).is_file()) {
        return Ok(Vec::new());
    }
    crate::read(root, chapter, FILE).map(|file: File| file.experiment)
}
