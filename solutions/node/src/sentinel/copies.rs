//! Which nodes hold the group's data, as far as their `INFO` replies prove it.

use core_types::{Millis, Offset};

use super::instance::Role;
use super::{Instance, Key, Sentinel};
use crate::layers::safeguards::sentinel::lineage::NOT_ACCEPTED_PRIORITY;
use crate::layers::safeguards::sentinel::{Dataset, RESTART_WINDOW, master_lost_data};
use crate::layers::watching::Kind;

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
        let has_own_history = has_position && master_answers;
        let contradicts = match instance.role {
            // A node that has restarted from its AOF has a new replication ID, but may have all the data.
            Role::Master => has_own_history && instance.storage.started_empty,
            Role::Replica if self.follows_a_member(instance) => false,
            // An `ha-server` replica reports by its priority that its master has not accepted its offset.
            // This helps a sentinel that started while the master was down.
            Role::Replica => {
                has_own_history || instance.link_up || instance.priority == NOT_ACCEPTED_PRIORITY
            }
        };
        let foreign = !synced && !is_known && (instance.foreign || contradicts);
        self.instance_mut(key).foreign = foreign;
        if synced {
            self.master_mut(&name).lineage.replica_synced(&data);
        }
    }

    /// Whether a replica follows a node of the group that reports the master role, and may hold its data.
    /// That happens after a restart, if the roles are given on the nodes' command lines.
    fn follows_a_member(&self, replica: &Instance) -> bool {
        let is_its_master =
            |other: &Instance| replica.its_master.as_ref().is_some_and(|at| self.same(at, &other.at));
        self.replicas(&replica.master)
            .any(|other| other.role == Role::Master && !other.foreign && is_its_master(other))
    }

    /// When a replica's link to the group's master was last up.
    pub(super) fn linked_at(&self, replica: &Instance) -> Option<Millis> {
        let master = &self.instance(self.masters[&replica.master].key).at;
        let follows = replica.role == Role::Replica && replica.its_master.as_ref() == Some(master);
        let info_at = replica.contact.info_at.filter(|_| follows && replica.link_down >= 0)?;
        Some(info_at - replica.without_master())
    }

    /// A replica that still has keys, if the master has just restarted without loading any data.
    pub(super) fn survivor(&self, name: &str) -> Option<&Instance> {
        let master = &self.masters[name];
        master.restarted_at.filter(|at| self.now.since(*at) < RESTART_WINDOW)?;
        let watched = self.instance(master.key);
        // The sentinel may have noticed the restart late.
        let is_young = watched.storage.ready_at.is_some_and(|at| self.now.since(at) < RESTART_WINDOW);
        let loaded =
            (is_young && watched.storage.started_empty).then_some(Dataset { keys: 0, ..watched.data })?;
        let usable = self.replicas(name).filter(|replica| {
            let is_current = replica.commands.informed && replica.contact.info_at >= master.restarted_at;
            is_current && !replica.is_down() && replica.priority > 0
        });
        // A master changes its replication ID when its first replica attaches. So a replica that has copied
        // the restarted master can show a newer ID and more keys than the master's last `INFO`. Skip it.
        let (newest, _) = master.lineage.locate(&watched.data)?;
        usable
            .filter(|replica| !watched.loading && master_lost_data(&loaded, &replica.data))
            .filter_map(|replica| Some((master.lineage.locate(&replica.data)?, replica)))
            .filter(|((history, _), _)| *history <= newest)
            .max_by_key(|(position, _)| *position)
            .map(|(_, replica)| replica)
    }
}
