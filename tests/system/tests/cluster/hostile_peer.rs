//! A hostile peer sends the same packets to our node and to a Redis node. They must have the same effect on
//! both.
//!
//! The peer (the liar) is a cluster member, and so is a bystander that the packets are about. The nodes'
//! views are compared after each packet. Deliberate differences (see `cluster::bus` in the crate `node`) are
//! not compared: invalid IDs, addresses and flags, senders that use the node's own ID, members that a newer
//! node has forgotten, and a second forced vote request soon after a vote.

use std::collections::BTreeMap;
use std::ops::Range;

use bus::{Bitmap, Extension, Gossip, Header, Kind as Packet, encode, message_flag, node_flag};
use core_types::{Epoch, NodeId};
use system::cluster::NodeLine;
use system::fake_peer::{NO_SLOTS, encoded};
use system::{FakePeer, Kind, Server, has_redis};

use crate::bus::gossip_about;

/// The liar has the greatest ID, so in an epoch collision with the liar, the real node bumps its epoch.
const LIAR: &str = "ffffffffffffffffffffffffffffffffffffffff";
/// The bystander has the smallest ID, so in a collision with the bystander, the real node keeps its epoch.
const BYSTANDER: &str = "0000000000000000000000000000000000000001";
const THIRD: &str = "00000000000000000000000000000000000000aa";
const UNKNOWN: &str = "00000000000000000000000000000000000000bb";

fn id(text: &str) -> NodeId {
    text.parse().expect("an id")
}

fn bits(slots: Range<usize>) -> Bitmap {
    let mut bits = NO_SLOTS;
    slots.for_each(|slot| bits[slot / 8] |= 1 << (slot % 8));
    bits
}

/// A real node and its two fake peers.
struct Setup {
    node: Server,
    me: NodeId,
    liar: FakePeer,
    bystander: FakePeer,
    /// Links that carried only one packet.
    others: Vec<FakePeer>,
}

impl Setup {
    fn new(kind: Kind) -> Setup {
        let node = Server::start_member(kind, &["--cluster-node-timeout", "60000"]);
        // The node ends up as the replica of a failed master. An election would raise its epoch at a
        // random time.
        node.configure("cluster-replica-no-failover", "yes");
        node.ok("CLUSTER SET-CONFIG-EPOCH 5");
        node.ok("CLUSTER ADDSLOTSRANGE 0 100");
        let me = id(&node.member_id());
        let liar = FakePeer::member(&node, id(LIAR));
        let bystander = FakePeer::member(&node, id(BYSTANDER));
        Setup { node, me, liar, bystander, others: Vec::new() }
    }

    /// The node's view and its votes, with IDs and ports normalised for comparison.
    fn node_state(&self) -> BTreeMap<String, String> {
        let ports = [(self.node.port(), self.node.bus_port()), self.liar.ports(), self.bystander.ports()];
        let mut state: BTreeMap<String, String> = BTreeMap::new();
        for (name, NodeLine { address, flags, master, epoch, slots, .. }) in self.node.cluster_view() {
            // The link state is left out, because for an unreachable address it depends on timing.
            let (flags, master, slots) = (flags.join(","), master.unwrap_or("-".into()), slots.join(" "));
            let mut line = format!("{address} {flags} {master} {epoch} {slots}")
                .trim_end()
                .replace(self.me.as_str(), "me");
            for ((port, bus_port), label) in ports.iter().zip(["me", "liar", "bystander"]) {
                line = line.replace(&format!(":{port}@"), &format!(":{label}@"));
                line = line.replace(&format!("@{bus_port}"), &format!("@{label}"));
            }
            let name = if name == self.me.as_str() { "me".to_string() } else { name };
            let name = if line.contains("handshake") { "somebody new".to_string() } else { name };
            state.insert(name, line);
        }
        for field in
            ["cluster_current_epoch", "cluster_my_epoch", "cluster_known_nodes", "cluster_slots_fail"]
        {
            state.insert(field.into(), self.node.cluster_info(field));
        }
        for (name, member) in [("reports about the bystander", BYSTANDER), ("reports about the liar", LIAR)] {
            let reports = self.node.run(&format!("CLUSTER COUNT-FAILURE-REPORTS {member}"));
            state.insert(name.into(), format!("{reports:?}"));
        }
        self.node.ok("CLUSTER SAVECONFIG");
        let file = std::fs::read_to_string(self.node.dir().join("nodes.conf")).expect("its file");
        let vote = file.split("lastVoteEpoch ").nth(1).and_then(|rest| rest.split_whitespace().next());
        state.insert("last vote".into(), vote.expect("an epoch").into());
        let votes = self.node.cluster_info("cluster_stats_messages_auth-ack_sent");
        state.insert("votes given".into(), votes);
        state
    }

