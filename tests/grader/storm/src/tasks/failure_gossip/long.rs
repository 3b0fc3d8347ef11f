//! The long storms of task 7, which find designs that forget old news, give up, or run out of room.

use core_types::{Millis, Rng};
use design::Id;
use design::failure_gossip::Dead;

use super::{FailureGossipWorld, notice};
use crate::disruption::sort_by_time;
use crate::targeted::{fault, isolate};
use crate::{Disruption, Members, Timed, World};

type Schedule = Vec<Timed<Dead>>;

pub(super) const STORMS: &[fn(&mut Rng) -> Schedule] =
    &[long_crash, long_isolation, one_way_cuts, return_between_deaths, diverged_halves];

const MEMBERS: usize = FailureGossipWorld::MEMBERS;
const SECOND: Millis = Millis(1000);

/// The most deaths in a storm. A verdict repeats its storm many times, and a design that compares lists takes
/// much longer for each call if the lists are long.
const MAX_DEATHS: usize = 20;

/// One node is down until the news of many deaths is old.
fn long_crash(rng: &mut Rng) -> Schedule {
    let absent = any_node(rng);
    let crash = Disruption::Crash { member: absent, steps: 0, after: FailureGossipWorld::LONG_STORM };
    let mut storm = vec![fault(Millis(1), crash)];
    storm.extend((1..=MAX_DEATHS).map(|number| missed_death(absent, number, None)));
    storm
}

/// One node is isolated for as long, and is also the only witness of the first death.
fn long_isolation(rng: &mut Rng) -> Schedule {
    let absent = any_node(rng);
    let mut storm = vec![isolate(absent, Millis(1), FailureGossipWorld::LONG_STORM)];
    storm.push(missed_death(absent, 1, Some(absent)));
    storm.extend((2..=MAX_DEATHS).map(|number| missed_death(absent, number, None)));
    storm
}

/// The death with this number, from 1. Without a `witness`, the dead node's neighbour notices it.
fn missed_death(absent: Id, number: usize, witness: Option<Id>) -> Timed<Dead> {
    // The dead nodes are four apart, so no witness is among them.
    let node = (absent + 4 * number) % MEMBERS;
    notice(SECOND * number as u64, witness.unwrap_or((node + 1) % MEMBERS), node)
}

/// Two witnesses take turns. Just after the first messages of each, one can no longer send, and the other no
/// longer receive. Unlike an isolated node, each still has traffic that suggests a working link.
fn one_way_cuts(rng: &mut Rng) -> Schedule {
    const DEATHS: usize = 8;
    /// The deaths end long before the cuts do, because fresh news could revive a design that has given up.
    const INTERVAL: Millis = Millis(3000);
    const LASTS: Millis = Millis(52_000);

    let first = any_node(rng);
    let mute = survivor(first, 0);
    let deaf = survivor(first, 10);

    let mut storm = Vec::new();
    for index in 0..DEATHS {
        let witness = if index.is_multiple_of(2) { mute } else { deaf };
        storm.push(notice(SECOND + INTERVAL * index as u64, witness, victim(first, index)));
    }

    let mut cut = |noticed_at: Millis, from, to| {
        let at = noticed_at + Millis(rng.between(1, 5));
        storm.push(fault(at, Disruption::Cut { from, to, both: false, lasts: LASTS }));
    };
    cut(SECOND, Members::one(mute), Members::ALL);
    cut(SECOND + INTERVAL, Members::ALL, Members::one(deaf));
    sort_by_time(&mut storm);
    storm
}

/// An isolated node misses many deaths, and returns while more nodes die. So it hears the latest news,
/// although it lacks the older. One witness notices all deaths, which also fills any queue that it keeps.
fn return_between_deaths(rng: &mut Rng) -> Schedule {
    const MISSED: usize = MAX_DEATHS - 3;
    const INTERVAL: Millis = Millis(250);
    const FIRST_DEATH: Millis = Millis(50_000);

    let first = any_node(rng);
    let witness = survivor(first, 0);
    let absent = survivor(first, 10);
    let time_of = |index: usize| FIRST_DEATH + INTERVAL * index as u64;

    let mut storm = vec![isolate(absent, Millis(1), time_of(MISSED) - INTERVAL / 2)];
    storm.extend((0..MAX_DEATHS).map(|index| notice(time_of(index), witness, victim(first, index))));
    storm
}

/// The network splits in two, and equally many nodes die on each side. When it heals, the two lists have the
/// same length and nothing in common, and no further death prompts the nodes to exchange them.
fn diverged_halves(rng: &mut Rng) -> Schedule {
    const DEATHS_PER_HALF: usize = MAX_DEATHS / 2;
    const INTERVAL: Millis = Millis(250);
    const SPLIT: Millis = Millis(45_000);
    const LASTS: Millis = Millis(10_000);

    let first = any_node(rng);
    let half: Members = (first..first + MEMBERS / 2).map(|node| node % MEMBERS).collect();
    let split = Disruption::Cut { from: half, to: half.others(), both: true, lasts: LASTS };

    let mut storm = vec![fault(SPLIT, split)];
    for index in 0..DEATHS_PER_HALF {
        let at = SPLIT + INTERVAL * (index as u64 + 1);
        for start in [first, first + MEMBERS / 2] {
            storm.push(notice(at, survivor(start, 0), victim(start, index)));
        }
    }
    storm
}

fn any_node(rng: &mut Rng) -> Id {
    rng.below(MEMBERS as u64) as Id
}

/// The node with this index among those that may die: two in each group of five, counted from `first`.
fn victim(first: Id, index: usize) -> Id {
    (first + index * 5 / 2) % MEMBERS
}

/// A node of this group of five that is no [`victim`].
fn survivor(first: Id, group: usize) -> Id {
    (first + group * 5 + 4) % MEMBERS
}
