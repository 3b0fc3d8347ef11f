//! A learner with a copy of the workbook, who types commands and reads their `Next` lines.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use formats::catalog::{Catalog, Exercise};
use formats::files;
use formats::report::{Design, Report, Stars, State};
use repository::Repo;
use tempfile::TempDir;

use crate::stand_in_lab;

pub(crate) struct Learner {
    _folder: TempDir,
    pub(crate) repo: Repo,
    /// The answer to each exercise that is written: `right`, `wrong`, or `calls-ID` to reach a `todo!`.
    answers: BTreeMap<String, String>,
}

impl Learner {
    /// A learner who has written nothing.
    pub(crate) fn new() -> Learner {
        let folder = tempfile::tempdir().unwrap();
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        for name in ["Cargo.toml", "solutions", "tests"] {
            symlink(source.join(name), folder.path().join(name)).unwrap();
        }
        let repo = Repo::open(folder.path()).unwrap();
        repo.labs.iter().for_each(|lab| fs::create_dir_all(repo.path(&lab.lab).join("src")).unwrap());
        // With `CARGO=sh`, `cargo test` runs this file.
        fs::write(repo.path("test"), "cp design.json \"$SCORE_JSON\"").unwrap();
        Learner { _folder: folder, repo, answers: BTreeMap::new() }
    }

    pub(crate) fn catalog(&self, lab: u32) -> Catalog {
        Catalog::read(&self.repo.root, lab).unwrap()
    }

    /// Decides how an exercise will score, without any code in the lab.
    pub(crate) fn answer(&mut self, id: &str, answer: &str) {
        self.answers.insert(id.into(), answer.into());
    }

    pub(crate) fn solve_core(&mut self, lab: u32) {
        let exercises = self.catalog(lab).exercises;
        exercises.iter().filter(|exercise| exercise.core).for_each(|core| self.answer(&core.id, "right"));
    }

    /// Puts code into an exercise's region, so that it counts as started.
    pub(crate) fn write_code(&self, lab: u32, id: &str) {
        let catalog = self.catalog(lab);
        let file = &catalog.exercise(id).unwrap().file;
        let region = |exercise: &Exercise| {
            let body =
                if exercise.id == id { "start()".into() } else { format!("todo!(\"lab {}\")", exercise.id) };
            format!("// <exercise {}>\n{body}\n// </exercise>\n", exercise.id)
        };
        let code: String = catalog.exercises.iter().filter(|one| one.file == *file).map(region).collect();
        files::write(&self.repo.path(file), &code).unwrap();
    }

    /// Scores a design that is safe and live, but not lean.
    pub(crate) fn finish_design(&self, lab: u32, id: &str) {
        let stars = Stars { safe: true, live: true, ..Stars::default() };
        let design = Design { id: id.into(), state: State::Failed, stars, ..Design::default() };
        let report = Report::new(lab, Vec::new(), Some(design));
        fs::write(self.repo.path("design.json"), report.to_json().to_string()).unwrap();
        self.workbook(&format!("score {id}"));
    }

    pub(crate) fn pass_drill(&self, lab: u32) {
        self.repo.record_drill(self.repo.lab(lab).unwrap()).unwrap();
    }

    /// The screen of `cargo workbook ARGUMENTS`.
    pub(crate) fn workbook(&self, arguments: &str) -> String {
        let mut command = Command::new(env!("CARGO_BIN_EXE_workbook"));
        self.screen(command.args(arguments.split_whitespace()).env("CARGO", "sh"))
    }

    /// The screen of `cargo test -p lab-N`.
    pub(crate) fn score(&self, lab: u32) -> String {
        self.score_only(lab, &[])
    }

    /// The screen of `cargo test -p lab-N -- IDS`.
    pub(crate) fn score_only(&self, lab: u32, ids: &[&str]) -> String {
        let answers = Vec::from_iter(self.answers.iter().map(|(id, answer)| format!("{id}={answer}")));
        self.screen(stand_in_lab::command(&self.repo.root, lab, &answers.join(" ")).args(ids))
    }

    fn screen(&self, command: &mut Command) -> String {
        command.current_dir(&self.repo.root).env("NO_COLOR", "1");
        for name in ["CLICOLOR_FORCE", "COLUMNS", "NEXTEST_RUN_ID", "WORKBOOK_NODES"] {
            command.env_remove(name);
        }
        let output = command.output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    }

    /// Scores a lab, and then asks `cargo workbook`. Both must name the same next step, which begins with
    /// `expected`. Returns the score's screen.
    #[track_caller]
    pub(crate) fn expect_next(&self, lab: u32, expected: &str) -> String {
        let (score, overview) = (self.score(lab), self.workbook(""));
        let steps = [next_steps(&score), next_steps(&overview)];
        let is_expected = matches!(steps[0][..], [step] if step.starts_with(expected));
        assert!(is_expected && steps[0] == steps[1], "expected {expected:?}:\n{score}\n{overview}");
        score
    }
}

/// The text of each line that names the next step.
fn next_steps(screen: &str) -> Vec<&str> {
    let steps =
        screen.lines().filter_map(|line| line.strip_prefix("  Next ").or(line.strip_prefix("  Start ")));
    steps.map(str::trim).collect()
}
