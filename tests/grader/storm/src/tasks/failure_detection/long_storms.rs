//! The long storms of task 4. They find designs that give up waiting, or whose timers grow without a limit.
//!
//! Two sentinels never suspect the master for long while the others can hear them. Within five minutes,
//! random loss at a third would complete their majority, also in a correct design.

use core_types::{Millis, Rng};
use design::Id;
use design::failure_detection::MASTER;

use super::{FailureDetectionWorld, IN_TIME, Nothing, SETTLES, pick_two};
use crate::targeted::fault;
use crate::{Disruption, Members, Timed, World};

type Schedule = Vec<Timed<Nothing>>;

/// Each storm gets two different sentinels.
pub(super) const STORMS: [fn([Id; 2]) -> Schedule; 5] =
    [pair_is_cut_off, master_pauses, sentinel_misses_the_master, agreement_is_interrupted, pair_pauses];

const WHOLE_STORM: Millis = FailureDetectionWorld::LONG_STORM;
const MASTER_PAUSE: Millis = Millis(60_000);

/// The long storm with this number, from 0.
pub(super) fn schedule(number: u64, rng: &mut Rng) -> Schedule {
    STORMS[number as usize % STORMS.len()](pick_two(rng))
}

fn pair_is_cut_off(pair: [Id; 2]) -> Schedule {
    let from = Members::from_iter(pair);
    vec![fault(SETTLES, Disruption::Cut { from, to: from.others(), both: true, lasts: WHOLE_STORM })]
}

fn master_pauses(_: [Id; 2]) -> Schedule {
    vec![fault(WHOLE_STORM.since(MASTER_PAUSE), Disruption::Pause { member: MASTER, lasts: MASTER_PAUSE })]
}

/// One sentinel suspects the master throughout. The others hear that, and can keep contradicting it.
fn sentinel_misses_the_master([sentinel, _]: [Id; 2]) -> Schedule {
    vec![cut_one_way(SETTLES, Members::one(MASTER), sentinel, WHOLE_STORM)]
}

/// While the master is paused, a sentinel hears only one peer, so it is one opinion short of a majority. Then
/// it hears nobody for minutes, although it is heard. In the end it hears the other sentinels again before it
/// hears the master, so it gets whatever they have kept for it.
fn agreement_is_interrupted([sentinel, peer]: [Id; 2]) -> Schedule {
    let pause = IN_TIME + Millis(2000);
    let resumes_at = SETTLES + pause;
    let rejoins_at = WHOLE_STORM.since(Millis(10_000));
    let other_sentinels = Members::from_iter([MASTER, sentinel, peer]).others();
    vec![
        fault(SETTLES, Disruption::Pause { member: MASTER, lasts: pause }),
        cut_one_way(SETTLES, Members::one(MASTER), sentinel, WHOLE_STORM),
        cut_one_way(SETTLES, other_sentinels, sentinel, rejoins_at.since(SETTLES)),
        cut_one_way(resumes_at, Members::one(peer), sentinel, rejoins_at.since(resumes_at)),
    ]
}

/// Two sentinels resume only a few seconds before the master dies.
fn pair_pauses(pair: [Id; 2]) -> Schedule {
    pair.map(|member| fault(SETTLES, Disruption::Pause { member, lasts: WHOLE_STORM })).into()
}

fn cut_one_way(at: Millis, from: Members, to: Id, lasts: Millis) -> Timed<Nothing> {
    fault(at, Disruption::Cut { from, to: Members::one(to), both: false, lasts })
}
