// The scored suite of chapter 8. Each `tests/score.rs` includes it twice: with the answers under test as
// `lab`, and with the reference answers. A scenario calls only the functions of its own exercise, so one
// wrong answer fails only one exercise.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use bytes::Bytes;
use core_types::{Broken, Endpoint, Millis, Rng, Slot, SlotRange, SlotSet};
use lab::{
    Answer, Asked, Cache, Finding, InFlightRequest, KeyCounts, LastCommand, MAX_ATTEMPTS, Moving, Next,
    Order, Pick, Portion, Progress, Repair, RoutingFlags, Serving, SetSlot, Shard, Share, SlotState, Told,
    Topology, Transfer, View,
};
use score::Check;
use trace::Trace;

include!("routing.rs");
include!("asking.rs");
include!("setslot.rs");
include!("client.rs");
include!("world.rs");
include!("transfer.rs");
include!("plans.rs");
include!("repair.rs");

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("8.1", refusals, refusal_from_seed, 400),
        Check::seeded("8.2", at_rest, at_rest_from_seed, 400),
        Check::seeded("8.3", moving_slots, moving_from_seed, 400),
        Check::seeded("8.4", asking, asking_from_seed, 300),
        Check::seeded("8.5", set_slots, set_slot_from_seed, 400),
        Check::seeded("8.6", requests, request_from_seed, 300),
        Check::seeded("8.7", transfers, transfer_from_seed, 300),
        Check::seeded("8.8", reshards, reshard_from_seed, 150),
        Check::seeded("8.9", rebalances, rebalance_from_seed, 150),
        Check::seeded("8.10", repairs, repair_from_seed, 500),
    ]
}

fn slot(number: u16) -> Slot {
    Slot::new(number).expect("a scenario's slot is in range")
}

fn endpoint(port: u16) -> Endpoint {
    Endpoint::new("10.0.0.1", port)
}

/// Picks a random element, or returns `None` in a quarter of the cases.
fn perhaps<T: Copy>(rng: &mut Rng, of: &[T]) -> Option<T> {
    if rng.chance(25) { None } else { rng.pick(of).copied() }
}
