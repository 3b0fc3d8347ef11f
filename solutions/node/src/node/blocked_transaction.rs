//! Blocked transactions: the whole node waits while a `MIGRATE` inside `MULTI` waits for its target.
//!
//! `EXEC` isolates a transaction by running its commands without interruption. `MIGRATE` cannot finish at
//! once: the target must confirm the keys before the next queued command may see them gone. Redis blocks the
//! whole server for every `MIGRATE`. This node does so only inside a transaction:
//!
//! ```text
//!  EXEC ─ command … MIGRATE ┐                   ┌ remaining commands ┐
//!                           └─ keys ──▶ reply ──┘                    │
//!  other clients' events: ───▶ queued in order ──────────────────────┴─▶ handled in that order
//! ```
//!
//! Meanwhile the node handles only `MIGRATE` connections. The driver stops reading from the others
//! ([`Node::accepts_input`]), so only input that was already read is queued. No timer runs except the
//! `MIGRATE` timeout, and no snapshot begins. The cluster bus is silent, so a node that is blocked for longer
//! than `cluster-node-timeout` is considered failed, as Redis would be. File writes continue.

use std::collections::VecDeque;

use core_types::{ArgsBuf, Reply};

use crate::effect::{ConnId, ConnectError};
use crate::migrate::Migration;
use crate::node::Node;
use crate::node::conn::{Conn, Kind, Replies};

/// A suspended transaction, and the work that is deferred until it ends.
pub(crate) struct BlockedTransaction {
    /// The client that sent `EXEC`.
    pub(super) client: ConnId,
    /// The commands that have not run yet.
    pub(super) rest: std::vec::IntoIter<ArgsBuf>,
    /// The client has turned replies off.
    mute: bool,
    /// The deferred events, in order.
    events: VecDeque<Event>,
    /// Other clients' finished migrations. Their keys must not be deleted in the middle of the transaction.
    pub(super) arrived: Vec<Migration>,
}

/// An event that is deferred while a transaction is blocked.
pub(super) enum Event {
    Received(ConnId, Box<[u8]>),
    Connected(ConnId, Box<str>),
    ConnectFailed(ConnId, ConnectError, Box<str>),
    Closed(ConnId),
    Terminate(Box<str>),
}

impl Node {
    /// True while a transaction waits for another node. The driver should then read only from connections
    /// that [accept input](Node::accepts_input), and check all connections again afterwards.
    pub fn has_blocked_transaction(&self) -> bool {
        self.blocked_transaction.is_some()
    }

    /// Must this connection's events be deferred?
    #[inline]
    pub(crate) fn must_wait(&self, id: ConnId) -> bool {
        self.blocked_transaction.is_some()
            && !self.conns.get(id).is_some_and(|conn| matches!(conn.kind, Kind::Migrate(_)))
    }

    /// Blocks the current transaction until its `MIGRATE` has finished.
    pub(crate) fn block_transaction(&mut self, conn: &Conn) {
        self.blocked_transaction = Some(Box::new(BlockedTransaction {
            client: conn.id,
            rest: Vec::new().into_iter(),
            mute: conn.replies != Replies::On,
            events: VecDeque::new(),
            arrived: Vec::new(),
        }));
    }

    /// Resumes the blocked transaction with the reply to its `MIGRATE`, then handles the deferred events.
    pub(crate) fn resume_transaction(&mut self, answer: impl FnOnce(&mut dyn Reply)) {
        let Some(blocked) = self.blocked_transaction.take() else { return };
        let BlockedTransaction { client, rest, mute, events, arrived } = *blocked;
        // The connection still exists even if its peer has closed it, because close events are deferred too.
        self.with_conn(client, |node, conn| {
            node.unblock(conn);
            let begin = conn.out.len();
            answer(&mut conn.encoder());
            node.run_queue(conn, rest);
            if mute {
                conn.out.truncate(begin);
            }
            if !node.has_blocked_transaction() {
                conn.last_write_offset = node.replication.offset();
                node.watches.settle(conn);
            }
        });
        if let Some(again) = &mut self.blocked_transaction {
            (again.mute, again.events, again.arrived) = (mute, events, arrived);
            return;
        }
        self.blocking.resume(client);
        self.serve_waiting();
        arrived.into_iter().for_each(|migration| self.finish_migration(migration));
        self.resume_clients();
        for event in events {
            self.handle_deferred(event);
        }
    }

    fn handle_deferred(&mut self, event: Event) {
        let now = self.now;
        match event {
            Event::Received(id, data) => self.receive(now, id, &data),
            Event::Connected(id, addr) => self.connected(now, id, &addr),
            Event::ConnectFailed(id, error, why) => self.not_connected(now, id, error, &why),
            Event::Closed(id) => self.closed(now, id),
            Event::Terminate(signal) => self.terminate(now, &signal),
        }
    }

    /// Defers an event until the blocked transaction ends.
    #[cold]
    pub(super) fn postpone(&mut self, event: Event) {
        if let Some(blocked) = &mut self.blocked_transaction {
            blocked.events.push_back(event);
        }
    }
}
