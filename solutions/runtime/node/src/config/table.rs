use core_types::Millis;

use super::Config;
use super::endpoints::announced_name;
use super::error::ValueError;
use super::ignored::{IGNORED, ValueKind};
use super::limits;
use super::newer_values;
use super::newer_versions::{self, NEWER};
use super::process;
use super::structured_values::{
    any_text, plain_append_name, plain_file_name, plain_folder_name, set_bind, set_events, set_replicaof,
    set_save, show_replicaof, show_save,
};
use super::values::{self, Choice};

pub(super) struct Directive {
    pub(super) name: &'static str,
    pub(super) change: Change,
    /// `CONFIG GET` patterns do not match a hidden directive, such as one for tests.
    pub(super) hidden: bool,
    pub(super) kind: Kind,
}

/// When a directive can be set.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    /// At any time.
    Any,
    /// Only at startup.
    AtStart,
    /// At run time only if `enable-protected-configs` allows it. These directives control file locations.
    Protected,
}

pub(super) enum Kind {
    /// Takes one word.
    Word { get: fn(&Config) -> String, set: fn(&mut Config, &str) -> Result<(), ValueError> },
    /// An integer in a range. With `memory`, it is a byte count with an optional unit.
    Number { get: fn(&Config) -> i64, set: fn(&mut Config, i64), min: i64, max: i64, memory: bool },
    /// Validated, stored and shown, but without effect, because the feature does not exist here.
    Ignored { name: &'static str, shape: ValueKind, default: &'static str },
    /// A directive of a newer server that is accepted only with this value, its default.
    OnlyDefault(&'static str),
    /// Takes several words, or one argument that holds them.
    Words { get: fn(&Config) -> String, set: fn(&mut Config, &[&str]) -> Result<(), ValueError> },
}

/// The old and current names of the directives that Redis has renamed.
const ALIASES: &[(&str, &str)] = &[
    ("cluster-slave-no-failover", "cluster-replica-no-failover"),
    ("cluster-slave-validity-factor", "cluster-replica-validity-factor"),
    ("hash-max-ziplist-entries", "hash-max-listpack-entries"),
    ("hash-max-ziplist-value", "hash-max-listpack-value"),
    ("list-max-ziplist-size", "list-max-listpack-size"),
    ("lua-time-limit", "busy-reply-threshold"),
    ("min-slaves-max-lag", "min-replicas-max-lag"),
    ("min-slaves-to-write", "min-replicas-to-write"),
    ("repl-ping-slave-period", "repl-ping-replica-period"),
    ("slave-announce-ip", "replica-announce-ip"),
    ("slave-announce-port", "replica-announce-port"),
    ("slave-ignore-maxmemory", "replica-ignore-maxmemory"),
    ("slave-lazy-flush", "replica-lazy-flush"),
    ("slave-priority", "replica-priority"),
    ("slave-read-only", "replica-read-only"),
    ("slave-serve-stale-data", "replica-serve-stale-data"),
    ("slaveof", "replicaof"),
    ("zset-max-ziplist-entries", "zset-max-listpack-entries"),
    ("zset-max-ziplist-value", "zset-max-listpack-value"),
];

impl Directive {
    /// The directive's old name, if it has been renamed.
    pub(super) fn alias(&self) -> Option<&'static str> {
        ALIASES.iter().find(|(_, current)| *current == self.name).map(|(old, _)| *old)
    }

    /// The value as `CONFIG GET` prints it.
    pub(super) fn show(&self, config: &Config) -> String {
        if let Some(value) = config.newer_values.get(self.name) {
            return value.clone();
        }
        match self.kind {
            Kind::OnlyDefault(default) => default.to_owned(),
            Kind::Word { get, .. } | Kind::Words { get, .. } => get(config),
            Kind::Number { get, .. } => get(config).to_string(),
            Kind::Ignored { name, default, .. } => {
                config.ignored.get(name).map_or_else(|| default.to_owned(), Clone::clone)
            }
        }
    }

    /// Does the directive take several words, possibly in one argument?
    pub(super) fn takes_words(&self) -> bool {
        matches!(self.kind, Kind::Words { .. } | Kind::Ignored { shape: ValueKind::Words(_), .. })
    }

