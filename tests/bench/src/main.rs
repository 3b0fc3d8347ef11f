//! Side-by-side measurements against `redis-server`.
//!
//! `cargo run --release -p bench` runs `redis-benchmark` against each server ([`throughput`]). `-t all`
//! selects all of its default tests. `… -- --help` lists the other benchmarks, each of which has a module.
//! `cargo run -p bench -- waits` compares the build times of two commits, and needs no Redis
//! ([`build_times`]).
//!
//! The two sides alternate over several rounds, so that other load on the machine affects both alike, and
//! medians are shown. Each command stops all processes that it has started.

mod blocked;
mod build_times;
mod cluster_failover;
mod failovers;
#[cfg(target_os = "linux")]
mod features;
mod load;
mod measure;
mod pauses;
mod preload;
mod proxies;
mod replicas;
mod report;
mod sentinel_failover;
mod sync_phases;
mod throughput;
mod tickets;

use anyhow::ensure;
use clap::{Parser, Subcommand};
use system::redis_tool;

/// Compares ha-server with redis-server on this machine.
#[derive(Parser, Debug)]
#[command(name = "bench", args_conflicts_with_subcommands = true)]
#[group(skip)]
struct Options {
    #[command(subcommand)]
    benchmark: Option<Benchmark>,
    #[command(flatten)]
    throughput: throughput::Options,
}

#[derive(Subcommand, Debug)]
enum Benchmark {
    /// The CPU time and peak memory of each feature through each interface, at two sizes.
    #[cfg(target_os = "linux")]
    Features(features::Options),
    /// The slowest reply during snapshots of one value with a million elements.
    Pauses(pauses::Options),
    /// The CPU time for 10,000 clients that are blocked in BLPOP, WAIT and their relatives.
    Blocked(blocked::Options),
    /// The duration of each phase of a full synchronisation, for the book.
    SyncParts(sync_phases::Options),
    /// The throughput of a master with some replicas: all of them ours, or all Redis.
    Replicas(replicas::Options),
    /// The time from the death of a master to the next write, with three sentinels.
    SentinelFailover(sentinel_failover::Options),
    /// The time from the death of a master to the next write, in a cluster.
    ClusterFailover(cluster_failover::Options),
    /// Tickets per second and the failover time of ticket-server, beside a shard of Redis Cluster.
    Tickets(tickets::Options),
    /// The throughput of a proxy in front of three servers: ours, or Twemproxy.
    Proxy(proxies::Options),
    /// The time from a fresh clone to the first page, score, nodes and drill, for two commits.
    Waits(build_times::Options),
}

fn main() -> anyhow::Result<()> {
    let options = Options::parse();
    if !matches!(options.benchmark, Some(Benchmark::Waits(_) | Benchmark::Tickets(_))) {
        build_servers()?;
    }
    let table = match &options.benchmark {
        None => throughput::run(&options.throughput),
        #[cfg(target_os = "linux")]
        Some(Benchmark::Features(options)) => features::run(options),
        Some(Benchmark::Pauses(options)) => pauses::run(options),
        Some(Benchmark::Blocked(options)) => blocked::run(options),
        Some(Benchmark::SyncParts(options)) => sync_phases::run(options),
        Some(Benchmark::Replicas(options)) => replicas::run(options),
        Some(Benchmark::SentinelFailover(options)) => sentinel_failover::run(options),
        Some(Benchmark::ClusterFailover(options)) => cluster_failover::run(options),
        Some(Benchmark::Tickets(options)) => tickets::run(options),
        Some(Benchmark::Proxy(options)) => proxies::run(options),
        Some(Benchmark::Waits(options)) => build_times::run(options),
    };
    println!("{}", table?);
    Ok(())
}

fn build_servers() -> anyhow::Result<()> {
    for tool in ["redis-server", "redis-benchmark"] {
        ensure!(redis_tool(tool).is_some(), "{tool} is not installed: there is nothing to compare with.");
    }
    if std::env::var_os("HA_BIN_DIR").is_some() {
        return Ok(());
    }
    if cfg!(debug_assertions) {
        eprintln!("This is a debug build, of ha-server too: use `cargo run --release -p bench`.");
    }
    eprintln!("Building ha-server. The first time, this takes minutes.");
    system::ha_cli();
    Ok(())
}
