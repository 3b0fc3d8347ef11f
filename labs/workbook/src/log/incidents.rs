//! Divides the timeline into incidents.
//!
//! An incident begins with a failure, and includes the recovery, however late that comes: people wait for
//! minutes before they restart a node. The next failure begins another incident if the last one has gone
//! quiet.

use std::collections::BTreeMap;
use std::ops::Range;

use super::messages::Kind;
use super::timeline::{Step, Timeline};

/// A failure after this many milliseconds of silence is a new incident.
const QUIET: i64 = 60_000;

/// While nodes start or stop together, links fail for this many milliseconds without any fault.
const TOGETHER: i64 = 5000;

/// The steps of each incident.
pub(super) fn find(timeline: &Timeline) -> Vec<Range<usize>> {
    let steps = &timeline.steps[..final_shutdown(&timeline.steps)];
    let failures = failures(timeline, steps);
    let mut promotions = timeline.failovers.iter().map(|failover| failover.step).peekable();
    let mut starts: Vec<usize> = Vec::new();
    // Whether the reader's last action was a fault, and whether a failover has followed.
    let (mut is_broken, mut has_failover, mut last_time) = (false, false, i64::MIN);
    let mut is_repaired = false;
    for (index, step) in steps.iter().enumerate() {
        let is_new = match step.kind() {
            Some(Kind::Fault) => !is_broken || has_failover,
            Some(Kind::Manual) if has_failover || is_repaired => true,
            // What the reader repairs belongs to the fault, and so does all that happens until then.
            _ => failures[index] && !is_broken && step.time.saturating_sub(last_time) > QUIET,
        };
        if is_new || (failures[index] && starts.is_empty()) {
            starts.push(index);
            (has_failover, is_repaired) = (false, false);
        }
        is_repaired |= step.kind() == Some(Kind::Repair);
        is_broken = step.kind() == Some(Kind::Fault) || (is_broken && step.kind() != Some(Kind::Repair));
        has_failover |= promotions.next_if(|at| *at <= index).is_some();
        if !starts.is_empty() {
            last_time = last_time.max(step.end());
        }
    }
    // An excerpt may begin after the failure. Somebody has chosen its lines, so they are worth showing.
    if starts.is_empty() && !timeline.is_local && steps.iter().any(|step| !step.row.is_empty()) {
        starts.push(0);
    }
    let ends = starts.iter().skip(1).copied().chain([steps.len()]);
    starts.iter().zip(ends).map(|(start, end)| *start..end).collect()
}

/// For each step, whether it can begin an incident.
fn failures(timeline: &Timeline, steps: &[Step]) -> Vec<bool> {
    use Kind::*;
    // The time at which each node's log begins, if it begins with the node's start.
    let mut first_starts: BTreeMap<Option<usize>, Option<i64>> = BTreeMap::new();
    let mut is_down = BTreeMap::new();
    let mut failures = Vec::from_iter(steps.iter().map(|step| {
        let is_preamble = matches!(step.kind(), Some(Port | Id | Start));
        let first_start = *first_starts.entry(step.node).or_insert(is_preamble.then_some(step.time));
        let is_starting = first_start.is_some_and(|start| step.time - start <= TOGETHER);
        let was_down = is_down.insert(step.node, step.kind() == Some(Shutdown)) == Some(true);
        match step.kind() {
            Some(
                Fault | Shutdown | MasterLost | ReplicaLost | LinkProblem | Failed | Manual | Election | Vote,
            ) => true,
            Some(Won | MasterMode | Obstacle | SubjectivelyDown | ObjectivelyDown | Attempt | LeaderVote) => {
                true
            }
            Some(Promoted | Switch | UpdateFrom | NewEpoch | Diverged | NotInBacklog | Reconfigured) => true,
            Some(ClusterDown) => !is_starting,
            Some(ConnectFailed) => !is_starting || step.entry.span > TOGETHER,
            Some(Problem) => !is_starting || step.entry.count > 1,
            // A node that returns continues the incident in which it was lost.
            Some(Start) => !is_starting && !was_down && timeline.failovers.is_empty(),
            Some(Connecting) => !step.row.is_empty(),
            Some(OtherHistory) => !is_starting && timeline.failovers.is_empty(),
            _ => false,
        }
    }));
    // A refusal's incident begins with the request.
    for sync in &timeline.syncs {
        if sync.reason_step.is_some_and(|refusal| failures.get(refusal) == Some(&true)) {
            failures[sync.step] = true;
        }
    }
    // The old master's return is part of the failover, also after a long time.
    for (index, step) in steps.iter().enumerate() {
        let is_replaced = || {
            timeline
                .failovers
                .iter()
                .rev()
                .take(100)
                .any(|failover| failover.step < index && failover.old.as_ref() == Some(&step.subject))
        };
        if (step.is_demotion() || step.kind() == Some(ReplicaLost)) && is_replaced() {
            failures[index] = false;
        }
    }
    failures
}

/// The index from which the logs show only that several nodes are being stopped together.
fn final_shutdown(steps: &[Step]) -> usize {
    use Kind::*;
    let Some(last) = steps.last() else { return 0 };
    let is_noise = |step: &&Step| {
        last.time - step.time <= TOGETHER
            && matches!(
                step.kind(),
                Some(Shutdown | MasterLost | ReplicaLost | Connecting | ConnectFailed | Problem)
            )
    };
    let tail = steps.len() - steps.iter().rev().take_while(is_noise).count();
    let mut shutdowns = (tail..steps.len()).filter(|index| steps[*index].kind() == Some(Shutdown));
    shutdowns.next().filter(|_| shutdowns.next().is_some()).unwrap_or(steps.len())
}
