//! Tracks the writes that the reader types: whether each was acknowledged, refused or lost.
//!
//! The [ledger](crate::ledger) only has to look for a key, because a scene's clients never write one twice.
//! A typed command can overwrite, change or delete any key. So this module compares the command's keys before
//! and after each event to see where it is executed, and [`copies`] follows the write from there.

mod copies;

use std::collections::{BTreeMap, BTreeSet};

use core_types::{ArgsBuf, Frame, Millis, Position};
use keyspace::{COMMANDS, Flags, Value};
use node::Node;
use sim::World;
use sim::nodes::rules;

use crate::roster::{Host, Roster};
use copies::{Copies, Fate};

/// The number of a database, and the name of a key in it.
pub(crate) type Key = (usize, Vec<u8>);

/// The value and the expiry of each key that exists.
type Contents = BTreeMap<Key, (Value, Option<Millis>)>;

/// A typed write that has got its reply.
pub(crate) struct TypedWrite {
    /// The index of the act.
    pub(crate) act: usize,
    pub(crate) answered: Millis,
    pub(crate) is_refused: bool,
    /// When the last copy was lost.
    pub(crate) lost: Option<Millis>,
    /// From this time on, we cannot tell whether any node has the write.
    pub(crate) untracked: Option<Millis>,
    /// `None` if the command changed nothing, or if its fate is settled.
    copies: Option<Copies>,
}

/// A command that may write, and that waits for its reply.
struct PendingWrite {
    /// `EXEC` is a write only if it changes something.
    is_exec: bool,
    /// The names of its keys. Empty if it may change any key, as `FLUSHALL` does.
    names: Vec<Vec<u8>>,
    /// The run ID of each node, and what the node last had in these keys.
    before: BTreeMap<&'static str, (String, Contents)>,
    /// The copies of each change that a master has made to these keys since the command was typed.
    changes: Vec<Copies>,
}

#[derive(Default)]
pub(crate) struct TypedWrites {
    /// In the order of their replies.
    pub(crate) answered: Vec<TypedWrite>,
    /// By the index of the act.
    pending: BTreeMap<usize, PendingWrite>,
    /// The run ID and replication position of each node when it was last inspected.
    inspected: BTreeMap<&'static str, (String, Position)>,
}

impl TypedWrites {
    /// Notes a command that is about to be sent. Commands that cannot write are ignored.
    pub(crate) fn expect(&mut self, act: usize, command: &ArgsBuf, world: &World<'_>, roster: &Roster) {
        let args = command.as_args();
        let is_exec = args.is(0, "exec");
        let spec = COMMANDS.iter().map(|(spec, _)| spec).find(|spec| args.is(0, spec.name));
        let names = match spec {
            Some(spec) if spec.flags.contains(Flags::WRITE) && spec.accepts(args.len()) => {
                spec.key_places(args).filter_map(|index| args.get(index)).map(<[u8]>::to_vec).collect()
            }
            _ if is_exec => Vec::new(),
            _ => return,
        };
        let mut before = BTreeMap::new();
        for host in &roster.0 {
            if let Some(node) = rules::node(world, host.id) {
                before.insert(host.name, (node.run_id().to_string(), contents_by_name(node, &names)));
            }
        }
        self.pending.insert(act, PendingWrite { is_exec, names, before, changes: Vec::new() });
    }

    /// Inspects a host after one of its events. Returns the keys that typed commands have just deleted there,
    /// or have given an expiry.
    pub(crate) fn look(&mut self, now: Millis, world: &World<'_>, roster: &Roster, host: &Host) -> Vec<Key> {
        if self.pending.is_empty() && self.answered.is_empty() || self.is_unchanged(world, host) {
            return Vec::new();
        }
        let mut removed = Vec::new();
        for pending in self.pending.values_mut() {
            pending.changes.iter_mut().for_each(|copies| copies.look(world, roster, host));
            removed.extend(pending.look(world, roster, host));
        }
        for write in &mut self.answered {
            write.copies.iter_mut().for_each(|copies| copies.look(world, roster, host));
            write.settle(now);
        }
        removed
    }

