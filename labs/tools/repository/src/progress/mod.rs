//! `progress.toml`: what a learner has done so far. Learners can read and change the file, and git ignores
//! it.

pub(crate) mod history;
mod load;
mod steps;
mod unscored;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};
use formats::finished_steps::PROGRESS;
use formats::report::{CURRENT_LAB, HISTORY, Report, Star, State, Tally};
use lessons::exercise_id::ExerciseId;
use lessons::labs::Lab;
use lessons::questions::{self, Question};
use lessons::review::{Record, missing_answers};
use serde::{Deserialize, Serialize};

use crate::repo::{self, Repo};

const HEAD: &str = "\
# Your progress, kept by `cargo workbook`. Yours to read, to edit and to delete; git ignores it.

";

/// The contents of `progress.toml`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "load::Stored")]
pub struct Progress {
    /// The lab that the learner scored or reset last. Earlier releases neither write nor read this key.
    pub current_lab: Option<u32>,
    /// Keyed by exercise ID, or by a drill, a riddle or a step of the evening.
    pub exercises: BTreeMap<String, ExerciseProgress>,
    /// The results of `cargo workbook quiz`, keyed by question ID.
    pub questions: BTreeMap<String, Record>,
}

/// The learner's progress on one exercise.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExerciseProgress {
    /// The result of the last score.
    #[serde(default)]
    pub state: LastScore,
    /// How many hints were read.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub hints: usize,
    /// The stars that a design has earned.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stars: Vec<Star>,
    /// Whether the learner looked at the reference before the exercise passed, or gave up or skipped a
    /// riddle.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub gave_up: bool,
}

impl ExerciseProgress {
    /// Forgets the result, because the answer was replaced by the starter.
    pub fn restart(&mut self) {
        self.state = LastScore::Was(State::NotStarted);
        self.stars.clear();
    }
}

/// The result of an exercise's last score.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LastScore {
    /// The exercise was never scored. It has an entry because of a hint, for example.
    #[default]
    #[serde(rename = "")]
    Never,
    /// The exercise was scored, with this result.
    #[serde(untagged)]
    Was(State),
}

fn is_zero(number: &usize) -> bool {
    *number == 0
}

impl Progress {
    /// Reads the file, and adds newer results of `cargo test -p lab-N`. A damaged file is read as far as
    /// possible.
    pub fn load(repo: &Repo) -> Result<Progress> {
        Ok(load::read(&path(repo))?.progress.with_last_scores(repo))
    }

    fn with_last_scores(mut self, repo: &Repo) -> Progress {
        for report in repo.labs.iter().filter_map(|lab| Report::read(&repo.last_score(lab))) {
            self.absorb(&report);
        }
        let scored = fs::read_to_string(repo.path(HISTORY).join(CURRENT_LAB)).unwrap_or_default();
        Progress { current_lab: scored.parse().ok().or(self.current_lab), ..self }
    }

    /// Records the results of a score report.
    pub(crate) fn absorb(&mut self, report: &Report) {
        for score in &report.exercises {
            self.entry(&score.id).state = LastScore::Was(score.state);
        }
        if let Some(task) = &report.task {
            let earned = task.stars.named().into_iter().filter(|(_, is_earned)| *is_earned);
            let entry = self.entry(&task.id);
            entry.state = LastScore::Was(task.state);
            entry.stars = earned.map(|(star, _)| star).collect();
        }
    }

    /// Whether the learner can move on from an exercise. A design must be safe and live, but need not be
    /// lean.
    pub fn done(&self, id: ExerciseId) -> bool {
        self.passed(id) || self.get(id).is_some_and(|exercise| exercise.stars.len() >= 2)
    }

    /// The entry of an exercise, which is created if it is missing.
    pub fn exercise(&mut self, id: ExerciseId) -> &mut ExerciseProgress {
        self.entry(&id.to_string())
    }

    fn entry(&mut self, key: &str) -> &mut ExerciseProgress {
        self.exercises.entry(key.to_owned()).or_default()
    }

