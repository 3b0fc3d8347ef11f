//! Hints for one part of an exercise: a `[[topic]]` in `solutions/*/exercises/N.M.toml`.

use formats::report::{Diagnosis, Score};
use serde::{Deserialize, Serialize};

/// A function or a rule of an exercise, with the hints for a failure in it.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Topic {
    /// The label of the function's region, if the exercise has several.
    pub function: Option<String>,
    /// The rule, in a few words. A topic without one is about the whole function.
    pub rule: Option<String>,
    /// In a design task, the number of the stage that the topic is about. The `rule` is then the stage's
    /// name.
    pub stage: Option<usize>,
    /// The names of the known mistakes that this topic explains.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mistakes: Vec<String>,
    /// An unknown mistake belongs to the first topic that has a text from its failure here.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cases: Vec<String>,
    /// A nudge, the rule, and a sketch or, for a design, the technique.
    pub hints: Vec<String>,
}

impl Topic {
    /// The function or the stage, and the rule, with which each hint begins.
    pub fn name(&self) -> String {
        let function = self.function.iter().map(|function| format!("`{function}`"));
        let stage = self.stage.map(|stage| format!("stage {stage}"));
        function.chain(stage).chain(self.rule.clone()).collect::<Vec<_>>().join(", ")
    }

    /// Whether an unknown mistake with this fingerprint is about this topic.
    pub fn matches(&self, fingerprint: &str) -> bool {
        self.cases.iter().any(|case| fingerprint.contains(case))
    }
}

/// The topic that lists the known mistake, or else the first that matches the failure.
pub fn hint_topic<'a>(topics: &'a [Topic], score: &Score) -> Option<&'a Topic> {
    let diagnosis = score.diagnosis.as_ref()?;
    let mistake = diagnosis.mistake.as_ref();
    let known = mistake.and_then(|name| topics.iter().find(|topic| topic.mistakes.contains(name)));
    let matching = |text: &str| topics.iter().find(|topic| topic.matches(text));
    known.or_else(|| matching(&diagnosis.fingerprint)).or_else(|| {
        // A long fingerprint is truncated, so it can lack the end of the explanation of a broken rule.
        let details = score.details.as_ref().filter(|_| diagnosis.kind() == Diagnosis::BROKEN)?;
        matching(&details.join(" "))
    })
}
