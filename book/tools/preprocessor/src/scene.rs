//! A scene that the reader can play: a `play` block becomes an `<ha-play>` element.
//!
//! The block is TOML, see [`Scene`]. The engine knows scenes, hosts and acts; a check plays every block of the book, so that a name
//! that it does not know is found there. What scripts and WebAssembly cannot show, a recorded figure inside the element does.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value};

use crate::figure::escape;
use crate::language::Language;
use crate::markdown::{self, Fenced};
use crate::playable;

/// What a `play` block says. The player reads the same fields, as JSON.
#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct Scene {
    /// The engine's name for the scene; without one the reader chooses, and has every control from the start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scene: Option<String>,
    /// What the recorded run shows that stands in for the scene without scripts and on paper.
    #[serde(default, skip_serializing)]
    pub caption: String,
    /// What the reader is asked before anything happens.
    #[serde(default)]
    question: String,
    /// Two or three answers to choose from.
    #[serde(default)]
    guesses: Vec<String>,
    /// The guesses in English, on a page in another language.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    english: Option<Vec<String>>,
    /// The right one, counted from 1.
    #[serde(default)]
    answer: usize,
    /// The moment that settles the question.
    #[serde(default)]
    pub settled: String,
    /// When it comes for this time.
    #[serde(default = "once")]
    pub times: usize,
    /// Why the answer is what it is: said at that moment.
    #[serde(default)]
    because: String,
    /// What the reader is offered to do, one button after the other.
    #[serde(default)]
    pub steps: Vec<Step>,
    /// Words for moments, in place of the engine's.
    #[serde(default)]
    words: BTreeMap<String, String>,
    /// Settings that differ from the scene's own.
    #[serde(default)]
    pub settings: BTreeMap<String, String>,
    /// A second run, which the answer offers.
    pub again: Option<Again>,
}

/// The same steps with another value for one setting.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Again {
    /// Redis's name for the setting.
    pub setting: String,
    /// Its value in the second run.
    pub value: String,
    /// The moment at which the second run has its result.
    pub settled: String,
    /// The results of the first run and of the second one, in a sentence each.
    results: [String; 2],
}

fn once() -> usize {
    1
}

/// A button.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// What stands on it.
    pub label: String,
    /// The moment after which it is offered; without one it follows the step before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when: Option<String>,
    /// It is offered so many milliseconds later.
    #[serde(default)]
    pub after: u64,
    /// What it does: acts of the engine, without their time. An empty `to` means all other hosts.
    #[serde(deserialize_with = "with_defaults")]
    pub acts: Vec<Map<String, Value>>,
}

/// The player compares acts field by field, so an act on links gets the fields that its author has left out.
fn with_defaults<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Map<String, Value>>, D::Error> {
    let mut acts = Vec::<Map<String, Value>>::deserialize(deserializer)?;
    for act in acts.iter_mut().filter(|act| act.contains_key("from")) {
        act.entry("to").or_insert(Value::Array(Vec::new()));
        if act.get("do").is_some_and(|name| name == "cut" || name == "heal") {
            act.entry("oneWay").or_insert(Value::Bool(false));
        }
    }
    Ok(acts)
}

impl Scene {
    /// Reads the lines between the fences. An error names its line.
    pub fn parse(block: &Fenced<'_>) -> Result<Scene, (usize, String)> {
        let scene: Scene = playable::read("scene", block)?;
        scene.complaint().map_or(Ok(scene), |what| Err((block.line, what)))
    }

    /// What is missing.
    fn complaint(&self) -> Option<String> {
        let asked = !self.question.is_empty();
        let wrong = [
            (
                self.scene.is_some() && self.caption.is_empty(),
                "a scene needs a `caption` for its recorded run, which paper and browsers without scripts show",
            ),
            (self.scene.is_none() && asked, "a question needs its `scene`"),
            (asked && !(2..=3).contains(&self.guesses.len()), "a question needs two or three `guesses`"),
            (
                asked && !(1..=self.guesses.len()).contains(&self.answer),
                "`answer` is the number of the right guess, counted from 1",
            ),
            (
                asked && (self.settled.is_empty() || self.because.is_empty()),
                "a question needs `settled`, the moment that answers it, and `because`",
            ),
            (asked && self.steps.is_empty(), "a question needs at least one of `[[steps]]`"),
        ];
        wrong.iter().find(|(is_wrong, _)| *is_wrong).map(|(_, what)| (*what).into())
    }

    /// The same with its words in this language.
    pub(crate) fn translated(mut self, language: &dyn Language) -> Scene {
        let translate = |text: &mut String, what| *text = language.text(text, what);
        translate(&mut self.caption, "A caption.");
        translate(&mut self.question, "The question of a scene.");
        self.english = playable::translate_guesses(&mut self.guesses, language);
        translate(&mut self.because, "Why the right guess is right.");
        self.steps.iter_mut().for_each(|step| translate(&mut step.label, "A button."));
        self.words.values_mut().for_each(|text| translate(text, "A line in the log of a scene."));
        let results = self.again.iter_mut().flat_map(|again| &mut again.results);
        results.for_each(|text| translate(text, "The result of a scene with one value of a setting."));
        self
    }

    /// The recorded run that stands in for it.
    pub fn recording(&self) -> Option<String> {
        self.scene.as_ref().map(|name| format!("scene-{name}"))
    }

    /// The element, around the figure that stands in for it. `page` is the chapter's path below `src`.
    pub fn to_html(&self, page: &Path, recorded: &str) -> String {
        let name = escape(self.scene.as_deref().unwrap_or_default());
        let recorded = format!("<div class=\"recorded\">\n{recorded}\n</div>\n");
        playable::element(page, &format!("ha-play scene=\"{name}\""), self, &recorded)
    }
}

/// Every scene of a chapter. What does not parse is reported where the page is made.
pub fn all(text: &str) -> Vec<Scene> {
    markdown::blocks(text, "play").filter_map(|block| Scene::parse(&block).ok()).collect()
}
