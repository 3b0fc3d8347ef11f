//! Records the packets that a cluster node sends on the bus, and its view when it decides to vote.
//!
//! Only sent packets count. A crash may safely lose a vote that was never sent.

use std::collections::BTreeMap;

use bus::{Arrival, Body, Decoder, Kind, Packet, message_flag, node_flag};
use bytes::Bytes;
use core_types::{Epoch, Millis, NodeId, Offset};
use node::{ConnId, Node};

use crate::world::Conn;

/// A sent packet.
#[derive(Clone, Debug)]
pub(super) struct SentPacket {
    pub(super) conn: Conn,
    /// The sender that the header names.
    pub(super) sender: NodeId,
    pub(super) what: Message,
    /// The greatest epoch that the sender knows.
    pub(super) current_epoch: Epoch,
    /// The configuration epoch of the sender, or of its master.
    pub(super) config_epoch: Epoch,
    /// Whether the header has the master flag.
    pub(super) master: bool,
    /// The sender's master, if the sender is a replica.
    pub(super) replica_of: Option<NodeId>,
    /// The sender's replication offset.
    pub(super) offset: Offset,
    /// The number of slots of the sender, or of its master.
    pub(super) slots: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Message {
    /// A heartbeat. It is recorded only if it differs from the previous one.
    Beat,
    /// A `FAIL` message about this node.
    Fail(NodeId),
    /// A vote request.
    Ask {
        /// An operator ordered the failover, so the master need not have failed.
        forced: bool,
    },
    /// A vote for the receiver.
    Vote,
    /// Anything else.
    Other,
}

/// What a voter saw when it decided to vote.
#[derive(Clone, Debug)]
pub(super) struct Ballot {
    /// The epoch of the vote.
    pub(super) epoch: Epoch,
    /// Whether the voter was a master with slots.
    pub(super) voter: bool,
    /// Each replica, its master, and whether that master had failed.
    pub(super) replicas: Vec<(NodeId, NodeId, bool)>,
}

impl Ballot {
    fn of(node: &Node) -> Option<Ballot> {
        let view = node.cluster_view()?;
        let replicas = view.members().filter_map(|member| {
            let master = member.master()?;
            Some((member.id(), master, view.member(master).is_some_and(|master| master.has_failed())))
        });
        let replicas = replicas.collect();
        Some(Ballot { epoch: view.last_vote_epoch(), voter: view.myself().votes(), replicas })
    }
}

/// What one process has sent since it started.
#[derive(Debug, Default)]
pub(in crate::nodes) struct Wiretap {
    /// The sent packets in order, without repeated heartbeats.
    pub(super) sent: Vec<SentPacket>,
    /// The node's view at each decision to vote, in order.
    pub(super) ballots: Vec<Ballot>,
    incoming: BTreeMap<Conn, Decoder>,
    outgoing: BTreeMap<Conn, Decoder>,
    last_heartbeat: Bytes,
}

/// The header bytes with the sender's epochs, slots, master ID and flags; see
/// `solutions/runtime/bus/src/header.rs`.
const SENDER: [std::ops::Range<usize>; 3] = [16..32, 80..2168, 2250..2252];

/// The message size limit in bytes. No test publishes a longer message.
const LONGEST_MESSAGE: u64 = 1 << 20;

impl Wiretap {
    /// Delivers bytes one packet at a time, because a packet after a vote request may change the voter's
    /// view. The node handles packets one by one anyway.
    pub(in crate::nodes) fn deliver(
        &mut self,
        node: &mut Node,
        now: Millis,
        id: ConnId,
        conn: Conn,
        bytes: &[u8],
    ) {
        let mut decoder = self.incoming.remove(&conn).unwrap_or_else(|| Decoder::new(LONGEST_MESSAGE));
        decoder.feed(bytes);
        let mut rest = bytes;
        while !rest.is_empty() {
            let after_packet = if let Ok(Some(_)) = decoder.next() { decoder.held() } else { 0 };
            let (piece, after) = rest.split_at(rest.len() - after_packet);
            let before = Wiretap::last_vote(node);
            node.receive(now, id, piece);
            self.note_vote_since(node, before);
            rest = after;
        }
        self.incoming.insert(conn, decoder);
    }

    /// The epoch of the node's last vote. `None` outside a cluster.
    pub(in crate::nodes) fn last_vote(node: &Node) -> Option<Epoch> {
        node.cluster_view().map(|view| view.last_vote_epoch())
    }

