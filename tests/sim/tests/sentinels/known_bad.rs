//! Sentinels with a known wrong answer, each of which the family must catch: `cargo test -p sim --features switch`.

#[path = "../common/caught.rs"]
mod caught;

use caught::caught;
use core_types::{Broken, Millis};
use sim::Trace;
use sim::nodes::sentinels::{BEST, MAJORITY, ONE_LEADER, ONE_VOTE, QUORUM};

use crate::play::play;

fn any_run(seed: u64, trace: Option<&mut Trace>) -> Result<u64, Broken> {
    play(seed, trace, |host, _| host).map(|outcome| outcome.steps)
}

/// No exercise decides that a sentinel waits for its disk. So here the disk says that it is done, and takes its time.
fn lying_disks(seed: u64, trace: Option<&mut Trace>) -> Result<u64, Broken> {
    play(seed, trace, |host, seed| host.with_lying_disk((Millis(100), Millis(600)), seed))
        .map(|outcome| outcome.steps)
}

#[test]
fn a_vote_that_is_not_in_the_file_is_caught() {
    caught(&["5.1/vote-not-saved"], 1000, &[MAJORITY, ONE_VOTE, ONE_LEADER], any_run);
}

#[test]
fn a_vote_that_is_sent_before_it_is_in_the_file_is_caught() {
    caught(&[], 1000, &[ONE_VOTE, ONE_LEADER], lying_disks);
}

#[test]
fn a_majority_that_is_counted_among_survivors_is_caught() {
    caught(&["5.2/majority-among-survivors"], 300, &[MAJORITY, ONE_LEADER], any_run);
}

#[test]
fn a_sentinel_that_acts_without_a_quorum_is_caught() {
    caught(&["4.7/own-opinion-is-enough"], 300, &[QUORUM], any_run);
}

#[test]
fn a_run_id_that_is_compared_the_wrong_way_round_is_caught() {
    caught(&["5.4/run-id-the-wrong-way-round"], 300, &[BEST], any_run);
}
