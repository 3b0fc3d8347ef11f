//! Tests the design task: alternative answers, known mistakes, and the stars that each earns.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/1.10.rs"]
mod starter;

mod backlog;
mod mistakes;
mod planted;
mod redis;
mod stop_and_wait;

use design::launch;
use mistakes::{Process as Wrong, *};
use solution_1::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::stages::pass_every_stage;
use storm::answers::{compare, loses, loses_when_aimed, loses_when_long, loses_when_targeted};
use storm::tasks::replica_sync::ReplicaSyncWorld;

#[test]
fn correct_designs_pass_every_stage() {
    pass_every_stage::<ReplicaSyncWorld>(&[
        ("the reference", launch::<Reference>),
        ("a snapshot, then every write", launch::<redis::Process>),
        ("one message at a time", launch::<stop_and_wait::Process>),
        ("everything each time", launch::<Wrong<ALL_EACH_TIME>>),
        ("a question every 40 ms", launch::<Wrong<RESTLESS>>),
    ]);
}

#[test]
fn data_that_the_master_never_had_fails_the_safety_criterion() {
    let never = "The replica never has data that its master never had.";
    loses::<ReplicaSyncWorld>("the starter", launch::<starter::Process>, Safe, never);
    loses::<ReplicaSyncWorld>("old messages count", launch::<Wrong<UNNUMBERED>>, Safe, never);
    loses::<ReplicaSyncWorld>("a gap is not noticed", launch::<Wrong<GAP_IGNORED>>, Safe, never);
    loses::<ReplicaSyncWorld>("deleted keys are not sent", launch::<Wrong<DELETED_FORGOTTEN>>, Safe, never);
    loses::<ReplicaSyncWorld>("one key after the other", launch::<Wrong<KEY_BY_KEY>>, Safe, never);
}

#[test]
fn a_replica_that_never_catches_up_fails_the_liveness_criterion() {
    let soon = "the replica soon has what its master has";
    loses::<ReplicaSyncWorld>("nothing is sent again", launch::<Wrong<NEVER_AGAIN>>, Live, soon);
    loses::<ReplicaSyncWorld>(
        "a replica that has forgotten is not believed",
        launch::<Wrong<CONFIRMED_FOR_EVER>>,
        Live,
        soon,
    );
}

#[test]
fn excess_traffic_fails_the_cost_criterion() {
    loses::<ReplicaSyncWorld>(
        "everything each time",
        launch::<Wrong<ALL_EACH_TIME>>,
        Lean,
        "`Copy` messages of",
    );
    loses::<ReplicaSyncWorld>(
        "a question every 40 ms",
        launch::<Wrong<RESTLESS>>,
        Lean,
        "`Confirm` messages",
    );
}

#[test]
fn targeted_faults_find_bugs_that_random_faults_miss() {
    loses_when_targeted::<ReplicaSyncWorld>(
        "deletions are forgotten after a few seconds",
        launch::<Wrong<DELETIONS_EXPIRE>>,
        Safe,
        "never had",
    );
    loses_when_targeted::<ReplicaSyncWorld>(
        "an empty copy is not reported",
        launch::<Wrong<EMPTY_NOT_REPORTED>>,
        Live,
        "soon has",
    );
}

#[test]
fn a_report_from_before_a_crash_does_not_count() {
    let design = launch::<Wrong<ACKED_UNSAVED>>;
    loses_when_aimed::<ReplicaSyncWorld>(
        "acknowledged, but not saved",
        design,
        Live,
        "reports its data when it starts",
    );
}

#[test]
fn long_storms_find_designs_that_forget_or_run_out() {
    let soon = "soon has";
    loses_when_long::<ReplicaSyncWorld>(
        "no full synchronisation",
        launch::<Wrong<BOUNDED_BACKLOG>>,
        Live,
        "soon has\nConfirm(",
    );
    loses_when_long::<ReplicaSyncWorld>(
        "a counter of one byte",
        launch::<Wrong<SMALL_COUNTER>>,
        Live,
        "soon has\nCopy {",
    );
    loses_when_long::<ReplicaSyncWorld>(
        "the backoff has no limit",
        launch::<Wrong<UNLIMITED_BACKOFF>>,
        Live,
        soon,
    );
    loses_when_long::<ReplicaSyncWorld>("the replica gives up", launch::<Wrong<GIVES_UP>>, Live, soon);
}

#[test]
fn alternative_designs_have_the_scores_and_costs_shown_in_the_book() {
    compare::<ReplicaSyncWorld>(
        "true-copy",
        "Keeping a replica in sync: three designs",
        &[
            ("the keys changed since a version, as in the reference", launch::<Reference>),
            ("a snapshot, then every write, as in Redis", launch::<redis::Process>),
            ("one message at a time", launch::<stop_and_wait::Process>),
        ],
    );
}
