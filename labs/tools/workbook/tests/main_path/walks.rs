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
        the_page_that_runs_a_design_is_next_until_the_drill_passes,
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
        if let Some(task) = &catalog.task {
            learner.expect_next(lab, &format!("{} ", task.id));
            learner.finish_design(lab, &task.id);
        }
        // No node runs lab 10's answers.
        if lab != 10 {
            let drill = format!("cargo workbook drill {lab} ");
            let screen = learner.expect_next(lab, if lab == 9 { "Run your design " } else { &drill });
            assert!(screen.contains(&drill), "{screen}");
            learner.pass_drill(lab);
        }
        if lab <= 9 {
            let screen = learner.expect_next(lab, &format!("cargo workbook riddle {lab} "));
            end_riddle(&learner, lab, &screen);
        }
        learner
            .expect_next(lab, &if lab < 11 { format!("Chapter {}: ", lab + 1) } else { "Graduation".into() });
    }
}

/// Ends a chapter's riddle in one of the three ways: a skip as the `screen` shows it, a guess, or giving up.
fn end_riddle(learner: &Learner, chapter: u32, screen: &str) {
    if chapter % 3 == 1 {
        learner.workbook(screen.split_once("Or skip   cargo workbook").unwrap().1.lines().next().unwrap());
        return;
    }
    // A riddle can be answered after its nodes were stopped, and this file is all that they leave.
    formats::files::write(&learner.repo.path(format!("target/cluster/riddle-{chapter}")), "100 7000")
        .unwrap();
    if chapter % 3 == 2 {
        learner.workbook(&format!("riddle {chapter} --give-up"));
        return;
    }
    for letter in 'a'..='e' {
        if learner.workbook(&format!("riddle {chapter} --guess {letter}")).contains("Right.") {
            return;
        }
        learner.expect_next(chapter, "cargo workbook riddle");
    }
    panic!("riddle {chapter} has no right answer");
}

fn a_learner_who_goes_on_to_the_next_lab_is_not_sent_back() {
    let mut learner = Learner::new();
    learner.solve_core(7);
    assert!(learner.expect_next(7, "7.10 ").contains("Or skip   cargo test -p lab-8 "));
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

fn the_page_that_runs_a_design_is_next_until_the_drill_passes() {
    let page = "ch09-run-your-design";
    let mut learner = Learner::new();
    let source = Repo::find().unwrap().path(format!("book/src/{page}.md"));
    assert!(fs::read_to_string(source).unwrap().starts_with("# Run your design\n"));

    learner.solve_core(9);
    assert!(!learner.expect_next(9, "9.11 ").contains(page));

    learner.finish_design(9, "9.11");
    let screen = learner.expect_next(9, "Run your design ");
    assert!(screen.contains(page) && screen.contains("Or skip   cargo test -p lab-10 "), "{screen}");

    // A learner may take the drill before the design task, and must still hear of the page.
    learner.pass_drill(9);
    assert!(learner.expect_next(9, "cargo workbook riddle 9 ").contains(page));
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
    learner.expect_next(1, "1.10 ");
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
