//! `tests/lab-N/catalog.json`: the exercises of a lab, without their answers. `cargo workbook author generate` writes it.
//!
//! A missing field is an empty one, so that a suite can run before its catalogue is complete. `cargo workbook author check`
//! is strict.

use serde::{Deserialize, Serialize};

/// The file.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Catalog {
    /// The chapter's number.
    pub lab: u32,
    /// "The wire".
    pub title: String,
    /// Whether a node can run the answers: those of some labs are schedules and settings.
    pub layer: bool,
    /// In order.
    pub exercises: Vec<Exercise>,
    /// The main path through the book leaves this lab out.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub detour: bool,
    /// The design task. It has no points, rule or mistakes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub task: Option<Exercise>,
}

/// An exercise or a design task.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Exercise {
    /// `0.3`.
    pub id: String,
    /// A few words.
    pub title: String,
    /// What it is worth.
    #[serde(skip_serializing_if = "is_zero")]
    pub points: u64,
    /// Not an extra.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub core: bool,
    /// Shown when the run differs from the reference and no more specific rule broke.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub rule: String,
    /// `ch00-the-wire.html#lengths-are-claims`.
    pub chapter: String,
    /// The learner's file, from the repository's root.
    pub file: String,
    /// The other exercises that the reference calls when this one is scored. None until `author mistakes --record`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub needs: Option<Vec<String>>,
    /// Known wrong answers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub mistakes: Vec<Mistake>,
}

/// A known wrong answer, and how the harness recognises it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Mistake {
    /// `trusts-parse`.
    pub name: String,
    /// The wrong idea and its consequence.
    pub why: String,
    /// The promise that it breaks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub breaks: Option<Promise>,
    /// Empty until `author mistakes --record`.
    pub fingerprint: String,
}

/// A promise of the book.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Promise {
    /// "a majority of all".
    pub name: String,
    /// Where the book takes it away.
    pub address: String,
}

fn is_zero(points: &u64) -> bool {
    *points == 0
}

impl Catalog {
    /// Reads the text of the file.
    pub fn parse(text: &str) -> Result<Catalog, String> {
        serde_json::from_str(text).map_err(|error| error.to_string())
    }

    /// An exercise by its id.
    pub fn exercise(&self, id: &str) -> Option<&Exercise> {
        self.exercises.iter().find(|exercise| exercise.id == id)
    }
}

impl Exercise {
    /// The number of its lab: 3 for `3.2`.
    pub fn lab(&self) -> Option<u32> {
        self.id.split_once('.')?.0.parse().ok()
    }

    /// The link to its section from another page of the book: `ch03-trees.md#who-is-sent-what-next`.
    pub fn link(&self) -> String {
        self.chapter.replacen(".html", ".md", 1)
    }

    /// The known mistake that leaves this fingerprint.
    pub fn mistake(&self, fingerprint: &str) -> Option<&Mistake> {
        self.mistakes.iter().find(|mistake| mistake.fingerprint == fingerprint && !fingerprint.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistake_is_found_by_its_fingerprint_in_an_incomplete_catalogue() {
        let text = r#"{"exercises": [{"id": "1.1", "mistakes": [
            {"name": "new", "why": "not recorded yet", "fingerprint": ""},
            {"name": "off-by-one", "why": "counts from 1", "fingerprint": "parts|1|0"}]}]}"#;
        let exercise = &Catalog::parse(text).unwrap().exercises[0];
        assert_eq!(exercise.mistake("parts|1|0").unwrap().name, "off-by-one");
        assert!(exercise.mistake("").is_none() && exercise.mistake("parts|2|0").is_none());
    }
}
