//! Builds packets and chooses their receivers.

use bus::{Bitmap, Extension, Gossip, Header, Kind, encode, message_flag};
use bytes::BytesMut;
use core_types::{Millis, NodeId, SlotSet};

use crate::cluster::{Cluster, Context, Flag, LinkId, Member, Output};
use crate::layers::gossip::entries::{Candidate, choose};
use crate::layers::sharding::to_bitmap;

impl Context<'_> {
    /// Sends a heartbeat on a member's outbound link, if there is one. On a link that is still connecting, a
    /// ping only starts the timeout, because every new link begins with a ping anyway.
    pub(in crate::cluster) fn send_heartbeat_to(&mut self, member: NodeId, kind: Kind) {
        let Some(known) = self.cluster.member_mut(&member) else { return };
        match known.link {
            Some(link) if link.connected => self.send_heartbeat(link.id, kind),
            Some(_) if kind == Kind::Ping => known.ping_sent = self.now,
            _ => {}
        }
    }

    /// Pings a member now, unless a ping is already pending.
    pub(in crate::cluster) fn probe(&mut self, id: NodeId) {
        if self.cluster.member(&id).is_some_and(|member| member.ping_sent == Millis::ZERO) {
            self.send_heartbeat_to(id, Kind::Ping);
        }
    }

    /// Sends a heartbeat on a link: our own state, and gossip about some other members.
    pub(in crate::cluster) fn send_heartbeat(&mut self, link: LinkId, kind: Kind) {
        let candidates = self.cluster.members().map(|member| (member.id, candidate(member)));
        let chosen = choose(self.rng, candidates);
        let pinged = self.cluster.bus.links.get(&link).filter(|link| !link.inbound && kind == Kind::Ping);
        let pinged = pinged.and_then(|link| link.member);
        if let Some(member) = pinged.and_then(|id| self.cluster.member_mut(&id)) {
            member.ping_sent = self.now;
        }
        let hostname = self.config.cluster_announce_hostname.as_deref().map(Extension::Hostname);
        let shard_id = self.cluster.shard_id_for(link).map(Extension::ShardId);
        let extensions: Vec<Extension<'_>> = hostname.into_iter().chain(shard_id).collect();
        self.send_packet(link, kind, |cluster, header, out| {
            let entries = chosen.iter().filter_map(|id| cluster.member(id)).map(gossip_of);
            // Newer nodes send extensions only to nodes that set this flag.
            let header = Header { message_flags: header.message_flags | message_flag::EXTENSIONS, ..*header };
            encode::beat(out, kind, &header, entries, &extensions);
        });
    }

    /// Broadcasts our slots and our epoch in a `PONG`.
    pub(crate) fn broadcast_pong(&mut self) {
        let members = self.cluster.members().filter(|member| gets_broadcasts(member));
        let members: Vec<NodeId> = members.map(|member| member.id).collect();
        members.into_iter().for_each(|id| self.send_heartbeat_to(id, Kind::Pong));
    }

    /// Sends `to` an `UPDATE` with the slots and the epoch of the member `about`.
    pub(in crate::cluster) fn send_update(&mut self, to: NodeId, about: NodeId) {
        let Some(link) = self.cluster.member(&to).and_then(|member| member.link) else { return };
        self.send_packet(link.id, Kind::Update, |cluster, header, out| {
            if let Some(owner) = cluster.member(&about) {
                // Omit the slots that their owner no longer claims.
                let listed: SlotSet =
                    owner.slots().iter().filter(|slot| !cluster.is_orphaned(*slot)).collect();
                encode::update(out, header, owner.config_epoch, owner.id, &to_bitmap(&listed));
            }
        });
    }

    /// Forwards a published message to all nodes, or for a shard channel to the nodes of our shard.
    /// (`clusterPropagatePublish`)
    pub(crate) fn publish(&mut self, sharded: bool, channel: &[u8], message: &[u8]) {
        let head = self.cluster.head_of(self.cluster.myself()).id;
        let links = self.links_to(|cluster, member| !sharded || cluster.head_of(member).id == head);
        let kind = if sharded { Kind::PublishShard } else { Kind::Publish };
        for link in links {
            self.send_packet(link, kind, |_, header, out| {
                // Encoding cannot fail: no message that a client can send is too long for a packet.
                let _ = encode::publish(out, kind, header, channel, message);
            });
        }
    }

    /// The outbound links to the `wanted` members. A link that is still connecting queues its packets.
    pub(super) fn links_to(&self, wanted: impl Fn(&Cluster, &Member) -> bool) -> Vec<LinkId> {
        let members = self.cluster.members().filter(|member| gets_broadcasts(member));
        let wanted = members.filter(|member| wanted(self.cluster, member));
        wanted.filter_map(|member| Some(member.link?.id)).collect()
    }

    /// Broadcasts `FAIL` for a member. (`clusterSendFail`)
    pub(super) fn send_failure_to_all(&mut self, about: NodeId) {
        for link in self.links_to(|_, _| true) {
            self.send_packet(link, Kind::Fail, |_, header, out| encode::fail(out, header, about));
        }
    }

    /// Builds a packet and sends it, unless it is empty. Sending waits until the announced state is durable.
    pub(super) fn send_packet(
        &mut self,
        link: LinkId,
        kind: Kind,
        build: impl FnOnce(&Cluster, &Header<'_>, &mut BytesMut),
    ) {
        if !self.cluster.bus.links.contains_key(&link) {
            return;
        }
        let head = self.cluster.head_of(self.cluster.myself()).id;
        let slots = *self.cluster.member_mut(&head).expect("it was found among the members").bitmap();
        let mut out = std::mem::take(&mut self.cluster.bus.scratch);
        build(self.cluster, &self.header(&slots), &mut out);
        // The buffer reuses the split-off memory once the packet is written.
        let packet = out.split();
        self.cluster.bus.scratch = out;
        if !packet.is_empty() {
            self.cluster.sent[kind.index()] += 1;
            let after = self.cluster.promised();
            self.ask(Output::Send { link, packet, after });
        }
    }

    /// The header that describes this node.
    fn header<'a>(&'a self, slots: &'a Bitmap) -> Header<'a> {
        let myself = self.cluster.myself();
        Header {
            sender: myself.id,
            current_epoch: self.cluster.current_epoch,
            config_epoch: self.cluster.head_of(myself).config_epoch,
            offset: self.announced_offset(),
            slots,
            master: myself.master,
            ip: self.config.cluster_announce_ip.as_deref().unwrap_or_default(),
            port: myself.port,
            plain_port: 0,
            bus_port: myself.bus_port,
            flags: myself.flags.bits(),
            down: !self.cluster.health.ok,
            message_flags: if self.cluster.election.is_pausing() { message_flag::PAUSED } else { 0 },
        }
    }
}

