//! A fork: the same experiment with a promise and without it, as `cargo book record` stores it for the page.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

/// Two runs that are alike until one decision. Texts may have `code` in backticks.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Fork {
    /// What is different without the promise.
    pub change: String,
    /// What happens in both runs before the decision.
    pub shared: Vec<Line>,
    /// The decision.
    pub question: String,
    /// The run with the promise.
    pub with: Side,
    /// The run without it.
    pub without: Side,
    /// Whole runs in which this promise holds although another one is missing, by the id of that other promise.
    pub despite: BTreeMap<String, Side>,
}

/// One of the runs, from the decision on.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Side {
    /// Its answer to the question.
    pub answer: String,
    /// What happens.
    pub lines: Vec<Line>,
    /// How it ends, as a headline.
    pub outcome: String,
    /// A letter for each write: acknowledged and `k`ept, acknowledged and `l`ost, `r`efused, `u`nanswered.
    pub writes: String,
    /// The request for which the page's engine plays this run. An experiment without a scene has none.
    pub request: Option<serde_json::Value>,
}

/// Something that happens, in words for the reader.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub struct Line {
    /// Milliseconds from the start.
    pub at: u64,
    /// One or two sentences.
    pub text: String,
    /// True if the reader does it.
    pub action: bool,
}

/// The folder of all forks. `root` is the repository.
pub fn folder(root: &Path) -> PathBuf {
    root.join("book/src/forks")
}

/// The name of a promise's fork, which is also its file's name before `.json`: `ch05-a-majority-of-all`.
pub fn name(chapter: u32, promise: &str) -> String {
    format!("ch{chapter:02}-{promise}")
}
