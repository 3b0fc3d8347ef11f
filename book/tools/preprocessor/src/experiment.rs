//! Something to try that needs no cluster: an `experiment` block becomes an `<ha-experiment>` element.
//!
//! The block is TOML, see [`Experiment`]. The engine answers with the chapters' own code. Without scripts there is nothing to see, so a page
//! shows what came out in a figure or table of its own.

use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::language::Language;
use crate::markdown::Fenced;
use crate::playable;

/// What an `experiment` block says. The page's script reads the same fields, as JSON.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Experiment {
    /// Which one.
    pub name: Name,
    /// What the reader is asked before anything happens.
    question: String,
    /// Two or three answers to choose from.
    guesses: Vec<String>,
    /// The guesses in English, on a page in another language.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    english: Option<Vec<String>>,
    /// The right one, counted from 1.
    answer: usize,
    /// Why it is right.
    because: String,
    /// What stands on the button that shows it.
    button: String,
}

/// The experiments that there are.
#[derive(Clone, Copy, Debug, Deserialize, Serialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub enum Name {
    /// A server joins others, and pages change their places.
    Servers,
    /// A command arrives in two pieces.
    Reads,
}

impl Experiment {
    /// Reads the lines between the fences. An error names its line.
    pub fn parse(block: &Fenced<'_>) -> Result<Experiment, (usize, String)> {
        let experiment: Experiment = playable::read("experiment", block)?;
        if !(1..=experiment.guesses.len()).contains(&experiment.answer) {
            return Err((block.line, "`answer` is the number of the right guess, counted from 1".into()));
        }
        Ok(experiment)
    }

    /// The same with its words in this language.
    pub(crate) fn translated(mut self, language: &dyn Language) -> Experiment {
        self.question = language.text(&self.question, "The question of an experiment.");
        self.english = playable::translate_guesses(&mut self.guesses, language);
        self.because = language.text(&self.because, "Why the right guess is right.");
        self.button = language.text(&self.button, "A button.");
        self
    }

    /// The element. `page` is the chapter's path below `src`.
    pub fn to_html(&self, page: &Path) -> String {
        playable::element(page, "ha-experiment", self, "")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Experiment, (usize, String)> {
        let text = format!("```experiment\n{text}\n```");
        Experiment::parse(&crate::markdown::blocks(&text, "experiment").next().unwrap())
    }

    const GOOD: &str = "name = \"reads\"\nquestion = \"<b>?\"\nguesses = [\"a\", \"b\"]\nanswer = 2\nbecause = \"c\"\nbutton = \"d\"";

    #[test]
    fn its_texts_stay_texts() {
        let html = parse(GOOD).unwrap().to_html(Path::new("folder/page.md"));
        assert!(html.contains("&quot;question&quot;:&quot;&lt;b&gt;?&quot;"), "{html}");
        assert!(html.contains("src=\"../play/load.js\""), "{html}");
    }

    #[test]
    fn mistakes_have_lines() {
        assert_eq!(parse(&GOOD.replace("reads", "writes")).unwrap_err().0, 2);
        assert_eq!(parse(&GOOD.replace("because", "why")).unwrap_err().0, 6);
        assert_eq!(parse(&GOOD.replace("answer = 2", "answer = 3")).unwrap_err().0, 1);
    }
}