    /// Sets the directive from the single argument of `CONFIG SET`. An error leaves `config` unchanged.
    pub(super) fn set_value(&self, config: &mut Config, value: &str) -> Result<(), ValueError> {
        match self.takes_words() {
            true => self.set(config, &value.split(' ').collect::<Vec<_>>()),
            false => self.set(config, &[value]),
        }
    }

    /// Sets the directive from the words after its name. An error leaves `config` unchanged.
    pub(super) fn set(&self, config: &mut Config, words: &[&str]) -> Result<(), ValueError> {
        if let Some(older) = newer_values::replacement(self.name, words)? {
            self.parse(config, &[&older])?;
            config.newer_values.insert(self.name, words.join(" "));
        } else {
            self.parse(config, words)?;
            config.newer_values.remove(self.name);
        }
        Ok(())
    }

    /// Parses and stores a value, as the directive's [`Kind`] describes.
    fn parse(&self, config: &mut Config, words: &[&str]) -> Result<(), ValueError> {
        match (&self.kind, words) {
            (Kind::OnlyDefault(default), [word]) if word.eq_ignore_ascii_case(default) => {}
            (Kind::OnlyDefault(_), [word]) => return Err(ValueError::newer(self.name, word)),
            (Kind::Words { set, .. }, _) => set(config, words)?,
            (Kind::Ignored { name, shape, .. }, _) => drop(config.ignored.insert(name, shape.read(words)?)),
            (Kind::Word { set, .. }, [word]) => set(config, word)?,
            (&Kind::Number { set, min, max, memory, .. }, [word]) => {
                let number = if memory { values::memory(word)? } else { values::integer(word)? };
                // As in Redis, a size that overflows 64 bits is reported as out of range.
                set(config, values::in_range(number, min, max)?);
            }
            _ => return Err(ValueError::ArgumentCount),
        }
        Ok(())
    }
}

/// All directives, including those without effect.
pub(super) fn all() -> impl Iterator<Item = &'static Directive> {
    DIRECTIVES.iter().chain(IGNORED).chain(NEWER)
}

/// Finds a directive by its current, older or newer name, ignoring case.
pub(super) fn find(name: &str) -> Option<&'static Directive> {
    let name = newer_versions::name_in_redis_7(name);
    let name = ALIASES.iter().find(|(old, _)| old.eq_ignore_ascii_case(name)).map_or(name, |(_, new)| new);
    all().find(|directive| directive.name.eq_ignore_ascii_case(name))
}

/// A C `int`'s largest value: the upper bound of most numbers in Redis's own table.
pub(super) const INT_MAX: i64 = i32::MAX as i64;

/// The limit on `databases`. Even an empty database takes about 200 bytes.
const MAX_DATABASES: i64 = 1 << 20;

pub(super) const fn directive(name: &'static str, change: Change, kind: Kind) -> Directive {
    Directive { name, change, hidden: false, kind }
}

pub(super) const fn hidden(directive: Directive) -> Directive {
    Directive { hidden: true, ..directive }
}

macro_rules! yes_no {
    ($field:ident) => {
        Kind::Word {
            get: |config| values::show_yes_or_no(config.$field),
            set: |config, word| values::yes_or_no(word).map(|value| config.$field = value),
        }
    };
}

/// A field whose type is a [`Choice`].
macro_rules! choice {
    ($field:ident) => {
        Kind::Word {
            get: |config| config.$field.word().to_owned(),
            set: |config, word| Choice::read(word).map(|value| config.$field = value),
        }
    };
}

macro_rules! number {
    ($($field:tt).+, $min:expr, $max:expr) => {
        Kind::Number {
            get: |config| config.$($field).+ as i64,
            set: |config, value| config.$($field).+ = value as _,
            min: $min,
            max: $max,
            memory: false,
        }
    };
}

/// Makes a number directive accept memory units.
const fn memory(mut number: Kind) -> Kind {
    if let Kind::Number { memory, .. } = &mut number {
        *memory = true;
    }
    number
}

/// A duration that is written in seconds.
macro_rules! seconds {
    ($field:ident, $min:expr) => {
        Kind::Number {
            get: |config| config.$field.as_secs() as i64,
            set: |config, value| config.$field = Millis::from_secs(value as u64),
            min: $min,
            max: INT_MAX,
            memory: false,
        }
    };
}

macro_rules! text {
    ($field:ident) => {
        text!($field, any_text)
    };
    ($field:ident, $check:expr) => {
        Kind::Word {
            get: |config| config.$field.clone(),
            set: |config, word| $check(word).map(|()| config.$field = word.to_owned()),
        }
    };
}