    /// The entry of an exercise, if it has one.
    pub fn get(&self, id: ExerciseId) -> Option<&ExerciseProgress> {
        self.exercises.get(&id.to_string())
    }

    /// Whether the exercise passed when it was last scored.
    pub fn passed(&self, id: ExerciseId) -> bool {
        self.get(id).is_some_and(|exercise| exercise.state == LastScore::Was(State::Passed))
    }

    /// Whether the exercise failed when it was last scored.
    pub fn failed(&self, id: ExerciseId) -> bool {
        self.get(id).is_some_and(|exercise| exercise.state == LastScore::Was(State::Failed))
    }

    /// Whether any exercise of this lab has passed or failed.
    pub fn has_begun(&self, lab: &Lab) -> bool {
        self.exercises
            .keys()
            .map(|key| ExerciseId::of(key))
            .any(|id| id.lab == lab.id && (self.passed(id) || self.failed(id)))
    }

    /// How the learner has answered a question so far.
    pub fn record(&self, question: &Question) -> Record {
        self.questions.get(&question.id).copied().unwrap_or_default()
    }

    /// How many of these questions have been answered correctly.
    pub fn understanding(&self, questions: &[Question]) -> Tally {
        let understood = questions.iter().filter(|question| self.record(question).is_understood()).count();
        Tally { understood, of: questions.len() }
    }

    /// Whether an exercise is understood. `None` if it has no questions.
    pub fn understood(&self, id: ExerciseId, questions: &[Question]) -> Option<bool> {
        let own = questions.iter().filter(|question| question.exercise == id);
        let records: Vec<_> = own.map(|question| self.record(question)).collect();
        (!records.is_empty()).then(|| missing_answers(&records) == 0)
    }

    /// Reads, changes and writes the file, and returns the result. Takes a lock, because a quiz may run
    /// alongside `watch`.
    pub fn edit(repo: &Repo, change: impl FnOnce(&mut Progress)) -> Result<Progress> {
        let context = || format!("cannot write {}", path(repo).display());
        fs::create_dir_all(repo.path("target")).with_context(context)?;
        let lock = fs::File::create(repo.path("target/progress.lock")).with_context(context)?;
        // Some network drives do not support locks. Save the progress anyway.
        let _ = lock.lock();
        // Resolve symbolic links, so that the rename does not replace one. This needs the lock, because on
        // Windows it opens the file, which can make another writer's rename fail.
        let path = fs::canonicalize(path(repo)).unwrap_or_else(|_| path(repo));
        let contents = load::read(&path)?;
        if let Some(damage) = &contents.damage {
            let copy = repo.back_up([&PathBuf::from(PROGRESS)])?.join(PROGRESS);
            eprintln!(
                "warning: {PROGRESS} was damaged: {damage}\nThe readable parts were kept, and the old file is backed up as {}",
                repo::here().show(copy)
            );
        }
        let mut progress = contents.progress.with_last_scores(repo);
        change(&mut progress);
        // Only the summary needs the questions, so an invalid `questions.toml` must not lose a result.
        let labs = repo.labs.iter().filter_map(|lab| questions::load(&repo.root, lab.id).ok());
        let text = progress.to_text(&labs.flatten().collect::<Vec<_>>());
        // Write and rename, so that Ctrl-C cannot leave a partial file.
        let new = path.with_extension("toml.new");
        fs::write(&new, text).and_then(|()| fs::rename(&new, &path)).with_context(context)?;
        // The current lab is saved now. Delete the marker from `cargo test`, or it would override later
        // changes.
        let _ = fs::remove_file(repo.path(HISTORY).join(CURRENT_LAB));
        Ok(progress)
    }

