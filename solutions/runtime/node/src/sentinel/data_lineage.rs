//! Which replicas hold the group's data, as far as their `INFO` replies show it.
//!
//! Each `INFO` updates two records, by which `replica_selection` ranks the replicas. Neither can prevent a
//! failover.
//!
//! - The group's *lineage* lists the replication IDs of its masters. An ID enters it when the master reports
//!   it, or a replica that has synchronised with the master.
//! - A replica is *foreign* from a report of other data until it has synchronised or reports an ID of the
//!   lineage. A restart from an AOF loses the ID, so only this flag then tells the group's own replica from
//!   one that was moved in. For a replica that the master has just listed, any unknown ID is such a report.
//!   An unknown ID that the sentinel has accepted from this node before is no such report.

use core_types::{Millis, Offset, ReplId};

use super::instance::Role;
use super::{Instance, Key, Sentinel};
use crate::layers::safeguards::sentinel::lineage::NOT_ACCEPTED_PRIORITY;
use crate::layers::watching::Kind;

/// What a sentinel has learned about the origin of a replica's data.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct DataOrigin {
    /// The replica has been seen with other data than the group's.
    pub(super) foreign: bool,
    /// The master has listed this replica, which has not reported its data yet.
    pub(super) is_new: bool,
    /// The last replication ID under which the node's data counted as the group's.
    accepted_id: Option<ReplId>,
}

impl Sentinel {
    /// Updates both records from an `INFO` that has just been stored.
    pub(super) fn note_lineage(&mut self, key: Key) {
        let node = self.instance(key);
        let (name, data) = (node.master.clone(), node.data);
        let is_in_lineage = self.masters[&name].lineage.locate(&data).is_some();
        if node.kind == Kind::Master {
            // A master that has been made a replica may hold another group's data by now.
            if node.role == Role::Master || is_in_lineage {
                self.master_mut(&name).lineage.master_reported(&data);
            }
        } else if self.has_master_history(node, is_in_lineage) {
            self.master_mut(&name).lineage.replica_synced(&data);
            self.instance_mut(key).origin.foreign = false;
        } else if is_in_lineage {
            self.instance_mut(key).origin.foreign = false;
        } else if self.has_other_data(node) || (node.origin.is_new && data.history.is_some()) {
            self.instance_mut(key).origin.foreign = true;
        }

        // An old master restarts with a new ID, and keeps it as a replica until it has synchronised. By then
        // its `INFO` may no longer show where the ID comes from, because an AOF stores no ID, and a snapshot
        // stores no parent ID. It would look like a replica that was moved in, so remember the ID now.
        let node = self.instance_mut(key);
        let is_restarted_master = node.role == Role::Master && !node.storage.started_empty;
        if is_in_lineage || is_restarted_master {
            node.origin.accepted_id = data.history.map(|history| history.id);
        }
        node.origin.is_new = false;
    }

    /// Whether a replica's replication ID is the master's. Its link must be up, unless the master has failed
    /// before its first `INFO`, so that only its replicas can report the ID.
    fn has_master_history(&self, replica: &Instance, is_in_lineage: bool) -> bool {
        let is_only_source = is_in_lineage && self.master_of(replica).contact.info_at.is_none();
        self.linked_at(replica).is_some() && (replica.link_up || is_only_source)
    }

    /// Whether a replica outside the lineage shows that its data come from elsewhere.
    fn has_other_data(&self, replica: &Instance) -> bool {
        // While the master is silent, an unknown ID may be one of its own that the sentinel has missed.
        let master = self.master_of(replica);
        let master_answers = master.commands.informed && !master.is_down();
        let has_other_stream =
            master_answers && replica.data.history.is_some() && replica.data.offset > Offset(0);
        let has_accepted_id =
            replica.data.history.is_some_and(|history| replica.origin.accepted_id == Some(history.id));
        match replica.role {
            // A node that has restarted from its AOF has a new replication ID, but may have all the data.
            Role::Master => has_other_stream && replica.storage.started_empty,
            Role::Replica if self.follows_a_member(replica) => false,
            // It is in sync with a master outside the group.
            Role::Replica if replica.link_up => true,
            Role::Replica if has_accepted_id => false,
            // An `ha-server` replica reports by its priority that its master has not accepted its offset.
            Role::Replica => has_other_stream || replica.priority == NOT_ACCEPTED_PRIORITY,
        }
    }

    /// Whether a replica follows a node of the group that reports the master role, and may hold its data.
    /// That happens after a restart, if the roles are given on the nodes' command lines.
    fn follows_a_member(&self, replica: &Instance) -> bool {
        let is_its_master =
            |other: &Instance| replica.its_master.as_ref().is_some_and(|at| self.same_address(at, &other.at));
        self.replicas(&replica.master)
            .any(|other| other.role == Role::Master && !other.origin.foreign && is_its_master(other))
    }

    /// When a replica's link to the group's master was last up.
    pub(super) fn linked_at(&self, replica: &Instance) -> Option<Millis> {
        let master = &self.master_of(replica).at;
        let follows = replica.role == Role::Replica && replica.its_master.as_ref() == Some(master);
        let info_at = replica.contact.info_at.filter(|_| follows && replica.link_down >= 0)?;
        Some(info_at - replica.link_down_time())
    }

    fn master_of(&self, replica: &Instance) -> &Instance {
        self.instance(self.masters[&replica.master].key)
    }
}
