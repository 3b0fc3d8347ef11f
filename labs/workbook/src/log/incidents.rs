//! Divides the timeline into incidents.
//!
//! An incident begins with a failure, and includes the recovery, however late that comes: people wait for
//! minutes before they restart a node. The next failure begins another incident if the last one has gone
//! quiet.

use std::collections::BTreeMap;
use std::ops::Range;

use super::context::RoleChange;
use super::event::{Action, Cluster, Event, Master, Replica, Sentinel, Server};
use super::finding::Reason;
use super::identity::Node;
use super::outages::Subject;
use super::timeline::{Step, Timeline};

/// A failure after this many milliseconds of silence is a new incident.
const QUIET: i64 = 60_000;

/// While nodes start or stop together, links fail for this many milliseconds without any fault.
const TOGETHER: i64 = 5000;

/// The steps of each incident.
pub(super) fn find(timeline: &Timeline) -> Vec<Range<usize>> {
    let steps = &timeline.steps;
    let failures = failures(timeline);
    let mut promotions = timeline.failovers.iter().map(|failover| failover.step).peekable();
    let mut outages = timeline.outages.iter().peekable();
    let mut starts: Vec<usize> = Vec::new();
    // Whether the reader's last action was a fault, and what has followed it.
    let (mut is_broken, mut has_failover, mut is_repaired) = (false, false, false);
    // Sentinels wait for minutes between their attempts.
    let (mut last_time, mut last_effort) = (i64::MIN, 0);
    for (index, step) in steps.iter().enumerate() {
        let is_repair = matches!(step.event(), Event::Action(Action::Heal | Action::Up { .. }));
        let is_new = match step.event() {
            event if event.is_fault() => !is_broken || has_failover,
            // An operator's failovers in a row are one rolling restart, but a reader's are experiments.
            event if event.is_manual_failover() && timeline.is_local && (has_failover || is_repaired) => true,
            // What the reader repairs belongs to the fault, and so does all that happens until then.
            _ => {
                failures[index]
                    && !is_broken
                    && index > last_effort
                    && step.time.saturating_sub(last_time) > QUIET
            }
        };
        if is_new || (failures[index] && starts.is_empty()) {
            starts.push(index);
            (has_failover, is_repaired) = (false, false);
        }

        is_repaired |= is_repair;
        is_broken = step.event().is_fault() || (is_broken && !is_repair);
        while promotions.next_if(|at| *at <= index).is_some() {
            has_failover = true;
        }
        while let Some(outage) = outages.next_if(|outage| outage.first <= index) {
            last_effort = last_effort.max(outage.last_effort());
        }
        // A warning that never stops must not join the incidents of a whole week.
        if !starts.is_empty() {
            last_time = last_time.max(if step.event().is_warning() { step.time } else { step.end() });
        }
    }
    // An excerpt may begin after the failure. Somebody has chosen its lines, so they are worth showing.
    if starts.is_empty() && !timeline.is_local && !steps.is_empty() {
        starts.push(0);
    }
    let ends = starts.iter().skip(1).copied().chain([steps.len()]);
    starts.iter().zip(ends).map(|(start, end)| *start..end).collect()
}

/// For each step, whether it can begin an incident.
fn failures(timeline: &Timeline) -> Vec<bool> {
    let Timeline { steps, lives, syncs, .. } = timeline;
    let is_starting = |step: &Step| {
        let life = &lives[step.context.life];
        life.previous.is_none() && life.start.is_some_and(|start| step.time - steps[start].time <= TOGETHER)
    };
    let mut failures = Vec::from_iter(steps.iter().map(|step| is_failure(step, is_starting(step))));
    for sync in syncs {
        let is_refusal = match sync.reason() {
            Some(Reason::Ahead(_) | Reason::NotInBacklog) => true,
            // A new cluster node offers an empty history.
            Some(Reason::OtherHistory) => {
                !is_starting(&steps[sync.step]) && !lives[steps[sync.step].context.life].is_in_cluster
            }
            _ => false,
        };
        failures[sync.step] |= is_refusal;
    }
    for life in
        lives.iter().filter(|life| life.previous.is_some_and(|previous| lives[previous].exit.is_none()))
    {
        failures[life.first] = true;
    }
    // However early a node has stopped serving, that matters if it never resumes.
    let is_state =
        |(_, step): &(usize, &Step)| matches!(step.event(), Event::Cluster(Cluster::Down | Cluster::Up));
    let last_states =
        BTreeMap::from_iter(steps.iter().enumerate().filter(is_state).map(|(at, step)| (step.log, at)));
    for at in last_states.into_values() {
        failures[at] |= *steps[at].event() == Event::Cluster(Cluster::Down);
    }
    timeline.failovers.iter().for_each(|failover| failures[failover.step] = true);
    timeline.outages.iter().for_each(|outage| failures[outage.first] = true);
    excuse_returns(timeline, &mut failures);
    failures
}

