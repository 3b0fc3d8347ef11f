//! Generates `tests/lab-N/catalog.json` from the declared exercises.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use formats::catalog::{self, Catalog, Mistake, Promise};

use crate::exercises::{self, Exercise};
use crate::repo::{self, Lab, Repo};

/// Maps each known mistake of a lab to the promise that it breaks, which may belong to another chapter.
fn promises(repo: &Repo, lab: &Lab, exercises: &[Exercise]) -> Result<BTreeMap<String, Promise>> {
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
                ensure!(
                    exercises.iter().any(has_it),
                    "the promise {} names {name}, which is no known mistake",
                    promise.id
                );
                let address = exercises::address_without(repo, chapter, &promise.id)?;
                broken.insert(name.clone(), Promise { name: promise.name.replace('`', ""), address });
            }
        }
    }
    Ok(broken)
}

/// The recorded fingerprint of a mistake, or an empty string.
pub(crate) fn fingerprint<'a>(catalog: &'a Catalog, id: &str, mistake: &str) -> &'a str {
    let known =
        catalog.exercise(id).and_then(|entry| entry.mistakes.iter().find(|known| known.name == mistake));
    known.map_or("", |known| &known.fingerprint)
}

/// Reads a lab's catalog. A missing file counts as empty.
pub(crate) fn read(repo: &Repo, lab: &Lab) -> Result<Catalog> {
    let path = repo.path(lab.suite()).join("catalog.json");
    if !path.exists() {
        return Ok(Catalog::default());
    }
    Catalog::parse(&repo::read(&path)?).with_context(|| path.display().to_string())
}

/// The expected contents of the catalog: the declarations, plus the dependencies and fingerprints on record.
pub(crate) fn text(repo: &Repo, lab: &Lab) -> Result<String> {
    let old = read(repo, lab)?;
    text_with(
        repo,
        lab,
        |id| old.exercise(id)?.needs.clone(),
        |id, name| fingerprint(&old, id, name).to_string(),
    )
}

/// Like [`text`], with dependencies and fingerprints supplied by the caller.
pub(crate) fn text_with(
    repo: &Repo,
    lab: &Lab,
    needs: impl Fn(&str) -> Option<Vec<String>>,
    fingerprint: impl Fn(&str, &str) -> String,
) -> Result<String> {
    let exercises = exercises::load_all(repo, lab)?;
    let promises = promises(repo, lab, &exercises)?;
    let file = |exercise: &Exercise| format!("{}/{}", repo::slashes(&lab.lab), exercise.file);
    let (tasks, exercises): (Vec<&Exercise>, Vec<&Exercise>) =
        exercises.iter().partition(|exercise| exercise.world.is_some());
    let task = tasks.first().map(|task| catalog::Exercise {
        id: task.id.clone(),
        title: task.title.clone(),
        display_title: Some(task.display_title.clone()),
        chapter: task.chapter.clone(),
        file: file(task),
        ..catalog::Exercise::default()
    });
    let entries = exercises.iter().map(|exercise| catalog::Exercise {
        id: exercise.id.clone(),
        title: exercise.title.clone(),
        display_title: Some(exercise.display_title.clone()),
        points: exercise.points,
        core: exercise.core,
        rule: exercise.rule.clone(),
        chapter: exercise.chapter.clone(),
        file: file(exercise),
        needs: needs(&exercise.id),
        mistakes: exercise
            .mistakes
            .iter()
            .map(|mistake| Mistake {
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
