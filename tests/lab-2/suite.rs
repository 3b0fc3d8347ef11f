// The scored suite of lab 2. Each `tests/score.rs` includes it twice, with `lab` as the answers under test
// and as the reference. A scenario calls only its own exercise, so one wrong answer fails one exercise.

use core_types::{Broken, History, Millis, Offset, Position, ReplId, Rng, show_bytes, show_command};
use lab::{
    Acks, BLOCK, Backlog, Held, Holder, Keepalive, Life, MasterBeat, Moment, Peer, PeerState, ReplicaBeat,
    Timers, Verdict, Wait, WaitStep, Why, Window, WriteGate,
};
use score::Check;
use trace::Trace;

include!("backlog.rs");
include!("psync.rs");
include!("heartbeat.rs");
include!("acks.rs");
include!("gate.rs");
include!("life.rs");

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("2.1", backlog_keeps, backlog_keeps_from_seed, 200),
        Check::seeded("2.2", backlog_is_read, backlog_is_read_from_seed, 300),
        Check::seeded("2.3", decisions, decisions_from_seed, 1000),
        Check::seeded("2.4", questions, questions_from_seed, 200),
        Check::seeded("2.5", master_beats, master_beats_from_seed, 1000),
        Check::seeded("2.6", replica_beats, replica_beats_from_seed, 500),
        Check::seeded("2.7", acknowledged, acknowledged_from_seed, 500),
        Check::seeded("2.8", gate, gate_from_seed, 500),
        Check::seeded("2.9", lives, lives_from_seed, 1000),
    ]
}

/// The trace's current time plus one millisecond.
fn later(trace: &Trace) -> Millis {
    trace.now() + Millis(1)
}

fn heading(trace: &mut Trace, text: &str) {
    let at = if trace.timeless { Millis::ZERO } else { later(trace) };
    trace.note(at, None, text);
}

fn secs(seconds: u64) -> Millis {
    Millis::from_secs(seconds)
}

/// An ID that repeats one digit forty times.
fn id(digit: char) -> ReplId {
    digit.to_string().repeat(ReplId::LEN).parse().expect("it has 40 characters")
}

fn any_of<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.below(choices.len() as u64) as usize]
}

/// An offset of a new stream, or of one that outgrows or has outgrown 32 bits.
fn any_offset(rng: &mut Rng) -> u64 {
    let (small, large) = (rng.below(1000), rng.below(1 << 40));
    any_of(rng, &[0, small, (1 << 32) - 10, large])
}

/// A time in a simulation, which starts at zero, or on a real node, which counts from 1970.
fn any_time(rng: &mut Rng) -> Millis {
    secs(any_of(rng, &[0, 10_000, 10_000, 1_800_000_000])) + Millis(rng.below(3000))
}

/// A time that a node has recorded, often about `limit` before `now`. Sometimes it is later than `now`,
/// because the clock has been set back since then.
fn recorded_time(rng: &mut Rng, now: Millis, limit: Millis) -> Millis {
    let any_age = Millis(rng.below(3 * limit.0 + 2000));
    if rng.chance(10) {
        return now + any_age;
    }
    now - any_of(rng, &[Millis::ZERO, limit - Millis(1), limit, limit + Millis(1), any_age, any_age])
}

fn show_age(now: Millis, time: Millis) -> String {
    if time > now { format!("{} in the future", time - now) } else { format!("{} ago", now - time) }
}
