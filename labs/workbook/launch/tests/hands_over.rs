//! Tests `launch` with fake versions of cargo and `workbook`.
#![cfg(unix)]

use std::fs;
use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};
use std::time::{Duration, SystemTime};

use tempfile::TempDir;

/// A fake cargo. It logs its arguments, and builds a `workbook` that echoes its arguments and input.
const CARGO: &str = r#"
echo "$*" >> cargo.log
[ -e broken ] && { echo "error: broken" >&2; exit 101; }
printf '%s' 'for word; do echo "<$word>"; done; cat; echo words >&2; exit 7' > bin/workbook.new
{ echo '#!/bin/sh'; cat bin/workbook.new; } > bin/workbook
chmod +x bin/workbook
touch bin/made.rs
echo "$PWD/bin/workbook: $PWD/bin/made.rs $PWD/my\\ source.rs" > bin/workbook.d
"#;

/// Unix times long before and long after any build, so that the file system's time resolution does not
/// matter.
const BEFORE: u64 = 1_000_000_000;
const AFTER: u64 = 2_100_000_000;

struct Sandbox(TempDir);

impl Sandbox {
    fn new() -> Sandbox {
        let sandbox = Sandbox(tempfile::tempdir().expect("a folder"));
        fs::create_dir(sandbox.path("bin")).expect("a folder");
        // Write the executables from child processes. If we opened them here, another test's child could
        // inherit the open file and prevent their execution.
        let launch = env!("CARGO_BIN_EXE_launch");
        let copied = Command::new("cp").arg(launch).arg(sandbox.path("bin/launch")).status();
        assert!(copied.expect("cp is there").success());
        let write = r#"{ echo '#!/bin/sh'; printf '%s' "$1"; } > "$0" && chmod +x "$0""#;
        let written = Command::new("sh").args(["-c", write]).arg(sandbox.path("cargo")).arg(CARGO).status();
        assert!(written.expect("a shell").success());
        sandbox.touch("my source.rs", BEFORE);
        sandbox
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn touch(&self, name: &str, seconds: u64) {
        let file = fs::File::create(self.path(name)).expect("a file");
        file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(seconds)).expect("a time");
    }

    fn run(&self, arguments: &[&str], input: &str) -> Output {
        let mut launch = Command::new(self.path("bin/launch"))
            .args(arguments)
            .current_dir(self.0.path())
            .env("CARGO", self.path("cargo"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("it starts");
        // Ignore a failed write: if `launch` does not read its input, the test fails on the output.
        let _ = launch.stdin.take().expect("a pipe").write_all(input.as_bytes());
        launch.wait_with_output().expect("it ends")
    }

    fn calls(&self) -> Vec<String> {
        let log = fs::read_to_string(self.path("cargo.log")).unwrap_or_default();
        log.lines().map(str::to_string).collect()
    }
}

fn text(bytes: &[u8]) -> &str {
    std::str::from_utf8(bytes).expect("text")
}

#[test]
fn arguments_streams_and_exit_code_are_passed_through() {
    let sandbox = Sandbox::new();
    let first = sandbox.run(&["score", "two words", "", "--json"], "typed\n");
    assert_eq!(text(&first.stdout), "<score>\n<two words>\n<>\n<--json>\ntyped\n");
    assert!(text(&first.stderr).starts_with("  Building `cargo workbook`."), "{first:?}");
    assert_eq!(first.status.code(), Some(7));
    let second = sandbox.run(&[], "");
    assert_eq!((text(&second.stdout), text(&second.stderr)), ("", "words\n"));
}

#[test]
fn cargo_runs_only_after_a_change() {
    let sandbox = Sandbox::new();
    let calls_after = |count: usize| {
        sandbox.run(&[], "");
        assert_eq!(sandbox.calls().len(), count);
    };
    calls_after(1);
    calls_after(1);
    sandbox.touch("my source.rs", AFTER);
    calls_after(2);
    calls_after(3);
    sandbox.touch("my source.rs", BEFORE);
    calls_after(3);
    sandbox.touch("Cargo.lock", AFTER);
    calls_after(4);
    fs::remove_file(sandbox.path("Cargo.lock")).expect("it was there");
    calls_after(4);
    fs::remove_file(sandbox.path("bin/workbook")).expect("it was there");
    calls_after(5);
}

#[test]
fn the_start_command_shows_the_preview_before_it_builds() {
    let sandbox = Sandbox::new();
    sandbox.run(&["start", "--pair"], "");
    let calls = sandbox.calls();
    let [preview, build] = &calls[..] else { panic!("{calls:?}") };
    assert!(preview.starts_with("run ") && preview.ends_with("--package preview"), "{preview}");
    assert!(build.contains("--package workbook") && build.ends_with("--package book"), "{build}");
}

#[test]
fn a_failed_build_is_retried_on_the_next_call() {
    let sandbox = Sandbox::new();
    sandbox.run(&[], "");
    sandbox.touch("broken", BEFORE);
    fs::remove_file(sandbox.path("my source.rs")).expect("it was there");
    let failed = sandbox.run(&["score"], "");
    assert_eq!((failed.status.code(), text(&failed.stdout)), (Some(101), ""));
    assert!(text(&failed.stderr).ends_with("error: broken\n"), "{failed:?}");
    sandbox.touch("my source.rs", BEFORE);
    assert_eq!(sandbox.run(&[], "").status.code(), Some(101));
}
