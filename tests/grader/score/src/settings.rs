//! The environment variables of the harness.

use std::env;
use std::time::Duration;

use terminal::Folder;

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

/// The number of storms in which a design is tested (`STORM_SEEDS`).
pub(crate) fn storms() -> u64 {
    number("STORM_SEEDS").unwrap_or(storm::DEFAULT_SEEDS)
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
