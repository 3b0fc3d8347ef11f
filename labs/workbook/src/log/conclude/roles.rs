//! Who has replaced whom, and which processes have ended.

use std::collections::{BTreeMap, BTreeSet};

use super::finding::Finding;
use super::scope::{Scope, within};
use crate::log::analyse::{Failover, RoleChange, StepId, around};
use crate::log::read::Cause;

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
            if self.timeline.life(id).exit == Some(id) && seen.insert(step.log) {
                let is_final = self.ending(id).life == step.life && self.timeline.has_notices(id);
                self.conclude(Finding::Exit { node: self.timeline.author(id), is_final }, [id]);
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
