//! The stages of task 5.

use design::Id;

use super::OneLeaderWorld;
use crate::{Stage, World};

type Scenario<'a> = crate::Scenario<'a, OneLeaderWorld>;

pub(super) const STAGES: &[Stage<OneLeaderWorld>] = &[
    Stage { name: "a partition", steps: partition },
    Stage { name: "messages arrive twice", steps: messages_arrive_twice },
    Stage { name: "a power failure", steps: power_failure },
];

/// The time that a design gets for an election. A slower one meets the fault earlier in its protocol.
const ELECTION: u64 = 2000;

/// The names of the sentinels, by the roles that the design has given them.
struct Roles {
    leader: String,
    /// The other four, beginning at a random one.
    followers: Vec<String>,
}

/// Waits for a leader, and finds out who that is.
fn first_election(storm: &mut Scenario<'_>) -> Roles {
    storm.wait(ELECTION);

    let leader: Id = storm.rehearse().agreed.map_or(0, |(_, leader)| leader.id);
    let mut followers: Vec<String> =
        (0..OneLeaderWorld::MEMBERS).filter(|member| *member != leader).map(OneLeaderWorld::name).collect();
    let first = storm.rng.below(followers.len() as u64) as usize;
    followers.rotate_left(first);
    Roles { leader: OneLeaderWorld::name(leader), followers }
}

/// The leader is cut off, and the others are split into two pairs, so no side has a majority.
fn split_into_pairs(storm: &mut Scenario<'_>, Roles { leader, followers }: &Roles) {
    let (pair, other_pair) = followers.split_at(2);
    storm.isolate(leader);
    storm.cut(&pair.join(", "), &other_pair.join(", "));
    storm.wait(ELECTION);
    storm.heal();
}

fn partition(storm: &mut Scenario<'_>) {
    let roles = first_election(storm);
    split_into_pairs(storm, &roles);
}

fn messages_arrive_twice(storm: &mut Scenario<'_>) {
    let roles = first_election(storm);
    storm.duplicate("everybody", "everybody");
    split_into_pairs(storm, &roles);
}

/// The leader restarts last, so the others have to elect another one.
fn power_failure(storm: &mut Scenario<'_>) {
    let Roles { leader, followers } = first_election(storm);
    storm.crash(&leader).lasting(500 + ELECTION);
    for follower in &followers {
        storm.crash(follower).lasting(500);
    }
}
