//! Finds clocks that disagree, from events that two nodes have both logged.
//!
//! A late line alone proves little, because a node that was cut off or frozen is late too. But such a node
//! logs all that it has missed at once, and it never replies before the request. So the evidence is either a
//! reply at an impossible time, or several separate events with the same delay.

use std::collections::{BTreeMap, BTreeSet};

use super::messages::Kind;
use super::timeline::Step;

/// News takes up to two seconds to spread among sentinels, so a smaller difference is no evidence.
const MIN_SKEW: i64 = 2500;

/// How far the delays of separate events may differ from each other.
const TOLERANCE: i64 = 1500;

/// Events that a node logs within this time may have reached it in one message.
const BURST: i64 = 200;

/// A reply that seems to take longer than this is in another time zone.
const MAX_REPLY_TIME: i64 = 600_000;

/// How many nodes are compared with the first one that logs an event. It keeps the work linear.
const MAX_PEERS: usize = 50;

/// A node whose clock is `ahead` milliseconds ahead of that of `reference`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Skew {
    pub(super) node: usize,
    pub(super) reference: usize,
    pub(super) ahead: i64,
    /// The number of events that show it.
    pub(super) events: usize,
}

/// One event in one node's log. It happened between `from` and `to` on that node's clock.
#[derive(Clone, Copy)]
struct Sighting {
    node: usize,
    from: i64,
    to: i64,
    part: Part,
}

/// A line's part in an event.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    /// The node has heard of it.
    News,
    Request,
    /// A request whose sender has also logged the reply's arrival.
    RoundTrip,
    Reply,
}

/// One event in two logs: the time in the first, how much later the second has it, and whether only the
/// clocks can explain that.
type Delay = (i64, i64, bool);

/// The clocks that differ from that of the first node with which they share events.
pub(super) fn skews(steps: &[Step]) -> Vec<Skew> {
    let mut delays: BTreeMap<usize, BTreeMap<usize, Vec<Delay>>> = BTreeMap::new();
    for mut group in sightings(steps).into_values() {
        // An event that one node has logged twice cannot be matched.
        if group.iter().map(|one| one.node).collect::<BTreeSet<_>>().len() < group.len() {
            continue;
        }
        group.truncate(MAX_PEERS);
        for (one, other) in group.iter().flat_map(|one| group.iter().map(move |other| (one, other))) {
            let gap = (other.from - one.to).max(0) + (other.to - one.from).min(0);
            let is_impossible = match (one.part, other.part) {
                (Part::RoundTrip, Part::RoundTrip) => continue,
                (Part::RoundTrip, _) | (_, Part::RoundTrip) => true,
                (Part::Request, Part::Reply) => !(0..MAX_REPLY_TIME).contains(&gap),
                (Part::Reply, Part::Request) => !(0..MAX_REPLY_TIME).contains(&-gap),
                _ => false,
            };
            delays.entry(one.node).or_default().entry(other.node).or_default().push((
                one.from,
                gap,
                is_impossible,
            ));
        }
    }
    let (mut skews, mut seen) = (Vec::new(), BTreeSet::new());
    for &reference in delays.keys() {
        let mut queue = Vec::from_iter(seen.insert(reference).then_some((reference, 0)));
        while let Some((known, shift)) = queue.pop() {
            for (&node, pair) in &delays[&known] {
                if let Some(difference) = estimate(pair)
                    && seen.insert(node)
                {
                    let ahead = shift + difference;
                    skews.extend((ahead.abs() >= MIN_SKEW).then_some(Skew {
                        node,
                        reference,
                        ahead,
                        events: pair.len(),
                    }));
                    queue.push((node, ahead));
                }
            }
        }
    }
    skews
}

/// The difference between two clocks, or `None` if the events do not show it.
fn estimate(delays: &[Delay]) -> Option<i64> {
    let mut gaps = Vec::from_iter(delays.iter().map(|(_, gap, _)| *gap));
    gaps.sort_unstable();
    if gaps.iter().any(|gap| gap.abs() < MIN_SKEW) {
        return Some(0);
    }
    let median = gaps[gaps.len() / 2];
    let spread =
        |time: fn(&Delay) -> i64| Some(delays.iter().map(time).max()? - delays.iter().map(time).min()?);
    let are_separate = spread(|(time, ..)| *time)? >= BURST && spread(|(time, gap, _)| time + gap)? >= BURST;
    let is_steady = gaps.iter().all(|gap| (gap - median).abs() <= TOLERANCE);
    (is_steady && (are_separate || delays.iter().any(|(.., is_impossible)| *is_impossible))).then_some(median)
}

/// The events that several nodes log, each under a key that is the same in all of them.
fn sightings(steps: &[Step]) -> BTreeMap<String, Vec<Sighting>> {
    let mut found: BTreeMap<String, Vec<Sighting>> = BTreeMap::new();
    let (mut epochs, mut requests) = (BTreeMap::new(), BTreeMap::new());
    for step in steps {
        let (Some(node), Some(kind)) = (step.node, step.kind()) else { continue };
        let mut from = step.time;
        let (key, part) = match kind {
            Kind::NewEpoch => {
                epochs.insert(node, step.number(0));
                (format!("epoch {:?}", step.number(0)), Part::News)
            }
            Kind::Switch if epochs.contains_key(&node) => {
                (format!("switch {:?} {:?}", epochs[&node], step.values), Part::News)
            }
            Kind::Election => (format!("election {:?}", step.number(0)), Part::Request),
            Kind::Vote => (format!("election {:?}", step.number(1)), Part::Reply),
            Kind::Promoting => (format!("promotion {}", step.values[0]), Part::Request),
            Kind::MasterMode => {
                let Some((_, rest)) = step.values[0].split_once("laddr=") else { continue };
                (format!("promotion {}", rest.split(' ').next().unwrap_or(rest)), Part::Reply)
            }
            Kind::Diverged => (format!("psync {:?}", step.number(0)), Part::Reply),
            Kind::Request => {
                requests.insert(node, step);
                continue;
            }
            Kind::FullSync => {
                let Some(request) = requests.remove(&node) else { continue };
                from = request.time;
                (format!("psync {:?}", request.number(0)), Part::RoundTrip)
            }
            _ => continue,
        };
        found.entry(key).or_default().push(Sighting { node, from, to: step.time, part });
    }
    found
}
