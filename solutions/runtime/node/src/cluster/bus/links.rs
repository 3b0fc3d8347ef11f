//! Bus links: one outbound and one inbound connection per member.

use core_types::{Endpoint, Epoch, LogLevel, Millis, NodeId};

use crate::cluster::{Cluster, Context, Flag, Link, LinkId, Member, Output};
use crate::layers::gossip::heartbeat::CRON_PERIOD;

#[derive(Debug)]
pub(crate) struct BusLink {
    /// The member at the other end. Always set on an outbound link (to a random ID during the handshake). On
    /// an inbound link, the first packet from a member sets it.
    pub(crate) member: Option<NodeId>,
    /// Whether the other node opened the link.
    pub(super) inbound: bool,
    created: Millis,
    /// The greatest configuration epoch received on this link.
    pub(super) config_epoch: Epoch,
    /// The last heartbeat on this link came from a server that is older than shard IDs.
    pub(super) peer_is_redis_7_0: bool,
    /// The IP addresses of the two ends of the socket.
    pub(super) our_ip: String,
    pub(super) peer_ip: String,
}

impl Context<'_> {
    pub(crate) fn accept(&mut self, peer_ip: &str, our_ip: &str) -> LinkId {
        self.add_link(None, true, [our_ip, peer_ip])
    }

    fn add_link(&mut self, member: Option<NodeId>, inbound: bool, [our_ip, peer_ip]: [&str; 2]) -> LinkId {
        let bus = &mut self.cluster.bus;
        bus.last_link += 1;
        let id = LinkId(bus.last_link);
        let (our_ip, peer_ip) = (our_ip.to_string(), peer_ip.to_string());
        bus.links.insert(
            id,
            BusLink {
                member,
                inbound,
                created: self.now,
                config_epoch: Epoch(0),
                peer_is_redis_7_0: false,
                our_ip,
                peer_ip,
            },
        );
        id
    }

    /// Opens the outbound link to a member.
    pub(super) fn open_link(&mut self, member: NodeId) {
        let Some(known) = self.cluster.member(&member) else { return };
        let to = Endpoint::new(known.ip.clone(), known.bus_port);
        let id = self.add_link(Some(member), false, ["", &to.host]);
        if let Some(known) = self.cluster.member_mut(&member) {
            known.link = Some(Link { id, created: self.now, connected: false });
        }
        self.ask(Output::Connect { link: id, to });
    }

    /// Handles an established outbound link: sends `PING` or `MEET`.
    pub(crate) fn connected(&mut self, id: LinkId, peer_ip: &str, our_ip: &str) {
        let Some(link) = self.cluster.bus.links.get_mut(&id) else { return };
        (link.our_ip, link.peer_ip) = (our_ip.to_string(), peer_ip.to_string());
        let Some(member) = link.member else { return };
        let Some(known) = self.cluster.member_mut(&member) else { return };
        let Some(link) = known.link.as_mut().filter(|link| link.id == id) else { return };
        link.connected = true;
        let kind = match known.flags.has(Flag::Meet) {
            true => bus::Kind::Meet,
            false => bus::Kind::Ping,
        };
        // Keep the time of an unanswered ping from an earlier link, so that reconnecting does not restart the
        // failure timeout.
        let pending_ping = known.ping_sent;
        known.flags.clear(Flag::Meet);
        // Packets queued while connecting are sent first, so epochs never decrease on a link. A MEET is still
        // the first packet, because nothing is queued for a node in handshake.
        self.send_heartbeat(id, kind);
        if pending_ping != Millis::ZERO
            && let Some(known) = self.cluster.member_mut(&member)
        {
            known.ping_sent = pending_ping;
        }
    }

    /// Handles a failed attempt to connect.
    pub(crate) fn connect_failed(&mut self, id: LinkId, why: &str) {
        let member = self.cluster.bus.links.remove(&id).and_then(|link| link.member);
        let Some(member) = member.and_then(|member| self.cluster.member_mut(&member)) else { return };
        member.link = None;
        let text =
            format!("Connection with Node {} at {}:{} failed: {why}", member.id, member.ip, member.bus_port);
        self.log(LogLevel::Verbose, text);
    }

    /// Closes a connection. Nothing more is received or sent on it.
    pub(crate) fn close(&mut self, id: LinkId) {
        if self.cluster.lose_link(self.now, id) {
            self.ask(Output::Close { link: id });
        }
    }

    /// Records that an inbound link belongs to `sender`.
    pub(super) fn bind_inbound_link(&mut self, id: LinkId, sender: NodeId) {
        let links = &mut self.cluster.bus.links;
        let link = links.get_mut(&id).filter(|link| link.inbound && link.member != Some(sender));
        let Some(link) = link else { return };
        let before = link.member.replace(sender);
        let created = link.created;
        if let Some(before) = before.and_then(|id| self.cluster.member_mut(&id)) {
            before.inbound.take_if(|link| link.id == id);
        }
        let Some(member) = self.cluster.member_mut(&sender) else { return };
        let older = member.inbound.replace(Link { id, created, connected: true });
        // The member has reconnected, and no longer uses the old link.
        if let Some(older) = older {
            self.close(older.id);
        }
    }

    /// Points a member's links at its real ID, after the handshake.
    pub(super) fn relabel_links(&mut self, member: NodeId) {
        let Some(known) = self.cluster.member(&member) else { return };
        let ids = [known.link, known.inbound].map(|link| link.map(|link| link.id));
        for id in ids.into_iter().flatten() {
            if let Some(link) = self.cluster.bus.links.get_mut(&id) {
                link.member = Some(member);
            }
        }
    }

    /// Closes the outbound link to a member. The next cron tick reopens it.
    pub(super) fn reconnect(&mut self, member: NodeId) {
        if let Some(link) = self.cluster.member(&member).and_then(|member| member.link) {
            self.close(link.id);
        }
    }

    /// Closes a link whose send buffer is over the limit, because the peer is not reading.
    pub(crate) fn close_full_link(&mut self, id: LinkId, limit: u64) {
        let member = self.cluster.bus.links.get(&id).and_then(|link| link.member);
        let text = format!(
            "Freeing outbound cluster link to node {} after exceeding size limit {limit}",
            member.map_or(String::new(), |id| id.to_string())
        );
        self.log(LogLevel::Warning, text);
        self.cluster.links_cut += 1;
        self.close(id);
    }
}

impl Cluster {
    /// Removes a closed link. Returns false if it was already removed.
    pub(crate) fn lose_link(&mut self, now: Millis, id: LinkId) -> bool {
        let Some(link) = self.bus.links.remove(&id) else { return false };
        if let Some(member) = link.member.and_then(|member| self.member_mut(&member)) {
            member.link.take_if(|link| link.id == id);
            if member.inbound.take_if(|link| link.id == id).is_some() {
                member.inbound_lost_at = Some(now);
            }
        }
        true
    }

    /// Whether `tick_bus` is due. Also true if the clock has jumped back, so that the node keeps sending
    /// pings.
    pub(crate) fn is_tick_due(&self, now: Millis) -> bool {
        now >= self.bus.next_tick || now + CRON_PERIOD < self.bus.next_tick
    }

    pub(crate) fn next_tick(&self) -> Millis {
        self.bus.next_tick
    }

    /// The member at the other end of a connection.
    pub(crate) fn member_of_link(&self, id: LinkId) -> Option<&Member> {
        self.member(&self.bus.links.get(&id)?.member?)
    }

    /// The number of links in a healthy cluster: two per other member (`getClusterConnectionsCount`).
    pub(crate) fn wanted_links(&self) -> usize {
        (self.known() - 1) * 2
    }
}
