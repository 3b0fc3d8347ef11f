//! What authors declare: `solutions/<room>/exercises/N.M.toml`. A design task is declared like an exercise,
//! with the world that judges it and no points; its starter is a file of its own beside it, `N.M.rs`.

use std::path::Path;

pub(crate) use regions::mistakes::Mistake;
use serde::{Deserialize, Serialize};

use crate::region;
use crate::repo::{self, Lab, Repo};

/// One exercise.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Exercise {
    /// `0.3`.
    pub(crate) id: String,
    /// A few words.
    pub(crate) title: String,
    /// What it is worth.
    #[serde(default)]
    pub(crate) points: u64,
    /// On the way through the book that leaves out what can be left out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) core: bool,
    /// Where the marked region is, from the crate's directory: `src/limits.rs`.
    pub(crate) file: String,
    /// `ch00-the-wire.html#lengths-are-claims`.
    pub(crate) chapter: String,
    /// Shown by the verdict when the run differs from the reference.
    pub(crate) rule: String,
    /// A nudge, the rule, a sketch.
    pub(crate) hints: Vec<String>,
    /// How a node's log tells that this was the learner's decision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) credit: Option<Credit>,
    /// Known wrong answers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) mistakes: Vec<Mistake>,
    /// Of a design task: which of `storm::tasks` judges it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) world: Option<String>,
    /// Of a design task: the body that a learner begins with.
    #[serde(skip)]
    pub(crate) starter: Option<String>,
}

/// "`+vote-for-leader` … , voted by your code (5.1)".
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Credit {
    /// What the exercise's code does, so that "by your code" can follow: "voted".
    pub(crate) phrase: String,
    /// How the log lines begin that tell of its decisions. None: its first run alone is worth a line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) log: Vec<String>,
}

/// The exercises of a lab in order, without its design task.
pub(crate) fn load(repo: &Repo, lab: &Lab) -> Result<Vec<Exercise>, String> {
    let mut exercises = load_all(repo, lab)?;
    exercises.retain(|exercise| exercise.world.is_none());
    Ok(exercises)
}

/// The design task of a lab, if it has one.
pub(crate) fn task(repo: &Repo, lab: &Lab) -> Result<Option<Exercise>, String> {
    Ok(load_all(repo, lab)?.into_iter().find(|exercise| exercise.world.is_some()))
}

/// The exercises of a lab and its design task.
pub(crate) fn load_all(repo: &Repo, lab: &Lab) -> Result<Vec<Exercise>, String> {
    let directory = repo.path(&lab.solution).join("exercises");
    if !directory.is_dir() {
        return Ok(Vec::new());
    }
    let mut exercises: Vec<Exercise> = Vec::new();
    for path in repo::sorted_entries(&directory)? {
        if path.extension().is_none_or(|extension| extension != "toml") {
            continue;
        }
        let mut exercise: Exercise = repo::read_toml(&path)?;
        let expected = format!("{}.toml", exercise.id);
        if repo::file_name(&path) != expected {
            return Err(format!(
                "{}: holds exercise {}, so it should be {expected}",
                path.display(),
                exercise.id
            ));
        }
        if exercise.world.is_some() {
            exercise.starter = Some(starter(&path.with_extension("rs"))?);
        }
        exercises.push(exercise);
    }
    exercises.sort_by_key(|exercise| number(&exercise.id));
    Ok(exercises)
}

/// What stands between the markers of a task's starter.
fn starter(path: &Path) -> Result<String, String> {
    let text = repo::read(path)?;
    let regions = region::parse(path, &text)?;
    let region = regions.first().ok_or_else(|| format!("{}: no region", path.display()))?;
    Ok(region.body(&text).join("\n"))
}

/// Finds an exercise by its ID. The error lists the lab's exercises.
pub(crate) fn find(repo: &Repo, id: &str) -> Result<(Lab, Exercise), String> {
    let lab = repo.lab(number(id).0)?;
    let all = load_all(repo, lab)?;
    let known = all.iter().map(|exercise| exercise.id.as_str()).collect::<Vec<_>>().join(", ");
    let found = all.iter().find(|exercise| exercise.id == id).cloned();
    let found = found.ok_or_else(|| match id.contains('.') {
        true => format!("lab {} has no exercise {id}. It has: {known}", lab.id),
        false => format!("{id} is a whole lab; name an exercise of it: {known}"),
    })?;
    Ok((lab.clone(), found))
}

/// The place in the book that shows a run without a promise. The page is that of the lab's first exercise.
pub(crate) fn address_without(repo: &Repo, lab: &Lab, promise: &str) -> Result<String, String> {
    let first: Exercise =
        repo::read_toml(&repo.path(&lab.solution).join(format!("exercises/{}.1.toml", lab.id)))?;
    Ok(format!("{}#without-{promise}", first.chapter.split('#').next().unwrap_or_default()))
}

/// `1.10` comes after `1.9`.
pub(crate) fn number(id: &str) -> (u32, u32) {
    let (lab, exercise) = id.split_once('.').unwrap_or((id, "0"));
    (lab.parse().unwrap_or(u32::MAX), exercise.parse().unwrap_or(u32::MAX))
}
