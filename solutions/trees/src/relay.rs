//! The relay: what a replica sends on to replicas of its own.
//!
//! In a tree, an offset means the same at every node: so many bytes of the stream that the master at the top writes.
//! That is true only if every node below it sends on exactly these bytes: not the same commands in other words (`SET`
//! for `set`), not one byte less, and not one byte of its own.
//!
//! In Redis: `commandProcessed` in `networking.c`, and the first lines of `replicationFeedSlaves`. Tried with 7.0.15
//! and a script as the master: after an open `MULTI`, `slave_read_repl_offset` grew, while `master_repl_offset` and
//! the replica below stood still. With the `EXEC`, the whole transaction was sent on at once. The master's `PING` and
//! `REPLCONF GETACK *` were sent on like everything else.
//!
//! A relay cannot even add a `SELECT` for a new replica. So its snapshot says which database the stream is in
//! (`repl-stream-db` in the RDB file), and the replica that loads it begins there.

use bytes::BytesMut;
use core_types::Role;

/// What a replica has received from its master, on its way to the replicas below.
#[derive(Clone, Debug, Default)]
pub struct Relay {
    /// The beginning of a transaction whose `EXEC` has not arrived yet.
    held: BytesMut,
}

// ANCHOR: own
/// Something that a node could add to the stream by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Own {
    /// A client's write. (At a replica: with `replica-read-only no`.)
    Write,
    /// The `DEL` of an expired key.
    Expired,
    /// A `PING`, because the stream has been quiet.
    Ping,
    /// `REPLCONF GETACK *`, because a client waits for replicas.
    GetAck,
}
// ANCHOR_END: own

impl Relay {
    /// Nothing is buffered.
    pub fn new() -> Relay {
        Relay::default()
    }

    /// This node has processed `bytes` of its master's stream: one complete command, or several. Appends to
    /// `out` what it sends on now, to its replicas and into its own backlog. The chapter has the rules, under
    /// "The relay".
    ///
    /// `open_transaction` means that a `MULTI` is still open after these bytes. Do not parse them: other
    /// commands in the same call count as part of that transaction. `out` may already contain bytes, which
    /// stay.
    pub fn applied(&mut self, bytes: &[u8], open_transaction: bool, out: &mut BytesMut) {
        // <exercise 3.5 applied>
        if open_transaction {
            self.held.extend_from_slice(bytes);
        } else {
            out.extend_from_slice(&self.held);
            self.held.clear();
            out.extend_from_slice(bytes);
        }
        // </exercise>
    }

    /// The link to the master is broken. The next call of [`applied`](Relay::applied) has bytes of a new
    /// link.
    pub fn reset(&mut self) {
        // <exercise 3.5 reset>
        self.held.clear();
        // </exercise>
    }

    /// How many bytes are buffered.
    pub fn held(&self) -> usize {
        self.held.len()
    }
}

/// Whether a node with this role may add this to the stream.
pub fn may_add(role: &Role, own: Own) -> bool {
    // <exercise 3.5 may_add>
    match own {
        Own::Write | Own::Expired | Own::Ping | Own::GetAck => *role == Role::Master,
    }
    // </exercise>
}
