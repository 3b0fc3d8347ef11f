//! Hints for one part of an exercise: `solutions/*/hints.toml`.
//!
//! They are not in the exercises' own files, because released programs reject unknown keys there.

use std::path::Path;

use serde::Deserialize;

use crate::{Result, read_toml};

/// A function or a rule of an exercise, with the hints for a failure in it.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Topic {
    /// The exercise's ID.
    pub exercise: String,
    /// The label of the function's region, if the exercise has several.
    pub function: Option<String>,
    /// The rule, in a few words. A topic without one is about the whole function.
    pub rule: Option<String>,
    /// The names of the known mistakes that this topic explains.
    #[serde(default)]
    pub mistakes: Vec<String>,
    /// An unknown mistake belongs to the first topic that has a text from its fingerprint here.
    #[serde(default)]
    pub cases: Vec<String>,
    /// A nudge, the rule, and a sketch.
    pub hints: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    topic: Vec<Topic>,
}

/// The topics of the solution in this folder, in the order of the file.
pub fn load(solution: &Path) -> Result<Vec<Topic>> {
    let path = solution.join("hints.toml");
    Ok(if path.exists() { read_toml::<File>(&path)?.topic } else { Vec::new() })
}

impl Topic {
    /// The function and the rule, with which each hint begins.
    pub fn name(&self) -> String {
        let function = self.function.iter().map(|function| format!("`{function}`"));
        function.chain(self.rule.clone()).collect::<Vec<_>>().join(", ")
    }

    /// Whether an unknown mistake with this fingerprint is about this topic.
    pub fn matches(&self, fingerprint: &str) -> bool {
        self.cases.iter().any(|case| fingerprint.contains(case))
    }
}
