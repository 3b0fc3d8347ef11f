//! Nodes that run only the cluster bus code, without data, TCP or files. Every packet takes a millisecond.

use std::collections::{BTreeMap, VecDeque};

use bytes::BytesMut;
use core_types::{Millis, Rng};
use node::layers::gossip::heartbeat::CRON_PERIOD;
use node::{BusEffect, BusNode, MemberView};

use super::{Detection, Killable, Size, Traffic};
use crate::nodes::clusters::Layout;
use crate::world::{HostId, Profile};

/// Whether a node trusts the pong times in gossip entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hearsay {
    /// A gossiped pong time counts like a direct pong, as since Redis 4.0. This saves pings.
    Believed,
    /// Pong times are erased in transit. As before 4.0, each node pings every other once per half timeout.
    Ignored,
}

/// Runs a cluster, and counts its heartbeats for `counted` after a warm-up.
pub fn bare(size: Size, hearsay: Hearsay, counted: Millis, seed: u64) -> Traffic {
    let mut cluster = Bare::new(size, hearsay, seed);
    cluster.wait(super::warm_up(size.timeout));
    cluster.bytes.fill(0);
    cluster.pings = 0;
    cluster.wait(counted);
    let between = |from: usize, to: usize| cluster.bytes[from * size.nodes + to];
    Traffic::of(&size, between, cluster.pings, counted.0 as f64 / 1000.0)
}

/// Kills `count` masters in turn, and restarts each once all nodes flag it `FAIL`.
pub fn deaths(size: Size, count: usize, seed: u64) -> Vec<Detection> {
    let mut cluster = Bare::new(size, Hearsay::Believed, seed);
    cluster.wait(super::warm_up(size.timeout));
    let die = |index: usize| {
        // Vary the phase of the crash within the timeout.
        let pause = size.timeout.0 + cluster.rng.below(size.timeout.0);
        cluster.wait(Millis(pause));
        // Events that arrive at the time of the crash are handled in the first millisecond.
        cluster.detect(size, index % size.masters(), Millis::ZERO)
    };
    (0..count).map(die).collect()
}

/// One end of a connection: the node, and the node's ID for the connection.
type End = (usize, u64);

/// An event that reaches the other end of a connection after one millisecond.
enum Event {
    Open { to: usize },
    Packet(BytesMut),
    Closed,
}

struct Bare {
    size: Size,
    layout: Layout,
    hearsay: Hearsay,
    now: Millis,
    rng: Rng,
    /// `None` for a node that is down.
    nodes: Vec<Option<BusNode>>,
    /// When the next cron tick of each node comes.
    ticks: Vec<Millis>,
    indexes: BTreeMap<String, usize>,
    /// Maps each end of a connection to the other end.
    peers: BTreeMap<End, End>,
    /// Events in transit. All have the same delay, so they arrive in order.
    wire: VecDeque<(Millis, End, Event)>,
    bytes: Vec<u64>,
    pings: u64,
}

impl Bare {
    /// Creates all nodes, with their first ticks spread over half a timeout.
    fn new(size: Size, hearsay: Hearsay, seed: u64) -> Bare {
        let now = Profile::WALL_CLOCK;
        let apart = size.timeout.0 / 2 / size.nodes as u64;
        let mut cluster = Bare {
            size,
            layout: size.layout(),
            hearsay,
            now,
            ticks: (0..size.nodes as u64).map(|index| now + Millis(index * apart)).collect(),
            nodes: (0..size.nodes).map(|_| None).collect(),
            indexes: (0..size.nodes).map(|node| (address(node), node)).collect(),
            peers: BTreeMap::new(),
            wire: VecDeque::new(),
            bytes: vec![0; size.nodes * size.nodes],
            pings: 0,
            rng: Rng::new(seed),
        };
        (0..size.nodes).for_each(|node| cluster.restart(node));
        cluster
    }

