//! Turns a `play` block, a scene that the reader can play, into an `<ha-play>` element.
//!
//! The block is TOML, see [`Scene`]. Names of scenes, hosts and acts are not checked here, but when
//! `cargo book check` plays the block. The element contains a recorded figure as the fallback for print and
//! for browsers without scripts, and a preview for the time until the player has loaded.

use std::collections::BTreeMap;
use std::path::Path;

use lessons::steps::Step;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Map, Value};

use crate::figure::escape;
use crate::language::Language;
use crate::markdown::{self, Fenced};
use crate::problem::LineError;
use crate::{interactive, preview};

/// The fields of a `play` block. The player reads them as JSON.
#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct Scene {
    /// The scene's name. If it is missing, the reader picks a scene and gets all controls at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scene: Option<String>,
    /// The hosts and their configuration, unless the engine has a scene of this name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub setup: Option<Map<String, Value>>,
    /// How long a scene with a `setup` is played, in milliseconds.
    #[serde(default = "one_minute")]
    pub length: u64,
    /// The caption of the fallback figure.
    #[serde(default, skip_serializing)]
    pub caption: String,
    /// The question that the reader answers first.
    #[serde(default)]
    question: String,
    /// Two or three answers to choose from.
    #[serde(default)]
    guesses: Vec<String>,
    /// On a translated page, the original English guesses.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    english: Option<Vec<String>>,
    /// The number of the right guess, counted from 1.
    #[serde(default)]
    answer: usize,
    /// The moment (a named event of the run) that answers the question.
    #[serde(default)]
    pub settled: String,
    /// Which occurrence of the `settled` moment counts, from 1.
    #[serde(default = "once")]
    pub times: usize,
    /// The explanation of the answer, shown at the `settled` moment.
    #[serde(default)]
    because: String,
    /// The steps. The player gets them grouped into buttons.
    #[serde(default, serialize_with = "buttons")]
    pub steps: Vec<Step>,
    /// Texts that replace lines of the log, by a moment's name or `button-N`. An empty text omits a moment.
    #[serde(default)]
    pub words: BTreeMap<String, String>,
    /// Whether the picture omits offsets, failure flags and votes, for readers who do not know them yet.
    #[serde(default)]
    simple: bool,
    /// Settings that override the scene's defaults.
    #[serde(default)]
    pub settings: BTreeMap<String, String>,
    /// A second run, which is offered with the answer.
    pub again: Option<Again>,
}

/// The same steps with another value for one setting.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Again {
    /// The setting's name.
    pub setting: String,
    /// The setting's value in the second run.
    pub value: String,
    /// The moment at which the second run has its result.
    pub settled: String,
    /// The results of the first run and of the second one, in a sentence each.
    results: [String; 2],
}

fn once() -> usize {
    1
}

fn one_minute() -> u64 {
    60_000
}

/// A button of the player: a step with `say`, and the following steps without `say`.
#[derive(Serialize)]
struct Button<'a> {
    label: &'a str,
    /// The moment at which the button appears.
    when: Option<&'a str>,
    delay: u64,
    acts: Vec<Map<String, Value>>,
}

fn buttons<S: Serializer>(steps: &[Step], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(steps.chunk_by(|_, next| next.say.is_none()).map(|steps| Button {
        label: steps[0].say.as_deref().unwrap_or_default(),
        when: moment(&steps[0]),
        delay: steps[0].delay,
        acts: steps.iter().map(|step| with_defaults(step.act.clone())).collect(),
    }))
}

/// The moment that a step waits for: `NAME`, or `NAME HOST`. The player has no journal, only moments.
fn moment(step: &Step) -> Option<&str> {
    step.on.as_ref()?.strip_prefix("moment ").filter(|moment| !moment.contains(['*', '{', ':']))
}

/// Fills in the omitted fields of an act on network links, because the player compares acts field by field.
/// An empty `to` means all other hosts.
fn with_defaults(mut act: Map<String, Value>) -> Map<String, Value> {
    if act.contains_key("from") {
        act.entry("to").or_insert(Value::Array(Vec::new()));
        if act.get("do").is_some_and(|name| name == "cut" || name == "heal") {
            act.entry("oneWay").or_insert(Value::Bool(false));
        }
    }
    act
}

