//! The host of the cluster state machine: manages the bus connections and carries out the outputs.

use std::collections::BTreeMap;

use bus::{Arrival, Body, Decoder, Kind as PacketKind, Packet, PacketError};
use core_types::{LogLevel, Millis, Reply, Role, Slot};
use keyspace::Keyspace;

use crate::address::ip_of;
use crate::cluster::{Context, Data, LinkId, Member, Output};
use crate::config::Config;
use crate::effect::{ConnId, Peer};
use crate::host::Node;
use crate::host::conn::{Conn, Conns, Kind};
use crate::host::durability_barrier::{Change, Record};
use crate::host::pubsub::Space;
use crate::layers::one_replica::ReplicaOf;
use crate::reply::ReplyExt;

/// The pending output at which a peer that is not a cluster member is disconnected. Redis has no limit.
const NON_MEMBER_OUTPUT_LIMIT: usize = 1 << 20;

/// The bus state of a connection.
#[derive(Debug)]
pub(crate) struct BusConn {
    /// `None` if the cluster did not accept the connection.
    link: Option<LinkId>,
    decoder: Decoder,
}

/// The approximate size of a [`BusConn`] in bytes, on every platform.
const BUS_OVERHEAD: usize = 64;

/// The connections of the bus.
#[derive(Debug, Default)]
pub(crate) struct BusConns {
    by_link: BTreeMap<LinkId, ConnId>,
    /// The cluster's outputs are being carried out. Nested events append theirs to the queue.
    serving: bool,
    /// Incoming packets of this type are dropped, for tests.
    pub(super) dropped: Option<u16>,
}

impl BusConn {
    /// The state of a new connection.
    fn new(config: &Config, link: Option<LinkId>) -> Box<BusConn> {
        // The largest `PUBLISH` packet holds a channel and a message, each of the maximum bulk length.
        let longest = (config.proto_max_bulk_len as u64).saturating_mul(2);
        Box::new(BusConn { link, decoder: Decoder::new(longest) })
    }
}

impl BusConns {
    /// The length and the capacity of a link's output buffer (`CLUSTER LINKS`).
    fn output_buffer(&self, conns: &Conns, link: LinkId) -> (usize, usize) {
        let conn = self.by_link.get(&link).and_then(|id| conns.get(*id));
        conn.map_or((0, 0), |conn| (conn.out.len(), conn.out.capacity()))
    }
}

