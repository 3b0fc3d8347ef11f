//! How the programs behind `cargo workbook` and `cargo book` are built, started and ended.

mod watchdog;

use std::io::{self, IsTerminal};
use std::path::Path;
use std::process::{Command, ExitCode, ExitStatus};

pub use watchdog::Watchdog;

/// The cargo command that builds these programs. Add `--bin NAME` for each program that is needed.
pub const BUILD: [&str; 3] = ["build", "--profile=reader", "--no-default-features"];

/// With all these packages selected, cargo enables the features that any of them needs in a dependency. So
/// these three share their dependencies, in whichever order the programs are built.
pub const PACKAGES: [&str; 3] = ["--package=workbook", "--package=book", "--package=server"];

/// Makes cargo draw its progress bar on a terminal, in spite of `--quiet`.
pub fn show_progress(cargo: &mut Command) {
    if io::stderr().is_terminal() {
        cargo.env("CARGO_TERM_PROGRESS_WHEN", "always").env("CARGO_TERM_PROGRESS_WIDTH", "60");
    }
}

/// The command that has `launch` build and run the program of a package in the workbook at `root`. Add the
/// program's arguments.
pub fn program(root: &Path, package: &str) -> Command {
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["run", "--quiet", "--profile", "reader", "--package", "launch"]);
    cargo.arg("--manifest-path").arg(root.join("Cargo.toml")).args(["--", "--package", package]);
    cargo
}

/// Replaces this process with the program, which inherits the terminal and signals.
#[cfg(unix)]
pub fn hand_over(program: &mut Command) -> io::Result<ExitCode> {
    use std::os::unix::process::CommandExt;
    Err(program.exec())
}

/// Runs the program and passes on its exit code, on systems without `exec`.
#[cfg(not(unix))]
pub fn hand_over(program: &mut Command) -> io::Result<ExitCode> {
    program.status().map(exit_code)
}

/// The exit code that passes on a child's status.
pub fn exit_code(status: ExitStatus) -> ExitCode {
    // A process that was killed by a signal has no exit code.
    status.code().and_then(|code| u8::try_from(code).ok()).map_or(ExitCode::FAILURE, ExitCode::from)
}

/// Makes `eval "$(cargo workbook scratch)"` fail, and does nothing in other commands. `eval` ignores our exit
/// code, and would succeed if we printed nothing.
pub fn fail_eval() {
    if std::env::args_os().nth(1).is_some_and(|command| command == "scratch") && !io::stdout().is_terminal() {
        println!("false");
    }
}

/// Exits without a panic when standard output cannot be written. A reader that leaves early, as in
/// `cargo workbook diff 0 | head`, is not an error, unless exit code 0 would mean full points.
pub fn exit_on_failed_output(is_score: bool) {
    let default_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        let message = info.payload_as_str();
        let Some(why) = message.and_then(|message| message.strip_prefix("failed printing to stdout: "))
        else {
            return default_hook(info);
        };
        if !is_score && BROKEN_PIPE.iter().any(|code| why.ends_with(&format!("(os error {code})"))) {
            std::process::exit(0);
        }
        eprintln!("error: cannot write the output: {why}");
        std::process::exit(2);
    }));
}

/// The system's error codes for a pipe without a reader.
const BROKEN_PIPE: &[i32] = if cfg!(windows) { &[109, 232] } else { &[32] };
