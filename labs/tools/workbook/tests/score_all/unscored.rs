//! Code that is written but has no stored score, as after `cargo clean`.

use std::fs;

use formats::report::State;
use tempfile::TempDir;

use super::progress::assert_says;
use super::{set_first_exercise, untouched_copy, workbook};

const FOOTNOTE: &str = "? Written, but no score is stored";

fn write_answer(copy: &TempDir, body: &str) {
    let code = format!("// <exercise 5.1>\n{body}\n// </exercise>\n");
    fs::write(copy.path().join("labs/lab-5-failover/src/ballot.rs"), code).unwrap();
}

/// A copy with an answer to 5.1, which has this `state` once it is scored.
fn answered_copy(state: State) -> TempDir {
    let copy = untouched_copy();
    write_answer(&copy, "vote()");
    set_first_exercise(&copy, 5, state);
    copy
}

#[test]
fn the_overview_marks_written_code_until_it_is_scored() {
    for state in [State::Passed, State::Failed, State::NotStarted] {
        let copy = answered_copy(state);
        let overview = assert_says(&copy, &[], &format!("{FOOTNOTE}: 5.1\n"));
        for text in ["core: ? of", "workbook score 5\n", "Next  Score your code", "workbook watch 5"] {
            assert!(overview.contains(text), "no {text:?} in:\n{overview}");
        }
        workbook(&copy, &["score", "5"]);
        assert!(!assert_says(&copy, &[], "Next  5.").contains(FOOTNOTE), "{state}");
        fs::remove_dir_all(copy.path().join("target")).unwrap();
        assert_eq!(workbook(&copy, &[]).1.contains(FOOTNOTE), state != State::Passed, "{state}");
    }
}

#[test]
fn commands_take_unscored_code_into_account() {
    for (state, args, expected) in [
        (State::Passed, &["solution", "5.1"][..], "solutions/lab-5-failover/src/ballot.rs"),
        (State::Failed, &["solution", "5.1"], "5.1 does not pass yet"),
        (State::Passed, &["diff", "5"], "+ vote()"),
        (State::Failed, &["diff", "5.1"], "the reference is hidden"),
        (State::Passed, &["hint"], "hint 5.2\n"),
        (State::Passed, &["hint", "5.1"], "cargo workbook score 5.1\n"),
        (State::Passed, &["quiz"], "exercise 5."),
        (State::Passed, &["score", "--json"], "\"lab\": 5"),
    ] {
        assert_says(&answered_copy(state), args, expected);
    }
    assert_eq!(workbook(&answered_copy(State::Failed), &["show"]).0, Some(0));
}

#[test]
fn every_kind_of_starter_is_unwritten_until_its_code_changes() {
    let copy = untouched_copy();
    for lab in ["5", "11", "12"] {
        assert_says(&copy, &["reset", lab, "--yes"], "Reset lab");
    }
    write_answer(&copy, "// Compare the epochs first.\ntodo!(\"later\")");
    workbook(&copy, &["score", "12"]);
    assert!(!assert_says(&copy, &[], "optional").contains(FOOTNOTE));
    for (path, text) in [
        ("lab-5-failover/src/ballot.rs", "fn without_markers() {}"),
        ("lab-5-failover/src/task.rs", "// <exercise 5.9>\nstruct Mine;\n// </exercise>\n"),
        ("lab-12-from-scratch/commands.toml", "replica = 'python3 replica.py'"),
    ] {
        fs::write(copy.path().join("labs").join(path), text).unwrap();
    }
    let overview = assert_says(&copy, &[], &format!("{FOOTNOTE}: 5.1, 5.9, 12.1\n"));
    assert!(overview.contains("☆☆☆?") && overview.contains("done: ? of 3"), "{overview}");
}
