//! What the synchronisations of an incident have discarded.

use std::collections::{BTreeMap, BTreeSet};

use super::{Analysis, REACH, within};
use crate::log::context::RoleChange;
use crate::log::event::Cause;
use crate::log::failovers::Failover;
use crate::log::finding::{Cost, Emptiness, Finding, Gap, Reason, SyncResult};
use crate::log::identity::Node;
use crate::log::psync::{Origin, Request};
use crate::log::syncs::Sync;
use crate::log::timeline::Timeline;

/// An RDB file without keys has up to about this many bytes of metadata.
const EMPTY_RDB_BYTES: u64 = 200;

impl<'t> Analysis<'t> {
    /// What became of each former master's data, and of any other node that had to replace its own.
    pub(super) fn discarded_data(&mut self) {
        let explained = self.divergences();
        for sync in self.syncs.iter().filter(|sync| !explained.contains(&sync.step)) {
            let (Some(replica), Some(result)) = (sync.replica.clone(), sync.result()) else { continue };
            let master = sync.master.clone();
            let finding = if let Some(evidence) = self.emptiness(sync) {
                Finding::EmptyMaster { replica, master, evidence }
            } else if self.is_rejoining(sync, &replica) {
                Finding::Rejoined { node: replica, master, cost: cost(sync, result) }
            } else if let Some(master) = master.filter(|_| has_left_its_history(sync)) {
                Finding::OtherHistory { replica, master }
            } else {
                continue;
            };
            self.conclude(finding, sync.lines());
        }
        self.failovers.iter().for_each(|failover| self.missing_return(failover));
        self.demotions();
    }

    /// Concludes what replicas had beyond their masters. Returns the steps of those syncs.
    fn divergences(&mut self) -> BTreeSet<usize> {
        // A replica repeats its request until a sync finishes.
        let mut last = BTreeMap::<_, &Sync>::new();
        let mut explained = BTreeSet::new();
        for sync in self.syncs {
            let (Some((_, answer)), Some(Reason::Ahead(bytes))) = (sync.answer(), sync.reason()) else {
                continue;
            };
            last.insert((&sync.master, answer.offset(), bytes, &sync.replica), sync);
            explained.insert(sync.step);
        }
        // An excerpt may show the same refusal with and without the replica's address.
        let named = BTreeSet::from_iter(last.keys().filter(|key| key.3.is_some()).map(|key| (key.0, key.1)));
        let mut last = Vec::from_iter(
            last.into_iter().filter(|(key, _)| key.3.is_some() || !named.contains(&(key.0, key.1))),
        );
        last.sort_by_key(|(_, sync)| sync.step);

        for ((.., bytes, replica), sync) in last {
            let (Some(master), Some(response)) = (sync.master.clone(), &sync.response) else { continue };
            let gap = match response.origin {
                Origin::Promotion => Gap::NeverReceived,
                Origin::Files => Gap::OlderFiles,
                Origin::Unknown | Origin::Nothing(_) => Gap::Unknown,
            };
            // Its stream has continued that of the promoted replica, so it has not restarted in between. In a
            // cluster, it has stopped serving by the time of the failover.
            let is_demoted = sync.request.as_ref().is_some_and(|request| request.demotion.is_some());
            let is_in_cluster =
                self.timeline.lives[self.timeline.steps[sync.step].context.life].is_in_cluster;
            if let Some(old) =
                replica.clone().filter(|_| is_demoted && gap == Gap::NeverReceived && !is_in_cluster)
            {
                self.conclude(Finding::TwoMasters { old, new: master.clone() }, sync.lines());
            }
            let (replica, is_done) = (replica.clone(), sync.done().is_some());
            self.conclude(Finding::Diverged { replica, master, bytes, gap, is_done }, sync.lines());
        }
        explained
    }

    /// What shows that a replica with a history of its own has copied an empty master.
    fn emptiness(&self, sync: &Sync) -> Option<Emptiness> {
        let steps = &self.timeline.steps;
        let had_history = match (&sync.request, &sync.response) {
            // A new node offers an empty history, but so does a replica that has only a snapshot.
            (Some(request), _) => {
                request.offset().is_some_and(|offset| offset > 1 || request.past.has_synced)
            }
            _ => {
                sync.reason() == Some(Reason::OtherHistory)
                    && !self.timeline.lives[steps[sync.step].context.life].is_in_cluster
            }
        };
        if !had_history || sync.is_full() != Some(true) || sync.done().is_none() {
            return None;
        }

        let (keys, bytes) =
            sync.request.as_ref().map_or((None, None), |request| (request.keys, request.bytes));
        if let Some(response) = sync.response.as_ref().filter(|response| response.is_first)
            && let Origin::Nothing(start) = response.origin
            && (start >= self.range.start || keys == Some(0))
        {
            return Some(Emptiness::Start { age: steps[response.step].time - steps[start].time, keys });
        }
        // If a promoted replica has no keys, then so had its master, as far as it knew.
        let is_promoted =
            sync.master.as_ref().is_some_and(|master| !self.index.failovers_of(master).is_empty());
        match (keys, bytes) {
            _ if is_promoted || sync.reason() == Some(Reason::NotInBacklog) => None,
            (Some(0), _) => Some(Emptiness::NoKeys),
            (None, Some(bytes @ ..=EMPTY_RDB_BYTES)) => Some(Emptiness::Size(bytes)),
            _ => None,
        }
    }

