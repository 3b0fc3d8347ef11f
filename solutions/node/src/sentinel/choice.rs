//! Choosing the replica to promote: first by the data that it holds, and then by the rules of chapter 5.

use core_types::{LogLevel, Millis, Offset, Position};

use super::instance::Role;
use super::{Instance, Key, Sentinel};
use crate::layers::failover::{Candidate, Situation, choose};
use crate::layers::safeguards::sentinel::lineage::NOT_ACCEPTED_PRIORITY;
use crate::layers::safeguards::sentinel::{
    Lineage, RESTART_WINDOW, Replica, Shortlist, master_lost_data, needs_fresh_info, outage_began, shortlist,
};
use crate::layers::watching::Kind;

/// How long a leader waits for a replica's `INFO` before it chooses without it.
const INFO_TIMEOUT: Millis = Millis::from_secs(2);

impl Sentinel {
    /// Updates the group's lineage from an `INFO` that has just been stored.
    pub(super) fn note_lineage(&mut self, key: Key) {
        let instance = self.instance(key);
        let (name, data) = (instance.master.clone(), instance.data);
        if instance.loading {
            return;
        }
        if instance.kind == Kind::Master {
            let (now, run_id, role) = (self.now, instance.run_id, instance.role);
            let master = self.master_mut(&name);
            if std::mem::replace(&mut master.run_id, run_id).is_some_and(|before| Some(before) != run_id) {
                master.restarted_at = Some(now);
            }
            // A master that has been made a replica may hold another group's data by now.
            if role == Role::Master || master.lineage.locate(&data).is_some() {
                master.lineage.master_reported(&data);
            }
            return;
        }
        let master = &self.masters[&name];
        let watched = self.instance(master.key);
        let is_known = master.lineage.locate(&data).is_some();
        // If a new master fails before its first `INFO`, only its replicas can report its replication ID.
        let is_witness = is_known && watched.contact.info_at.is_none();
        let synced = self.linked_at(instance).is_some() && (instance.link_up || is_witness);
        let master_answers = watched.commands.informed && !watched.is_down();
        let has_position = data.history.is_some() && data.offset > Offset(0);
        // An `ha-server` replica reports by its priority that its master has not accepted its offset. This
        // helps a sentinel that started while the master was down.
        let is_not_accepted = instance.role == Role::Replica && instance.priority == NOT_ACCEPTED_PRIORITY;
        let contradicts = instance.link_up || is_not_accepted || (has_position && master_answers);
        let foreign = !synced && !is_known && (instance.foreign || contradicts);
        self.instance_mut(key).foreign = foreign;
        if synced {
            self.master_mut(&name).lineage.replica_synced(&data);
        }
    }

    /// When a replica's link to the group's master was last up.
    fn linked_at(&self, replica: &Instance) -> Option<Millis> {
        let master = &self.instance(self.masters[&replica.master].key).at;
        let follows = replica.role == Role::Replica && replica.its_master.as_ref() == Some(master);
        let info_at = replica.contact.info_at.filter(|_| follows && replica.link_down >= 0)?;
        Some(info_at - replica.without_master())
    }

    /// Whether an instance's last `INFO` may predate its restart or the master's failure.
    pub(crate) fn is_outdated(&self, instance: &Instance) -> bool {
        let master = &self.masters[&instance.master];
        let event = master.failover.as_ref().map(|_| master.failover_began).max(master.restarted_at);
        let event = event.filter(|at| instance.kind == Kind::Replica && *at <= self.now);
        needs_fresh_info(instance.commands.informed, instance.contact.info_at, event)
    }

    /// Whether the `INFO` of any candidate replica is still pending.
    pub(super) fn awaits_fresh_info(&self, name: &str, since: Millis) -> bool {
        let is_awaited =
            |replica: &Instance| replica.connected() && !replica.is_down() && self.is_outdated(replica);
        self.now.since(since) < INFO_TIMEOUT && self.replicas(name).any(is_awaited)
    }

