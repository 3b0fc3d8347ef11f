//! Packets that the other members send.

use std::ops::Range;

use bus::{Bitmap, Extension, Gossip, Header, Kind, encode, message_flag, node_flag};
use bytes::BytesMut;
use core_types::{Epoch, NodeId, Offset, Rng};

/// The ID of the fake member with this number.
pub(crate) fn id(number: u64) -> NodeId {
    NodeId::random(&mut Rng::new(1000 + number))
}

/// Builds a slot bitmap, independently of the code under test.
pub(crate) fn bits(slots: Range<usize>) -> Bitmap {
    let mut bits = [0; 2048];
    slots.for_each(|slot| bits[slot / 8] |= 1 << (slot % 8));
    bits
}

/// A packet from a fake member. The ports default to 7000 and 17001.
#[derive(Clone)]
pub(crate) struct FakePacket {
    kind: Kind,
    sender: NodeId,
    slots: Bitmap,
    epoch: Epoch,
    /// The sender's current epoch, if it is not `epoch`.
    current: Option<Epoch>,
    master: Option<NodeId>,
    ports: (u16, u16),
    gossiped: Option<(NodeId, String, u16)>,
    name: Option<String>,
    /// A forgotten node, and the remaining seconds of its ban.
    forgotten: Option<(NodeId, u64)>,
    shard_id: Option<NodeId>,
    is_valkey: bool,
    offset: Offset,
    /// The message flags: `PAUSED` and `FORCE_ACK`.
    flags: u8,
    body: Option<Body>,
}

#[derive(Clone)]
enum Body {
    Fail(NodeId),
    Update(NodeId, Box<Bitmap>, Epoch),
    Message(String, String),
    Nothing,
}

fn packet(kind: Kind, sender: NodeId) -> FakePacket {
    let (slots, epoch) = ([0; 2048], Epoch(0));
    FakePacket {
        kind,
        sender,
        slots,
        epoch,
        current: None,
        master: None,
        ports: (7000, 17001),
        gossiped: None,
        name: None,
        forgotten: None,
        shard_id: None,
        is_valkey: false,
        offset: Offset(0),
        flags: 0,
        body: None,
    }
}

pub(crate) fn ping(sender: NodeId) -> FakePacket {
    packet(Kind::Ping, sender)
}

pub(crate) fn pong(sender: NodeId) -> FakePacket {
    packet(Kind::Pong, sender)
}

pub(crate) fn meet(sender: NodeId) -> FakePacket {
    packet(Kind::Meet, sender)
}

pub(crate) fn failure(sender: NodeId, about: NodeId) -> FakePacket {
    FakePacket { body: Some(Body::Fail(about)), ..packet(Kind::Fail, sender) }
}

pub(crate) fn update(sender: NodeId, about: NodeId, slots: Range<usize>, epoch: u64) -> FakePacket {
    FakePacket {
        body: Some(Body::Update(about, Box::new(bits(slots)), Epoch(epoch))),
        ..packet(Kind::Update, sender)
    }
}

pub(crate) fn message(sender: NodeId, channel: &str, message: &str) -> FakePacket {
    FakePacket { body: Some(Body::Message(channel.into(), message.into())), ..packet(Kind::Publish, sender) }
}

/// A replica asks for a vote in this epoch.
pub(crate) fn request(sender: NodeId, epoch: u64) -> FakePacket {
    FakePacket { body: Some(Body::Nothing), ..packet(Kind::AuthRequest, sender) }.in_epoch(epoch)
}

pub(crate) fn vote(sender: NodeId, epoch: u64) -> FakePacket {
    FakePacket { body: Some(Body::Nothing), ..packet(Kind::AuthAck, sender) }.in_epoch(epoch)
}

/// A replica asks its master to pause.
pub(crate) fn pause(sender: NodeId) -> FakePacket {
    FakePacket { body: Some(Body::Nothing), ..packet(Kind::FailoverStart, sender) }
}

pub(crate) fn shard_message(sender: NodeId, channel: &str, message: &str) -> FakePacket {
    FakePacket { kind: Kind::PublishShard, ..self::message(sender, channel, message) }
}

