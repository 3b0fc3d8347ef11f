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
}

/// The promises of a chapter, in the order of its table. `root` is the repository.
pub fn load(root: &Path, chapter: u32) -> Result<Vec<Promise>, String> {
    #[derive(Deserialize)]
    struct File {
        promise: Vec<Promise>,
    }
    crate::read(root, chapter, "promises.toml").map(|file: File| file.promise)
}
