//! A node's view of its cluster: the members, the slot owners, and the epochs.
//!
//! This module makes no decisions. The bus and the `CLUSTER` commands change the state, and command routing
//! reads it. The functions here maintain three invariants:
//!
//! - a slot has at most one owner, and is in that owner's slot set;
//! - every owner is a member;
//! - this node is a member, under its own ID.
//!
//! After [`Cluster::must_save`], the state is written at the end of the event. After [`Cluster::must_sync`],
//! packets and the command's reply also wait until it is durable.

use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};

use bus::{Bitmap, KINDS};
use core_types::{Broken, Epoch, Millis, NodeId, Slot, SlotSet};

use super::bitmaps;
use super::bus::Bus;
use super::candidate::Election;
use super::machine::Output;
use super::master_check::MasterCheck;
use super::member::{Flag, Member};
use super::replicated_migrations::ReplicatedMigrations;
use super::slot_owners::SlotOwners;
use crate::layers::gossip::cluster_state::ClusterState;
use crate::layers::safeguards::history::ShardId;
use crate::layers::sharding::from_bitmap;

/// The cluster as this node sees it.
#[derive(Debug)]
pub(crate) struct Cluster {
    me: NodeId,
    /// All members, including this node. One in handshake has a random ID until [`Cluster::rename`].
    members: BTreeMap<NodeId, Member>,
    owners: SlotOwners,
    /// Slots that their owner no longer claims, and that no other member has claimed yet.
    orphaned: SlotSet,
    /// Our slots that are migrating, with their targets.
    pub(crate) migrating: BTreeMap<Slot, NodeId>,
    /// The slots that we are importing, with their sources.
    pub(crate) importing: BTreeMap<Slot, NodeId>,
    /// The open migrations, as recorded in the replication stream.
    pub(crate) replicated: ReplicatedMigrations,
    pub(super) master_check: MasterCheck,
    /// The last shard ID that was allocated. Our first shard is 0.
    last_shard: u64,
    /// The greatest epoch that this node has seen.
    pub(crate) current_epoch: Epoch,
    /// The epoch of our last vote. A node never votes twice in one epoch.
    pub(crate) last_vote_epoch: Epoch,
    /// The cluster state: `ok` or `fail`.
    pub(crate) health: ClusterState,
    /// The number of masters with slots (`cluster_size` in `CLUSTER INFO`).
    pub(crate) size: usize,
    /// Members that were removed by `CLUSTER FORGET`, here or elsewhere.
    pub(crate) forgotten: BTreeMap<NodeId, Forgotten>,
    /// Sent bus messages by type, for `CLUSTER INFO`.
    pub(crate) sent: [u64; KINDS],
    /// Received bus messages by type.
    pub(crate) received: [u64; KINDS],
    /// The last applied value of `cluster-announce-ip`.
    pub(crate) announced_ip: Option<String>,
    /// The number of links closed for exceeding the send buffer limit.
    pub(crate) links_cut: u64,
    /// The state of elections and manual failovers.
    pub(crate) election: Election,
    pub(super) bus: Bus,
    /// Work deferred to the end of the event.
    pub(crate) todo: Todo,
    /// The pending outputs, in order.
    pub(crate) outputs: VecDeque<Output>,
    /// The number of the last change that must be saved.
    last_change: u64,
    /// The value of `last_change` when `check` last compared the slot table with the members.
    checked: Cell<Option<u64>>,
    /// The number of the last change that must be durable before a packet is sent.
    promised: u64,
    /// The number of the change in which this node took over its master's slots, if it did.
    taken_over: u64,
}

/// A member that was removed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Forgotten {
    /// Gossip cannot re-add the member before this time.
    pub(crate) until: Millis,
    /// Whether another node relayed the `CLUSTER FORGET` to us.
    pub(crate) relayed: bool,
}

/// Work that is done once at the end of an event, however often it was requested.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct Todo {
    /// Recompute the cluster state.
    pub(crate) update_health: bool,
    /// Check the election, because a master has failed or a vote has arrived.
    pub(crate) election: bool,
    /// Write `nodes.conf`.
    pub(crate) save: bool,
    /// Make the change durable before announcing it.
    pub(crate) sync: bool,
}

