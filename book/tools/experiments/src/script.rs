//! An experiment as `promises.toml` has it.

use std::fmt;

use play::Act;
use serde::Deserialize;
use serde_json::{Map, Value};

/// One of the two runs of an experiment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Branch {
    /// The promise is kept.
    With,
    /// The promise is taken away.
    Without,
}

impl fmt::Display for Branch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Branch::With { "with the promise" } else { "without the promise" })
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Script {
    pub(crate) change: String,
    /// The hosts that get the wrong answers; `None`: all.
    pub(crate) hosts: Option<Vec<String>>,
    /// Replaces fields of the chapter's scene.
    #[serde(default)]
    pub(crate) scene: Map<String, Value>,
    pub(crate) program: Option<String>,
    #[serde(default)]
    pub(crate) input: Value,
    #[serde(default)]
    pub(crate) until: u64,
    pub(crate) shared: Vec<Step>,
    pub(crate) question: String,
    then: Vec<Step>,
    with: Ending,
    without: Ending,
}

/// What the page says about one branch, and the conditions that prove it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Ending {
    pub(crate) answer: String,
    pub(crate) outcome: String,
    #[serde(rename = "if")]
    pub(crate) conditions: Vec<String>,
    #[serde(default)]
    pub(crate) scene: Map<String, Value>,
}

/// An action or an observation. Its fields take effect in this order.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Step {
    pub(crate) id: Option<String>,
    pub(crate) only: Option<Branch>,
    pub(crate) at: u64,
    pub(crate) after: Option<String>,
    pub(crate) on: Option<String>,
    pub(crate) delay: u64,
    #[serde(rename = "if")]
    pub(crate) conditions: Vec<String>,
    /// All other fields: an act of the engine.
    #[serde(flatten)]
    pub(crate) act: Map<String, Value>,
    pub(crate) repeat: Option<Repeat>,
    pub(crate) reply: Option<String>,
    pub(crate) say: Option<String>,
    /// Whether the reader does it; `None`: if it has an act, and waits for no reply.
    pub(crate) action: Option<bool>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Repeat {
    pub(crate) times: u64,
    pub(crate) every: u64,
}

impl Script {
    pub(crate) fn steps(&self) -> impl Iterator<Item = &Step> {
        self.shared.iter().chain(&self.then)
    }

    pub(crate) fn ending(&self, branch: Branch) -> &Ending {
        if branch == Branch::With { &self.with } else { &self.without }
    }

    /// The place of the step with this id.
    pub(crate) fn place(&self, id: &str) -> Result<usize, String> {
        self.steps()
            .position(|step| step.id.as_deref() == Some(id))
            .ok_or_else(|| format!("no step has the id `{id}`"))
    }

    /// Names a step in a message for the author.
    pub(crate) fn describe(&self, place: usize) -> String {
        match place.checked_sub(self.shared.len()) {
            None => format!("step {} of `shared`", place + 1),
            Some(place) => format!("step {} of `then`", place + 1),
        }
    }

    /// Finds the slips that a run would pass over in silence.
    pub(crate) fn validate(&self) -> Result<(), String> {
        if self.program.is_none() && self.until == 0 {
            return Err("the experiment needs `until`".into());
        }
        for (place, step) in self.steps().enumerate() {
            if let Some(field) = Act::unknown_field(&step.act) {
                return Err(format!("{} has the unknown field `{field}`", self.describe(place)));
            }
            if let Some(id) = step.id.as_ref().filter(|id| self.place(id) != Ok(place)) {
                return Err(format!("two steps have the id `{id}`"));
            }
            step.after.as_ref().map(|id| self.place(id)).transpose()?;
        }
        Ok(())
    }
}
