//! Finds clocks that disagree, from events that two nodes have both logged.
//!
//! A late line alone proves little, because a node that was cut off or frozen is late too. So a clock counts
//! as wrong only if the delay is whole quarters of an hour, as between time zones, or the same in separate
//! events: a node that was cut off logs all that it has missed at once.

use std::collections::{BTreeMap, BTreeSet};

use super::sources::JITTER;
use super::steps::{LogId, Step};
use crate::read::{Address, Cause, Cluster, Event, HOUR, Id, Master, Monitored, Replica, Role, Sentinel};

/// News takes up to two seconds to spread among sentinels, so a smaller difference is not corrected.
const MIN_SKEW: i64 = 2500;
/// How far the delays of separate events may differ from each other.
const TOLERANCE: i64 = 1500;
/// Events that a node logs within this time may have reached it in one message.
const BURST: i64 = 200;
/// Time zones differ by multiples of the first, up to the second.
const ZONE: i64 = 15 * 60_000;
pub(crate) const MAX_ZONES: i64 = 26 * HOUR;
/// How many nodes are compared in one event. It keeps the work linear.
const MAX_PEERS: usize = 20;

/// The log `log` seems to be `ahead` milliseconds ahead of the log `other`.
pub(crate) struct Skew {
    pub(crate) log: LogId,
    pub(crate) other: LogId,
    pub(crate) ahead: i64,
}

