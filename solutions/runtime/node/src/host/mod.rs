//! The node: client connections, command execution, and the host of the state machines.
//!
//! The state machines ([`replication`](crate::replication), [`cluster`](crate::cluster),
//! [`sentinel`](crate::sentinel), [`persistence`](crate::persistence), [`migrate`](crate::migrate)), the
//! users, the configuration and the command table are outside this module, and do not depend on it.
//!
//! | modules | purpose |
//! |---|---|
//! | `conn_events`, `timers`, `conn`, `output` | the interface to the driver |
//! | `dispatch`, `auth`, `commands`, `propagate` | a command, from its bytes to its reply and replicas |
//! | `transaction`, `watch` | transactions |
//! | `blocking`, `pause` | clients that wait |
//! | `blocked_node` | commands that block the whole node, such as `MIGRATE` and `SAVE` |
//! | `replication`, `cluster`, `sentinel`, `persistence`, `migrate` | the hosts of the state machines |
//! | `files`, `acl_file`, `durability_barrier` | file events; the ACL file; output that waits for a file |
//! | `pubsub`, `monitor` | messages to clients |
//! | `background`, `expiry`, `memory`, `clients_cron` | background work between commands |
//! | `info`, `stats`, `resource_usage`, `latency_histogram`, `latency_monitor`, `slowlog` | statistics |
//! | `accessors`, `exercise_calls`, `partition` | support for tests and exercises |
//! | `process`, `shutdown`, `http` | the process and its end; peers that speak HTTP |

mod accessors;
mod acl_file;
mod auth;
mod background;
mod blocked_node;
mod blocking;
mod clients_cron;
mod cluster;
mod commands;
mod conn;
mod conn_events;
mod dispatch;
mod durability_barrier;
mod exercise_calls;
mod expiry;
mod files;
mod http;
mod info;
mod latency_histogram;
mod latency_monitor;
mod memory;
mod memory_overhead;
mod migrate;
mod monitor;
mod output;
mod partition;
mod pause;
mod persistence;
mod process;
mod propagate;
mod pubsub;
mod replication;
mod resource_usage;
mod sentinel;
mod shutdown;
mod slowlog;
mod stats;
mod timers;
mod transaction;
mod watch;

use std::collections::BTreeSet;

use core_types::{Endpoint, LogLevel, Millis, ReplId, Rng, RunId};
use keyspace::Keyspace;

use crate::acl::Acl;
use crate::cluster::Cluster;
use crate::config::{Config, Mode};
use crate::effect::{ConnId, Effect};
use crate::meters::{Host, Meters};
use crate::migrate::Migrations;
use crate::persistence::Persistence;
use crate::replication::Replication;

pub use sentinel::{Watched, WatchedReplica};

/// A Redis node without sockets or a clock. The crate's documentation explains how to drive it.
pub struct Node {
    config: Config,
    rng: Rng,
    /// The time of the event that is being handled.
    now: Millis,
    timers: timers::Timers,
    process: process::Process,

    // Connections, and the commands on them.
    conns: conn::Conns,
    outbox: output::Outbox,
    acl: Acl,
    watches: watch::Watches,
    blocking: blocking::Blocking,
    blocked: blocked_node::BlockedNode,
    /// When the running transaction began. Its keys do not expire while one of its commands blocks the node.
    transaction_time: Option<Millis>,
    paused: Option<pause::Pause>,
    /// The clients whose next command waits for the end of a pause.
    postponed: BTreeSet<ConnId>,
    listeners: pubsub::Listeners,
    partition: partition::Partition,

    // The data set, and its files.
    keyspace: Keyspace,
    propagation: propagate::Propagation,
    expiry: expiry::Expiry,
    background: background::BackgroundWork,
    files: files::Files,
    barrier: durability_barrier::Barrier,

    // The state machines, and the state of their hosts.
    replication: Replication,
    replication_host: replication::ReplicationHost,
    cluster: Option<Box<Cluster>>,
    cluster_host: cluster::ClusterHost,
    sentinel: Option<Box<sentinel::SentinelHost>>,
    persistence: Persistence,
    migrations: Migrations,

