//! `cargo workbook score`, `watch` and the overview, on a copy in which little or nothing is written.
//!
//! A script replaces cargo and returns each lab's report. `cargo workbook author check` verifies that an
//! untouched lab really reports "not started" for every exercise.
#![cfg(unix)]

#[path = "score_all/after_core.rs"]
mod after_core;
#[path = "score_all/evening.rs"]
mod evening;
#[cfg(target_os = "linux")]
#[path = "score_all/polling.rs"]
mod polling;
#[path = "score_all/progress.rs"]
mod progress;
#[path = "score_all/rebuild.rs"]
mod rebuild;
#[path = "score_all/show.rs"]
mod show;
#[path = "score_all/stages.rs"]
mod stages;
#[path = "score_all/unscored.rs"]
mod unscored;
#[path = "score_all/waiting.rs"]
mod waiting;
#[cfg(target_os = "linux")]
#[path = "score_all/watch.rs"]
mod watch;

use std::ffi::OsStr;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use formats::report::{Design, Diagnosis, Report, Score, State};
use tempfile::TempDir;

/// A copy with the real exercises, empty labs, and its own progress.
fn untouched_copy() -> TempDir {
    let (copy, root) = (tempfile::tempdir().unwrap(), Path::new(env!("CARGO_MANIFEST_DIR")).join("../../.."));
    for name in ["Cargo.toml", "solutions", "tests"] {
        symlink(root.join(name), copy.path().join(name)).unwrap();
    }
    for lab in fs::read_dir(root.join("labs")).unwrap() {
        fs::create_dir_all(copy.path().join("labs").join(lab.unwrap().file_name()).join("src")).unwrap();
    }
    // With `CARGO=sh`, `cargo test --quiet --package lab-N` runs this file.
    fs::write(copy.path().join("test"), "cp \"$3.json\" \"$SCORE_JSON\"; exit 101").unwrap();
    (0..=12).for_each(|lab| set_first_exercise(&copy, lab, State::NotStarted));
    copy
}

fn set_first_exercise(copy: &TempDir, lab: u32, state: State) {
    let report =
        Report::new(lab, vec![Score { id: format!("{lab}.1"), of: 10, state, ..Score::default() }], None);
    fs::write(copy.path().join(format!("lab-{lab}.json")), report.to_json().to_string()).unwrap();
}

/// A command whose output does not depend on the reader's colours and width.
fn plain_command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.env("NO_COLOR", "1").env_remove("CLICOLOR_FORCE").env_remove("COLUMNS");
    command
}