/// Whether a member gets broadcasts. A link that is still connecting queues them.
fn gets_broadcasts(member: &Member) -> bool {
    member.link.is_some() && !member.is_myself() && !member.flags.has(Flag::Handshake)
}

fn candidate(member: &Member) -> Candidate {
    Candidate {
        myself: member.is_myself(),
        handshake: member.flags.has(Flag::Handshake),
        // Gossip about a failing member even without its address, or it would never be flagged `FAIL`.
        no_address: member.flags.has(Flag::NoAddress) && !(member.is_failing() && member.is_watched()),
        suspected: member.may_have_failed(),
        link_opened: member.link.is_some(),
        owns_slots: !member.slots().is_empty(),
    }
}

fn gossip_of(member: &Member) -> Gossip<'_> {
    let seconds = |time: Millis| u32::try_from(time.as_secs()).unwrap_or(u32::MAX);
    Gossip {
        id: member.id,
        ping_sent: seconds(member.ping_sent),
        pong_received: seconds(member.pong_received),
        ip: &member.ip,
        port: member.port,
        bus_port: member.bus_port,
        flags: member.flags.bits(),
        plain_port: 0,
    }
}

#[cfg(test)]
mod tests {
    use core_types::Rng;

    use super::*;

    #[test]
    fn a_suspected_member_is_never_left_out_for_lack_of_an_address() {
        for role in [Flag::Master, Flag::Replica] {
            let mut member = Member::new(NodeId::random(&mut Rng::new(1)), Millis::ZERO);
            member.flags.set(role);
            member.flags.set(Flag::NoAddress);
            assert!(candidate(&member).no_address);
            member.flags.set(Flag::MaybeFail);
            let Candidate { suspected, no_address, .. } = candidate(&member);
            assert_eq!((suspected, no_address), (true, false));
        }
    }
}
