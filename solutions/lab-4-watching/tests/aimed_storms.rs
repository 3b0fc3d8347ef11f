//! A quick check that the search for aimed storms finds a mistake. `cargo sweeps` tests all the others.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "task/polls.rs"]
mod polls;

use design::launch;
use polls::{COUNTS_QUEUED_VOTES, Process};
use storm::Star::Safe;
use storm::answers::loses_when_aimed;
use storm::tasks::failure_detection::FailureDetectionWorld;

#[test]
fn an_aimed_pause_reveals_stale_votes() {
    let design = launch::<Process<COUNTS_QUEUED_VOTES>>;
    loses_when_aimed::<FailureDetectionWorld>("queued votes count", design, Safe, "its pause ended");
}
