//! Which nodes really hold the group's data, and whether a leader has chosen one of them.

use std::collections::{BTreeMap, BTreeSet};

use core_types::{Broken, Millis, Position, ReplId, Role, RunId};
use node::{Node, Watched, WatchedReplica};

use super::{Audit, CAUGHT_UP, HAS_DATA, ONE_HISTORY};
use crate::nodes::rules;
use crate::world::{HostId, World};

/// A key that a scenario writes before the faults begin. A node that lacks it has none of the group's data.
pub const ORIGIN: &str = "origin";

#[derive(Debug, Default)]
pub(super) struct DataRecord {
    /// Did a process hold [`ORIGIN`] while it had this replication ID?
    held: BTreeMap<(RunId, ReplId), bool>,
    /// The replication ID with which each process started.
    first_ids: BTreeMap<RunId, ReplId>,
    /// When each replication ID was first seen.
    born: BTreeMap<ReplId, Millis>,
    /// Each node's process: its run ID, and whether it is a master.
    processes: BTreeMap<HostId, (RunId, bool)>,
    /// Each node's replication ID after its last step.
    ids: BTreeMap<HostId, ReplId>,
    /// The nodes that have keys, but not [`ORIGIN`].
    with_other_data: BTreeSet<HostId>,
    /// Such a node has restarted, and may have loaded those keys again.
    other_data_was_reloaded: bool,
    /// The replication IDs that replicas have reported to each sentinel, while a node had other data.
    reported_ids: BTreeSet<(HostId, ReplId)>,
    /// The scenario has written [`ORIGIN`].
    has_origin: bool,
    /// A sentinel has announced a master that lacks [`ORIGIN`]. That node's data may now be the group's data.
    master_was_empty: bool,
    /// A master has crashed or has restarted, or was replaced without a handover.
    pub(super) may_have_lost_writes: bool,
}

impl Audit {
    /// True while masters have been replaced only by coordinated failovers, and none has crashed.
    pub fn promises_all_writes(&self) -> bool {
        !self.data.may_have_lost_writes
    }

    /// Allows lost writes: the operator has removed a node, which may have had the only copy of a write.
    pub fn give_up_writes(&mut self) {
        self.data.may_have_lost_writes = true;
    }

    /// True if a node is up and holds [`ORIGIN`].
    pub fn has_data(world: &World<'_>, host: HostId) -> bool {
        rules::node(world, host).is_some_and(|node| node.keyspace().db(0).get(ORIGIN.as_bytes()).is_some())
    }
}

impl DataRecord {
    pub(super) fn look_at(&mut self, world: &World<'_>, host: HostId) -> Result<(), Broken> {
        let Some(node) = rules::node(world, host) else { return Ok(()) };
        let (run_id, is_master) =
            (RunId::parse(node.run_id().as_bytes()).expect("a run ID"), *node.role() == Role::Master);
        let holds = Audit::has_data(world, host);
        self.has_origin |= holds;
        self.born.entry(node.replication_id()).or_insert(world.now());
        self.held.insert((run_id, node.replication_id()), holds);
        self.first_ids.entry(run_id).or_insert(node.replication_id());
        let process = self.processes.entry(host).or_insert((run_id, is_master));
        let (earlier_id, was_master) = std::mem::replace(process, (run_id, is_master));
        self.may_have_lost_writes |= earlier_id != run_id && (was_master || is_master);
        self.other_data_was_reloaded |= self.with_other_data.remove(&host) && earlier_id != run_id;
        if !holds && !node.keyspace().is_empty() {
            self.with_other_data.insert(host);
        }
        let is_handover = is_master && !was_master && !self.may_have_lost_writes;
        let followed = self.ids.insert(host, node.replication_id()).filter(|_| is_handover);
        followed.map_or(Ok(()), |id| self.check_handover(world, host, node, id))
    }

    /// Checks that a just-promoted replica is not behind its old master, which already follows it. `id` is
    /// the replica's previous replication ID, which a node without a backlog forgets at its first `PSYNC`.
    fn check_handover(&self, world: &World<'_>, host: HostId, node: &Node, id: ReplId) -> Result<(), Broken> {
        let offset = node.replication_offset();
        let at = Position { id, offset: node.history().secondary.map_or(offset, |at| at.offset.min(offset)) };
        let is_ahead = |other: &&Node| {
            matches!(other.role(), Role::Replica { of } if of.host == world.ip(host))
                && other.replication_id() == at.id
                && other.replication_offset() > at.offset
        };
        match self.processes.keys().filter_map(|other| rules::node(world, *other)).find(is_ahead) {
            Some(old) => {
                let detail =
                    format!("{} is at {} of {}", world.name(host), at.offset, old.replication_offset());
                Err(Broken::new(CAUGHT_UP, detail))
            }
            None => Ok(()),
        }
    }

