//! Tests the design task of lab 9 with alternative answers and known mistakes.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/9.11.rs"]
mod starter;

mod odd_even;
mod planted;
mod redis;
mod vote_per_ticket;
mod votes;

use core_types::Rng;
use design::launch;
use solution_9::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::stages::pass_every_stage;
use storm::answers::{compare, judged, loses, loses_when_aimed, loses_when_long, loses_when_targeted};
use storm::tasks::lossless_failover::LosslessFailoverWorld;
use storm::{End, Lost, World, run};
use trace::Kind;
use votes::{Process as Votes, *};

#[test]
fn correct_designs_pass_every_stage() {
    pass_every_stage::<LosslessFailoverWorld>(&[
        ("the reference", launch::<Reference>),
        ("votes", launch::<Votes<NONE>>),
        ("sold with the next beat", launch::<Votes<ON_THE_BEAT>>),
        ("a majority for each ticket", launch::<vote_per_ticket::Process>),
    ]);
}

#[test]
fn each_faulty_design_fails_the_expected_criterion() {
    let twice = "No ticket is sold twice.";
    loses::<LosslessFailoverWorld>("the starter", launch::<starter::Process>, Safe, twice);
    loses::<LosslessFailoverWorld>("sold before it is written", launch::<Votes<AT_ONCE>>, Safe, twice);
    loses::<LosslessFailoverWorld>("written in memory alone", launch::<Votes<NOT_SAVED>>, Safe, twice);
    loses::<LosslessFailoverWorld>("any copy may win", launch::<Votes<ANY_COPY>>, Safe, twice);
    loses::<LosslessFailoverWorld>("a former owner is served", launch::<Votes<ANY_EPOCH>>, Safe, twice);
    loses::<LosslessFailoverWorld>(
        "a late message counts",
        launch::<Votes<LAST_COUNTS>>,
        Safe,
        "No ticket is sold twice.\nms) Own { epoch: 1, tickets: 0 }",
    );
    loses::<LosslessFailoverWorld>("a thousand further", launch::<Votes<LEAP>>, Safe, "No ticket is greater");
    loses::<LosslessFailoverWorld>(
        "all must have written",
        launch::<Votes<ALL_MUST_WRITE>>,
        Live,
        "has died\nWritten { epoch: 2, tickets: 48 }",
    );
    loses::<LosslessFailoverWorld>(
        "sold with the next beat",
        launch::<Votes<ON_THE_BEAT>>,
        Lean,
        "alarm after 100ms: sends `Own`",
    );
}

#[test]
fn targeted_faults_find_bugs_that_random_faults_miss() {
    loses_when_targeted::<LosslessFailoverWorld>(
        "votes are not saved",
        launch::<Votes<VOTE_NOT_SAVED>>,
        Safe,
        "sold twice",
    );
}

#[test]
fn aimed_faults_find_bugs_that_the_other_storms_miss() {
    loses_when_aimed::<LosslessFailoverWorld>(
        "a ticket is confirmed before it is saved",
        launch::<Votes<CONFIRMED_FIRST>>,
        Safe,
        "sold twice",
    );
}

#[test]
fn saves_on_every_heartbeat_do_not_hide_an_old_vote() {
    let judgement = judged::<LosslessFailoverWorld>(launch::<Votes<OLD_VOTE_COUNTS>>);
    let shown = judgement.shown.expect("a ticket is sold twice");
    let timeline = shown.story.to_text();
    assert!(timeline.lines().any(|line| line.contains("sent at") && line.contains("Vote {")), "{timeline}");
    assert!(timeline.lines().count() <= 80, "{timeline}");
    let is_sale = |index: &&usize| matches!(&shown.story.events[**index].kind, Kind::State { label, .. } if label.contains("has ticket"));
    assert_eq!(shown.violation.iter().filter(is_sale).count(), 2, "both sales are marked");
}

#[test]
fn the_slot_has_one_counter_and_all_clients_find_it() {
    loses::<LosslessFailoverWorld>(
        "odd and even tickets",
        launch::<odd_even::Process>,
        Safe,
        "does not go back\nhas ticket 2",
    );
    loses::<LosslessFailoverWorld>(
        "no redirection",
        launch::<Votes<NO_REDIRECTION>>,
        Live,
        "all clients find it\na ticket for",
    );
}

#[test]
fn long_storms_find_designs_that_forget_or_run_out() {
    loses_when_long::<LosslessFailoverWorld>(
        "a bounded backlog",
        launch::<Votes<BOUNDED_BACKLOG>>,
        Live,
        "has died\nOwn {",
    );
    loses_when_long::<LosslessFailoverWorld>(
        "a candidate gives up",
        launch::<Votes<GIVES_UP>>,
        Live,
        "all clients find it\nAsk {",
    );
    loses_when_long::<LosslessFailoverWorld>(
        "every sale needs node 2",
        launch::<Votes<FIXED_WITNESS>>,
        Live,
        "When a replica has died\nnow a replica crashes",
    );
}

#[test]
fn alternative_designs_have_the_scores_and_costs_shown_in_the_book() {
    let redis =
        format!("as Redis Cluster does it: in {} of 200 storms a ticket is sold twice", unsafe_storms());
    compare::<LosslessFailoverWorld>(
        "better-copy",
        "Failover without duplicate tickets: four designs",
        &[
            ("taking turns, with a majority behind each ticket", launch::<Reference>),
            (&redis, launch::<redis::Process>),
            ("votes for the newer copy, and a heartbeat every 100 ms", launch::<Votes<NONE>>),
            ("a majority for each ticket, and no election", launch::<vote_per_ticket::Process>),
        ],
    );
}

/// Counts the storms in which the model of Redis breaks the promise.
fn unsafe_storms() -> usize {
    let breaks = |seed: &u64| {
        let schedule = LosslessFailoverWorld::schedule(&mut Rng::new(*seed));
        let run = run::<LosslessFailoverWorld>(launch::<redis::Process>, *seed, &schedule, None, None);
        matches!(run.end, End::Lost(Lost { star: Safe, .. }))
    };
    (0..200).filter(breaks).count()
}
