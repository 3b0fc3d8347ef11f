//! Standing still: what a node does while a transaction of its waits for another node.
//!
//! `EXEC` runs its queue in one go, and that is all the isolation there is. One command cannot be done in one go:
//! `MIGRATE` sends keys away and has to hear that they have arrived before what comes after it in the queue may see them
//! gone. Redis stands still for that, as it does for every `MIGRATE`; no other client's command can come in between. So does
//! this node, inside a transaction:
//!
//! ```text
//!        EXEC ─ command … MIGRATE ┐                   ┌ what comes after it ─ end
//!                                 │   stands still    │                        │
//!  others: bytes, ends, signals ──┼─▶ noted in order ─┼───────────────────────▶┴─▶ dealt with in that order
//!                                 └─ keys ──▶ answer ─┘
//! ```
//!
//! Meanwhile only the connections that carry keys are listened to, and the driver is told to leave the others' bytes in
//! their sockets ([`Node::accepts_input`]): what is noted is at most what had been read already. No timer runs but the
//! one that bounds `MIGRATE`; no snapshot begins in the middle of the transaction; the bus is silent, so that a node that
//! stands still for longer than `cluster-node-timeout` is taken for dead, as Redis is. The files go on being written.

use std::collections::VecDeque;

use core_types::{ArgsBuf, Millis, Reply};

use crate::effect::{ConnId, ConnectError};
use crate::node::Node;
use crate::node::cluster::Migration;
use crate::node::conn::{Conn, Kind, Replies};

/// A transaction that waits in the middle, and all that waits for its end.
pub(crate) struct BlockedTransaction {
    /// Whose transaction it is.
    client: ConnId,
    /// What it has not run yet.
    rest: std::vec::IntoIter<ArgsBuf>,
    /// The client wants no reply.
    mute: bool,
    /// What has happened meanwhile, in order.
    events: VecDeque<Event>,
    /// Other clients' keys that have arrived: what is to be deleted must not vanish within a transaction.
    arrived: Vec<Migration>,
}

/// What happened while the node stood still.
pub(super) enum Event {
    Received(ConnId, Box<[u8]>),
    Connected(ConnId, Box<str>),
    ConnectFailed(ConnId, ConnectError, Box<str>),
    Closed(ConnId),
    Terminate(Box<str>),
}

impl Node {
    /// True while a transaction waits for another node: the driver should not read from connections whose input is not accepted,
    /// and look again at all of them when this is over.
    pub fn has_blocked_transaction(&self) -> bool {
        self.blocked_transaction.is_some()
    }

    /// Is it this connection that has to wait?
    #[inline]
    pub(crate) fn must_wait(&self, id: ConnId) -> bool {
        self.blocked_transaction.is_some()
            && !self.conns.get(id).is_some_and(|conn| matches!(conn.kind, Kind::Migrate(_)))
    }

    /// The command that runs, in the middle of a transaction, waits for another node.
    pub(crate) fn block_transaction(&mut self, conn: &Conn) {
        self.blocked_transaction = Some(Box::new(BlockedTransaction {
            client: conn.id,
            rest: Vec::new().into_iter(),
            mute: conn.replies != Replies::On,
            events: VecDeque::new(),
            arrived: Vec::new(),
        }));
    }

    /// Puts the commands aside that a transaction has not run yet. False if it need not wait.
    pub(crate) fn put_aside(&mut self, rest: &mut std::vec::IntoIter<ArgsBuf>) -> bool {
        let Some(standing) = &mut self.blocked_transaction else { return false };
        standing.rest = std::mem::take(rest);
        true
    }

    /// Keys have arrived. True if they are another client's than the one whose transaction waits: they wait, too.
    pub(crate) fn arrived_too_early(&self, client: ConnId) -> bool {
        self.blocked_transaction.as_ref().is_some_and(|standing| standing.client != client)
    }

    pub(crate) fn let_wait(&mut self, migration: Migration) {
        if let Some(standing) = &mut self.blocked_transaction {
            standing.arrived.push(migration);
        }
    }

    /// What the transaction waited for is there: it goes on, and then all other clients do. False if none waited.
    pub(crate) fn go_on(&mut self, answer: impl FnOnce(&mut dyn Reply)) -> bool {
        let Some(standing) = self.blocked_transaction.take() else { return false };
        let BlockedTransaction { client, rest, mute, events, arrived } = *standing;
        // It is there even if its peer has gone: that is one of the events which are to come.
        let Some(mut conn) = self.conns.take(client) else { return false };
        self.unblock(&mut conn);
        let begin = conn.out.len();
        answer(&mut conn.encoder());
        self.run_queue(&mut conn, rest);
        if mute {
            conn.out.truncate(begin);
        }
        if let Some(again) = &mut self.blocked_transaction {
            (again.mute, again.events, again.arrived) = (mute, events, arrived);
            self.finish(conn);
            return true;
        }
        conn.spoken_at = self.replication.offset();
        self.watches.settle(&mut conn);
        self.finish(conn);
        self.blocking.resume(client);
        self.serve_waiting();
        arrived.into_iter().for_each(|migration| self.finish_migration(migration));
        self.resume_clients();
        for event in events {
            self.catch_up_with(event);
        }
        true
    }

    fn catch_up_with(&mut self, event: Event) {
        let now = self.now;
        match event {
            Event::Received(id, data) => self.receive(now, id, &data),
            Event::Connected(id, addr) => self.connected(now, id, &addr),
            Event::ConnectFailed(id, error, why) => self.not_connected(now, id, error, &why),
            Event::Closed(id) => self.closed(now, id),
            Event::Terminate(signal) => self.terminate(now, &signal),
        }
    }

    /// Keeps an event for the end of the transaction that waits.
    #[cold]
    pub(super) fn postpone(&mut self, event: Event) {
        if let Some(standing) = &mut self.blocked_transaction {
            standing.events.push_back(event);
        }
    }

    /// When a node that stands still has to look at the clock.
    pub(crate) fn blocked_transaction_deadline(&self) -> Option<Millis> {
        self.blocked_transaction.as_ref().and_then(|_| self.migrate_deadline())
    }
}
