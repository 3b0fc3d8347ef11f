//! Tracks every write of a scene's clients: whether it was acknowledged, refused or lost.

use std::collections::BTreeSet;
use std::ops::Range;

use core_types::{Frame, Millis};
use keyspace::Keyspace;
use sim::World;
use sim::nodes::rules;

use crate::roster::{Host, Roster};
use crate::state::Name;
use crate::typed_writes::Key;

/// A write and its outcome.
pub(crate) struct Write {
    pub(crate) at: Millis,
    pub(crate) client: &'static str,
    pub(crate) node: Name,
    pub(crate) key: String,
    pub(crate) value: String,
    /// The client had a connection when it wrote.
    pub(crate) sent: bool,
    /// The time of the reply, the node that sent it, and the error if the write was refused.
    pub(crate) answer: Option<(Millis, Name, Option<String>)>,
    /// When the last copy of this acknowledged write was lost.
    pub(crate) lost: Option<Millis>,
    /// The reader has deleted the key, so the write cannot be lost.
    withdrawn: bool,
}

impl Write {
    /// The time of the `OK`.
    pub(crate) fn acknowledged(&self) -> Option<Millis> {
        self.answer.as_ref().filter(|(.., error)| error.is_none()).map(|(at, ..)| *at)
    }

    /// True if the write was acknowledged, and no host stores it now.
    pub(crate) fn is_missing(&self, world: &World<'_>, roster: &Roster) -> bool {
        self.acknowledged().is_some()
            && !self.withdrawn
            && !roster.0.iter().any(|host| has(world, host, &self.key))
    }

    fn can_be_lost(&self) -> bool {
        self.acknowledged().is_some() && self.lost.is_none() && !self.withdrawn
    }
}

/// All writes, in order of time.
#[derive(Default)]
pub(crate) struct Ledger {
    pub(crate) writes: Vec<Write>,
}

/// The data that a stopped host will load when it restarts.
#[derive(Default)]
pub(crate) enum OnDisk {
    /// The host is up, or has no persistence.
    #[default]
    Nothing,
    Keys(BTreeSet<String>),
    /// The files were not inspected, so a loss shows only when the host restarts.
    Unknown,
}

impl Ledger {
    /// Records a new write, and returns its index.
    pub(crate) fn begin(
        &mut self,
        at: Millis,
        client: &'static str,
        node: Name,
        key: &str,
        value: &str,
        sent: bool,
    ) -> usize {
        let (key, value) = (key.into(), value.into());
        self.writes.push(Write {
            at,
            client,
            node,
            key,
            value,
            sent,
            answer: None,
            lost: None,
            withdrawn: false,
        });
        self.writes.len() - 1
    }

    /// Records the reply to a write. Returns the error if the write was refused.
    pub(crate) fn answered(&mut self, index: usize, at: Millis, by: Name, answer: &Frame) -> Option<&str> {
        let why = match answer {
            Frame::Error(text) => Some(text.clone()),
            _ => None,
        };
        let (.., why) = self.writes[index].answer.insert((at, by, why));
        why.as_deref()
    }

    /// The keys of all writes in this data set, whether or not they were acknowledged.
    pub(crate) fn held_in(&self, keyspace: &Keyspace) -> BTreeSet<String> {
        let data = keyspace.db(0);
        let held = self.writes.iter().filter(|write| data.get(write.key.as_bytes()).is_some());
        held.map(|write| write.key.clone()).collect()
    }

    /// Notes keys that the reader has deleted or given an expiry. Their writes do not count as lost.
    pub(crate) fn withdraw(&mut self, keys: &[Key]) {
        for (_, name) in keys.iter().filter(|(db, _)| *db == 0) {
            if let Some(write) = self.writes.iter_mut().find(|write| write.key.as_bytes() == name) {
                write.withdrawn |= write.lost.is_none();
            }
        }
    }

    /// Finds acknowledged writes in `range` that no host stores, and marks them as lost. Returns the index
    /// and the key of each.
    pub(crate) fn find_lost(
        &mut self,
        now: Millis,
        range: Range<usize>,
        world: &World<'_>,
        roster: &Roster,
    ) -> Vec<(usize, String)> {
        let mut lost = Vec::new();
        for index in range {
            let write = &mut self.writes[index];
            if write.can_be_lost() && write.is_missing(world, roster) {
                write.lost = Some(now);
                lost.push((index, write.key.clone()));
            }
        }
        lost
    }
}

/// Whether this host has the key, or will load it when it restarts.
fn has(world: &World<'_>, host: &Host, key: &str) -> bool {
    let node = rules::node(world, host.id);
    node.is_some_and(|node| node.keyspace().db(0).get(key.as_bytes()).is_some())
        || match &host.on_disk {
            OnDisk::Nothing => false,
            OnDisk::Keys(keys) => keys.contains(key),
            OnDisk::Unknown => true,
        }
}
