//! Tests the design task of lab 6 with alternative answers and known mistakes.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/6.10.rs"]
mod starter;

mod ketama;
mod mistakes;
mod peers;
mod per_gigabyte;
mod planted;
mod ring;
mod table;

use design::minimal_movement::{MinimalMovement, Server};
use design::{Member, launch};
use mistakes::{Process as Wrong, *};
use solution_6::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::stages::pass_every_stage;
use storm::answers::{compare, earns, loses, loses_when_long, loses_when_targeted};
use storm::tasks::minimal_movement::MinimalMovementWorld;

#[test]
fn correct_designs_pass_every_stage() {
    pass_every_stage::<MinimalMovementWorld>(&[
        ("the reference", launch::<Reference>),
        ("a score for each gigabyte", launch::<per_gigabyte::Process>),
        ("a ring with points for each gigabyte", launch::<ring::Process>),
        ("the ring of the exercises", launch::<ketama::Process>),
        ("a shared table", launch::<table::Process>),
        ("modulo hashing", launch::<Wrong<REMAINDER>>),
    ]);
}

#[test]
fn the_technique_in_the_book_earns_all_stars() {
    earns::<MinimalMovementWorld>("a score for each gigabyte", launch::<per_gigabyte::Process>);
}

#[test]
fn each_faulty_design_fails_the_expected_criterion() {
    let (two, share) = ("the clients disagree on", "so its share is");
    loses::<MinimalMovementWorld>("the starter", launch::<starter::Process>, Safe, share);
    loses::<MinimalMovementWorld>(
        "each client goes on from what it remembers",
        launch::<Wrong<REMEMBERS>>,
        Live,
        two,
    );
    loses::<MinimalMovementWorld>("each client draws lots", launch::<Wrong<DRAWS>>, Live, two);
    loses::<MinimalMovementWorld>("sizes do not count", launch::<Wrong<ALL_EQUAL>>, Safe, share);
    loses::<MinimalMovementWorld>(
        "key and server are not mixed well",
        launch::<Wrong<HALF_MIXED>>,
        Safe,
        share,
    );
    loses::<MinimalMovementWorld>("a ring with few points", launch::<Wrong<FEW_POINTS>>, Safe, share);
    loses::<MinimalMovementWorld>(
        "the smallest servers get no keys",
        launch::<Wrong<SMALL_UNUSED>>,
        Live,
        "a quarter of its share",
    );
    let between = "moved between servers that were there before and after";
    loses::<MinimalMovementWorld>("modulo hashing", launch::<Wrong<REMAINDER>>, Lean, between);
    loses::<MinimalMovementWorld>(
        "how many points a server has depends on the others",
        launch::<ketama::Process>,
        Lean,
        between,
    );
}

/// Gives both clients two servers of 2 GB, and then the same list with 8 GB for the second. So the share of
/// the first falls from 500 keys to 200.
fn a_share_shrinks<M: Member<Task = MinimalMovement>>() {
    storm::test::<M>(|storm| {
        // After a long storm, the clients get its last list again.
        storm.seed(storm::LONG.start);
        for size in [2, 8] {
            for client in ["client 0", "client 1"] {
                storm.request(client, vec![Server { id: 1, size: 2 }, Server { id: 2, size }]);
            }
            storm.wait(500);
        }
    });
}

#[test]
#[should_panic(expected = "but their placement is uneven\n      \
                           this counts as not live, rather than unsafe, because its share was once 500")]
fn a_verdict_on_balance_says_that_the_placement_is_uneven() {
    a_share_shrinks::<Wrong<ALL_EQUAL>>();
}

#[test]
#[should_panic(expected = "client 0 has not reported since the latest list was sent")]
fn a_verdict_on_balance_says_that_a_client_is_late() {
    a_share_shrinks::<Wrong<REPORT_NOT_REPEATED>>();
}

#[test]
fn targeted_faults_find_bugs_that_random_faults_miss() {
    loses_when_targeted::<MinimalMovementWorld>(
        "a very short list is ignored",
        launch::<Wrong<SHORT_LIST_IGNORED>>,
        Live,
        "that server exists",
    );
    loses_when_targeted::<MinimalMovementWorld>(
        "no report after a restart",
        launch::<Wrong<REPORT_NOT_REPEATED>>,
        Live,
        "it must be repeated after the restart",
    );
}

#[test]
fn long_storms_find_designs_that_forget_or_run_out() {
    loses_when_long::<MinimalMovementWorld>(
        "a server's ID has six bits",
        launch::<Wrong<SMALL_IDS>>,
        Live,
        "which does not exist",
    );
}

#[test]
fn alternative_designs_have_the_scores_and_costs_shown_in_the_book() {
    compare::<MinimalMovementWorld>(
        "move-little",
        "Key placement: four designs",
        &[
            ("rendezvous hashing, as in the reference", launch::<Reference>),
            ("a ring with points for each gigabyte", launch::<ring::Process>),
            ("the ring of the exercises, as in Twemproxy", launch::<ketama::Process>),
            ("a table that the clients share, as in Redis Cluster", launch::<table::Process>),
        ],
    );
}
