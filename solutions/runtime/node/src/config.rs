//! Configuration: one table of directives serves the file, the command line and `CONFIG`.
//!
//! Each directive is declared once, in [`table`](self), with its names, its parser and printer, and whether
//! it can change at run time. The table is used by:
//!
//! - a file in Redis's syntax, `ha-server node.conf`;
//! - flags, `--replicaof 127.0.0.1 7000`, which Redis treats as lines added at the end of the file;
//! - [`Config::set`], for `CONFIG SET`: all pairs of one call, or none of them;
//! - [`Config::get_matching`], for `CONFIG GET`.
//!
//! Old names (`slaveof`, `slave-read-only`, …) are accepted and shown wherever Redis does so. An unsupported
//! directive gets Redis's error for an unknown one.
//!
//! # Differences from Redis
//!
//! - Without a configuration file, `bind` is `127.0.0.1 -::1`, so that an exercise is not exposed to the
//!   network.
//! - Directives for features that do not exist here are validated and shown, but have no effect (see
//!   `ignored`). The startup log lists them. TLS and modules cannot safely be ignored, and get a specific
//!   error.
//! - Values must be UTF-8. Comments and `user` lines may use any encoding.
//! - Up to 20 invalid lines are reported at once. Include loops are rejected, and `databases` is at most
//!   1,048,576. Redis crashes in both cases.
//! - `CONFIG REWRITE` repeats a directive after an included file that sets it, even with its default value.
//!   In Redis, the included file's old value can return at the next start.
//! - Files that Redis 8 or Valkey 9 has rewritten can be read: their new names for old directives are
//!   accepted, and so are their new tuning directives and values, without effect. A setting that asks for
//!   behaviour which this server lacks, such as `preload-file` or `maxmemory-policy allkeys-lrm`, is refused
//!   as a setting of a newer server.
//! - After `rename-command`, a command from a master or an append-only file is also recognized by its
//!   original name. Redis writes that name itself, as in `DEL` for an expired key, and then cannot read it.

mod endpoints;
mod error;
mod file_only;
mod ignored;
mod limits;
mod load;
mod mode;
mod newer_values;
mod newer_versions;
mod process;
mod rewrite;
mod runtime;
mod structured_values;
mod table;
#[cfg(test)]
mod tests;
mod values;

use std::collections::BTreeMap;

use core_types::{Endpoint, LogLevel, Millis};
use keyspace::{Classes, Compact};

pub use endpoints::EndpointType;
pub use error::{LoadError, WrongLine, excerpt};
pub use limits::{Access, ClientsLimit, DisklessLoad, OutputLimit, Policy, PropagationError};
pub use load::Source;
pub use mode::Mode;
pub use process::{OomScoreMode, ShutdownOn, Supervised};
pub use runtime::Changed;
pub(crate) use runtime::failed;
pub(crate) use values::Choice;

use crate::table::Names;

/// The server's name, used where Redis prints `Redis`.
pub const NAME: &str = "ha-server";
/// Our own version. `INFO` and snapshots report the Redis version that we are compatible with.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The Redis release whose behaviour we follow. Clients and other nodes read it.
pub const REDIS_VERSION: &str = "7.0.15";

/// The words of the ACL rules of each user or role, by its name.
pub type RulesByName = BTreeMap<Vec<u8>, Vec<Vec<u8>>>;