    // Statistics and diagnostics.
    stats: stats::Stats,
    buffer_peaks: clients_cron::BufferPeaks,
    resource_usage: resource_usage::ResourceUsage,
    diagnostics: Diagnostics,
}

/// The state of the diagnostic commands.
#[derive(Default)]
struct Diagnostics {
    /// The connections that have sent `MONITOR`.
    monitors: BTreeSet<ConnId>,
    slowlog: slowlog::Slowlog,
    latency_monitor: latency_monitor::LatencyMonitor,
    http_warnings: http::HttpWarnings,
}

impl Node {
    /// Creates an empty master, or a replica if `config` names a master. It loads no files, and a full
    /// synchronisation writes none. All random choices are derived from `seed`.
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

    /// Like [`new`](Node::new), but first loads the files of an earlier run through effects. Clients get
    /// `-LOADING` until that is done.
    pub fn with_files(config: Config, seed: u64, now: Millis) -> Node {
        if config.mode() == Mode::Sentinel {
            // A sentinel's only file is its configuration.
            return Node::new(config, seed, now);
        }
        let mut node = Node::build(config, seed, now);
        if !node.begin_cluster_load() {
            if let Some(master) = node.config.replicaof.clone() {
                node.in_replication(|context| context.load_as_replica(master));
            }
            node.in_persistence(|context| context.begin_load());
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
            acl: Acl::new(&config),
            timers: timers::Timers::new(now),
            process: process::Process::new(run_id, now),
            persistence: Persistence::new(now),
            conns: Default::default(),
            outbox: Default::default(),
            watches: Default::default(),
            blocking: Default::default(),
            listeners: Default::default(),
            partition: Default::default(),
            propagation: Default::default(),
            expiry: Default::default(),
            background: Default::default(),
            barrier: Default::default(),
            replication_host: Default::default(),
            cluster_host: Default::default(),
            stats: Default::default(),
            buffer_peaks: Default::default(),
            resource_usage: Default::default(),
            diagnostics: Default::default(),
            blocked: Default::default(),
            transaction_time: None,
            paused: None,
            postponed: BTreeSet::new(),
            files: Default::default(),
            migrations: Default::default(),
            cluster: None,
            now,
            keyspace,
            replication,
            sentinel,
            rng,
            config,
        };
        let as_replica = node.config.mode() == Mode::Standalone && node.config.replicaof.is_some();
        node.log_as(as_replica, LogLevel::Notice, "Server initialized".into());
        node
    }

    /// Sets the process ID, for `INFO`.
    pub fn set_process_id(&mut self, id: u32) {
        self.process.id = id;
    }

    /// Sets the driver's meters. Without them, durations and memory are reported as zero.
    pub fn set_meters(&mut self, meters: Box<dyn Meters>) {
        self.resource_usage = resource_usage::ResourceUsage::new(meters);
    }

    /// Sets the interface through which `CONFIG SET` changes the process. By default only `Config` changes.
    pub fn set_host(&mut self, host: Box<dyn Host>) {
        self.process.host = host;
    }

    fn is_sentinel(&self) -> bool {
        self.config.mode() == Mode::Sentinel
    }

    /// The letter that marks this node's role in log lines.
    pub fn log_mark(&self) -> char {
        log_mark(&self.config, self.replication.is_replica())
    }

    /// Exits the process after a clean shutdown.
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
            let text = if exercise_calls::HAS_OWN_CODE { exercise_calls::with_credit(text) } else { text };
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

    /// Asks the driver to open a connection. Output is held until it is established.
    fn connect(&mut self, to: Endpoint, kind: conn::Kind) -> ConnId {
        let id = self.conns.open(kind, to.to_string(), String::new(), self.now);
        if let Some(conn) = self.conns.get_mut(id) {
            conn.target = Some(to.clone());
            (conn.authenticated, conn.connecting) = (true, true);
        }
        self.ask(Effect::Connect { conn: id, to });
        id
    }
}

fn log_mark(config: &Config, is_replica: bool) -> char {
    if is_replica { 'S' } else { config.mode().log_mark() }
}
