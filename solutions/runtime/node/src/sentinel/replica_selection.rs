//! Choosing the replica to promote. The rules of chapter 5 apply, except that a replica that is known to lack
//! the group's data ranks last, and that offsets are compared only within one history.

use core_types::{LogLevel, Millis, Offset, Position, RunId};

use super::instance::Role;
use super::{Instance, Key, Sentinel};
use crate::layers::failover::{self, MasterState, select_replica};
use crate::layers::safeguards::sentinel::{
    Ineligible, Lineage, Replica, Shortlist, needs_fresh_info, outage_began, shortlist,
};
use crate::layers::watching::Kind;

/// How long a leader waits for a replica's `INFO` before it chooses without it.
const INFO_TIMEOUT: Millis = Millis::from_secs(2);

/// What has started a failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trigger {
    /// The master is objectively down.
    Automatic,
    /// `SENTINEL FAILOVER`
    Forced,
    /// `SENTINEL FAILOVER … COORDINATED`
    Coordinated,
}

impl Sentinel {
    /// Whether an instance's last `INFO` may predate a restart, the failover or an operator's command.
    pub(crate) fn is_outdated(&self, instance: &Instance) -> bool {
        let master = &self.masters[&instance.master];
        let event = match instance.kind {
            Kind::Replica => master.failover.as_ref().map(|_| master.failover_began).max(master.restarted_at),
            _ => None,
        };
        let event = event.max(self.requested_at(&instance.master)).filter(|at| *at <= self.now);
        needs_fresh_info(instance.commands.informed, instance.contact.info_at, event)
    }

    /// Whether an `INFO` that the choice depends on is still pending. The master's matters only to a request.
    pub(super) fn awaits_fresh_info(&self, name: &str, since: Millis) -> bool {
        let master = self.requested_at(name).map(|_| self.instance(self.masters[name].key));
        let is_awaited = |node: &Instance| node.connected() && !node.is_down() && self.is_outdated(node);
        self.now.since(since) < INFO_TIMEOUT && self.replicas(name).chain(master).any(is_awaited)
    }

    pub(super) fn replicas(&self, name: &str) -> impl Iterator<Item = &Instance> {
        self.masters[name].replicas.iter().map(|key| self.instance(*key))
    }

    fn shortlist(&self, name: &str) -> Shortlist {
        let whole = &self.masters[name].lineage;
        let before_restart = self.survivor(name).map(|survivor| whole.up_to(&survivor.data));
        let lineage = before_restart.as_ref().unwrap_or(whole);
        let describe = |replica: &Instance| {
            let described = self.describe_data(lineage, replica);
            // If only the whole lineage has its history, the replica has copied the emptied master.
            Replica { foreign: described.foreign || whole.locate(&replica.data).is_some(), ..described }
        };
        shortlist(lineage, &self.replicas(name).map(describe).collect::<Vec<_>>())
    }

    /// What is known about a replica's data. Replicas with the same replication ID follow one stream, so what
    /// is known about that ID applies to all of them. Otherwise one could outrank another that is ahead.
    fn describe_data(&self, lineage: &Lineage, replica: &Instance) -> Replica {
        let id = |instance: &Instance| instance.data.history.map(|history| history.id);
        let peers =
            || self.replicas(&replica.master).filter(|peer| id(peer).is_some() && id(peer) == id(replica));
        let mut data = replica.data;
        // A replica knows no parent ID after a full sync, and only its own resume point after a partial one.
        if let Some(history) = &mut data.history
            && let Some(peer) = peers().max_by_key(|peer| lineage.locate(&peer.data))
            && let Some(parent) = peer.data.history.and_then(|its| its.secondary)
        {
            history.secondary = Some(Position { offset: parent.offset.min(data.offset), ..parent });
        }
        data.keys = peers().map(|peer| peer.data.keys).fold(data.keys, u64::max);
        let is_eligible = |peer: &Instance| !peer.origin.foreign && !peer.is_down() && peer.priority > 0;
        let has_only_own_writes = |peer: &Instance| {
            let was_promoted = peer.data.history.is_some_and(|history| history.secondary.is_some());
            peer.role == Role::Master && peer.storage.started_empty && !was_promoted
        };
        Replica {
            data,
            slave_repl_offset: replica.offset,
            foreign: (replica.origin.foreign && !peers().any(is_eligible))
                || peers().any(has_only_own_writes),
            linked_at: peers().chain([replica]).filter_map(|peer| self.linked_at(peer)).max(),
        }
    }

    /// When the master's outage began, if it is down.
    pub(crate) fn outage_began(&self, name: &str) -> Option<Millis> {
        let master = self.instance(self.masters[name].key);
        outage_began(master.down_since, (master.role == Role::Replica).then_some(master.role_since))
    }