    /// Whether the node's data is surely as it was at the last call. Most events are only heartbeats.
    fn is_unchanged(&mut self, world: &World<'_>, host: &Host) -> bool {
        let last = self.inspected.remove(host.name);
        let node = rules::node(world, host.id).filter(|node| node.offset_tells() && !node.is_loading());
        let Some(node) = node else { return false };
        let current = (node.run_id().to_string(), copies::position(node));
        let is_unchanged = last.as_ref() == Some(&current);
        self.inspected.insert(host.name, current);
        is_unchanged
    }

    /// Records the reply to an act. `node` has sent it, and is `None` if it has gone down since.
    pub(crate) fn reply(&mut self, now: Millis, act: usize, reply: &Frame, node: Option<&Node>) {
        let Some(mut pending) = self.pending.remove(&act) else { return };
        let is_queued = matches!(reply, Frame::Simple(status) if status == "QUEUED");
        if is_queued || pending.is_exec && pending.changes.is_empty() {
            return;
        }
        let is_refused = matches!(reply, Frame::Error(_));
        let mut write =
            TypedWrite { act, answered: now, is_refused, lost: None, untracked: None, copies: None };
        match pending.changes.len() {
            _ if is_refused => {}
            // A writable replica's own writes have no place in the replication stream.
            0 if node.is_some_and(|node| !copies::is_master(node)) => write.untracked = Some(now),
            0 | 1 => write.copies = pending.changes.pop(),
            // Other commands have changed the same keys, so we do not know which change was this one's.
            _ => write.untracked = Some(now),
        }
        // The write may have been lost while its reply was in flight.
        write.settle(now);
        self.answered.push(write);
    }

    /// Forgets an act that will get no reply from a node.
    pub(crate) fn abandon(&mut self, act: usize) {
        self.pending.remove(&act);
    }
}

impl TypedWrite {
    fn settle(&mut self, now: Millis) {
        match self.copies.as_ref().map(Copies::fate) {
            None | Some(Fate::Stored) => return,
            Some(Fate::Lost) => self.lost = Some(now),
            Some(Fate::Unknown) => self.untracked = Some(now),
            Some(Fate::Obsolete) => {}
        }
        self.copies = None;
    }
}

impl PendingWrite {
    /// Records a master's change to the command's keys. Returns those that are now deleted or volatile.
    fn look(&mut self, world: &World<'_>, roster: &Roster, host: &Host) -> Vec<Key> {
        let Some(node) = rules::node(world, host.id).filter(|node| !node.is_loading()) else {
            return Vec::new();
        };
        let after = contents_by_name(node, &self.names);
        let mut changed = BTreeSet::new();
        if let Some((run_id, before)) = self.before.get(host.name)
            && run_id == node.run_id()
            && copies::is_master(node)
        {
            let keys = before.keys().chain(after.keys());
            changed.extend(keys.filter(|key| before.get(*key) != after.get(*key)).cloned());
        }
        let is_removed = |key: &&Key| after.get(*key).is_none_or(|(_, expiry)| expiry.is_some());
        let removed = changed.iter().filter(is_removed).cloned().collect();
        if !changed.is_empty() {
            self.changes.push(Copies::new(changed, world, roster, host.name, node));
        }
        self.before.insert(host.name, (node.run_id().to_string(), after));
        removed
    }
}

/// What a node has under these names in any database, or all its data if there are no names.
fn contents_by_name(node: &Node, names: &[Vec<u8>]) -> Contents {
    let keyspace = node.keyspace();
    let keys: BTreeSet<Key> = if names.is_empty() {
        keyspace.iter().map(|(db, name, _)| (db, name.to_vec())).collect()
    } else {
        (0..keyspace.databases()).flat_map(|db| names.iter().map(move |name| (db, name.clone()))).collect()
    };
    contents(node, &keys)
}

/// What a node has in these keys.
fn contents(node: &Node, keys: &BTreeSet<Key>) -> Contents {
    let keyspace = node.keyspace();
    let read = |key @ (db, name): &Key| {
        let entry = (*db < keyspace.databases()).then(|| keyspace.db(*db).get(name))??;
        Some((key.clone(), (entry.value.clone(), entry.expire_at())))
    };
    keys.iter().filter_map(read).collect()
}