    /// Delivers this millisecond's events, and runs the ticks that are due.
    fn millisecond(&mut self) {
        while let Some((_, from, event)) = self.wire.pop_front_if(|(at, ..)| *at <= self.now) {
            self.arrive(from, event);
        }
        for index in 0..self.size.nodes {
            if self.ticks[index] <= self.now {
                self.ticks[index] = self.now + CRON_PERIOD;
                if let Some(node) = &mut self.nodes[index] {
                    node.tick(self.now);
                    self.serve(index);
                }
            }
        }
        self.now += Millis(1);
    }

    fn arrive(&mut self, from: End, event: Event) {
        let now = self.now;
        match event {
            Event::Open { to } => {
                let accepted =
                    self.nodes[to].as_mut().map(|node| node.accept(now, &address(from.0), &address(to)));
                let Some(opener) = &mut self.nodes[from.0] else { return };
                match accepted {
                    Some(link) => {
                        self.peers.extend([(from, (to, link)), ((to, link), from)]);
                        opener.connected(now, from.1, &address(to), &address(from.0));
                    }
                    None => opener.connect_failed(now, from.1),
                }
                self.serve(from.0);
            }
            Event::Packet(packet) => {
                let Some(&(to, link)) = self.peers.get(&from) else { return };
                self.bytes[from.0 * self.size.nodes + to] += packet.len() as u64;
                self.pings += u64::from(bus::number_of_kind(&packet) == bus::Kind::Ping as u16);
                if let Some(node) = &mut self.nodes[to] {
                    node.receive(now, link, &packet);
                    self.serve(to);
                }
            }
            Event::Closed => {
                let Some(to) = self.peers.remove(&from) else { return };
                self.peers.remove(&to);
                if let Some(node) = &mut self.nodes[to.0] {
                    node.closed(to.1);
                }
            }
        }
    }

    /// Executes a node's outputs.
    fn serve(&mut self, index: usize) {
        let effects = self.nodes[index].as_mut().map(BusNode::effects).unwrap_or_default();
        for effect in effects {
            let (link, event) = match effect {
                BusEffect::Connect { link, to } => (link, Event::Open { to: self.indexes[&to.host] }),
                BusEffect::Send { link, mut packet } => {
                    if self.hearsay == Hearsay::Ignored {
                        erase_hearsay(&mut packet);
                    }
                    (link, Event::Packet(packet))
                }
                BusEffect::Close { link } => (link, Event::Closed),
            };
            self.wire.push_back((self.now + Millis(1), (index, link), event));
        }
    }
}

impl Killable for Bare {
    fn wait(&mut self, time: Millis) {
        (0..time.0).for_each(|_| self.millisecond());
    }

    fn kill(&mut self, node: usize) {
        self.nodes[node] = None;
        let open = self.peers.keys().filter(|end| end.0 == node);
        self.wire.extend(open.map(|end| (self.now, *end, Event::Closed)));
    }

    fn restart(&mut self, node: usize) {
        let started =
            BusNode::new(self.size.config(), &self.layout.file(node), self.rng.next_u64(), self.now);
        self.nodes[node] = Some(started.expect("the file is sound"));
    }

    fn views_of(&self, node: usize) -> impl Iterator<Item = MemberView<'_>> {
        let id = self.layout.0[node].id;
        self.nodes.iter().flatten().filter_map(move |other| other.view().member(id))
    }
}

fn address(node: usize) -> String {
    HostId(node).ip()
}

/// Clears the pong time of every gossip entry.
fn erase_hearsay(packet: &mut [u8]) {
    /// The field follows the node ID and the ping time.
    const PONG_RECEIVED: std::ops::Range<usize> = 44..48;
    if bus::number_of_kind(packet) <= bus::Kind::Meet as u16 {
        for entry in packet[bus::HEADER_LEN..].as_chunks_mut::<{ bus::GOSSIP_LEN }>().0 {
            entry[PONG_RECEIVED].fill(0);
        }
    }
}
