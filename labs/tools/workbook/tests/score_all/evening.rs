//! Where the tools lead a reader of "In one evening", and that they lead nobody else there.

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

use formats::report::{Report, Score, State};
use tempfile::TempDir;

use super::progress::{assert_says, write};
use super::{untouched_copy, workbook};

/// Makes the next score of this exercise's lab report `state` for it.
fn set_result(copy: &TempDir, id: &str, state: State) {
    let lab = id.split_once('.').unwrap().0.parse().unwrap();
    let report = Report::new(lab, vec![Score { id: id.into(), state, ..Score::default() }], None);
    fs::write(copy.path().join(format!("lab-{lab}.json")), report.to_json().to_string()).unwrap();
}

fn score(copy: &TempDir, id: &str, state: State) {
    set_result(copy, id, state);
    workbook(copy, &["score", id]);
}

/// A copy in which these exercises pass. Its fake cargo prints the package and the filters.
fn after(ids: &[&str]) -> TempDir {
    let copy = untouched_copy();
    let cargo = "cp \"$3.json\" \"$SCORE_JSON\"; package=$3; shift 5; echo \"scored $package $*\"";
    fs::write(copy.path().join("test"), cargo).unwrap();
    // Write everything first, because a new module makes the earlier scores of its lab stale.
    ids.iter().for_each(|id| write(&copy, id, "answer()"));
    ids.iter().for_each(|id| score(&copy, id, State::Passed));
    copy
}

#[track_caller]
fn assert_in_order(output: &str, first: &str, second: &str) {
    let (_, rest) = output.split_once(first).unwrap_or_else(|| panic!("no {first:?} in:\n{output}"));
    assert!(rest.contains(second), "no {second:?} after {first:?} in:\n{output}");
}

#[test]
fn each_step_leads_to_the_next_and_then_to_the_main_path() {
    for (passing, next, filter) in [
        (&["2.3"][..], "4.7", "lab-4 -- 4.7\n"),
        (&["2.3", "4.7"], "5.1", "lab-5 -- 5.1 5.2\n"),
        (&["2.3", "4.7", "5.1"], "5.2", "lab-5 -- 5.1 5.2\n"),
        (&["2.3", "4.7", "5.1", "5.2"], "6.5", "lab-6 -- 6.5\n"),
        (&["4.7"], "5.1", "lab-5 -- 5.1 5.2\n"),
        (&["4.7", "5.1", "5.2", "6.5"], "2.3", "lab-2 -- 2.3\n"),
    ] {
        let copy = after(passing);
        let overview = assert_says(&copy, &[], &format!("cargo test -p {filter}"));
        assert_in_order(&overview, &format!("Next  {next} "), "The main path: 1.1 ");
        assert_in_order(&overview, "Commands", &format!("workbook watch {next} "));
        assert_in_order(&workbook(&copy, &["hint"]).1, &format!("hint {next}\n"), "The main path: 1.1 ");
        assert_says(&copy, &["score"], &format!("scored {filter}"));
    }
}

#[test]
fn watch_takes_the_exercises_of_the_next_step() {
    let copy = after(&["2.3", "4.7"]);
    let mut command = crate::plain_command(env!("CARGO_BIN_EXE_workbook"));
    command.arg("watch").current_dir(&copy).env("CARGO", "sh").stdin(Stdio::null()).stdout(Stdio::piped());
    let mut watch = command.spawn().unwrap();
    let first_line = BufReader::new(watch.stdout.take().unwrap()).lines().next();
    watch.kill().unwrap();
    watch.wait().unwrap();
    assert_eq!(first_line.unwrap().unwrap(), "scored lab-5 -- 5.1 5.2");
}

#[test]
fn the_drill_follows_the_last_exercise() {
    let copy = after(&["2.3", "4.7", "5.1", "5.2", "6.5"]);
    for args in [&[][..], &["hint"], &["score"]] {
        let (code, output) = workbook(&copy, args);
        assert_eq!(code, Some(0), "{output}");
        assert_in_order(&output, "cargo workbook drill all", "The main path: 1.1 ");
    }
    assert!(!fs::read_to_string(copy.path().join("progress.toml")).unwrap().contains("hints"));
}

/// Stores what a passed `drill all` stores.
fn pass_capstone(copy: &TempDir) {
    let path = copy.path().join("progress.toml");
    let entry = "[exercises.evening-capstone]\nstate = \"passed\"\n";
    fs::write(&path, fs::read_to_string(&path).unwrap() + entry).unwrap();
}

