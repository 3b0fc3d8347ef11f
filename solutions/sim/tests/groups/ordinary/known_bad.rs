//! A case for each rule that makes it fire, and the cases in which it must not.

use core_types::Broken;
use sim::cases::{Case, case};

use super::comparison::{
    self, KEEPS_WRITES, NOT_REFUSED, Outcome, Pair, RECOVERS, RESTORE_KEPT, TAKES_EFFECT,
};

pub(crate) const CASES: &[Case] = &[
    case(RECOVERS, &[], 0..1, |_| always(stuck())),
    case(RESTORE_KEPT, &[], 0..1, |_| always(Outcome { restore_kept: Some(false), ..Outcome::default() })),
    case(TAKES_EFFECT, &[], 0..1, |_| {
        always(Outcome { ignored: Some("CLUSTER FAILOVER".into()), ..stuck() })
    }),
    case(NOT_REFUSED, &[], 0..1, |_| {
        always(Outcome { refused: Some("-NOGOODSLAVE".into()), ..Outcome::default() })
    }),
    case(KEEPS_WRITES, &[], 0..1, |_| always(Outcome { lost: 3, ..Outcome::default() })),
];

/// A seed in which nothing goes wrong for Redis.
fn against_redis(ours: Outcome) -> Pair {
    Pair { ours, redis: Outcome::default() }
}

fn stuck() -> Outcome {
    Outcome { stuck: Some("there is no agreed master".into()), ..Outcome::default() }
}

/// The rule that a seed breaks, if all other timings end as `replayed`.
fn broken_by(pair: &Pair, replayed: &Pair) -> Option<String> {
    comparison::check(pair, |_| Ok(replayed.clone())).err().map(|broken| broken.rule)
}

/// Checks a seed that ends like this with every timing.
fn always(ours: Outcome) -> Result<(), Broken> {
    let pair = against_redis(ours);
    comparison::check(&pair, |_| Ok(pair.clone())).map(drop)
}

#[test]
fn each_case_breaks_its_rule() {
    sim::cases::check(CASES);
}

#[test]
fn waiting_for_the_only_copy_is_allowed() {
    let pair = against_redis(Outcome { only_copy_is_down: true, lost: 30, ..stuck() });
    assert_eq!(broken_by(&pair, &pair), None);
}

#[test]
fn the_loss_of_a_whole_data_set_counts_on_both_sides_however_small_it_is() {
    let wiped = Outcome { lost: 1, lost_a_whole_copy: true, ..Outcome::default() };
    let pair = against_redis(wiped.clone());
    assert_eq!(broken_by(&pair, &pair).as_deref(), Some(KEEPS_WRITES));
    let pair = Pair { ours: Outcome { lost: 3, ..Outcome::default() }, redis: wiped };
    assert_eq!(broken_by(&pair, &pair), None);
}

#[test]
fn a_rare_failure_counts_unless_redis_has_it_too() {
    let pair = against_redis(stuck());
    assert_eq!(broken_by(&pair, &Pair::default()).as_deref(), Some(RECOVERS));
    assert_eq!(broken_by(&pair, &Pair { ours: Outcome::default(), redis: stuck() }), None);
}
