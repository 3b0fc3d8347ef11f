//! `tests/lab-N/catalog.json`: what the score harness knows about the exercises.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::exercises::{self, Exercise};
use crate::repo::{self, Lab, Repo};

/// The file.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Catalog {
    #[serde(default)]
    lab: u32,
    #[serde(default)]
    title: String,
    /// Whether a node can run the answers, as the screen proposes when all pass.
    #[serde(default)]
    layer: bool,
    /// In order.
    #[serde(default)]
    pub(crate) exercises: Vec<Entry>,
    /// The shortest way through the book leaves this lab out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    detour: bool,
    /// The design task.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    task: Option<Task>,
}

/// A design task.
#[derive(Debug, Serialize, Deserialize)]
struct Task {
    id: String,
    title: String,
    chapter: String,
    file: String,
}

/// An exercise.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Entry {
    /// `0.3`.
    pub(crate) id: String,
    title: String,
    points: u64,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    core: bool,
    rule: String,
    chapter: String,
    file: String,
    /// The other exercises that the reference comes through when this one is scored. Recorded by `author mistakes --record`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) needs: Option<Vec<String>>,
    /// Known wrong answers.
    pub(crate) mistakes: Vec<Known>,
}

/// A known wrong answer and how the harness recognises it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Known {
    /// As in the exercise's toml.
    pub(crate) name: String,
    why: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    breaks: Option<Promise>,
    /// Recorded by `author mistakes --record`; empty until then.
    pub(crate) fingerprint: String,
}

/// The promise that a wrong answer breaks.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Promise {
    name: String,
    /// Where the book takes it away.
    address: String,
}

/// The promises that the wrong answers of a lab break, by the names of these. A promise may be another chapter's.
fn promises(repo: &Repo, lab: &Lab, exercises: &[Exercise]) -> Result<BTreeMap<String, Promise>, String> {
    let mut broken = BTreeMap::new();
    for chapter in repo.labs.iter().filter(|lab| repo.path(&lab.solution).join("promises.toml").is_file()) {
        for promise in lessons::promises::load(&repo.root, chapter.id)? {
            let names = promise.mistakes.iter().chain(&promise.also_broken_by);
            for name in names.filter(|name| name.starts_with(&format!("{}.", lab.id))) {
                let has_it = |exercise: &Exercise| {
                    exercise
                        .mistakes
                        .iter()
                        .any(|mistake| *name == format!("{}/{}", exercise.id, mistake.name))
                };
                if !exercises.iter().any(has_it) {
                    return Err(format!(
                        "the promise {} names {name}, which is no known mistake",
                        promise.id
                    ));
                }
                let address = exercises::address_without(repo, chapter, &promise.id)?;
                broken.insert(name.clone(), Promise { name: promise.name.replace('`', ""), address });
            }
        }
    }
    Ok(broken)
}

impl Catalog {
    fn entry(&self, id: &str) -> Option<&Entry> {
        self.exercises.iter().find(|entry| entry.id == id)
    }

    /// What an exercise needs, if that is recorded.
    pub(crate) fn needs(&self, id: &str) -> Option<Vec<String>> {
        self.entry(id)?.needs.clone()
    }

    /// The recorded fingerprint of a mistake, or nothing.
    pub(crate) fn fingerprint(&self, id: &str, mistake: &str) -> &str {
        let known =
            self.entry(id).and_then(|entry| entry.mistakes.iter().find(|known| known.name == mistake));
        known.map_or("", |known| &known.fingerprint)
    }
}

/// Reads what is there; a missing file is an empty catalogue.
pub(crate) fn read(repo: &Repo, lab: &Lab) -> Result<Catalog, String> {
    let path = repo.path(lab.suite()).join("catalog.json");
    if !path.exists() {
        return Ok(Catalog::default());
    }
    serde_json::from_str(&repo::read(&path)?).map_err(|error| format!("{}: {error}", path.display()))
}

/// What the file should hold: everything from the exercises, and what is recorded.
pub(crate) fn text(repo: &Repo, lab: &Lab) -> Result<String, String> {
    let old = read(repo, lab)?;
    text_with(repo, lab, |id| old.needs(id), |id, mistake| old.fingerprint(id, mistake).to_string())
}

/// The same with records from elsewhere.
pub(crate) fn text_with(
    repo: &Repo,
    lab: &Lab,
    needs: impl Fn(&str) -> Option<Vec<String>>,
    fingerprint: impl Fn(&str, &str) -> String,
) -> Result<String, String> {
    let exercises = exercises::load_all(repo, lab)?;
    let promises = promises(repo, lab, &exercises)?;
    let file = |exercise: &Exercise| format!("{}/{}", repo::slashes(&lab.lab), exercise.file);
    let (tasks, exercises): (Vec<&Exercise>, Vec<&Exercise>) =
        exercises.iter().partition(|exercise| exercise.world.is_some());
    let task = tasks.first().map(|task| Task {
        id: task.id.clone(),
        title: task.title.clone(),
        chapter: task.chapter.clone(),
        file: file(task),
    });
    let entries = exercises.iter().map(|exercise| Entry {
        id: exercise.id.clone(),
        title: exercise.title.clone(),
        points: exercise.points,
        core: exercise.core,
        rule: exercise.rule.clone(),
        chapter: exercise.chapter.clone(),
        file: file(exercise),
        needs: needs(&exercise.id),
        mistakes: exercise
            .mistakes
            .iter()
            .map(|mistake| Known {
                name: mistake.name.clone(),
                why: mistake.why.clone(),
                breaks: promises.get(&format!("{}/{}", exercise.id, mistake.name)).cloned(),
                fingerprint: fingerprint(&exercise.id, &mistake.name),
            })
            .collect(),
    });
    let exercises = entries.collect();
    let catalog = Catalog {
        lab: lab.id,
        title: lab.title.clone(),
        layer: lab.layer,
        exercises,
        detour: lab.detour,
        task,
    };
    let text = serde_json::to_string_pretty(&catalog).expect("strings and numbers always become JSON");
    Ok(format!("{text}\n"))
}
