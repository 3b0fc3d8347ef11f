//! Runs a lab's suite, and saves the result.

mod rebuild;
mod suite_output;

use std::env;
use std::path::{Path, PathBuf};
use std::process::{self, Command, Stdio};

use anyhow::{Context, Result};
use formats::report::{HISTORY, Report};
use lessons::exercise_id::ExerciseId;
use lessons::labs::Lab;
use tempfile::{NamedTempFile, TempPath};
use terminal::say;

use self::suite_output::output_with_progress;
use crate::cargo::cargo;
use crate::progress::Progress;
use crate::progress::history::{self, Digests};
use crate::repo::{self, Repo};

impl Repo {
    /// Scores a lab or `only` some exercises, and saves the result. If the lab gives no score, the report has
    /// an `error` instead of exercises.
    pub fn score(&self, lab: &Lab, only: &[ExerciseId], all: bool, show: bool) -> Result<Report> {
        let digests = history::digests(self, lab)?;
        if show {
            warn_of_long_build(self, lab);
        }
        let Some(report) = self.run_suite(&lab.package(), only, show)? else {
            let of: u64 = self.exercises(lab)?.iter().map(|exercise| exercise.points).sum();
            let error = format!("`cargo test -p {}` gives no score. Does it compile?", lab.package());
            return Ok(Report { lab: lab.id, of, error: Some(error), ..Report::default() });
        };
        remember(self, lab, &report, &digests, (!all).then_some(only))?;
        Ok(report)
    }

    /// Scores a lab or `only` some exercises and saves the result, without printing. The screen is limited to
    /// `rows`.
    pub fn score_for_watch(
        &self,
        lab: &Lab,
        only: &[ExerciseId],
        rows: Option<usize>,
    ) -> Result<SuiteOutput> {
        let mut command = suite_for_reader(self, &lab.package());
        command.envs(rows.map(|rows| ("SCORE_ROWS", rows.to_string())));
        let digests = history::digests(self, lab)?;
        warn_of_long_build(self, lab);
        let output = capture(self, &lab.package(), command, only)?;
        output.report.iter().try_for_each(|report| remember(self, lab, report, &digests, Some(only)))?;
        Ok(output)
    }

    /// Scores these exercises and saves the result, without showing it or changing the current lab. Returns
    /// false if there is no score.
    pub fn score_quietly(&self, lab: &Lab, ids: &[ExerciseId]) -> Result<bool> {
        let digests = history::digests(self, lab)?;
        let Some(report) = self.run_suite(&lab.package(), ids, false)? else { return Ok(false) };
        remember(self, lab, &report, &digests, None).map(|()| true)
    }

    /// Those of these exercises whose current code fails. Scores the ones that have no score for that code,
    /// and returns `None` if that gives no score.
    pub fn failing_now(&self, lab: &Lab, mut ids: Vec<ExerciseId>) -> Result<Option<Vec<ExerciseId>>> {
        if ids.is_empty() {
            return Ok(Some(ids));
        }
        let (digests, mut progress) = (history::digests(self, lab)?, Progress::load(self)?);
        let is_scored = |id: ExerciseId| {
            history::read(self, lab).digests.get(&id.to_string()) == digests.get(&id.to_string())
        };
        let has_result = |id| progress.passed(id) || progress.failed(id);
        let outdated = Vec::from_iter(ids.iter().copied().filter(|&id| !(is_scored(id) && has_result(id))));

        if !outdated.is_empty() {
            say!("  Running the tests of lab {} …", lab.id);
            // If the tests do not compile, the compiler's messages say so.
            if !self.score_quietly(lab, &outdated)? {
                return Ok(None);
            }
            progress = Progress::load(self)?;
        }
        ids.retain(|&id| is_scored(id) && progress.failed(id));
        Ok(Some(ids))
    }

    /// Builds and runs a package's suite, or only some exercises. Returns `None` if there is no score,
    /// usually because of a compile error.
    pub fn run_suite(&self, package: &str, only: &[ExerciseId], show: bool) -> Result<Option<Report>> {
        let command = if show { suite_for_reader(self, package) } else { self.suite(package) };
        let SuiteOutput { report, compiler, screen } = capture(self, package, command, only)?;
        if show || report.is_none() {
            eprint!("{compiler}");
        }
        if show {
            print!("{screen}");
        }
        Ok(report)
    }

    /// The screen of `cargo test -p PACKAGE -- ARGUMENTS`, without colours and with no limit on its size.
    pub fn plain_screen(&self, package: &str, arguments: &[String]) -> Result<String> {
        let mut command = self.suite(package);
        command
            .env("NO_COLOR", "1")
            .env_remove("CLICOLOR_FORCE")
            .env_remove("COLUMNS")
            .env_remove("SCORE_ROWS");
        Ok(capture(self, package, command, arguments)?.screen)
    }

    /// Runs one exercise, and has the harness write the run to `file`. The result is not saved. A design
    /// faces this number of random `storms`, if one is given.
    pub fn record_run(
        &self,
        lab: &Lab,
        id: ExerciseId,
        options: &[&str],
        storms: Option<u64>,
        file: &Path,
    ) -> Result<process::Output> {
        let mut command = self.suite(&lab.package());
        command.env("SCORE_RUNS", file).envs(users_folder()).args(["--", &id.to_string()]).args(options);
        command.envs(storms.map(|storms| ("STORM_SEEDS", storms.to_string())));
        let output = fresh_output(self, &lab.package(), &mut command)?;
        Ok(process::Output { stderr: compiler_messages(&output.stderr).into_bytes(), ..output })
    }

