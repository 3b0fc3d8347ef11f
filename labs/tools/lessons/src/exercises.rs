//! The exercises of a chapter: `solutions/*/exercises/N.M.toml`.
//!
//! A design task is declared like an exercise, but has a `world` and no points. Its starter is `N.M.rs`,
//! and the worked design of its second stage is `N.M-stage-2.rs`.
//! An exercise with a file `redis-7.0/N.M.toml` is a [`Bug`] to fix.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use formats::files;
use formats::region::{self, Region};
use serde::{Deserialize, Serialize};

use crate::exercise_id::ExerciseId;
use crate::hints::Topic;
use crate::mistakes::{Mistake, REDIS_7_0};
use crate::programs::Program;
use crate::{Error, Result, patches, read_toml};

/// An exercise or a design task.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Exercise {
    /// The exercise's ID, such as `0.3`.
    pub id: ExerciseId,
    /// The title, as in the book and in the score.
    pub title: String,
    /// The points for passing the exercise.
    #[serde(default)]
    pub points: u64,
    /// Whether this is a core exercise rather than an extra.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub core: bool,
    /// Whether this is the extra that teaches most about the chapter's idea.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub recommended: bool,
    /// The file with the marked region, relative to the crate: `src/limits.rs`.
    pub file: String,
    /// The section of the book, such as `ch00-the-wire.html#lengths-are-claims`.
    pub chapter: String,
    /// The rule that the verdict shows when the run differs from the reference.
    pub rule: String,
    /// Three hints: a nudge, the rule, and a sketch.
    pub hints: Vec<String>,
    /// How a node's log credits the learner's code.
    pub credit: Option<Credit>,
    /// Hints for single functions and rules, which take precedence over `hints`.
    #[serde(default, rename = "topic", skip_serializing_if = "Vec::is_empty")]
    pub topics: Vec<Topic>,
    /// Known wrong answers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mistakes: Vec<Mistake>,
    /// For a design task, the type in `storm::tasks` that judges it: `one_leader::OneLeaderWorld`.
    pub world: Option<String>,
    /// For a design task, the body that the learner starts with.
    #[serde(skip)]
    pub starter: Option<String>,
    /// The bug that the learner fixes, if the exercise starts from working code.
    #[serde(skip)]
    pub bug: Option<Bug>,
}

/// A bug of Redis 7.0.
#[derive(Clone, Debug, Deserialize)]
pub struct Bug {
    /// The address of the upstream fix.
    pub upstream: String,
    /// What Redis 7.0 does in each region of the exercise. These bodies are the starter.
    pub mistakes: Vec<Mistake>,
}

/// The order in which a lab's exercises are suggested.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// A core exercise.
    Core,
    /// The design task.
    Design,
    /// The lab's [recommended](Exercise::recommended) extra.
    Recommended,
    /// Any other extra.
    Extra,
}

impl Exercise {
    /// The indented lines that a region starts with.
    pub fn first_body(&self, region: &Region) -> String {
        match self.buggy_bodies().get(&region.name()) {
            Some(body) => region::reindent(body, &region.indent),
            None => format!("{}{}\n", region.indent, self.unwritten_body()),
        }
    }

    /// The body of an unwritten exercise: a `todo!`, an almost empty program, or the starter design of a
    /// task.
    pub fn unwritten_body(&self) -> String {
        if let Some(starter) = &self.starter {
            return starter.clone();
        }
        let todo = format!("todo!(\"lab {}\")", self.id);
        Program::of(&self.id.to_string()).map(|program| program.starter(&todo)).unwrap_or(todo)
    }

    /// The topics of a design task's named stages, in order.
    pub fn stages(&self) -> impl Iterator<Item = &Topic> {
        self.topics.iter().filter(|topic| topic.stage.is_some())
    }

    /// The files of the worked designs of these stages, relative to the solution's folder.
    pub fn worked_designs(&self) -> impl Iterator<Item = PathBuf> {
        (1..=self.stages().count()).map(|stage| format!("exercises/{}-stage-{stage}.rs", self.id).into())
    }

    /// How early the exercise is suggested.
    pub fn priority(&self) -> Priority {
        if self.core {
            Priority::Core
        } else if self.world.is_some() {
            Priority::Design
        } else if self.recommended {
            Priority::Recommended
        } else {
            Priority::Extra
        }
    }

    /// The buggy body of each region, keyed by the region's name. Empty unless the exercise is a [`Bug`].
    pub fn buggy_bodies(&self) -> BTreeMap<String, &str> {
        let name = |label: &String| format!("{} {label}", self.id);
        let mistakes = self.bug.iter().flat_map(|bug| &bug.mistakes);
        mistakes
            .filter_map(|one| {
                Some((one.region.as_ref().map_or(self.id.to_string(), name), one.body.as_deref()?))
            })
            .collect()
    }
}

/// The wording of a log line such as "+vote-for-leader …, voted by your code (5.1)".
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Credit {
    /// The words before "by your code", such as "voted".
    pub phrase: String,
    /// The prefixes of the log lines that report this exercise's decisions. If empty, only its first call is
    /// logged.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub log: Vec<String>,
}

/// The exercises and the design task of the solution in this folder, in order.
pub fn load(solution: &Path) -> Result<Vec<Exercise>> {
    let mut exercises = Vec::new();
    for path in files::with_extension(&solution.join("exercises"), "toml")? {
        let mut exercise: Exercise = read_toml(&path)?;
        let id = exercise.id.to_string();
        if !path.ends_with(format!("{id}.toml")) {
            return Err(Error::FileName(path, id));
        }
        if exercise.world.is_some() {
            exercise.starter = Some(starter(&path.with_extension("rs"))?);
        }
        exercise.mistakes.extend(patches::load(solution, &id)?.into_iter().map(Mistake::from));
        let bug = solution.join(REDIS_7_0).join(format!("{id}.toml"));
        exercise.bug = bug.is_file().then(|| read_toml(&bug)).transpose()?;
        exercises.push(exercise);
    }
    exercises.sort_by_key(|exercise| exercise.id);
    Ok(exercises)
}

/// The body of the marked region in a design task's starter file.
fn starter(path: &Path) -> Result<String> {
    let text = files::read(path)?;
    let region =
        region::parse(path, &text)?.into_iter().next().ok_or_else(|| Error::NoStarter(path.into()))?;
    Ok(region.body(&text).join("\n"))
}

/// The exercises of the short route, in the order of `book/src/evening.md`. A test compares them with that
/// page.
pub const EVENING_ROUTE: [ExerciseId; 5] = [
    ExerciseId::new(2, 3),
    ExerciseId::new(4, 7),
    ExerciseId::new(5, 1),
    ExerciseId::new(5, 2),
    ExerciseId::new(6, 5),
];
