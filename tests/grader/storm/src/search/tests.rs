//! Plants one bug at a time in a toy design, and checks that the first few aimed storms find it.

mod toy;

use design::launch;

use super::Search;
use crate::judge::with_runner;
use crate::runner::is_unsafe;
use toy::{BUG, Bug, Process, ToyWorld};

/// Enough storms to crash the toy once in each of its gaps.
const EARLY: usize = 24;
/// Enough storms to try each of the other faults a few times.
const ALL: usize = 2000;

/// Whether one of this many aimed storms shows that the toy is not safe.
fn is_found(bug: Option<Bug>, storms: usize) -> bool {
    BUG.set(bug);
    with_runner::<ToyWorld, _>(launch::<Process>, |runner| {
        let mut search = Search::new(runner.space);
        for _ in 0..storms {
            let run = runner.run(&search.next(), &mut |_| ());
            if is_unsafe(&run.end) {
                return true;
            }
            search.observe(run.history);
        }
        false
    })
}

#[test]
fn a_correct_design_passes_and_gets_no_forbidden_request() {
    assert!(!is_found(None, ALL));
}

#[test]
fn a_crash_strikes_in_the_first_start() {
    assert!(is_found(Some(Bug::FirstStart), EARLY));
}

#[test]
fn a_crash_strikes_in_the_restart_after_an_aimed_crash() {
    assert!(is_found(Some(Bug::Restart), EARLY));
}

#[test]
fn a_crash_strikes_in_a_message_that_follows_others_in_its_millisecond() {
    assert!(is_found(Some(Bug::LastOfBurst), EARLY));
}

#[test]
fn a_crash_strikes_in_an_alarm_that_is_many_phases_away() {
    assert!(is_found(Some(Bug::Alarm), EARLY));
}

#[test]
fn a_crash_strikes_in_a_request_whose_effects_look_like_those_of_another_kind() {
    assert!(is_found(Some(Bug::RareRequest), EARLY));
}

#[test]
fn a_crash_strikes_in_a_request_that_the_world_makes() {
    assert!(is_found(Some(Bug::WorldRequest), EARLY));
}

#[test]
fn a_crash_strikes_at_the_end_of_a_long_call() {
    assert!(is_found(Some(Bug::EndOfLongCall), 2 * EARLY));
}

#[test]
fn a_crash_strikes_within_a_series_of_reports() {
    assert!(is_found(Some(Bug::Series), EARLY));
}

#[test]
fn a_request_meets_another_member() {
    assert!(is_found(Some(Bug::RequestAtReceiver), ALL));
}

#[test]
fn a_request_meets_its_member_twice() {
    assert!(is_found(Some(Bug::RepeatedRequest), ALL));
}

#[test]
fn a_message_of_the_first_start_arrives_just_after_a_save_that_follows_the_storm() {
    assert!(is_found(Some(Bug::StaleMessage), ALL));
}
