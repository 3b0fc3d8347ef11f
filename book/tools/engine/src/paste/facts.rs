//! What the lines of a paste state ([`Facts`]), and the hosts that follow from it ([`Layout`]).

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::address::Address;
use super::pods::Pods;

/// Where something is stated.
#[derive(Clone, Copy, Default)]
pub(super) struct Origin {
    pub(super) line: usize,
    /// 0 in the latest paste, 1 in the one before, and so on.
    pub(super) age: usize,
}

/// A line, what it is, and why it was ignored.
#[derive(Serialize)]
pub(super) struct Note {
    pub(super) line: usize,
    pub(super) name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) why: Option<&'static str>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Form {
    #[default]
    File,
    Info,
    /// `CONFIG GET`, or a `SENTINEL` command.
    Reply,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Role {
    Master,
    Replica,
}

/// An entry in a list of replicas or sentinels.
#[derive(Clone, Default)]
pub(super) struct Peer {
    pub(super) origin: Origin,
    pub(super) id: String,
    pub(super) address: Address,
    /// `None` if the list does not show states, as in `sentinel.conf`.
    pub(super) down: Option<bool>,
    pub(super) priority: Option<String>,
}

impl Peer {
    /// Takes the state from another list. The latest paste decides, and within it any report of a failure.
    pub(super) fn add_state(&mut self, origin: Origin, down: Option<bool>) {
        let is_decisive = origin.age < self.origin.age || origin.age == self.origin.age && down == Some(true);
        if down.is_some() && (self.down.is_none() || is_decisive) {
            (self.origin, self.down) = (origin, down);
        }
    }
}

/// One file or reply of one node or sentinel.
#[derive(Default)]
pub(super) struct Section {
    pub(super) origin: Origin,
    pub(super) form: Form,
    /// The keys that a process states only once. If one is repeated, the next section has begun.
    pub(super) seen: BTreeSet<&'static str>,
    /// The address from the prompt, `bind` and `port`.
    pub(super) own: Address,
    /// The last line that matters is `bind` or `port`.
    pub(super) ends_with_address: bool,
    pub(super) announced: Address,
    pub(super) id: String,
    pub(super) role: Option<Role>,
    pub(super) is_sentinel: bool,
    pub(super) cluster_enabled: Option<bool>,
    /// The master that this node follows, or that this sentinel monitors.
    pub(super) master: Option<(Origin, Address)>,
    pub(super) replication_id: String,
    pub(super) link_down: Option<bool>,
    pub(super) settings: BTreeMap<&'static str, (Origin, String)>,
    pub(super) replicas: Vec<Peer>,
    /// The other sentinels.
    pub(super) sentinels: Vec<Peer>,
    pub(super) replica_count: Option<(Origin, usize)>,
    /// Includes the sentinel itself.
    pub(super) sentinel_count: Option<(Origin, usize)>,
}

impl Section {
    /// The address under which others know this process.
    pub(super) fn address(&self) -> Address {
        let host = if self.announced.host.is_empty() { &self.own.host } else { &self.announced.host };
        let port = if self.announced.port == 0 { self.own.port } else { self.announced.port };
        Address { host: host.clone(), port }
    }
}

/// A node in one view of a cluster.
#[derive(Clone, Default)]
pub(super) struct Member {
    pub(super) origin: Origin,
    /// The command that has listed it.
    pub(super) source: &'static str,
    pub(super) id: String,
    pub(super) address: Address,
    pub(super) hostname: String,
    pub(super) zone: String,
    /// This is the node whose view it is.
    pub(super) is_myself: bool,
    pub(super) is_replica: bool,
    pub(super) master: Option<String>,
    pub(super) slots: Vec<(u16, u16)>,
    pub(super) down: bool,
    pub(super) in_handshake: bool,
    pub(super) no_failover: bool,
    pub(super) replica_count: usize,
    /// The view is filtered or abridged, or leaves out a node that it could not reach.
    pub(super) is_partial: bool,
}

pub(super) type Warnings = BTreeMap<&'static str, BTreeSet<String>>;

#[derive(Default)]
pub(super) struct Facts {
    pub(super) sections: Vec<Section>,
    pub(super) members: Vec<Member>,
    /// `cluster_known_nodes` of `CLUSTER INFO`.
    pub(super) member_count: Option<(Origin, usize)>,
    pub(super) pods: Pods,
    pub(super) master_name: Option<String>,
    /// The formats that were recognised, but are not read.
    pub(super) foreign: BTreeSet<&'static str>,
    /// A line in such a format shows that there are sentinels.
    pub(super) mentions_sentinel: bool,
    /// A command has run in a Kubernetes pod.
    pub(super) mentions_pods: bool,
    /// A command has run in another kind of container.
    pub(super) mentions_containers: bool,
    /// The words of the lines that were not read, in lower case. They must not get into the answer.
    pub(super) unread_words: BTreeSet<String>,
    pub(super) comment_lines: usize,
    pub(super) notes: Vec<Note>,
    pub(super) warnings: Warnings,
}

#[derive(Default, Serialize)]
pub(super) struct Host {
    pub(super) name: String,
    pub(super) role: String,
    pub(super) address: String,
    pub(super) port: u16,
    pub(super) config: Vec<String>,
    pub(super) down: bool,
    pub(super) zone: String,
    pub(super) machine: String,
    /// The host name that a cluster node announces besides its IP address.
    #[serde(skip)]
    pub(super) hostname: String,
}

impl Host {
    pub(super) fn is_replica(&self) -> bool {
        self.role.contains("replica")
    }
}

/// The node that a section belongs to, as an index of the hosts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Owner {
    Unknown,
    Certain(usize),
    /// One of several replicas.
    Guessed(usize),
}

impl Owner {
    pub(super) fn host(self) -> Option<usize> {
        match self {
            Owner::Unknown => None,
            Owner::Certain(host) | Owner::Guessed(host) => Some(host),
        }
    }
}

#[derive(Default)]
pub(super) struct Layout {
    pub(super) hosts: Vec<Host>,
    /// By the index of the section. A section without an entry has an unknown owner.
    pub(super) owners: BTreeMap<usize, Owner>,
    /// The priorities in the sentinels' lists, by the index of the host.
    pub(super) priorities: Vec<(usize, Origin, String)>,
    pub(super) read: BTreeSet<String>,
    pub(super) warnings: Warnings,
}

impl Layout {
    pub(super) fn add(&mut self, name: String, role: &str, at: &Address, is_read: bool) -> &mut Host {
        self.read.extend(is_read.then(|| name.clone()));
        let (address, port) = if at.is_unknown() { Default::default() } else { (at.host.clone(), at.port) };
        self.hosts.push_mut(Host { name, role: role.into(), address, port, ..Host::default() })
    }

    pub(super) fn warn(&mut self, code: &'static str, name: &str) {
        warn(&mut self.warnings, code, name);
    }
}

/// Adds a warning. `name` is empty if it is not about anything in particular.
pub(super) fn warn(warnings: &mut Warnings, code: &'static str, name: &str) {
    warnings.entry(code).or_default().extend((!name.is_empty()).then(|| name.into()));
}
