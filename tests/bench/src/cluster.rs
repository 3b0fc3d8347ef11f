//! Clusters of three masters: total throughput, and slots migrated per second.

use std::fmt::Write;

use anyhow::{Context, Result, ensure};
use clap::Args;
use core_types::Slot;
use solution_6::key_slot;
use system::cluster::try_manage;
use system::wait::now;
use system::{Cluster, Server, ha_cli, redis_tool};

use crate::load;
use crate::measure::{KINDS, Traffic, in_turn, measure, median};
use crate::report::{self, Row};

#[derive(Args, Debug)]
pub(crate) struct Options {
    #[command(flatten)]
    traffic: Traffic,
    /// Keys in the cluster while slots move.
    #[arg(long, default_value_t = 100_000)]
    keys: u64,
    /// Slots that move in a round.
    #[arg(long, default_value_t = 2000)]
    slots: u32,
}

pub(crate) fn run(options: &Options) -> Result<String> {
    let clusters = KINDS.map(|kind| Cluster::masters(&[kind; 3], &[]));
    let served = serve(options, &clusters)?;
    let moved = reshard(options, &clusters)?;
    Ok(format!("{served}\n\n{moved}"))
}

fn serve(options: &Options, clusters: &[Cluster; 2]) -> Result<String> {
    let mut rows = Vec::new();
    for &pipeline in &options.traffic.pipelines {
        for test in ["set", "get"] {
            let requests = options.traffic.requests(pipeline, 5);
            let plan = options.traffic.plan(pipeline, requests, &format!("--cluster -r 100000 -t {test}"));
            let found = in_turn(options.traffic.rounds, clusters.each_ref(), |cluster| {
                let pids: Vec<u32> = cluster.servers.iter().map(Server::pid).collect();
                measure(cluster.servers[0].port(), &pids, &plan)
            })?;
            rows.push(Row::new(test, pipeline, found));
        }
    }
    let how = format!(
        "three masters, {} clients, medians of {} rounds",
        options.traffic.clients, options.traffic.rounds
    );
    Ok(report::table(&rows, &how, "redis"))
}

/// Moves slots from the first master to the second and back, with each CLI in each cluster.
fn reshard(options: &Options, clusters: &[Cluster; 2]) -> Result<String> {
    let redis_cli = redis_tool("redis-cli").context("redis-cli is not installed")?;
    let mut text = format!(
        "slots moved in a second: {} slots there and back, {} keys in the cluster, medians of {} rounds\n\n\
         | servers | redis-cli | ha-cli | ratio |\n|---------|----------:|-------:|------:|\n",
        options.slots, options.keys, options.traffic.rounds
    );
    for (cluster, name) in clusters.iter().zip(["redis", "ours"]) {
        fill(cluster, options.keys);
        let [mut by_redis, mut by_ours] = [Vec::new(), Vec::new()];
        for _ in 0..options.traffic.rounds.max(1) {
            for (program, found) in [(&redis_cli, &mut by_redis), (&ha_cli(), &mut by_ours)] {
                for (from, to) in [(0, 1), (1, 0)] {
                    let reshard = cluster.reshard(from, to, options.slots);
                    let begin = now();
                    let (output, succeeded) = try_manage(program, &reshard);
                    ensure!(succeeded, "{} fails:\n{output}", program.display());
                    found.push(f64::from(options.slots) / begin.elapsed().as_secs_f64());
                    eprintln!("{name}, {}: {:.0} slots/s", program.display(), found[found.len() - 1]);
                    cluster.wait_until_up();
                }
            }
        }
        let [redis, ours] = [by_redis, by_ours].map(|found| median(&found, |rate| *rate));
        let _ = writeln!(text, "| {name:<7} | {redis:>9.0} | {ours:>6.0} | {:>5.2} |", ours / redis);
    }
    Ok(text + "\nRatios above 1.00 are in favour of ha-cli.")
}

/// Writes `keys` keys, each to the master that owns its slot.
fn fill(cluster: &Cluster, keys: u64) {
    let count = cluster.servers.len();
    let names = || (0..keys).map(|number| load::numbered("key:", number, 12));
    for (index, server) in cluster.servers.iter().enumerate() {
        let _ = server.run("FLUSHALL");
        // The slot ranges that `--cluster create` assigns: equal in size, with rounded boundaries.
        let share = f64::from(Slot::COUNT) / count as f64;
        let is_owned = |name: &Vec<u8>| {
            let slot = f64::from(key_slot(name).number());
            slot > (share * index as f64 - 1.0).round() && slot <= (share * (index + 1) as f64 - 1.0).round()
        };
        let set = |name| vec![b"SET".to_vec(), name, vec![b'x'; 32]];
        load::run(server, names().filter(is_owned).map(set));
    }
}
