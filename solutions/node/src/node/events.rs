//! What can happen on a node's connections: the driver calls these.

use core_types::Millis;

use super::blocked_transaction::Event;
use crate::effect::{ConnId, ConnectError, Peer};
use crate::node::Node;
use crate::node::cluster::Ended;
use crate::node::conn::Kind;

impl Node {
    /// A client has connected. If it may not stay, an error is pending and a `Close` follows.
    pub fn accept(&mut self, now: Millis, peer: Peer) -> ConnId {
        self.now = now;
        self.stats.connections_received += 1;
        let full = self.conns.len() - self.bus_links() >= self.config.maxclients;
        let id = self.conns.open(peer.addr, peer.local_addr, now);
        let refusal = if full {
            Some("-ERR max number of clients reached\r\n")
        } else if self.config.protected_mode && self.acl.needs_no_password() && !peer.loopback {
            Some(PROTECTED)
        } else {
            None
        };
        let open_to_all = self.acl.is_open();
        if let Some(conn) = self.conns.get_mut(id) {
            conn.authenticated = open_to_all;
        }
        if let Some(text) = refusal {
            self.stats.rejected_connections += 1;
            self.send_raw(id, text.as_bytes());
            self.close(id);
        }
        id
    }

    /// Bytes from a connection. All of `data` is taken.
    pub fn receive(&mut self, now: Millis, id: ConnId, data: &[u8]) {
        self.now = now;
        if self.must_wait(id) {
            return self.postpone(Event::Received(id, data.into()));
        }
        self.stats.net_input_bytes += data.len() as u64;
        self.stats.reads += 1;
        let Some(mut conn) = self.conns.take(id) else { return };
        conn.last_input = now;
        if !conn.heard {
            conn.heard = true;
            self.first_heard(&conn, data);
        }
        if !conn.closing {
            match conn.kind {
                Kind::Client | Kind::Replica => {}
                Kind::Sentinel(_) => return self.receive_for_sentinel(conn, data),
                Kind::Bus(_) => return self.receive_for_bus(conn, data),
                Kind::Migrate(_) => {
                    self.receive_for_migrate(conn, data);
                    return self.end_event();
                }
                Kind::MasterLink => {
                    self.stats.repl_input_bytes += data.len() as u64;
                    self.conns.put_back(conn);
                    self.receive_from_master(data);
                    return self.end_event();
                }
            }
            let mut input = std::mem::take(&mut conn.input);
            if conn.waits() || self.persistence.is_exiting() {
                input.pending.extend_from_slice(data);
            } else if input.pending.is_empty() {
                // The usual case: whole commands, executed where the driver read them.
                let used = self.execute_all(&mut conn, &mut input, data);
                input.pending.extend_from_slice(&data[used..]);
            } else {
                input.pending.extend_from_slice(data);
                let pending = std::mem::take(&mut input.pending);
                let used = self.execute_all(&mut conn, &mut input, &pending);
                input.pending = pending;
                let _ = input.pending.split_to(used);
            }
            if input.pending.is_empty() {
                input.pending = bytes::BytesMut::new();
            }
            if self.check_input(&mut conn, input.pending.len()) {
                conn.input = input;
            }
        }
        self.finish(conn);
        self.resume_clients();
        self.end_event();
    }

    /// Where `Effect::Connect` has led to: a driver that resolves names tells it just before it says that the
    /// connection is there.
    pub fn reached(&mut self, id: ConnId, addr: &str) {
        if let Some(conn) = self.conns.get_mut(id) {
            conn.addr = addr.to_string();
        }
    }

    /// `Effect::Connect` succeeded.
    pub fn connected(&mut self, now: Millis, id: ConnId, local_addr: &str) {
        self.now = now;
        if self.must_wait(id) {
            return self.postpone(Event::Connected(id, local_addr.into()));
        }
        if let Some(conn) = self.conns.get_mut(id) {
            conn.local_addr = local_addr.to_string();
            conn.last_input = now;
            conn.connecting = false;
        }
        // Output from meanwhile comes first.
        self.queue_writer(id);
        self.link_connected(id);
        self.sentinel_connected(id);
        self.bus_connected(id);
        self.migrate_connected(id);
        self.end_event();
    }

