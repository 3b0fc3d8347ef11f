// The scored suite of chapter 9. Each `tests/score.rs` includes it twice: with the answers under test as
// `lab`, and with the reference answers. A scenario calls only the functions of its own exercise, and takes
// any others from the reference (9.3 to 9.5), so one wrong answer fails only one exercise.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use core_types::{Broken, Epoch, Millis, NodeId, Offset, Rng, Slot, SlotSet};
use lab::age::{MasterLink, Validity, too_old};
use lab::candidate::{Act, ByHand, Candidate, View, auth_timeout, retry_time};
use lab::claims::{Loss, behind, follows, won};
use lab::epochs::{without_vote, yields};
use lab::manual::{Manual, Master, Way, begin, pause};
use lab::rank::{delay, rank};
use lab::takeover::{Step as TakeoverStep, takeover};
use lab::votes::{Answer, Asker, Refusal, Request, Step, Voter, answer, steps};
use lab::wander::{MigrationCandidate, Replica, Shard, destination, is_orphan};
use score::Check;
use solution_9 as reference_rules;
use trace::Trace;

include!("rank.rs");
include!("age.rs");
include!("votes.rs");
include!("order.rs");
include!("candidate.rs");
include!("rules.rs");
include!("world.rs");
include!("takeover.rs");
include!("claims.rs");
include!("epochs.rs");
include!("manual.rs");
include!("wander.rs");

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("9.1", ranks, rank_from_seed, 400),
        Check::seeded("9.2", ages, age_from_seed, 400),
        Check::seeded("9.3", votes, votes_from_seed, 400),
        Check::seeded("9.4", orders, order_from_seed, 300),
        Check::seeded("9.5", elections, election_from_seed, 400),
        Check::seeded("9.6", takeovers, takeover_from_seed, 200),
        Check::seeded("9.7", claims, claim_from_seed, 300),
        Check::seeded("9.8", collisions, collision_from_seed, 300),
        Check::seeded("9.9", by_hand, by_hand_from_seed, 400),
        Check::seeded("9.10", migrations, migration_from_seed, 500),
    ]
}

/// A node ID that traces show as one character. The character is in the middle, because real IDs may begin
/// and end alike.
fn id(ch: char) -> NodeId {
    let mut bytes = [b'0'; NodeId::LEN];
    bytes[NodeId::LEN / 2] = ch as u8;
    NodeId::parse(&bytes).expect("forty characters")
}

fn short_id(id: &NodeId) -> char {
    char::from(id.as_str().as_bytes()[NodeId::LEN / 2])
}

fn slot(number: u16) -> Slot {
    Slot::new(number).expect("a scenario's slot is in range")
}

fn slot_set(numbers: impl IntoIterator<Item = u16>) -> SlotSet {
    numbers.into_iter().map(slot).collect()
}

fn list<T: ToString>(items: impl IntoIterator<Item = T>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    if items.is_empty() { "none".into() } else { items.join(" ") }
}

/// Records a call whose input has parts separated by semicolons. A verdict truncates long lines, so the parts
/// that do not fit go into a note above the row.
fn wrapped_call(trace: &mut Trace, input: &str, result: String) {
    const WIDTH: usize = 115;
    let end = input.get(..WIDTH).and_then(|start| start.rfind("; ")).unwrap_or(input.len());
    let (row, rest) = input.split_at(end);
    if let Some(rest) = rest.strip_prefix("; ") {
        trace.note(Millis::ZERO, None, format!("the next row also has: {rest}"));
    }
    trace.call(row, result);
}

/// Formats sorted slot numbers. A long run is shown as a range.
fn show_slots(numbers: impl IntoIterator<Item = u16>) -> String {
    let numbers: Vec<u16> = numbers.into_iter().collect();
    list(numbers.chunk_by(|a, b| a + 1 == *b).map(|run| match run {
        [first, .., last] if run.len() > 4 => format!("{first}-{last}"),
        _ => list(run),
    }))
}

fn show_range(range: &RangeInclusive<u16>) -> String {
    let (first, last) = (range.start(), range.end());
    if first == last { first.to_string() } else { format!("{first}-{last}") }
}

/// Returns ascending ranges of slots, some adjacent and some with a gap between them.
fn random_ranges(rng: &mut Rng, count: u64) -> Vec<RangeInclusive<u16>> {
    let mut next = 0;
    let range = |_| {
        let first = next + one_of(rng, &[0, 0, 1, 60]);
        next = first + one_of(rng, &[1, 1, 1, 5, 20]);
        first..=next - 1
    };
    (0..count).map(range).collect()
}

fn one_of<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    *rng.pick(choices).expect("at least one choice")
}

/// A value from which offsets or epochs count up. Only later seeds cross the limit of 32 bits, so that most
/// verdicts show short numbers.
fn counter_base(seed: u64) -> u64 {
    if (150..200).contains(&seed) { u64::from(u32::MAX) - 2 } else { 0 }
}

/// The time at which a run starts. The simulator's clock starts at 0, and a real node's does not.
fn start_time(seed: u64) -> u64 {
    if seed < 350 { 0 } else { NOW.0 }
}

fn random_node_timeout(rng: &mut Rng) -> u64 {
    let limit = one_of(rng, &[1000, 3000, 3000, 15_000, 120_000]);
    rng.between(1, limit)
}

/// The current time in the scenarios. Like a real node's clock, it counts from 1970.
const NOW: Millis = Millis(1_800_000_000_123);

/// Times that a node recorded before its clock was set back, by a little or by an hour.
const FUTURE_TIMES: [Millis; 2] = [Millis(NOW.0 + 300), Millis(NOW.0 + 3_600_000)];
const CLOCK_SET_BACK: &str = "the clock was set back, so a recorded time is ahead of it";

fn ago(millis: u64) -> Millis {
    Millis(NOW.0 - millis)
}

/// Returns a random value that is usually within 2 of `bound`, to catch off-by-one errors.
fn near(rng: &mut Rng, bound: u64) -> u64 {
    if rng.chance(60) { (bound + rng.between(0, 4)).saturating_sub(2) } else { rng.below(2 * bound + 10) }
}
