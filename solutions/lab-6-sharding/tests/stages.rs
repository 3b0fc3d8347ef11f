//! Tests the worked designs of the design task's stages, and records the book's figures from them.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../exercises/6.10-stage-1.rs"]
mod stage_1;
#[path = "../exercises/6.10-stage-2.rs"]
mod stage_2;
#[path = "../exercises/6.10.rs"]
mod starter;

use design::minimal_movement::{MinimalMovement, hash};
use design::{Launch, launch};
use storm::Star::Lean;
use storm::answers::figure::{pick, record};
use storm::answers::loses;
use storm::answers::stages::pass_every_stage;
use storm::tasks::minimal_movement::MinimalMovementWorld;
use storm::{DEFAULT_SEEDS, Request, judge};

/// Asserts that the score stops at this stage, and that its verdict is about this rule.
fn assert_fails(design: Launch<MinimalMovement>, stage: &str, rule: &str) {
    let request = Request { seeds: DEFAULT_SEEDS, only: None, until: None };
    let judgement = judge::<MinimalMovementWorld>(design, request, &mut |_| ());
    assert_eq!(judgement.stage.map(|red| red.name), Some(stage));

    let shown = judgement.shown.expect("a red stage has a verdict");
    let verdict = storm::report(&shown, false);
    println!("{verdict}");
    assert!(verdict.contains(rule), "{verdict}");
}

#[test]
fn the_starter_fails_stage_1() {
    assert_fails(launch::<starter::Process>, "lists in different orders", "the clients disagree");
}

#[test]
fn the_design_of_stage_1_fails_stage_2() {
    assert_fails(launch::<stage_1::Process>, "servers of different sizes", "overloads a server");
}

/// In this task, the last worked design is already safe and live, so it fails "all faults" only on a cost.
#[test]
fn the_design_of_stage_2_moves_too_many_keys() {
    let (name, design) = ("the design of stage 2", launch::<stage_2::Process>);
    pass_every_stage::<MinimalMovementWorld>(&[(name, design)]);
    loses::<MinimalMovementWorld>(
        name,
        design,
        Lean,
        "moved between servers that were there before and after",
    );
}

#[test]
fn the_figure_of_stage_1_is_up_to_date() {
    assert_eq!(hash(0) % 4, 3, "the labels say that key 0 goes to the last of four servers");
    record::<MinimalMovementWorld>(
        "6.10",
        1,
        launch::<starter::Process>,
        &[
            pick("client 1 is told: [s4 (8 GB), s3 (8 GB), s2 (8 GB), s1 (8 GB)]", "s4, s3, s2, s1")
                .client("operator"),
            pick("client 1 reports s1: 255", "key 0 goes to s1"),
            pick("client 0 is told: [s3 (8 GB), s2 (8 GB), s1 (8 GB), s4 (8 GB)]", "s3, s2, s1, s4")
                .client("operator"),
            pick("client 0 reports s1: 244, s2: 241, s3: 260, s4: 255", "key 0 goes to s4"),
            pick("the time is up", "the deadline passes").mark("the clients disagree"),
        ],
    );
}

#[test]
fn the_figure_of_stage_2_is_up_to_date() {
    let list = "is told: [s5 (8 GB), s8 (2 GB), s6 (3 GB), s7 (5 GB)]";
    let placement = "reports s5: 260, s6: 241, s7: 244, s8: 255";
    record::<MinimalMovementWorld>(
        "6.10",
        2,
        launch::<stage_1::Process>,
        &[
            pick(list, "servers of 8, 2, 3 and 5 GB").client("operator"),
            pick(placement, "about 250 keys each"),
            pick(list, "servers of 8, 2, 3 and 5 GB").client("operator"),
            pick(placement, "about 250 keys each"),
            pick("the time is up", "the deadline passes").mark("the smallest server has 255 keys"),
        ],
    );
}
