//! The ways in which learners take the main path.

use std::fs;

use lessons::exercise_id::ExerciseId;
use libtest_mimic::Trial;
use repository::Repo;

use crate::learner::Learner;

macro_rules! trials {
    ($($walk:ident),*) => {
        vec![$(Trial::test(stringify!($walk), || {
            $walk();
            Ok(())
        })),*]
    };
}

pub(crate) fn trials() -> Vec<Trial> {
    trials![
        a_learner_who_takes_every_step_arrives_at_graduation,
        a_learner_who_goes_on_to_the_next_lab_is_not_sent_back,
        the_page_that_runs_a_design_follows_its_task,
        a_learner_who_takes_the_design_task_first_is_led_to_the_drill,
        a_skipped_drill_is_only_mentioned_after_the_riddle,
        a_score_of_some_exercises_names_the_next_step,
        finished_chapters_are_not_suggested_again,
        a_drill_counts_only_with_the_learners_core,
        the_steps_survive_cargo_clean_but_not_the_deletion_of_the_progress,
        a_started_exercise_or_its_blocker_comes_first,
        the_main_path_resumes_after_the_drill_of_a_whole_program
    ]
}

fn a_learner_who_takes_every_step_arrives_at_graduation() {
    let mut learner = Learner::new();
    assert!(learner.workbook("").contains("Next  1.1 "));
    for lab in 1..=11 {
        let catalog = learner.catalog(lab);
        for core in catalog.exercises.iter().filter(|exercise| exercise.core) {
            learner.expect_next(lab, &format!("{} ", core.id));
            learner.answer(&core.id, "right");
        }
        // No node runs lab 10's answers.
        if lab != 10 {
            learner.expect_next(lab, &format!("cargo workbook drill {lab} "));
            learner.pass_drill(lab);
        }
        if let Some(task) = &catalog.task {
            let screen = learner.expect_next(lab, &format!("cargo workbook riddle {lab} "));
            let screen = end_riddle(&learner, lab, &screen);
            assert!(screen.contains(&format!("Next  {} ", task.id)), "{screen}");
            learner.expect_next(lab, &format!("{} ", task.id));
            learner.finish_design(lab, &task.id);
        }
        let next = match lab {
            9 => "Run your design ".into(),
            11 => "Graduation".into(),
            _ => format!("Chapter {}: ", lab + 1),
        };
        let screen = learner.expect_next(lab, &next);
        assert!(screen.contains(&format!("/{}.html\n", first_page(lab + 1))), "{screen}");
    }
}

/// The name of the page with which the sidebar begins a chapter. Graduation follows chapter 11.
fn first_page(chapter: u32) -> String {
    if chapter == 12 {
        return "graduation".into();
    }
    let summary = fs::read_to_string(Repo::find().unwrap().path("book/src/SUMMARY.md")).unwrap();
    let line = summary.lines().find(|line| line.starts_with(&format!("- [{chapter}. "))).unwrap();
    line.rsplit_once('(').unwrap().1.trim_end_matches(".md)").into()
}

/// Ends a chapter's riddle in one of the three ways: a skip as the `screen` shows it, a guess, or giving up.
/// Returns the riddle's last screen.
fn end_riddle(learner: &Learner, chapter: u32, screen: &str) -> String {
    if chapter % 3 == 1 {
        let (_, skip) = screen.split_once("Or skip   cargo workbook").unwrap();
        return learner.workbook(skip.lines().next().unwrap());
    }
    // A riddle can be answered after its nodes were stopped, and this file is all that they leave.
    formats::files::write(&learner.repo.path(format!("target/cluster/riddle-{chapter}")), "100 7000")
        .unwrap();
    if chapter % 3 == 2 {
        return learner.workbook(&format!("riddle {chapter} --give-up"));
    }
    for letter in 'a'..='e' {
        let screen = learner.workbook(&format!("riddle {chapter} --guess {letter}"));
        if screen.contains("Right.") {
            return screen;
        }
        learner.expect_next(chapter, "cargo workbook riddle");
    }
    panic!("riddle {chapter} has no right answer");
}

fn a_learner_who_goes_on_to_the_next_lab_is_not_sent_back() {
    let mut learner = Learner::new();
    learner.solve_core(7);
    assert!(learner.expect_next(7, "cargo workbook drill 7 ").contains("Or skip   cargo test -p lab-8 "));
    learner.write_code(8, "8.3");
    assert!(learner.workbook("").contains("Next  Score your code"));
    learner.expect_next(8, "8.3 ");

    for lab in 8..=11 {
        learner.solve_core(lab);
        learner.score(lab);
    }
    learner.expect_next(11, "cargo workbook drill 11 ");
    learner.pass_drill(11);
    assert!(learner.expect_next(11, "Graduation").contains("Also      cargo workbook riddle 9 "));
    assert!(learner.workbook("").contains("Or    1.1 "));
}

