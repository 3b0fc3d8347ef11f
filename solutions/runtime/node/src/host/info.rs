//! `INFO`: the fields that operators, tools and other nodes read, in Redis's names and order.

use core_types::Millis;
use keyspace::Keyspace;

use crate::config::{Choice, REDIS_VERSION};
use crate::host::Node;
use crate::host::exercise_calls;
use crate::host::memory_overhead::MemoryOverhead;
use crate::host::pubsub::Space;

/// Redis's sections in Redis's order, followed by our own.
const SECTIONS: [&str; 15] = [
    "server",
    "clients",
    "memory",
    "persistence",
    "stats",
    "replication",
    "cpu",
    "modules",
    "commandstats",
    "errorstats",
    "latencystats",
    "cluster",
    "keyspace",
    "sentinel",
    "exercises",
];

/// Sections that are not shown by default.
const ON_DEMAND: [&str; 2] = ["commandstats", "latencystats"];

/// Fields about forks, scripts, functions, modules, defragmentation and I/O threads, by section. This server
/// has none of these, so they are always 0. Monitoring tools expect the fields.
const ALWAYS_ZERO: [(&str, &[&str]); 3] = [
    (
        "memory",
        &[
            "used_memory_vm_eval",
            "used_memory_scripts_eval",
            "used_memory_vm_functions",
            "used_memory_vm_total",
            "used_memory_functions",
        ],
    ),
    (
        "persistence",
        &[
            "current_cow_peak",
            "current_cow_size",
            "current_cow_size_age",
            "rdb_last_cow_size",
            "aof_last_cow_size",
            "module_fork_in_progress",
            "module_fork_last_cow_size",
        ],
    ),
    (
        "stats",
        &[
            "total_active_defrag_time",
            "current_active_defrag_time",
            "active_defrag_hits",
            "active_defrag_misses",
            "active_defrag_key_hits",
            "active_defrag_key_misses",
            "io_threaded_reads_processed",
            "io_threaded_writes_processed",
        ],
    ),
];

impl Node {
    /// The text of `INFO` for these lower-case section names. An empty list selects the default sections.
    pub(crate) fn info(&self, wanted: &[String]) -> String {
        let asked = |words: &[&str]| wanted.iter().any(|word| words.contains(&word.as_str()));
        let all = asked(&["all", "everything"]);
        let default = wanted.is_empty() || asked(&["default"]);
        // Do not reserve capacity: it would count towards the reported memory.
        let mut text = String::new();
        for section in SECTIONS {
            let on_sentinel =
                ["server", "clients", "cpu", "stats", "sentinel", "exercises"].contains(&section);
            if (section == "exercises" && !exercise_calls::HAS_OWN_CODE)
                || (self.sentinel.is_some() && !on_sentinel)
                || (self.sentinel.is_none() && section == "sentinel")
            {
                continue;
            }
            let shown = all || (default && !ON_DEMAND.contains(&section)) || asked(&[section]);
            // Redis includes the modules section in `everything`, but not in `all`.
            if !shown || (section == "modules" && asked(&["all"]) && !asked(&["everything", "modules"])) {
                continue;
            }
            if !text.is_empty() {
                text.push_str("\r\n");
            }
            let heading = match section {
                "cpu" => "CPU".to_string(),
                _ => section[..1].to_ascii_uppercase() + &section[1..],
            };
            text.extend(["# ", &heading, "\r\n"]);
            for (name, value) in self.section(section) {
                text.extend([&name, ":", &value, "\r\n"]);
            }
            let absent = ALWAYS_ZERO.iter().filter(|(of, _)| *of == section);
            for name in absent.flat_map(|(_, names)| names.iter()) {
                text.extend([name, ":0\r\n"]);
            }
        }
        text
    }

    fn section(&self, name: &str) -> Vec<(String, String)> {
        match name {
            "server" => self.info_server(),
            "clients" => self.info_clients(),
            "memory" => self.info_memory(),
            "persistence" => self.persistence.info(
                self.now,
                &self.config,
                self.reports_sync_load(),
                self.is_async_loading(),
                |path| self.resource_usage.meters.file_size(path),
            ),
            "stats" => self.info_stats(),
            "replication" => self.replication.info(self.now, &self.config, self.persistence.started_empty),
            "cpu" => self.resource_usage.cpu_info(),
            "modules" => Vec::new(),
            "sentinel" => {
                self.sentinel.as_ref().map_or_else(Vec::new, |watcher| watcher.machine.info(self.now))
            }
            "commandstats" => self.stats.command_info(),
            "latencystats" => self.stats.latency_info(&self.config.latency_percentiles),
            "errorstats" => {
                let errors = self.stats.errors.iter();
                errors.map(|(word, count)| (format!("errorstat_{word}"), format!("count={count}"))).collect()
            }
            "exercises" => exercise_calls::info(),
            "cluster" => fields([("cluster_enabled", u8::from(self.cluster.is_some()).to_string())]),
            _ => info_keyspace(&self.keyspace, self.now),
        }
    }

