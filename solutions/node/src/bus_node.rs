//! A member of a cluster with nothing but its bus.

use bus::Packet;
use bytes::BytesMut;
use core_types::{Endpoint, Millis, Offset, Rng};

use crate::cluster::{Cluster, ClusterView, Context, Data, LinkId, Output};
use crate::config::Config;
use crate::layers::election::age::MasterLink;

/// The cluster's state machine without a node around it: no data, no clients, no files. What it would have on the disk
/// counts as written at once. Hundreds of them fit into one simulation.
pub struct BusNode {
    cluster: Cluster,
    config: Config,
    rng: Rng,
    follows: Option<Endpoint>,
}

/// What a [`BusNode`] asks for. It numbers its connections itself, the accepted ones included.
#[derive(Debug)]
pub enum BusEffect {
    /// Connect to another node's bus port. The answer is [`BusNode::connected`] or [`BusNode::connect_failed`].
    Connect {
        /// The connection.
        link: u64,
        /// Where to.
        to: Endpoint,
    },
    /// Send one packet.
    Send {
        /// The connection.
        link: u64,
        /// Its bytes.
        packet: BytesMut,
    },
    /// Close a connection. Nothing more may arrive on it.
    Close {
        /// The connection.
        link: u64,
    },
}

impl BusNode {
    /// A member that knows what a `nodes.conf` says.
    ///
    /// # Errors
    /// If the text is not a `nodes.conf`, or names no member.
    pub fn new(config: Config, nodes_conf: &str, seed: u64, now: Millis) -> Result<BusNode, &'static str> {
        let cluster = Cluster::from_file(nodes_conf.as_bytes(), now, &mut Vec::new());
        let cluster = cluster.map_err(|corrupt| corrupt.0)?.ok_or("there is nothing in it")?;
        let mut node = BusNode { cluster, config, rng: Rng::new(seed), follows: None };
        node.enter(now, |context| context.configure());
        node.enter(now, |context| context.start_bus());
        Ok(node)
    }

    /// Another node has connected. The number of the connection.
    pub fn accept(&mut self, now: Millis, its_ip: &str, our_ip: &str) -> u64 {
        self.enter(now, |context| context.accept(its_ip, our_ip)).0
    }

    /// A connection that was asked for is established.
    pub fn connected(&mut self, now: Millis, link: u64, its_ip: &str, our_ip: &str) {
        self.enter(now, |context| context.connected(LinkId(link), its_ip, our_ip));
    }

    /// A connection that was asked for could not be made.
    pub fn connect_failed(&mut self, now: Millis, link: u64) {
        self.enter(now, |context| context.connect_failed(LinkId(link), "refused"));
    }

    /// The other end has closed a connection.
    pub fn closed(&mut self, link: u64) {
        self.cluster.lose_link(LinkId(link));
    }

    /// One packet has arrived. One that makes no sense is passed over.
    pub fn receive(&mut self, now: Millis, link: u64, packet: &[u8]) {
        let Ok(packet) = Packet::parse(packet) else { return };
        self.enter(now, |context| {
            let sender = context.sender_of(LinkId(link), &packet);
            context.receive(LinkId(link), &packet, sender);
        });
    }

    /// Time for the cron tick: ten times a second.
    pub fn tick(&mut self, now: Millis) {
        self.enter(now, |context| {
            context.tick();
            context.tick_election();
            context.tick_bus();
        });
    }

    /// What it has asked for since the last call, in order.
    pub fn effects(&mut self) -> Vec<BusEffect> {
        let mut effects = Vec::new();
        for output in std::mem::take(&mut self.cluster.outputs) {
            match output {
                Output::Connect { link, to } => effects.push(BusEffect::Connect { link: link.0, to }),
                Output::Send { link, packet, .. } => effects.push(BusEffect::Send { link: link.0, packet }),
                Output::Close { link } => effects.push(BusEffect::Close { link: link.0 }),
                Output::Follow(master) => self.follows = Some(master),
                Output::Lead(_) => self.follows = None,
                // The rest is for the data, the clients and the log.
                Output::Log { .. }
                | Output::DropChannels(_)
                | Output::DeleteKeys(_)
                | Output::MasterVerified
                | Output::DeleteAllKeys
                | Output::ResumeWrites
                | Output::PauseLater { .. } => {}
            }
        }
        effects
    }

    /// The cluster as it sees it.
    pub fn view(&self) -> ClusterView<'_> {
        ClusterView::new(&self.cluster)
    }

    fn enter<T>(&mut self, now: Millis, act: impl FnOnce(&mut Context<'_>) -> T) -> T {
        let data = Data {
            keys: 0,
            offset: Offset(0),
            is_receiving: false,
            is_loading: false,
            is_incomplete: false,
            is_migrating: false,
            master_link: MasterLink::Up { heard: now },
        };
        let mut context = Context {
            cluster: &mut self.cluster,
            now,
            config: &self.config,
            rng: &mut self.rng,
            data,
            upstream: self.follows.as_ref(),
            keys_in: &|_| 0,
            is_waiting: &|_| false,
        };
        let result = act(&mut context);
        context.settle();
        (self.cluster.todo.save, self.cluster.todo.sync) = (false, false);
        result
    }
}
