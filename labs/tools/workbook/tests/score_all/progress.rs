//! What the overview and `hint` say after a score or an edit.

use std::fs;

use formats::catalog::Catalog;
use formats::report::{Cost, Design, Diagnosis, Report, Score, Stars, State};
use tempfile::TempDir;

use super::{untouched_copy, workbook};

/// Runs `cargo workbook score NAME`, whose result is `report`.
fn score(copy: &TempDir, name: &str, report: &Report) {
    fs::write(copy.path().join(format!("lab-{}.json", report.lab)), report.to_json().to_string()).unwrap();
    workbook(copy, &["score", name]);
}

fn lab_2(ids: &[&str], state: State) -> Report {
    Report::new(2, ids.iter().map(|&id| Score { id: id.into(), state, ..Score::default() }).collect(), None)
}

fn two_stars() -> Report {
    let stars = Stars { safe: true, live: true, ..Stars::default() };
    let design = Design { id: "2.10".into(), state: State::Failed, stars, ..Design::default() };
    Report::new(2, Vec::new(), Some(design))
}

pub(super) fn write(copy: &TempDir, id: &str, body: &str) {
    let name = if id == "2.10" { "task".into() } else { format!("exercise_{}", id.replace('.', "_")) };
    let labs = lessons::labs::load(copy.path()).unwrap();
    let lab = labs.iter().find(|lab| lab.id == lessons::exercise_id::ExerciseId::of(id).lab).unwrap();
    let src = copy.path().join(&lab.lab).join("src");
    fs::write(src.join(format!("{name}.rs")), format!("// <exercise {id}>\n{body}\n// </exercise>\n"))
        .unwrap();
    // Only a file that is compiled belongs to the lab.
    let (modules, module) =
        (fs::read_to_string(src.join("lib.rs")).unwrap_or_default(), format!("mod {name};\n"));
    if !modules.contains(&module) {
        fs::write(src.join("lib.rs"), modules + &module).unwrap();
    }
}

#[track_caller]
pub(super) fn assert_says(copy: &TempDir, args: &[&str], text: &str) -> String {
    let (_, output) = workbook(copy, args);
    assert!(output.contains(text), "no {text:?} in:\n{output}");
    output
}

#[test]
fn an_edited_answer_is_marked_until_it_is_scored_or_reset() {
    let copy = untouched_copy();
    let write_all = |body| ["2.1", "2.2", "2.10"].map(|id| write(&copy, id, body));
    write_all("f(1)");
    score(&copy, "2", &lab_2(&["2.1", "2.2"], State::Passed).merged(Some(two_stars())));
    write_all("// Reformatted.\nf(\n    1,\n)");
    assert!(!assert_says(&copy, &[], "★★☆").contains('*'));
    write_all("f(2)");
    assert!(assert_says(&copy, &[], "last score: 2.1, 2.2, 2.10\n").contains("★★☆*"));
    score(&copy, "2.1", &lab_2(&["2.1"], State::Passed));
    assert_says(&copy, &[], "last score: 2.2, 2.10\n");
    workbook(&copy, &["hint", "2.10"]);
    assert_says(&copy, &["reset", "2.10", "--yes"], "Reset exercise 2.10");
    assert!(!assert_says(&copy, &[], "last score: 2.2\n").contains('★'));
}

#[test]
fn a_finished_core_is_done_until_it_is_edited() {
    const DONE: &str = "Done";
    let copy = untouched_copy();
    let catalog = Catalog::parse(include_str!("../../../../../tests/lab-2/catalog.json")).unwrap();
    let core: Vec<_> = catalog.exercises.iter().filter(|one| one.core).map(|one| one.id.as_str()).collect();
    score(&copy, "2", &lab_2(&core, State::Passed));
    let row = format!("core: {0} of {0} ✓  0 of {1}", core.len(), catalog.exercises.len() - core.len());
    let overview = assert_says(&copy, &[], &row);
    assert!(overview.contains(DONE), "{overview}");
    // The points are one word, without a total that only the extras can reach. No quiz has been taken.
    let after_extras = overview.split_once(row.as_str()).unwrap().1;
    assert_eq!(after_extras.split_whitespace().nth(1), Some("0"), "{overview}");
    write(&copy, core[0], "f(2)");
    assert!(!assert_says(&copy, &[], &format!("core: {0} of {0}*", core.len())).contains(DONE));
}