/// The exit code and the output of `cargo workbook`.
fn workbook(copy: &TempDir, args: &[&str]) -> (Option<i32>, String) {
    let mut command = plain_command(env!("CARGO_BIN_EXE_workbook"));
    let output = command.args(args).current_dir(copy).env("CARGO", "sh").output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn score_all_on_an_untouched_copy_succeeds_without_side_effects() {
    let copy = untouched_copy();
    let (_, overview) = workbook(&copy, &[]);
    assert!(overview.contains("Next  1."), "{overview}");
    let (code, json) = workbook(&copy, &["score", "--all", "--json"]);
    assert_eq!(code, Some(0), "{json}");
    assert_eq!(serde_json::from_str::<Vec<Report>>(&json).unwrap().len(), 13);
    assert_eq!(workbook(&copy, &[]).1, overview);
}

#[test]
fn paths_work_from_a_scratch_folder() {
    let copy = untouched_copy();
    let scratch = copy.path().canonicalize().unwrap().join("target/scratch-1");
    fs::create_dir_all(&scratch).unwrap();
    let run = |line: &str| {
        let mut command = plain_command(env!("CARGO_BIN_EXE_workbook"));
        command.args(line.split_whitespace()).current_dir(&scratch).env("CARGO", "sh");
        let output = command.output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    let overview = run("");
    let file = overview.split_once("write    ").unwrap().1.lines().next().unwrap();
    assert!(file.starts_with("../../labs/lab-1-"), "{overview}");
    fs::write(scratch.join(file), "").unwrap();
    let script = format!("echo \"in $SCORE_FOLDER\"; echo ' --> {}:1:2' >&2", &file["../../".len()..]);
    fs::write(copy.path().join("test"), script).unwrap();
    for (line, expected) in [
        ("checkpoint 1.1", format!("error: {file} has no region")),
        ("reset 1 --yes", "backed up in ../../progress-backup/001".into()),
        ("checkpoint 1.1", "is saved".into()),
        ("checkpoint 1.1", "kept in ../../progress-backup/002/labs/".into()),
        ("undo 1.1", "backed up in ../../progress-backup/004".into()),
        ("solution 1.1 --give-up", ", ../../solutions/".into()),
        ("score 1", format!(" --> {file}:1:2")),
        ("show 1.1", format!("in {}\n", scratch.display())),
    ] {
        let output = run(line);
        assert!(output.contains(&expected), "{line}: {output}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn output_that_cannot_be_written_is_an_error() {
    let copy = untouched_copy();
    let code = |args: &[&str], stdout: std::process::Stdio| {
        let mut command = plain_command(env!("CARGO_BIN_EXE_workbook"));
        command
            .args(args)
            .current_dir(&copy)
            .env("CARGO", "sh")
            .stdout(stdout)
            .output()
            .unwrap()
            .status
            .code()
    };
    let full_disk = || fs::File::create("/dev/full").unwrap().into();
    let closed_pipe = || std::io::pipe().unwrap().1.into();
    assert_eq!(code(&["score", "--all", "--json"], full_disk()), Some(2));
    assert_eq!(code(&["score", "2", "--json"], closed_pipe()), Some(2));
    assert_eq!(code(&[], full_disk()), Some(2));
    assert_eq!(code(&[], closed_pipe()), Some(0), "as with `head`");
}

#[test]
fn a_failing_score_all_keeps_the_current_lab() {
    let copy = untouched_copy();
    assert_eq!(workbook(&copy, &["score", "2"]).0, Some(1), "a lab that is named must pass");
    set_first_exercise(&copy, 7, State::Failed);
    assert_eq!(workbook(&copy, &["score", "--all"]).0, Some(1));
    let (_, overview) = workbook(&copy, &[]);
    assert!(overview.contains("Next  2.1"), "{overview}");
}

#[test]
fn one_program_is_enough_unless_another_fails() {
    let copy = untouched_copy();
    for (state, code) in [(State::NotStarted, 0), (State::Failed, 1)] {
        let passing =
            Score { id: "12.1".into(), points: 30, of: 30, state: State::Passed, ..Score::default() };
        let other = Score { id: "12.2".into(), of: 40, state, ..Score::default() };
        let report = Report::new(12, vec![passing, other], None);
        fs::write(copy.path().join("lab-12.json"), report.to_json().to_string()).unwrap();
        assert_eq!(workbook(&copy, &["score", "12"]).0, Some(code), "{state}");
        assert_eq!(workbook(&copy, &[]).1.contains("Done  with a program"), code == 0, "{state}");
    }
}

#[test]
fn scoring_a_single_design_task_sets_the_exit_code() {
    let copy = untouched_copy();
    for (state, code) in [(State::Failed, 1), (State::Passed, 0)] {
        let report =
            Report::new(5, Vec::new(), Some(Design { id: "5.9".into(), state, ..Design::default() }));
        fs::write(copy.path().join("lab-5.json"), report.to_json().to_string()).unwrap();
        assert_eq!(workbook(&copy, &["score", "5.9"]).0, Some(code), "{state}");
    }
}

/// Scores lab 5 with this failure of 5.2, and returns what `hint` prints without an argument.
fn hint_after(copy: &TempDir, fingerprint: &str, mistake: Option<&str>) -> String {
    let diagnosis = Some(Diagnosis { fingerprint: fingerprint.into(), mistake: mistake.map(String::from) });
    let score = Score { id: "5.2".into(), of: 10, state: State::Failed, diagnosis, ..Score::default() };
    let report = Report::new(5, vec![score], None);
    fs::write(copy.path().join("lab-5.json"), report.to_json().to_string()).unwrap();
    workbook(copy, &["score", "5"]);
    let (code, output) = workbook(copy, &["hint"]);
    assert_eq!(code, Some(0), "{output}");
    output
}

#[test]
fn hints_follow_the_failure_and_share_one_count() {
    let copy = untouched_copy();
    assert!(workbook(&copy, &["hint"]).1.contains("hint 1.1"), "the first exercise of the main path");
    let known = hint_after(&copy, "any", Some("majority-among-survivors"));
    assert!(known.contains("About `leader`") && known.contains("Hints left: 2"), "{known}");
    let unknown = hint_after(&copy, "parts | sentinels known: 9, quorum 1: votes needed ⇒ 7 | …", None);
    assert_eq!(unknown.matches("About `votes_needed`").count(), 2, "{unknown}");
    let general = hint_after(&copy, "panics | no reason", None);
    assert!(!general.contains("About ") && general.contains("That was the last hint"), "{general}");
}

#[test]
fn hints_for_a_partly_written_exercise_are_about_the_missing_function() {
    let copy = untouched_copy();
    let region = |label, body| format!("// <exercise 5.2 {label}>\n{body}\n// </exercise>\n");
    let code = region("votes_needed", "1") + &region("whom_to_vote_for", "todo!(\"lab 5.2: Who leads\")");
    fs::write(copy.path().join("labs/lab-5-failover/src/leader.rs"), code).unwrap();
    let (_, output) = workbook(&copy, &["hint", "5.2"]);
    assert!(output.contains("About `whom_to_vote_for`: "), "{output}");
}
