//! The environment variables of the harness.

use std::env;
use std::path::PathBuf;
use std::time::Duration;

use terminal::Folder;

use crate::error::Error;
use crate::snapshot;

/// Internal: marks a child process, and holds the ID of the exercise to score.
pub(crate) const CHILD: &str = "SCORE_CHILD";

/// Set by `cargo workbook watch`: the maximum number of rows on the screen.
pub(crate) const ROWS: &str = "SCORE_ROWS";

/// The file for the runs of a failing exercise.
pub(crate) const RUNS: &str = "SCORE_RUNS";

/// The file for the result as JSON.
pub(crate) const JSON: &str = "SCORE_JSON";

/// The folder with earlier results. A tool sets it if a person will read the screen, which may then offer the
/// quiz.
pub(crate) const HISTORY: &str = "SCORE_HISTORY";

/// The largest value of `STORM_SEEDS`. The judge keeps every run, and more of them could exceed the memory
/// limit, for which the design would be blamed.
pub(crate) const MAX_STORMS: u64 = 20_000;

/// The folder with earlier results. `None` if no person reads the screen, so that nothing is stored as seen.
pub(crate) fn history(lab: u32) -> Option<PathBuf> {
    match env::var_os(HISTORY) {
        Some(folder) => Some(folder.into()),
        // Nextest hides the screen of a test that passes.
        None if !has_reader() || nextest_run().is_some() => None,
        None => Some(snapshot::root(lab)?.join(formats::report::HISTORY)),
    }
}

/// Whether a person will read the screen, rather than only a tool.
pub(crate) fn has_reader() -> bool {
    env::var_os(HISTORY).is_some() || [JSON, RUNS].iter().all(|name| env::var_os(name).is_none())
}

/// Whether a long score says that it is still running. A tool that only wants the JSON has no use for that.
pub(crate) fn shows_progress() -> bool {
    has_reader() || env::var_os(JSON).is_none()
}

/// The folder from which printed paths must work. Cargo runs a test in its package's folder, so only the
/// shell's `PWD` says where the user is. A tool that starts cargo elsewhere sets `SCORE_FOLDER`.
pub(crate) fn folder(lab: u32) -> Folder {
    let here = env::var_os("SCORE_FOLDER").or_else(|| env::var_os("PWD"));
    snapshot::root(lab)
        .zip(here)
        .map_or_else(Folder::default, |(root, here)| Folder::new(&root, here.as_ref()))
}

/// The ID of nextest's run, which starts one process for each exercise.
pub(crate) fn nextest_run() -> Option<String> {
    env::var("NEXTEST_RUN_ID").ok()
}

/// Whether a verdict shows the stack frames of a panic (`RUST_BACKTRACE`).
pub(crate) fn backtrace() -> bool {
    env::var_os("RUST_BACKTRACE").is_some_and(|value| value != "0")
}

/// The number of random storms in which a design is tested (`STORM_SEEDS`), if the user has set one.
pub(crate) fn storms() -> Result<Option<u64>, Error> {
    let Some(text) = env::var_os("STORM_SEEDS").filter(|text| !text.is_empty()) else { return Ok(None) };
    let text = text.to_string_lossy();
    match text.parse() {
        Ok(count @ 1..=MAX_STORMS) => Ok(Some(count)),
        _ => Err(Error::Storms(text.into())),
    }
}

/// How long one call to an answer may take (`SCORE_TIMEOUT_MS`).
pub(crate) fn timeout() -> Duration {
    Duration::from_millis(number("SCORE_TIMEOUT_MS").unwrap_or(10_000))
}

/// How much memory an answer may use (`SCORE_MEMORY_MB`).
pub(crate) fn memory() -> usize {
    let megabytes = number("SCORE_MEMORY_MB").unwrap_or(1024);
    usize::try_from(megabytes).unwrap_or(usize::MAX).saturating_mul(1 << 20)
}

pub(crate) fn number(name: &str) -> Option<u64> {
    env::var(name).ok()?.parse().ok()
}
