//! Follows one write from the master that executed it to every host that has a copy.
//!
//! Values cannot tell who has a write: in a split brain, an `INCR` on each side leaves the same number. So a
//! node has the write if its replication ID and offset say so. Values are compared only after a restart from
//! a file that has no offset.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use core_types::{Offset, Position, Role};
use node::Node;
use sim::nodes::rules;
use sim::{Disk, World};

use super::{Contents, Key, contents};
use crate::roster::{Host, Roster};

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Fate {
    /// A node has the write, or may load it when it restarts.
    Stored,
    Lost,
    /// No node has the write, but none would show it: for example, its key had been deleted or had expired.
    Obsolete,
    Unknown,
}

/// A host that has the write, as it was when it last ran.
struct Holder {
    run_id: String,
    contents: Contents,
}

pub(super) struct Copies {
    /// The keys that the write changed.
    keys: BTreeSet<Key>,
    /// The write left none of these keys.
    is_deletion: bool,
    /// For each replication ID whose history includes the write, an offset from which it does.
    positions: Vec<Position>,
    holders: BTreeMap<&'static str, Holder>,
    /// A digest of each host's snapshot at the time of the write. Only a later snapshot can contain it.
    older_snapshots: BTreeMap<&'static str, u64>,
    fate: Fate,
}

impl Copies {
    /// Starts to follow a write that `master` has just executed on the host `name`.
    pub(super) fn new(
        keys: BTreeSet<Key>,
        world: &World<'_>,
        roster: &Roster,
        name: &'static str,
        master: &Node,
    ) -> Copies {
        let holder = Holder { run_id: master.run_id().into(), contents: contents(master, &keys) };
        let snapshots = roster.0.iter().map(|host| (host.name, snapshot_digest(world.disk(host.id))));
        Copies {
            keys,
            is_deletion: holder.contents.is_empty(),
            positions: vec![position(master)],
            holders: BTreeMap::from([(name, holder)]),
            older_snapshots: snapshots.collect(),
            fate: Fate::Stored,
        }
    }

    pub(super) fn fate(&self) -> Fate {
        self.fate
    }

    /// Inspects a host, which may have gained or lost its copy.
    pub(super) fn look(&mut self, world: &World<'_>, roster: &Roster, host: &Host) {
        if self.fate != Fate::Stored {
            return;
        }
        match rules::node(world, host.id) {
            None if self.may_be_on_disk(world, host) => {}
            None => self.remove_holder(world, roster, host),
            Some(node) if node.is_loading() => {}
            Some(node) => match self.is_in_memory(host, node) {
                Some(true) => self.add_holder(host, node),
                Some(false) => self.remove_holder(world, roster, host),
                None => self.fate = Fate::Unknown,
            },
        }
    }

    fn may_be_on_disk(&self, world: &World<'_>, host: &Host) -> bool {
        let disk = world.disk(host.id);
        let has_file = |extension| disk.names().any(|name| name.ends_with(extension));
        has_file(".aof") || has_file(".rdb") && self.older_snapshots[host.name] != snapshot_digest(disk)
    }

    /// Whether a running node has the write, or `None` if we cannot tell.
    fn is_in_memory(&self, host: &Host, node: &Node) -> Option<bool> {
        let mut reached = std::iter::once(position(node)).chain(node.history().secondary);
        let is_in_history = reached.any(|reached| {
            self.positions.iter().any(|write| write.id == reached.id && write.offset <= reached.offset)
        });
        let Some(holder) = self.holders.get(host.name) else { return Some(is_in_history) };
        let current = contents(node, &self.keys);

        // A key that moves to another shard leaves this replication stream.
        let is_migrating = node.cluster_view().is_some_and(|view| view.marks().next().is_some());
        if is_migrating && current.len() < holder.contents.len() {
            return None;
        }
        if is_in_history {
            return Some(true);
        }
        // A master keeps its data when it takes a new replication ID. A replica has replaced its data.
        if holder.run_id == node.run_id() {
            return Some(is_master(node));
        }
        // The node has restarted. If its file had an offset, that offset is from before the write.
        if node.replication_offset() > Offset::default() {
            return Some(false);
        }
        // If the keys differ, the file may lack this write, or only a later one.
        (current == holder.contents).then_some(true)
    }

    fn add_holder(&mut self, host: &Host, node: &Node) {
        if self.positions.iter().all(|known| known.id != node.replication_id()) {
            self.positions.push(position(node));
        }
        let holder = Holder { run_id: node.run_id().into(), contents: contents(node, &self.keys) };
        self.holders.insert(host.name, holder);
    }

    fn remove_holder(&mut self, world: &World<'_>, roster: &Roster, host: &Host) {
        let Some(last) = self.holders.remove(host.name).filter(|_| self.holders.is_empty()) else { return };
        let is_missed = if self.is_deletion {
            let mut nodes = roster.0.iter().filter_map(|host| rules::node(world, host.id));
            nodes.any(|node| !contents(node, &self.keys).is_empty())
        } else {
            !last.contents.is_empty()
        };
        self.fate = if is_missed { Fate::Lost } else { Fate::Obsolete };
    }
}

pub(super) fn position(node: &Node) -> Position {
    Position { id: node.replication_id(), offset: node.replication_offset() }
}

pub(super) fn is_master(node: &Node) -> bool {
    *node.role() == Role::Master
}

fn snapshot_digest(disk: &Disk) -> u64 {
    let mut hasher = DefaultHasher::new();
    for name in disk.names().filter(|name| name.ends_with(".rdb")) {
        disk.read(name).hash(&mut hasher);
    }
    hasher.finish()
}