    fn deliver_on_new_link(&mut self, packet: &[u8]) {
        let mut other = FakePeer::without_meeting(&self.node, id(UNKNOWN));
        other.deliver(&self.node, packet);
        self.others.push(other);
    }

    /// A heartbeat with the bystander's ID as its sender.
    fn forged(&self, slots: Range<usize>, epoch: u64) -> Vec<u8> {
        let (port, bus_port) = self.bystander.ports();
        let change = |header: &mut Header<'_>| {
            (header.sender, header.port, header.bus_port) = (id(BYSTANDER), port, bus_port);
        };
        self.beat(change, slots, epoch)
    }

    /// The liar, as the bystander's replica, asks for a vote in this epoch.
    fn request(&self, epoch: u64, message_flags: u8) -> Vec<u8> {
        let slots = bits(200..250);
        let mut header = self.liar.header(&slots);
        header.flags = node_flag::REPLICA;
        header.master = Some(id(BYSTANDER));
        (header.config_epoch, header.current_epoch) = (Epoch(7), Epoch(epoch));
        header.message_flags = message_flags;
        encoded(|out| encode::plain(out, Packet::AuthRequest, &header))
    }

    /// A master's heartbeat with these slots. `change` edits the header.
    fn beat(&self, change: impl FnOnce(&mut Header<'_>), slots: Range<usize>, epoch: u64) -> Vec<u8> {
        self.heartbeat_with(change, slots, epoch, &[], &[])
    }

    fn heartbeat_with(
        &self,
        change: impl FnOnce(&mut Header<'_>),
        slots: Range<usize>,
        epoch: u64,
        gossip: &[Gossip<'_>],
        extensions: &[Extension<'_>],
    ) -> Vec<u8> {
        let slots = bits(slots);
        let mut header = self.liar.header(&slots);
        (header.config_epoch, header.current_epoch) = (Epoch(epoch), Epoch(epoch));
        change(&mut header);
        encoded(|out| encode::beat(out, Packet::Ping, &header, gossip.iter().copied(), extensions))
    }

    /// The liar's usual heartbeat, with gossip and extensions.
    fn with_gossip(&self, gossip: &[Gossip<'_>], extensions: &[Extension<'_>]) -> Vec<u8> {
        self.heartbeat_with(|_| {}, 200..300, 7, gossip, extensions)
    }

    fn fail(&self, about: NodeId) -> Vec<u8> {
        self.liar.packet(|header, out| encode::fail(out, header, about))
    }

    fn update(&self, about: NodeId, slots: Range<usize>, epoch: u64) -> Vec<u8> {
        let slots = bits(slots);
        self.liar.packet(|header, out| encode::update(out, header, Epoch(epoch), about, &slots))
    }
}

/// Runs `action` with both nodes, checks that their states are equal, and returns that state.
fn same_effect(setups: &mut [Setup; 2], what: &str, action: impl Fn(&mut Setup)) -> BTreeMap<String, String> {
    let [ours, real] = setups.each_mut().map(|setup| {
        action(setup);
        setup.node_state()
    });
    println!("{what}: {ours:#?}");
    assert_eq!(ours, real, "{what}: ours and Redis believe different things");
    ours
}

/// A description, and a function that builds the packet.
type Forgery = (&'static str, fn(&Setup) -> Vec<u8>);

const MASTER: u16 = node_flag::MASTER;

/// The packets are sent in order, and each builds on the state left by the earlier ones.
const LIES: &[Forgery] = &[
    ("nothing", |_| Vec::new()),
    ("a greater current epoch", |s| s.beat(|header| header.current_epoch = Epoch(7), 0..0, 0)),
    ("slots of the node, in an older epoch", |s| s.beat(|_| {}, 50..60, 4)),
    ("slots of nobody", |s| s.beat(|_| {}, 200..300, 6)),
    ("fewer of them, in the same epoch", |s| s.beat(|_| {}, 200..250, 6)),
    ("an older epoch than before", |s| s.beat(|_| {}, 200..300, 2)),
    ("the flags of a replica, and no master", |s| {
        s.beat(|header| header.flags = node_flag::REPLICA, 0..0, 6)
    }),
    ("it is the bystander's replica", |s| s.beat(|header| header.master = Some(id(BYSTANDER)), 0..0, 6)),
    ("it is a stranger's replica", |s| s.beat(|header| header.master = Some(id(UNKNOWN)), 0..0, 6)),
    ("it is the node's replica", |s| s.beat(|header| header.master = Some(s.me), 0..0, 6)),
    ("a replica lists its master's slots in an old epoch", |s| {
        s.beat(|header| header.master = Some(s.me), 0..101, 1)
    }),
    ("it is a master again", |s| s.beat(|_| {}, 200..300, 7)),
    ("the bystander fails, says gossip", |s| {
        s.with_gossip(&[gossip_about(id(BYSTANDER), MASTER | node_flag::MAYBE_FAIL)], &[])
    }),
    ("the bystander is well again", |s| s.with_gossip(&[gossip_about(id(BYSTANDER), MASTER)], &[])),
    ("the node itself fails", |s| s.with_gossip(&[gossip_about(s.me, MASTER | node_flag::FAIL)], &[])),
    ("the liar itself fails", |s| s.with_gossip(&[gossip_about(id(LIAR), MASTER | node_flag::FAIL)], &[])),
    ("somebody without an address", |s| {
        s.with_gossip(&[gossip_about(id(UNKNOWN), MASTER | node_flag::NO_ADDRESS)], &[])
    }),
    ("somebody new", |s| s.with_gossip(&[gossip_about(id(THIRD), MASTER)], &[])),
    ("the same a thousand times", |s| s.with_gossip(&vec![gossip_about(id(THIRD), MASTER); 1000], &[])),
    ("FAIL about somebody unknown", |s| s.fail(id(UNKNOWN))),
    ("FAIL about the node itself", |s| s.fail(s.me)),
    ("FAIL about the liar", |s| s.fail(id(LIAR))),
    ("FAIL about the bystander", |s| s.fail(id(BYSTANDER))),
    ("UPDATE about somebody unknown", |s| s.update(id(UNKNOWN), 0..10, 99)),
    ("UPDATE with an old epoch", |s| s.update(id(BYSTANDER), 0..10, 0)),
    ("UPDATE: the bystander has some of the node's slots", |s| s.update(id(BYSTANDER), 0..10, 20)),
    ("the same with fewer slots", |s| s.update(id(BYSTANDER), 0..5, 20)),
    ("UPDATE about the node itself, old", |s| s.update(s.me, 0..16384, 5)),
    ("UPDATE about the node itself, new", |s| s.update(s.me, 0..16384, 21)),
    ("another port", |s| s.beat(|header| header.port = 4, 200..300, 7)),
    ("the old port", |s| s.beat(|_| {}, 200..300, 7)),
    ("a name", |s| s.with_gossip(&[], &[Extension::Hostname("liar.example.org")])),
    ("no name", |s| s.with_gossip(&[], &[])),
    ("what only newer nodes know", |s| {
        let more = [
            Extension::HumanName("a name"),
            Extension::Hostname("new.example.org"),
            Extension::ShardId(id(UNKNOWN)),
        ];
        s.with_gossip(&[], &more)
    }),
    ("it does not want to be a master", |s| {
        s.beat(|header| header.flags |= node_flag::NO_FAILOVER, 200..300, 7)
    }),
    ("it does", |s| s.beat(|_| {}, 200..300, 7)),
    ("the node's own epoch: a collision", |s| {
        let epoch = s.node.cluster_info("cluster_my_epoch").parse();
        s.beat(|_| {}, 200..300, epoch.expect("a number"))
    }),
    ("a vote for the node, which has not asked", |s| {
        s.liar.packet(|header, out| encode::plain(out, Packet::AuthAck, header))
    }),
    ("a master asks for a vote", |s| {
        s.liar.packet(|header, out| encode::plain(out, Packet::AuthRequest, header))
    }),
    ("somebody else's replica wants a failover", |s| {
        s.liar.packet(|header, out| encode::plain(out, Packet::FailoverStart, header))
    }),
    ("a message nobody hears", |s| {
        s.liar.packet(|header, out| assert!(encode::publish(out, Packet::PublishShard, header, b"c", b"m")))
    }),
    ("all slots, in an epoch that is too small", |s| s.beat(|_| {}, 0..16384, 8)),
    ("the greatest of all epochs", |s| s.beat(|header| header.current_epoch = Epoch(1 << 62), 200..300, 8)),
    ("all slots", |s| s.beat(|_| {}, 0..16384, 1 << 40)),
    ("all slots, by name, as a master with another's slots", |s| s.update(id(BYSTANDER), 0..16384, 1 << 41)),
];

#[test]
fn false_claims_of_a_member_have_the_same_effect_as_in_redis() {
    if !has_redis() {
        return;
    }
    let mut setups = [Kind::Ours, Kind::Redis].map(Setup::new);
    for (what, forgery) in LIES {
        same_effect(&mut setups, what, |setup| setup.liar.deliver(&setup.node, &forgery(setup)));
    }
}

/// A description, and the action.
type Action = (&'static str, fn(&mut Setup));

/// Like `LIES`, these actions run in order.
const FORGERIES: &[Action] = &[
    ("a name that nobody has", |s| {
        s.deliver_on_new_link(&s.beat(|header| header.sender = id(UNKNOWN), 300..310, 9));
    }),
    ("the bystander's name, and slots of nobody", |s| s.deliver_on_new_link(&s.forged(200..300, 6))),
    ("the same name on one more connection, and fewer slots", |s| {
        s.deliver_on_new_link(&s.forged(200..250, 7));
    }),
    ("the bystander itself, from where it always spoke", |s| {
        // The node has closed the bystander's link, because an ID belongs to the link that used it last.
        s.bystander.settle();
    }),
    ("the liar is the bystander's replica", |s| {
        s.liar.deliver(&s.node, &s.beat(|header| header.master = Some(id(BYSTANDER)), 200..250, 7));
    }),
    ("it wants a vote, and its master is well", |s| s.liar.deliver(&s.node, &s.request(30, 0))),
    ("the same with force", |s| s.liar.deliver(&s.node, &s.request(31, message_flag::FORCE_ACK))),
    ("once more in the same epoch", |s| s.liar.deliver(&s.node, &s.request(31, message_flag::FORCE_ACK))),
    ("and in the next one, without force", |s| s.liar.deliver(&s.node, &s.request(32, 0))),
    ("in its name on another connection", |s| s.deliver_on_new_link(&s.request(33, 0))),
    ("FAIL about the liar, in the bystander's name", |s| {
        s.deliver_on_new_link(&s.bystander.packet(|header, out| encode::fail(out, header, id(LIAR))));
    }),
];

#[test]
fn forged_ids_and_forced_votes_have_the_same_effect_as_in_redis() {
    if !has_redis() {
        return;
    }
    let mut setups = [Kind::Ours, Kind::Redis].map(Setup::new);
    let states = FORGERIES.iter().map(|(what, action)| same_effect(&mut setups, what, action));
    let votes: Vec<String> = states.map(|state| state["last vote"].clone()).collect();
    assert_eq!(votes[5..9], ["0", "31", "31", "31"], "by force, and once");
}
