//! The long storms of task 3. They find designs that give up after a timeout, or outgrow a buffer or backlog.

use std::ops::Range;

use core_types::Millis;
use design::Id;
use design::thirty_replicas::{MASTER, Write};

use super::{PAUSE, ThirtyReplicasWorld};
use crate::disruption::sort_by_time;
use crate::targeted::{fault, isolate};
use crate::{Act, Disruption, Members, Timed, World};

pub(super) const STORMS: [fn() -> Vec<Timed<Write>>; 3] =
    [isolation_until_the_end, outages_under_load, catching_up_under_load];

/// The most writes that a replica misses. That is more than a buffer or backlog of 512 can hold.
const MISSED: u32 = 520;
/// When a long storm ends. The storms count time in [`PAUSE`]s, because clients write once in each.
const END: u32 = MISSED + 180;
pub(super) const LENGTH: Millis = time(END);

const LAST_REPLICA: Id = ThirtyReplicasWorld::MEMBERS - 1;

/// Two replicas are cut off until the storm ends, and miss a few writes. No later write shows them the gap.
fn isolation_until_the_end() -> Vec<Timed<Write>> {
    let faults = [1, LAST_REPLICA].map(|replica| isolate(replica, time(1), LENGTH));
    with_writes(faults.into(), 1..9)
}

/// Five replicas fall far behind, and return while the clients still write. They have
/// the rest of the storm to catch up, which is enough even if they fetch one write at a time.
fn outages_under_load() -> Vec<Timed<Write>> {
    let deaf = |replica, during| cut_one_way(Members::ALL, Members::one(replica), during);
    let mute = |replica, during| cut_one_way(Members::one(replica), Members::ALL, during);

    // A replica that returns can receive before it can send. Otherwise its timer might close the gap before a
    // new write arrives.
    let faults = vec![
        fault(time(1), Disruption::Crash { member: 2, steps: 0, after: time(MISSED) }),
        mute(2, MISSED..MISSED + 4),
        deaf(LAST_REPLICA, 5..315),
        mute(LAST_REPLICA, 5..318),
        // A small bound already fails after this shorter isolation, whose run is cheaper to shrink.
        deaf(25, 1..41),
        mute(25, 1..44),
        // Node 20 misses a few writes. It receives all later ones, but nobody hears its requests.
        deaf(20, 5..8),
        mute(20, 5..MISSED + 5),
        // The requests of node 15 arrive, and all replies are lost. This cut is shorter, because the replies
        // grow with each write, and would overload the links of a correct design.
        deaf(15, 320..480),
    ];
    with_writes(faults, 1..MISSED + 10)
}

/// A replica is cut off for a minute, and misses the writes of its last seven seconds. The clients write
/// until the storm ends, and therefore until it has caught up.
fn catching_up_under_load() -> Vec<Timed<Write>> {
    with_writes(vec![isolate(LAST_REPLICA, time(1), time(END - 60))], END - 130..END + 1)
}

fn cut_one_way(from: Members, to: Members, during: Range<u32>) -> Timed<Write> {
    let lasts = time(during.end - during.start);
    fault(time(during.start), Disruption::Cut { from, to, both: false, lasts })
}

fn with_writes(mut schedule: Vec<Timed<Write>>, during: Range<u32>) -> Vec<Timed<Write>> {
    // The writes after the storm are numbered from 101.
    let write = |number| Timed { at: time(number), act: Act::Request(MASTER, Write::new(1000 + number)) };
    schedule.extend(during.map(write));
    sort_by_time(&mut schedule);
    schedule
}

const fn time(pauses: u32) -> Millis {
    Millis(PAUSE.0 * pauses as u64)
}
