//! Measures how long there was no master, and finds the warning that came just before.
//!
//! A node that is killed or cut off logs nothing, so a downtime is only the distance between two lines.

use super::finding::{Conclusion, Finding};
use super::scope::{MAX_STEPS, Scope};
use crate::log::analyse::{LastRole, MOMENT, Node, Step, StepId, Timeline};
use crate::log::read::{Cluster, Event, LinkFailure, Replica, Role, Sentinel, Server};

/// How many of an incident's last downtimes are measured.
const MAX_DOWNTIMES: usize = 3;

/// A warning counts as "just before" for this many milliseconds.
const JUST_BEFORE: i64 = 60_000;

/// The time from the first sign that a master has failed until it is replaced or back, or the incident ends.
pub(crate) struct Downtime {
    pub(crate) master: Node,
    pub(crate) start: StepId,
    pub(crate) end: StepId,
    pub(crate) outcome: Outcome,
    pub(crate) warning: Option<StepId>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    Replaced,
    Back,
    StillDown,
}

impl Scope<'_> {
    /// The downtimes of the masters that the conclusions name.
    pub(crate) fn downtimes(&self) -> Vec<Downtime> {
        let mut ends = Vec::new();
        for failover in self.failovers.iter().filter(|failover| self.is_replacement(failover)) {
            ends.extend(failover.old.iter().map(|old| (failover.step, old, Outcome::Replaced)));
        }
        let last = self.steps().map(|(id, _)| id).next_back();
        for Conclusion { finding, lines } in &self.conclusions {
            match finding {
                Finding::StillDown { node, role: LastRole::Master, .. } => {
                    ends.extend(last.map(|last| (last, node, Outcome::StillDown)));
                }
                // Only a sentinel says that the node which it sees again is a master.
                Finding::Recovered { node, .. }
                    if self.timeline.steps[lines[0]].entry.role == Role::Sentinel =>
                {
                    ends.extend(lines.iter().min().map(|first| (*first, node, Outcome::Back)));
                }
                _ => {}
            }
        }

        let mut downtimes = Vec::new();
        for (end, master, outcome) in ends.into_iter().rev().take(MAX_DOWNTIMES).rev() {
            let Some(start) = self.first_sign(master, end) else { continue };
            // If the logs fall silent right after the first sign, they show no length at all.
            let length = self.timeline.steps[end].end() - self.timeline.steps[start].time;
            if outcome != Outcome::StillDown || length > MOMENT {
                let warning = self.warning_before(start, master);
                downtimes.push(Downtime { master: master.clone(), start, end, outcome, warning });
            }
        }
        downtimes
    }

    /// The first sign of a master's failure after the last line before `end` that shows it working.
    fn first_sign(&self, master: &Node, end: StepId) -> Option<StepId> {
        let Timeline { identities, .. } = self.timeline;
        let mut first = None;
        for (id, step) in self.timeline.steps_in(self.range.start..end).rev() {
            let is_own = Some(step.log) == master.log();
            let is_its_replica = identities.master_of(step).as_ref() == Some(master);
            let is_working = match step.event() {
                Event::Replica(Replica::FullSync { .. } | Replica::PartialSyncDone) => is_its_replica,
                _ => (is_own && step.is_promotion()) || self.timeline.seen_again(id).as_ref() == Some(master),
            };
            let is_sign = match step.event() {
                Event::Server(Server::Shutdown | Server::Fatal | Server::Crash) => {
                    is_own && self.timeline.life(id).exit == Some(id)
                }
                // A replica that is promoted closes the link itself.
                Event::Replica(Replica::LinkLost | Replica::LinkFailed(LinkFailure::Timeout)) => {
                    is_its_replica && step.entry.role != Role::Master
                }
                Event::Sentinel(Sentinel::Down(down)) => {
                    identities.of_address(&down.address, step) == *master
                }
                Event::Cluster(Cluster::Failed { node, .. }) => {
                    identities.of_peer(node, step).as_ref() == Some(master)
                }
                _ => false,
            };
            if is_working {
                break;
            }
            if is_sign {
                first = Some(id);
            }
        }
        first
    }

    /// The last warning before `start`, and preferably the master's own. A failure often logs several lines
    /// at once, of which the first has the error.
    fn warning_before(&self, start: StepId, master: &Node) -> Option<StepId> {
        let steps = &self.timeline.steps;
        let earlier = self.timeline.steps_in(StepId(0)..start).rev().take(MAX_STEPS);
        let is_recent =
            |step: &Step| step.event().is_warning() && steps[start].time - step.end() <= JUST_BEFORE;
        let warnings: Vec<(StepId, &Step)> = earlier.filter(|(_, step)| is_recent(step)).collect();

        let own = warnings.iter().find(|(_, step)| Some(step.log) == master.log());
        let (_, last) = own.or(warnings.first())?;
        let first =
            warnings.iter().rfind(|(_, step)| step.log == last.log && last.time - step.time <= MOMENT);
        first.map(|(id, _)| *id)
    }
}
