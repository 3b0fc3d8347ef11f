//! Replication IDs: under which IDs a node's data are known.
//!
//! A replication ID names a history of writes, and an offset is a place in it. A promoted replica begins to write by
//! itself, so it takes a new ID: its old master may still be alive, and writing under the old one. But up to the
//! promotion both histories are the same, byte for byte. So the node also remembers the old ID, and up to which offset
//! it is valid. Other replicas that are not further than that can continue.
//!
//! In Redis: `shiftReplicationId`, `replicationCacheMasterUsingMyself` and the `+CONTINUE` branch of
//! `slaveTryPartialResynchronization` in `replication.c`, and `loadDataFromDisk` in `server.c`. Tried with 7.0.15:
//!
//! - A replica that is told to follow another master while it receives a snapshot offers its old position, and its old
//!   master continues it.
//! - A replica that is promoted, writes nothing and is told to follow its old master again offers its new ID, and has
//!   to copy everything.
//! - A master that was saved at 209, wrote up to 242, was killed and started again has a new ID at 209, and
//!   `second_repl_offset:210`. Its replica at 242 has to copy everything.

use core_types::{History, Offset, Position, ReplId};

// ANCHOR: past
/// Where a node's data come from, at the moment when it is told to follow
/// a master.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Past {
    /// It was a master, and wrote the data itself.
    Master {
        /// The IDs of what it wrote.
        history: History,
        /// How many bytes it has written.
        offset: Offset,
    },
    /// It was in step with a master. The link may be broken by now. A new
    /// snapshot may even be on its way, but the node still has its old
    /// data.
    Replica {
        /// The IDs of what it follows.
        history: History,
        /// How many bytes of the stream it has applied.
        applied: Offset,
        /// How many bytes it has received. Half a command, or a
        /// transaction without its `EXEC`, is received and not applied.
        received: Offset,
    },
    /// A new snapshot was replacing its data, and did not arrive
    /// completely.
    HalfReplaced,
    /// It has just been started, and has loaded its RDB file, if there is
    /// one.
    Loaded {
        /// The position in that file (`repl-id` and `repl-offset`), if
        /// any.
        saved: Option<Position>,
    },
}
// ANCHOR_END: past

/// The history of a node that is promoted at `offset`. `history` is what it had until now, with or without a
/// secondary ID, and `new` is a replication ID that no node has used.
///
/// The chapter has the rules, under "The secondary replication ID".
pub fn promoted(history: History, offset: Offset, new: ReplId) -> History {
    // <exercise 3.6 promoted>
    History { id: new, earlier: Some(Position { id: history.id, offset }) }
    // </exercise>
}

/// The history of a replica at `offset` that has been answered `+CONTINUE`. `told` is the replication ID in
/// that answer; an old master names none.
///
/// Returns `None` if the history stays as it is. After `Some`, the node disconnects its own replicas.
pub fn continued(history: History, offset: Offset, told: Option<ReplId>) -> Option<History> {
    // <exercise 3.6 continued>
    let id = told.filter(|told| *told != history.id)?;
    Some(History { id, earlier: Some(Position { id: history.id, offset }) })
    // </exercise>
}

/// The history of a replica that has copied everything, after `+FULLRESYNC id`. Its old data are gone, so nobody needs
/// their ID.
pub fn resynchronised(id: ReplId) -> History {
    History::new(id)
}

/// The history and the offset of a node that starts as a *master* with the data of its RDB file. `saved` is the
/// position in that file, and `new` is a new replication ID.
///
/// The node may have written more than the file has, and its replicas may have that. So the start counts as a
/// promotion at the saved position. Without a position, a new history begins at offset 0.
pub fn restarted(saved: Option<Position>, new: ReplId) -> (History, Offset) {
    // <exercise 3.7 restarted>
    match saved {
        Some(saved) => (History { id: new, earlier: Some(saved) }, saved.offset),
        None => (History::new(new), Offset(0)),
    }
    // </exercise>
}

/// The position of the data that a node holds when it is told to follow a master. It will ask the master to continue
/// from there. `None`: it has to copy everything.
pub fn offer(past: &Past) -> Option<Position> {
    // <exercise 3.7 offer>
    match *past {
        Past::Master { history, offset } => Some(Position { id: history.id, offset }),
        Past::Replica { history, applied, .. } => Some(Position { id: history.id, offset: applied }),
        Past::HalfReplaced => None,
        Past::Loaded { saved } => saved,
    }
    // </exercise>
}