    /// The command that runs a package's suite. Arguments after `--` go to the harness.
    pub fn suite(&self, package: &str) -> Command {
        let mut command = cargo();
        // A quiet cargo would not say that it waits for a lock. Its output must not depend on the learner's
        // settings.
        command.args(["test", "--config=term.quiet=false", "--package", package, "--test", "score"]);
        command
            .env("CARGO_TERM_VERBOSE", "false")
            .env("CARGO_TERM_PROGRESS_WHEN", "never")
            .current_dir(&self.root);
        // A screen that a tool reads must not depend on where the tool was started.
        command.env("SCORE_FOLDER", &self.root).stdin(Stdio::null());
        command
    }
}

/// Warns before the first score of the lab that simulates whole nodes, because cargo's progress is not shown.
/// The history is in `target`, so `cargo clean` removes it together with the build.
fn warn_of_long_build(repo: &Repo, lab: &Lab) {
    const RUNNING_IT: u32 = 10;
    if lab.id == RUNNING_IT && history::read(repo, lab).digests.is_empty() {
        eprintln!(
            "  The first score of lab {RUNNING_IT} compiles whole nodes, which takes about two minutes."
        );
    }
}

/// Saves a result. The `digests` are from before the build, so an edit during the run makes the result stale.
/// Without a `selection`, as when all labs are scored, the current lab and exercise stay the same.
fn remember(
    repo: &Repo,
    lab: &Lab,
    report: &Report,
    digests: &Digests,
    selection: Option<&[ExerciseId]>,
) -> Result<()> {
    let change = |progress: &mut Progress| {
        progress.absorb(report);
        if selection.is_some() {
            progress.current_lab = Some(lab.id);
        }
        // Also update the stored `cargo test` result, which the harness reads to see whether the core passes.
        let _ = repo.edit_history(lab, |history| {
            if let Some(selection) = selection {
                history.selection = selection.iter().map(ExerciseId::to_string).collect();
            }
            history.add(&repo.path(HISTORY), report, digests)
        });
    };
    Progress::edit(repo, change).map(drop)
}

/// The output of one run of a suite.
pub struct SuiteOutput {
    /// `None` if the run gave no score.
    pub report: Option<Report>,
    /// Standard error: the compiler's warnings and errors.
    pub compiler: String,
    /// Standard output: the score screen.
    pub screen: String,
}

/// The suite's command, set up to use this terminal's colours and width although its output is captured.
fn suite_for_reader(repo: &Repo, package: &str) -> Command {
    let mut command = repo.suite(package);
    command.env("SCORE_HISTORY", repo.path(HISTORY)).envs(users_folder());
    if colored::control::SHOULD_COLORIZE.should_colorize() {
        command.args(["--color", "always"]).env("CLICOLOR_FORCE", "1");
    }
    command.envs(terminal::columns().map(|columns| ("COLUMNS", columns.to_string())));
    command
}

/// The variable that makes the suite print paths from the current folder, although it runs in another one.
fn users_folder() -> Option<(&'static str, PathBuf)> {
    Some(("SCORE_FOLDER", env::current_dir().ok()?))
}

/// Cargo's standard error. The compiler's locations are relative to the root, so they are converted, but the
/// code that it quotes is not.
fn compiler_messages(stderr: &[u8]) -> String {
    let here = repo::here();
    let convert = |line: &str| {
        let is_location = terminal::plain(line).trim_start().starts_with("--> ");
        if is_location { here.convert(line) } else { line.to_owned() }
    };
    String::from_utf8_lossy(stderr).split_inclusive('\n').map(convert).collect()
}

fn capture(
    repo: &Repo,
    package: &str,
    mut suite: Command,
    arguments: &[impl ToString],
) -> Result<SuiteOutput> {
    let path = temporary_file()?;
    suite.env("SCORE_JSON", &path).arg("--").args(arguments.iter().map(ToString::to_string));
    let output = fresh_output(repo, package, &mut suite)?;
    let report = Report::read(&path);
    // Drop cargo's "test failed" line: the score screen already shows that.
    let is_needed = |line: &&str| report.is_none() || !line.contains("test failed, to rerun pass");
    let compiler = compiler_messages(&output.stderr).split_inclusive('\n').filter(is_needed).collect();
    Ok(SuiteOutput { report, compiler, screen: String::from_utf8_lossy(&output.stdout).into_owned() })
}

/// Runs a package's suite on the code that is on disk, and captures its output.
fn fresh_output(repo: &Repo, package: &str, suite: &mut Command) -> Result<process::Output> {
    /// One rebuild is enough, unless the learner saves a file during it.
    const MAX_REBUILDS: usize = 3;
    let Some(lab) = repo.labs.iter().find(|lab| lab.package() == package) else {
        return output_with_progress(suite);
    };

    // The harness would only warn about a build that may be stale, and rebuilding it does no harm.
    repo.check_build(lab)?;
    let mut output = output_with_progress(suite)?;
    for _ in 0..MAX_REBUILDS {
        if !rebuild::is_needed(repo, lab, &output)? {
            break;
        }
        output = output_with_progress(suite)?;
    }
    Ok(output)
}

/// An empty file for the harness to write. It is removed when the path is dropped.
pub fn temporary_file() -> Result<TempPath> {
    let file = NamedTempFile::with_suffix(".json").context("cannot create a temporary file")?;
    Ok(file.into_temp_path())
}