    /// A table of what is written and understood, for people who read the file.
    fn summary(&self, questions: &[Question]) -> String {
        let is_begun = |one: &&Question| {
            self.passed(ExerciseId::of(&one.exercise)) || self.questions.contains_key(&one.id)
        };
        let ids =
            BTreeSet::from_iter(questions.iter().filter(is_begun).map(|one| ExerciseId::of(&one.exercise)));
        if ids.is_empty() {
            return String::new();
        }
        let mut text =
            "# The exercises with questions. This table is calculated from those below.\n[summary]\n"
                .to_string();
        for id in ids {
            let (written, understood) = (self.passed(id), self.understood(id, questions) == Some(true));
            text.push_str(&format!("\"{id}\" = {{ written = {written}, understood = {understood} }}\n"));
        }
        text + "\n"
    }

    /// The file's text. [`formats::finished_steps`] relies on a header for each step and a line for each key.
    fn to_text(&self, questions: &[Question]) -> String {
        let mut ids: Vec<_> = self.exercises.keys().collect();
        ids.sort_by_key(|id| ExerciseId::of(id));
        let current_lab = self.current_lab.map_or(String::new(), |lab| format!("current_lab = {lab}\n\n"));
        let mut text = format!("{HEAD}{current_lab}{}", self.summary(questions));
        for id in ids {
            let exercise = &self.exercises[id];
            if exercise.state == LastScore::Was(State::NotStarted) && exercise.hints == 0 && !exercise.gave_up
            {
                continue;
            }
            let body = toml::to_string(exercise).unwrap_or_default();
            text.push_str(&format!("[exercises.\"{id}\"]\n{body}\n"));
        }
        if !self.questions.is_empty() {
            text += &toml::to_string(&BTreeMap::from([("questions", &self.questions)])).unwrap_or_default();
        }
        text
    }
}

impl Repo {
    /// The file in which `cargo test -p lab-N` stores its result.
    pub fn last_score(&self, lab: &Lab) -> PathBuf {
        self.path(HISTORY).join(format!("{}.json", lab.package()))
    }
}

fn path(repo: &Repo) -> PathBuf {
    repo.path(PROGRESS)
}

#[cfg(test)]
mod tests {
    use formats::files;
    use formats::finished_steps::FinishedSteps;
    use formats::report::{Design, Score, Stars};

    use super::*;

    #[test]
    fn progress_round_trips_as_readable_toml() {
        let mut progress = Progress::default();
        let score = |id: &str, state| Score { id: id.into(), state, ..Score::default() };
        let stars = Stars { safe: true, live: true, ..Stars::default() };
        let task = Design { id: "1.11".into(), state: State::Failed, stars, ..Design::default() };
        progress.absorb(&Report::new(
            1,
            vec![score("1.10", State::Failed), score("1.9", State::Passed)],
            Some(task),
        ));
        progress.exercise(ExerciseId::of("1.10")).hints = 2;
        let text = progress.to_text(&[]);
        let expected = "[exercises.\"1.9\"]\nstate = \"passed\"\n\n[exercises.\"1.10\"]\nstate = \"failed\"\nhints = 2\n\n\
            [exercises.\"1.11\"]\nstate = \"failed\"\nstars = [\"safe\", \"live\"]\n\n";
        assert_eq!(text, format!("{HEAD}{expected}"));
        assert_eq!(toml::from_str::<Progress>(&text).unwrap(), progress);
        assert!(
            progress.passed(ExerciseId::of("1.9"))
                && !progress.passed(ExerciseId::of("1.10"))
                && !progress.passed(ExerciseId::of("7.7"))
        );
        assert!(
            progress.done(ExerciseId::of("1.9"))
                && progress.done(ExerciseId::of("1.11"))
                && !progress.done(ExerciseId::of("1.10"))
        );
    }

