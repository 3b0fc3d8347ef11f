//! Faulty sentinels that the family must catch: `cargo test -p sim --features switch`.

use core_types::{Broken, Millis};
use sim::family::check_caught;
use sim::nodes::sentinels::{BEST, HAS_DATA, LEGAL, MAJORITY, ONE_HISTORY, ONE_LEADER, ONE_VOTE, QUORUM};
use sim::{Tally, Trace};

use super::operations::{self, RANKS_LAST, REPLACED_AGAIN, SURVIVES, TIE_ENDS};
use super::play::{AGREED, LOSSLESS, play};

/// A mistake, the first seed that finds it, and the rules that it breaks.
const REDIS_BUGS: [(&str, u64, &[&str]); 9] = [
    ("11.7/compares-any-offsets", 10, &[HAS_DATA, ONE_HISTORY]),
    ("11.7/priority-before-sync", 83, &[RANKS_LAST]),
    ("11.8/trusts-old-info", 132, &[LEGAL]),
    ("11.8/ignores-lost-data", 0, &[SURVIVES]),
    ("11.8/copies-empty-master", 0, &[SURVIVES]),
    ("11.8/outage-begins-late", 826, &[AGREED]),
    ("11.9/promotes-beside-master", 1, &[LOSSLESS]),
    ("11.9/waits-for-dead-master", 23, &[REPLACED_AGAIN]),
    ("11.9/tie-stays-open", 55, &[TIE_ENDS]),
];

fn any_run(seed: u64, trace: Option<&mut Trace>) -> Result<Tally, Broken> {
    play(seed, trace, |host, _| host)
}

/// Simulates a sentinel that does not wait for `fsync`, by a disk that reports each sync too early.
fn lying_disks(seed: u64, trace: Option<&mut Trace>) -> Result<Tally, Broken> {
    play(seed, trace, |host, seed| host.with_lying_disk((Millis(100), Millis(600)), seed))
}

#[test]
fn a_vote_missing_from_sentinel_conf_is_caught() {
    check_caught(&["5.1/vote-not-saved"], 0..1000, &[MAJORITY, ONE_VOTE, ONE_LEADER], any_run);
}

#[test]
fn a_vote_sent_before_it_is_durable_is_caught() {
    check_caught(&[], 0..1000, &[ONE_VOTE, ONE_LEADER], lying_disks);
}

#[test]
fn computing_the_majority_from_reachable_sentinels_is_caught() {
    check_caught(&["5.2/majority-among-survivors"], 0..300, &[MAJORITY, ONE_LEADER], any_run);
}

#[test]
fn a_sentinel_that_acts_without_a_quorum_is_caught() {
    check_caught(&["4.7/own-opinion-is-enough"], 0..300, &[QUORUM], any_run);
}

#[test]
fn a_reversed_run_id_comparison_is_caught() {
    check_caught(&["5.4/run-id-the-wrong-way-round"], 0..300, &[BEST], any_run);
}

/// A code change may move a bug to another seed, so the search continues from the known seed.
#[test]
fn each_known_redis_bug_is_caught() {
    for (mistake, seed, rules) in REDIS_BUGS {
        check_caught(&[mistake], seed..seed + 300, rules, operations::play);
    }
}
