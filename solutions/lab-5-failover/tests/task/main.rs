//! Tests the design task: alternative answers, known mistakes, and the stars that each earns.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/5.9.rs"]
mod starter;

mod first_alive;
mod mistakes;
mod planted;
mod pre_vote;
mod redis;
mod ring;
mod staggered;

use design::one_leader::OneLeader;
use design::{Launch, launch};
use mistakes::{Process as Wrong, *};
use solution_5::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::stages::pass_every_stage;
use storm::answers::{compare, earns, loses, loses_when_aimed, loses_when_long, loses_when_targeted};
use storm::tasks::one_leader::OneLeaderWorld;

#[test]
fn correct_designs_pass_every_stage() {
    pass_every_stage::<OneLeaderWorld>(&[
        ("the reference", launch::<Reference>),
        ("the delays of Redis Sentinel", launch::<redis::Process>),
        ("taking turns", launch::<ring::Process>),
        ("staggered timeouts", launch::<staggered::Process<{ staggered::NONE }>>),
        ("a pre-vote", launch::<pre_vote::Process<{ pre_vote::NONE }>>),
        ("a beat each 5 ms", launch::<Wrong<RESTLESS>>),
    ]);
}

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
fn a_design_with_a_pre_vote_and_refusals_has_all_stars() {
    earns::<OneLeaderWorld>("a pre-vote", launch::<pre_vote::Process<{ pre_vote::NONE }>>);
}

#[test]
fn contests_find_a_voter_that_forgets_its_vote_in_one_branch() {
    use pre_vote::{Process, SAVES_ONLY_NEW_EPOCH, SENT_FIRST_IN_KNOWN_EPOCH, TIMEOUT_CLEARS_VOTE};
    let designs: [(&str, Launch<OneLeader>); _] = [
        ("a vote is saved only with a new epoch", launch::<Process<SAVES_ONLY_NEW_EPOCH>>),
        ("in a known epoch, a vote is sent first", launch::<Process<SENT_FIRST_IN_KNOWN_EPOCH>>),
        ("a timeout clears the vote", launch::<Process<TIMEOUT_CLEARS_VOTE>>),
    ];
    for (name, design) in designs {
        loses_when_aimed::<OneLeaderWorld>(name, design, Safe, "Never two leaders\ngranted: true");
    }
}

#[test]
fn long_contests_find_a_vote_that_expires() {
    loses_when_long::<OneLeaderWorld>(
        "a vote expires after a minute",
        launch::<pre_vote::Process<{ pre_vote::VOTE_EXPIRES }>>,
        Safe,
        "Never two leaders\ngranted: true",
    );
    loses_when_long::<OneLeaderWorld>(
        "only the votes of 64 epochs are remembered",
        launch::<Wrong<BOUNDED_HISTORY>>,
        Safe,
        "Never two leaders\nVote(1)",
    );
}

#[test]
fn a_long_storm_without_a_leader_finds_an_unbounded_backoff() {
    loses_when_long::<OneLeaderWorld>(
        "each failed pre-vote lengthens the timeout",
        launch::<pre_vote::Process<{ pre_vote::UNBOUNDED_BACKOFF }>>,
        Live,
        "soon agree on a\nRequestPreVote",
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