    fn info_memory(&self) -> Vec<(String, String)> {
        let used = self.resource_usage.meters.used_memory();
        let resident = self.resource_usage.meters.resident_memory();
        let peak = self.resource_usage.peak_memory().max(used);
        let overhead = MemoryOverhead::of(self);
        let data = used.saturating_sub(overhead.total());
        let log = self.replication.log().map_or(0, |log| log.len());
        let total = self.resource_usage.meters.total_memory();
        let max = self.config.maxmemory;
        fields([
            ("used_memory", used.to_string()),
            ("used_memory_human", human(used)),
            ("used_memory_rss", resident.to_string()),
            ("used_memory_rss_human", human(resident)),
            ("used_memory_peak", peak.to_string()),
            ("used_memory_peak_human", human(peak)),
            ("used_memory_peak_perc", format!("{:.2}%", percent(used, peak))),
            ("used_memory_overhead", overhead.total().to_string()),
            ("used_memory_startup", overhead.startup.to_string()),
            ("used_memory_dataset", data.to_string()),
            ("used_memory_dataset_perc", format!("{:.2}%", percent(data, used))),
            ("total_system_memory", total.to_string()),
            ("total_system_memory_human", human(total)),
            ("used_memory_lua", "0".into()),
            ("used_memory_lua_human", human(0)),
            ("used_memory_scripts", "0".into()),
            ("used_memory_scripts_human", human(0)),
            ("number_of_cached_scripts", "0".into()),
            ("number_of_functions", "0".into()),
            ("number_of_libraries", self.keyspace.libraries.iter().len().to_string()),
            ("maxmemory", max.to_string()),
            ("maxmemory_human", human(max)),
            ("maxmemory_policy", self.config.maxmemory_policy.word().into()),
            ("mem_fragmentation_ratio", format!("{:.2}", percent(resident, used) / 100.0)),
            ("mem_fragmentation_bytes", (resident as i64 - used as i64).to_string()),
            ("mem_not_counted_for_evict", self.uncounted_memory().to_string()),
            ("mem_replication_backlog", overhead.backlog.to_string()),
            ("mem_total_replication_buffers", log.to_string()),
            ("mem_clients_slaves", overhead.replicas.to_string()),
            ("mem_clients_normal", overhead.clients.to_string()),
            ("mem_cluster_links", overhead.cluster_links.to_string()),
            ("mem_aof_buffer", overhead.aof_buffer.to_string()),
            ("mem_allocator", self.resource_usage.meters.allocator().into()),
            ("active_defrag_running", "0".into()),
            ("lazyfree_pending_objects", self.keyspace.leftovers().to_string()),
            ("lazyfreed_objects", "0".into()),
        ])
    }

    fn info_clients(&self) -> Vec<(String, String)> {
        let clients = self.conns.client_count() - self.replication.replicas().len();
        let peaks = self.buffer_peaks.recent();
        let links = self.cluster.as_ref().map_or(0, |cluster| cluster.wanted_links());
        fields([
            ("connected_clients", clients.to_string()),
            ("cluster_connections", links.to_string()),
            ("maxclients", self.config.maxclients.to_string()),
            ("client_recent_max_input_buffer", peaks.input.to_string()),
            ("client_recent_max_output_buffer", peaks.output.to_string()),
            ("blocked_clients", (self.blocking.clients() + self.postponed.len()).to_string()),
            ("tracking_clients", "0".into()),
            ("clients_in_timeout_table", self.blocking.clients_with_deadline().to_string()),
        ])
    }

    fn info_server(&self) -> Vec<(String, String)> {
        let uptime = self.now.since(self.process.started).as_secs();
        let leaving = self.process.shutdown.deadline().map(|deadline| deadline.since(self.now).0.to_string());
        let leaving = leaving.map(|left| ("shutdown_in_milliseconds".to_string(), left));
        let mut list = fields([
            ("redis_version", REDIS_VERSION.into()),
            // These fields identify a build of Redis, so we report zeros.
            ("redis_git_sha1", "00000000".into()),
            ("redis_git_dirty", "0".into()),
            ("redis_build_id", "0".into()),
            ("redis_mode", self.config.mode().word().into()),
            ("os", self.resource_usage.meters.system()),
            ("server_name", format!("{} {}", crate::config::NAME, crate::config::VERSION)),
            ("arch_bits", usize::BITS.to_string()),
            ("process_id", self.process.id.to_string()),
            ("process_supervised", self.config.supervised.word().into()),
            ("run_id", self.process.run_id.to_string()),
            ("tcp_port", self.config.port.to_string()),
            ("server_time_usec", (u128::from(self.now.0) * 1000).to_string()),
            ("uptime_in_seconds", uptime.to_string()),
            ("uptime_in_days", (uptime / 86_400).to_string()),
            ("hz", self.config.hz.to_string()),
            ("configured_hz", self.config.hz.to_string()),
            ("lru_clock", (self.now.as_secs() & 0x00ff_ffff).to_string()),
            ("executable", self.resource_usage.meters.executable()),
            ("config_file", self.config.file.clone()),
            ("io_threads_active", "0".into()),
        ]);
        list.extend(leaving);
        list
    }

