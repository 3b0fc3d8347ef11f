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

/// A sentinel's order and the node's line about it may be this many milliseconds apart, because the node may
/// be frozen, and a single event cannot reveal a wrong clock.
const MAX_ORDER_GAP: i64 = 600_000;

/// The steps of each incident.
///
/// The reader's repair belongs to the first fault, however late it comes, and the next fault begins another
/// incident:
///
/// ```text
/// you  10:00:10.000  You: kill a
/// you  10:06:40.000  You: up a
/// you  10:06:45.000  You: kill a
/// ```
pub(crate) fn find(timeline: &Timeline) -> Vec<Range<StepId>> {
    let failures = failures(timeline);
    let promotions: BTreeSet<StepId> = timeline.failovers.iter().map(|failover| failover.step).collect();
    let mut efforts: BTreeMap<StepId, StepId> =
        timeline.outages.iter().map(|outage| (outage.first, outage.last_effort())).collect();
    efforts.extend(obeyed_orders(timeline));
    let mut starts = Vec::new();
    // Whether the reader's last action was a fault, and what has followed it.
    let (mut is_broken, mut has_failover, mut is_repaired) = (false, false, false);
    let mut last_time = i64::MIN;
    // Sentinels wait for minutes between their attempts, so silence alone does not end an incident. The
    // second line begins none, because another attempt follows:
    // ```text
    // s1  10:00:01.000  +try-failover master shop 10.0.0.1 6379
    // a   10:03:00.000  Connection with master lost.
    // s1  10:06:01.000  +try-failover master shop 10.0.0.1 6379
    // ```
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

/// Pairs each order of a sentinel with the line in which the node obeys it, the earlier step first. No
/// silence between the two ends an incident:
///
/// ```text
/// s1  10:00:00.000  +fix-slave-config slave 10.0.0.2:6379 10.0.0.2 6379 @ shop 10.0.0.1 6379
/// b   10:03:00.000  REPLICAOF 10.0.0.1:6379 enabled (user request from '…')
/// ```
fn obeyed_orders(timeline: &Timeline) -> Vec<(StepId, StepId)> {
    let Timeline { steps, identities, .. } = timeline;
    let mut pairs = Vec::new();
    // Each node's latest line of either kind that has no partner yet.
    let (mut orders, mut receipts) = (BTreeMap::new(), BTreeMap::new());
    for (id, step) in StepId::all(steps) {
        let (node, own_kind, other_kind) = if let Some(address) = step.event().ordered_node() {
            (identities.of_address(address, step), &mut orders, &mut receipts)
        } else if matches!(step.event(), Event::Replica(Replica::Told { .. })) {
            (identities.of_log(step.log), &mut receipts, &mut orders)
        } else {
            continue;
        };
        let is_near = |earlier: &StepId| step.time - steps[*earlier].time <= MAX_ORDER_GAP;
        match other_kind.remove(&node).filter(is_near) {
            Some(earlier) => pairs.push((earlier, id)),
            None => _ = own_kind.insert(node, id),
        }
    }
    pairs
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
        // ```text
        // master  21:03:12.714  Synchronization with replica 127.0.0.1:21001 succeeded
        // master  21:03:20.727  Running mode=standalone, port=21000.
        // ```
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
    // ```text
    // a  10:00:00.000  Server initialized
    // a  10:00:02.000  Cluster state changed: fail
    // ```
    failures
        .extend(last_states.into_values().filter(|id| *steps[*id].event() == Event::Cluster(Cluster::Down)));

    for sync in syncs {
        let is_new_node = is_starting(&steps[sync.step]) || timeline.life(sync.step).is_in_cluster;
        match sync.answer() {
            // A new node offers an empty history.
            // ```text
            // node-4  21:03:24.400  Trying a partial resynchronization (request 3a9e5c17…:1).
            // node-0  21:03:24.403  Partial resynchronization not accepted: Replication ID mismatch (…)
            // ```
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

/// Whether a line reports a failure. Right after a node's first start, the third line does so only if it
/// repeats for longer than [`TOGETHER`]:
///
/// ```text
/// replica  10:00:00.000  Server initialized
/// replica  10:00:00.000  Connecting to MASTER 10.0.0.1:6379
/// replica  10:00:00.000  Error condition on socket for SYNC: Connection refused
/// ```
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
        // A sentinel logs its order before the node obeys, so it is the first sign of the change.
        event if event.ordered_node().is_some() => true,
        event if event.is_warning() => !is_starting || step.entry.span > TOGETHER,
        _ => matches!(step.context.change, Some(RoleChange::Demoted(_) | RoleChange::Redirected(_))),
    }
}

/// A node that returns continues the incident in which it was lost, also after a long time.
///
/// So neither this restart nor the change of role begins an incident:
///
/// ```text
/// b  10:00:01.000  Marking node aaaaaaaa… as failing (quorum reached).
/// a  10:08:00.000  Node configuration loaded, I'm aaaaaaaa…
/// a  10:08:00.000  Configuration change detected. Reconfiguring myself as a replica of cccccccc…
/// ```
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
        let ordered = step.event().ordered_node().map(|address| identities.of_address(address, step));
        let is_return =
            sync.is_some() || ordered.is_some() || step.is_demotion() || step.event().is_preamble();

        let replica = ordered.or_else(|| sync?.replica.clone());
        let node = replica.unwrap_or_else(|| identities.of_log(step.log));
        if let Some(since) = awaited.get_mut(&node).filter(|since| is_return || since.is_some())
            && step.time - *since.get_or_insert(step.time) <= QUIET
            && !step.event().is_fault()
        {
            failures.remove(&index);
        }
    }
}
