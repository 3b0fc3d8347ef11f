//! Finds clocks that disagree, from events that two nodes have both logged.
//!
//! A late line alone proves little, because a node that was cut off or frozen is late too. Proof is a line
//! that precedes its cause. Weaker evidence is a delay of whole quarters of an hour, as between time zones,
//! or the same delay in separate events: a node that was cut off logs all that it has missed at once.

mod sightings;

use std::collections::{BTreeMap, BTreeSet};

use super::line::Role;
use super::sources::JITTER;
use super::timeline::Step;
use super::timestamp::HOUR;
use sightings::Part;

/// News takes up to two seconds to spread among sentinels, so a smaller difference is not corrected.
const MIN_SKEW: i64 = 2500;
/// How far the delays of separate events may differ from each other.
const TOLERANCE: i64 = 1500;
/// Events that a node logs within this time may have reached it in one message.
const BURST: i64 = 200;
/// Time zones differ by multiples of the first, up to the second.
const ZONE: i64 = 15 * 60_000;
pub(super) const MAX_ZONES: i64 = 26 * HOUR;
/// How many nodes are compared in one event. It keeps the work linear.
const MAX_PEERS: usize = 20;

/// The log `log` seems to be `ahead` milliseconds ahead of the log `other`.
pub(super) struct Skew {
    pub(super) log: usize,
    pub(super) other: usize,
    pub(super) ahead: i64,
    /// Whether a line precedes its cause.
    pub(super) is_proven: bool,
    pub(super) is_corrected: bool,
}

/// What two logs have in common. All differences are the second log's time less the first's.
#[derive(Default)]
struct Evidence {
    /// Each event's time in the first log, and its difference.
    samples: Vec<(i64, i64)>,
    /// The limits that causes and effects set to the difference of the clocks.
    at_least: Option<i64>,
    at_most: Option<i64>,
}

/// Moves the lines after a clock was set back, so that they follow the earlier ones. Returns the time that is
/// added to each such log in the end. Each log's steps must be in their order.
pub(super) fn undo_setbacks(steps: &mut [Step]) -> BTreeMap<usize, i64> {
    let (mut latest, mut added) = (BTreeMap::new(), BTreeMap::new());
    for step in steps.iter_mut().filter(|step| step.entry.role != Role::Child) {
        let setback = latest.insert(step.log, step.time).map_or(0, |before| before - step.time);
        if setback > JITTER {
            // The lines show only a part of the hour by which summer time ends.
            *added.entry(step.log).or_default() +=
                if (60_000..HOUR).contains(&setback) { HOUR } else { setback };
        }
        step.time += added.get(&step.log).unwrap_or(&0);
    }
    added
}

/// Corrects the times of the steps, and returns what it has found. Each log's steps must be in their order.
pub(super) fn align(steps: &mut [Step], logs: usize) -> Vec<Skew> {
    let mut estimates = Vec::from_iter(compare(steps).into_iter().filter_map(|(pair, evidence)| {
        let violation = evidence.violation();
        Some((evidence.estimate(violation)?, pair, violation))
    }));
    // Logs that agree are joined first, so that one wrong clock is corrected once.
    estimates.sort_by_key(|(ahead, _, violation)| (*ahead != 0, violation.is_none()));

    let mut groups = Vec::from_iter((0..logs).map(|log| vec![log]));
    let (mut group_of, mut offsets) = (Vec::from_iter(0..logs), vec![0; logs]);
    let (mut skews, mut noted) = (Vec::new(), BTreeSet::new());
    for (ahead, (other, log), violation) in estimates {
        let is_corrected = ahead != 0 && group_of[log] != group_of[other];
        let is_unexplained = violation.is_some() && offsets[log] == offsets[other];
        if (is_corrected || is_unexplained) && (noted.insert(log) | noted.insert(other) | is_corrected) {
            let ahead = if ahead == 0 { violation.unwrap_or(0) } else { ahead };
            skews.push(Skew { log, other, ahead, is_proven: violation.is_some(), is_corrected });
        }
        // The smaller group takes the other one's clock.
        let shift = offsets[other] + ahead - offsets[log];
        let (from, to, shift) = match (group_of[log], group_of[other]) {
            (one, two) if one == two => continue,
            (one, two) if groups[one].len() <= groups[two].len() => (one, two, shift),
            (one, two) => (two, one, -shift),
        };
        for member in std::mem::take(&mut groups[from]) {
            (group_of[member], offsets[member]) = (to, offsets[member] + shift);
            groups[to].push(member);
        }
    }
    steps.iter_mut().for_each(|step| step.time -= offsets[step.log]);
    skews
}