impl FakePacket {
    pub(crate) fn in_epoch(mut self, current: u64) -> FakePacket {
        self.current = Some(Epoch(current));
        self
    }

    pub(crate) fn forced(mut self) -> FakePacket {
        self.flags |= message_flag::FORCE_ACK;
        self
    }

    pub(crate) fn paused_at(mut self, offset: u64) -> FakePacket {
        (self.flags, self.offset) = (self.flags | message_flag::PAUSED, Offset(offset));
        self
    }

    pub(crate) fn with_offset(mut self, offset: u64) -> FakePacket {
        self.offset = Offset(offset);
        self
    }

    pub(crate) fn at(mut self, port: u16, bus_port: u16) -> FakePacket {
        self.ports = (port, bus_port);
        self
    }

    pub(crate) fn owning(mut self, slots: Range<usize>, epoch: u64) -> FakePacket {
        (self.slots, self.epoch) = (bits(slots), Epoch(epoch));
        self
    }

    pub(crate) fn following(mut self, master: NodeId) -> FakePacket {
        self.master = Some(master);
        self
    }

    pub(crate) fn named(mut self, name: &str) -> FakePacket {
        self.name = Some(name.into());
        self
    }

    /// As a newer server sends it before it has heard from the receiver: with the flag, but no extension.
    pub(crate) fn supporting_extensions(mut self) -> FakePacket {
        self.flags |= message_flag::EXTENSIONS;
        self
    }

    pub(crate) fn sent_by_valkey(mut self) -> FakePacket {
        self.is_valkey = true;
        self.supporting_extensions()
    }

    pub(crate) fn in_shard(mut self, shard_id: NodeId) -> FakePacket {
        self.shard_id = Some(shard_id);
        self
    }

    pub(crate) fn forgetting(mut self, id: NodeId, seconds: u64) -> FakePacket {
        self.forgotten = Some((id, seconds));
        self
    }

    pub(crate) fn gossip(self, of: NodeId, ip: &str) -> FakePacket {
        self.gossip_flags(of, ip, node_flag::MASTER)
    }

    pub(crate) fn gossip_flags(mut self, of: NodeId, ip: &str, flags: u16) -> FakePacket {
        self.gossiped = Some((of, ip.into(), flags));
        self
    }

    pub(crate) fn bytes(&self) -> BytesMut {
        let role = if self.master.is_some() { node_flag::REPLICA } else { node_flag::MASTER };
        let flags = if self.is_valkey { role | node_flag::LIGHT_HEADER } else { role };
        let header = Header {
            sender: self.sender,
            current_epoch: self.current.unwrap_or(self.epoch),
            config_epoch: self.epoch,
            offset: self.offset,
            slots: &self.slots,
            master: self.master,
            ip: "",
            port: self.ports.0,
            plain_port: 0,
            bus_port: self.ports.1,
            flags,
            down: false,
            message_flags: self.flags,
        };
        let mut out = BytesMut::new();
        match &self.body {
            Some(Body::Fail(about)) => encode::fail(&mut out, &header, *about),
            Some(Body::Update(about, slots, epoch)) => {
                encode::update(&mut out, &header, *epoch, *about, slots);
            }
            Some(Body::Message(channel, message)) => {
                let (channel, message) = (channel.as_bytes(), message.as_bytes());
                assert!(encode::publish(&mut out, self.kind, &header, channel, message));
            }
            Some(Body::Nothing) => encode::plain(&mut out, self.kind, &header),
            None => {
                let gossiped = self.gossiped.iter().map(|(id, ip, flags)| Gossip {
                    id: *id,
                    ping_sent: 0,
                    pong_received: 0,
                    ip,
                    port: 7100,
                    bus_port: 17100,
                    flags: *flags,
                    plain_port: 0,
                });
                let name = self.name.as_deref().map(Extension::Hostname);
                let forgotten = self.forgotten.map(|(id, left)| Extension::ForgottenNode(id, left));
                let shard_id = self.shard_id.map(Extension::ShardId);
                let more: Vec<Extension<'_>> = [name, forgotten, shard_id].into_iter().flatten().collect();
                encode::beat(&mut out, self.kind, &header, gossiped, &more);
            }
        }
        out
    }
}