    /// The replica that would be promoted now. One that lacks the group's data is the last resort.
    pub(crate) fn choose_replica(&self, name: &str, trigger: Trigger) -> Option<Key> {
        let Shortlist { groups, ineligible } = self.shortlist(name);
        self.best_of(name, trigger, &groups).or_else(|| self.best_ineligible(name, trigger, &ineligible))
    }

    /// Whether chapter 5's rules allow the promotion of the replica with this index.
    pub(super) fn is_promotable(&self, name: &str, index: usize) -> bool {
        self.best_in(name, Trigger::Automatic, &[(index, Offset(0))]).is_some()
    }

    /// Logs which replica Redis would have promoted, if that is not the `chosen` one.
    pub(super) fn log_other_choice(&mut self, name: &str, chosen: Key) {
        let all: Vec<_> = self.replicas(name).map(|replica| replica.offset).enumerate().collect();
        let by_offset = self.best_in(name, Trigger::Automatic, &all);
        if let Some(other) = by_offset.filter(|key| *key != chosen && self.masters[name].handover.is_none()) {
            let (chosen, other) = (self.name_of(chosen), self.name_of(other));
            let text = format!(
                "Preferring replica {chosen} because of its replication history. Redis would have promoted {other}"
            );
            self.log(LogLevel::Warning, text);
        }
    }

    /// Ranks the ineligible replicas as if the sentinel knew nothing about the group's history.
    fn best_ineligible(
        &self,
        name: &str,
        trigger: Trigger,
        ineligible: &[(usize, Ineligible)],
    ) -> Option<Key> {
        let no_lineage = Lineage::default();
        let describe = |(index, _): &(usize, Ineligible)| {
            let replica = self.instance(self.masters[name].replicas[*index]);
            Replica { foreign: false, ..self.describe_data(&no_lineage, replica) }
        };
        let replicas: Vec<Replica> = ineligible.iter().map(describe).collect();
        let Shortlist { mut groups, ineligible: empty } = shortlist(&no_lineage, &replicas);
        groups.iter_mut().flatten().for_each(|(index, _)| *index = ineligible[*index].0);

        // Among empty replicas no data are at stake, so their offsets decide as in Redis.
        let empty: Vec<_> =
            empty.iter().map(|(index, _)| (ineligible[*index].0, replicas[*index].data.offset)).collect();
        self.best_of(name, trigger, &groups).or_else(|| self.best_in(name, trigger, &empty))
    }

    /// The suitable replica with the best priority. Among equal priorities, an earlier group wins.
    fn best_of(&self, name: &str, trigger: Trigger, groups: &[Vec<(usize, Offset)>]) -> Option<Key> {
        let best = groups.iter().filter_map(|group| self.best_in(name, trigger, group));
        best.min_by_key(|key| self.instance(*key).priority)
    }

    /// Applies chapter 5's rules to replicas whose offsets can be compared.
    fn best_in(&self, name: &str, trigger: Trigger, group: &[(usize, Offset)]) -> Option<Key> {
        let master = &self.masters[name];
        let situation =
            MasterState { down_since: self.outage_began(name), down_after: master.settings.down_after };
        let candidates: Vec<failover::Replica> = group
            .iter()
            .map(|(index, offset)| self.candidate(master.replicas[*index], *offset, trigger))
            .collect();
        let chosen = select_replica(self.now, &situation, &candidates, &self.periods)?;
        Some(master.replicas[group[chosen].0])
    }

    pub(super) fn candidate(&self, key: Key, offset: Offset, trigger: Trigger) -> failover::Replica {
        let replica = self.instance(key);
        // A master can hand over only to a replica that is attached to it.
        let is_detached = !replica.link_up || self.linked_at(replica).is_none();
        let master = self.instance(self.masters[&replica.master].key);
        let out_of_reach = trigger == Trigger::Coordinated && !master.is_down() && is_detached;
        // Only a broken server sends an `INFO` without a run ID. As in Redis, it loses every tie.
        let greatest_id = || replica.contact.info_at.and_then(|_| RunId::parse(&[b'~'; RunId::LEN]).ok());
        failover::Replica {
            id: replica.run_id.or_else(greatest_id),
            down: replica.is_down(),
            connected: replica.connected() && !out_of_reach,
            valid_reply_at: replica.contact.valid_reply_at,
            info_at: replica.contact.info_at.filter(|_| replica.has_current_info()),
            link_down_time: replica.link_down_time(),
            priority: replica.priority,
            offset,
        }
    }
}
