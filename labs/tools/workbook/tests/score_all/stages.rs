//! `solution --stage`: which worked designs a learner may see.

use std::fs;

use formats::report::{Design, Report, Stars, State};
use tempfile::TempDir;

use super::{untouched_copy, workbook};

fn score(copy: &TempDir, design: Design) {
    let report =
        Report::new(9, Vec::new(), Some(Design { id: "9.11".into(), state: State::Failed, ..design }));
    fs::write(copy.path().join("lab-9.json"), report.to_json().to_string()).unwrap();
    workbook(copy, &["score", "9.11"]);
}

fn visible_stages(copy: &TempDir) -> Vec<usize> {
    let is_shown =
        |stage: &usize| workbook(copy, &["solution", "9.11", "--stage", &stage.to_string()]).0 == Some(0);
    (1..=5).filter(is_shown).collect()
}

#[test]
fn a_worked_design_is_shown_once_its_stage_passes() {
    let copy = untouched_copy();
    assert_eq!(visible_stages(&copy), [0; 0]);
    score(&copy, Design { stage: Some(3), ..Design::default() });
    assert_eq!(visible_stages(&copy), [1, 2]);

    // The last stage is the reference, which needs the third star too.
    score(&copy, Design { stars: Stars { safe: true, live: true, ..Stars::default() }, ..Design::default() });
    assert_eq!(visible_stages(&copy), [1, 2, 3, 4]);
}

#[test]
fn giving_up_shows_the_difference_from_the_previous_stage() {
    let copy = untouched_copy();
    let (code, shown) = workbook(&copy, &["solution", "9.11", "--stage", "2", "--give-up"]);
    assert_eq!(code, Some(0), "{shown}");
    assert!(shown.contains("\n    +     type Message = Message;\n"), "{shown}");
    assert!(shown.contains("\n          type Disk = u64;\n"), "stage 1 has added this line:\n{shown}");
    assert!(fs::read_to_string(copy.path().join("progress.toml")).unwrap().contains("gave_up = true"));
}

#[test]
fn a_stage_that_does_not_exist_is_refused() {
    let copy = untouched_copy();
    for (id, stage, expected) in [
        ("9.11", "0", "the stages 1 to 5"),
        ("9.11", "6", "the stages 1 to 5"),
        ("9.3", "1", "not a design task"),
    ] {
        let (code, error) = workbook(&copy, &["solution", id, "--stage", stage, "--give-up"]);
        assert!(code != Some(0) && error.contains(expected), "{error}");
    }
}
