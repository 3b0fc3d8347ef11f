//! The promises of a chapter: `solutions/*/promises.toml`.

use std::path::Path;

use serde::{Deserialize, Serialize};

/// A rule that correct nodes keep. Texts are Markdown.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Promise {
    /// Its name in addresses and questions, which stays when the words change: `a-majority-of-all`.
    pub id: String,
    /// Its name in the middle of a sentence: "a majority of all".
    pub name: String,
    /// The rule.
    pub says: String,
    /// What breaks without it.
    pub breaks: String,
    /// The exercise in which the learner writes it: `5.2`.
    pub exercise: Option<String>,
    /// The known wrong answers that together take it away: `5.2/half-is-enough`. An operator's habit has none.
    #[serde(default)]
    pub mistakes: Vec<String>,
    /// Other known wrong answers that break it. A test report that recognises one of them names this promise.
    #[serde(default, rename = "also-broken-by", skip_serializing)]
    pub also_broken_by: Vec<String>,
    /// The experiment that shows what it is for. `book/tools/experiments` reads and plays it.
    #[serde(skip_serializing)]
    pub experiment: Option<toml::Table>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    scene: toml::Table,
    promise: Vec<Promise>,
}

/// The scene that a chapter's experiments share, as the engine takes it. It is empty if they need none.
pub fn scene(root: &Path, chapter: u32) -> Result<toml::Table, String> {
    crate::read(root, chapter, "promises.toml").map(|file: File| file.scene)
}

/// The promises of a chapter, in the order of its table. `root` is the repository.
pub fn load(root: &Path, chapter: u32) -> Result<Vec<Promise>, String> {
    crate::read(root, chapter, "promises.toml").map(|file: File| file.promise)
}
