//! What each node holds, and whether one node's data includes another's.
//!
//! The number of keys cannot decide that, because a write may also change or delete a key. As in `PSYNC`, the
//! replication IDs and offsets do.

use super::snapshot;
use crate::nodes::node_status::NodeStatus;
use crate::nodes::replication_tree::count_keys;
use crate::nodes::{client, storage};
use crate::repo::Repo;

/// A node's data. For a node that is down, this is what it will load.
pub(super) struct DataSet<'a> {
    pub(super) status: &'a NodeStatus,
    pub(super) contents: Contents,
}

#[derive(PartialEq, Eq, Debug)]
pub(super) enum Contents {
    Empty,
    /// Keys in memory or in a snapshot. `previous` is where the history of the secondary replication ID ends.
    Keys {
        current: Option<Position>,
        previous: Option<Position>,
    },
    /// The node is down, and its AOF has everything that it has replicated.
    Aof,
    /// The node does not answer, or is still loading, so it may hold anything.
    Unknown,
}

/// A point in a replication stream.
#[derive(PartialEq, Eq, Debug)]
pub(super) struct Position {
    id: String,
    offset: u64,
}

impl Position {
    fn new(id: Option<&str>, offset: Option<u64>) -> Option<Position> {
        Some(Position { id: id?.to_owned(), offset: offset? })
    }
}

/// The data sets of all nodes but the sentinels.
pub(super) fn observe<'a>(repo: &Repo, nodes: &'a [NodeStatus]) -> Vec<DataSet<'a>> {
    let is_loading = |port| {
        client::ask(port, "INFO persistence").is_ok_and(|info| client::field(&info, "loading") == Some("1"))
    };
    let observe = |status: &'a NodeStatus| {
        let contents = if status.is_down() {
            on_disk(repo, status)
        } else if status.answer.is_err() || is_loading(status.node.port) {
            Contents::Unknown
        } else {
            in_memory(status)
        };
        DataSet { status, contents }
    };
    nodes.iter().filter(|one| one.node.watches.is_none()).map(observe).collect()
}

pub(super) fn in_memory(status: &NodeStatus) -> Contents {
    // `second_repl_offset` is the first byte that the two histories do not share.
    let last_shared = status.number("second_repl_offset").and_then(|offset| offset.checked_sub(1));
    let current = Position::new(status.field("master_replid"), status.offset());
    Contents::Keys { current, previous: Position::new(status.field("master_replid2"), last_shared) }
}

fn on_disk(repo: &Repo, status: &NodeStatus) -> Contents {
    let Some(path) = storage::data_path(repo, &status.node) else { return Contents::Empty };
    if status.node.is_durable {
        return Contents::Aof;
    }
    let header = snapshot::header(&path);
    if header.is_empty {
        return Contents::Empty;
    }
    Contents::Keys { current: Position::new(header.replication_id.as_deref(), header.offset), previous: None }
}

impl DataSet<'_> {
    pub(super) fn port(&self) -> u16 {
        self.status.node.port
    }

    pub(super) fn is_empty(&self) -> bool {
        match self.contents {
            Contents::Empty => true,
            Contents::Keys { .. } => self.status.keys() == Some(0),
            Contents::Aof | Contents::Unknown => false,
        }
    }

    /// The port of the node's master: as reported, or as configured if the node does not answer.
    pub(super) fn master_port(&self) -> Option<u16> {
        if self.status.answer.is_ok() { self.status.master_port() } else { self.status.node.replica_of }
    }

    /// Whether this data set is known to have every write of `other`.
    pub(super) fn includes(&self, other: &DataSet<'_>) -> bool {
        if other.is_empty() || self.port() == other.port() {
            return true;
        }
        let (
            Contents::Keys { current: Some(ours), previous: our_previous },
            Contents::Keys { current: Some(theirs), previous: their_previous },
        ) = (&self.contents, &other.contents)
        else {
            return false;
        };

        // A writable replica can gain keys that no offset counts.
        let has_more_keys = self.status.keys().is_some_and(|keys| other.status.keys() > Some(keys));
        if ours == theirs && has_more_keys {
            return false;
        }

        // The nodes answer at different moments, so under load a replica can seem to be ahead of its master.
        if self.status.is_master() && ours.id == theirs.id {
            return true;
        }

        // A node that has written nothing since its promotion is still at the end of its previous history.
        let unchanged = their_previous.iter().filter(|previous| previous.offset == theirs.offset);
        let has_reached = |position: &Position| {
            our_previous
                .iter()
                .chain([ours])
                .any(|end| end.id == position.id && end.offset >= position.offset)
        };
        unchanged.chain([theirs]).any(has_reached)
    }

    /// What the reader needs to compare this data set with others.
    pub(super) fn describe(&self) -> String {
        let name = &self.status.node.name;
        let keys = self.status.keys().map_or_else(|| "a snapshot".to_owned(), count_keys);
        match &self.contents {
            Contents::Empty => format!("{name} has no keys."),
            Contents::Keys { current: Some(Position { id, offset }), .. } => {
                format!("{name} has {keys} at offset {offset} of replication ID {id:.8}.")
            }
            Contents::Keys { current: None, .. } => format!("{name} has {keys}."),
            Contents::Aof => format!("{name} has an AOF."),
            Contents::Unknown => {
                let state = self.status.answer.as_ref().map_or_else(|why| why.label(), |_| "is loading");
                format!("{name} {state}, and may hold keys.")
            }
        }
    }
}

/// The data set that includes all others, if there is one.
pub(super) fn best<'s, 'a>(group: &[&'s DataSet<'a>]) -> Option<&'s DataSet<'a>> {
    let complete = group.iter().copied().filter(|one| group.iter().all(|other| one.includes(other)));

    // Prefer the node that needs the fewest changes, and among equal nodes the first.
    complete.rev().max_by_key(|DataSet { status, .. }| {
        let was_promoted = status.is_master() && status.number("second_repl_offset").is_some();
        (!status.is_down(), status.is_master(), was_promoted, !status.is_linked())
    })
}

/// The fewest data sets that together include all keys of the group.
pub(super) fn distinct<'s, 'a>(group: &[&'s DataSet<'a>]) -> Vec<&'s DataSet<'a>> {
    let mut distinct: Vec<&DataSet<'_>> = Vec::new();
    for &one in group.iter().filter(|one| !one.is_empty()) {
        if !distinct.iter().any(|other| other.includes(one)) {
            distinct.retain(|other| !one.includes(other));
            distinct.push(one);
        }
    }
    distinct
}