impl Cluster {
    /// A cluster of one node without slots.
    pub(crate) fn alone(me: NodeId, now: Millis) -> Cluster {
        let mut myself = Member::new(me, now);
        myself.flags.set(Flag::Myself);
        myself.flags.set(Flag::Master);
        myself.shard_id = Some(me);
        Cluster {
            me,
            members: BTreeMap::from([(me, myself)]),
            owners: SlotOwners::default(),
            orphaned: SlotSet::new(),
            migrating: BTreeMap::new(),
            importing: BTreeMap::new(),
            replicated: ReplicatedMigrations::default(),
            master_check: MasterCheck::default(),
            last_shard: 0,
            current_epoch: Epoch(0),
            last_vote_epoch: Epoch(0),
            health: ClusterState::starting(now),
            // As in Redis, the size is 1 until the cluster state is first computed.
            size: 1,
            forgotten: BTreeMap::new(),
            sent: [0; KINDS],
            received: [0; KINDS],
            announced_ip: None,
            links_cut: 0,
            election: Election::default(),
            bus: Bus::default(),
            outputs: VecDeque::new(),
            todo: Todo { update_health: true, ..Todo::default() },
            last_change: 0,
            checked: Cell::new(None),
            promised: 0,
            taken_over: 0,
        }
    }

    pub(crate) fn me(&self) -> NodeId {
        self.me
    }

    pub(crate) fn myself(&self) -> &Member {
        self.members.get(&self.me).expect("this node is a member of its cluster")
    }

    pub(crate) fn myself_mut(&mut self) -> &mut Member {
        self.members.get_mut(&self.me).expect("this node is a member of its cluster")
    }

    pub(crate) fn member(&self, id: &NodeId) -> Option<&Member> {
        self.members.get(id)
    }

    /// The member with this ID. Change its slots only through [`assign`](Cluster::assign).
    pub(crate) fn member_mut(&mut self, id: &NodeId) -> Option<&mut Member> {
        self.members.get_mut(id)
    }

    /// All members, ordered by ID.
    pub(crate) fn members(&self) -> impl Iterator<Item = &Member> {
        self.members.values()
    }

    /// The number of members, including this node and nodes in handshake.
    pub(crate) fn known(&self) -> usize {
        self.members.len()
    }

    /// Adds a member, which must be new and have no slots.
    pub(crate) fn add(&mut self, member: Member) {
        debug_assert!(member.slots().is_empty(), "slots are given by assign");
        let id = member.id;
        let before = self.members.insert(id, member);
        debug_assert!(before.is_none(), "a member is added once");
        self.leave_shard(id);
    }

    /// Puts a member into a new shard of its own.
    pub(super) fn leave_shard(&mut self, id: NodeId) {
        self.last_shard += 1;
        if let Some(member) = self.members.get_mut(&id) {
            member.shard = ShardId(self.last_shard);
        }
    }

    /// Puts a member into its master's shard.
    pub(super) fn join_shard(&mut self, id: NodeId) {
        let shard = self.member(&id).map(|member| self.head_of(member).shard);
        if let Some((member, shard)) = self.members.get_mut(&id).zip(shard) {
            member.shard = shard;
        }
    }

    /// Removes a member other than this node, with its slots and its failure reports.
    pub(crate) fn remove(&mut self, id: &NodeId) -> Option<Member> {
        assert!(*id != self.me, "this node stays a member of its cluster");
        let member = self.members.remove(id)?;
        self.owners.drop_owner(*id);
        self.migrating.retain(|_, to| to != id);
        self.importing.retain(|_, from| from != id);
        for other in self.members.values_mut() {
            other.fail_reports.remove(id);
            if other.master == Some(*id) {
                other.master = None;
            }
        }
        Some(member)
    }

    /// Gives a member its real ID after the handshake. The new ID must be unused.
    pub(crate) fn rename(&mut self, old: &NodeId, new: NodeId) {
        debug_assert!(!self.members.contains_key(&new), "an id names one member");
        let Some(mut member) = self.members.remove(old) else { return };
        self.owners.rename(*old, new);
        member.id = new;
        if self.me == *old {
            self.me = new;
        }
        self.members.insert(new, member);
    }

    #[inline]
    pub(crate) fn owner(&self, slot: Slot) -> Option<NodeId> {
        self.owners.get(slot)
    }

    #[inline]
    pub(crate) fn is_mine(&self, slot: Slot) -> bool {
        self.myself().slots().contains(slot)
    }

    /// Moves a slot to a member. (`clusterDelSlot` and `clusterAddSlot` in Redis's `cluster.c`)
    pub(crate) fn assign(&mut self, slot: Slot, id: NodeId) {
        self.assign_all(&[slot], id);
    }

    /// Moves several slots to a member. Each owner is looked up once per run of slots, not once per slot.
    pub(crate) fn assign_all(&mut self, slots: &[Slot], id: NodeId) {
        for run in slots.chunk_by(|one, next| self.owners.is_same(*one, *next)) {
            if let Some(old) = self.owners.get(run[0]).and_then(|old| self.members.get_mut(&old)) {
                let owned = old.slots_mut();
                run.iter().for_each(|slot| _ = owned.remove(*slot));
            }
        }
        slots.iter().for_each(|slot| _ = self.orphaned.remove(*slot));
        let member = self.members.get_mut(&id).expect("an owner is a member");
        let is_first = member.slots().is_empty() && !slots.is_empty();
        member.add_slots(slots);
        self.owners.set(slots, Some(id));
        // A master with its first slot becomes a replica migration target, if other masters have replicas.
        if is_first && self.members.values().any(|other| !other.is_master() && other.master.is_some()) {
            self.members.get_mut(&id).expect("an owner is a member").flags.set(Flag::MigrateTo);
        }
    }