    /// Whether this is a former master's first synchronisation, or its last attempt at one in this incident.
    fn is_rejoining(&self, sync: &Sync, replica: &Node) -> bool {
        let retry = self.index.syncs_of(replica, sync.step + 1).first();
        if !sync.has_succeeded() && retry.is_some_and(|retry| self.range.contains(&retry.step)) {
            return false;
        }
        let Some(request) = &sync.request else { return self.is_first_since_replacement(sync, replica) };
        let was_master =
            || request.past.was_master.unwrap_or_else(|| self.is_first_since_replacement(sync, replica));
        let had_data = request.offset() != Some(1) || !self.index.failovers_of(replica).is_empty();
        (request.demotion.is_some() && had_data) || (request.is_after_start && was_master())
    }

    /// Whether a failover has replaced this replica, and this is its first sync with the new master.
    fn is_first_since_replacement(&self, sync: &Sync, replica: &Node) -> bool {
        let earlier = within(self.index.failovers_of(replica), &(0..sync.step), |failover| failover.step);
        let Some(failover) = earlier.last().filter(|failover| failover.new != *replica) else { return false };
        let mut since = self.index.syncs_of(replica, failover.step).iter().take(REACH);
        let first_success = since.find(|other| other.step == sync.step || other.has_succeeded());

        // After a promotion by a command, the lines do not show that the former master really was one.
        let was_master = failover.is_agreed() || failover.cause == Cause::Handover;
        // Without the replica's log, only a sync that the new master serves after its promotion counts.
        let is_promoted_later = |step: usize| {
            self.index.last_promotion.get(&self.timeline.steps[step].log).is_some_and(|last| *last > step)
        };
        let is_with_new_master = sync.request.is_some()
            || (sync.master.as_ref().is_some_and(|one| self.timeline.identities.may_be(one, &failover.new))
                && !is_promoted_later(sync.step));
        was_master
            && is_with_new_master
            && first_success.is_some_and(|other| other.step == sync.step)
            && !self.is_before_promotion(sync, failover)
            && !self.is_promoted_after(sync)
    }

    /// Whether the new master's own log has this sync before its promotion, whatever the clocks say.
    fn is_before_promotion(&self, sync: &Sync, failover: &Failover) -> bool {
        let steps = &self.timeline.steps;
        let served = sync.response.as_ref().map(|response| response.step).zip(failover.promotion);
        served.is_some_and(|(served, promotion)| {
            steps[served].log == steps[promotion].log && served < promotion
        })
    }

    /// Whether the replica's own log has a promotion after this sync.
    fn is_promoted_after(&self, sync: &Sync) -> bool {
        let last_promotion = |step: usize| self.index.last_promotion.get(&self.timeline.steps[step].log);
        sync.request.as_ref().is_some_and(|request| last_promotion(request.step) > Some(&request.step))
    }

    /// Says that a replaced master may still have writes of its own.
    fn missing_return(&mut self, failover: &Failover) {
        let Some(old) = failover.old.as_ref().filter(|_| self.has_replaced(failover)) else { return };
        let Timeline { syncs, identities, .. } = self.timeline;
        let mut others = self.index.failovers_of(old).iter().rev().take(REACH);
        let is_last = others.all(|other| match other.new == *old {
            true => other.precedes(failover),
            false => other.step <= failover.step,
        });

        // The clocks may disagree, so a sync is too early only if the order within one log shows that.
        let may_be_return = |sync: &&Sync| {
            let is_to_new =
                sync.master.as_ref().is_none_or(|master| identities.may_be(master, &failover.new));
            let may_be_old = sync.replica.as_ref().is_none_or(|replica| identities.may_be(replica, old));
            let is_with_new = may_be_old && is_to_new && !self.is_before_promotion(sync, failover);
            let is_with_other =
                sync.replica.as_ref() == Some(old) && !is_to_new && !self.is_promoted_after(sync);
            sync.is_full().is_some() && (is_with_new || is_with_other)
        };
        let middle = syncs.partition_point(|sync| sync.step < failover.step);
        let near = syncs[middle.saturating_sub(REACH)..].iter().take(2 * REACH);
        let own = self.index.syncs_of(old, 0).last().copied();
        if is_last && !own.into_iter().chain(near).any(|sync| may_be_return(&sync)) {
            let finding = Finding::NotRejoined { old: old.clone(), new: failover.new.clone() };
            self.conclude(finding, failover.lines.clone());
        }
    }

    /// The masters that have become replicas without a failover that the lines show.
    fn demotions(&mut self) {
        for (index, step) in self.steps() {
            let Some(RoleChange::Demoted(master)) = &step.context.change else { continue };
            let node = self.author(index);
            let is_explained =
                within(self.index.failovers_of(&node), &(0..self.range.end), |failover| failover.step)
                    .last()
                    .is_some_and(|failover| failover.new != node || failover.step > index);
            if let Some(master) = self.timeline.identities.of_peer(master, step).filter(|_| !is_explained) {
                self.conclude(Finding::Demotion { node, master }, [index]);
            }
        }
    }
}

fn cost(sync: &Sync, result: SyncResult) -> Cost {
    match &sync.request {
        _ if result == SyncResult::Full => Cost::Copy,
        _ if result == SyncResult::Unfinished => Cost::UnfinishedCopy,
        Some(Request { is_after_start: true, .. }) => Cost::UnknownAfterRestart,
        Some(Request { demotion: Some(_), .. }) => Cost::Nothing,
        _ => Cost::UnknownAfterPartialSync,
    }
}

/// Whether a running replica has replaced its data with that of an unrelated stream.
fn has_left_its_history(sync: &Sync) -> bool {
    let was_running =
        sync.request.as_ref().is_none_or(|request| !request.is_after_start && request.offset() != Some(1));
    sync.reason() == Some(Reason::OtherHistory) && sync.done().is_some() && was_running
}
