//! Side-by-side measurements against `redis-server`.
//!
//! `cargo run --release -p bench` runs `redis-benchmark` against each server ([`throughput`]). `-t all`
//! selects all of its default tests. `… -- --help` lists the other benchmarks, each of which has a module.
//! `cargo run -p bench -- waits` compares the build times of two commits, and needs no Redis
//! ([`build_times`]). Neither does `… -- log`, which reads a large log ([`mod@log`]).
//!
//! The two sides alternate over several rounds, so that other load on the machine affects both alike, and
//! medians are shown. Each command stops all processes that it has started.

mod blocked;
mod build_times;
mod cluster;
mod cluster_failover;
mod expiry_and_eviction;
mod failovers;
#[cfg(target_os = "linux")]
mod features;
mod load;
mod log;
mod measure;
mod memory;
mod pauses;
mod preload;
mod proxies;
mod replicas;
mod replication_memory;
mod report;
mod sentinel_failover;
mod sync;
mod sync_phases;
mod throughput;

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
    /// The resident memory of a million strings, and of many small hashes.
    Memory(memory::Options),
    /// Keys that expire as fast as they are written, and a replica with a tenth of its master's memory.
    Pressure(expiry_and_eviction::Options),
    /// A full synchronisation of a million keys, and the master's slowest reply meanwhile.
    Sync(sync::Options),
    /// The slowest reply during snapshots of one value with a million elements.
    Pauses(pauses::Options),
    /// The CPU time for 10,000 clients that are blocked in BLPOP, WAIT and their relatives.
    Blocked(blocked::Options),
    /// The duration of each phase of a full synchronisation, for the book.
    SyncParts(sync_phases::Options),
    /// The throughput of a master with some replicas: all of them ours, or all Redis.
    Replicas(replicas::Options),
    /// The memory of a master with one and with ten replicas that do not read.
    ReplicationMemory(replication_memory::Options),
    /// The time from the death of a master to the next write, with three sentinels.
    SentinelFailover(sentinel_failover::Options),
    /// The throughput of three masters, and slots moved in a second by ha-cli and by redis-cli.
    Cluster(cluster::Options),
    /// The time from the death of a master to the next write, in a cluster.
    ClusterFailover(cluster_failover::Options),
    /// The throughput of a proxy in front of three servers: ours, or Twemproxy.
    Proxy(proxies::Options),
    /// The time from a fresh clone to the first page, score, nodes and drill, for two commits.
    Waits(build_times::Options),
    /// The time and memory that `cluster log` needs for 1 GB of routine lines.
    Log(log::Options),
}

fn main() -> anyhow::Result<()> {
    let options = Options::parse();
    if !matches!(options.benchmark, Some(Benchmark::Waits(_) | Benchmark::Log(_))) {
        build_servers()?;
    }
    let table = match &options.benchmark {
        None => throughput::run(&options.throughput),
        #[cfg(target_os = "linux")]
        Some(Benchmark::Features(options)) => features::run(options),
        Some(Benchmark::Memory(options)) => memory::run(options),
        Some(Benchmark::Pressure(options)) => expiry_and_eviction::run(options),
        Some(Benchmark::Sync(options)) => sync::run(options),
        Some(Benchmark::Pauses(options)) => pauses::run(options),
        Some(Benchmark::Blocked(options)) => blocked::run(options),
        Some(Benchmark::SyncParts(options)) => sync_phases::run(options),
        Some(Benchmark::Replicas(options)) => replicas::run(options),
        Some(Benchmark::ReplicationMemory(options)) => replication_memory::run(options),
        Some(Benchmark::SentinelFailover(options)) => sentinel_failover::run(options),
        Some(Benchmark::Cluster(options)) => cluster::run(options),
        Some(Benchmark::ClusterFailover(options)) => cluster_failover::run(options),
        Some(Benchmark::Proxy(options)) => proxies::run(options),
        Some(Benchmark::Waits(options)) => build_times::run(options),
        Some(Benchmark::Log(options)) => log::run(options),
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
