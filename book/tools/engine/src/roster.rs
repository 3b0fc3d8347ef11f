//! The hosts of a running scene, and the names under which they know each other.

use std::borrow::Cow;

use core_types::{NodeId, ReplId};
use sim::nodes::drills::Drill;
use sim::nodes::rules;
use sim::{HostId, World};

use crate::hosts::Kind;
use crate::ledger::OnDisk;
use crate::scenes::Setup;
use crate::state::Name;

/// A host of the scene.
pub(crate) struct Host {
    pub(crate) name: &'static str,
    pub(crate) id: HostId,
    pub(crate) kind: Kind,
    ip: String,
    /// The node ID by which other nodes know it.
    member: Option<String>,
    /// While it is down: what is on its disk.
    pub(crate) on_disk: OnDisk,
    /// What its data set is like. When this changes, writes may be lost.
    pub(crate) data_set: DataSet,
}

/// Which history a node has, how many keys, whether it is reading its files, and whether it has such files.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct DataSet {
    pub(crate) history: Option<ReplId>,
    pub(crate) keys: usize,
    pub(crate) loading: bool,
    pub(crate) persists: bool,
}

/// All hosts, in the order of the scene.
pub(crate) struct Roster(pub(crate) Vec<Host>);

impl Roster {
    pub(crate) fn of(setup: &Setup, drill: &Drill<'_>) -> Roster {
        let host = |(name, kind)| {
            let id = drill.id(name);
            let node = rules::node(&drill.world, id);
            let sentinel = node.and_then(|node| Some(node.sentinel_id()?.to_string()));
            let member = node.and_then(|node| Some(node.cluster_view()?.me().to_string()));
            let (ip, member) = (drill.world.ip(id).to_string(), sentinel.or(member));
            Host { name, id, kind, ip, member, on_disk: OnDisk::Nothing, data_set: DataSet::default() }
        };
        Roster(setup.hosts.kinds().map(host).collect())
    }

    pub(crate) fn place(&self, name: &str) -> Option<usize> {
        self.0.iter().position(|host| host.name == name)
    }

    pub(crate) fn place_of(&self, id: HostId) -> Option<usize> {
        self.0.iter().position(|host| host.id == id)
    }

    /// The name of the host at this address, if there is one.
    pub(crate) fn host_at(&self, address: &str) -> Name {
        let found = self.0.iter().find(|host| host.name == address || host.ip == address);
        found.map_or_else(|| Cow::Owned(address.to_string()), |host| Cow::Borrowed(host.name))
    }

    /// The node that others know by this id.
    pub(crate) fn member(&self, id: NodeId) -> Option<&'static str> {
        self.0.iter().find(|host| host.member.as_deref() == Some(id.as_str())).map(|host| host.name)
    }

    /// What this host holds now.
    pub(crate) fn data_set(world: &World<'_>, id: HostId) -> DataSet {
        rules::node(world, id).map_or(DataSet::default(), |node| DataSet {
            history: Some(node.replication_id()),
            keys: node.keyspace().len(0),
            loading: node.is_loading(),
            persists: node.config().appendonly,
        })
    }

    /// A text from a node, with the names of the scene where an id stands, whole or its beginning.
    pub(crate) fn named<'a>(&self, text: &'a str) -> Cow<'a, str> {
        let mut named = Cow::Borrowed(text);
        for (name, id) in self.0.iter().filter_map(|host| Some((host.name, host.member.as_deref()?))) {
            if named.contains(&id[..8]) {
                let short = named.replace(id, name).replace(&format!("{}..", &id[..8]), name);
                named = Cow::Owned(short.replace(&id[..8], name));
            }
        }
        named
    }
}