#[test]
fn the_capstone_leads_to_step_7_and_that_to_the_design_task() {
    const SAVE: &str = "cargo workbook checkpoint 5.2\n";
    const RESTORE: &str = "cargo workbook undo 5.2\n";
    let copy = after(&["2.3", "4.7", "5.1", "5.2", "6.5"]);
    let assert_next = |step: &str| {
        for args in [&[][..], &["hint"]] {
            assert_in_order(&workbook(&copy, args).1, &format!("Next  {step}"), "The main path: 1.1 ");
        }
    };

    // An experiment before the capstone is not step 7.
    workbook(&copy, &["checkpoint", "5.2"]);
    workbook(&copy, &["undo", "5.2"]);
    assert_next("Run your five answers");
    pass_capstone(&copy);
    assert_next("Step 7");
    assert_says(&copy, &[], SAVE);

    // A checkpoint may be an old one, so the advice to save stays until the answer changes.
    workbook(&copy, &["checkpoint", "5.2"]);
    assert_says(&copy, &[], SAVE);
    write(&copy, "5.2", "quorum");
    assert!(!assert_says(&copy, &[], RESTORE).contains(SAVE));
    score(&copy, "5.2", State::Failed);
    score(&copy, "6.5", State::Passed);
    assert_next("Step 7");
    assert!(!assert_says(&copy, &[], RESTORE).contains(SAVE));
    assert_says(&copy, &["score"], "scored lab-5 -- 5.1 5.2\n");

    set_result(&copy, "5.2", State::Passed);
    assert_says(&copy, &["undo", "5.2"], "5.2 passes its test");
    assert_next("Design task 5.9 ");
    assert_says(&copy, &[], "cargo test -p lab-5 -- 5.9\n");
}

#[test]
fn an_answer_that_breaks_without_a_checkpoint_precedes_step_7() {
    let copy = after(&["2.3", "4.7", "5.1", "5.2", "6.5"]);
    pass_capstone(&copy);
    write(&copy, "5.2", "quorum");
    score(&copy, "5.2", State::Failed);
    assert_says(&copy, &[], "Next  5.2 ");
}

#[test]
fn a_step_stays_next_until_it_passes() {
    for (body, state) in [
        ("todo!()", State::NotStarted),
        ("let half = 1; todo!()", State::NotStarted),
        ("wrong()", State::Failed),
    ] {
        for name in ["4.7", "4"] {
            let copy = after(&["2.3"]);
            write(&copy, "4.7", body);
            set_result(&copy, "4.7", state);
            workbook(&copy, &["score", name]);
            assert_says(&copy, &[], "Next  4.7 ");
            assert_says(&copy, &["hint"], "hint 4.7\n");
        }
    }
}

#[test]
fn unscored_code_in_a_later_lab_is_scored_by_name() {
    for (state, next) in [(State::NotStarted, "4.7"), (State::Failed, "4.7"), (State::Passed, "5.1")] {
        let copy = after(&["2.3"]);
        write(&copy, "4.7", "answer()");
        set_result(&copy, "4.7", state);
        assert_in_order(&workbook(&copy, &[]).1, "workbook score 4.7\n", "Next  Score your code");
        assert_says(&copy, &["hint"], &format!("hint {next}\n"));
    }
}

#[test]
fn a_step_that_is_begun_precedes_one_that_was_skipped() {
    let copy = after(&["2.3"]);
    write(&copy, "5.1", "let half = 1; todo!()");
    assert_says(&copy, &["hint"], "hint 5.1\n");
}

#[test]
fn score_takes_an_answer_that_changed_after_it_passed() {
    let copy = after(&["2.3", "4.7"]);
    write(&copy, "2.3", "experiment()");
    assert_says(&copy, &["score"], "scored lab-2 -- 2.3\n");
}

#[test]
fn any_code_outside_the_route_ends_the_evening() {
    let copy = after(&["2.3"]);
    assert_says(&copy, &[], "In one evening");
    // Half an answer has the same result as none.
    write(&copy, "2.1", "let half = 1; todo!()");
    score(&copy, "2.1", State::NotStarted);
    score(&copy, "2.3", State::Passed);
    for (args, text) in [(&[][..], "Next  2.1 "), (&["hint"], "hint 2.1\n"), (&["score"], "lab-2 --\n")] {
        assert!(!assert_says(&copy, args, text).contains("evening"));
    }
}

#[test]
fn scoring_an_untouched_step_does_not_begin_the_evening() {
    let copy = after(&[]);
    score(&copy, "2.3", State::NotStarted);
    assert!(!assert_says(&copy, &[], "Next  2.1 ").contains("evening"));
}

#[test]
fn commands_follow_a_learner_who_scores_something_off_the_route() {
    for (name, id) in [("1", "1.1"), ("2.1", "2.1")] {
        let copy = after(&["2.3"]);
        workbook(&copy, &["score", name]);
        assert_in_order(&workbook(&copy, &[]).1, "Next  4.7 ", &format!("The main path: {id} "));
        assert_says(&copy, &["hint"], &format!("hint {id}\n"));
        assert_says(&copy, &["score"], &format!("scored lab-{} --\n", &id[..1]));
    }
}

#[test]
fn the_exercise_of_the_introduction_keeps_a_learner_on_the_route() {
    assert_says(&after(&["1.8", "2.3"]), &[], "Next  4.7 ");
}

#[test]
fn commands_stay_in_lab_5_for_a_class_that_begins_there() {
    let copy = after(&["5.1", "5.2"]);
    assert_in_order(&workbook(&copy, &[]).1, "Next  6.5 ", "The main path: 5.5 ");
    assert_says(&copy, &["hint"], "hint 5.5\n");
    assert_says(&copy, &["score"], "scored lab-5 --\n");
}
