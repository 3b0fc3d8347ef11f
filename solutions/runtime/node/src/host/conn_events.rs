//! Connection events, which the driver reports to the node.

use core_types::Millis;

use super::blocked_node::Event;
use crate::effect::{ConnId, ConnectError, Peer};
use crate::host::Node;
use crate::host::conn::{Conn, Kind};
use crate::migrate::Ended;

impl Node {
    /// A client has connected. If it is rejected, an error reply is pending and a `Close` follows.
    pub fn accept(&mut self, now: Millis, peer: Peer) -> ConnId {
        self.now = now;
        self.stats.connections_received += 1;
        // Bus links count too, as in Redis, because `maxclients` keeps files free for snapshots.
        let full = self.conns.len() >= self.config.maxclients;
        let id = self.conns.open(Kind::Client, peer.addr, peer.local_addr, now);
        let refusal = if full && self.cluster.is_some() {
            Some("-ERR max number of clients + cluster connections reached\r\n")
        } else if full {
            Some("-ERR max number of clients reached\r\n")
        } else if self.config.protected_mode && self.acl.needs_no_password() && !peer.loopback {
            Some(PROTECTED)
        } else {
            None
        };
        let open_to_all = self.acl.is_open();
        self.with_conn(id, |_, conn| conn.authenticated = open_to_all);
        if let Some(text) = refusal {
            self.stats.rejected_connections += 1;
            self.send_raw(id, text.as_bytes());
            self.close(id);
        }
        id
    }

    /// Bytes have arrived on a connection. The node consumes all of `data`.
    pub fn receive(&mut self, now: Millis, id: ConnId, data: &[u8]) {
        self.now = now;
        if self.must_wait(id) {
            return self.defer(Event::Received(id, data.into()));
        }

        self.stats.net_input_bytes += data.len() as u64;
        self.stats.reads += 1;
        let Some(conn) = self.conns.get_mut(id) else { return };
        conn.last_interaction = now;

        // A replica began as a client, and its acknowledgements are ordinary commands.
        let sends_commands = matches!(conn.kind, Kind::Client | Kind::Replica);
        if !sends_commands && self.receive_from_server(id, data) {
            return;
        }

        self.with_conn(id, |node, conn| node.receive_commands(conn, data));
        self.resume_clients();
        self.end_event();
    }

    /// Passes bytes from another server to the owner of the connection. Returns false if it is closing.
    fn receive_from_server(&mut self, id: ConnId, data: &[u8]) -> bool {
        self.check_first_bytes(id, data);
        match self.conns.get(id).filter(|conn| !conn.closing).map(|conn| &conn.kind) {
            Some(Kind::Sentinel(_)) => self.receive_for_sentinel(id, data),
            Some(Kind::Bus(_)) => self.receive_for_bus(id, data),
            Some(Kind::Migrate(_)) => {
                self.receive_for_migrate(id, data);
                self.end_event();
            }
            Some(Kind::MasterLink) => {
                self.stats.repl_input_bytes += data.len() as u64;
                self.receive_from_master(data);
                self.end_event();
            }
            Some(Kind::Client | Kind::Replica) | None => return false,
        }
        true
    }

    /// Executes a client's complete commands, and buffers the rest of its input.
    #[inline]
    fn receive_commands(&mut self, conn: &mut Conn, data: &[u8]) {
        if conn.closing {
            return;
        }

        let mut input = std::mem::take(&mut conn.input);
        if conn.waits() {
            input.pending.extend(data);
        } else if input.pending.is_empty() {
            // The usual case: complete commands are executed directly from the driver's buffer.
            let used = self.execute_all(conn, &mut input, data);
            input.pending.extend(&data[used..]);
        } else {
            input.pending.extend(data);
            let pending;
            (pending, self.propagation.effects.received) = input.pending.take();
            let used = self.execute_all(conn, &mut input, &pending);
            self.propagation.effects.received = None;
            input.pending.put_back(pending, used, input.decoder.pending_span().end);
        }
        if self.check_input(conn, input.pending.len()) {
            conn.input = input;
        }
    }

