//! Tests the design task: alternative answers, known mistakes, and the stars that each earns.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/4.10.rs"]
mod starter;

mod mistakes;
mod redis;
mod witness;

use design::launch;
use mistakes::{Process as Wrong, *};
use solution_4::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::{compare, earns, loses, loses_when_targeted};
use storm::tasks::Watchers;

#[test]
fn the_correct_base_design_meets_all_criteria() {
    earns::<Watchers>("no mistake", launch::<Wrong<0>>);
}

#[test]
fn each_faulty_design_fails_the_expected_criterion() {
    let at_work = "but it is at work";
    loses::<Watchers>("the starter", launch::<starter::Process>, Safe, at_work);
    loses::<Watchers>("nobody else is asked", launch::<Wrong<ALONE>>, Safe, at_work);
    loses::<Watchers>("two are enough", launch::<Wrong<TWO_ARE_ENOUGH>>, Safe, at_work);
    loses::<Watchers>("complaints count for ever", launch::<Wrong<NEVER_FORGETS>>, Safe, at_work);
    loses::<Watchers>("a second of silence is death", launch::<Wrong<HASTY>>, Safe, at_work);
    loses::<Watchers>("once dead, always dead", launch::<Wrong<NO_WAY_BACK>>, Safe, "still says");
    let unnoticed = "no sentinel has noticed";
    loses::<Watchers>("all five must agree", launch::<Wrong<ALL_MUST_AGREE>>, Safe, unnoticed);
    loses::<Watchers>("six seconds of patience", launch::<Wrong<LAZY>>, Live, "are allowed");
    loses::<Watchers>("a complaint is sent once", launch::<Wrong<SAID_ONCE>>, Safe, unnoticed);
    loses::<Watchers>("too little patience", launch::<Wrong<JUMPY>>, Lean, "the master stood still until");
    loses::<Watchers>("ten pings a second", launch::<Wrong<RESTLESS>>, Lean, "`Ping`");
}

#[test]
fn targeted_faults_find_bugs_that_random_faults_miss() {
    loses_when_targeted::<Watchers>(
        "the timeout grows with each false alarm",
        launch::<Wrong<TIMEOUT_GROWS>>,
        Live,
        "noticed in time",
    );
}

#[test]
fn alternative_designs_have_the_scores_and_costs_shown_in_the_book() {
    compare::<Watchers>(
        "dead-or-slow",
        "Dead or slow, three ways",
        &[
            ("complaints, as in the reference", launch::<Reference>),
            ("pings, questions and hellos, as Redis's sentinels have them", launch::<redis::Process>),
            ("one greeting at a time, and one witness is enough", launch::<witness::Process>),
        ],
    );
}
