// The scored suite of chapter 8. Each `tests/score.rs` includes it twice: with the answers under test as
// `lab`, and with the reference answers. A scenario calls only the functions of its own exercise, so one
// wrong answer fails only one exercise.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::mem::discriminant;

use bytes::Bytes;
use core_types::{Broken, Endpoint, Millis, Rng, Slot, SlotRange, SlotSet};
use lab::{
    Answer, Asked, Cache, Finding, InFlightRequest, KeyCounts, LastCommand, MAX_ATTEMPTS, Moving, Next,
    Order, Pick, Portion, Progress, Repair, RoutingFlags, Serving, SetSlot, Shard, Share, SlotState, Stage,
    Told, Topology, Transfer, View,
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
    let views = all_views().len() as u64;
    vec![
        Check::seeded("8.1", refusals, refusal_from_seed, views),
        Check::seeded("8.2", at_rest, at_rest_from_seed, views),
        Check::seeded("8.3", moving_slots, moving_from_seed, views),
        Check::seeded("8.4", asking, asking_from_seed, 300),
        Check::seeded("8.5", set_slots, set_slot_from_seed, master_states().len() as u64),
        Check::seeded("8.6", requests, request_from_seed, 200),
        Check::seeded("8.7", transfers, transfer_from_seed, 300),
        Check::seeded("8.8", reshards, reshard_from_seed, 150),
        Check::seeded("8.9", rebalances, rebalance_from_seed, 150),
        Check::seeded("8.10", repairs, repair_from_seed, 2000),
    ]
}

fn slot(number: u16) -> Slot {
    Slot::new(number).expect("a scenario's slot is in range")
}

fn endpoint(port: u16) -> Endpoint {
    Endpoint::new("10.0.0.1", port)
}

fn one_of<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    *rng.pick(choices).expect("there is at least one choice")
}

/// Every combination of owner and flags that master A can have for a slot.
///
/// `MIGRATING` stays set when gossip or `DELSLOTS` takes the slot away, whereas taking a slot always clears
/// `IMPORTING`. An operator can name any master in a flag, even A itself.
fn master_states() -> Vec<(Option<char>, Moving<char>)> {
    let peers = [None, Some('B'), Some('C'), Some('A')];
    let mut states = Vec::new();
    for from in peers {
        for to in peers {
            states.extend([Some('A'), Some('B'), None].map(|owner| (owner, Moving { to, from })));
        }
    }
    states.retain(|(owner, moving)| *owner != Some('A') || moving.from.is_none());
    states
}
