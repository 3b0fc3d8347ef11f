//! Directives that Redis 8 and Valkey 9 write to a configuration file, and that Redis 7.0 does not know.
//!
//! Most of them tune a feature that does not exist here, and are accepted without effect. Ignoring one that
//! changes addresses, access, elections or data would do harm, so such a directive must keep its default
//! value. For new values of old directives, see `newer_values`.

use super::ignored::{ValueKind, ignored};
use super::table::{Change, Directive, Kind, directive, hidden};

/// With `yes`, Redis 8.12 refuses to start a cluster node without TLS. Outside a cluster it has no effect.
pub(super) const BUS_PROTECTION: &str = "cluster-bus-port-protected-mode";

/// An option of `sentinel` lines that affects only TLS links, which do not exist here.
pub(super) const SENTINEL_TLS_OPTION: &str = "tls-verify-hostnames";

/// New names of old directives. `CONFIG REWRITE` of a newer server replaces the old name in the file.
const RENAMED: [(&str, &str); 8] = [
    ("aof-rewrite-cpulist", "aof_rewrite_cpulist"),
    ("bgsave-cpulist", "bgsave_cpulist"),
    ("bio-cpulist", "bio_cpulist"),
    ("commandlog-execution-slower-than", "slowlog-log-slower-than"),
    ("commandlog-slow-execution-max-len", "slowlog-max-len"),
    ("primaryauth", "masterauth"),
    ("primaryuser", "masteruser"),
    ("server-cpulist", "server_cpulist"),
];

/// The name that a directive has in Redis 7.0.
pub(super) fn name_in_redis_7(name: &str) -> &str {
    RENAMED.iter().find(|(new, _)| new.eq_ignore_ascii_case(name)).map_or(name, |(_, old)| old)
}

/// A newer tuning directive. It is hidden, so that `CONFIG GET *` lists the same names as in Redis 7.0.
const fn tuning(name: &'static str, default: &'static str) -> Directive {
    hidden(ignored(name, Change::AtStart, ValueKind::Text, default))
}

/// A newer tuning directive that takes several words.
const fn tuning_list(name: &'static str, default: &'static str) -> Directive {
    hidden(ignored(name, Change::AtStart, ValueKind::Words(|words| Ok(words.join(" "))), default))
}

/// A newer directive whose default value describes what this server does. Any other value is refused.
const fn only_default(name: &'static str, default: &'static str) -> Directive {
    hidden(directive(name, Change::Any, Kind::OnlyDefault(default)))
}