fn is_failure(step: &Step, is_starting: bool) -> bool {
    match step.event() {
        event if event.is_fault() || event.is_manual_failover() => true,
        Event::Server(Server::Shutdown | Server::Fatal) => true,
        Event::Replica(Replica::LinkLost | Replica::LinkFailed(_) | Replica::Rejected { .. }) => true,
        Event::Replica(Replica::ConnectFailed { .. }) => !is_starting || step.entry.span > TOGETHER,
        Event::Master(Master::LinkLost { .. } | Master::TimedOut { .. }) => true,
        Event::Cluster(Cluster::Vote { .. } | Cluster::Denied { .. }) => true,
        Event::Cluster(Cluster::Down) => !is_starting,
        Event::Sentinel(Sentinel::Vote { .. } | Sentinel::Switch { .. } | Sentinel::PeerDown { .. }) => true,
        event if event.is_warning() => !is_starting || step.entry.span > TOGETHER,
        _ => matches!(step.context.change, Some(RoleChange::Demoted(_) | RoleChange::Redirected(_))),
    }
}

/// A node that returns continues the incident in which it was lost, also after a long time.
fn excuse_returns(timeline: &Timeline, failures: &mut [bool]) {
    let Timeline { steps, syncs, failovers, outages, identities, .. } = timeline;
    let replaced = failovers.iter().filter_map(|failover| Some((failover.step, failover.old.clone()?)));
    let flagged = outages.iter().filter_map(|outage| match &outage.subject {
        Subject::Member(node) if outage.flag.is_some() => Some((outage.first, node.clone())),
        _ => None,
    });
    let mut losses = Vec::from_iter(replaced.chain(flagged));
    losses.sort();

    let (mut losses, mut syncs) = (losses.into_iter().peekable(), syncs.iter().peekable());
    // The nodes that are awaited, each with the time of its first sign of life.
    let mut awaited = BTreeMap::<Node, Option<i64>>::new();
    for (index, step) in steps.iter().enumerate() {
        while let Some((_, node)) = losses.next_if(|(at, _)| *at < index) {
            awaited.insert(node, None);
        }
        let sync = syncs.next_if(|sync| sync.step <= index);
        let node = sync.and_then(|sync| sync.replica.clone()).unwrap_or_else(|| identities.of_log(step.log));
        let is_demotion = matches!(step.context.change, Some(RoleChange::Demoted(_)));
        let is_return = sync.is_some() || is_demotion || step.event().is_preamble();
        if let Some(since) = awaited.get_mut(&node).filter(|since| is_return || since.is_some()) {
            failures[index] &= step.time - *since.get_or_insert(step.time) > QUIET || step.event().is_fault();
        }
    }
}

/// The index from which the logs show only that several nodes are being stopped together.
pub(super) fn final_shutdown(steps: &[Step]) -> usize {
    let Some(last) = steps.last() else { return 0 };
    let is_shutdown = |step: &Step| *step.event() == Event::Server(Server::Shutdown);
    let is_noise = |step: &&Step| {
        let is_link = matches!(
            step.event(),
            Event::Replica(Replica::LinkLost | Replica::Connecting { .. } | Replica::ConnectFailed { .. })
                | Event::Master(Master::LinkLost { .. })
                | Event::Warning
        );
        last.time - step.time <= TOGETHER && (is_link || is_shutdown(step))
    };
    let tail = steps.len() - steps.iter().rev().take_while(is_noise).count();
    let mut shutdowns = (tail..steps.len()).filter(|index| is_shutdown(&steps[*index]));
    shutdowns.next().filter(|_| shutdowns.next().is_some()).unwrap_or(steps.len())
}
