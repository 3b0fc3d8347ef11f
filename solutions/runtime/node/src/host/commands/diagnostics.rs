//! Diagnostic commands: `SLOWLOG`, `LATENCY`, `MEMORY` and `LOLWUT`.

use core_types::{Args, Reply};

use crate::host::Node;
use crate::host::conn::Conn;
use crate::host::info::percent;
use crate::host::memory_overhead::MemoryOverhead;
use crate::host::slowlog::Slowlog;
use crate::host::{latency_histogram, latency_monitor};
use crate::layers::wire::parse_integer;
use crate::reply::ReplyExt;
use crate::table::help;

/// `SLOWLOG GET [count] | LEN | RESET`
pub(crate) fn slowlog(slowlog: &mut Slowlog, conn: &mut Conn, args: Args<'_>) {
    match args[1].to_ascii_lowercase().as_slice() {
        b"get" => slowlog_get(slowlog, conn, args),
        b"len" => conn.encoder().integer(slowlog.entries.len() as i64),
        b"reset" => {
            slowlog.entries.clear();
            conn.encoder().simple("OK");
        }
        _ => help::answer(&mut conn.encoder(), "SLOWLOG"),
    }
}

fn slowlog_get(slowlog: &Slowlog, conn: &mut Conn, args: Args<'_>) {
    const DEFAULT: i64 = 10;
    let count = match args.len() {
        2 => Some(DEFAULT),
        3 => parse_integer(&args[2]).filter(|count| *count >= -1),
        _ => return super::wrong_arguments(conn, &args[1], "SLOWLOG"),
    };
    let Some(count) = count else {
        return conn.encoder().error("ERR count should be greater than or equal to -1");
    };
    let entries = &slowlog.entries;
    let count = usize::try_from(count).unwrap_or(usize::MAX).min(entries.len());
    let mut reply = conn.encoder();
    reply.array(count);
    for slow in entries.iter().take(count) {
        reply.array(6);
        reply.integer(slow.id as i64);
        reply.integer(slow.at.as_secs() as i64);
        reply.integer(slow.micros as i64);
        reply.list(&slow.args);
        reply.bulk(slow.addr.as_bytes());
        reply.bulk(&slow.name);
    }
}

/// `LATENCY subcommand`
pub(crate) fn latency(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    match args[1].to_ascii_lowercase().as_slice() {
        b"latest" => latency_monitor::latest(&node.diagnostics.latency_monitor, conn),
        b"history" => latency_monitor::history(&node.diagnostics.latency_monitor, conn, args),
        b"reset" => latency_monitor::reset(&mut node.diagnostics.latency_monitor, conn, args),
        b"histogram" => latency_histogram::histogram(&node.stats, conn, args),
        b"doctor" => latency_monitor::doctor(
            &node.diagnostics.latency_monitor,
            node.config.latency_monitor_threshold,
            conn,
        ),
        b"graph" => latency_monitor::graph(&node.diagnostics.latency_monitor, node.now, conn, args),
        _ => help::answer(&mut conn.encoder(), "LATENCY"),
    }
}

/// `MEMORY USAGE key | STATS | DOCTOR | MALLOC-STATS | PURGE`
pub(crate) fn memory(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    match args[1].to_ascii_lowercase().as_slice() {
        b"usage" => {
            if let Some((_, handler)) = keyspace::COMMANDS.iter().find(|(spec, _)| spec.name == "memory") {
node.run_data(conn, *handler, args, false);
            }
        }
        b"stats" => memory_stats(node, conn),
        b"doctor" => conn.encoder().verbatim(
            "txt",
            b"Nothing is checked here. INFO memory has the figures; compare used_memory with used_memory_rss.\n",
        ),
        b"malloc-stats" => {
            conn.encoder().verbatim("txt", b"The allocator of this server keeps no statistics\n");
        }
        b"purge" => memory_purge(node, conn),
        _ => help::answer(&mut conn.encoder(), "MEMORY"),
    }
}

fn memory_purge(node: &mut Node, conn: &mut Conn) {
    // Even a synchronous `FLUSHALL` leaves its keys to the background work, which may not have finished.
    while node.free_step() {}
    node.process.host.release_memory();
    conn.encoder().simple("OK");
}

fn memory_stats(node: &mut Node, conn: &mut Conn) {
    let used = node.resource_usage.meters.used_memory();
    let overhead = MemoryOverhead::of(node);
    let keys: usize = (0..node.keyspace.databases()).map(|index| node.keyspace.len(index)).sum();
    // Redis divides all memory that it has allocated since its start, buffers included.
    let bytes_per_key = used.saturating_sub(overhead.startup).checked_div(keys as u64).unwrap_or(0);

    let (peak, data) = (node.resource_usage.peak_memory().max(used), used.saturating_sub(overhead.total()));
    let resident = node.resource_usage.meters.resident_memory();

    let figures = [
        ("peak.allocated", peak),
        ("total.allocated", used),
        ("startup.allocated", overhead.startup),
        ("replication.backlog", overhead.backlog),
        ("clients.slaves", overhead.replicas),
        ("clients.normal", overhead.clients),
        ("cluster.links", overhead.cluster_links),
        ("aof.buffer", overhead.aof_buffer),
        ("overhead.total", overhead.total()),
        ("keys.count", keys as u64),
        ("keys.bytes-per-key", bytes_per_key),
        ("dataset.bytes", data),
    ];
    let ratios = [
        ("dataset.percentage", percent(data, used.saturating_sub(overhead.startup))),
        ("peak.percentage", percent(used, peak)),
        ("fragmentation", percent(resident, used) / 100.0),
    ];
    let mut reply = conn.encoder();
    reply.map(figures.len() + ratios.len() + 1);
    for (name, value) in figures {
        reply.number_field(name, value as i64);
    }
    for (name, value) in ratios {
        reply.bulk(name.as_bytes());
        reply.double(value);
    }
    reply.number_field("fragmentation.bytes", resident as i64 - used as i64);
}

/// `LOLWUT`: Redis draws a picture. We only print the Redis version that we are compatible with.
pub(crate) fn lolwut(conn: &mut Conn, _: Args<'_>) {
    let text = format!("Redis ver. {}\n", crate::config::REDIS_VERSION);
    conn.encoder().verbatim("txt", text.as_bytes());
}