/// All newer directives. The startup log lists those with non-default values.
pub(super) static NEWER: &[Directive] = &[
    hidden(ignored(BUS_PROTECTION, Change::AtStart, ValueKind::YesNo, "no")),
    only_default("bitmap-default-roaring", "no"),
    only_default("client-default-resp", "2"),
    only_default("cluster-announce-client-ipv4", ""),
    only_default("cluster-announce-client-ipv6", ""),
    only_default("cluster-announce-client-port", "0"),
    only_default("cluster-announce-client-tls-port", "0"),
    // `valkey-cli` 9 reads this directive, because a Valkey 9 cluster can have several databases.
    only_default("cluster-databases", "1"),
    only_default("cluster-replica-priority", "0"),
    only_default("config-rewrite-source-aware", "no"),
    only_default("hash-seed", ""),
    only_default("import-mode", "no"),
    only_default("lazyexpire-nested-arbitrary-keys", "yes"),
    only_default("maxclients-reserved", "0"),
    only_default("preload-file", ""),
    only_default("rdma-port", "0"),
    only_default("unixsocketgroup", ""),
    tuning("active-defrag-cycle-us", "500"),
    tuning("aof-load-corrupt-tail-max-size", "0"),
    tuning("array-slice-size", "4096"),
    tuning("array-sparse-kmax", "10"),
    tuning("array-sparse-kmin", "5"),
    tuning("availability-zone", ""),
    tuning("backup-sealed-ttl", "0"),
    tuning("backupdirname", "backupdir"),
    tuning("cluster-announce-human-nodename", ""),
    tuning("cluster-blacklist-ttl", "60"),
    tuning("cluster-compatibility-sample-ratio", "0"),
    tuning("cluster-config-save-behavior", "sync"),
    tuning("cluster-manual-failover-timeout", "5000"),
    tuning("cluster-message-gossip-perc", "10"),
    tuning("cluster-ping-interval", "0"),
    tuning("cluster-slot-migration-handoff-max-lag-bytes", "1048576"),
    tuning("cluster-slot-migration-log-max-len", "1000"),
    tuning("cluster-slot-migration-max-archived-tasks", "32"),
    tuning("cluster-slot-migration-sync-buffer-drain-timeout", "60000"),
    tuning("cluster-slot-migration-write-pause-timeout", "10000"),
    tuning_list("cluster-slot-stats-enabled", "no"),
    tuning("commandlog-large-reply-max-len", "128"),
    tuning("commandlog-large-request-max-len", "128"),
    tuning("commandlog-reply-larger-than", "1048576"),
    tuning("commandlog-request-larger-than", "1048576"),
    tuning("debug-context", ""),
    tuning("dual-channel-replication-enabled", "no"),
    tuning("enable-debug-assert", "no"),
    tuning("events-per-io-thread", "2"),
    tuning("extended-redis-compatibility", "no"),
    tuning("forkless-infrastructure-enabled", "no"),
    tuning("forkless-policy", "require-fork"),
    tuning("hash-max-template-entries", "0"),
    tuning("hash-min-template-entries", "0"),
    tuning("hash-rdb-load-max-template-entries", "0"),
    tuning("hash-rdb-load-min-template-entries", "0"),
    tuning("hash-rdb-load-template-disassembly-threshold", "0"),
    tuning("hide-user-data-from-log", "no"),
    tuning("hotkeys-sampling-percentage", "1"),
    tuning("hotkeys-top-k", "0"),
    tuning("hotkeys-window-seconds", "1"),
    tuning("io-threads-always-active", "no"),
    tuning_list("io-threads-client-types", "all"),
    tuning("key-memory-histograms", "no"),
    tuning("locale-collate", ""),
    tuning("log-format", "legacy"),
    tuning("log-timestamp-format", "legacy"),
    tuning("lookahead", "16"),
    tuning("lua-enable-deprecated-api", "no"),
    tuning("lua-enable-insecure-api", "no"),
    tuning("max-new-connections-per-cycle", "10"),
    tuning("max-new-tls-connections-per-cycle", "1"),
    tuning("maxmemory-scripts", "0"),
    tuning("min-io-threads-avoid-copy-reply", "7"),
    tuning("min-string-size-avoid-copy-reply", "16384"),
    tuning("min-string-size-avoid-copy-reply-threaded", "65536"),
    tuning("mptcp", "no"),
    tuning("off-cpu-tracking", "yes"),
    tuning("prefetch-batch-max-size", "16"),
    tuning("priority-preemptive-poll-interval-us", "2000"),
    tuning("priority-subnets", ""),
    tuning("rdb-version-check", "strict"),
    tuning_list("rdma-bind", ""),
    tuning("rdma-completion-vector", "-1"),
    tuning("rdma-rx-size", "1048576"),
    // Redis takes a level, and Valkey the name of an algorithm.
    tuning("repl-compression", "no"),
    tuning("repl-compression-max-latency", "100"),
    tuning("repl-mptcp", "no"),
    tuning("repl-rdb-channel", "yes"),
    tuning("repl-throttling-enabled", "no"),
    tuning("replica-full-sync-buffer-limit", "0"),
    tuning("req-res-logfile", ""),
    tuning("set-max-listpack-entries", "128"),
    tuning("set-max-listpack-value", "64"),
    tuning("slot-migration-max-failover-repl-bytes", "0"),
    tuning("slowlog-entry-max-argc", "32"),
    tuning("slowlog-entry-max-string-len", "128"),
    tuning("stream-idmp-duration", "100"),
    tuning("stream-idmp-maxsize", "100"),
    tuning("stream-stats", "no"),
    tuning("tls-alt-cert-file", ""),
    tuning("tls-alt-key-file", ""),
    tuning("tls-alt-key-file-pass", ""),
    tuning("tls-auth-clients-user", "off"),
    tuning("tls-auto-reload-interval", "0"),
    tuning("tls-expected-peer-name", ""),
    tuning("tls-groups", ""),
    tuning("vset-force-single-threaded-execution", "no"),
];
