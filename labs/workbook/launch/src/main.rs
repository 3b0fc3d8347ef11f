//! The entry point of `cargo workbook`. It compiles in a second, so that the user gets feedback quickly.
//!
//! It builds `workbook` if that is missing or out of date, and then runs it. For `start`, the same cargo call
//! also builds the `book` program, which keeps all cores busy and delivers the first page sooner. Meanwhile
//! the reader gets a preview of the introduction.

mod fresh;

use std::env;
use std::error::Error;
use std::ffi::{OsStr, OsString};
use std::io;
use std::path::Path;
use std::process::{Command, ExitCode, ExitStatus, Stdio};

use fresh::Stamp;

const WORKBOOK: [&str; 5] =
    ["--package", "workbook", "--no-default-features", "--features", "workbook/press"];
const BOOK: [&str; 2] = ["--package", "book"];

fn main() -> ExitCode {
    let arguments: Vec<OsString> = env::args_os().skip(1).collect();
    run(&arguments).unwrap_or_else(|error| {
        eprintln!("error: {error}");
        ExitCode::from(2)
    })
}

fn run(arguments: &[OsString]) -> Result<ExitCode, Box<dyn Error>> {
    // Without `exec`, this process gets Ctrl-C too. Ignore it, and wait for `workbook` to exit.
    #[cfg(not(unix))]
    ctrlc::set_handler(|| {}).map_err(|error| format!("cannot listen for Ctrl-C: {error}"))?;
    let here =
        env::current_exe().map_err(|error| format!("cannot find the path of this program: {error}"))?;
    // Cargo puts all binaries in the same folder.
    let program = |name: &str| here.with_file_name(format!("{name}{}", env::consts::EXE_SUFFIX));
    let with_book = arguments.first().is_some_and(|first| first == "start");
    if with_book && !program("book").exists() {
        eprintln!("\n  The book is not built yet. A preview will be ready in a few seconds.");
        // The preview reports its own errors, and the book does not depend on it.
        let _ = cargo("run").args(["--package", "preview"]).status();
    }
    let workbook = program("workbook");
    let stamp = Stamp::beside(&workbook);
    if !stamp.is_fresh() {
        let what = if with_book { "`cargo workbook` and the book" } else { "`cargo workbook`" };
        eprintln!("  Building {what}. The first time, this takes a minute or two.");
        let begun = stamp.remove();
        let status = build(with_book).map_err(|error| format!("cannot run cargo: {error}"))?;
        if !status.success() {
            return Ok(code(status));
        }
        stamp.set(begun);
    }
    run_workbook(&workbook, arguments)
        .map_err(|error| format!("cannot run {}: {error}", workbook.display()).into())
}

fn build(with_book: bool) -> io::Result<ExitStatus> {
    cargo("build").args(WORKBOOK).args(if with_book { &BOOK[..] } else { &[] }).status()
}

/// A cargo command with a progress bar. Standard output is left to `workbook`.
fn cargo(task: &str) -> Command {
    let mut cargo = Command::new(env::var_os("CARGO").as_deref().unwrap_or(OsStr::new("cargo")));
    cargo.args([task, "--quiet", "--profile", "reader"]);
    // Input that arrives during the build is meant for `workbook`.
    cargo.stdin(Stdio::null());
    cargo.env("CARGO_TERM_PROGRESS_WHEN", "always").env("CARGO_TERM_PROGRESS_WIDTH", "60");
    cargo
}

/// Replaces this process with `workbook`, which inherits the terminal and signals.
#[cfg(unix)]
fn run_workbook(workbook: &Path, arguments: &[OsString]) -> io::Result<ExitCode> {
    use std::os::unix::process::CommandExt;
    Err(Command::new(workbook).args(arguments).exec())
}

/// Runs `workbook` and passes on its exit code, on systems without `exec`.
#[cfg(not(unix))]
fn run_workbook(workbook: &Path, arguments: &[OsString]) -> io::Result<ExitCode> {
    Command::new(workbook).args(arguments).status().map(code)
}

fn code(status: ExitStatus) -> ExitCode {
    // A process that was killed by a signal has no exit code.
    status.code().and_then(|code| u8::try_from(code).ok()).map_or(ExitCode::FAILURE, ExitCode::from)
}

#[cfg(test)]
// Linux only: on other systems, differing features merely cost build time.
#[cfg(target_os = "linux")]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// Each crate that these packages need, with its features.
    fn crates(packages: &[&str]) -> BTreeSet<String> {
        let tree = Command::new(env!("CARGO"))
            .args(["tree", "--edges", "normal,build", "--prefix", "none", "--format", "{p} {f}"])
            .args(packages)
            .output()
            .expect("cargo starts");
        assert!(tree.status.success(), "{}", String::from_utf8_lossy(&tree.stderr));
        let lines = String::from_utf8(tree.stdout).expect("text");
        lines.lines().map(|line| line.trim_end_matches(" (*)").trim_end().to_string()).collect()
    }

    /// If a dependency's features differed, cargo would rebuild it and its dependents for the next command.
    #[test]
    fn workbook_and_book_enable_the_same_dependency_features() {
        let together = crates(&[&WORKBOOK[..], &BOOK].concat());
        for alone in [&WORKBOOK[..], &BOOK] {
            let others: Vec<_> = crates(alone).difference(&together).cloned().collect();
            assert!(others.is_empty(), "`{}` has other features of its own: {others:#?}", alone.join(" "));
        }
    }
}