    #[test]
    fn progress_files_of_all_releases_load_completely() {
        let releases = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/releases");
        let files = files::sorted_entries(&releases)
            .unwrap()
            .into_iter()
            .map(|path| path.join("stored/progress.toml"));
        let files: Vec<_> = files.filter(|path| path.exists()).collect();
        assert!(!files.is_empty());
        for file in files {
            let text = files::read(&file).unwrap();
            let mut stored: toml::Table = text.parse().unwrap();
            // The summary is calculated from the questions of the current book.
            stored.remove("summary");
            let written = toml::from_str::<Progress>(&text).unwrap().to_text(&[]);
            assert_eq!(written.parse::<toml::Table>().unwrap(), stored, "{}", file.display());

            // The score reads the same file without a TOML parser.
            let (progress, finished) =
                (toml::from_str::<Progress>(&text).unwrap(), FinishedSteps::parse(&text));
            for (key, entry) in &progress.exercises {
                let is_finished = match key.parse() {
                    Ok(id) => progress.done(id),
                    Err(_) => entry.state == LastScore::Was(State::Passed) || entry.gave_up,
                };
                assert_eq!(finished.contains(key), is_finished, "{key} in {}", file.display());
            }
        }
    }

    #[test]
    fn the_last_scored_lab_is_the_current_lab() {
        let (_folder, repo) = crate::fixture::small_workbook();
        files::write(&repo.path(HISTORY).join(CURRENT_LAB), "4").unwrap();
        assert_eq!(Progress::load(&repo).unwrap().current_lab, Some(4));
        Progress::edit(&repo, |progress| progress.current_lab = Some(2)).unwrap();
        assert_eq!(Progress::load(&repo).unwrap().current_lab, Some(2));
    }

    /// Earlier releases awarded *live* without *safe*.
    #[test]
    fn stored_stars_stay_until_their_design_is_scored_again() {
        let (_folder, repo) = crate::fixture::small_workbook();
        files::write(&path(&repo), "[exercises.\"7.10\"]\nstate = \"failed\"\nstars = [\"live\"]\n").unwrap();
        let exercise = Score { id: "7.1".into(), state: State::Passed, ..Score::default() };
        Progress::edit(&repo, |progress| progress.absorb(&Report::new(7, vec![exercise], None))).unwrap();
        assert_eq!(Progress::load(&repo).unwrap().exercises["7.10"].stars, [Star::Live]);
    }

    #[test]
    fn concurrent_edits_lose_no_changes() {
        let (_folder, repo) = crate::fixture::small_workbook();
        let changes: [fn(&mut Progress); 2] = [
            |progress| progress.exercise(ExerciseId::of("0.1")).hints += 1,
            |progress| progress.questions.entry("first".into()).or_default().misses += 1,
        ];
        std::thread::scope(|scope| {
            for change in changes {
                let repo = &repo;
                scope.spawn(move || (0..100).for_each(|_| drop(Progress::edit(repo, change).unwrap())));
            }
        });
        let progress = Progress::load(&repo).unwrap();
        assert_eq!((progress.exercises["0.1"].hints, progress.questions["first"].misses), (100, 100));
    }

    #[test]
    fn a_damaged_file_is_backed_up_and_salvaged() {
        let (_folder, repo) = crate::fixture::small_workbook();
        let damaged = "[exercises.\"0.1\"]\nstate = \"passed\"\n\n[exercises";
        files::write(&path(&repo), damaged).unwrap();
        for _ in 0..2 {
            assert!(Progress::edit(&repo, |_| ()).unwrap().passed(ExerciseId::of("0.1")));
        }
        assert_eq!(files::read(&repo.path("progress-backup/001/progress.toml")).unwrap(), damaged);
        assert!(!repo.path("progress-backup/002").exists(), "the new file is not damaged");
    }

    #[test]
    fn a_file_in_a_newer_format_is_not_overwritten() {
        let (_folder, repo) = crate::fixture::small_workbook();
        let newer = "version = 2\nexercises = [1]\n";
        files::write(&path(&repo), newer).unwrap();
        assert!(Progress::edit(&repo, |_| ()).unwrap_err().to_string().contains("format version 2"));
        assert_eq!(files::read(&path(&repo)).unwrap(), newer);
        assert!(!repo.path("progress-backup").exists());
    }
}