    /// A replica that holds data which the master has just lost in a restart.
    pub(super) fn survivor(&self, name: &str) -> Option<&Instance> {
        let master = &self.masters[name];
        master.restarted_at.filter(|at| self.now.since(*at) < RESTART_WINDOW)?;
        let watched = self.instance(master.key);
        let usable = self.replicas(name).filter(|replica| {
            let is_current = replica.commands.informed && replica.contact.info_at >= master.restarted_at;
            is_current && !replica.is_down() && replica.priority > 0
        });
        // A master changes its replication ID when its first replica attaches. So a replica that has copied
        // the restarted master can show a newer ID and more keys than the master's last `INFO`. Skip it.
        let (newest, _) = master.lineage.locate(&watched.data)?;
        usable
            .filter(|replica| !watched.loading && master_lost_data(&watched.data, &replica.data))
            .filter_map(|replica| Some((master.lineage.locate(&replica.data)?, replica)))
            .filter(|((history, _), _)| *history <= newest)
            .max_by_key(|(position, _)| *position)
            .map(|(_, replica)| replica)
    }

    fn replicas(&self, name: &str) -> impl Iterator<Item = &Instance> {
        self.masters[name].replicas.iter().map(|key| self.instance(*key))
    }

    fn shortlist(&self, name: &str) -> Shortlist {
        let lineage = &self.masters[name].lineage;
        let before_restart = self.survivor(name).map(|survivor| lineage.up_to(&survivor.data));
        let lineage = before_restart.as_ref().unwrap_or(lineage);
        let replicas: Vec<Replica> =
            self.replicas(name).map(|replica| self.describe_data(lineage, replica)).collect();
        shortlist(lineage, &replicas)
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
            && let Some(parent) = peer.data.history.and_then(|its| its.earlier)
        {
            history.earlier = Some(Position { offset: parent.offset.min(data.offset), ..parent });
        }
        let is_eligible = |peer: &Instance| !peer.foreign && !peer.is_down() && peer.priority > 0;
        Replica {
            data,
            slave_repl_offset: replica.offset,
            foreign: replica.foreign && !peers().any(is_eligible),
            linked_at: self.linked_at(replica),
        }
    }

    /// When the master's outage began, if it is down.
    pub(crate) fn outage_began(&self, name: &str) -> Option<Millis> {
        let master = self.instance(self.masters[name].key);
        outage_began(master.down_since, (master.role == Role::Replica).then_some(master.role_since))
    }

    /// The replica that would be promoted now. A `forced` failover of a master that is down falls back to an
    /// ineligible replica.
    pub(crate) fn choose_replica(&self, name: &str, forced: bool) -> Option<Key> {
        let master = &self.masters[name];
        let situation =
            Situation { master_down_since: self.outage_began(name), down_after: master.settings.down_after };
        let Shortlist { mut groups, ineligible } = self.shortlist(name);
        if forced && situation.master_down_since.is_some() {
            groups.push(ineligible.iter().map(|(index, _)| (*index, Offset(0))).collect());
        }
        groups.iter().find_map(|group| {
            let candidates: Vec<Candidate> = group
                .iter()
                .map(|(index, offset)| self.candidate(master.replicas[*index], *offset))
                .collect();
            let chosen = choose(self.now, &situation, &candidates, &self.periods)?;
            Some(master.replicas[group[chosen].0])
        })
    }

    fn candidate(&self, key: Key, offset: Offset) -> Candidate {
        let replica = self.instance(key);
        // A master can hand over only to a replica that is attached to it.
        let is_detached = !replica.link_up || self.linked_at(replica).is_none();
        let master = &self.masters[&replica.master];
        let out_of_reach = master.handover.is_some() && !self.instance(master.key).is_down() && is_detached;
        Candidate {
            id: replica.run_id,
            down: replica.is_down(),
            connected: replica.connected() && !out_of_reach,
            alive_at: replica.contact.alive_at,
            info_at: replica.contact.info_at.filter(|_| replica.has_current_info()),
            without_master: replica.without_master(),
            priority: replica.priority,
            offset,
        }
    }

    /// Logs each replica that is ineligible because of its data.
    pub(super) fn log_ineligible(&mut self, name: &str) {
        for (index, why) in self.shortlist(name).ineligible {
            let key = self.masters[name].replicas[index];
            if self.instance(key).commands.informed {
                let text = format!(
                    "Replica {} is not eligible for promotion: {why}. While the master is down and no replica is \
                     eligible, SENTINEL FAILOVER {name} promotes one anyway.",
                    self.name_of(key)
                );
                self.log(LogLevel::Warning, text);
            }
        }
    }
}
