//! Builds a lab's suite against a [copy](regions::copy) of the solution in which each region has several
//! bodies. `author mistakes` and `author mutants` build it once, and run it once per choice.

use std::collections::BTreeSet;
use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, anyhow, ensure};
use formats::report::Report;
use formats::run::FailedRun;
use regions::copy::{self, CHOSEN, Choice, Fallback, Generator, Source};
use regions::files::write_if_changed;
use serde_json::Value;

use crate::author::generate;
use crate::copies::Purpose;
use crate::exercises::Exercise;
use crate::nodes::building;
use crate::repo::{self, Lab, Repo};
use crate::scoring::cargo;

/// The folder of the marker files, inside the copy.
const MARKS: &str = "reached";

/// Runs the built suite with different choices.
pub(crate) struct Runner {
    pub(crate) program: PathBuf,
    pub(crate) crate_dir: PathBuf,
    pub(crate) snapshots: PathBuf,
    /// The time limit of a scenario, unless `SCORE_TIMEOUT_MS` is set.
    pub(crate) timeout_ms: &'static str,
}

impl Runner {
    /// Runs the suite on the unchanged solution. Returns the report, and a pair `(a, b)` for each exercise
    /// `a` whose scenarios executed a region of exercise `b`.
    pub(crate) fn run_unchanged(
        &self,
        exercises: &[Exercise],
    ) -> Result<(Report, BTreeSet<(String, String)>)> {
        let marks = self.crate_dir.join(MARKS);
        let _ = fs::remove_dir_all(&marks);
        fs::create_dir_all(&marks).with_context(|| marks.display().to_string())?;
        let report = self.run(&mut self.command())?;
        let ids = || exercises.iter().map(|exercise| &exercise.id);
        let pairs = ids().flat_map(|runs| ids().map(move |region| (runs.clone(), region.clone())));
        let reached =
            pairs.filter(|(runs, region)| marks.join(format!("{runs} {region}")).exists()).collect();
        Ok((report, reached))
    }

    /// Runs the suite with one choice, skipping the exercises in `without`, and returns the report.
    pub(crate) fn run_with<'a>(
        &self,
        choice: &str,
        without: impl Iterator<Item = &'a str>,
    ) -> Result<Report> {
        let mut command = self.command();
        command.env(CHOSEN, choice);
        let _ = fs::remove_file(self.failed_run());
        command.env("SCORE_RUNS", self.failed_run());
        self.run(command.args(without.flat_map(|id| ["--skip", id])))
    }

    /// Scores one exercise with one choice. Returns the report, and the screen as a terminal of 80 columns
    /// shows it.
    pub(crate) fn screen(&self, choice: &str, id: &str) -> Result<(Report, String)> {
        let screen = self.report().with_file_name("screen.txt");
        let mut command = self.command();
        command.env(CHOSEN, choice).env("COLUMNS", "80").args([id, "--color", "never"]);
        let report = self.run(command.stdout(fs::File::create(&screen)?))?;
        Ok((report, repo::read(&screen)?))
    }

    /// Runs the suite with all of these choices, and returns whether `cargo test` would succeed.
    pub(crate) fn passes(&self, choices: &[&str]) -> Result<bool> {
        let status = self.command().env(CHOSEN, choices.join(",")).status();
        Ok(status.with_context(|| format!("cannot run {}", self.program.display()))?.success())
    }

    /// The file that holds the failing run of the last choice.
    pub(crate) fn failed_run(&self) -> PathBuf {
        self.report().with_file_name("failed-run.json")
    }

    /// The checksum of that run as the harness calculates it, if the run was compared with the reference.
    pub(crate) fn failed_run_checksum(&self) -> Option<String> {
        let run: FailedRun = serde_json::from_str(&fs::read_to_string(self.failed_run()).ok()?).ok()?;
        run.reference.map(|_| regions::seals::checksum(&run.yours.join("\n")))
    }

    fn command(&self) -> Command {
        let mut command = Command::new(&self.program);
        command.current_dir(&self.crate_dir).env("SCORE_JSON", self.report());
        command.env("SCORE_SNAPSHOTS", &self.snapshots);
        command.env("SCORE_TIMEOUT_MS", env::var_os("SCORE_TIMEOUT_MS").unwrap_or(self.timeout_ms.into()));
        command.env_remove(CHOSEN).env_remove("RUST_BACKTRACE");
        command.stdin(Stdio::null()).stdout(Stdio::null());
        command
    }

    fn run(&self, command: &mut Command) -> Result<Report> {
        let json = self.report();
        let _ = fs::remove_file(&json);
        command.status().with_context(|| format!("cannot run {}", self.program.display()))?;
        Report::read(&json).with_context(|| format!("the suite wrote no score to {}", json.display()))
    }

    fn report(&self) -> PathBuf {
        self.crate_dir.join("score.json")
    }
}

