// The scored suite of lab 11. An exercise is tested in the module that is named after its source file. Each
// `tests/score.rs` includes this list twice, with `lab` as the answers under test and as the reference.
//
// Each exercise has a small model of the nodes in its bug report. Only the promises are checked, so an answer
// need not agree with the reference.

mod address;
mod candidate;
mod role;
mod support;
mod voter;

use score::Check;

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("11.1", candidate::elections, candidate::election_from_seed, 300).by_outcome(),
        Check::seeded("11.2", voter::votes, voter::vote_from_seed, 300).by_outcome(),
        Check::seeded("11.3", address::restarts, address::restart_from_seed, 50).by_outcome(),
        Check::seeded("11.4", role::heartbeats, role::heartbeats_from_seed, 300).by_outcome(),
    ]
}