    /// `Effect::Connect` failed: the peer refused the connection, or could not be reached.
    pub fn connect_failed(&mut self, now: Millis, id: ConnId, why: &str) {
        self.not_connected(now, id, ConnectError::Unreachable, why);
    }

    /// `Effect::Connect` failed for this kind of reason. `why` is the system's text, for the log.
    pub fn not_connected(&mut self, now: Millis, id: ConnId, error: ConnectError, why: &str) {
        self.now = now;
        if self.must_wait(id) {
            return self.postpone(Event::ConnectFailed(id, error, why.into()));
        }
        let conn = self.forget_conn(id);
        self.link_lost(id, Some(why));
        self.sentinel_link_lost(id, why);
        if let Some(conn) = conn {
            self.bus_connect_failed(&conn, why);
        }
        let ended = match error {
            ConnectError::UnknownHost => Ended::Unknown,
            ConnectError::Unreachable => Ended::Closed,
        };
        self.migrate_failed(id, ended);
        self.end_event();
    }

    /// A connection is gone: its peer closed it, an error struck, or the driver has carried out
    /// `Effect::Close`. Called once for each connection; the id is dead afterwards.
    pub fn closed(&mut self, now: Millis, id: ConnId) {
        self.now = now;
        if self.must_wait(id) {
            return self.postpone(Event::Closed(id));
        }
        let Some(mut conn) = self.forget_conn(id) else { return };
        if !conn.closing {
            self.detach(&mut conn);
        }
        self.end_event();
    }

    /// The driver has written `count` of the pending bytes.
    pub fn sent(&mut self, now: Millis, id: ConnId, count: usize) {
        self.now = now;
        self.stats.net_output_bytes += count as u64;
        self.stats.writes += 1;
        if let Some(conn) = self.conns.get_mut(id) {
            conn.mark_sent(count);
            match conn.kind {
                Kind::Replica => {
                    self.stats.repl_output_bytes += count as u64;
                    self.in_replication(|context| context.replica_sent(id, count));
                    self.end_event();
                }
                Kind::Migrate(_) => self.migrate_sent(id),
                // It had sent more than it cared to hear answered; go on where we stopped.
                Kind::Client if conn.throttled && conn.out.len() < STOP_READING => self.receive(now, id, &[]),
                _ => {}
            }
        }
    }

    /// An event is over.
    #[inline]
    pub(super) fn end_event(&mut self) {
        self.keep_up();
        self.publish_events(None);
        if self.persistence.emptied_now && !self.has_blocked_transaction() {
            self.save_emptied();
        }
        if self.conns.crowded {
            self.evict_clients();
        }
        if self.cluster.is_some() && !self.has_blocked_transaction() {
            self.settle_cluster();
        }
        self.end_turn_by_itself();
    }

    /// False while a client lets its replies pile up: the driver stops reading from it, and TCP makes
    /// the client wait. Redis goes on reading and closes the client at its output-buffer limit, if one
    /// is set; for normal clients none is by default, and memory grows.
    ///
    /// Also false, for most connections, while the node [stands still](Node::has_blocked_transaction).
    pub fn accepts_input(&self, id: ConnId) -> bool {
        !self.must_wait(id)
            && self
                .conns
                .get(id)
                .is_none_or(|conn| conn.out.len() < STOP_READING || !matches!(conn.kind, Kind::Client))
    }
}

/// A client with this many reply bytes outstanding is not served further until it has taken some.
pub(crate) const STOP_READING: usize = 16 * 1024 * 1024;

const PROTECTED: &str = "-DENIED Redis is running in protected mode because protected mode is enabled and no \
password is set for the default user. In this mode connections are only accepted from the loopback interface. \
Set a password with 'requirepass', or turn the mode off with 'CONFIG SET protected-mode no' from this machine \
or '--protected-mode no' at the start, if the network can be trusted.\r\n";
