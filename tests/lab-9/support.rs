//! Helpers that the tests of lab 9 share.

use std::ops::RangeInclusive;

use core_types::{Epoch, Millis, NodeId, Rng, Slot, SlotSet};
use trace::Trace;

/// A node ID that traces show as one character. The character is in the middle, because real IDs may begin
/// and end alike.
pub(super) fn id(ch: char) -> NodeId {
    let mut bytes = [b'0'; NodeId::LEN];
    bytes[NodeId::LEN / 2] = ch as u8;
    NodeId::parse(&bytes).expect("forty characters")
}

pub(super) fn short_id(id: &NodeId) -> char {
    char::from(id.as_str().as_bytes()[NodeId::LEN / 2])
}

pub(super) fn slot(number: u16) -> Slot {
    Slot::new(number).expect("a scenario's slot is in range")
}

pub(super) fn slot_set(numbers: impl IntoIterator<Item = u16>) -> SlotSet {
    numbers.into_iter().map(slot).collect()
}

pub(super) fn list<T: ToString>(items: impl IntoIterator<Item = T>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    if items.is_empty() { "none".into() } else { items.join(" ") }
}

/// Records a call whose input has parts separated by semicolons. A verdict truncates long lines, so the parts
/// that do not fit go into a note above the row.
pub(super) fn wrapped_call(trace: &mut Trace, input: &str, result: String) {
    const WIDTH: usize = 115;
    let end = input.get(..WIDTH).and_then(|start| start.rfind("; ")).unwrap_or(input.len());
    let (row, rest) = input.split_at(end);
    if let Some(rest) = rest.strip_prefix("; ") {
        trace.note(Millis::ZERO, None, format!("the next row also has: {rest}"));
    }
    trace.call(row, result);
}

/// Formats sorted slot numbers. A long run is shown as a range.
pub(super) fn show_slots(numbers: impl IntoIterator<Item = u16>) -> String {
    let numbers: Vec<u16> = numbers.into_iter().collect();
    list(numbers.chunk_by(|a, b| a + 1 == *b).map(|run| match run {
        [first, .., last] if run.len() > 4 => format!("{first}-{last}"),
        _ => list(run),
    }))
}

pub(super) fn show_range(range: &RangeInclusive<u16>) -> String {
    let (first, last) = (range.start(), range.end());
    if first == last { first.to_string() } else { format!("{first}-{last}") }
}

/// Returns ascending ranges of slots, some adjacent and some with a gap between them.
pub(super) fn random_ranges(rng: &mut Rng, count: u64) -> Vec<RangeInclusive<u16>> {
    let mut next = 0;
    let range = |_| {
        let first = next + one_of(rng, &[0, 0, 1, 60]);
        next = first + one_of(rng, &[1, 1, 1, 5, 20]);
        first..=next - 1
    };
    (0..count).map(range).collect()
}

pub(super) fn one_of<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    *rng.pick(choices).expect("at least one choice")
}

/// A value from which offsets or epochs count up. Only later seeds cross the limit of 32 bits, so that most
/// verdicts show short numbers.
pub(super) fn counter_base(seed: u64) -> u64 {
    if (150..200).contains(&seed) { u64::from(u32::MAX) - 2 } else { 0 }
}

/// The time at which a run starts. The simulator's clock starts at 0, and a real node's does not.
pub(super) fn start_time(seed: u64) -> u64 {
    if seed < 350 { 0 } else { NOW.0 }
}

pub(super) fn random_node_timeout(rng: &mut Rng) -> u64 {
    let limit = one_of(rng, &[1000, 3000, 3000, 15_000, 120_000]);
    rng.between(1, limit)
}

/// The current time in the scenarios. Like a real node's clock, it counts from 1970.
pub(super) const NOW: Millis = Millis(1_800_000_000_123);

/// Times that a node recorded before its clock was set back, by a little or by an hour.
pub(super) const FUTURE_TIMES: [Millis; 2] = [Millis(NOW.0 + 300), Millis(NOW.0 + 3_600_000)];
pub(super) const CLOCK_SET_BACK: &str = "the clock was set back, so a recorded time is ahead of it";

pub(super) fn ago(millis: u64) -> Millis {
    Millis(NOW.0 - millis)
}

/// Returns a random value that is usually within 2 of `bound`, to catch off-by-one errors.
pub(super) fn near(rng: &mut Rng, bound: u64) -> u64 {
    if rng.chance(60) { (bound + rng.between(0, 4)).saturating_sub(2) } else { rng.below(2 * bound + 10) }
}

/// A voter's epochs, in memory or on disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct VoterEpochs {
    pub(super) current: Epoch,
    pub(super) voted: Epoch,
}