    /// Records the node's view, if it has decided to vote since its last vote was in the epoch `before`.
    pub(in crate::nodes) fn note_vote_since(&mut self, node: &Node, before: Option<Epoch>) {
        let last_vote = Wiretap::last_vote(node);
        let is_recorded = self.ballots.last().map(|ballot| ballot.epoch) == last_vote;
        if last_vote > before && !is_recorded {
            self.ballots.extend(Ballot::of(node));
        }
    }

    /// Records bytes that the node has sent.
    pub(in crate::nodes) fn note_sent(&mut self, conn: Conn, bytes: &[u8]) {
        self.outgoing.entry(conn).or_insert_with(|| Decoder::new(LONGEST_MESSAGE)).feed(bytes);
        // Only tampering produces invalid packets.
        while let Some(Ok(Some(arrival))) = self.outgoing.get_mut(&conn).map(Decoder::next) {
            if let Arrival::Packet(packet) = arrival {
                self.record(conn, &packet);
            }
        }
    }

    /// Forgets a closed connection.
    pub(in crate::nodes) fn closed(&mut self, conn: Conn) {
        self.incoming.remove(&conn);
        self.outgoing.remove(&conn);
    }

    fn record(&mut self, conn: Conn, bytes: &Bytes) {
        if bus::number_of_kind(bytes) <= Kind::Meet.number() {
            let before = std::mem::replace(&mut self.last_heartbeat, bytes.clone());
            if SENDER.into_iter().all(|part| before.get(part.clone()) == bytes.get(part)) {
                return;
            }
        }
        let Ok(packet) = Packet::parse(&bytes[..]) else { return };
        let header = packet.header;
        let what = match (packet.kind, packet.body) {
            (_, Body::Beat(_)) => Message::Beat,
            (_, Body::Fail(about)) => Message::Fail(about),
            (Kind::AuthRequest, _) => {
                Message::Ask { forced: header.message_flags & message_flag::FORCE_ACK != 0 }
            }
            (Kind::AuthAck, _) => Message::Vote,
            _ => Message::Other,
        };
        self.sent.push(SentPacket {
            conn,
            sender: header.sender,
            what,
            current_epoch: header.current_epoch,
            config_epoch: header.config_epoch,
            master: header.flags & node_flag::MASTER != 0,
            replica_of: header.master,
            offset: header.offset,
            slots: header.slots.iter().map(|byte| byte.count_ones()).sum(),
        });
    }
}

#[cfg(test)]
mod tests {
    use bytes::BytesMut;
    use core_types::Rng;

    use super::*;

    #[test]
    fn packets_are_recorded_however_the_stream_is_split() {
        let mut rng = Rng::new(1);
        let mut bitmap = [0; 2048];
        (bitmap[0], bitmap[2047]) = (0b101, 0x80);
        let header = |epoch: u64, flags: u8| bus::Header {
            sender: NodeId::random(&mut Rng::new(2)),
            current_epoch: Epoch(epoch),
            config_epoch: Epoch(3),
            offset: Offset(9),
            slots: &bitmap,
            master: None,
            ip: "",
            port: 1,
            plain_port: 0,
            bus_port: 2,
            flags: node_flag::MASTER,
            down: false,
            message_flags: flags,
        };
        let about = NodeId::random(&mut rng);
        let mut bytes = BytesMut::new();
        bus::encode::beat(&mut bytes, Kind::Ping, &header(5, 0), [], &[]);
        bus::encode::beat(&mut bytes, Kind::Pong, &header(5, 0), [], &[]);
        bus::encode::fail(&mut bytes, &header(5, 0), about);
        bus::encode::plain(&mut bytes, Kind::AuthRequest, &header(6, message_flag::FORCE_ACK));
        bus::encode::plain(&mut bytes, Kind::AuthAck, &header(6, 0));
        bus::encode::beat(&mut bytes, Kind::Ping, &header(6, 0), [], &[]);
        let mut tap = Wiretap::default();
        let mut rest = &bytes[..];
        while !rest.is_empty() {
            let (piece, behind) = rest.split_at(rng.between(1, rest.len().min(3000) as u64) as usize);
            tap.note_sent(Conn { link: 0, end: 0 }, piece);
            rest = behind;
        }
        let kinds: Vec<(Message, u64)> =
            tap.sent.iter().map(|packet| (packet.what, packet.current_epoch.0)).collect();
        let asked = Message::Ask { forced: true };
        let expected = [
            (Message::Beat, 5),
            (Message::Fail(about), 5),
            (asked, 6),
            (Message::Vote, 6),
            (Message::Beat, 6),
        ];
        assert_eq!(kinds, expected);
        assert!(tap.sent[0].master && tap.sent[0].slots == 3);
    }
}