/// Every directive's value. `Config::default()` suits a simulated node, which has no save points. A real
/// server gets its configuration from [`Config::for_server`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// Addresses to listen on. An address with a leading `-` is skipped if this machine does not have it. `*`
    /// is every IPv4 address and `::*` every IPv6 address.
    pub bind: Vec<String>,
    /// The source address of outgoing connections; empty to let the system choose.
    pub bind_source_addr: String,
    /// The TCP port to listen on; 0 disables TCP.
    pub port: u16,
    /// The length of the queue of connections that have not been accepted yet.
    pub tcp_backlog: u32,
    /// Without a password, accept only clients on this machine.
    pub protected_mode: bool,
    /// How many databases `SELECT` can choose from.
    pub databases: usize,
    /// The password clients must give, if any.
    pub requirepass: Option<String>,
    /// The password to authenticate to our master with, if any.
    pub masterauth: Option<String>,
    /// The user to authenticate to our master as, if not the default user.
    pub masteruser: Option<String>,
    /// Our master, if we are a replica. `REPLICAOF` updates this field.
    pub replicaof: Option<Endpoint>,
    /// Run in cluster mode.
    pub cluster_enabled: bool,
    /// The file that stores the cluster state, inside `dir`.
    pub cluster_config_file: String,
    /// A node that does not reply for this long is flagged PFAIL.
    pub cluster_node_timeout: Millis,
    /// The port of the cluster bus; 0 for `port` plus 10,000.
    pub cluster_port: u16,
    /// The IP address to announce, instead of the one that other nodes see.
    pub cluster_announce_ip: Option<String>,
    /// The client port to announce; 0 for `port`.
    pub cluster_announce_port: u16,
    /// The bus port to announce; 0 for the one we listen on.
    pub cluster_announce_bus_port: u16,
    /// Accepted without effect: there is no TLS.
    pub cluster_announce_tls_port: u16,
    /// A host name to announce in addition to the IP address.
    pub cluster_announce_hostname: Option<String>,
    /// Stop serving keys while any slot is not covered.
    pub cluster_require_full_coverage: bool,
    /// Serve reads from our own slots while the cluster is down.
    pub cluster_allow_reads_when_down: bool,
    /// Serve the shard channels of our own slots while the cluster is down.
    pub cluster_allow_pubsubshard_when_down: bool,
    /// A replica whose data is older than this many node timeouts does not fail over; 0 for no limit.
    pub cluster_replica_validity_factor: u32,
    /// How many replicas a master must keep when one migrates to an orphaned master.
    pub cluster_migration_barrier: u32,
    /// Disable automatic failover by this replica.
    pub cluster_replica_no_failover: bool,
    /// Allow replica migration, and let a master that loses all its slots become a replica.
    pub cluster_allow_replica_migration: bool,
    /// The limit on a bus link's output buffer, in bytes; 0 for no limit.
    pub cluster_link_sendbuf_limit: u64,
    /// The form of node addresses in replies to clients.
    pub cluster_preferred_endpoint_type: EndpointType,
    /// With `--sentinel`, the arguments of the `sentinel …` lines. `None` for a data node.
    pub sentinel: Option<Vec<Vec<String>>>,
    /// A replica refuses writes from its clients.
    pub replica_read_only: bool,
    /// A replica that has lost its master still serves reads, which may be stale.
    pub replica_serve_stale_data: bool,
    /// The IP address that a replica announces, instead of the one that its master sees.
    pub replica_announce_ip: Option<String>,
    /// The port that a replica announces to its master; 0 for `port`.
    pub replica_announce_port: u16,
    /// A replication link times out after this long without traffic.
    pub repl_timeout: Millis,
    /// How often a master sends `PING` down the stream.
    pub repl_ping_replica_period: Millis,
    /// Send snapshots with an EOF marker (`$EOF:`) instead of a length, to replicas that support it.
    pub repl_diskless_sync: bool,
    /// How long a master waits for more replicas before it starts a diskless sync.
    pub repl_diskless_sync_delay: Millis,
    /// Start the sync early once this many replicas are waiting; 0 to disable.
    pub repl_diskless_sync_max_replicas: usize,
    /// Accepted without effect on loading: a snapshot is always loaded as it arrives, alongside the old data.
    pub repl_diskless_load: DisklessLoad,
    /// Accepted without effect: output is always sent immediately.
    pub repl_disable_tcp_nodelay: bool,
    /// The size of the replication backlog in bytes.
    pub repl_backlog_size: usize,
    /// How long a master without replicas keeps its backlog; zero for no limit.
    pub repl_backlog_ttl: Millis,
    /// A master with fewer good replicas than this refuses writes; 0 to disable.
    pub min_replicas_to_write: usize,
    /// A replica counts as good if its last acknowledgement is at most this old.
    pub min_replicas_max_lag: Millis,
    /// How long a master waits for lagging replicas at shutdown.
    pub shutdown_timeout: Millis,
    /// Accepted without effect: a replica logs disk errors and continues.
    pub replica_ignore_disk_write_errors: bool,
    /// Accepted without effect: old data is always freed in the background.
    pub replica_lazy_flush: bool,
    /// Accepted without effect: snapshots for replicas are never written to disk.
    pub rdb_del_sync_files: bool,
    /// Sentinel promotes the replica with the lowest priority; 0 means never promote.
    pub replica_priority: u32,
    /// Sentinel reports this replica to clients.
    pub replica_announced: bool,
    /// A replica leaves eviction to its master.
    pub replica_ignore_maxmemory: bool,
    /// Whether a failed command from the master or the append-only file may be skipped.
    pub propagation_error_behavior: PropagationError,
    /// Close a client that is idle for this long; zero to disable.
    pub timeout: Millis,
    /// The TCP keepalive interval; zero to disable.
    pub tcp_keepalive: Millis,
    /// How many clients may be connected at once.
    pub maxclients: usize,
    /// The memory limit in bytes, above which keys are evicted or writes refused; 0 for no limit.
    pub maxmemory: u64,
    /// The eviction policy at `maxmemory`.
    pub maxmemory_policy: Policy,
    /// How many keys per database are sampled to choose one for eviction.
    pub maxmemory_samples: usize,
    /// How slowly the LFU counter of a frequently used key grows.
    pub lfu_log_factor: u32,
    /// The idle minutes after which a key's LFU counter decreases by one.
    pub lfu_decay_time: u32,
    /// The output buffer limits for normal clients, replicas and subscribers.
    pub client_output_buffer_limit: [OutputLimit; 3],
    /// The limit on each client's unprocessed input, in bytes.
    pub client_query_buffer_limit: usize,
    /// The `SLOWLOG` threshold in microseconds; negative to disable.
    pub slowlog_log_slower_than: i64,
    /// The maximum number of `SLOWLOG` entries.
    pub slowlog_max_len: usize,
    /// Keep a latency histogram for each command.
    pub latency_tracking: bool,
    /// The percentiles that `INFO latencystats` shows, separated by spaces.
    pub latency_percentiles: String,
    /// The `LATENCY` threshold in milliseconds; 0 to disable.
    pub latency_monitor_threshold: u64,
    /// Whether and how to set the process's OOM killer score.
    pub oom_score_adj: OomScoreMode,
    /// The scores for a master, a replica and a background child. This server has no child processes.
    pub oom_score_adj_values: [i32; 3],
    /// Who may use `DEBUG`.
    pub enable_debug_command: Access,
    /// Who may set `dir` and `dbfilename` while the node runs.
    pub enable_protected_configs: Access,
    /// Enables `PARTITION`. Redis has no such directive. It is set only at startup, and `CONFIG` hides it.
    pub enable_test_partition: bool,
    /// The limit on the total memory of all client buffers.
    pub maxmemory_clients: ClientsLimit,
    /// The size limits of the compact encodings.
    pub compact: Compact,
    /// The path of the configuration file, absolute if the driver knows it; empty for none.
    pub file: String,
    /// The longest string a client may send, in bytes.
    pub proto_max_bulk_len: usize,
    /// The classes of keyspace notifications, and the kinds of channel that they are published on.
    pub notify_keyspace_events: Classes,
    /// Lines below this level are not logged.
    pub loglevel: LogLevel,
    /// The log file; empty for standard output.
    pub logfile: String,
    /// The frequency of periodic tasks, per second.
    pub hz: u32,
    /// The working directory.
    pub dir: String,
    /// The snapshot's file name, inside `dir`.
    pub dbfilename: String,
    /// The file to write the process ID to; empty for none.
    pub pidfile: String,
    /// A Unix socket to listen on in addition; empty for none.
    pub unixsocket: String,
    /// The permissions of the Unix socket; 0 for the system's default.
    pub unixsocketperm: u32,
    /// Run as a daemon.
    pub daemonize: bool,
    /// The supervisor to notify when the process is ready.
    pub supervised: Supervised,
    /// Print a startup banner with mode, port and process ID, regardless of the log's destination.
    pub always_show_logo: bool,
    /// The shutdown options for SIGINT.
    pub shutdown_on_sigint: ShutdownOn,
    /// The shutdown options for SIGTERM.
    pub shutdown_on_sigterm: ShutdownOn,
    /// For tests: the delay per loaded key in microseconds. `-n` means one microsecond per `n` keys.
    pub key_load_delay: i32,
    /// For tests: the delay per key written to a snapshot, in microseconds.
    pub rdb_key_save_delay: i32,
    /// For tests: while loading, handle other events after this many bytes.
    pub loading_process_events_interval_bytes: usize,
    /// The command names, after `rename-command`.
    pub commands: Names,
    /// This is a real server, for which `bind` and `save` have Redis's defaults in a configuration file.
    pub defaults_of_redis: bool,
    /// When to save snapshots: (seconds, changes).
    pub save: Vec<(u64, u64)>,
    /// Refuse writes while the last save has failed, if there are save points.
    pub stop_writes_on_bgsave_error: bool,
    /// Keep an append-only file.
    pub appendonly: bool,
    /// The prefix of the file names of the append-only file's parts.
    pub appendfilename: String,
    /// The directory of the append-only file's parts, inside `dir`.
    pub appenddirname: String,
    /// When the append-only file is fsynced.
    pub appendfsync: Fsync,
    /// Rewrite the append-only file when it has grown by this percentage; 0 to disable.
    pub auto_aof_rewrite_percentage: u64,
    /// The minimum size for an automatic rewrite, in bytes.
    pub auto_aof_rewrite_min_size: u64,
    /// Load an append-only file that ends in the middle of a command.
    pub aof_load_truncated: bool,
    /// The lines `user name rule …`.
    pub users: RulesByName,
    /// The `user` lines of included files. A later line of the main file replaces one in `users`.
    pub included_users: RulesByName,
    /// Valkey's lines `role name rule …`.
    pub roles: RulesByName,
    /// The value of `--requirepass`, which overrides the file at the next start too. Empty for no password.
    pub requirepass_flag: Option<String>,
    /// The directives that included files set.
    pub included: Vec<&'static str>,
    /// The contents of the ACL file at startup.
    pub acl_file: Option<Vec<u8>>,
    /// The path of the ACL file, inside `dir`; empty for none.
    pub aclfile: String,
    /// A new user may access all channels.
    pub acl_opens_channels: bool,
    /// The maximum number of `ACL LOG` entries.
    pub acllog_max_len: usize,
    /// Write the base of the append-only file in RDB format instead of as commands.
    pub aof_use_rdb_preamble: bool,
    /// Write a timestamp to the append-only file once a second, for point-in-time recovery.
    pub aof_timestamp_enabled: bool,
    /// Keep the parts of the append-only file that a rewrite has replaced.
    pub aof_disable_auto_gc: bool,
    /// The values of the directives that have no effect here, by name. They are shown as they were set.
    pub ignored: BTreeMap<&'static str, String>,
    /// The values of newer servers, by directive, that are shown in place of the older values in use.
    pub newer_values: BTreeMap<&'static str, String>,
    /// Directives that were given, but do not apply in this [`Mode`].
    pub unused: Vec<&'static str>,
}

