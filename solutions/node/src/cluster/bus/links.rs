//! Connections of the bus: one that we open to each member, and one that each member opens to us.

use core_types::{Endpoint, Epoch, LogLevel, Millis, NodeId};

use crate::cluster::{Cluster, Context, Flag, Link, LinkId, Member, Output};
use crate::layers::gossip::heartbeat::LOOK_AROUND;

/// What is known of a connection.
#[derive(Debug)]
pub(crate) struct BusLink {
    /// The member at the other end. Of a connection that we opened it is always known, if only under the random id that it
    /// has during the handshake; of one that we accepted, from the first packet of a member on.
    pub(crate) member: Option<NodeId>,
    /// The other node has opened it.
    pub(super) inbound: bool,
    created: Millis,
    /// The greatest configuration epoch in the packets that have arrived on it.
    pub(super) config_epoch: Epoch,
    /// The addresses of its two ends, as the connection has them.
    pub(super) our_ip: String,
    pub(super) its_ip: String,
}

impl Context<'_> {
    /// Another node has connected to our bus port.
    pub(crate) fn accept(&mut self, its_ip: &str, our_ip: &str) -> LinkId {
        self.add_link(None, true, [our_ip, its_ip])
    }

    fn add_link(&mut self, member: Option<NodeId>, inbound: bool, [our_ip, its_ip]: [&str; 2]) -> LinkId {
        let bus = &mut self.cluster.bus;
        bus.last_link += 1;
        let id = LinkId(bus.last_link);
        let (our_ip, its_ip) = (our_ip.to_string(), its_ip.to_string());
        bus.links.insert(
            id,
            BusLink { member, inbound, created: self.now, config_epoch: Epoch(0), our_ip, its_ip },
        );
        id
    }

    /// Opens the connection on which we talk to a member.
    pub(super) fn open_link(&mut self, member: NodeId) {
        let Some(known) = self.cluster.member(&member) else { return };
        let to = Endpoint::new(known.ip.clone(), known.bus_port);
        let id = self.add_link(Some(member), false, ["", &to.host]);
        if let Some(known) = self.cluster.member_mut(&member) {
            known.link = Some(Link { id, created: self.now, connected: false });
        }
        self.ask(Output::Connect { link: id, to });
    }

    /// A connection that we asked for is established: ping the member, or ask it to take us in.
    pub(crate) fn connected(&mut self, id: LinkId, its_ip: &str, our_ip: &str) {
        let Some(link) = self.cluster.bus.links.get_mut(&id) else { return };
        (link.our_ip, link.its_ip) = (our_ip.to_string(), its_ip.to_string());
        let Some(member) = link.member else { return };
        let Some(known) = self.cluster.member_mut(&member) else { return };
        let Some(link) = known.link.as_mut().filter(|link| link.id == id) else { return };
        link.connected = true;
        let kind = match known.flags.has(Flag::Meet) {
            true => bus::Kind::Meet,
            false => bus::Kind::Ping,
        };
        // The member still owes us the answer to a ping on an earlier connection: the node may be down, and not the
        // connection.
        let owed = known.ping_sent;
        known.flags.clear(Flag::Meet);
        // Packets that were sent while the connection was being made come first: on a connection our epochs never go back.
        // A MEET has nothing before it, for a node in handshake is sent nothing else.
        self.send_heartbeat(id, kind);
        if owed != Millis::ZERO
            && let Some(known) = self.cluster.member_mut(&member)
        {
            known.ping_sent = owed;
        }
    }

    /// A connection that we asked for could not be made.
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
        if self.cluster.lose_link(id) {
            self.ask(Output::Close { link: id });
        }
    }

    /// A member sends on a connection that it has opened: this is the one on which it talks to us.
    pub(super) fn note_speaker(&mut self, id: LinkId, speaker: NodeId) {
        let links = &mut self.cluster.bus.links;
        let link = links.get_mut(&id).filter(|link| link.inbound && link.member != Some(speaker));
        let Some(link) = link else { return };
        let before = link.member.replace(speaker);
        let created = link.created;
        if let Some(before) = before.and_then(|id| self.cluster.member_mut(&id)) {
            before.inbound.take_if(|link| link.id == id);
        }
        let Some(member) = self.cluster.member_mut(&speaker) else { return };
        member.is_invited = false;
        let older = member.inbound.replace(Link { id, created, connected: true });
        // The member has connected anew, and sends nothing more on the old connection.
        if let Some(older) = older {
            self.close(older.id);
        }
    }

    /// The member has got its true id: its connections lead to that.
    pub(super) fn relabel_links(&mut self, member: NodeId) {
        let Some(known) = self.cluster.member(&member) else { return };
        let ids = [known.link, known.inbound].map(|link| link.map(|link| link.id));
        for id in ids.into_iter().flatten() {
            if let Some(link) = self.cluster.bus.links.get_mut(&id) {
                link.member = Some(member);
            }
        }
    }

    /// Closes the connection on which we talk to a member. The next cron tick opens it anew.
    pub(super) fn reconnect(&mut self, member: NodeId) {
        if let Some(link) = self.cluster.member(&member).and_then(|member| member.link) {
            self.close(link.id);
        }
    }

    /// Too much waits on a connection: the member at its other end does not read.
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
    /// Forgets a connection that is gone. False if it was gone before.
    pub(crate) fn lose_link(&mut self, id: LinkId) -> bool {
        let Some(link) = self.bus.links.remove(&id) else { return false };
        if let Some(member) = link.member.and_then(|member| self.member_mut(&member)) {
            member.link.take_if(|link| link.id == id);
            member.inbound.take_if(|link| link.id == id);
        }
        true
    }

    /// Is `tick_bus` due? A clock that jumped back must not silence the node until it has caught up.
    pub(crate) fn is_tick_due(&self, now: Millis) -> bool {
        now >= self.bus.next_tick || now + LOOK_AROUND < self.bus.next_tick
    }

    /// When `tick_bus` is wanted next.
    pub(crate) fn next_tick(&self) -> Millis {
        self.bus.next_tick
    }

    /// The member at the other end of a connection.
    pub(crate) fn member_of_link(&self, id: LinkId) -> Option<&Member> {
        self.member(&self.bus.links.get(&id)?.member?)
    }

    /// How many connections there are when everything is well: one to each member and one from it
    /// (`getClusterConnectionsCount`).
    pub(crate) fn wanted_links(&self) -> usize {
        (self.known() - 1) * 2
    }
}