/// The evidence for each pair of logs, of which the first has the lower index.
fn compare(steps: &[Step]) -> BTreeMap<(usize, usize), Evidence> {
    let mut pairs = BTreeMap::<_, Evidence>::new();
    for (mut group, is_unique) in sightings::find(steps) {
        group.sort_by_key(|sighting| sighting.part);
        group.truncate(MAX_PEERS);
        // Nodes can learn a value at any later time, so their delays mean nothing.
        let is_prompt = group[0].part != Part::Source;
        let all = group.iter().flat_map(|one| group.iter().map(move |two| (one, two)));
        for (one, two) in all.filter(|(one, two)| one.step.log < two.step.log) {
            let evidence = pairs.entry((one.step.log, two.step.log)).or_default();
            let gap = two.step.time - one.step.time;
            let slack = slack(one.step).max(slack(two.step));
            // Lines about an event that can recur may be from different occasions.
            if is_unique && one.part.precedes(two.part) {
                evidence.at_most = Some(evidence.at_most.unwrap_or(i64::MAX).min(gap + slack));
            } else if is_unique && two.part.precedes(one.part) {
                evidence.at_least = evidence.at_least.max(Some(gap - slack));
            }
            if is_prompt {
                evidence.samples.push((one.step.time, gap));
            }
        }
    }
    pairs
}

/// By how much a line may seem too early. Synchronised clocks differ a little, and syslog has whole seconds.
fn slack(step: &Step) -> i64 {
    if step.time % 1000 == 0 { 1100 } else { 100 }
}

impl Evidence {
    /// The smallest difference that the order of the lines allows, unless that is none.
    fn violation(&self) -> Option<i64> {
        self.at_least.filter(|least| *least > 0).or(self.at_most.filter(|most| *most < 0))
    }

    /// The difference between the two clocks, or `None` if the events do not show it.
    fn estimate(&self, violation: Option<i64>) -> Option<i64> {
        let mut gaps = Vec::from_iter(self.samples.iter().map(|(_, gap)| *gap));
        gaps.sort_unstable();
        let is_close = |gap: &i64| gap.abs() < MIN_SKEW;
        if violation.as_ref().is_none_or(is_close) && gaps.iter().any(is_close) {
            return Some(0);
        }

        let Some(&median) = gaps.get(gaps.len() / 2) else { return violation };
        let zone = (median + ZONE / 2).div_euclid(ZONE) * ZONE;
        let in_zone = gaps.iter().filter(|gap| (*gap - zone).abs() < 2 * MIN_SKEW).count();
        let is_zone = zone.abs() <= MAX_ZONES && zone != 0 && 2 * in_zone > gaps.len();
        let is_steady =
            gaps.iter().all(|gap| (gap - median).abs() <= TOLERANCE) && self.has_separate_events();
        let guess = if is_zone { zone } else { median };
        let possible = guess.min(self.at_most.unwrap_or(guess)).max(self.at_least.unwrap_or(i64::MIN));
        (violation.is_some() || ((is_zone || is_steady) && possible == guess)).then_some(possible)
    }

    fn has_separate_events(&self) -> bool {
        let spread = |time: fn(&(i64, i64)) -> i64| {
            Some(self.samples.iter().map(time).max()? - self.samples.iter().map(time).min()?)
        };
        spread(|(time, _)| *time).min(spread(|(time, gap)| time + gap)) >= Some(BURST)
    }
}