impl Node {
    /// Runs an event on the cluster state machine, and carries out its outputs. `None` outside a cluster.
    pub(crate) fn in_cluster<T>(&mut self, act: impl FnOnce(&mut Context<'_>) -> T) -> Option<T> {
        self.cluster.as_ref()?;

        let data = self.data_for_cluster();
        let conns = &self.cluster_host.bus.by_link;
        let barrier = &self.barrier;
        let keyspace: &Keyspace = &self.keyspace;
        let mut context = Context {
            cluster: self.cluster.as_mut()?,
            now: self.now,
            config: &self.config,
            rng: &mut self.rng,
            data,
            master_check: match self.replication.role() {
                Role::Master => None,
                Role::Replica { of } => Some(of),
            },
            keys_in: &|slot: Slot| keyspace.db(0).count_in_slot(slot),
            is_waiting: &|link: LinkId| conns.get(&link).is_some_and(|conn| barrier.holds(*conn)),
        };

        let result = act(&mut context);
        self.serve_cluster();
        Some(result)
    }

    /// What the cluster state machine needs to know about the data set and its replication.
    fn data_for_cluster(&self) -> Data {
        Data {
            keys: self.keyspace.len(0),
            history: self.replication.history().id,
            offset: self.replication.offset(),
            is_receiving: self.replication.is_receiving(),
            is_loading: self.persistence.is_loading(),
            is_incomplete: self.replication.is_incomplete(),
            has_synced: self.replication.has_synced(),
            is_syncing: self.replication.is_syncing(),
            is_link_refused: self.replication.is_link_refused(),
            master_link: self.replication.master_link(),
        }
    }

    /// Carries out the cluster's outputs, in order.
    fn serve_cluster(&mut self) {
        // An output can cause another cluster event. If that event served the queue too, later outputs would
        // run before this one has finished.
        if self.cluster_host.bus.serving {
            return;
        }

        self.cluster_host.bus.serving = true;
        while let Some(output) = self.cluster.as_mut().and_then(|cluster| cluster.outputs.pop_front()) {
            self.do_for_cluster(output);
        }
        self.cluster_host.bus.serving = false;
    }

    fn do_for_cluster(&mut self, output: Output) {
        match output {
            Output::Log { level, text } => self.log(level, text),

            Output::Connect { link, to } => {
                let id = self.connect(to, Kind::Bus(BusConn::new(&self.config, Some(link))));
                self.cluster_host.bus.by_link.insert(link, id);
            }
            Output::Send { link, packet, after } => self.queue_packet(link, &packet, after),
            Output::Close { link } => {
                if let Some(id) = self.cluster_host.bus.by_link.remove(&link) {
                    self.close(id);
                }
            }

            Output::Follow(master) => {
                _ = self.change_role(|context| context.change_role(&ReplicaOf::Of(master), "the cluster"));
            }
            Output::MasterVerified => self.master_verified(),
            Output::Lead(why) => _ = self.change_role(|context| context.change_role(&ReplicaOf::NoOne, why)),

            Output::DropChannels(slots) => self.drop_channels(|slot| slots.contains(slot)),
            Output::DeleteKeys(slots) => slots.iter().for_each(|slot| _ = self.delete_keys_in_slot(slot)),
            Output::DeleteAllKeys => self.delete_all_data(),

            Output::ResumeWrites => self.release_postponed(),
        }
    }

    /// Adds a packet to a link's output, where it waits until change number `after` is durable.
    fn queue_packet(&mut self, link: LinkId, packet: &[u8], after: u64) {
        let Some(id) = self.cluster_host.bus.by_link.get(&link).copied() else { return };
        let is_member = self.cluster.as_ref().is_some_and(|cluster| cluster.member_of_link(link).is_some());
        self.with_conn(id, |node, conn| {
            // Any peer gets a pong for its ping, so one that never reads could fill our memory.
            if !is_member && conn.out.len() > NON_MEMBER_OUTPUT_LIMIT {
                return node.close_taken(conn);
            }

            // The packet may carry a vote or an epoch. If a crash undid it after it was sent, it could be
            // used twice.
            node.barrier.hold_from(conn, conn.queued_until(), Change(Record::NodesOnDisk, after));
            conn.out.extend_from_slice(packet);
        });
    }

    /// Another node has connected to our bus port.
    pub fn accept_bus(&mut self, now: Millis, peer: Peer) -> ConnId {
        self.now = now;
        let kind = Kind::Bus(BusConn::new(&self.config, None));
        let id = self.conns.open(kind, peer.addr.clone(), peer.local_addr.clone(), now);
        // Bus packets can change the data set, so refuse connections while it is loading.
        let ready = !self.persistence.is_loading();
        let accept = |context: &mut Context<'_>| context.accept(ip_of(&peer.addr), ip_of(&peer.local_addr));
        let link = if ready { self.in_cluster(accept) } else { None };
        if let Some(Conn { kind: Kind::Bus(bus), .. }) = self.conns.get_mut(id) {
            bus.link = link;
        }
        self.cluster_host.bus.by_link.extend(link.map(|link| (link, id)));
        self.log(LogLevel::Verbose, format!("Accepting cluster node connection from {}", peer.addr));
        if link.is_none() {
            self.close(id);
        }
        id
    }

    /// Is this a connection of the bus?
    pub fn is_bus(&self, id: ConnId) -> bool {
        self.conns.get(id).is_some_and(|conn| matches!(conn.kind, Kind::Bus(_)))
    }

    /// The memory of the bus connections, including unused buffer capacity (`mem_cluster_links`).
    pub(crate) fn bus_memory(&self) -> usize {
        let memory = |conn: &Conn| match &conn.kind {
            Kind::Bus(bus) => BUS_OVERHEAD + conn.memory() + bus.decoder.allocated(),
            _ => 0,
        };
        self.conns.links().map(memory).sum()
    }

    /// The member at the other end of a connection of the bus.
    pub(crate) fn bus_member(&self, id: ConnId) -> Option<&Member> {
        self.cluster.as_ref()?.member_of_link(self.conns.get(id)?.link()?)
    }

    /// Handles bytes on a bus connection.
    pub(crate) fn receive_for_bus(&mut self, id: ConnId, data: &[u8]) {
        if let Some(Conn { kind: Kind::Bus(bus), .. }) = self.conns.get_mut(id) {
            bus.decoder.feed(data);
        }

        // Handling a packet may close its connection.
        while let Some(Conn { kind: Kind::Bus(bus), closing: false, addr, .. }) = self.conns.get_mut(id) {
            let Some(link) = bus.link else { break };
            match bus.decoder.next() {
                Ok(None) => break,
                Ok(Some(Arrival::Packet(bytes))) => self.parse_packet(id, link, &bytes),
                Ok(Some(Arrival::Dropped { kind, why })) => {
                    self.count_received(kind);
                    self.log_bad_packet(id, &why);
                }

                // Without a valid length, the start of the next packet cannot be found.
                Err(_) => {
                    let text =
                        format!("Bad message length or signature received on the Cluster bus from {addr}");
                    self.log(LogLevel::Warning, text);
                    self.close(id);
                }
            }
        }

        self.end_event();
    }

    /// Counts and parses a complete packet, and handles it if it is valid.
    fn parse_packet(&mut self, id: ConnId, link: LinkId, bytes: &[u8]) {
        let kind = bus::number_of_kind(bytes);
        self.count_received(kind);
        if self.cluster_host.bus.dropped == Some(kind) {
            return self.log(LogLevel::Warning, "Dropping packet that matches debug drop filter");
        }

        match Packet::parse(bytes) {
            Ok(packet) => self.receive_packet(id, link, &packet),
            Err(why) => self.log_bad_packet(id, &why),
        }
    }

    fn receive_packet(&mut self, id: ConnId, link: LinkId, packet: &Packet<'_>) {
        let sender = self.in_cluster(|context| context.sender_of(link, packet)).flatten();

        // A test partition applies as soon as we know the sender. Drop the packet and close the connection,
        // so that the sender does not wait for our reply forever.
        if sender.is_some() && self.is_cut(id) {
            return self.close(id);
        }

        self.in_cluster(|context| context.receive(link, packet, sender));
        if let (Some(_), Body::Publish { channel, message }) = (sender, packet.body) {
            let space = if packet.kind == PacketKind::PublishShard { Space::Shard } else { Space::Channel };
            self.publish(space, channel, message, None);
        }
    }

    fn log_bad_packet(&mut self, id: ConnId, why: &PacketError) {
        let addr = self.conns.get(id).map_or("", |conn| &conn.addr);
        let text = format!("Received an invalid packet on the Cluster bus from {addr}: {why}");
        self.log(LogLevel::Warning, text);
    }

    /// Counts a packet of a known type, whether or not it is valid.
    fn count_received(&mut self, kind: u16) {
        if let Some(cluster) = &mut self.cluster
            && let Some(count) = cluster.received.get_mut(usize::from(kind))
        {
            *count += 1;
        }
    }

    /// Handles an established connection, if it belongs to the bus.
    pub(crate) fn bus_connected(&mut self, id: ConnId) {
        let Some(conn) = self.conns.get(id) else { return };
        let Some(link) = conn.link() else { return };
        let [its_ip, our_ip] = [&conn.addr, &conn.local_addr].map(|addr| ip_of(addr).to_string());
        self.in_cluster(|context| context.connected(link, &its_ip, &our_ip));
    }

    /// Handles a failed connection attempt, if it belongs to the bus.
    pub(crate) fn bus_connect_failed(&mut self, conn: &Conn, why: &str) {
        if let Some(link) = conn.link() {
            self.cluster_host.bus.by_link.remove(&link);
            self.in_cluster(|context| context.connect_failed(link, why));
        }
    }

    /// Handles the end of a bus connection.
    pub(crate) fn bus_lost(&mut self, conn: &Conn) {
        if let Some(link) = conn.link() {
            self.cluster_host.bus.by_link.remove(&link);
            if let Some(cluster) = &mut self.cluster {
                cluster.lose_link(self.now, link);
            }
        }
    }

    /// Runs the bus timer, if it is due.
    pub(crate) fn bus_tick(&mut self) {
        let is_due = self.cluster.as_ref().is_some_and(|cluster| cluster.is_tick_due(self.now));
        if !is_due {
            return;
        }
        if !self.persistence.is_loading() {
            self.enforce_link_limit();
        }
        self.in_cluster(|context| context.tick_bus());
    }

    /// Runs the cluster's cron, ten times a second. As in Redis, it is skipped while files are loading,
    /// because they would overwrite any data that a replica received from its master meanwhile.
    pub(crate) fn cluster_cron(&mut self) {
        if !self.persistence.is_loading() && self.in_cluster(|context| context.tick()).is_some() {
            self.redirect_waiting();
            self.in_cluster(|context| context.tick_election());
        }
    }

    /// Applies the consequences of an event's cluster changes and saves them, at the end of the event.
    pub(crate) fn settle_cluster(&mut self) {
        if !self.is_blocked() {
            self.in_cluster(|context| context.settle());
            self.replicate_migrations();
        }
        if self.cluster.as_ref().is_some_and(|cluster| cluster.todo.save) {
            self.save_cluster();
        }
    }

    /// Sends the slot migration states to our replicas, except while a manual failover has fixed the offset.
    pub(crate) fn replicate_migrations(&mut self) {
        let (now, history) = (self.now, self.replication.history().id);
        if let Some(cluster) = self.cluster.as_mut().filter(|cluster| !cluster.holds_writes(now)) {
            cluster
                .take_migration_notes(history)
                .iter()
                .for_each(|note| self.propagate_message(0, note.as_args()));
        }
    }

    /// Schedules all migration states to be sent again, for a replica that has missed them.
    pub(crate) fn repeat_migrations(&mut self) {
        if let Some(cluster) = &mut self.cluster {
            cluster.replicated.repeat();
        }
    }

    /// `CLUSTER LINKS`
    pub(super) fn cluster_links(&mut self, conn: &mut Conn) {
        let Some(cluster) = &self.cluster else { return };
        let mut links = Vec::new();
        for member in cluster.members() {
            links.extend(member.link.map(|link| ("to", member.id, link)));
            links.extend(member.inbound.map(|link| ("from", member.id, link)));
        }
        let mut reply = conn.encoder();
        reply.array(links.len());
        for (direction, id, link) in links {
            let (waiting, held) = self.cluster_host.bus.output_buffer(&self.conns, link.id);
            let events = if waiting > 0 { "rw" } else { "r" };
            reply.map(6);
            reply.field("direction", direction);
            reply.field("node", id.as_str());
            reply.number_field("create-time", link.created.0 as i64);
            reply.field("events", events);
            reply.number_field("send-buffer-allocated", held as i64);
            reply.number_field("send-buffer-used", waiting as i64);
        }
    }

    /// Closes links that exceed `cluster-link-sendbuf-limit` because their peer does not read.
    fn enforce_link_limit(&mut self) {
        let limit = self.config.cluster_link_sendbuf_limit;
        if limit == 0 {
            return;
        }
        let is_full =
            |link: &LinkId| self.cluster_host.bus.output_buffer(&self.conns, *link).1 as u64 > limit;
        let full: Vec<LinkId> = self.cluster_host.bus.by_link.keys().copied().filter(is_full).collect();
        for link in full {
            // Discard the pending output, so that the close does not wait for it.
            if let Some(conn) =
                self.cluster_host.bus.by_link.get(&link).and_then(|id| self.conns.get_mut(*id))
            {
                conn.out.clear();
            }
            self.in_cluster(|context| context.close_full_link(link, limit));
        }
    }
}

impl Conn {
    fn link(&self) -> Option<LinkId> {
        match &self.kind {
            Kind::Bus(bus) => bus.link,
            _ => None,
        }
    }
}
