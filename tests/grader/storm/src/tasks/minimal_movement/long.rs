//! The long storms of task 6. They find a design that keeps state, and forgets, runs out or gives up while
//! the clients cannot exchange it.

use core_types::{Millis, Rng};
use design::Id;
use design::minimal_movement::Server;

use super::MinimalMovementWorld;
use super::pool::Pool;
use crate::disruption::sort_by_time;
use crate::targeted::{fault, isolate};
use crate::{Act, Disruption, Members, Timed, World};

type Schedule = Vec<Timed<Vec<Server>>>;

/// A design may give the clients different roles, so each lopsided storm is run both ways.
pub(super) const STORMS: &[fn(&mut Rng) -> Schedule] = &[
    |rng| absent(1, fault(FAULT_AT, Disruption::Crash { member: 1, steps: 0, after: END }), rng),
    |rng| absent(0, isolate(0, FAULT_AT, END), rng),
    |rng| unheard(0, rng),
    |rng| unheard(1, rng),
    |rng| returns_during_changes(0, rng),
    |rng| returns_during_changes(1, rng),
    diverging_histories,
];

const END: Millis = MinimalMovementWorld::LONG_STORM;
/// When a fault begins, after the first list.
const FAULT_AT: Millis = Millis(50);
/// The most changes in a storm. Each list costs a placement of all keys, so some storms have fewer.
const CHANGES: u64 = 150;
const BOTH: &[Id] = &[0, 1];

/// The `outage` makes one client miss all lists but the first.
fn absent(client: Id, outage: Timed<Vec<Server>>, rng: &mut Rng) -> Schedule {
    storm(Pool::new(rng), &[client], outage, &vec![vec![1 - client]; CHANGES as usize], rng)
}

/// Both clients get every list, but the messages of one are lost, from the middle of the first change on.
fn unheard(client: Id, rng: &mut Rng) -> Schedule {
    let changes = 20;
    let at = time_of_change(0, changes) + Millis(1);
    let cut = Disruption::Cut { from: Members::one(client), to: Members::ALL, both: false, lasts: END };
    storm(
        Pool::with_permanent_servers(rng),
        BOTH,
        fault(at, cut),
        &vec![BOTH.to_vec(); changes as usize],
        rng,
    )
}

/// One client is cut off, and returns just before the last few changes. It learns of all changes only from
/// the other client.
fn returns_during_changes(client: Id, rng: &mut Rng) -> Schedule {
    let changes = CHANGES / 2;
    let outage = isolate(client, FAULT_AT, time_of_change(changes - 5, changes).since(FAULT_AT));
    storm(Pool::with_permanent_servers(rng), BOTH, outage, &vec![vec![1 - client]; changes as usize], rng)
}

/// The clients cannot reach each other, and each change reaches only one of them.
fn diverging_histories(rng: &mut Rng) -> Schedule {
    let receivers: Vec<Vec<Id>> = (0..CHANGES).map(|_| vec![rng.below(2) as Id]).collect();
    storm(Pool::with_permanent_servers(rng), BOTH, isolate(0, FAULT_AT, END), &receivers, rng)
}

/// The clients in `first` get a list. Then the list changes once for each entry of `receivers`, which names
/// the clients that learn of that change.
fn storm(
    mut pool: Pool,
    first: &[Id],
    outage: Timed<Vec<Server>>,
    receivers: &[Vec<Id>],
    rng: &mut Rng,
) -> Schedule {
    let list =
        |client: Id, at, pool: &Pool, rng: &mut Rng| Timed { at, act: Act::Request(client, pool.list(rng)) };
    let mut schedule: Schedule = first.iter().map(|client| list(*client, Millis(1), &pool, rng)).collect();
    schedule.push(outage);

    for (index, clients) in (0..).zip(receivers) {
        pool.change(rng);
        let at = time_of_change(index, receivers.len() as u64);
        schedule.extend(clients.iter().map(|client| list(*client, at, &pool, rng)));
    }
    sort_by_time(&mut schedule);
    schedule
}

/// The changes are spread evenly over the storm.
fn time_of_change(index: u64, changes: u64) -> Millis {
    let interval = END.0 / changes;
    Millis(index * interval + interval / 2)
}