/// Whether the player supports all fields of a step.
fn is_playable(step: &Step) -> bool {
    let Step { id: None, only: None, after: None, at: 0, repeat: None, reply: None, action: None, .. } = step
    else {
        return false;
    };
    step.conditions.is_empty() && (step.say.is_some() || step.on.is_none() && step.delay == 0)
}

impl Scene {
    /// Parses the block.
    pub fn parse(block: &Fenced<'_>) -> Result<Scene, LineError> {
        let scene: Scene = interactive::read("scene", block)?;
        scene.first_error().map_or(Ok(scene), |what| Err(LineError::new(block.line, what)))
    }

    /// Describes the first missing or inconsistent field.
    fn first_error(&self) -> Option<String> {
        let asked = !self.question.is_empty();
        let wrong = [
            (
                self.scene.is_some() && self.caption.is_empty(),
                "a scene needs a `caption` for its recorded run, which paper and browsers without scripts show",
            ),
            (self.scene.is_none() && asked, "a question needs its `scene`"),
            (self.scene.is_none() && self.setup.is_some(), "a `setup` needs a name in `scene`"),
            (
                self.setup.is_some()
                    && self.again.iter().any(|again| !self.settings.contains_key(&again.setting)),
                "with a `setup`, `settings` must have the first value of the setting that `again` changes",
            ),
            (asked && !(2..=3).contains(&self.guesses.len()), "a question needs two or three `guesses`"),
            (
                asked && !(1..=self.guesses.len()).contains(&self.answer),
                "`answer` is the number of the right guess, counted from 1",
            ),
            (
                asked && (self.settled.is_empty() || self.because.is_empty()),
                "a question needs `settled`, the moment that answers it, and `because`",
            ),
            (asked && self.steps.is_empty(), "a question needs `steps`"),
            (
                self.steps.first().is_some_and(|step| step.say.is_none()),
                "the first step needs `say`, the label of its button",
            ),
            (
                !self.steps.iter().all(is_playable),
                "a step of a scene can have only an act and `say`, and with `say` also `on` and `delay`",
            ),
            (
                self.steps.iter().any(|step| step.on.is_some() && moment(step).is_none()),
                "`on` must be `moment NAME` or `moment NAME HOST` in a scene",
            ),
        ];
        wrong.iter().find(|(is_wrong, _)| *is_wrong).map(|(_, what)| (*what).into())
    }

    /// Translates the texts for the reader.
    pub(crate) fn translated(mut self, language: &dyn Language) -> Scene {
        let translate = |text: &mut String, what| *text = language.text(text, what);
        translate(&mut self.caption, "A caption.");
        translate(&mut self.question, "The question of a scene.");
        self.english = interactive::translate_guesses(&mut self.guesses, language);
        translate(&mut self.because, "Why the right guess is right.");
        self.steps.iter_mut().flat_map(|step| &mut step.say).for_each(|text| translate(text, "A button."));
        let words = self.words.values_mut().filter(|text| !text.is_empty());
        words.for_each(|text| translate(text, "A line in the log of a scene."));
        let results = self.again.iter_mut().flat_map(|again| &mut again.results);
        results.for_each(|text| translate(text, "The result of a scene with one value of a setting."));
        self
    }

    /// The `scene` of a request to the engine.
    pub fn for_engine(&self) -> Value {
        self.setup.clone().map_or_else(|| self.scene.clone().into(), Value::Object)
    }

    /// The name of the recording for the fallback figure.
    pub fn recording(&self) -> Option<String> {
        self.scene.as_ref().map(|name| format!("scene-{name}"))
    }

    /// Renders the element around its preview and fallback figure. `page` is the chapter's path below `src`.
    pub fn to_html(&self, page: &Path, recorded: &str, language: &dyn Language) -> String {
        let name = escape(self.scene.as_deref().unwrap_or_default());
        let preview = preview::render(&self.for_engine(), &self.question, &self.guesses, language);
        let inside = format!("{preview}\n<div class=\"recorded\">\n{recorded}\n</div>\n");
        interactive::element(page, &format!("ha-play scene=\"{name}\""), self, &inside)
    }
}

/// The valid scenes of a chapter. Invalid ones are reported when the page is expanded.
pub fn all(text: &str) -> Vec<Scene> {
    markdown::blocks(text, "play").filter_map(|block| Scene::parse(&block).ok()).collect()
}
