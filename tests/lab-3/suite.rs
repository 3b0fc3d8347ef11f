// The scored suite of lab 3. Each `tests/score.rs` includes it twice, with `lab` as the answers under test
// and as the reference. A scenario calls only its own exercise, so one wrong answer fails one exercise.

use bytes::{Bytes, BytesMut};
use core_types::{
    Broken, Endpoint, History, Millis, Offset, Position, ReplId, Rng, Role, StreamLog, show_bytes,
};
use lab::{
    Exceeded, Fanout, Fate, OutputLimit, OverLimit, Own, Past, Relay, Running, SnapshotPolicy, Start,
    Upstream, Waiter,
};
use score::Check;
use trace::Trace;

include!("fanout.rs");
include!("snapshot.rs");
include!("limits.rs");
include!("relay.rs");
include!("history.rs");
include!("subtree.rs");

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("3.1", cursors, cursors_from_seed, 200),
        Check::seeded("3.2", pieces, pieces_from_seed, 300),
        Check::seeded("3.3", snapshots, snapshot_from_seed, 1000),
        Check::seeded("3.4", limits, limits_from_seed, 1000),
        Check::seeded("3.5", relays, relay_from_seed, 300),
        Check::seeded("3.6", promotions, promotions_from_seed, 300),
        Check::seeded("3.7", offers, offer_from_seed, 200),
        Check::fixed("3.8", subtrees),
    ]
}

/// Traces a row that describes the setup for the following rows.
fn given(trace: &mut Trace, what: &str, is: impl Into<String>) {
    trace.call(format!("given {what}"), is);
}

/// An easily recognised ID: the same letter forty times.
fn named(letter: char) -> ReplId {
    ReplId::parse(letter.to_string().repeat(ReplId::LEN).as_bytes()).expect("forty letters are an id")
}

/// The letter of an ID made by `named`.
fn letter(id: ReplId) -> char {
    id.as_str().chars().next().expect("an id is never empty")
}

fn show_position(position: Position) -> String {
    format!("{} up to {}", letter(position.id), position.offset)
}

fn show_history(history: History) -> String {
    match history.earlier {
        Some(earlier) => format!("{}, secondary ID {}", letter(history.id), show_position(earlier)),
        None => letter(history.id).to_string(),
    }
}

fn replica() -> Role {
    Role::Replica { of: Endpoint::new("above", 7000) }
}

/// Traces a heading, which a verdict shows however many rows follow it.
fn heading(trace: &mut Trace, text: impl Into<String>) {
    trace.note(trace.now(), None, text);
}

fn any_of<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    *rng.pick(choices).expect("there is at least one choice")
}

/// An offset of a new stream, or of one that outgrows or has outgrown 32 bits.
fn any_offset(rng: &mut Rng) -> u64 {
    let (small, large) = (rng.below(1000), rng.below(1 << 40));
    any_of(rng, &[0, small, (1 << 32) - 10, large])
}
