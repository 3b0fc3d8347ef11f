//! The long storms of task 1. In each, the replica misses two writes early on, and cannot fetch them for
//! minutes. They find a history or a buffer that runs out, and a timeout after which a node gives up.

use core_types::{Millis, Rng};
use design::Id;
use design::replica_sync::{MASTER, REPLICA, Request, Value};

use super::{FILLED, KEYS, ReplicaSyncWorld, change};
use crate::targeted::{fault, isolate};
use crate::{Act, Disruption, Members, Timed, World};

type Schedule = Vec<Timed<Request>>;

pub(super) const STORMS: &[fn(&mut Rng) -> Schedule] =
    &[few_writes_missed, many_writes_missed, returns_during_writes, replica_unheard, master_unheard];

const END: Millis = ReplicaSyncWorld::LONG_STORM;
/// The most writes that the replica misses: more than 1024, and a whole number of turns of a `u8`.
const MISSED: u32 = 1280;
/// The extra time for fetching them, so that a design may send them in parts.
const TRANSFER: Millis = Millis(10_000);
/// When the network is repaired, if writes or a crash follow. These still leave the time for a transfer.
const REPAIRED: Millis = Millis(END.0 - 2 * TRANSFER.0);
/// The writes of an outage that are spread over all of it. The others come at its end, because a design may
/// resend each write until then, which would make its score slow.
const SPREAD: u32 = 12;
/// The writes that follow a repair.
const AFTER_REPAIR: u32 = 200;

/// The replica is cut off until the storm ends.
fn few_writes_missed(rng: &mut Rng) -> Schedule {
    let mut schedule = begin(isolate(REPLICA, FILLED, END.since(FILLED)), rng);
    write(&mut schedule, burst_before(END, KEYS - 2), rng);
    schedule
}

fn many_writes_missed(rng: &mut Rng) -> Schedule {
    let repaired = END.since(TRANSFER);
    let mut schedule = begin(isolate(REPLICA, FILLED, repaired.since(FILLED)), rng);
    write(&mut schedule, burst_before(repaired, MISSED - 2), rng);
    schedule
}

/// The replica gets new writes before it has fetched the old ones, and while it does so.
fn returns_during_writes(rng: &mut Rng) -> Schedule {
    let mut schedule = begin(isolate(REPLICA, FILLED, REPAIRED.since(FILLED)), rng);
    write(&mut schedule, during_outage().chain(after_repair()), rng);
    schedule
}

/// The writes after the gap arrive, but the replica can neither acknowledge them nor ask for the others.
fn replica_unheard(rng: &mut Rng) -> Schedule {
    let mut schedule = begin(isolate(REPLICA, FILLED, Millis(1)), rng);
    schedule.push(mute(REPLICA));
    write(&mut schedule, during_outage(), rng);
    schedule
}

/// The replica's requests arrive, but the replies do not. Once it has caught up, it restarts, with no write
/// in between that would make it save again.
fn master_unheard(rng: &mut Rng) -> Schedule {
    let mut schedule = begin(mute(MASTER), rng);
    write(&mut schedule, during_outage(), rng);
    let restart = Disruption::Crash { member: REPLICA, steps: 0, after: Millis(1) };
    schedule.push(fault(REPAIRED + TRANSFER, restart));
    schedule
}

/// All messages of this member are lost during the outage.
fn mute(member: Id) -> Timed<Request> {
    let lasts = REPAIRED.since(FILLED);
    fault(FILLED, Disruption::Cut { from: Members::one(member), to: Members::ALL, both: false, lasts })
}

fn request(at: Millis, request: Request) -> Timed<Request> {
    Timed { at, act: Act::Request(MASTER, request) }
}

/// Sets every key, and then makes two writes that the `cut` loses. No later write of the storm touches their
/// keys, so none can repair a change that was forgotten.
fn begin(cut: Timed<Request>, rng: &mut Rng) -> Schedule {
    let fill = |number| request(Millis(u64::from(number) * 10), change(rng, number));
    let mut schedule: Schedule = (1..=KEYS).map(fill).collect();
    schedule.push(cut);
    schedule.push(request(FILLED, Request::Delete('a')));
    schedule.push(request(FILLED, Request::Set('b', Value::new(100))));
    schedule
}

/// Sets one of the other keys to a new value at each of these times, which are in order.
fn write(schedule: &mut Schedule, times: impl Iterator<Item = Millis>, rng: &mut Rng) {
    for (value, at) in (102..).zip(times) {
        let key = char::from(b'c' + rng.below(u64::from(KEYS) - 2) as u8);
        schedule.push(request(at, Request::Set(key, Value::new(value))));
    }
}

fn burst_before(end: Millis, writes: u32) -> impl Iterator<Item = Millis> {
    (1..=u64::from(writes)).rev().map(move |left| end.since(Millis(left * 5)))
}

/// With the two first writes and those after the repair, these make [`MISSED`].
fn during_outage() -> impl Iterator<Item = Millis> {
    let interval = REPAIRED.0 / u64::from(SPREAD + 1);
    let spread = (1..=u64::from(SPREAD)).map(move |number| Millis(number * interval));
    spread.chain(burst_before(REPAIRED, MISSED - 2 - SPREAD - AFTER_REPAIR))
}

/// The writes begin in a burst, which fills a buffer before any timer fires. They then slow down, and go on
/// for over two seconds, so that they also meet the transfer.
fn after_repair() -> impl Iterator<Item = Millis> {
    (0..u64::from(AFTER_REPAIR)).map(|number| REPAIRED + Millis(number * number / 16))
}
