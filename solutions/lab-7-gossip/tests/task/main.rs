//! Tests the design task of lab 7 with alternative answers and known mistakes.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/7.10.rs"]
mod starter;

mod mistakes;
mod planted;
mod redis;
mod reliable_broadcast;
mod ring;

use core_types::Rng;
use design::failure_gossip::FailureGossip;
use design::{Launch, launch};
use mistakes::{Process as Wrong, *};
use solution_7::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::stages::pass_every_stage;
use storm::answers::{compare, loses, loses_when_long, loses_when_targeted};
use storm::tasks::failure_gossip::FailureGossipWorld;
use storm::{End, LONG, World, run};

const NEVER_ARRIVES: &str = "The news of a death reaches every live node.";
const FORGOTTEN: &str = "reaches every live node\nNews(";
const NOT_REPEATED: &str = "and then crashed, which erases its reports";

#[test]
fn correct_designs_pass_every_stage() {
    pass_every_stage::<FailureGossipWorld>(&[
        ("the reference", launch::<Reference>),
        ("a ring", launch::<ring::Process>),
        ("reliable broadcast", launch::<reliable_broadcast::Process>),
        ("Redis's packets", launch::<redis::Process>),
        ("everybody tells everybody", launch::<Wrong<TELLS_ALL>>),
        ("compared without a pause", launch::<Wrong<RESTLESS>>),
    ]);
}

#[test]
fn news_that_never_arrives_is_not_live() {
    loses::<FailureGossipWorld>("the starter", launch::<starter::Process>, Live, "10000ms after the storm");
    loses::<FailureGossipWorld>("deaths are not saved", launch::<Wrong<NOT_SAVED>>, Live, "0 of 99 nodes");
    loses::<FailureGossipWorld>("no anti-entropy", launch::<Wrong<NEVER_COMPARES>>, Live, NEVER_ARRIVES);
}

#[test]
fn the_verdict_says_when_a_report_is_not_repeated_after_a_restart() {
    loses::<FailureGossipWorld>("no report in start", launch::<Wrong<SILENT_RETURN>>, Live, NOT_REPEATED);
}

#[test]
fn slow_or_costly_designs_fail_the_liveness_or_cost_criterion() {
    loses::<FailureGossipWorld>("compared too rarely", launch::<Wrong<RARELY>>, Live, "does not report that");
    loses::<FailureGossipWorld>("everybody tells everybody", launch::<Wrong<TELLS_ALL>>, Lean, "`News`");
    loses::<FailureGossipWorld>("compared without a pause", launch::<Wrong<RESTLESS>>, Lean, "`News`");
    loses::<FailureGossipWorld>(
        "one node notifies all until they reply",
        launch::<reliable_broadcast::Process>,
        Lean,
        "`Died`",
    );
}

#[test]
fn targeted_faults_find_bugs_that_random_faults_miss() {
    loses_when_targeted::<FailureGossipWorld>(
        "a message holds at most four deaths",
        launch::<Wrong<FOUR_AT_MOST>>,
        Live,
        NEVER_ARRIVES,
    );
}

#[test]
fn reporting_a_live_node_fails_the_safety_criterion() {
    let live = "No live node is reported dead.\nreports Dead(";
    loses::<FailureGossipWorld>("silence counts as a death", launch::<Wrong<SILENCE_IS_DEATH>>, Safe, live);
}

#[test]
fn long_storms_find_designs_that_forget_or_run_out() {
    loses_when_long::<FailureGossipWorld>(
        "a message holds the last ten deaths",
        launch::<Wrong<LAST_TEN>>,
        Live,
        FORGOTTEN,
    );
    loses_when_long::<FailureGossipWorld>(
        "old news is not passed on",
        launch::<Wrong<EXPIRES>>,
        Live,
        FORGOTTEN,
    );
}

#[test]
fn a_one_way_cut_finds_a_design_that_gives_up() {
    let design = launch::<Wrong<GIVES_UP>>;
    assert_eq!(failed_long_storms(design), [2]);
    loses_when_long::<FailureGossipWorld>("a node that is not heard gives up", design, Live, FORGOTTEN);
}

#[test]
fn a_return_between_deaths_finds_a_queue_that_overflows() {
    assert_eq!(failed_long_storms(launch::<reliable_broadcast::Process<16>>), [3]);
}

#[test]
fn diverged_halves_find_a_design_that_does_not_merge() {
    let design = launch::<Wrong<IGNORES_STALE>>;
    assert_eq!(failed_long_storms(design), [4]);
    loses_when_long::<FailureGossipWorld>(
        "a list that lacks many deaths is ignored",
        design,
        Live,
        FORGOTTEN,
    );
}

/// The numbers of the long storms in which the design breaks a promise.
fn failed_long_storms(design: Launch<FailureGossip>) -> Vec<u64> {
    let fails = |number: &u64| {
        let seed = LONG.start + number;
        let schedule = FailureGossipWorld::long(*number, &mut Rng::new(seed));
        matches!(run::<FailureGossipWorld>(design, seed, &schedule, None, None).end, End::Lost(_))
    };
    (0..FailureGossipWorld::LONG_RUNS).filter(fails).collect()
}

#[test]
fn alternative_designs_have_the_scores_and_costs_shown_in_the_book() {
    compare::<FailureGossipWorld>(
        "everybody-knows",
        "Spreading failure reports: four designs",
        &[
            ("notify four nodes, then compare, as in the reference", launch::<Reference>),
            ("forward along a ring", launch::<ring::Process>),
            ("one node notifies all until they reply", launch::<reliable_broadcast::Process>),
            ("the same with Redis's packets and heartbeats", launch::<redis::Process>),
        ],
    );
}

/// This task's storms are the longest, so the usual limit on calls would end them first.
#[test]
fn a_request_for_more_storms_runs_all_of_them() {
    let request = storm::Request { seeds: 700, only: None, until: None };
    let mut last_random = 0;
    storm::judge::<FailureGossipWorld>(launch::<Reference>, request, &mut |seed| {
        if seed < storm::FIRST_TARGETED {
            last_random = last_random.max(seed);
        }
    });
    assert_eq!(last_random, 699);
}
