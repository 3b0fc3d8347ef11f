//! The stages of task 9.

use design::Id;
use design::lossless_failover::{Client, Incr};

use super::LosslessFailoverWorld;
use crate::{Stage, World};

type Scenario<'a> = crate::Scenario<'a, LosslessFailoverWorld>;

pub(super) const STAGES: &[Stage<LosslessFailoverWorld>] = &[
    Stage { name: "a power failure", steps: power_failure },
    Stage { name: "the owner dies after a sale", steps: owner_dies_after_a_sale },
    Stage { name: "the old owner sells too", steps: old_owner_sells_too },
    Stage { name: "the new owner has missed a sale", steps: new_owner_has_missed_a_sale },
];

/// The time that a design gets to choose an owner. A slower one sells fewer tickets, which breaks no rule.
const ELECTION: u64 = 2000;
/// The time that a design gets for a sale.
const SALE: u64 = 200;

/// The names of the nodes, by the roles that the design has given them.
struct Roles {
    owner: String,
    /// One of the other two, at random.
    rival: String,
    third: String,
}

/// Waits for an owner, and finds out who that is by letting client 1 buy a ticket.
fn first_sale(storm: &mut Scenario<'_>) -> Roles {
    storm.wait(ELECTION);
    buy(storm, "node 0", 1);

    let seller = storm.rehearse().sales.values().next().map(|sale| sale.by);
    let owner = seller.unwrap_or(0);
    let rival_offset = storm.rng.between(1, 2) as Id;
    let name = |offset: Id| LosslessFailoverWorld::name((owner + offset) % LosslessFailoverWorld::MEMBERS);
    Roles { owner: name(0), rival: name(rival_offset), third: name(2 * rival_offset) }
}

fn buy(storm: &mut Scenario<'_>, node: &str, client: Client) {
    storm.request(node, Incr(client));
    storm.wait(SALE);
}

fn power_failure(storm: &mut Scenario<'_>) {
    let Roles { owner, rival, third } = first_sale(storm);
    for node in [&owner, &rival, &third] {
        storm.crash(node).lasting(500);
    }
    storm.wait(500 + ELECTION);
    buy(storm, &owner, 2);
}

/// The owner's last messages are lost, so nobody else learns of its last request.
fn owner_dies_after_a_sale(storm: &mut Scenario<'_>) {
    let Roles { owner, rival, .. } = first_sale(storm);
    storm.isolate(&owner).lasting(SALE);
    buy(storm, &owner, 2);
    storm.crash(&owner);
    storm.wait(ELECTION);
    buy(storm, &rival, 3);
}

/// The owner and its rival cannot reach each other, but both reach the third node, and each has a client.
fn old_owner_sells_too(storm: &mut Scenario<'_>) {
    let Roles { owner, rival, .. } = first_sale(storm);
    storm.cut(&owner, &rival);
    storm.wait(ELECTION);
    storm.request(&owner, Incr(2));
    buy(storm, &rival, 3);
}

/// The rival is cut off during a sale, and long enough to try a takeover. It has a client when it returns.
fn new_owner_has_missed_a_sale(storm: &mut Scenario<'_>) {
    let Roles { owner, rival, .. } = first_sale(storm);
    storm.isolate(&rival).lasting(SALE + ELECTION);
    buy(storm, &owner, 2);
    storm.crash(&owner);
    storm.wait(ELECTION);
    buy(storm, &rival, 3);
}
