//! Tests the design task of lab 8 with alternative answers and known mistakes.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/8.11.rs"]
mod starter;

mod copy_first;
mod fetch;
mod mistakes;
mod planted;
mod redis;
mod stuck;

use design::launch;
use mistakes::{Process as Wrong, *};
use solution_8::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::stages::pass_every_stage;
use storm::answers::{compare, earns, loses, loses_when_aimed, loses_when_long, loses_when_targeted};
use storm::tasks::live_migration::LiveMigrationWorld;

#[test]
fn correct_designs_pass_every_stage() {
    pass_every_stage::<LiveMigrationWorld>(&[
        ("the reference", launch::<Reference>),
        ("as Redis does it", launch::<redis::Process>),
        ("the source sends", launch::<Wrong<NONE>>),
        ("all keys in one message", launch::<Wrong<ALL_AT_ONCE>>),
        ("copied first", launch::<copy_first::Process>),
        ("clients wait at the target", launch::<fetch::Process<false>>),
    ]);
}

#[test]
fn each_faulty_design_fails_the_expected_criterion() {
    let once = "No key is lost or duplicated.";
    loses::<LiveMigrationWorld>("the starter", launch::<starter::Process>, Safe, once);
    loses::<LiveMigrationWorld>(
        "counted until it has gone",
        launch::<Wrong<STILL_COUNTED>>,
        Safe,
        "No key is lost or duplicated.\n[Leaving(1)",
    );
    loses::<LiveMigrationWorld>("a late copy replaces the key", launch::<Wrong<COPIED_AGAIN>>, Safe, once);
    loses::<LiveMigrationWorld>("left in memory alone", launch::<Wrong<FORGETS_THAT_IT_LEFT>>, Safe, once);
    loses::<LiveMigrationWorld>("taken back after a while", launch::<Wrong<TAKEN_BACK>>, Safe, once);
    loses::<LiveMigrationWorld>(
        "the target skips ahead",
        launch::<Wrong<SKIPS_AHEAD>>,
        Safe,
        "No key has a greater value",
    );
    loses::<LiveMigrationWorld>(
        "retries fill the link",
        launch::<Wrong<HASTY_RETRIES>>,
        Live,
        "of them repeat earlier ones",
    );
    loses::<LiveMigrationWorld>(
        "all keys in one message",
        launch::<Wrong<ALL_AT_ONCE>>,
        Lean,
        "`Take` in transit",
    );
}

#[test]
fn a_key_that_is_on_no_disk_is_not_safe() {
    let on_disk = "Every key is always on some node's disk.";
    loses::<LiveMigrationWorld>("sent once", launch::<Wrong<SENT_ONCE>>, Safe, on_disk);
    loses::<LiveMigrationWorld>("confirmed, but not saved", launch::<Wrong<NOT_SAVED>>, Safe, on_disk);
}

#[test]
fn a_stuck_key_is_not_lost_even_if_it_is_saved_as_a_plain_number() {
    let moved = "all keys are on node 1\nFrozen";
    loses::<LiveMigrationWorld>("frozen forever", launch::<stuck::Process>, Live, moved);
}

#[test]
fn targeted_faults_find_bugs_that_random_faults_miss() {
    loses_when_targeted::<LiveMigrationWorld>(
        "recovery needs the former node",
        launch::<Wrong<NEEDS_FORMER_NODE>>,
        Live,
        "are on node 2\n~~Restarted~~",
    );
    loses_when_targeted::<LiveMigrationWorld>(
        "a late copy brings back a key that has moved on",
        launch::<Wrong<COMES_BACK>>,
        Safe,
        "is held back\nms) Take(",
    );
}

#[test]
fn an_aimed_crash_strikes_inside_a_request() {
    loses_when_aimed::<LiveMigrationWorld>(
        "the first key is sent before its state is saved",
        launch::<Wrong<FIRST_KEY_SAVED_LATE>>,
        Safe,
        "No key is lost or duplicated.",
    );
}

#[test]
fn long_storms_find_designs_that_forget_or_run_out() {
    let moved = "all keys are on node 1\nis switched off";
    loses_when_long::<LiveMigrationWorld>(
        "a key moves only when it is requested",
        launch::<Wrong<ON_DEMAND>>,
        Live,
        moved,
    );
    loses_when_long::<LiveMigrationWorld>(
        "the source gives up after 100 attempts",
        launch::<Wrong<GIVES_UP>>,
        Live,
        moved,
    );
}

#[test]
fn a_long_cut_finds_a_source_that_thaws_a_key() {
    earns::<LiveMigrationWorld>("clients wait at the target", launch::<fetch::Process<false>>);
    loses_when_long::<LiveMigrationWorld>(
        "a frozen key thaws after 10 s",
        launch::<fetch::Process<true>>,
        Safe,
        "No key is lost or duplicated.\n~~Fetch(",
    );
}

#[test]
fn alternative_designs_have_the_scores_and_costs_shown_in_the_book() {
    compare::<LiveMigrationWorld>(
        "moving-house",
        "Live slot migration: four designs",
        &[
            ("the new node fetches one key after the other", launch::<Reference>),
            ("as Redis does it: up to ten keys, and all clients wait", launch::<redis::Process>),
            ("the old node sends one key after the other", launch::<Wrong<NONE>>),
            ("the whole slot at once, copied first", launch::<copy_first::Process>),
        ],
    );
}
