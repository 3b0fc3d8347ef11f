//! Who has replaced whom, and which processes have ended.

use std::collections::{BTreeMap, BTreeSet};

use super::finding::Finding;
use super::scope::{MAX_STEPS, Scope, within};
use crate::analyse::{Failover, RoleChange, Step, StepId, around};
use crate::read::{Cause, Cluster, Event, Replica, Role};

impl Scope<'_> {
    pub(crate) fn promotions(&mut self) {
        for failover in self.failovers {
            let (new, old) = (failover.new.clone(), failover.old.clone());
            let finding = if failover.is_agreed() {
                Finding::Failover {
                    name: failover.name().map(str::to_owned),
                    new,
                    old,
                    epoch: failover.epoch,
                }
            } else {
                let has_replaced = self.is_replacement(failover);
                Finding::Promotion { cause: failover.cause, new, old, has_replaced }
            };
            self.conclude(finding, failover.lines.clone());
        }
    }

    /// How long each promoted replica had been without its link, by its own log and its own clock.
    pub(crate) fn promotion_delays(&mut self) {
        let timeline = self.timeline;
        for (id, step) in self.steps().filter(|(_, step)| step.is_promotion()) {
            // Without notices, the link may have recovered unseen. The size of a setback is only an estimate.
            let is_reliable = timeline.has_notices(id) && !timeline.setbacks.contains_key(&step.log);
            let Some(lost) = self.lost_link_before(id).filter(|_| is_reliable) else { continue };

            let (node, master) = (timeline.author(id), timeline.master_at(lost));
            let delay = step.time - timeline.steps[lost].time;
            self.conclude(Finding::PromotionDelay { node, master, delay }, [lost, id]);
        }
    }

    /// The line at which a replica lost its link, unless it has synchronised or changed its master since.
    fn lost_link_before(&self, promotion: StepId) -> Option<StepId> {
        let steps = &self.timeline.steps;
        // A replica that is promoted closes the link itself, and logs that with a master's role.
        let is_loss = |step: &Step| {
            *step.event() == Event::Replica(Replica::LinkLost) && step.entry.role == Role::Replica
        };
        let is_turn = |step: &Step| {
            matches!(step.event(), Event::Cluster(Cluster::Reconfigured { .. } | Cluster::Migrating { .. }))
        };
        let is_sync = |step: &Step| {
            use Replica::{FullSync, FullSyncDone, PartialSyncDone};
            matches!(step.event(), Event::Replica(FullSync { .. } | FullSyncDone | PartialSyncDone))
        };

        let own = &self.timeline.life(promotion).steps;
        let earlier = own[..own.partition_point(|id| *id < promotion)].iter().rev().take(MAX_STEPS);
        let mut link_events = earlier.map(|id| (*id, &steps[*id])).filter(|(_, step)| {
            is_loss(step) || is_turn(step) || is_sync(step) || step.context.change.is_some()
        });
        let (lost, _) = link_events.next().filter(|(_, step)| is_loss(step))?;

        // A cluster replica names its new master first, and then closes the link to the old one.
        link_events.next().is_none_or(|(_, step)| !is_turn(step)).then_some(lost)
    }

    /// Whether the new master has taken the old one's place, and has not merely left it.
    pub(crate) fn is_replacement(&self, failover: &Failover) -> bool {
        let Some(old) = &failover.old else { return false };
        if failover.is_agreed() {
            return true;
        }
        // A node that is stepping down takes its demotion back, as after an aborted `FAILOVER`. The other one
        // may never have been a master.
        let context = &self.timeline.steps[failover.step].context;
        if failover.cause == Cause::Reset || context.is_stepping_down {
            return false;
        }
        // With `FAILOVER`, the old master's request comes just before the promotion, and its reply after.
        let follows = |replica, master| {
            let syncs = self.index.syncs_of(replica);
            let mut near = syncs[around(syncs, 1, |sync| sync.step < failover.step)].iter();
            let next = near.find(|sync| sync.done().unwrap_or(sync.step) > failover.step);
            next.is_some_and(|sync| sync.master.as_ref() == Some(master))
        };
        follows(old, &failover.new) || (context.is_cut_off && !follows(&failover.new, old))
    }

    /// The masters that have become replicas without a failover that the lines show.
    pub(crate) fn demotions(&mut self) {
        for (id, step) in self.steps() {
            let Some(RoleChange::Demoted(master)) = &step.context.change else { continue };
            let Some(master) = self.timeline.identities.of_peer(master, step) else { continue };
            let node = self.timeline.author(id);
            let failovers =
                within(self.index.failovers_of(&node), &(StepId(0)..self.range.end), |it| it.step);
            let is_explained = failovers.last().is_some_and(|last| last.new != node || last.step > id);
            if !is_explained {
                self.conclude(Finding::Demotion { node, master }, [id]);
            }
        }
    }

    /// Each node's last fatal error.
    pub(crate) fn exits(&mut self) {
        let mut seen = BTreeSet::new();
        for (id, step) in self.steps().rev().filter(|(_, step)| step.event().is_fatal()) {
            let life = self.timeline.life(id);
            if life.exit != Some(id) {
                continue;
            }
            // A server can survive an error, and a second process can fail while it shares the first one's
            // log.
            let mut later = life.steps.iter().rev().take_while(|later| **later > id);
            let keeps_running = later.any(|later| !self.timeline.steps[*later].event().is_verbatim());

            if !keeps_running && seen.insert(step.log) {
                let has_restarted = self.ending(id).life != step.life;
                let has_restarted = (has_restarted || self.timeline.has_notices(id)).then_some(has_restarted);
                self.conclude(Finding::Exit { node: self.timeline.author(id), has_restarted }, [id]);
            }
        }
    }

    /// Names the servers that have played a part, but whose logs are missing or cannot be told from the
    /// others.
    pub(crate) fn unmatched(&mut self) {
        let mut nodes = BTreeMap::new();
        for outage in self.outages {
            nodes.extend(self.subject_of(outage).map(|node| (node, outage.first)));
        }
        for failover in self.failovers {
            nodes
                .extend(failover.old.iter().chain([&failover.new]).map(|node| (node.clone(), failover.step)));
        }
        for sync in self.syncs {
            nodes.extend(sync.master.iter().chain(&sync.replica).map(|node| (node.clone(), sync.step)));
        }
        nodes.retain(|node, _| node.log().is_none());
        if !nodes.is_empty() {
            self.conclude(Finding::Unmatched { nodes: nodes.keys().cloned().collect() }, nodes.into_values());
        }
    }
}
