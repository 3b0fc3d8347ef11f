//! Divides the timeline into incidents.
//!
//! An incident begins with a failure, and includes the recovery, however late that comes: people wait for
//! minutes before they restart a node. The next failure begins another incident if the last one has gone
//! quiet.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use crate::analyse::{Node, RoleChange, Step, StepId, Subject, TOGETHER, Timeline};
use crate::read::{Action, Answer, Cluster, Event, Master, Replica, Sentinel, Server};

/// A failure after this many milliseconds of silence is a new incident.
const QUIET: i64 = 60_000;

/// The steps of each incident.
pub(crate) fn find(timeline: &Timeline) -> Vec<Range<StepId>> {
    let failures = failures(timeline);
    let promotions: BTreeSet<StepId> = timeline.failovers.iter().map(|failover| failover.step).collect();
    let efforts: BTreeMap<StepId, StepId> =
        timeline.outages.iter().map(|outage| (outage.first, outage.last_effort())).collect();
    let mut starts = Vec::new();
    // Whether the reader's last action was a fault, and what has followed it.
    let (mut is_broken, mut has_failover, mut is_repaired) = (false, false, false);
    let mut last_time = i64::MIN;
    // Sentinels wait for minutes between their attempts, so silence alone does not end an incident.
    let mut last_effort = None;
    for (id, step) in StepId::all(&timeline.steps) {
        let is_repair = matches!(step.event(), Event::Action(Action::Heal | Action::Up { .. }));
        let was_quiet = Some(id) > last_effort && step.time.saturating_sub(last_time) > QUIET;
        let is_new = match step.event() {
            event if event.is_fault() => !is_broken || has_failover,
            // An operator's failovers in a row are one rolling restart, but a reader's are experiments.
            event if event.is_manual_failover() && timeline.is_local && (has_failover || is_repaired) => true,
            // What the reader repairs belongs to the fault, and so does all that happens until then.
            _ => failures.contains(&id) && !is_broken && was_quiet,
        };
        if is_new || (failures.contains(&id) && starts.is_empty()) {
            starts.push(id);
            has_failover = false;
            is_repaired = false;
        }

        is_repaired |= is_repair;
        is_broken = step.event().is_fault() || (is_broken && !is_repair);
        has_failover |= promotions.contains(&id);
        last_effort = last_effort.max(efforts.get(&id).copied());
        // A warning that never stops must not join the incidents of a whole week.
        if !starts.is_empty() {
            last_time = last_time.max(if step.event().is_warning() { step.time } else { step.end() });
        }
    }
    // An excerpt may begin after the failure. Somebody has chosen its lines, so they are worth showing.
    if starts.is_empty() && !timeline.is_local && !timeline.steps.is_empty() {
        starts.push(StepId(0));
    }
    let ends = starts.iter().skip(1).copied().chain([timeline.end()]);
    starts.iter().zip(ends).map(|(start, end)| *start..end).collect()
}

/// The steps that can begin an incident.
fn failures(timeline: &Timeline) -> BTreeSet<StepId> {
    let Timeline { steps, lives, syncs, .. } = timeline;
    let is_starting = |step: &Step| {
        let life = &lives[step.life];
        life.previous.is_none() && life.start.is_some_and(|start| step.time - steps[start].time <= TOGETHER)
    };
    let mut failures = BTreeSet::new();
    let mut last_states = BTreeMap::new();
    for (id, step) in StepId::all(steps) {
        // A process that follows one without an exit shows that that one was killed.
        let life = &lives[step.life];
        let is_restart = life.first() == id && life.previous.is_some_and(|it| lives[it].exit.is_none());
        if is_restart || is_failure(step, is_starting(step)) {
            failures.insert(id);
        }
        if matches!(step.event(), Event::Cluster(Cluster::Down | Cluster::Up)) {
            last_states.insert(step.log, id);
        }
    }
    // However early a node has stopped serving, that matters if it never resumes.
    failures
        .extend(last_states.into_values().filter(|id| *steps[*id].event() == Event::Cluster(Cluster::Down)));

    for sync in syncs {
        let is_new_node = is_starting(&steps[sync.step]) || timeline.life(sync.step).is_in_cluster;
        match sync.answer() {
            // A new node offers an empty history.
            Some(Answer::OtherHistory { .. }) if is_new_node => {}
            Some(Answer::Continue { .. } | Answer::NoHistory) | None => {}
            Some(_) => _ = failures.insert(sync.step),
        }
    }
    failures.extend(timeline.failovers.iter().map(|failover| failover.step));
    failures.extend(timeline.outages.iter().map(|outage| outage.first));
    excuse_returns(timeline, &mut failures);
    failures
}

fn is_failure(step: &Step, is_starting: bool) -> bool {
    match step.event() {
        event if event.is_fault() || event.is_manual_failover() => true,
        Event::Server(Server::Shutdown | Server::Fatal | Server::Crash) => true,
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
fn excuse_returns(timeline: &Timeline, failures: &mut BTreeSet<StepId>) {
    let Timeline { steps, syncs, failovers, outages, identities, .. } = timeline;
    let replaced = failovers.iter().filter_map(|failover| Some((failover.step, failover.old.clone()?)));
    let flagged = outages.iter().filter_map(|outage| match &outage.subject {
        Subject::Member(node) if outage.flag.is_some() => Some((outage.first, node.clone())),
        _ => None,
    });
    let mut losses: Vec<_> = replaced.chain(flagged).collect();
    losses.sort();

    let (mut losses, mut syncs) = (losses.into_iter().peekable(), syncs.iter().peekable());
    // The nodes that are awaited, each with the time of its first sign of life.
    let mut awaited = BTreeMap::<Node, Option<i64>>::new();
    for (index, step) in StepId::all(steps) {
        while let Some((_, node)) = losses.next_if(|(at, _)| *at < index) {
            awaited.insert(node, None);
        }
        let sync = syncs.next_if(|sync| sync.step <= index);
        let node = sync.and_then(|sync| sync.replica.clone()).unwrap_or_else(|| identities.of_log(step.log));

        let is_return = sync.is_some() || step.is_demotion() || step.event().is_preamble();
        if let Some(since) = awaited.get_mut(&node).filter(|since| is_return || since.is_some())
            && step.time - *since.get_or_insert(step.time) <= QUIET
            && !step.event().is_fault()
        {
            failures.remove(&index);
        }
    }
}