    fn info_stats(&self) -> Vec<(String, String)> {
        let stats = &self.stats;
        let kilobytes = |rate: u64| format!("{:.2}", rate as f64 / 1024.0);
        let [commands, input, output, from_master, to_replicas] = stats.rates.per_second();
        fields([
            ("total_connections_received", stats.connections_received.to_string()),
            ("total_commands_processed", stats.commands_processed.to_string()),
            ("instantaneous_ops_per_sec", commands.to_string()),
            ("total_net_input_bytes", stats.net_input_bytes.to_string()),
            ("total_net_output_bytes", stats.net_output_bytes.to_string()),
            ("total_net_repl_input_bytes", stats.repl_input_bytes.to_string()),
            ("total_net_repl_output_bytes", stats.repl_output_bytes.to_string()),
            ("instantaneous_input_kbps", kilobytes(input)),
            ("instantaneous_output_kbps", kilobytes(output)),
            ("instantaneous_input_repl_kbps", kilobytes(from_master)),
            ("instantaneous_output_repl_kbps", kilobytes(to_replicas)),
            ("rejected_connections", stats.rejected_connections.to_string()),
            ("sync_full", self.replication.sync_counts().full.to_string()),
            ("sync_partial_ok", self.replication.sync_counts().partial.to_string()),
            ("sync_partial_err", self.replication.sync_counts().refused.to_string()),
            ("expired_keys", stats.expired_keys.to_string()),
            ("evicted_keys", stats.evicted_keys.to_string()),
            ("evicted_clients", self.stats.evicted_clients.to_string()),
            ("keyspace_hits", stats.keyspace_hits.to_string()),
            ("keyspace_misses", stats.keyspace_misses.to_string()),
            ("pubsub_channels", self.listeners.subscribed_channels(Space::Channel).to_string()),
            ("pubsub_patterns", self.listeners.subscribed_channels(Space::Pattern).to_string()),
            ("pubsubshard_channels", self.listeners.subscribed_channels(Space::Shard).to_string()),
            // We write snapshots in small steps and never fork.
            ("latest_fork_usec", "0".into()),
            ("total_forks", stats.snapshots.to_string()),
            ("migrate_cached_sockets", self.migrations.cached().to_string()),
            ("slave_expires_tracked_keys", "0".into()),
            ("tracking_total_keys", "0".into()),
            ("tracking_total_items", "0".into()),
            ("tracking_total_prefixes", "0".into()),
            ("total_error_replies", stats.error_replies.to_string()),
            ("unexpected_error_replies", stats.unexpected_errors.to_string()),
            // Every payload is fully validated on arrival, so there is no separate deep check to count.
            ("dump_payload_sanitizations", "0".into()),
            ("total_reads_processed", stats.reads.to_string()),
            ("total_writes_processed", stats.writes.to_string()),
        ])
    }
}

fn info_keyspace(keyspace: &Keyspace, now: Millis) -> Vec<(String, String)> {
    let databases = (0..keyspace.databases()).filter(|&index| keyspace.len(index) > 0);
    databases
        .map(|index| {
            let db = keyspace.db(index);
            let text =
                format!("keys={},expires={},avg_ttl={}", db.len(), db.volatile_len(), db.average_ttl(now).0);
            (format!("db{index}"), text)
        })
        .collect()
}

pub(super) fn fields<const N: usize>(list: [(&str, String); N]) -> Vec<(String, String)> {
    list.into_iter().map(|(name, value)| (name.to_string(), value)).collect()
}

/// Formats a byte count with a unit (`bytesToHuman` in Redis's `server.c`).
fn human(bytes: u64) -> String {
    const UNITS: [&str; 5] = ["K", "M", "G", "T", "P"];
    if bytes < 1024 {
        return format!("{bytes}B");
    }
    let mut value = bytes as f64;
    let mut unit = "";
    for next in UNITS {
        if value < 1024.0 {
            break;
        }
        value /= 1024.0;
        unit = next;
    }
    format!("{value:.2}{unit}")
}

pub(super) fn percent(part: u64, whole: u64) -> f64 {
    if whole == 0 { 0.0 } else { part as f64 * 100.0 / whole as f64 }
}
