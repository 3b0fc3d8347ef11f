//! The node's output: effects, bytes to write, and closing connections.

use std::collections::VecDeque;

use crate::effect::{ConnId, Effect};
use crate::host::conn::{Conn, Input, Kind};
use crate::host::{Node, exercise_calls};
use crate::migrate::Ended;

/// Work that is queued for the driver.
#[derive(Default)]
pub(super) struct Outbox {
    effects: VecDeque<Effect>,
    /// The connections with pending output. A connection is listed once if its `queued` flag is set.
    writers: VecDeque<ConnId>,
    /// The node has crashed, so no more effects or bytes leave it.
    crashed: bool,
}

impl Outbox {
    pub(super) fn push(&mut self, effect: Effect) {
        if !self.crashed {
            self.effects.push_back(effect);
        }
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
    /// The next effect that the driver must carry out.
    pub fn poll_effect(&mut self) -> Option<Effect> {
        if self.outbox.effects.is_empty() {
            if !self.files.deferred {
                self.flush_files(self.now);
            }
            if exercise_calls::HAS_OWN_CODE {
                self.log_first_runs();
            }
        }
        self.outbox.effects.pop_front()
    }

    /// Returns the next connection that has new output to write.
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

    /// The next bytes that are ready to be written to this connection. A long output comes in several
    /// chunks, and [`wants_write`](Node::wants_write) returns the connection again for each. A client gets
    /// none while it blocks the node.
    pub fn pending(&self, id: ConnId) -> &[u8] {
        let conn = self.conns.get(id).filter(|_| !self.outbox.crashed && !self.blocked.is_blocked_by(id));
        conn.map_or(&[], |conn| {
            let chunk = conn.out.front();
            &chunk[..chunk.len().min(self.barrier.free_output(conn))]
        })
    }

    /// Exits without saving or waiting for replicas. The driver may deliver more events before the process
    /// ends, so all further output is discarded. Otherwise a crashed node could still acknowledge a write.
    pub(super) fn crash(&mut self, code: i32) {
        self.ask(Effect::Exit { code });
        self.outbox.crashed = true;
    }

    /// Checks a connection's limits, and holds or queues its new output.
    pub(super) fn finish(&mut self, conn: &mut Conn) {
        self.check_output(conn);
        self.conns.count_memory(conn);
        self.hold_output(conn);
        self.outbox.add_writer(conn);
    }

    /// Appends bytes to a connection's output.
    pub(crate) fn send_raw(&mut self, id: ConnId, bytes: &[u8]) {
        self.with_conn(id, |_, conn| conn.out.extend_from_slice(bytes));
    }

    /// Queues a connection for writing, after its held output was released.
    pub(crate) fn queue_writer(&mut self, id: ConnId) {
        if let Some(conn) = self.conns.get_mut(id) {
            self.outbox.add_writer(conn);
        }
    }

    /// Closes a connection after its pending output is written.
    pub(crate) fn close(&mut self, id: ConnId) {
        self.with_conn(id, Node::close_taken);
    }

    /// Like `close`, for a connection that is taken out.
    pub(crate) fn close_taken(&mut self, conn: &mut Conn) {
        if !conn.closing {
            conn.closing = true;
            conn.input = Input::default();
            self.detach(conn);
            self.ask_to_close(conn.id);
        }
    }

    /// Releases everything that refers to a connection that is closing.
    pub(crate) fn detach(&mut self, conn: &mut Conn) {
        self.unblock(conn);
        conn.postponed = false;
        self.postponed.remove(&conn.id);
        self.diagnostics.monitors.remove(&conn.id);
        self.watches.unwatch_all(conn);
        self.listeners.unsubscribe_all(conn);
        let now = self.now;
        match conn.kind {
            Kind::Client => {}
            Kind::Replica => self.in_replication(|context| context.replica_closed(conn.id)),
            Kind::MasterLink => self.link_lost(conn.id, None),
            Kind::Migrate(_) => self.in_migrations(|migrations| migrations.lost(now, conn.id, Ended::Closed)),
            Kind::Sentinel(_) => self.sentinel_link_lost(conn, "Server closed the connection"),
            Kind::Bus(_) => self.bus_lost(conn),
        }
    }
}
