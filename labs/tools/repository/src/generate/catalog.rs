//! Generates `tests/lab-N/catalog.json` from the declared exercises.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use formats::catalog::{self, Catalog, Mistake, Promise};
use formats::files;
use lessons::exercise_id::ExerciseId;
use lessons::exercises::Exercise;
use lessons::labs::Lab;

use crate::repo::Repo;

/// Maps each known mistake of a lab to the promise that it breaks, which may belong to another chapter.
fn promises(repo: &Repo, lab: &Lab, exercises: &[Exercise]) -> Result<BTreeMap<String, Promise>> {
    let mut known = Vec::new();
    for Exercise { id, mistakes, .. } in exercises {
        known.extend(mistakes.iter().map(|mistake| format!("{id}/{}", mistake.name)));
    }
    let mut broken = BTreeMap::new();
    for chapter in &repo.labs {
        for promise in lessons::promises::load(&repo.root, chapter.id)? {
            let names = promise.mistakes.iter().chain(&promise.also_broken_by);
            for name in names.filter(|name| name.starts_with(&format!("{}.", lab.id))) {
                ensure!(
                    known.contains(name),
                    "the promise {} names {name}, which is not a known mistake",
                    promise.id
                );
                let address = repo.address_without(chapter, &promise.id)?;
                broken.insert(name.clone(), Promise { name: promise.name.replace('`', ""), address });
            }
        }
    }
    Ok(broken)
}

/// The file with an exercise's scenarios, a design's promises, or the list of a whole program's stages.
pub fn test_file(lab: &Lab, exercise: &Exercise) -> String {
    let module = Path::new(&exercise.file).file_stem().unwrap_or_default().display();
    match exercise.world.as_ref().and_then(|world| world.split("::").next()) {
        Some(world) => format!("tests/grader/storm/src/tasks/{world}.rs"),
        None if lab.has_programs() => format!("tests/grader/peers/src/{module}/mod.rs"),
        None => format!("{}/{module}.rs", files::slashes(&lab.suite())),
    }
}

/// Reads a lab's catalog. A missing file counts as empty.
fn read_recorded(repo: &Repo, lab: &Lab) -> Result<Catalog> {
    let path = repo.path(lab.suite()).join("catalog.json");
    if !path.exists() {
        return Ok(Catalog::default());
    }
    Catalog::parse(&files::read(&path)?).with_context(|| path.display().to_string())
}

impl Repo {
    /// A lab's catalog: the declarations, plus the recorded dependencies and fingerprints.
    pub fn catalog(&self, lab: &Lab) -> Result<Catalog> {
        let old = read_recorded(self, lab)?;
        let recorded = |id: ExerciseId| old.exercise(&id.to_string());
        let exercises = self.exercises_and_task(lab)?;
        let promises = promises(self, lab, &exercises)?;
        let recommended =
            exercises.iter().find(|exercise| exercise.recommended).map(|extra| extra.id.to_string());
        let common = |exercise: &Exercise| catalog::Exercise {
            id: exercise.id.to_string(),
            title: exercise.title.clone(),
            chapter: exercise.chapter.clone(),
            file: format!("{}/{}", files::slashes(&lab.lab), exercise.file),
            test_file: test_file(lab, exercise),
            ..catalog::Exercise::default()
        };
        let (tasks, exercises): (Vec<&Exercise>, Vec<&Exercise>) =
            exercises.iter().partition(|exercise| exercise.world.is_some());
        let task = tasks.first().map(|task| common(task));
        let entry = |id: ExerciseId, mistake: &lessons::mistakes::Mistake| {
            let known =
                recorded(id).and_then(|entry| entry.mistakes.iter().find(|old| old.name == mistake.name));
            let (fingerprint, run) =
                known.map(|old| (old.fingerprint.clone(), old.run.clone())).unwrap_or_default();
            let breaks = promises.get(&format!("{id}/{}", mistake.name)).cloned();
            Mistake { name: mistake.name.clone(), why: mistake.why.clone(), breaks, fingerprint, run }
        };
        let entries = exercises.iter().map(|exercise| catalog::Exercise {
            points: exercise.points,
            core: exercise.core,
            rule: exercise.rule.clone(),
            needs: recorded(exercise.id).and_then(|entry| entry.needs.clone()),
            mistakes: exercise.mistakes.iter().map(|mistake| entry(exercise.id, mistake)).collect(),
            bug: exercise.bug.as_ref().map(|bug| catalog::Bug {
                starter: exercise.buggy_bodies().into_values().map(String::from).collect(),
                upstream: bug.upstream.clone(),
            }),
            ..common(exercise)
        });
        let exercises = entries.collect();
        let experiments = lessons::terminal_experiments::load(&self.root, lab.id)?.all;
        Ok(Catalog {
            lab: lab.id,
            title: lab.title.clone(),
            layer: lab.layer,
            riddle: experiments.iter().any(|experiment| experiment.recipe.is_some()),
            programs: lab.has_programs(),
            exercises,
            detour: lab.detour,
            recommended,
            task,
        })
    }
}
