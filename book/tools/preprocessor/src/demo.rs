//! Turns a `demo` block, an interactive question that needs no cluster, into an `<ha-experiment>`
//! element.
//!
//! The block is TOML, see [`Demo`]. The engine answers it with the chapters' own code. It has no
//! fallback without scripts, so the page must also show the result in a figure or a table.

use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::interactive;
use crate::language::Language;
use crate::markdown::Fenced;
use crate::problem::LineError;

/// The fields of a `demo` block. The page's script reads them as JSON.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Demo {
    /// Which demo to show.
    pub name: Name,
    /// The question that the reader answers first.
    question: String,
    /// Two or three answers to choose from.
    guesses: Vec<String>,
    /// On a translated page, the original English guesses.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    english: Option<Vec<String>>,
    /// The number of the right guess, counted from 1.
    answer: usize,
    /// The explanation of the answer.
    because: String,
    /// The label of the button that reveals the answer.
    button: String,
}

/// The available demos.
#[derive(Clone, Copy, Debug, Deserialize, Serialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub enum Name {
    /// A server joins a pool, and cached pages move.
    Servers,
    /// A server joins a hash ring.
    Ring,
    /// A command arrives in two pieces.
    Reads,
}

impl Demo {
    /// Parses the block.
    pub fn parse(block: &Fenced<'_>) -> Result<Demo, LineError> {
        let demo: Demo = interactive::read("demo", block)?;
        if !(1..=demo.guesses.len()).contains(&demo.answer) {
            return Err(LineError::new(
                block.line,
                "`answer` is the number of the right guess, counted from 1",
            ));
        }
        Ok(demo)
    }

    /// Translates the texts for the reader.
    pub(crate) fn translated(mut self, language: &dyn Language) -> Demo {
        self.question = language.text(&self.question, "The question of a demo.");
        self.english = interactive::translate_guesses(&mut self.guesses, language);
        self.because = language.text(&self.because, "Why the right guess is right.");
        self.button = language.text(&self.button, "A button.");
        self
    }

    /// Renders the element. `page` is the chapter's path below `src`.
    pub fn to_html(&self, page: &Path) -> String {
        interactive::element(page, "ha-experiment", self, "")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Demo, LineError> {
        let text = format!("```demo\n{text}\n```");
        Demo::parse(&crate::markdown::blocks(&text, "demo").next().unwrap())
    }

    const GOOD: &str = "name = \"reads\"\nquestion = \"<b>?\"\nguesses = [\"a\", \"b\"]\nanswer = 2\nbecause = \"c\"\nbutton = \"d\"";

    #[test]
    fn texts_are_html_escaped() {
        let html = parse(GOOD).unwrap().to_html(Path::new("folder/page.md"));
        assert!(html.contains("&quot;question&quot;:&quot;&lt;b&gt;?&quot;"), "{html}");
        assert!(html.contains("src=\"../play/load.js\""), "{html}");
    }

    #[test]
    fn demo_errors_have_line_numbers() {
        assert_eq!(parse(&GOOD.replace("reads", "writes")).unwrap_err().line, 2);
        assert_eq!(parse(&GOOD.replace("because", "why")).unwrap_err().line, 6);
        assert_eq!(parse(&GOOD.replace("answer = 2", "answer = 3")).unwrap_err().line, 1);
    }
}