#[test]
fn a_bare_hint_is_about_the_exercise_scored_last() {
    let copy = untouched_copy();
    for (name, report, expected) in [
        ("2.1", lab_2(&["2.1"], State::Failed), "hint 2.1\n"),
        ("2.7", lab_2(&["2.7"], State::Failed), "hint 2.7\n"),
        ("2.8", lab_2(&["2.8"], State::NotStarted), "hint 2.8\n"),
        ("2.10", two_stars(), "hint 2.10\n"),
        ("2", lab_2(&["2.1", "2.7"], State::Failed), "hint 2.1\n"),
        ("2.1", lab_2(&["2.1"], State::Passed), "2.1 passed its last score"),
    ] {
        score(&copy, name, &report);
        assert_says(&copy, &["hint"], expected);
    }
}

#[test]
fn a_mistyped_exercise_is_not_taken_for_its_lab() {
    let copy = untouched_copy();
    for command in ["hint", "score", "show", "reset", "diff", "quiz"] {
        assert_says(&copy, &[command, "0.x"], "error: invalid value '0.x'");
    }
    assert!(!copy.path().join("progress.toml").exists());
}

#[test]
fn each_stage_of_a_program_has_its_own_count_of_hints() {
    let copy = untouched_copy();
    for (stage, expected) in [
        ("handshake", "Hints left: 2"),
        ("handshake", "Hints left: 1"),
        ("snapshot", "Hints left: 2"),
        ("handshake", "That was the last hint"),
    ] {
        let diagnosis = Some(Diagnosis { fingerprint: format!("stage {stage} | why"), mistake: None });
        let failure = Score { id: "12.1".into(), state: State::Failed, diagnosis, ..Score::default() };
        score(&copy, "12.1", &Report::new(12, vec![failure], None));
        assert_says(&copy, &["hint"], expected);
    }
}

#[test]
fn each_cost_has_new_hints_after_those_of_the_design_are_used_up() {
    let copy = untouched_copy();
    assert_says(&copy, &["hint", "2.10", "--all"], "That was the last hint");
    for (name, topic, left) in [
        ("bytes sent", "About the bytes sent", "Hints left: 2"),
        ("bytes sent", "About the bytes sent", "Hints left: 1"),
        ("time until all nodes have a write", "About the replication delay", "Hints left: 2"),
    ] {
        let mut report = two_stars();
        let cost = Cost { name: name.into(), unit: String::new(), yours: 2, most: 1, reference: 1 };
        report.task.as_mut().unwrap().stars.costs.push(cost);
        score(&copy, "2.10", &report);
        assert!(assert_says(&copy, &["hint", "2.10"], topic).contains(left));
    }
}

#[test]
fn mistyped_progress_is_reported_and_backed_up() {
    const WARNING: &str = "warning";
    for (mistyped, error) in [
        ("[exercises.\"5.1\"]\nstatus = \"passed\"", "line 5: unknown field `status`"),
        ("[exercises.5.1]\nstate = \"passed\"", "line 4: unknown field `1`"),
        ("[exercise.\"5.1\"]\nstate = \"passed\"", "line 4: unknown field `exercise`"),
        ("[questions.first]\nstrike = 1", "line 5: unknown field `strike`"),
        ("[summary]\nstate = \"passed\"", "line 5: invalid type"),
    ] {
        let copy = untouched_copy();
        let text = format!("[exercises.\"1.1\"]\nstate = \"passed\"\n\n{mistyped}\n");
        let read = |path: &str| fs::read_to_string(copy.path().join(path)).unwrap();
        fs::write(copy.path().join("progress.toml"), &text).unwrap();
        let output = assert_says(&copy, &[], error);
        assert!(output.contains(WARNING) && output.contains("backed up as"), "{output}");
        assert_eq!(read("progress-backup/001/progress.toml"), text);
        assert!(read("progress.toml").contains("[exercises.\"1.1\"]\nstate = \"passed\""));
        assert!(!workbook(&copy, &[]).1.contains(WARNING));
    }
}