/// When the append-only file is fsynced.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fsync {
    /// Before each reply, so that an acknowledged write is never lost.
    Always,
    /// Once a second.
    EverySec,
    /// Never: the operating system decides when to flush.
    No,
}

impl Choice for Fsync {
    const WORDS: &'static [(&'static str, Self)] =
        &[("everysec", Self::EverySec), ("always", Self::Always), ("no", Self::No)];
}

impl Default for Config {
    fn default() -> Config {
        Config {
            bind: vec!["127.0.0.1".into(), "-::1".into()],
            bind_source_addr: String::new(),
            port: 6379,
            tcp_backlog: 511,
            protected_mode: true,
            databases: 16,
            requirepass: None,
            masterauth: None,
            masteruser: None,
            replicaof: None,
            cluster_enabled: false,
            cluster_config_file: "nodes.conf".into(),
            cluster_node_timeout: Millis::from_secs(15),
            cluster_port: 0,
            cluster_announce_ip: None,
            cluster_announce_port: 0,
            cluster_announce_bus_port: 0,
            cluster_announce_tls_port: 0,
            cluster_announce_hostname: None,
            cluster_require_full_coverage: true,
            cluster_allow_reads_when_down: false,
            cluster_allow_pubsubshard_when_down: true,
            cluster_replica_validity_factor: 10,
            cluster_migration_barrier: 1,
            cluster_replica_no_failover: false,
            cluster_allow_replica_migration: true,
            cluster_link_sendbuf_limit: 0,
            cluster_preferred_endpoint_type: EndpointType::Ip,
            sentinel: None,
            replica_read_only: true,
            replica_serve_stale_data: true,
            replica_announce_ip: None,
            replica_announce_port: 0,
            repl_timeout: Millis::from_secs(60),
            repl_ping_replica_period: Millis::from_secs(10),
            repl_diskless_sync: true,
            repl_diskless_sync_delay: Millis::from_secs(5),
            repl_diskless_sync_max_replicas: 0,
            repl_diskless_load: DisklessLoad::Disabled,
            repl_disable_tcp_nodelay: false,
            repl_backlog_size: 1 << 20,
            repl_backlog_ttl: Millis::from_secs(3600),
            min_replicas_to_write: 0,
            min_replicas_max_lag: Millis::from_secs(10),
            shutdown_timeout: Millis::from_secs(10),
            replica_ignore_disk_write_errors: false,
            replica_lazy_flush: false,
            rdb_del_sync_files: false,
            replica_priority: 100,
            replica_announced: true,
            replica_ignore_maxmemory: true,
            propagation_error_behavior: PropagationError::Ignore,
            timeout: Millis::ZERO,
            tcp_keepalive: Millis::from_secs(300),
            maxclients: 10_000,
            maxmemory: 0,
            maxmemory_policy: Policy::NoEviction,
            maxmemory_samples: 5,
            lfu_log_factor: 10,
            lfu_decay_time: 1,
            client_output_buffer_limit: OutputLimit::DEFAULT,
            client_query_buffer_limit: 1 << 30,
            slowlog_log_slower_than: 10_000,
            slowlog_max_len: 128,
            latency_tracking: true,
            latency_percentiles: "50 99 99.9".into(),
            latency_monitor_threshold: 0,
            oom_score_adj: OomScoreMode::No,
            oom_score_adj_values: [0, 200, 800],
            enable_debug_command: Access::No,
            enable_protected_configs: Access::No,
            enable_test_partition: false,
            maxmemory_clients: ClientsLimit::default(),
            compact: Compact::default(),
            notify_keyspace_events: Classes::NONE,
            file: String::new(),
            proto_max_bulk_len: 512 << 20,
            loglevel: LogLevel::Notice,
            logfile: String::new(),
            hz: 10,
            dir: String::new(),
            dbfilename: "dump.rdb".into(),
            pidfile: String::new(),
            unixsocket: String::new(),
            unixsocketperm: 0,
            daemonize: false,
            supervised: Supervised::No,
            always_show_logo: false,
            shutdown_on_sigint: ShutdownOn::default(),
            shutdown_on_sigterm: ShutdownOn::default(),
            key_load_delay: 0,
            rdb_key_save_delay: 0,
            loading_process_events_interval_bytes: 2 << 20,
            commands: Names::default(),
            defaults_of_redis: false,
            save: Vec::new(),
            stop_writes_on_bgsave_error: true,
            appendonly: false,
            appendfilename: "appendonly.aof".into(),
            appenddirname: "appendonlydir".into(),
            appendfsync: Fsync::EverySec,
            auto_aof_rewrite_percentage: 100,
            auto_aof_rewrite_min_size: 64 << 20,
            aof_load_truncated: true,
            users: BTreeMap::new(),
            included_users: BTreeMap::new(),
            roles: BTreeMap::new(),
            requirepass_flag: None,
            included: Vec::new(),
            acl_file: None,
            aclfile: String::new(),
            acl_opens_channels: false,
            acllog_max_len: 128,
            aof_use_rdb_preamble: true,
            aof_timestamp_enabled: false,
            aof_disable_auto_gc: false,
            ignored: BTreeMap::new(),
            newer_values: BTreeMap::new(),
            unused: Vec::new(),
        }
    }
}

impl Config {
    /// Warnings about this configuration, one log line each.
    pub fn notes(&self) -> Vec<String> {
        let lines = [
            ("These directives are taken and have no effect here", self.without_effect()),
            (
                "These directives have a value of a newer server, and use the closest older one",
                self.newer_values.keys().copied().collect(),
            ),
            ("A sentinel has no data, and takes no notice of these directives", self.unused.clone()),
        ];
        let lines = lines.into_iter().filter(|(_, names)| !names.is_empty());
        lines.map(|(text, names)| format!("{text}: {}", names.join(", "))).collect()
    }
}
