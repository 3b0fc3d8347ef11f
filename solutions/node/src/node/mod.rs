//! The node: connections, the commands on them, and the host of three state machines.
//!
//! [`replication`](crate::replication), [`cluster`](crate::cluster) and [`sentinel`](crate::sentinel) are next to this folder, with
//! the users ([`acl`](crate::acl)), the configuration and the table of commands. They know nothing of what is here.
//!
//! | | |
//! |---|---|
//! | `events`, `timers`, `conn`, `output` | an event in, what follows from it, bytes out |
//! | `dispatch`, `permit`, `commands`, `propagate` | a command, from its bytes to its reply and to the replicas |
//! | `propagated` | a command from our master or from the append-only file: it is applied, or the node stops |
//! | `transaction`, `watch`, `blocking`, `blocked_transaction`, `pause` | commands that run together, or that wait |
//! | `replication`, `cluster`, `sentinel` | the events of the three state machines, and what they ask for |
//! | `persistence`, `users_file`, `barrier` | files, and what must wait for them |
//! | `pubsub`, `monitor`, `learner` | what happens beside commands |
//! | `upkeep`, `expiry`, `memory` | work that is done in small steps between commands |
//! | `info`, `latency`, `observe`, `slowlog`, `spikes`, `stats`, `gauges` | how the node is doing |
//! | `process`, `shutdown` | the process around it, and its end |
//! | `http`, `partition` | peers that are no Redis; peers that a test cuts off |

mod barrier;
mod blocked_transaction;
mod blocking;
mod cluster;
mod commands;
mod conn;
mod dispatch;
mod events;
mod expiry;
mod gauges;
mod http;
mod info;
mod latency;
mod learner;
mod memory;
mod monitor;
mod observe;
mod output;
mod partition;
mod pause;
mod permit;
mod persistence;
mod process;
mod propagate;
mod propagated;
mod pubsub;
mod replication;
mod sentinel;
mod shutdown;
mod slowlog;
mod spikes;
mod stats;
mod timers;
mod transaction;
mod upkeep;
mod users_file;
mod watch;

use std::collections::BTreeSet;

use core_types::{Endpoint, LogLevel, Millis, ReplId, Rng, RunId};
use keyspace::Keyspace;

use crate::acl::Acl;
use crate::cluster::Cluster;
use crate::config::{Config, Mode};
use crate::effect::{ConnId, Effect};
use crate::meters::{Host, Meters};
use crate::replication::Replication;

pub use info::REDIS_VERSION;
pub use sentinel::{Watched, WatchedReplica};

/// A Redis node without its sockets and its clock. See the crate's documentation for how it is driven.
pub struct Node {
    config: Config,
    rng: Rng,
    /// The time of the event that is being handled.
    now: Millis,
    timers: timers::Timers,
    process: process::Process,
    shutdown: shutdown::Shutdown,

    // Connections, and the commands on them.
    conns: conn::Conns,
    outbox: output::Outbox,
    acl: Acl,
    watches: watch::Watches,
    blocking: blocking::Blocking,
    /// A transaction waits for another node, and all clients wait for it.
    blocked_transaction: Option<Box<blocked_transaction::BlockedTransaction>>,
    paused: Option<pause::Pause>,
    listeners: pubsub::Listeners,
    /// Connections that get every command.
    monitors: BTreeSet<ConnId>,
    partition: partition::Partition,

    // The data set, and its files.
    keyspace: Keyspace,
    propagation: propagate::Propagation,
    expiry: expiry::Expiry,
    upkeep: upkeep::Upkeep,
    persistence: persistence::Persistence,
    barrier: barrier::Barrier,
    /// The file of users is being read or written.
    users_file: Option<users_file::FileJob>,
    /// The configuration file is being rewritten.
    rewrite: Option<commands::Rewrite>,

    // The three state machines, each with what the node keeps for it.
    replication: Replication,
    replication_host: replication::ReplicationHost,
    cluster: Option<Box<Cluster>>,
    cluster_host: cluster::ClusterHost,
    sentinel: Option<Box<sentinel::SentinelHost>>,

    // How it is doing.
    stats: stats::Stats,
    gauges: gauges::Gauges,
    slowlog: slowlog::Slowlog,
    spikes: spikes::Spikes,
    http_warnings: http::HttpWarnings,
}

impl Node {
    /// A master with an empty data set, or a replica of what `config` names; files of an earlier run are not
    /// looked at. All its random choices follow from `seed`.
    pub fn new(config: Config, seed: u64, now: Millis) -> Node {
        let mut node = Node::build(config, seed, now);
        match node.config.mode() {
            Mode::Sentinel => node.start_sentinel(),
            Mode::Cluster => {
                node.begin_cluster(None);
                node.settle_cluster();
            }
            Mode::Standalone => {
                if let Some(master) = node.config.replicaof.clone() {
                    node.in_replication(|context| context.start_as_replica(master));
                }
            }
        }
        node
    }

