//! Tests the design task: alternative answers, known mistakes, and the stars that each earns.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/5.9.rs"]
mod starter;

mod first_alive;
mod mistakes;
mod planted;
mod redis;
mod ring;
mod staggered;

use design::launch;
use mistakes::{Process as Wrong, *};
use solution_5::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::{compare, earns, loses, loses_when_aimed, loses_when_long, loses_when_targeted};
use storm::tasks::one_leader::OneLeaderWorld;

#[test]
fn each_faulty_design_fails_the_expected_criterion() {
    let two = "Never two leaders in one epoch.";
    loses::<OneLeaderWorld>("the starter", launch::<starter::Process>, Safe, two);
    loses::<OneLeaderWorld>("votes are not saved", launch::<Wrong<NOT_SAVED>>, Safe, two);
    loses::<OneLeaderWorld>("votes leave before they are saved", launch::<Wrong<SAVED_LATE>>, Safe, two);
    loses::<OneLeaderWorld>(
        "a vote that comes twice counts twice",
        launch::<Wrong<COUNTED_TWICE>>,
        Safe,
        two,
    );
    loses::<OneLeaderWorld>("two votes are enough", launch::<Wrong<TWO_VOTES>>, Safe, two);
    loses::<OneLeaderWorld>("all wait equally long", launch::<Wrong<IN_STEP>>, Live, "a new one\nAsk(3)");
    loses::<OneLeaderWorld>("a leader is for ever", launch::<Wrong<FOR_EVER>>, Live, "a new one");
    loses::<OneLeaderWorld>("a beat each 5 ms", launch::<Wrong<RESTLESS>>, Lean, "`Lead` messages");
}

#[test]
fn targeted_faults_find_bugs_that_random_faults_miss() {
    loses_when_targeted::<OneLeaderWorld>(
        "votes add up over epochs",
        launch::<staggered::Process<{ staggered::VOTES_ADD_UP }>>,
        Safe,
        "Never two leaders",
    );
    loses_when_targeted::<OneLeaderWorld>(
        "a vote from an earlier epoch counts",
        launch::<staggered::Process<{ staggered::OLD_VOTE_COUNTS }>>,
        Safe,
        "is held back",
    );
    loses_when_targeted::<OneLeaderWorld>(
        "a candidate does not save its own vote",
        launch::<Wrong<CANDIDACY_NOT_SAVED>>,
        Safe,
        "Never two leaders",
    );
    loses_when_targeted::<OneLeaderWorld>(
        "a request from an earlier epoch gets a vote",
        launch::<Wrong<STALE_REQUEST_GRANTED>>,
        Safe,
        "Never two leaders",
    );
    loses_when_targeted::<OneLeaderWorld>(
        "a leader needs four votes",
        launch::<Wrong<FOUR_VOTES>>,
        Live,
        "a new one\nVote(3)",
    );
}

#[test]
fn aimed_faults_find_bugs_that_the_other_storms_miss() {
    use staggered::{NONE, Process, SENT_FIRST};
    earns::<OneLeaderWorld>("no mistake", launch::<Process<NONE>>);
    loses_when_aimed::<OneLeaderWorld>(
        "a vote is sent before it is saved",
        launch::<Process<SENT_FIRST>>,
        Safe,
        "crashes before saving Disk",
    );
}

#[test]
fn a_new_leader_needs_a_greater_epoch() {
    let new = "The members soon settle on the leader of the greatest epoch.\nreports Leader";
    loses::<OneLeaderWorld>("the epoch is the leader's ID", launch::<first_alive::Process>, Live, new);
    loses::<OneLeaderWorld>("the epochs count down", launch::<Wrong<COUNTS_DOWN>>, Live, new);
}

#[test]
fn the_verdict_says_that_a_crash_erases_a_report() {
    let repeat = "it must be repeated after the restart\nreports Leader";
    loses::<OneLeaderWorld>("no report after a restart", launch::<Wrong<REPORT_NOT_REPEATED>>, Live, repeat);
}

#[test]
fn long_storms_find_designs_that_forget_or_run_out() {
    let agree = "soon agree on a\nAsk(";
    loses_when_long::<OneLeaderWorld>(
        "a candidate gives up after 50 attempts",
        launch::<Wrong<GIVES_UP>>,
        Live,
        agree,
    );
    loses_when_long::<OneLeaderWorld>("the epoch stops at 255", launch::<Wrong<SMALL_EPOCH>>, Live, agree);
}

#[test]
fn alternative_designs_have_the_scores_and_costs_shown_in_the_book() {
    compare::<OneLeaderWorld>(
        "one-leader",
        "Leader election: three designs",
        &[
            ("votes, as in the reference", launch::<Reference>),
            ("votes, with the delays of Redis Sentinel", launch::<redis::Process>),
            ("taking turns, without a vote", launch::<ring::Process>),
        ],
    );
}
