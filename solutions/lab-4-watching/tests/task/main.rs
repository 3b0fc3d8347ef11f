//! Tests the design task: alternative answers, known mistakes, and the stars that each earns.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/4.10.rs"]
mod starter;

mod mistakes;
mod planted;
mod polls;
mod redis;
mod witness;

use design::launch;
use mistakes::{Process as Wrong, *};
use polls::{
    COUNTS_QUEUED_VOTES, DOWN_AT_START, KEEPS_VOTES, KEEPS_VOTES_WHILE_SILENT, OVERRULES_THE_OTHERS,
    Process as Polls,
};
use solution_4::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::stages::pass_every_stage;
use storm::answers::{compare, earns, loses, loses_when_aimed, loses_when_long, loses_when_targeted};
use storm::tasks::failure_detection::FailureDetectionWorld;
use storm::{DEFAULT_SEEDS, LONG, Request};

#[test]
fn correct_designs_pass_every_stage() {
    pass_every_stage::<FailureDetectionWorld>(&[
        ("the reference", launch::<Reference>),
        ("pings and failure reports", launch::<Wrong<0>>),
        ("a short timeout", launch::<Wrong<JUMPY>>),
        ("ten pings a second", launch::<Wrong<RESTLESS>>),
        ("polls", launch::<Polls<0>>),
        ("a heartbeat to one sentinel at a time", launch::<witness::Process<false>>),
    ]);
}

#[test]
fn the_correct_base_design_meets_all_criteria() {
    earns::<FailureDetectionWorld>("no mistake", launch::<Wrong<0>>);
    earns::<FailureDetectionWorld>("polls without a mistake", launch::<Polls<0>>);
}

#[test]
fn each_faulty_design_fails_the_expected_criterion() {
    let running = "but it is running";
    loses::<FailureDetectionWorld>("the starter", launch::<starter::Process>, Safe, running);
    loses::<FailureDetectionWorld>("nobody else is asked", launch::<Wrong<ALONE>>, Safe, running);
    loses::<FailureDetectionWorld>("two are enough", launch::<Wrong<TWO_ARE_ENOUGH>>, Safe, running);
    loses::<FailureDetectionWorld>("reports never expire", launch::<Wrong<NEVER_FORGETS>>, Safe, running);
    loses::<FailureDetectionWorld>("a second of silence is death", launch::<Wrong<HASTY>>, Safe, running);
    loses::<FailureDetectionWorld>(
        "once dead, always dead",
        launch::<Wrong<NO_WAY_BACK>>,
        Live,
        "still says",
    );
    loses::<FailureDetectionWorld>(
        "dead until the first heartbeat",
        launch::<Polls<DOWN_AT_START>>,
        Safe,
        "never paused",
    );
    loses::<FailureDetectionWorld>(
        "votes are never cleared",
        launch::<Polls<KEEPS_VOTES>>,
        Safe,
        "its pause ended\nVote { poll: 38486, down: true }",
    );
    let unnoticed = "no sentinel has noticed";
    loses::<FailureDetectionWorld>("all five must agree", launch::<Wrong<ALL_MUST_AGREE>>, Live, unnoticed);
    loses::<FailureDetectionWorld>("the timeout is six seconds", launch::<Wrong<LAZY>>, Live, "are allowed");
    loses::<FailureDetectionWorld>(
        "a failure report is sent once",
        launch::<Wrong<SAID_ONCE>>,
        Live,
        "has not noticed it",
    );
    loses::<FailureDetectionWorld>(
        "the timeout is short",
        launch::<Wrong<JUMPY>>,
        Lean,
        "the master was paused until",
    );
    loses::<FailureDetectionWorld>("ten pings a second", launch::<Wrong<RESTLESS>>, Lean, "`Ping`");
}

#[test]
fn targeted_faults_find_bugs_that_random_faults_miss() {
    let stale = "its pause ended";
    loses_when_targeted::<FailureDetectionWorld>(
        "queued reports count",
        launch::<Wrong<IGNORES_OWN_PAUSE>>,
        Safe,
        stale,
    );
    loses_when_targeted::<FailureDetectionWorld>(
        "only a heartbeat clears the votes",
        launch::<Polls<KEEPS_VOTES_WHILE_SILENT>>,
        Safe,
        "its pause ended\nVote { poll: 93996, down: true }",
    );
    loses_when_targeted::<FailureDetectionWorld>(
        "the timeout grows with each false alarm",
        launch::<Wrong<TIMEOUT_GROWS>>,
        Live,
        "noticed in time",
    );
    loses_when_targeted::<FailureDetectionWorld>(
        "the timeout starts with the first reply",
        launch::<Wrong<NEEDS_FIRST_REPLY>>,
        Live,
        "has not noticed it",
    );
}

#[test]
fn long_storms_find_designs_that_forget_or_run_out() {
    let running = "but it is running";
    loses_when_long::<FailureDetectionWorld>(
        "the quorum shrinks",
        launch::<Wrong<QUORUM_SHRINKS>>,
        Safe,
        running,
    );
    loses_when_long::<FailureDetectionWorld>(
        "the backoff has no limit",
        launch::<Wrong<UNLIMITED_BACKOFF>>,
        Safe,
        running,
    );
}

#[test]
fn a_long_one_way_cut_finds_a_sentinel_that_overrules_the_others() {
    let design = launch::<Polls<OVERRULES_THE_OTHERS>>;
    let verdict = "never paused\ndown: false";
    loses_when_long::<FailureDetectionWorld>("refusals count in the end", design, Safe, verdict);
}

#[test]
fn a_long_one_way_cut_finds_a_sentinel_that_gives_up_waiting() {
    let design = launch::<Wrong<DECIDES_WHEN_ALONE>>;
    loses_when_long::<FailureDetectionWorld>("the only survivor decides", design, Safe, "but it is running");
}

#[test]
fn the_end_of_a_long_cut_finds_old_reports() {
    let design = launch::<Wrong<REPEATS_OLD_REPORTS>>;

    // An aimed storm finds this mistake first, so replay only the long storm in which a sentinel rejoins.
    let request = Request { seeds: DEFAULT_SEEDS, only: Some(LONG.start + 3), until: None };
    let judgement = storm::judge::<FailureDetectionWorld>(design, request, &mut |_| ());
    assert!(!judgement.safe, "the sentinel should count the reports that were repeated for minutes");
}

#[test]
fn a_long_pause_finds_a_tilt_without_a_limit() {
    let design = launch::<Wrong<TILT_GROWS>>;
    loses_when_long::<FailureDetectionWorld>("TILT grows with the pause", design, Live, "has not noticed it");
}

#[test]
fn aimed_faults_find_bugs_that_the_other_storms_miss() {
    let stale = "its pause ended";
    loses_when_aimed::<FailureDetectionWorld>(
        "queued votes count",
        launch::<Polls<COUNTS_QUEUED_VOTES>>,
        Safe,
        stale,
    );
    loses_when_aimed::<FailureDetectionWorld>(
        "a sentinel counts itself twice",
        launch::<witness::Process<true>>,
        Safe,
        "but it is running",
    );
}

#[test]
fn alternative_designs_have_the_scores_and_costs_shown_in_the_book() {
    compare::<FailureDetectionWorld>(
        "dead-or-slow",
        "Failure detection: three designs",
        &[
            ("failure reports, as in the reference", launch::<Reference>),
            ("pings, opinions and hellos, as in Redis Sentinel", launch::<redis::Process>),
            ("a heartbeat to one sentinel at a time", launch::<witness::Process<false>>),
        ],
    );
}
