//! The stages of task 7.
//!
//! A design gives no node a role, because the storm chooses the witness. So these stages need no rehearsal.
//! They draw their nodes at random, which keeps a design from relying on a particular one.

use design::Id;
use design::failure_gossip::Dead;

use super::{FailureGossipWorld, shuffled_nodes};
use crate::{Stage, World};

type Scenario<'a> = crate::Scenario<'a, FailureGossipWorld>;

pub(super) const STAGES: &[Stage<FailureGossipWorld>] = &[
    Stage { name: "messages are lost", steps: messages_are_lost },
    Stage { name: "a node is cut off", steps: node_is_cut_off },
    Stage { name: "the witness restarts", steps: witness_restarts },
];

/// The time from one step of a stage to the next.
const STEP: u64 = 200;

/// Three different nodes.
struct Roles {
    dead: Id,
    witness: String,
    bystander: String,
}

fn draw_roles(storm: &mut Scenario<'_>) -> Roles {
    let nodes = shuffled_nodes(&mut storm.rng);
    Roles {
        dead: nodes[0],
        witness: FailureGossipWorld::name(nodes[1]),
        bystander: FailureGossipWorld::name(nodes[2]),
    }
}

/// This stage adds no fault, because the task's network always loses a third of the messages.
fn messages_are_lost(storm: &mut Scenario<'_>) {
    let Roles { dead, witness, .. } = draw_roles(storm);
    storm.wait(STEP);
    storm.request(&witness, Dead(dead));
}

/// The bystander returns only when the storm ends, long after all others have heard the news.
fn node_is_cut_off(storm: &mut Scenario<'_>) {
    let Roles { dead, witness, bystander } = draw_roles(storm);
    storm.isolate(&bystander);
    storm.wait(STEP);
    storm.request(&witness, Dead(dead));
}

/// The witness is cut off until it crashes, so the news can survive only on its disk.
fn witness_restarts(storm: &mut Scenario<'_>) {
    let Roles { dead, witness, .. } = draw_roles(storm);
    storm.isolate(&witness).lasting(3 * STEP);
    storm.wait(STEP);
    storm.request(&witness, Dead(dead));
    storm.wait(STEP);
    storm.crash(&witness).lasting(STEP);
}
