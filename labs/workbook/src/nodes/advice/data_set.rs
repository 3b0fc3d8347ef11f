//! What each node holds, and which node seems to have the newest data.
//!
//! As in `PSYNC`, replication IDs and offsets decide that. Some writes move no offset, so the result only
//! suggests which node to keep. It never makes a copy unnecessary.

use std::path::PathBuf;

use super::snapshot;
use crate::nodes::node_status::NodeStatus;
use crate::nodes::replication_tree::count_keys;
use crate::nodes::{client, storage};
use crate::repo::Repo;

/// A node's data. For a node that is down, this is what it will load.
pub(super) struct DataSet<'a> {
    pub(super) status: &'a NodeStatus,
    /// Whether the node is known to have no keys.
    pub(super) is_empty: bool,
    /// The files and folders with keys, if the node cannot save its keys now.
    pub(super) files: Vec<PathBuf>,
    current: Option<Position>,
    /// Where the history of the secondary replication ID ends.
    previous: Option<Position>,
}

/// A point in a replication stream.
struct Position {
    id: String,
    offset: u64,
}

impl Position {
    fn new(id: Option<&str>, offset: Option<u64>) -> Option<Position> {
        Some(Position { id: id?.to_owned(), offset: offset? })
    }
}

/// Whether this node runs, but shows its keys neither in replies nor in an AOF.
pub(super) fn is_hidden(one: &NodeStatus) -> bool {
    one.answer.is_err() && !one.is_down() && !one.node.is_durable
}

impl<'a> DataSet<'a> {
    pub(super) fn of(repo: &Repo, status: &'a NodeStatus) -> DataSet<'a> {
        let is_loading = || {
            let info = client::ask(status.node.port, "INFO persistence");
            info.is_ok_and(|info| client::field(&info, "loading") == Some("1"))
        };
        if status.answer.is_ok() && !is_loading() {
            return DataSet::in_memory(status);
        }

        let mut files = storage::data_paths(repo, &status.node);
        files.retain(|path| snapshot::may_have_keys(path));
        let header = files.last().map(|path| snapshot::header(path)).unwrap_or_default();
        let current = Position::new(header.replication_id.as_deref(), header.offset);
        DataSet { status, is_empty: files.is_empty() && !is_hidden(status), files, current, previous: None }
    }

    pub(super) fn in_memory(status: &'a NodeStatus) -> DataSet<'a> {
        // `second_repl_offset` is the first byte that the two histories do not share.
        let last_shared = status.number("second_repl_offset").and_then(|offset| offset.checked_sub(1));
        let current = Position::new(status.field("master_replid"), status.offset());
        let previous = Position::new(status.field("master_replid2"), last_shared);
        DataSet { status, is_empty: status.keys() == Some(0), files: Vec::new(), current, previous }
    }

    pub(super) fn port(&self) -> u16 {
        self.status.node.port
    }

    /// The port of the node's master: as reported, or as configured if the node does not answer.
    pub(super) fn master_port(&self) -> Option<u16> {
        if self.status.answer.is_ok() { self.status.master_port() } else { self.status.node.replica_of }
    }

    /// Whether this data set seems to have every write of `other`.
    pub(super) fn seems_to_include(&self, other: &DataSet<'_>) -> bool {
        if other.is_empty || self.port() == other.port() {
            return true;
        }
        let (Some(ours), Some(theirs)) = (&self.current, &other.current) else { return false };

        // No offset counts the writes to a master without a backlog, or those to a writable replica.
        let lacks_backlog = other.status.is_master() && other.status.number("repl_backlog_active") == Some(0);
        let has_more_keys = self.status.keys().is_some_and(|keys| other.status.keys() > Some(keys));
        if lacks_backlog || (ours.offset == theirs.offset && has_more_keys) {
            return false;
        }

        // A node whose offset has not moved since its promotion is still at the end of its previous history.
        let unchanged = other.previous.iter().filter(|previous| previous.offset == theirs.offset);
        let has_reached = |position: &Position| {
            let mut ends = self.previous.iter().chain([ours]);
            ends.any(|end| end.id == position.id && end.offset >= position.offset)
        };

        // The nodes answer at different moments, so under load a replica can seem to be ahead of its master.
        (self.status.is_master() && ours.id == theirs.id) || unchanged.chain([theirs]).any(has_reached)
    }

    /// What the reader needs to compare this data set with others.
    pub(super) fn describe(&self) -> String {
        let keys = self.status.keys().map_or_else(|| "a snapshot".to_owned(), count_keys);
        let position =
            |Position { id, offset }: &Position| format!(" at offset {offset} of replication ID {id:.8}");
        format!(
            "{} has {keys}{}.",
            self.status.node.name,
            self.current.as_ref().map(position).unwrap_or_default()
        )
    }
}

/// The data set that seems to include all others, if there is one.
pub(super) fn best<'s, 'a>(group: &'s [DataSet<'a>]) -> Option<&'s DataSet<'a>> {
    let complete = group.iter().filter(|one| group.iter().all(|other| one.seems_to_include(other)));

    // Prefer the node that needs the fewest changes, and among equal nodes the first.
    complete.rev().max_by_key(|DataSet { status, .. }| {
        let was_promoted = status.is_master() && status.number("second_repl_offset").is_some();
        (!status.is_down(), status.is_master(), was_promoted, !status.is_linked())
    })
}