    /// As [`new`](Node::new), but first it loads the files that an earlier run has left. It asks for them by
    /// effects, and until it has them, clients are told that it is loading.
    pub fn with_files(config: Config, seed: u64, now: Millis) -> Node {
        if config.mode() == Mode::Sentinel {
            // A sentinel's only file is its configuration.
            return Node::new(config, seed, now);
        }
        let mut node = Node::build(config, seed, now);
        if !node.begin_cluster_load() {
            node.begin_load();
        }
        node
    }

    fn build(config: Config, seed: u64, now: Millis) -> Node {
        let mut rng = Rng::new(seed);
        let run_id = ReplId::random(&mut rng);
        let mut keyspace = Keyspace::new(config.databases, rng.next_u64());
        config.apply_to(&mut keyspace);
        let replication = Replication::new(ReplId::random(&mut rng));
        let sentinel = config.sentinel.as_ref().map(|lines| {
            let id = RunId::random(&mut rng);
            Box::new(sentinel::SentinelHost::new(&config, lines, id, rng.next_u64(), now))
        });
        let mut node = Node {
            acl: Acl::new(
                config.requirepass.as_deref(),
                &config.users,
                config.users_file.as_deref(),
                config.acl_opens_channels,
            ),
            timers: timers::Timers::new(now),
            process: process::Process::new(run_id, now),
            persistence: persistence::Persistence::new(now),
            shutdown: Default::default(),
            conns: Default::default(),
            outbox: Default::default(),
            watches: Default::default(),
            blocking: Default::default(),
            listeners: Default::default(),
            monitors: Default::default(),
            partition: Default::default(),
            propagation: Default::default(),
            expiry: Default::default(),
            upkeep: Default::default(),
            barrier: Default::default(),
            replication_host: Default::default(),
            cluster_host: Default::default(),
            stats: Default::default(),
            gauges: Default::default(),
            slowlog: Default::default(),
            spikes: Default::default(),
            http_warnings: Default::default(),
            blocked_transaction: None,
            paused: None,
            users_file: None,
            rewrite: None,
            cluster: None,
            now,
            keyspace,
            replication,
            sentinel,
            rng,
            config,
        };
        node.log(LogLevel::Notice, "Server initialized");
        node
    }

    /// Takes the number by which the operating system knows this process, for `INFO`.
    pub fn set_process_id(&mut self, id: u32) {
        self.process.id = id;
    }

    /// Takes the driver's meters. Without them times and memory are reported as zero.
    pub fn set_meters(&mut self, meters: Box<dyn Meters>) {
        self.gauges = gauges::Gauges::new(meters);
    }

    /// Takes what changes the process for `CONFIG SET`. Without it only the configuration changes.
    pub fn set_host(&mut self, host: Box<dyn Host>) {
        self.process.host = host;
    }

    /// It has no data, and only does what a sentinel does.
    fn is_sentinel(&self) -> bool {
        self.config.mode() == Mode::Sentinel
    }

    /// The letter by which lines of the log tell what kind of process wrote them.
    pub fn log_mark(&self) -> char {
        log_mark(&self.config, self.replication.is_replica())
    }

    /// Everything is done that had to be done before the end.
    fn exit(&mut self) {
        let who = if self.is_sentinel() { "Sentinel" } else { "Redis" };
        self.log(LogLevel::Warning, format!("{who} is now ready to exit, bye bye..."));
        self.ask(Effect::Exit { code: 0 });
    }

    fn log(&mut self, level: LogLevel, text: impl Into<String>) {
        self.log_as(self.replication.is_replica(), level, text.into());
    }

    fn log_as(&mut self, as_replica: bool, level: LogLevel, text: String) {
        if level >= self.config.loglevel {
            let text = if learner::HAS_OWN_CODE { learner::with_credit(text) } else { text };
            self.outbox.push(Effect::Log { level, role: log_mark(&self.config, as_replica), text });
        }
    }

    fn warn(&mut self, text: impl Into<String>) {
        self.log(LogLevel::Warning, text);
    }

    fn notice(&mut self, text: impl Into<String>) {
        self.log(LogLevel::Notice, text);
    }

    fn ask(&mut self, effect: Effect) {
        self.outbox.push(effect);
    }

    /// Has the driver open a connection of the node's own. Its output waits until it is established.
    fn connect(&mut self, to: Endpoint, kind: conn::Kind) -> ConnId {
        let id = self.conns.open(to.to_string(), String::new(), self.now);
        if let Some(conn) = self.conns.get_mut(id) {
            (conn.kind, conn.target) = (kind, Some(to.clone()));
            (conn.authenticated, conn.connecting) = (true, true);
        }
        self.ask(Effect::Connect { conn: id, to });
        id
    }
}

fn log_mark(config: &Config, is_replica: bool) -> char {
    if is_replica { 'S' } else { config.mode().log_mark() }
}