/// An optional string. An empty value means `None`.
macro_rules! optional {
    ($field:ident) => {
        optional!($field, any_text)
    };
    ($field:ident, $check:expr) => {
        Kind::Word {
            get: |config| config.$field.clone().unwrap_or_default(),
            set: |config, word| {
                $check(word).map(|()| config.$field = (!word.is_empty()).then(|| word.to_owned()))
            },
        }
    };
}

use Change::{Any, AtStart, Protected};

/// Every directive that has an effect, in alphabetical order.
static DIRECTIVES: &[Directive] = &[
    directive(
        "acl-pubsub-default",
        Any,
        Kind::Word {
            get: |config| ["resetchannels", "allchannels"][usize::from(config.acl_opens_channels)].to_owned(),
            set: |config, word| {
                config.acl_opens_channels = values::index_in(word, &["allchannels", "resetchannels"])? == 0;
                Ok(())
            },
        },
    ),
    directive("aclfile", AtStart, text!(aclfile)),
    directive("acllog-max-len", Any, number!(acllog_max_len, 0, i64::MAX)),
    directive("always-show-logo", AtStart, yes_no!(always_show_logo)),
    directive("aof-disable-auto-gc", Any, yes_no!(aof_disable_auto_gc)),
    directive("aof-load-truncated", Any, yes_no!(aof_load_truncated)),
    directive("aof-timestamp-enabled", Any, yes_no!(aof_timestamp_enabled)),
    directive("aof-use-rdb-preamble", Any, yes_no!(aof_use_rdb_preamble)),
    directive("appenddirname", AtStart, text!(appenddirname, plain_folder_name)),
    directive("appendfilename", AtStart, text!(appendfilename, plain_append_name)),
    directive("appendfsync", Any, choice!(appendfsync)),
    directive("appendonly", Any, yes_no!(appendonly)),
    directive("auto-aof-rewrite-min-size", Any, memory(number!(auto_aof_rewrite_min_size, 0, i64::MAX))),
    directive("auto-aof-rewrite-percentage", Any, number!(auto_aof_rewrite_percentage, 0, INT_MAX)),
    directive("bind", Any, Kind::Words { get: |config| config.bind.join(" "), set: set_bind }),
    directive("bind-source-addr", Any, text!(bind_source_addr)),
    directive(
        "client-output-buffer-limit",
        Any,
        Kind::Words { get: limits::show_output_limits, set: limits::set_output_limits },
    ),
    directive(
        "client-query-buffer-limit",
        Any,
        memory(number!(client_query_buffer_limit, 1 << 20, i64::MAX)),
    ),
    directive("cluster-allow-pubsubshard-when-down", Any, yes_no!(cluster_allow_pubsubshard_when_down)),
    directive("cluster-allow-reads-when-down", Any, yes_no!(cluster_allow_reads_when_down)),
    directive("cluster-allow-replica-migration", Any, yes_no!(cluster_allow_replica_migration)),
    directive("cluster-announce-bus-port", Any, number!(cluster_announce_bus_port, 0, 65535)),
    directive("cluster-announce-hostname", Any, optional!(cluster_announce_hostname, announced_name)),
    directive("cluster-announce-ip", Any, optional!(cluster_announce_ip)),
    directive("cluster-announce-port", Any, number!(cluster_announce_port, 0, 65535)),
    directive("cluster-announce-tls-port", Any, number!(cluster_announce_tls_port, 0, 65535)),
    directive("cluster-config-file", AtStart, text!(cluster_config_file)),
    directive("cluster-enabled", AtStart, yes_no!(cluster_enabled)),
    directive("cluster-link-sendbuf-limit", Any, memory(number!(cluster_link_sendbuf_limit, 0, i64::MAX))),
    directive("cluster-migration-barrier", Any, number!(cluster_migration_barrier, 0, INT_MAX)),
    directive("cluster-node-timeout", Any, number!(cluster_node_timeout.0, 0, i64::MAX)),
    directive("cluster-port", AtStart, number!(cluster_port, 0, 65535)),
    directive("cluster-preferred-endpoint-type", Any, choice!(cluster_preferred_endpoint_type)),
    directive("cluster-replica-no-failover", Any, yes_no!(cluster_replica_no_failover)),
    directive("cluster-replica-validity-factor", Any, number!(cluster_replica_validity_factor, 0, INT_MAX)),
    directive("cluster-require-full-coverage", Any, yes_no!(cluster_require_full_coverage)),
    directive("daemonize", AtStart, yes_no!(daemonize)),
    directive("databases", AtStart, number!(databases, 1, MAX_DATABASES)),
    directive("dbfilename", Protected, text!(dbfilename, plain_file_name)),
    directive("dir", Protected, text!(dir)),
    directive("enable-debug-command", AtStart, choice!(enable_debug_command)),
    directive("enable-protected-configs", AtStart, choice!(enable_protected_configs)),
    directive("hash-max-listpack-entries", Any, number!(compact.hash_entries, 0, i64::MAX)),
    directive("hash-max-listpack-value", Any, memory(number!(compact.hash_value, 0, i64::MAX))),
    directive(
        "hz",
        Any,
        Kind::Number {
            get: |config| config.hz.into(),
            // Redis silently clamps the value to `CONFIG_MIN_HZ` and `CONFIG_MAX_HZ`.
            set: |config, value| config.hz = value.clamp(1, 500) as u32,
            min: 0,
            max: INT_MAX,
            memory: false,
        },
    ),
    hidden(directive("key-load-delay", Any, number!(key_load_delay, i32::MIN as i64, INT_MAX))),
    directive("latency-monitor-threshold", Any, number!(latency_monitor_threshold, 0, i64::MAX)),
    directive("latency-tracking", Any, yes_no!(latency_tracking)),
    directive(
        "latency-tracking-info-percentiles",
        Any,
        Kind::Words {
            get: |config| config.latency_percentiles.clone(),
            set: |config, words| values::percentiles(words).map(|shown| config.latency_percentiles = shown),
        },
    ),
    directive("lfu-decay-time", Any, number!(lfu_decay_time, 0, INT_MAX)),
    directive("lfu-log-factor", Any, number!(lfu_log_factor, 0, INT_MAX)),
    directive("list-max-listpack-size", Any, number!(compact.list_node, i32::MIN as i64, INT_MAX)),
    hidden(directive(
        "loading-process-events-interval-bytes",
        Any,
        memory(number!(loading_process_events_interval_bytes, 1024, INT_MAX)),
    )),
    directive("logfile", AtStart, text!(logfile)),
    directive("loglevel", Any, choice!(loglevel)),
    directive("masterauth", Any, optional!(masterauth)),
    directive("masteruser", Any, optional!(masteruser)),
    directive("maxclients", Any, number!(maxclients, 1, u32::MAX as i64)),
    directive("maxmemory", Any, memory(number!(maxmemory, 0, i64::MAX))),
    directive(
        "maxmemory-clients",
        Any,
        Kind::Words { get: |config| config.maxmemory_clients.to_string(), set: limits::set_clients_limit },
    ),
    directive("maxmemory-policy", Any, choice!(maxmemory_policy)),
    directive("maxmemory-samples", Any, number!(maxmemory_samples, 1, INT_MAX)),
    directive("min-replicas-max-lag", Any, seconds!(min_replicas_max_lag, 0)),
    directive("min-replicas-to-write", Any, number!(min_replicas_to_write, 0, INT_MAX)),
    directive(
        "notify-keyspace-events",
        Any,
        Kind::Words { get: |config| config.notify_keyspace_events.to_string(), set: set_events },
    ),
    directive("oom-score-adj", Any, choice!(oom_score_adj)),
    directive(
        "oom-score-adj-values",
        Any,
        Kind::Words {
            get: |config| config.oom_score_adj_values.map(|score| score.to_string()).join(" "),
            set: process::set_oom_scores,
        },
    ),
    directive("pidfile", AtStart, text!(pidfile)),
    directive("port", Any, number!(port, 0, 65535)),
    directive("propagation-error-behavior", Any, choice!(propagation_error_behavior)),
    directive("protected-mode", Any, yes_no!(protected_mode)),
    directive("proto-max-bulk-len", Any, memory(number!(proto_max_bulk_len, 1 << 20, i64::MAX))),
    directive("rdb-del-sync-files", Any, yes_no!(rdb_del_sync_files)),
    hidden(directive("rdb-key-save-delay", Any, number!(rdb_key_save_delay, i32::MIN as i64, INT_MAX))),
    directive(
        "repl-backlog-size",
        Any,
        Kind::Number {
            get: |config| config.repl_backlog_size as i64,
            // Redis silently raises the value to `CONFIG_REPL_BACKLOG_MIN_SIZE`.
            set: |config, value| config.repl_backlog_size = value.max(16 * 1024) as usize,
            min: 1,
            max: i64::MAX,
            memory: true,
        },
    ),
    directive(
        "repl-backlog-ttl",
        Any,
        Kind::Number {
            get: |config| config.repl_backlog_ttl.as_secs() as i64,
            // Saturating is harmless: the maximum is millions of years.
            set: |config, value| config.repl_backlog_ttl = Millis((value as u64).saturating_mul(1000)),
            min: 0,
            max: i64::MAX,
            memory: false,
        },
    ),
    directive("repl-disable-tcp-nodelay", Any, yes_no!(repl_disable_tcp_nodelay)),
    directive("repl-diskless-load", Any, choice!(repl_diskless_load)),
    directive("repl-diskless-sync", Any, yes_no!(repl_diskless_sync)),
    directive("repl-diskless-sync-delay", Any, seconds!(repl_diskless_sync_delay, 0)),
    directive("repl-diskless-sync-max-replicas", Any, number!(repl_diskless_sync_max_replicas, 0, INT_MAX)),
    directive("repl-ping-replica-period", Any, seconds!(repl_ping_replica_period, 1)),
    directive("repl-timeout", Any, seconds!(repl_timeout, 1)),
    directive("replica-announce-ip", Any, optional!(replica_announce_ip)),
    directive("replica-announce-port", Any, number!(replica_announce_port, 0, 65535)),
    directive("replica-announced", Any, yes_no!(replica_announced)),
    directive("replica-ignore-disk-write-errors", Any, yes_no!(replica_ignore_disk_write_errors)),
    directive("replica-ignore-maxmemory", Any, yes_no!(replica_ignore_maxmemory)),
    directive("replica-lazy-flush", Any, yes_no!(replica_lazy_flush)),
    directive("replica-priority", Any, number!(replica_priority, 0, INT_MAX)),
    directive("replica-read-only", Any, yes_no!(replica_read_only)),
    directive("replica-serve-stale-data", Any, yes_no!(replica_serve_stale_data)),
    directive("replicaof", AtStart, Kind::Words { get: show_replicaof, set: set_replicaof }),
    directive("requirepass", Any, optional!(requirepass)),
    directive("save", Any, Kind::Words { get: show_save, set: set_save }),
    directive("set-max-intset-entries", Any, number!(compact.set_intset, 0, i64::MAX)),
    directive(
        "shutdown-on-sigint",
        Any,
        Kind::Words {
            get: |config| config.shutdown_on_sigint.show(),
            set: |config, words| process::set_shutdown(&mut config.shutdown_on_sigint, words),
        },
    ),
    directive(
        "shutdown-on-sigterm",
        Any,
        Kind::Words {
            get: |config| config.shutdown_on_sigterm.show(),
            set: |config, words| process::set_shutdown(&mut config.shutdown_on_sigterm, words),
        },
    ),
    directive("shutdown-timeout", Any, seconds!(shutdown_timeout, 0)),
    directive("slowlog-log-slower-than", Any, number!(slowlog_log_slower_than, -1, i64::MAX)),
    directive("slowlog-max-len", Any, number!(slowlog_max_len, 0, i64::MAX)),
    directive("stop-writes-on-bgsave-error", Any, yes_no!(stop_writes_on_bgsave_error)),
    directive("supervised", AtStart, choice!(supervised)),
    directive("tcp-backlog", AtStart, number!(tcp_backlog, 0, INT_MAX)),
    directive("tcp-keepalive", Any, seconds!(tcp_keepalive, 0)),
    directive("timeout", Any, seconds!(timeout, 0)),
    directive("unixsocket", AtStart, text!(unixsocket)),
    directive(
        "unixsocketperm",
        AtStart,
        Kind::Words { get: |config| format!("{:o}", config.unixsocketperm), set: process::set_permissions },
    ),
    directive("zset-max-listpack-entries", Any, number!(compact.zset_entries, 0, i64::MAX)),
    directive("zset-max-listpack-value", Any, memory(number!(compact.zset_value, 0, i64::MAX))),
];
