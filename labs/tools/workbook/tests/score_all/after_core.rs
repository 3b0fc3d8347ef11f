//! Where the tools lead a learner whose core passes.

use std::fs;

use formats::report::{Design, Report, Score, Stars, State};
use repository::Repo;
use tempfile::TempDir;

use super::progress::assert_says;
use super::{untouched_copy, workbook};

/// Scores a lab in which the core passes, and nothing else is started but this design.
fn pass_core(copy: &TempDir, lab: u32, design: Option<Design>) {
    let repo = Repo::open(copy.path()).unwrap();
    let scores = repo.exercises(repo.lab(lab).unwrap()).unwrap().into_iter().map(|exercise| {
        let (state, points) = if exercise.core { (State::Passed, 10) } else { (State::NotStarted, 0) };
        Score { id: exercise.id.into(), points, of: 10, state, ..Score::default() }
    });
    let report = Report::new(lab, scores.collect(), design);
    fs::write(copy.path().join(format!("lab-{lab}.json")), report.to_json().to_string()).unwrap();
    assert_eq!(workbook(copy, &["score", &lab.to_string()]).0, Some(1), "`score` demands all points");
}

#[track_caller]
fn assert_overview(copy: &TempDir, parts: &[&str]) -> String {
    let (_, overview) = workbook(copy, &[]);
    parts.iter().fold(overview.as_str(), |rest, part| {
        rest.split_once(part).unwrap_or_else(|| panic!("{part:?} is missing or too early in:\n{overview}")).1
    });
    overview
}

#[test]
fn the_drill_comes_first_then_the_riddle_the_design_task_and_the_next_chapter() {
    let copy = untouched_copy();
    pass_core(&copy, 1, None);
    assert_overview(
        &copy,
        &["core: 3 of 3", "Next  cargo workbook drill 1", "Then  cargo workbook riddle 1"],
    );
    let page = "http://localhost:3000/ch01-design-task.html#";
    assert_overview(&copy, &["riddle 1", "Then  1.10 ", page, "Then  Chapter 2", "watch 1.10"]);
    assert!(assert_says(&copy, &["hint"], "hint 1.10\n").contains("You can skip the design task"));

    let stars = Stars { safe: true, live: true, ..Stars::default() };
    pass_core(&copy, 1, Some(Design { id: "1.10".into(), state: State::Failed, stars, ..Design::default() }));
    assert_overview(
        &copy,
        &["Next  cargo workbook drill 1", "Then  cargo workbook riddle 1", "Then  Chapter 2", "watch 2"],
    );
}

#[test]
fn a_skipped_design_task_returns_only_as_an_option_after_the_main_path() {
    let copy = untouched_copy();
    pass_core(&copy, 1, None);
    assert_overview(&copy, &["or skip  cargo test -p lab-2 "]);
    workbook(&copy, &["score", "2"]);
    assert!(!assert_overview(&copy, &["Next  2.1 "]).contains("1.10"));
    assert_says(&copy, &["hint"], "hint 2.1\n");

    (2..=11).for_each(|lab| pass_core(&copy, lab, None));
    assert_overview(
        &copy,
        &[
            "Next  cargo workbook drill 11",
            "Then  Graduation",
            "also     cargo workbook riddle 9",
            "Or    1.10 ",
        ],
    );
}
