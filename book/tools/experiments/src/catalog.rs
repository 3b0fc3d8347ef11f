//! The experiments of all chapters, and their recorded forks.

use std::path::{Path, PathBuf};
use std::{fs, thread};

use lessons::{forks, promises};

use crate::experiment::{Experiment, RECORDED_SEED, SEEDS};

/// The experiments of the book, of which some are wanted.
pub struct Catalog {
    folder: PathBuf,
    items: Vec<Item>,
    /// Wanted files in the folder that belong to no promise.
    orphans: Vec<PathBuf>,
}

struct Item {
    name: String,
    /// Its chapter's `promises.toml`.
    source: PathBuf,
    wanted: bool,
    experiment: Result<Experiment, String>,
}

impl Catalog {
    /// Reads all chapters. `wanted` chooses forks by their names, such as `ch05-a-majority-of-all`.
    pub fn load(root: &Path, wanted: impl Fn(&str) -> bool) -> Result<Catalog, String> {
        let mut items = Vec::new();
        for (chapter, room) in (0..).map_while(|chapter| Some((chapter, lessons::room(root, chapter)?))) {
            let scene = promises::scene(root, chapter)?;
            for promise in promises::load(root, chapter)? {
                let exists = |exercise: &str| {
                    let room =
                        exercise.split('.').next().and_then(|lab| lessons::room(root, lab.parse().ok()?));
                    room.is_some_and(|room| room.join(format!("exercises/{exercise}.toml")).is_file())
                };
                let experiment = match &promise.exercise {
                    Some(exercise) if !exists(exercise) => Err(format!("there is no exercise {exercise}")),
                    _ => Experiment::new(&promise, &scene),
                };
                let name = forks::name(chapter, &promise.id);
                items.push(Item {
                    wanted: wanted(&name),
                    name,
                    source: room.join("promises.toml"),
                    experiment,
                });
            }
        }
        let folder = forks::folder(root);
        let files = fs::read_dir(&folder).into_iter().flatten().flatten().map(|entry| entry.path());
        let is_orphan = |file: &PathBuf| {
            let name = file.file_name().and_then(|name| name.to_str()?.strip_suffix(".json"));
            name.is_some_and(|name| wanted(name) && items.iter().all(|item| item.name != name))
        };
        Ok(Catalog { orphans: files.filter(is_orphan).collect(), folder, items })
    }

    /// The wanted experiments by name, or what is wrong with each.
    pub fn experiments(&self) -> impl Iterator<Item = (&str, &Result<Experiment, String>)> {
        self.wanted().map(|item| (item.name.as_str(), &item.experiment))
    }

    /// Writes the forks that have changed, and removes those without a promise. Returns what it did, one line each.
    pub fn record(&self) -> Result<Vec<String>, String> {
        let mut done = Vec::new();
        for item in self.wanted() {
            let Some(text) = self.changed(item).map_err(|why| format!("{}: {why}", item.name))? else {
                continue;
            };
            let written = fs::create_dir_all(&self.folder).and_then(|()| fs::write(self.file(item), text));
            written.map_err(|error| format!("{}: {error}", self.file(item).display()))?;
            done.push(format!("recorded {}", item.name));
        }
        for file in &self.orphans {
            fs::remove_file(file).map_err(|error| format!("{}: {error}", file.display()))?;
            done.push(format!("removed {}", file.display()));
        }
        Ok(done)
    }

    /// Plays each experiment with all seeds, and compares its fork with the recorded one. Returns the problems with their files.
    pub fn check(&self) -> Vec<(PathBuf, String)> {
        let mut problems = Vec::new();
        for item in self.wanted() {
            let found = match (self.changed(item), &item.experiment) {
                (Ok(changed), Ok(experiment)) => {
                    let stale = changed
                        .map(|_| "a new run differs from the recorded one: run `cargo book record`".into());
                    other_seeds(experiment).into_iter().chain(stale).collect()
                }
                (failed, _) => Vec::from_iter(failed.err()),
            };
            problems.extend(found.iter().map(|why| (item.source.clone(), format!("{}: {why}", item.name))));
        }
        problems.extend(self.orphans.iter().map(|file| (file.clone(), "no promise has this fork".into())));
        problems
    }

    fn wanted(&self) -> impl Iterator<Item = &Item> {
        self.items.iter().filter(|item| item.wanted)
    }

    fn file(&self, item: &Item) -> PathBuf {
        self.folder.join(format!("{}.json", item.name))
    }

    /// The fork of a new run, if it differs from the recorded one.
    fn changed(&self, item: &Item) -> Result<Option<String>, String> {
        let chapter = self.items.iter().filter(|other| other.source == item.source);
        let chapter: Vec<_> = chapter.filter_map(|other| other.experiment.as_ref().ok()).collect();
        let fork = item.experiment.as_ref()?.fork(RECORDED_SEED, &chapter)?;
        // Another crate in the same build can make serde_json keep the order of insertion.
        let mut fork = serde_json::to_value(fork).map_err(|error| error.to_string())?;
        fork.sort_all_objects();
        let text = format!("{fork}\n");
        Ok((fs::read_to_string(self.file(item)).ok().as_ref() != Some(&text)).then_some(text))
    }
}

/// Plays the seeds that are not recorded, each on a thread, and says which of them fail.
fn other_seeds(experiment: &Experiment) -> Option<String> {
    let failures: Vec<(u64, String)> = thread::scope(|scope| {
        let seeds = SEEDS.filter(|seed| *seed != RECORDED_SEED);
        let threads: Vec<_> =
            seeds.map(|seed| (seed, scope.spawn(move || experiment.prove(seed).err()))).collect();
        let panicked = |_| Some("the scene panics while it is set".into());
        threads
            .into_iter()
            .filter_map(|(seed, thread)| Some((seed, thread.join().unwrap_or_else(panicked)?)))
            .collect()
    });
    let seeds: Vec<u64> = failures.iter().map(|(seed, _)| *seed).collect();
    failures.first().map(|(seed, why)| format!("the seeds {seeds:?} fail. Seed {seed}, {why}"))
}
