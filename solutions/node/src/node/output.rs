//! What leaves the node: effects, the output of connections, and their end.

use std::collections::VecDeque;

use crate::effect::{ConnId, Effect};
use crate::node::cluster::Ended;
use crate::node::conn::{Conn, Input, Kind};
use crate::node::{Node, learner};

/// What the driver has to do.
#[derive(Default)]
pub(super) struct Outbox {
    effects: VecDeque<Effect>,
    /// Connections with bytes to write, each once: exactly those that are marked as `queued`.
    writers: VecDeque<ConnId>,
}

impl Outbox {
    pub(super) fn push(&mut self, effect: Effect) {
        self.effects.push_back(effect);
    }

    #[inline]
    fn add_writer(&mut self, conn: &mut Conn) {
        if !conn.out.is_empty() && !conn.queued {
            conn.queued = true;
            self.writers.push_back(conn.id);
        }
    }
}

impl Node {
    /// The next thing to do for the node, in order.
    pub fn poll_effect(&mut self) -> Option<Effect> {
        if self.outbox.effects.is_empty() {
            self.flush_files_by_itself();
            if learner::HAS_OWN_CODE {
                self.log_first_runs();
            }
        }
        self.outbox.effects.pop_front()
    }

    /// The next connection that has bytes to write and had none when it was last named here.
    pub fn wants_write(&mut self) -> Option<ConnId> {
        while let Some(id) = self.outbox.writers.pop_front() {
            if let Some(conn) = self.conns.get_mut(id) {
                conn.queued = false;
                if !self.pending(id).is_empty() {
                    return Some(id);
                }
            }
        }
        None
    }

    /// Bytes that wait to be written to this connection.
    pub fn pending(&self, id: ConnId) -> &[u8] {
        self.conns.get(id).map_or(&[], |conn| &conn.out[..self.free_output(conn)])
    }

    /// Gives a connection that was taken out back, and notes whether it has something to say.
    pub(crate) fn finish(&mut self, mut conn: Box<Conn>) {
        self.check_output(&mut conn);
        self.check_share(&conn);
        self.hold_output(&mut conn);
        self.outbox.add_writer(&mut conn);
        self.conns.put_back(conn);
    }

    /// Appends bytes to what a connection has to say.
    pub(crate) fn send_raw(&mut self, id: ConnId, bytes: &[u8]) {
        if let Some(mut conn) = self.conns.take(id) {
            conn.out.extend_from_slice(bytes);
            self.finish(conn);
        }
    }

    /// Something a connection has to say may leave now.
    pub(crate) fn queue_writer(&mut self, id: ConnId) {
        if let Some(conn) = self.conns.get_mut(id) {
            self.outbox.add_writer(conn);
        }
    }

    /// Closes a connection after what is pending on it.
    pub(crate) fn close(&mut self, id: ConnId) {
        if let Some(mut conn) = self.conns.take(id) {
            self.close_taken(&mut conn);
            self.finish(conn);
        }
    }

    /// The same for a connection that is taken out.
    pub(crate) fn close_taken(&mut self, conn: &mut Conn) {
        if !conn.closing {
            conn.closing = true;
            conn.input = Input::default();
            self.detach(conn);
            self.ask_to_close(conn.id);
        }
    }

    /// What a connection was for ends here.
    pub(crate) fn detach(&mut self, conn: &mut Conn) {
        self.unblock(conn);
        conn.postponed = false;
        self.monitors.remove(&conn.id);
        self.watches.unwatch_all(conn);
        self.unsubscribe_all(conn);
        match conn.kind {
            Kind::Client => {}
            Kind::Replica => self.in_replication(|context| context.replica_closed(conn.id)),
            Kind::MasterLink => self.link_lost(conn.id, None),
            Kind::Migrate(_) => self.migrate_failed(conn.id, Ended::Closed),
            Kind::Sentinel(_) => self.sentinel_link_lost(conn.id, "Server closed the connection"),
            Kind::Bus(_) => self.bus_lost(conn),
        }
    }
}