/// A statement that creates a marker file the first time the scored exercise executes a body.
fn mark(folder: &Path, exercise: &str) -> String {
    format!(
        "{{ static FIRST: ::std::sync::Once = ::std::sync::Once::new(); FIRST.call_once(|| \
         if let Ok(scored) = ::std::env::var(\"SCORE_CHILD\") {{ \
         ::std::fs::write(::std::path::Path::new({folder:?}).join(scored + \" {exercise}\"), \"\").expect(\"a mark can be left\") }}); }}"
    )
}

/// A compiler error.
pub(crate) struct CompileError {
    /// The message as the compiler renders it.
    pub(crate) text: String,
    /// The choice whose body caused the error.
    pub(crate) choice: Option<String>,
}

/// Combines compiler errors into one error. `what` is "mistakes" or "mutants".
pub(crate) fn compile_failure(what: &str, errors: &[CompileError]) -> anyhow::Error {
    anyhow!("{}the {what} do not compile", errors.iter().map(|error| error.text.as_str()).collect::<String>())
}

/// Builds the suite with these choices, or returns the compiler's errors.
pub(crate) fn build(
    repo: &Repo,
    lab: &Lab,
    purpose: Purpose,
    sources: &[Source],
    choices: &[Choice],
    timeout_ms: &'static str,
) -> Result<Result<Runner, Vec<CompileError>>> {
    let (crate_dir, package) = (purpose.folder(repo, lab), lab.package());
    let marks = crate_dir.join(MARKS);
    Generator::new(&crate_dir)
        .write_crate(sources, choices, |region| Fallback::After(mark(&marks, &region.id)))?;
    let shim =
        generate::shim(lab, &package, None).replace("../../../", &format!("{}/", repo::slashes(&repo.root)));
    write_if_changed(&crate_dir.join("tests/score.rs"), &shim)?;
    let mut command = cargo();
    command.current_dir(&repo.root).args(["test", "--quiet", "--no-run", "--test", "score"]);
    command.args(["--message-format", "json", "--package", &package, &purpose.option(lab)]);
    command.envs(purpose.environment(repo));
    let output = command.output().context("cannot run cargo")?;
    let messages = String::from_utf8_lossy(&output.stdout);
    if !output.status.success() {
        let errors: Vec<_> = messages.lines().filter_map(compile_error).collect();
        ensure!(!errors.is_empty(), "{}", String::from_utf8_lossy(&output.stderr));
        return Ok(Err(errors));
    }
    let program = building::executable(&messages, "score")?;
    let snapshots = repo.path(lab.suite()).join("snapshots");
    Ok(Ok(Runner { program, crate_dir, snapshots, timeout_ms }))
}

fn compile_error(line: &str) -> Option<CompileError> {
    let message: Value = serde_json::from_str(line).ok()?;
    let message = Some(&message["message"]).filter(|message| message["level"] == "error")?;
    let primary = message["spans"].as_array()?.iter().filter(|span| span["is_primary"] == true);
    // An error inside a macro belongs to the code that calls the macro.
    let mut spans =
        primary.flat_map(|span| std::iter::successors(Some(span), |span| span["expansion"].get("span")));
    let choice = spans.find_map(|span| copy::choice_in(span["file_name"].as_str()?.as_ref()));
    Some(CompileError { text: message["rendered"].as_str()?.to_string(), choice })
}