fn the_page_that_runs_a_design_follows_its_task() {
    let page = "ch09-run-your-design";
    let mut learner = Learner::new();
    let source = Repo::find().unwrap().path(format!("book/src/{page}.md"));
    assert!(fs::read_to_string(source).unwrap().starts_with("# Run your design\n"));

    learner.solve_core(9);
    learner.workbook("riddle 9 --skip");
    assert!(!learner.expect_next(9, "9.11 ").contains(page));

    learner.finish_design(9, "9.11");
    let screen = learner.expect_next(9, "Run your design ");
    assert!(screen.contains(page) && screen.contains("Or skip   cargo test -p lab-10 "), "{screen}");
}

fn a_learner_who_takes_the_design_task_first_is_led_to_the_drill() {
    let mut learner = Learner::new();
    learner.solve_core(4);
    learner.score(4);
    learner.finish_design(4, "4.10");
    assert!(!learner.expect_next(4, "cargo workbook drill 4 ").contains("the design task"));
    learner.pass_drill(4);
    assert!(learner.workbook("riddle 4 --skip").contains("Next  Chapter 5: "));
}

fn a_skipped_drill_is_only_mentioned_after_the_riddle() {
    let mut learner = Learner::new();
    learner.solve_core(4);
    learner.workbook("riddle 4 --skip");
    assert!(learner.expect_next(4, "4.10 ").contains("Also      cargo workbook drill 4 "));
}

fn a_score_of_some_exercises_names_the_next_step() {
    let mut learner = Learner::new();
    learner.solve_core(4);
    // 4.7 alone is a step of "In one evening", which does not go on in lab 4.
    for (id, next) in [("4.7", "cargo workbook  ("), ("4.2", "4.5 "), ("4.5", "cargo workbook drill 4 ")] {
        let screen = learner.score_only(4, &[id]);
        assert!(screen.contains(&format!("Next      {next}")), "{screen}");
    }
}

fn finished_chapters_are_not_suggested_again() {
    let mut learner = Learner::new();
    for lab in [1, 2, 0] {
        learner.solve_core(lab);
        learner.score(lab);
    }
    learner.expect_next(0, "cargo workbook drill 0 ");
    learner.pass_drill(0);
    learner.expect_next(0, "Chapter 3: ");
}

fn a_drill_counts_only_with_the_learners_core() {
    let mut learner = Learner::new();
    learner.pass_drill(0);
    learner.solve_core(0);
    learner.write_code(0, "0.1");
    learner.expect_next(0, "cargo workbook drill 0 ");
    learner.pass_drill(0);
    learner.expect_next(0, "Chapter 1: ");

    learner.workbook("reset 0.1 --yes");
    learner.expect_next(0, "cargo workbook drill 0 ");
}

fn the_steps_survive_cargo_clean_but_not_the_deletion_of_the_progress() {
    let mut learner = Learner::new();
    learner.solve_core(1);
    learner.score(1);
    learner.finish_design(1, "1.10");
    learner.pass_drill(1);
    fs::remove_dir_all(learner.repo.path("target")).unwrap();
    learner.expect_next(1, "cargo workbook riddle 1 ");

    fs::remove_file(learner.repo.path("progress.toml")).unwrap();
    assert!(learner.expect_next(1, "cargo workbook drill 1 ").contains("Then      1.10 "));
}

fn a_started_exercise_or_its_blocker_comes_first() {
    let mut learner = Learner::new();
    learner.write_code(0, "0.4");
    learner.expect_next(0, "0.4 ");
    learner.answer("0.4", "calls-0.2");
    learner.expect_next(0, "0.2 ");

    // The score of a failing exercise ends with its verdict.
    learner.answer("0.3", "wrong");
    assert!(learner.score(0).contains("✗ 0.3 ") && learner.workbook("").contains("Next  0.3 "));

    // A started extra does not hold up the main path.
    learner.solve_core(0);
    learner.write_code(0, "0.9");
    learner.answer("0.9", "calls-0.9");
    learner.expect_next(0, "cargo workbook drill 0 ");
}

fn the_main_path_resumes_after_the_drill_of_a_whole_program() {
    let mut learner = Learner::new();
    learner.solve_core(5);
    learner.score(5);
    learner.solve_core(12);
    for number in 1..=3 {
        learner.expect_next(12, "cargo workbook drill 12 ");
        learner.repo.record_program_drill(ExerciseId::new(12, number)).unwrap();
    }
    learner.expect_next(12, "Chapter 6: ");
}
