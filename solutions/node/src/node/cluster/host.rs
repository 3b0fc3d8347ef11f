//! The cluster's place in the node: its connections among the others, and all that it asks for.

use std::collections::BTreeMap;

use bus::{Arrival, Body, Decoder, Kind as PacketKind, Packet, PacketError};
use core_types::{LogLevel, Millis, NodeId, Reply, Role, Slot};
use keyspace::Keyspace;

use crate::address::ip_of;
use crate::cluster::{Context, Data, LinkId, Member, Output};
use crate::effect::{ConnId, Peer};
use crate::layers::one_replica::ReplicaOf;
use crate::node::Node;
use crate::node::barrier::{Change, Record};
use crate::node::conn::{Conn, Kind};
use crate::node::pubsub::Space;
use crate::reply::ReplyExt;

/// A node that does not read our answers, and is no member, is cut off when so many bytes of them wait. Redis keeps all of
/// them.
const MOST_FOR_A_STRANGER: usize = 1 << 20;

/// What a connection of the bus is besides a connection.
#[derive(Debug)]
pub(crate) struct BusConn {
    /// `None`: it was not accepted.
    link: Option<LinkId>,
    decoder: Decoder,
}

/// The connections of the bus.
#[derive(Debug, Default)]
pub(crate) struct BusConns {
    by_link: BTreeMap<LinkId, ConnId>,
    /// How many there are, those included that are being closed.
    open: usize,
    /// The cluster's outputs are being carried out. New ones come after those.
    serving: bool,
    /// Packets of this kind are lost, for a test.
    pub(super) dropped: Option<u16>,
}

