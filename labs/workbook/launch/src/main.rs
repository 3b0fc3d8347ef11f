//! What `cargo workbook` runs first. It is compiled in a second, so that a reader soon knows what happens.
//!
//! It builds `workbook`, where that is missing or older than its sources, and hands over to it. For `start`, the same
//! call of cargo also builds the press, which draws the book: so no processor is idle, and the first page comes sooner.
//! Until then the reader has a preview of the introduction.

mod fresh;

use std::env;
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

fn run(arguments: &[OsString]) -> Result<ExitCode, String> {
    outlive_ctrl_c()?;
    let here =
        env::current_exe().map_err(|error| format!("this program does not know where it is: {error}"))?;
    // Cargo puts all programs in the same folder, whatever that is.
    let program = |name: &str| here.with_file_name(format!("{name}{}", env::consts::EXE_SUFFIX));
    let with_book = arguments.first().is_some_and(|first| first == "start");
    if with_book && !program("book").exists() {
        eprintln!("\n  The book is not built yet. A preview comes first, in a few seconds.");
        // The preview says itself what goes wrong, and the book does not need it.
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
    hand_over(&workbook, arguments).map_err(|error| format!("cannot run {}: {error}", workbook.display()))
}

fn build(with_book: bool) -> io::Result<ExitStatus> {
    cargo("build").args(WORKBOOK).args(if with_book { &BOOK[..] } else { &[] }).status()
}

/// Cargo shows how far it is. Standard output stays free for what the command itself prints.
fn cargo(task: &str) -> Command {
    let mut cargo = Command::new(env::var_os("CARGO").as_deref().unwrap_or(OsStr::new("cargo")));
    cargo.args([task, "--quiet", "--profile", "reader"]);
    // What somebody types or sends meanwhile is meant for `workbook`.
    cargo.stdin(Stdio::null());
    cargo.env("CARGO_TERM_PROGRESS_WHEN", "always").env("CARGO_TERM_PROGRESS_WIDTH", "60");
    cargo
}

/// `workbook` takes the place of this program, with its process, its terminal and its signals.
#[cfg(unix)]
fn hand_over(workbook: &Path, arguments: &[OsString]) -> io::Result<ExitCode> {
    use std::os::unix::process::CommandExt;
    Err(Command::new(workbook).args(arguments).exec())
}

/// Elsewhere a program cannot take another's place: this one waits, and ends as `workbook` has ended.
#[cfg(not(unix))]
fn hand_over(workbook: &Path, arguments: &[OsString]) -> io::Result<ExitCode> {
    Command::new(workbook).args(arguments).status().map(code)
}

/// Ctrl-C reaches all programs of a terminal. On Unix, it may end this one, which is only there while cargo builds.
#[cfg(unix)]
#[expect(clippy::unnecessary_wraps, reason = "it can fail on Windows")]
fn outlive_ctrl_c() -> Result<(), String> {
    Ok(())
}

/// Ctrl-C reaches all programs of a terminal. This one waits until `workbook` has stopped its nodes.
#[cfg(not(unix))]
fn outlive_ctrl_c() -> Result<(), String> {
    ctrlc::set_handler(|| {}).map_err(|error| format!("cannot listen for Ctrl-C: {error}"))
}

fn code(status: ExitStatus) -> ExitCode {
    // A program that a signal has ended has no code.
    status.code().and_then(|code| u8::try_from(code).ok()).map_or(ExitCode::FAILURE, ExitCode::from)
}

#[cfg(test)]
// Elsewhere a difference costs time, and nothing else.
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

    /// Otherwise cargo would build a crate again for the next command, and with it all that stands on it.
    #[test]
    fn a_crate_has_the_same_features_whatever_is_built() {
        let together = crates(&[&WORKBOOK[..], &BOOK].concat());
        for alone in [&WORKBOOK[..], &BOOK] {
            let others: Vec<_> = crates(alone).difference(&together).cloned().collect();
            assert!(others.is_empty(), "`{}` has other features of its own: {others:#?}", alone.join(" "));
        }
    }
}
