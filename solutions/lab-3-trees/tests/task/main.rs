//! Tests the design task: alternative answers, known mistakes, and the stars that each earns.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/3.9.rs"]
mod starter;

mod mistakes;
mod planted;
mod reorder_buffer;
mod two_trees;

use design::launch;
use mistakes::{Process as Wrong, *};
use solution_3::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::stages::pass_every_stage;
use storm::answers::{compare, loses, loses_when_aimed, loses_when_long, loses_when_targeted};
use storm::tasks::thirty_replicas::ThirtyReplicasWorld;

/// The designs with planted bugs are tried in their own tests.
#[test]
fn correct_designs_pass_every_stage() {
    pass_every_stage::<ThirtyReplicasWorld>(&[
        ("the reference", launch::<Reference>),
        ("two trees", launch::<two_trees::Process>),
        ("a tree whose nodes ask their ancestors", launch::<Wrong<NONE>>),
        ("each node feeds one", launch::<Wrong<CHAIN>>),
        ("writes wait at the master", launch::<Wrong<BATCHES>>),
    ]);
}

#[test]
fn each_faulty_design_fails_the_expected_criterion() {
    let twice = "for the second time";
    loses::<ThirtyReplicasWorld>(
        "the starter",
        launch::<starter::Process>,
        Safe,
        "comes before that and is missing",
    );
    loses::<ThirtyReplicasWorld>("what is known is added again", launch::<Wrong<TWICE>>, Safe, twice);
    let gap = "comes before that and is missing";
    loses::<ThirtyReplicasWorld>("what is missing is passed over", launch::<Wrong<GAPS>>, Safe, gap);
    loses::<ThirtyReplicasWorld>(
        "nothing is done",
        launch::<Wrong<IDLE>>,
        Live,
        "the master has not added it",
    );
    loses::<ThirtyReplicasWorld>(
        "the master passes over what clients write",
        launch::<Wrong<DEAF>>,
        Live,
        "the master has not added it",
    );
    let died = "When a replica has died";
    loses::<ThirtyReplicasWorld>(
        "what is lost is lost",
        launch::<Wrong<NEVER_ASKS>>,
        Live,
        "soon has everything",
    );
    loses::<ThirtyReplicasWorld>("a replica knows one node to ask", launch::<Wrong<ONE_SOURCE>>, Live, died);
    let busy = "master has too much to send";
    loses::<ThirtyReplicasWorld>(
        "whoever has asked the master is fed by it for ever",
        launch::<Wrong<MASTER_FOR_EVER>>,
        Live,
        busy,
    );
    loses::<ThirtyReplicasWorld>(
        "the master feeds all",
        launch::<Wrong<STAR>>,
        Live,
        &format!("{busy}\nmaster  → node"),
    );
    loses::<ThirtyReplicasWorld>(
        "each node feeds one",
        launch::<Wrong<CHAIN>>,
        Lean,
        "the last to get it was",
    );
}

#[test]
fn the_master_is_judged_by_what_the_clients_wrote() {
    loses::<ThirtyReplicasWorld>(
        "a burst is dropped",
        launch::<Wrong<DROPS_BURSTS>>,
        Live,
        "adds every write",
    );
    loses::<ThirtyReplicasWorld>(
        "the master makes up a write",
        launch::<Wrong<INVENTS>>,
        Safe,
        "no client has written",
    );
    loses::<ThirtyReplicasWorld>(
        "writes wait at the master",
        launch::<Wrong<BATCHES>>,
        Lean,
        "waiting for an alarm",
    );
}

#[test]
fn a_report_from_before_a_crash_does_not_count() {
    let again = "must load or fetch every write after a restart, and report it again";
    loses::<ThirtyReplicasWorld>(
        "the offset is saved, and the copy is not",
        launch::<Wrong<OFFSET_SAVED>>,
        Safe,
        again,
    );
}

#[test]
fn long_storms_find_designs_that_forget_or_run_out() {
    let soon = "soon has everything";
    loses_when_long::<ThirtyReplicasWorld>(
        "no full synchronisation",
        launch::<Wrong<BOUNDED_BACKLOG>>,
        Live,
        "soon has everything\nAsk {",
    );
    loses_when_long::<ThirtyReplicasWorld>(
        "the backoff has no limit",
        launch::<Wrong<UNLIMITED_BACKOFF>>,
        Live,
        soon,
    );
}

#[test]
fn targeted_faults_find_bugs_that_random_faults_miss() {
    loses_when_targeted::<ThirtyReplicasWorld>(
        "a restarted replica asks only other replicas",
        launch::<Wrong<RECOVERS_FROM_PEERS>>,
        Live,
        "soon has everything",
    );
}

#[test]
fn aimed_faults_find_bugs_that_the_other_storms_miss() {
    loses_when_aimed::<ThirtyReplicasWorld>(
        "a gap is filled only when the parent is silent",
        launch::<Wrong<WAITS_FOR_SILENCE>>,
        Live,
        "while clients keep writing\nNew { first: 32",
    );
}

#[test]
fn alternative_designs_have_the_scores_and_costs_shown_in_the_book() {
    compare::<ThirtyReplicasWorld>(
        "feed-thirty",
        "Thirty replicas: three designs",
        &[
            ("a tree that repairs itself, as in the reference", launch::<Reference>),
            ("a fixed tree, as in Redis", launch::<Wrong<ONE_SOURCE>>),
            ("two trees, and each write through both", launch::<two_trees::Process>),
        ],
    );
}