impl Node {
    /// Lets the cluster deal with an event, and does what it asks for. `None`: this is no node of a cluster.
    pub(crate) fn in_cluster<T>(&mut self, act: impl FnOnce(&mut Context<'_>) -> T) -> Option<T> {
        self.cluster.as_ref()?;
        let data = Data {
            keys: self.keyspace.len(0),
            offset: self.replication.offset(),
            is_receiving: self.replication.is_receiving(),
            is_loading: self.persistence.is_loading(),
            is_incomplete: self.replication.is_incomplete(),
            is_migrating: self.cluster_host.migrations.is_any_under_way(),
            master_link: self.replication.master_link(),
        };
        let (conns, barrier, keyspace): (_, _, &Keyspace) =
            (&self.cluster_host.bus.by_link, &self.barrier, &self.keyspace);
        let mut context = Context {
            cluster: self.cluster.as_mut()?,
            now: self.now,
            config: &self.config,
            rng: &mut self.rng,
            data,
            upstream: match self.replication.role() {
                Role::Master => None,
                Role::Replica { of } => Some(of),
            },
            keys_in: &|slot: Slot| keyspace.db(0).count_in_slot(slot),
            is_waiting: &|link: LinkId| conns.get(&link).is_some_and(|conn| barrier.holds(*conn)),
        };
        let result = act(&mut context);
        if !self.cluster_host.bus.serving {
            self.cluster_host.bus.serving = true;
            while let Some(output) = self.cluster.as_mut().and_then(|cluster| cluster.outputs.pop_front()) {
                self.do_for_cluster(output);
            }
            self.cluster_host.bus.serving = false;
        }
        Some(result)
    }

    fn do_for_cluster(&mut self, output: Output) {
        match output {
            Output::Log { level, text } => self.log(level, text),
            Output::Connect { link, to } => {
                let kind = self.new_bus_conn(Some(link));
                let id = self.connect(to, kind);
                self.cluster_host.bus.by_link.insert(link, id);
            }
            Output::Send { link, packet, after } => {
                let Some(id) = self.cluster_host.bus.by_link.get(&link).copied() else { return };
                let Some(mut conn) = self.conns.take(id) else { return };
                let is_member =
                    self.cluster.as_ref().is_some_and(|cluster| cluster.member_of_link(link).is_some());
                if !is_member && conn.out.len() > MOST_FOR_A_STRANGER {
                    self.close_taken(&mut conn);
                } else {
                    let from = conn.queued_until();
                    self.hold_from(&mut conn, from, Change(Record::NodesOnDisk, after));
                    conn.out.extend_from_slice(&packet);
                }
                self.finish(conn);
            }
            Output::Close { link } => {
                if let Some(id) = self.cluster_host.bus.by_link.remove(&link) {
                    self.close(id);
                }
            }
            Output::Follow(master) => {
                _ = self.in_replication(|context| context.change_role(&ReplicaOf::Of(master), "the cluster"));
            }
            Output::MasterVerified => self.master_verified(),
            Output::Lead(why) => {
                _ = self.in_replication(|context| context.change_role(&ReplicaOf::NoOne, why));
            }
            Output::DropChannels(slots) => self.drop_channels(|slot| slots.contains(slot)),
            Output::DeleteKeys(slots) => slots.iter().for_each(|slot| _ = self.delete_keys_in_slot(slot)),
            Output::DeleteAllKeys => drop(self.keyspace.flush_all()),
            Output::ResumeWrites => self.release_postponed(),
            Output::PauseLater { link, replica } => {
                self.cluster_host.migrations.pause_wanted = Some((link, replica));
            }
        }
    }

    fn new_bus_conn(&mut self, link: Option<LinkId>) -> Kind {
        // The longest message of `PUBLISH` that another node may send: a channel and a message, each as long as a client
        // may send it.
        let longest = (self.config.proto_max_bulk_len as u64).saturating_mul(2);
        self.cluster_host.bus.open += 1;
        Kind::Bus(Box::new(BusConn { link, decoder: Decoder::new(longest) }))
    }

    /// Another node has connected to our bus port.
    pub fn accept_bus(&mut self, now: Millis, peer: Peer) -> ConnId {
        self.now = now;
        let id = self.conns.open(peer.addr.clone(), peer.local_addr.clone(), now);
        // Its packets may change the data set: not while that is being loaded.
        let ready = !self.persistence.is_loading();
        let accept = |context: &mut Context<'_>| context.accept(ip_of(&peer.addr), ip_of(&peer.local_addr));
        let link = if ready { self.in_cluster(accept) } else { None };
        let kind = self.new_bus_conn(link);
        if let Some(conn) = self.conns.get_mut(id) {
            conn.kind = kind;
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

    /// How many connections of the bus there are. They are no clients.
    pub(crate) fn bus_links(&self) -> usize {
        self.cluster_host.bus.open
    }

    /// Takes a connection that is gone out of the table.
    pub(crate) fn forget_conn(&mut self, id: ConnId) -> Option<Box<Conn>> {
        let conn = self.conns.remove(id)?;
        self.cluster_host.bus.open -= usize::from(matches!(conn.kind, Kind::Bus(_)));
        Some(conn)
    }

    /// The member at the other end of a connection of the bus.
    pub(crate) fn bus_member(&self, id: ConnId) -> Option<&Member> {
        self.cluster.as_ref()?.member_of_link(self.conns.get(id)?.link()?)
    }

    /// Bytes on a connection of the bus.
    pub(crate) fn receive_for_bus(&mut self, mut conn: Box<Conn>, data: &[u8]) {
        let id = conn.id;
        if let Kind::Bus(bus) = &mut conn.kind {
            bus.decoder.feed(data);
        }
        self.conns.put_back(conn);
        // A packet may end the connection it came on.
        while let Some(Conn { kind: Kind::Bus(bus), closing: false, addr, .. }) = self.conns.get_mut(id) {
            let Some(link) = bus.link else { break };
            match bus.decoder.next() {
                Ok(None) => break,
                Ok(Some(Arrival::Packet(bytes))) => {
                    let kind = bus::number_of_kind(&bytes);
                    self.count_received(kind);
                    if self.cluster_host.bus.dropped == Some(kind) {
                        self.log(LogLevel::Warning, "Dropping packet that matches debug drop filter");
                        continue;
                    }
                    match Packet::parse(&bytes) {
                        Ok(packet) => self.receive_packet(id, link, &packet),
                        Err(why) => self.log_bad_packet(id, &why),
                    }
                }
                Ok(Some(Arrival::Dropped { kind, why })) => {
                    self.count_received(kind);
                    self.log_bad_packet(id, &why);
                }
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

    fn receive_packet(&mut self, id: ConnId, link: LinkId, packet: &Packet<'_>) {
        let sender = self.in_cluster(|context| context.sender_of(link, packet)).flatten();
        // In a test: now that we know the sender, it may be cut off from us. A connection on which something is lost cannot
        // live on: the other end would wait for our answer for ever.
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

    /// A node counts every packet, good or bad, if only its kind exists.
    fn count_received(&mut self, kind: u16) {
        if let Some(cluster) = &mut self.cluster
            && let Some(count) = cluster.received.get_mut(usize::from(kind))
        {
            *count += 1;
        }
    }

    /// A connection that the cluster asked for is established.
    pub(crate) fn bus_connected(&mut self, id: ConnId) {
        let Some(conn) = self.conns.get(id) else { return };
        let Some(link) = conn.link() else { return };
        let [its_ip, our_ip] = [&conn.addr, &conn.local_addr].map(|addr| ip_of(addr).to_string());
        self.in_cluster(|context| context.connected(link, &its_ip, &our_ip));
    }

    /// A connection that was asked for could not be made.
    pub(crate) fn bus_connect_failed(&mut self, conn: &Conn, why: &str) {
        if let Some(link) = conn.link() {
            self.cluster_host.bus.by_link.remove(&link);
            self.in_cluster(|context| context.connect_failed(link, why));
        }
    }

    /// A connection of the bus ends.
    pub(crate) fn bus_lost(&mut self, conn: &Conn) {
        if let Some(link) = conn.link() {
            self.cluster_host.bus.by_link.remove(&link);
            if let Some(cluster) = &mut self.cluster {
                cluster.lose_link(link);
            }
        }
    }

    /// Time passes.
    pub(crate) fn bus_tick(&mut self) {
        let is_due = self.cluster.as_ref().is_some_and(|cluster| cluster.is_tick_due(self.now));
        if !is_due || self.persistence.is_exiting() {
            return;
        }
        if !self.persistence.is_loading() {
            self.enforce_link_limit();
        }
        self.in_cluster(|context| context.tick_bus());
    }

    /// Ten times a second, once the data set is loaded: a replica that followed its master before that would lose what it
    /// has received to its own files. Redis serves no timers while it loads.
    pub(crate) fn cluster_cron(&mut self) {
        if !self.persistence.is_loading() && self.in_cluster(|context| context.tick()).is_some() {
            self.redirect_waiting();
            self.in_cluster(|context| context.tick_election());
        }
    }

    /// At the end of an event: applies the consequences of its changes, and saves them.
    pub(crate) fn settle_cluster(&mut self) {
        self.in_cluster(|context| context.settle());
        self.replicate_migrations();
        if self.cluster.as_ref().is_some_and(|cluster| cluster.todo.save) {
            self.save_cluster();
        }
    }

    /// Tells our replicas which slots are being migrated. Not during a pause, in which the offset must stand still.
    pub(crate) fn replicate_migrations(&mut self) {
        let is_paused = self.is_paused();
        if let Some(cluster) = self.cluster.as_mut().filter(|_| !is_paused) {
            cluster.take_migration_notes().iter().for_each(|note| self.propagate_message(0, note.as_args()));
        }
    }

    /// A replica begins to read our stream, and has missed what it said about migrations.
    pub(crate) fn repeat_migrations(&mut self) {
        if let Some(cluster) = &mut self.cluster {
            cluster.replicated.repeat();
        }
    }

    /// The keys that were on their way have arrived: a replica may have its pause now.
    pub(super) fn grant_pause(&mut self, link: LinkId, replica: NodeId) {
        self.in_cluster(|context| context.receive_pause_request(link, replica));
    }

    /// How much memory the connections of the bus take, with their buffers, which may be empty (`mem_cluster_links`).
    pub(crate) fn bus_memory(&self) -> usize {
        let of = |conn: &Conn| match &conn.kind {
            Kind::Bus(bus) => size_of_val(&**bus) + conn.memory() + bus.decoder.allocated(),
            _ => 0,
        };
        match self.cluster_host.bus.open {
            0 => 0,
            _ => self.conns.iter().map(of).sum(),
        }
    }

    /// How many bytes wait on a connection, and how much memory they take (`CLUSTER LINKS`).
    pub(super) fn bus_waiting(&self, link: LinkId) -> (usize, usize) {
        let conn = self.cluster_host.bus.by_link.get(&link).and_then(|id| self.conns.get(*id));
        conn.map_or((0, 0), |conn| (conn.out.len(), conn.out.capacity()))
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
            let (waiting, held) = self.bus_waiting(link.id);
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

    /// Closes connections on which too much waits: the other node does not read.
    fn enforce_link_limit(&mut self) {
        let limit = self.config.cluster_link_sendbuf_limit;
        if limit == 0 {
            return;
        }
        let is_full = |link: &LinkId| self.bus_waiting(*link).1 as u64 > limit;
        let full: Vec<LinkId> = self.cluster_host.bus.by_link.keys().copied().filter(is_full).collect();
        for link in full {
            // The output that waits is not worth waiting for.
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