    pub(super) fn look_at_master(&mut self, world: &World<'_>, watched: &Watched<'_>) {
        let master = world.host_at(&watched.address().host).filter(|host| world.is_up(*host));
        self.master_was_empty |= self.has_origin && master.is_some_and(|host| !Audit::has_data(world, host));
    }

    pub(super) fn look_at_replicas(&mut self, sentinel: HostId, watched: &Watched<'_>) {
        if !self.with_other_data.is_empty() {
            let histories = watched.replicas().filter_map(|replica| replica.history);
            self.reported_ids.extend(histories.map(|history| (sentinel, history.id)));
        }
    }

    /// Whether a replica has copied another group's master and was promoted, both between two of its `INFO`
    /// replies to this sentinel.
    fn was_moved_and_promoted_unseen(&self, sentinel: HostId, replica: &WatchedReplica) -> bool {
        let parent = replica.history.and_then(|history| history.secondary);
        replica.says_master
            && parent.is_some_and(|parent| !self.reported_ids.contains(&(sentinel, parent.id)))
    }

    /// Whether a replica held the data at its last `INFO`, and has not lost them in a restart since. `None`
    /// if the sentinel cannot know of that restart yet, or of the replica's first sync after it.
    fn holds_data(&self, world: &World<'_>, replica: &WatchedReplica) -> Option<bool> {
        let host = world.host_at(&replica.at.host)?;
        let (run_id, _) = *self.processes.get(&host)?;
        let holds_now = world.is_up(host).then(|| Audit::has_data(world, host));
        if replica.run_id != Some(run_id) {
            return holds_now.filter(|_| replica.has_reconnected);
        }
        match replica.history {
            Some(history) => self.held.get(&(run_id, history.id)).copied(),
            None => {
                let started_with_data = self.held[&(run_id, self.first_ids[&run_id])];
                holds_now.filter(|holds| started_with_data || !holds)
            }
        }
    }

    /// Checks the data of the chosen replica. `able` are the replicas that chapter 5's rules allow.
    pub(super) fn check_choice(
        &self,
        world: &World<'_>,
        sentinel: HostId,
        watched: &Watched<'_>,
        chosen: &WatchedReplica,
        able: &[&WatchedReplica],
    ) -> Result<(), Broken> {
        // A sentinel that has had no `INFO` from the master since it started cannot compare histories.
        let Some(history) = watched.history().filter(|_| !self.master_was_empty) else { return Ok(()) };
        let mut holders = able.iter().filter(|other| self.holds_data(world, other) == Some(true));

        // An AOF has no replication ID. So if one node has restarted from its AOF, and another with the data
        // of another group, their `INFO` does not show which is which. Nor does it if the other node was
        // moved and promoted unseen while the master is down, because its IDs could be the master's last
        // ones. Redis then promotes that node too, for the offset that it last reported as a replica.
        let has_other_data =
            world.host_at(&chosen.at.host).is_some_and(|it| self.with_other_data.contains(&it));
        let is_move_hidden =
            has_other_data && watched.is_down() && self.was_moved_and_promoted_unseen(sentinel, chosen);
        let is_shared = |id: ReplId| self.held.keys().filter(|(_, other)| *other == id).count() > 1;
        let is_recognisable = |holder: &&&WatchedReplica| match holder.history {
            Some(its) => !self.other_data_was_reloaded || its.secondary.is_some() || is_shared(its.id),
            None => !self.other_data_was_reloaded && !is_move_hidden,
        };

        // The priority is the operator's choice, and `INFO` does not always show that keys are another
        // group's. It does show that a replica is empty.
        let is_outranked = |holder: &WatchedReplica| chosen.priority < holder.priority;
        if self.holds_data(world, chosen) == Some(false)
            && let Some(holder) = holders
                .clone()
                .filter(|holder| !(has_other_data && is_outranked(holder)))
                .find(is_recognisable)
        {
            return Err(Broken::new(HAS_DATA, format!("{} was chosen, not {}", chosen.at, holder.at)));
        }
        let is_current = |replica: &WatchedReplica| replica.history.is_some_and(|its| its.id == history.id);
        let is_older = chosen.history.is_some_and(|its| self.born.get(&its.id) < self.born.get(&history.id));
        match holders.find(|other| is_current(other) && !is_outranked(other)) {
            Some(other) if is_older && !watched.has_restarted() => {
                let detail = format!(
                    "{} at {} was chosen, not {} at {}",
                    chosen.at, chosen.offset, other.at, other.offset
                );
                Err(Broken::new(ONE_HISTORY, detail))
            }
            _ => Ok(()),
        }
    }
}