    /// Records the slots that a member claims. The member stays the owner of a slot that it no longer claims,
    /// so clients get a redirection instead of an error. But a claim in any epoch wins such a slot, and
    /// `UPDATE` messages omit the slot. (`owner_not_claiming_slot`)
    pub(crate) fn note_listed(&mut self, id: &NodeId, listed: &Bitmap) {
        let Some(member) = self.members.get_mut(id) else { return };
        if !self.orphaned.is_empty() {
            self.orphaned = self.orphaned.iter().filter(|slot| !member.slots().contains(*slot)).collect();
        }
        let unlisted = bitmaps::difference(member.bitmap(), listed);
        if unlisted != bitmaps::EMPTY {
            self.orphaned.extend(from_bitmap(&unlisted).iter());
        }
    }

    /// Whether the slot's owner no longer claims it.
    pub(crate) fn is_orphaned(&self, slot: Slot) -> bool {
        self.orphaned.contains(slot)
    }

    /// Unassigns a slot, and returns its former owner.
    pub(crate) fn unassign(&mut self, slot: Slot) -> Option<NodeId> {
        let id = self.owners.get(slot)?;
        if let Some(member) = self.members.get_mut(&id) {
            member.slots_mut().remove(slot);
        }
        self.owners.set(&[slot], None);
        Some(id)
    }

    pub(crate) fn unassign_all(&mut self, id: &NodeId) {
        if let Some(member) = self.members.get_mut(id) {
            *member.slots_mut() = SlotSet::new();
        }
        self.owners.drop_owner(*id);
    }

    /// A replica's master if it is known, or else the member itself (`clusterNodeGetMaster`).
    pub(crate) fn head_of<'a>(&'a self, member: &'a Member) -> &'a Member {
        match member.master {
            Some(master) if !member.is_master() => self.members.get(&master).unwrap_or(member),
            _ => member,
        }
    }

    /// The replicas of a member, ordered by ID.
    pub(crate) fn replicas_of(&self, id: NodeId) -> impl Iterator<Item = &Member> {
        self.members.values().filter(move |member| member.master == Some(id) && !member.is_master())
    }

    /// The masters with slots, including failed ones. Majorities are counted among them.
    pub(crate) fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members.values().filter(|member| member.is_voter())
    }

    pub(crate) fn assigned(&self) -> usize {
        self.owners.assigned()
    }

    /// Records a change that must be saved.
    pub(crate) fn must_save(&mut self) {
        self.todo.save = true;
        self.last_change += 1;
    }

    /// Like `must_save`, but the command's reply and later packets also wait until the change is durable.
    pub(crate) fn must_sync(&mut self) {
        self.must_save();
        self.todo.sync = true;
        self.promised = self.last_change;
    }

    /// Like `must_sync`, for a takeover. If a crash undid the takeover, accepted writes would be lost.
    pub(crate) fn must_sync_takeover(&mut self) {
        self.must_sync();
        self.taken_over = self.last_change;
    }

    /// The change that must be durable before a write is acknowledged.
    pub(crate) fn taken_over(&self) -> u64 {
        self.taken_over
    }

    /// The last change that must be durable before a packet is sent.
    pub(crate) fn promised(&self) -> u64 {
        self.promised
    }

    /// The number of the last change that must be saved.
    pub(crate) fn change(&self) -> u64 {
        self.last_change
    }

    /// Checks the invariants, and returns the first violation.
    pub(crate) fn check(&self) -> Result<(), Broken> {
        let broken =
            |detail: String| Err(Broken::new("what a node knows of its cluster agrees with itself", detail));
        let Some(myself) = self.members.get(&self.me) else { return broken("we are no member".into()) };
        if !myself.flags.has(Flag::Myself) {
            return broken("our own entry is not marked".into());
        }
        // Checking 16,384 slots is slow, so skip it unless `last_change` has moved, as it does for any new
        // owner.
        let changed = self.checked.replace(Some(self.last_change)) != Some(self.last_change);
        for (id, member) in &self.members {
            if member.id != *id {
                return broken(format!("{} stands under {id}", member.id));
            }
            if !changed {
                continue;
            }
            if let Some(slot) = self.owners.missing(*id, member.slots()) {
                return broken(format!("{id} and the table disagree about {slot:?}"));
            }
        }
        let counted: usize = self.members.values().map(|member| member.slots().len()).sum();
        if counted != self.owners.assigned() {
            return broken(format!("{} slots have owners, members have {counted}", self.owners.assigned()));
        }
        Ok(())
    }
}
