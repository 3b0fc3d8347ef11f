//! Redis's own test suite, played with `ha-server` in the place of `redis-server` and `redis-sentinel`.
//!
//! `cargo suite` plays all of it, `cargo suite unit/expire cluster` a file and a folder. None of Redis's code is in this
//! repository: its tests come from a source tree that `--source` names, or from Debian's source package. A copy of them
//! says in a file of its own what becomes of each case (`events.tcl`), and is played file by file, each with ports of its own.
//! What is left out stands in `left-out.toml`, with reasons.

#![allow(clippy::disallowed_methods, reason = "it tells how long real processes take")]

#[cfg(unix)]
mod apt;
#[cfg(unix)]
mod cases;
#[cfg(unix)]
mod events;
#[cfg(unix)]
mod left_out;
#[cfg(unix)]
mod play;
#[cfg(unix)]
mod report;
#[cfg(unix)]
mod run;
#[cfg(unix)]
mod source;

#[cfg(unix)]
fn main() -> std::process::ExitCode {
    run::main()
}

#[cfg(not(unix))]
fn main() -> std::process::ExitCode {
    eprintln!("Redis's test suite needs a Unix system.");
    std::process::ExitCode::FAILURE
}
