//! Walks the main path, and checks at each step that the score and `cargo workbook` name the same next step.
//!
//! Both are the real programs, and they share one copy of the workbook. To spare the builds, this test
//! program is also each lab: it runs the real harness with the lab's real catalog, but with trivial
//! scenarios. The results of designs and drills are stored as their commands store them, without storms or
//! nodes.

use std::process::ExitCode;

#[cfg(unix)]
#[path = "main_path/learner.rs"]
mod learner;
#[cfg(unix)]
#[path = "main_path/stand_in_lab.rs"]
mod stand_in_lab;
#[cfg(unix)]
#[path = "main_path/walks.rs"]
mod walks;

#[cfg(unix)]
fn main() -> ExitCode {
    stand_in_lab::score_if_asked().unwrap_or_else(|| {
        libtest_mimic::run(&libtest_mimic::Arguments::from_args(), walks::trials()).exit_code()
    })
}

/// The copy of the workbook needs symbolic links.
#[cfg(not(unix))]
fn main() -> ExitCode {
    ExitCode::SUCCESS
}
