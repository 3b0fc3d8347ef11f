//! Identifies the sender of a packet, and dispatches the packet.

use bus::{Beat, Body, Extension, Header, Kind, Packet, node_flag};
use core_types::{LogLevel, Millis, NodeId};

use crate::cluster::{Context, Flag, Flags, LinkId};
use crate::layers::fix_the_bug::role::{Epochs, Known, should_apply};
use crate::layers::gossip::handshake::{
    Expected, HeartbeatActions, HeartbeatKind, PongSender, classify_pong, on_heartbeat,
};

impl Context<'_> {
    /// Returns the packet's sender, if it is a known member other than this node.
    pub(crate) fn sender_of(&mut self, link: LinkId, packet: &Packet<'_>) -> Option<NodeId> {
        let member = self.cluster.member_mut(&packet.header.sender)?;
        let sender = (!member.is_myself() && !member.flags.has(Flag::Handshake)).then_some(member.id)?;
        // A node sends one packet during its handshake, so a second packet means that the handshake is over.
        member.is_invited &= member.inbound.is_none_or(|inbound| inbound.id != link);
        self.bind_inbound_link(link, sender);
        Some(sender)
    }

    /// Handles a decoded packet. The caller delivers a published message to subscribers.
    pub(crate) fn receive(&mut self, link: LinkId, packet: &Packet<'_>, sender: Option<NodeId>) {
        let is_current = sender.is_none_or(|sender| !self.is_stale_packet(link, sender, &packet.header));
        if let Some(sender) = sender {
            self.note_header(sender, &packet.header, is_current);
            self.note_pause(sender, &packet.header);
        }
        match (packet.kind, packet.body, sender) {
            (kind, Body::Beat(beat), _) => {
                self.receive_heartbeat(link, kind, &packet.header, &beat, sender, is_current);
            }
            (_, Body::Fail(about), Some(sender)) => self.receive_failure(sender, about),
            (_, Body::Fail(about), None) => {
                let text =
                    format!("Ignoring FAIL message from unknown node {} about {about}", packet.header.sender);
                self.log(LogLevel::Notice, text);
            }
            (_, Body::Update { config_epoch, node, slots }, Some(_)) => {
                self.receive_update(config_epoch, node, slots);
            }
            (kind, Body::Nothing, Some(sender)) => {
                self.receive_election(link, kind, sender, &packet.header);
            }
            // Other packets from unknown nodes are ignored.
            (_, Body::Publish { .. } | Body::Update { .. } | Body::Nothing, _) => {}
        }
    }

    /// Whether the packet is older than what we already know about its sender.
    fn is_stale_packet(&mut self, link: LinkId, sender: NodeId, header: &Header<'_>) -> bool {
        let Some((epoch, since)) = self.cluster.member(&sender).map(|member| member.role_epoch) else {
            return false;
        };
        let Some(link) = self.cluster.bus.links.get_mut(&link) else { return false };
        let link_epoch = link.config_epoch;
        link.config_epoch = link_epoch.max(header.config_epoch);
        let packet = Epochs { current: header.current_epoch, config: header.config_epoch };
        let known = Known { config_epoch: epoch, age: self.now.since(since), link_epoch };
        !should_apply(packet, known, self.config.cluster_node_timeout)
    }

    /// Applies the epochs and the offset that every packet carries.
    fn note_header(&mut self, sender: NodeId, header: &Header<'_>, is_current: bool) {
        let now = self.now;
        let cluster = &mut *self.cluster;
        cluster.current_epoch = cluster.current_epoch.max(header.current_epoch);
        let Some(member) = cluster.member_mut(&sender) else { return };
        member.data_received = now;
        member.is_valkey = header.flags & node_flag::LIGHT_HEADER != 0;
        if !is_current {
            return;
        }
        member.offset = header.offset;
        member.offset_at = now;
        // A replica that was reset is a master, too, but in an epoch that it has had before.
        member.is_promoted |= !member.is_master() && header.config_epoch > member.config_epoch;
        member.is_promoted &= header.master.is_none();
        // A replica announces its master's epoch. If we still list the sender as a slot owner, ignore that
        // epoch: it must not apply to the sender's old slots.
        let is_demoted = header.master.is_some_and(|master| master != sender) && member.is_voter();
        if header.config_epoch > member.config_epoch && !is_demoted {
            member.config_epoch = header.config_epoch;
            cluster.must_save();
        }
    }

    fn receive_heartbeat(
        &mut self,
        link: LinkId,
        kind: Kind,
        header: &Header<'_>,
        beat: &Beat<'_>,
        sender: Option<NodeId>,
        is_current: bool,
    ) {
        self.note_peer_version(link, header, beat);
        let welcome = self.greet(link, kind, header, beat);

        // Another node may have taken over the address that we connected to. Its pong must not count as a
        // sign of life from the member that we expected.
        let inbound = self.cluster.bus.links.get(&link).is_none_or(|link| link.inbound);
        if !inbound && !self.check_identity(link, header) {
            return;
        }
        let is_answer = !inbound && kind == Kind::Pong;

        // As in Redis, the rest of the packet is read only if the sender was a member before this handshake.
        let Some(sender) = sender else {
            if is_answer {
                self.note_answer(link);
            }
            return;
        };

        self.note_no_failover(sender, header);
        if kind == Kind::Ping {
            self.update_address(link, sender, header);
        }
        if is_answer {
            self.note_answer(link);
        }
        if is_answer || kind == Kind::Ping {
            self.confirm_address(sender);
        }

        // Packets on different links can overtake each other, and an old one could undo a failover.
        if is_current {
            // The ID comes first, because the sender's claim can make us its replica.
            self.receive_shard_id(sender, header, beat);
            self.receive_role(sender, header);
            self.receive_slots(sender, header);
        } else {
            self.log(
                LogLevel::Verbose,
                format!("Ignoring the role and slots in a stale packet from {sender}. Redis would have applied them."),
            );
        }

        // A stale packet from a replica must not count as a failure report of the master that it now is.
        let is_stale_replica = !is_current && header.master.is_some();
        if welcome.process_gossip && !is_stale_replica {
            self.receive_gossip(&beat.gossip, Some(sender));
        }
        self.receive_extensions(sender, beat);
    }

    /// Handles the part of a heartbeat that applies to unknown senders too: the handshake and the pong.
    fn greet(&mut self, link: LinkId, kind: Kind, header: &Header<'_>, beat: &Beat<'_>) -> HeartbeatActions {
        let greeting = match kind {
            Kind::Meet => HeartbeatKind::Meet,
            Kind::Ping => HeartbeatKind::Ping,
            _ => HeartbeatKind::Pong,
        };
        let welcome = on_heartbeat(greeting, self.cluster.member(&header.sender).is_some());

        if kind != Kind::Pong {
            self.learn_own_address(link, kind);
        }

        // A `MEET` comes from an operator's command, so its gossip is trusted although its sender is unknown.
        if welcome.handshake {
            let ip = self.address_of(link, header);
            self.start_handshake(&ip, header.port, header.bus_port, false);
            if welcome.process_gossip {
                self.receive_gossip(&beat.gossip, None);
            }
        }

        // Even an unknown node gets a pong, because its handshake needs our ID.
        if welcome.answer {
            self.send_heartbeat(link, Kind::Pong);
        }
        welcome
    }

    /// Learns our own IP address from the local end of a link. If the host has several addresses, the one
    /// that an operator gave to `CLUSTER MEET` is used.
    fn learn_own_address(&mut self, link: LinkId, kind: Kind) {
        if self.config.cluster_announce_ip.is_some() {
            return;
        }
        let Some(ip) = self.cluster.bus.links.get(&link).map(|link| link.our_ip.clone()) else { return };
        let myself = self.cluster.myself_mut();
        if (kind == Kind::Meet || myself.ip.is_empty()) && !ip.is_empty() && myself.ip != ip {
            myself.ip.clone_from(&ip);
            self.cluster.must_save();
            self.log(LogLevel::Warning, format!("IP address for this node updated to {ip}"));
        }
    }

    /// The sender's IP address: the announced one, or else the link's peer address.
    fn address_of(&self, link: LinkId, header: &Header<'_>) -> String {
        match header.ip {
            "" => self.cluster.bus.links.get(&link).map_or(String::new(), |link| link.peer_ip.clone()),
            announced => announced.to_string(),
        }
    }

    /// Checks that the expected member has replied on an outbound link. If not, closes it and returns false.
    fn check_identity(&mut self, link: LinkId, header: &Header<'_>) -> bool {
        let Some(member) = self.cluster.member_of_link(link) else { return true };
        let id = member.id;
        let expected = match member.flags.has(Flag::Handshake) {
            true => Expected::InHandshake,
            false => Expected::Member(id),
        };
        let sender = header.sender;
        let is_known = self.cluster.member(&sender).is_some();

        match classify_pong(expected, sender, is_known) {
            PongSender::AsExpected => true,
            PongSender::NewMember => {
                self.complete_handshake(id, header);
                true
            }

            // Completing this handshake would list one node twice.
            PongSender::AlreadyKnown => {
                let text =
                    format!("Handshake: we already know node {sender}, updating the address if needed.");
                self.log(LogLevel::Verbose, text);
                self.update_address(link, sender, header);
                self.remove_member(id);
                false
            }

            // The member may still run elsewhere, so it stays. Only its address is dropped, because every
            // reconnect would reach the wrong node again.
            PongSender::IdMismatch => {
                if let Some(member) = self.cluster.member_mut(&id) {
                    member.flags.set(Flag::NoAddress);
                    member.ip.clear();
                    (member.port, member.bus_port) = (0, 0);
                }
                self.cluster.must_save();
                let text = format!("PONG contains mismatching sender ID. About node {id}, it is {sender}");
                self.log(LogLevel::Debug, text);
                self.close(link);
                false
            }
        }
    }

    /// Gives a member in a handshake the ID and the role from its reply, in place of its random ID.
    fn complete_handshake(&mut self, random_id: NodeId, header: &Header<'_>) {
        let cluster = &mut *self.cluster;
        cluster.rename(&random_id, header.sender);
        if let Some(member) = cluster.member_mut(&header.sender) {
            member.flags.clear(Flag::Handshake);
            let role = header.flags & (node_flag::MASTER | node_flag::REPLICA);
            let role = if role == 0 { node_flag::MASTER } else { role };
            member.flags = Flags::from_bits(member.flags.bits() | role);
        }
        cluster.must_save();

        self.relabel_links(header.sender);
        self.log(LogLevel::Debug, format!("Handshake with node {} completed.", header.sender));
    }

    /// Updates a member's address if its packet comes from a different one, and reconnects.
    fn update_address(&mut self, link: LinkId, id: NodeId, header: &Header<'_>) {
        let ip = self.address_of(link, header);
        let cluster = &mut *self.cluster;
        let Some(member) = cluster.member_mut(&id) else { return };
        // A packet on our outbound link comes from the address that we already have.
        let ours = member.link.is_some_and(|known| known.id == link);
        let same = (&member.ip, member.port, member.bus_port) == (&ip, header.port, header.bus_port);
        if ours || same || ip.is_empty() || member.is_myself() {
            return;
        }
        member.ip = ip;
        (member.port, member.bus_port) = (header.port, header.bus_port);
        member.flags.clear(Flag::NoAddress);
        let text = format!("Address updated for node {id}, now {}:{}", member.ip, member.port);
        cluster.todo.update_health = true;
        cluster.must_save();
        self.reconnect(id);
        self.log(LogLevel::Warning, text);
        let myself = self.cluster.myself();
        if !myself.is_master() && myself.master == Some(id) {
            self.set_master(id);
        }
    }

    fn note_no_failover(&mut self, sender: NodeId, header: &Header<'_>) {
        let Some(member) = self.cluster.member_mut(&sender) else { return };
        match header.flags & node_flag::NO_FAILOVER {
            0 => member.flags.clear(Flag::NoFailover),
            _ => member.flags.set(Flag::NoFailover),
        }
    }

    fn receive_extensions(&mut self, sender: NodeId, beat: &Beat<'_>) {
        // A heartbeat without the extension clears the host name.
        let mut hostname = "";
        for extension in beat.extensions.iter() {
            match extension {
                Extension::Hostname(name) => hostname = name,
                Extension::ForgottenNode(id, left) => {
                    self.receive_forgotten(sender, id, Millis::from_secs(left));
                }
                // `receive_shard_id` has read it.
                Extension::ShardId(_) => {}
                // Ignored, as in Redis 7.0.
                Extension::HumanName(_) | Extension::Other(_) => {}
            }
        }
        let Some(member) = self.cluster.member_mut(&sender) else { return };
        if member.hostname != hostname && is_hostname(hostname) {
            member.hostname = hostname.to_string();
            self.cluster.must_save();
        }
    }
}

/// Validates a host name. It is written to `nodes.conf`, where a space would start another field.
fn is_hostname(name: &str) -> bool {
    name.len() < 256 && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.'))
}
