//! Programs that misbehave get a clear verdict, and leave no process behind.
#![cfg(unix)]

use std::process::Command;
use std::time::Duration;

use peers::{Failure, Program, Result, Run, Stage};

const SHORT: Duration = Duration::from_millis(100);
const LONG: Duration = Duration::from_secs(60);

fn judge(command: &[&str], timeout: Duration, play: fn(&Run) -> Result) -> Option<Failure> {
    let command = command.iter().map(ToString::to_string).collect();
    Stage { name: "test", rule: "", play }.judge(&Program { command, directory: ".".into(), timeout })
}

fn connect(run: &Run) -> Result {
    let _process = run.start(&[])?;
    run.connect("client", run.free_port()?).map(drop)
}

#[test]
fn a_program_that_does_not_listen_is_told_so() {
    let failure = judge(&["cat"], SHORT, connect).unwrap();
    assert!(failure.detail.contains("does not accept connections"), "{failure:?}");
}

#[test]
fn a_missing_program_is_named() {
    let failure = judge(&["./missing"], LONG, connect).unwrap();
    assert!(failure.detail.starts_with("`./missing` cannot be started"), "{failure:?}");
}

#[test]
fn a_crash_is_shown_with_its_output_but_no_escape_sequences() {
    let failure = judge(&["sh", "-c", r"printf 'panicked\033[2J' >&2; exit 101"], LONG, connect).unwrap();
    assert!(failure.detail.contains("exit code 101"), "{failure:?}");
    assert_eq!(failure.output, ["panicked [2J"]);
}

#[test]
fn a_flood_of_output_ends_the_stage() {
    let failure = judge(&["cat", "/dev/zero"], LONG, connect).unwrap();
    assert!(failure.detail.contains("more than 16 MiB"), "{}", failure.detail);
}

#[test]
fn the_children_of_a_program_are_killed_with_it() {
    let failure = judge(&["sh", "-c", "tail -f /dev/null >/dev/null 2>&1 & echo $!; wait"], LONG, |run| {
        let mut process = run.start(&[])?;
        let child = process.read_line("no process ID")?;
        let is_running = || {
            let state = Command::new("ps").args(["-o", "stat=", "-p", &child]).output().unwrap().stdout;
            state.trim_ascii().first().is_some_and(|state| *state != b'Z')
        };
        assert!(is_running());
        drop(process);
        run.wait_until("the child is still running", || !is_running())
    });
    assert!(failure.is_none(), "{failure:?}");
}
