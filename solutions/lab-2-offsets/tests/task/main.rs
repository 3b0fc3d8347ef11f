//! Tests the design task: alternative answers, known mistakes, and the stars that each earns.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/2.10.rs"]
mod starter;

mod bounds;
mod mistakes;
mod planted;
mod prefix_hashes;
mod redis;

use design::launch;
use mistakes::{Process as Wrong, *};
use solution_2::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::stages::pass_every_stage;
use storm::answers::{compare, loses, loses_when_long, loses_when_targeted};
use storm::tasks::catch_up::CatchUpWorld;

#[test]
fn correct_designs_pass_every_stage() {
    pass_every_stage::<CatchUpWorld>(&[
        ("the reference", launch::<Reference>),
        ("Redis's design", launch::<redis::Process>),
        ("hashes of prefixes", launch::<prefix_hashes::Process>),
        ("chained checksums", launch::<bounds::Correct>),
        ("an ID for each term", launch::<Wrong<NONE>>),
        ("everything again", launch::<Wrong<ALL_AGAIN>>),
        ("a question every 50 ms", launch::<Wrong<RESTLESS>>),
    ]);
}

#[test]
fn mixing_two_histories_fails_the_safety_criterion() {
    let mix = "No node ever mixes two histories.";
    loses::<CatchUpWorld>("the starter", launch::<starter::Process>, Safe, mix);
    loses::<CatchUpWorld>("a new master keeps the old ID", launch::<Wrong<NO_NEW_ID>>, Safe, mix);
    loses::<CatchUpWorld>("IDs are counted", launch::<Wrong<COUNTED_IDS>>, Safe, mix);
    loses::<CatchUpWorld>("writes leave before they are saved", launch::<Wrong<SENT_FIRST>>, Safe, mix);
    loses::<CatchUpWorld>("a gap is not noticed", launch::<Wrong<GAP_IGNORED>>, Safe, mix);
}

#[test]
fn losing_reported_writes_fails_the_safety_criterion() {
    let lost = "A master never loses what it has reported.";
    loses::<CatchUpWorld>("the role is not saved", launch::<Wrong<ROLE_FORGOTTEN>>, Safe, lost);
    loses::<CatchUpWorld>("writes are taken from anybody", launch::<Wrong<FROM_ANYBODY>>, Safe, lost);
}

#[test]
fn a_missing_report_of_a_replica_is_not_blamed_on_its_term_as_master() {
    let cause = "it did not report a change while it was a replica";
    loses::<CatchUpWorld>("a truncation is not reported", launch::<Wrong<SILENT_TRUNCATION>>, Safe, cause);
}

#[test]
fn a_replica_that_never_catches_up_fails_the_liveness_criterion() {
    let soon = "all nodes soon have what the master has";
    loses::<CatchUpWorld>("more data win", launch::<Wrong<LONGER_WINS>>, Live, soon);
    loses::<CatchUpWorld>("a replica asks only once", launch::<Wrong<ASKS_ONCE>>, Live, soon);
}

#[test]
fn only_a_master_accepts_writes_and_it_accepts_all() {
    let (ignores, accepts) = ("A replica ignores what", "A master accepts what");
    loses::<CatchUpWorld>("a replica accepts writes", launch::<Wrong<REPLICA_ACCEPTS>>, Safe, ignores);
    loses::<CatchUpWorld>("a lone master drops writes", launch::<Wrong<DROPS_WHEN_ALONE>>, Live, accepts);
}

#[test]
fn a_report_from_before_a_crash_does_not_count() {
    let starts = "reports its list when it starts";
    loses::<CatchUpWorld>("no report at startup", launch::<Wrong<SILENT_RESTART>>, Live, starts);
}

#[test]
fn long_storms_find_designs_that_forget_or_run_out() {
    let soon = "all nodes soon have\nHave {";
    loses_when_long::<CatchUpWorld>("no full synchronisation", launch::<Wrong<BOUNDED_BACKLOG>>, Live, soon);
    loses_when_long::<CatchUpWorld>("only recent terms are served", launch::<Wrong<FEW_TERMS>>, Live, soon);
    loses_when_long::<CatchUpWorld>(
        "the backoff has no limit",
        launch::<Wrong<UNLIMITED_BACKOFF>>,
        Live,
        soon,
    );
}

#[test]
fn a_long_storm_makes_replicas_discard_many_terms() {
    let soon = "all nodes soon have\nHave {";
    loses_when_long::<CatchUpWorld>("few terms are undone", launch::<Wrong<FEW_TERMS_DISCARDED>>, Live, soon);
}

#[test]
fn excess_traffic_fails_the_cost_criterion() {
    loses::<CatchUpWorld>("everything again", launch::<Wrong<ALL_AGAIN>>, Lean, "`Next` messages of");
    loses::<CatchUpWorld>("a question every 50 ms", launch::<Wrong<RESTLESS>>, Lean, "`Have` messages");
}

#[test]
fn targeted_faults_find_bugs_that_random_faults_miss() {
    loses_when_targeted::<CatchUpWorld>(
        "a term has its node's ID",
        launch::<Wrong<NAMED_AFTER_NODE>>,
        Safe,
        "mixes two histories",
    );
    loses_when_targeted::<CatchUpWorld>(
        "promotions are counted in memory",
        launch::<Wrong<COUNTER_NOT_SAVED>>,
        Safe,
        "mixes two histories",
    );
    loses_when_targeted::<CatchUpWorld>(
        "a promotion is saved only with the next write",
        launch::<Wrong<PROMOTION_NOT_SAVED>>,
        Safe,
        "A master never loses",
    );
}

#[test]
fn alternative_designs_have_the_scores_and_costs_shown_in_the_book() {
    compare::<CatchUpWorld>(
        "catch-up",
        "Partial resynchronisation: three designs",
        &[
            ("a new ID at each promotion, as in the reference", launch::<Reference>),
            ("two replication IDs and full resync, as in Redis", launch::<redis::Process>),
            ("checksums instead of IDs", launch::<prefix_hashes::Process>),
        ],
    );
}
