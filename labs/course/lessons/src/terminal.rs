//! Experiments with real processes: `solutions/*/terminal.toml`. Each shows whether nodes keep one promise, and only
//! such a promise can be the answer to `cargo workbook riddle`.

use std::path::Path;

use serde::Deserialize;

const FILE: &str = "terminal.toml";

/// Commands for nodes that have just been started, and how their last output tells the two cases apart.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Experiment {
    /// The id of the promise.
    pub promise: String,
    /// Wrong answers in place of the promise's own, where a terminal cannot show those.
    pub mistakes: Option<Vec<String>>,
    /// The numbers of the nodes that break the promise, if the others must keep it.
    pub nodes: Option<Vec<u16>>,
    /// The ids of other promises without which this experiment goes wrong, too.
    #[serde(default)]
    pub spoiled_by: Vec<String>,
    /// Lines for a shell. `{0}` is the port of the first node, `{1}` that of the next.
    commands: String,
    /// What nodes do that keep the promise.
    pub with: Outcome,
    /// What nodes do that break it.
    pub without: Outcome,
}

/// How an experiment ends.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outcome {
    /// A sentence for the user.
    pub says: String,
    /// A part of the last command's output, by which the sentence is tested.
    pub prints: String,
}

impl Experiment {
    /// The commands for nodes whose ports begin at `port`.
    pub fn commands(&self, port: u16) -> Vec<String> {
        let fill = |text: String, node: u16| text.replace(&format!("{{{node}}}"), &(port + node).to_string());
        (0..6).fold(self.commands.clone(), fill).lines().map(str::to_owned).collect()
    }
}

/// The experiments of a chapter, which may have none. `root` is the repository.
pub fn load(root: &Path, chapter: u32) -> Result<Vec<Experiment>, String> {
    #[derive(Deserialize)]
    struct File {
        experiment: Vec<Experiment>,
    }
    if !crate::room(root, chapter).is_some_and(|room| room.join(FILE).is_file()) {
        return Ok(Vec::new());
    }
    crate::read(root, chapter, FILE).map(|file: File| file.experiment)
}
