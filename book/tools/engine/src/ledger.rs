//! Every write of every client, and what became of it.

use std::collections::BTreeSet;
use std::ops::Range;

use core_types::{ArgsBuf, Frame, Millis};
use sim::nodes::rules;
use sim::{HostId, World};

use crate::roster::{Host, Roster};
use crate::state::Name;

/// A write, and what became of it. A field with a time holds from that time on.
pub(crate) struct Write {
    pub(crate) at: Millis,
    pub(crate) client: &'static str,
    pub(crate) node: Name,
    pub(crate) key: String,
    pub(crate) value: String,
    /// There was a connection to send it on.
    pub(crate) sent: bool,
    /// When the answer came, from which node, and the reason if the node refused the write.
    pub(crate) answer: Option<(Millis, Name, Option<String>)>,
    /// Since when no host has this acknowledged write any more.
    pub(crate) lost: Option<Millis>,
    /// The reader has deleted it.
    withdrawn: bool,
}

impl Write {
    fn counts(&self) -> bool {
        matches!(self.answer, Some((_, _, None))) && self.lost.is_none() && !self.withdrawn
    }
}

/// All writes, in order of time.
#[derive(Default)]
pub(crate) struct Ledger {
    pub(crate) writes: Vec<Write>,
}

/// What a host that is down will have when it starts again.
#[derive(Default)]
pub(crate) enum OnDisk {
    /// It is up, or keeps nothing.
    #[default]
    Nothing,
    Keys(BTreeSet<String>),
    /// The process ended by itself, before anyone looked at what is on its disk.
    Unknown,
}

impl Ledger {
    /// A client writes. Returns the place of the write.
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

    /// A write is answered. Returns why it was refused, if it was.
    pub(crate) fn answered(&mut self, place: usize, at: Millis, by: Name, answer: &Frame) -> Option<&str> {
        let why = match answer {
            Frame::Error(text) => Some(text.clone()),
            _ => None,
        };
        let (.., why) = self.writes[place].answer.insert((at, by, why));
        why.as_deref()
    }

    /// The writes that this host has, acknowledged or not.
    pub(crate) fn held_by(&self, world: &World<'_>, id: HostId) -> BTreeSet<String> {
        let Some(node) = rules::node(world, id) else { return BTreeSet::new() };
        let data = node.keyspace().db(0);
        let held = self.writes.iter().filter(|write| data.get(write.key.as_bytes()).is_some());
        held.map(|write| write.key.clone()).collect()
    }

    /// The reader types a command. A key that the reader deletes does not count as lost.
    pub(crate) fn withdraw(&mut self, command: &ArgsBuf) {
        let words = command.as_args();
        if words.is(0, "get") || words.is(0, "set") {
            return;
        }
        let all = words.is(0, "flushall") || words.is(0, "flushdb");
        for write in self.writes.iter_mut().filter(|write| write.counts()) {
            write.withdrawn = all || words.iter().skip(1).any(|word| word == write.key.as_bytes());
        }
    }

    /// Finds the acknowledged writes, among these, that no host has any more. Returns their keys.
    pub(crate) fn find_lost(
        &mut self,
        now: Millis,
        some: Range<usize>,
        world: &World<'_>,
        roster: &Roster,
    ) -> Vec<String> {
        let mut lost = Vec::new();
        for write in self.writes[some].iter_mut().filter(|write| write.counts()) {
            if !roster.0.iter().any(|host| has(world, host, &write.key)) {
                write.lost = Some(now);
                lost.push(write.key.clone());
            }
        }
        lost
    }
}

/// Does this host have a key, or will it have it when it has started again?
fn has(world: &World<'_>, host: &Host, key: &str) -> bool {
    let node = rules::node(world, host.id);
    node.is_some_and(|node| node.keyspace().db(0).get(key.as_bytes()).is_some())
        || match &host.on_disk {
            OnDisk::Nothing => false,
            OnDisk::Keys(keys) => keys.contains(key),
            OnDisk::Unknown => true,
        }
}