/// An event that several nodes log at about the same time, by the values that all their lines have.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Shared<'a> {
    Psync(u64),
    Epoch(u64),
    Promotion(&'a Address),
    Conversion(&'a Address),
    Down(&'a Monitored),
    Switch(&'a Monitored, &'a Address),
    Failed(&'a Id),
}

/// One such event's time in a log, and how much later another log has it.
struct Sample {
    time: i64,
    gap: i64,
}

/// Moves the lines after a clock was set back, so that they follow the earlier ones. Returns the time that is
/// added to each such log in the end. Each log's steps must be in their order.
///
/// Here the time goes back by almost 50 minutes, so the third line moves to 11:00:20:
///
/// ```text
/// s1  10:00:02.000  -sdown master shop 10.0.0.1 6379
/// s1  10:50:00.000  +sdown master shop 10.0.0.1 6379
/// s1  10:00:20.000  -sdown master shop 10.0.0.1 6379
/// ```
pub(crate) fn undo_setbacks(steps: &mut [Step]) -> BTreeMap<LogId, i64> {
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

/// Corrects the times of the steps, and returns the differences that it has corrected.
pub(crate) fn align(steps: &mut [Step], logs: usize) -> Vec<Skew> {
    let mut skews = Vec::new();
    for ((other, log), samples) in compare(steps) {
        skews.extend(difference(&samples).map(|ahead| Skew { log, other, ahead }));
    }
    // Logs that agree are joined first, so that one wrong clock is corrected once.
    skews.sort_by_key(|skew| skew.ahead != 0);

    let mut groups: Vec<Vec<usize>> = (0..logs).map(|log| vec![log]).collect();
    let mut group_of: Vec<usize> = (0..logs).collect();
    let mut offsets = vec![0; logs];
    skews.retain(|&Skew { log: LogId(log), other: LogId(other), ahead }| {
        // The smaller group takes the other one's clock.
        let shift = offsets[other] + ahead - offsets[log];
        let (from, to, shift) = match (group_of[log], group_of[other]) {
            (one, two) if one == two => return false,
            (one, two) if groups[one].len() <= groups[two].len() => (one, two, shift),
            (one, two) => (two, one, -shift),
        };
        for member in std::mem::take(&mut groups[from]) {
            group_of[member] = to;
            offsets[member] += shift;
            groups[to].push(member);
        }
        ahead != 0
    });
    for step in steps {
        step.time -= offsets[step.log.0];
    }
    skews
}

/// The samples for each pair of logs, of which the first has the lower index.
fn compare(steps: &[Step]) -> BTreeMap<(LogId, LogId), Vec<Sample>> {
    let mut events = BTreeMap::<Shared<'_>, Vec<&Step>>::new();
    for step in steps {
        if let Some(event) = shared_event(step) {
            events.entry(event).or_default().push(step);
        }
    }

    let mut pairs = BTreeMap::<_, Vec<Sample>>::new();
    for mut lines in events.into_values() {
        // An event that has happened twice cannot be matched.
        // ```text
        // s1  10:00:01.000  +sdown master shop 10.0.0.1 6379
        // s1  10:00:40.000  +sdown master shop 10.0.0.1 6379
        // s2  10:00:40.000  +sdown master shop 10.0.0.1 6379
        // ```
        if lines.iter().map(|line| line.log).collect::<BTreeSet<_>>().len() < lines.len() {
            continue;
        }
        lines.truncate(MAX_PEERS);
        for one in &lines {
            for two in lines.iter().filter(|two| one.log < two.log) {
                pairs
                    .entry((one.log, two.log))
                    .or_default()
                    .push(Sample { time: one.time, gap: two.time - one.time });
            }
        }
    }
    pairs
}

/// The event that other logs may have too. These lines both become `Shared::Epoch(7)`:
///
/// ```text
/// node-4  21:03:32.112  Starting a failover election for epoch 7.
/// node-1  21:03:32.112  Failover auth granted to a8d9db1c… for epoch 7
/// ```
fn shared_event(step: &Step) -> Option<Shared<'_>> {
    Some(match step.event() {
        // Every stream begins at 1, and a repeated request has no single time.
        Event::Replica(Replica::Request { position: Some((_, at @ 2..)) }) if step.entry.count == 1 => {
            Shared::Psync(*at)
        }
        Event::Master(Master::Answered(answer)) => Shared::Psync(answer.offset().filter(|at| *at > 1)?),
        Event::Replica(Replica::MasterMode { cause: Cause::Sentinel, own }) => {
            Shared::Promotion(own.as_ref()?)
        }
        Event::Sentinel(Sentinel::Promoting { replica, .. }) => Shared::Promotion(replica),
        Event::Replica(Replica::Told { own }) => Shared::Conversion(own.as_ref()?),
        Event::Sentinel(Sentinel::Converting { node } | Sentinel::Repointing { node }) => {
            Shared::Conversion(node)
        }
        Event::Cluster(Cluster::Election { epoch } | Cluster::Vote { epoch, .. })
        | Event::Sentinel(Sentinel::NewEpoch { epoch }) => Shared::Epoch(*epoch),
        Event::Cluster(Cluster::Failed { node, .. }) => Shared::Failed(node.id.as_ref()?),
        Event::Sentinel(Sentinel::Down(master)) => Shared::Down(master),
        Event::Sentinel(Sentinel::Switch { master, new }) => Shared::Switch(master, new),
        _ => return None,
    })
}

/// The difference between two clocks, or `None` if the samples do not show it. There is at least one.
fn difference(samples: &[Sample]) -> Option<i64> {
    let mut gaps: Vec<i64> = samples.iter().map(|sample| sample.gap).collect();
    if gaps.iter().any(|gap| gap.abs() < MIN_SKEW) {
        return Some(0);
    }
    gaps.sort_unstable();
    let median = gaps[gaps.len() / 2];

    // One event is enough if the gap is that of two time zones, here five hours:
    // ```text
    // node-2  13:29:57.001  Failover auth granted to 2f737276… (127.0.1.14:31060) for epoch 7
    // node-3  08:29:57.001  Failover auth granted to 2f737276… (127.0.1.14:31060) for epoch 7
    // ```
    let zone = (median + ZONE / 2).div_euclid(ZONE) * ZONE;
    let in_zone = gaps.iter().filter(|gap| (*gap - zone).abs() < 2 * MIN_SKEW).count();
    if zone != 0 && zone.abs() <= MAX_ZONES && 2 * in_zone > gaps.len() {
        return Some(zone);
    }

    // Any other gap must recur, but s2 logs its two events at once, so it may only have been cut off:
    // ```text
    // s1  10:00:02.000  +switch-master shop 10.0.0.1 6379 10.0.0.2 6379
    // s2  10:00:40.000  +new-epoch 1
    // s2  10:00:40.000  +switch-master shop 10.0.0.1 6379 10.0.0.2 6379
    // ```
    let is_separate = |other: &Sample| {
        let apart = other.time - samples[0].time;
        apart.abs() >= BURST && (apart + other.gap - samples[0].gap).abs() >= BURST
    };
    let is_steady = gaps.iter().all(|gap| (gap - median).abs() <= TOLERANCE);
    (is_steady && samples.iter().any(is_separate)).then_some(median)
}