    /// The peer will send nothing more. Returns true for a client, whose connection the driver must keep
    /// until [`Effect::Close`](crate::Effect::Close), because it may still wait for its replies, as `nc -N`
    /// does.
    pub fn end_of_input(&mut self, now: Millis, id: ConnId) -> bool {
        self.now = now;
        let is_client = self.conns.get(id).is_some_and(|conn| matches!(conn.kind, Kind::Client));
        if is_client && self.must_wait(id) {
            self.defer(Event::EndOfInput(id));
        } else if is_client {
            self.close(id);
            self.end_event();
        }
        is_client
    }

    /// Records the resolved address of an `Effect::Connect`. A driver that resolves host names calls this
    /// just before [`connected`](Node::connected).
    pub fn reached(&mut self, id: ConnId, addr: &str) {
        if let Some(conn) = self.conns.get_mut(id) {
            conn.addr = addr.to_string();
        }
    }

    /// `Effect::Connect` succeeded.
    pub fn connected(&mut self, now: Millis, id: ConnId, local_addr: &str) {
        self.now = now;
        if self.must_wait(id) {
            return self.defer(Event::Connected(id, local_addr.into()));
        }
        if let Some(conn) = self.conns.get_mut(id) {
            conn.local_addr = local_addr.to_string();
            conn.last_interaction = now;
            conn.connecting = false;
        }
        // Output that was queued while connecting is sent first.
        self.queue_writer(id);
        self.link_connected(id);
        self.sentinel_connected(id);
        self.bus_connected(id);
        self.in_migrations(|migrations| migrations.connected(now, id));
        self.end_event();
    }

    /// `Effect::Connect` failed: the peer refused the connection, or could not be reached.
    pub fn connect_failed(&mut self, now: Millis, id: ConnId, why: &str) {
        self.not_connected(now, id, ConnectError::Unreachable, why);
    }

    /// `Effect::Connect` failed with `error`. `why` is the system's message, for the log.
    pub fn not_connected(&mut self, now: Millis, id: ConnId, error: ConnectError, why: &str) {
        self.now = now;
        if self.must_wait(id) {
            return self.defer(Event::ConnectFailed(id, error, why.into()));
        }
        if error == ConnectError::UnknownHost {
            self.sentinel_link_unresolved(id);
        }
        let conn = self.conns.remove(id);
        self.link_lost(id, Some(why));
        if let Some(conn) = conn {
            self.sentinel_link_lost(&conn, why);
            self.bus_connect_failed(&conn, why);
        }
        let ended = match error {
            ConnectError::UnknownHost => Ended::UnknownHost,
            ConnectError::Unreachable => Ended::Closed,
        };
        self.in_migrations(|migrations| migrations.lost(now, id, ended));
        self.end_event();
    }

    /// A connection has ended: the peer closed it, it failed, or the driver carried out `Effect::Close`. Call
    /// this once per connection. The ID is invalid afterwards.
    pub fn closed(&mut self, now: Millis, id: ConnId) {
        self.now = now;
        if self.must_wait(id) {
            return self.defer(Event::Closed(id));
        }
        self.drain_master_link(id);
        let Some(mut conn) = self.conns.remove(id) else { return };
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
        if let Some((conn, has_next_chunk)) = self.conns.mark_sent(now, id, count) {
            match conn.kind {
                Kind::Replica => {
                    self.stats.repl_output_bytes += count as u64;
                    self.in_replication(|context| context.replica_sent(id, count));
                    self.end_event();
                }
                Kind::Migrate(_) => self.migrations.sent(now, id, conn.out.is_empty()),
                _ => {}
            }
            if has_next_chunk {
                self.queue_writer(id);
            }
        }
    }

    /// Does the work that is due at the end of every event.
    #[inline]
    pub(super) fn end_event(&mut self) {
        let has_resumed = self.end_block();
        self.run_background_work();
        self.publish_events(None);
        self.block_for_flushall(None);
        self.enforce_clients_limit();
        if self.cluster.is_some() {
            self.settle_cluster();
        }
        self.auto_end_turn();
        if has_resumed {
            self.handle_deferred();
        }
    }
}

const PROTECTED: &str = "-DENIED Redis is running in protected mode because protected mode is enabled and no \
password is set for the default user. In this mode connections are only accepted from the loopback interface. \
Set a password with 'requirepass', or turn the mode off with 'CONFIG SET protected-mode no' from this machine \
or '--protected-mode no' at the start, if the network can be trusted.\r\n";
