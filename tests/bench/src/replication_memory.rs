//! The resident memory of a master with pending output for one stalled replica, and for ten.
//!
//! The replicas are connections that read their snapshot and then stop reading. The same few keys are
//! overwritten, so only the pending output grows. The master's CPU time per write is measured too.

use std::fmt::Write;

use anyhow::{Context, Result, ensure};
use clap::Args;
use system::{Kind, Server, fake_replica};

use crate::load;
use crate::measure::{KINDS, cpu_time_nanos, in_turn, median, resident};

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Numbers of replicas.
    #[arg(long, value_delimiter = ',', default_value = "0,1,10")]
    replicas: Vec<u16>,
    /// MiB to write while the replicas are stalled.
    #[arg(long, default_value_t = 128)]
    stream: u64,
    /// Bytes in a value.
    #[arg(short = 'd', long, default_value_t = 1000)]
    size: usize,
    /// Rounds. The medians are shown.
    #[arg(long, default_value_t = 5)]
    rounds: usize,
}

struct Stats {
    /// Resident MiB before and after the writes.
    before: f64,
    after: f64,
    /// Microseconds of CPU time for one write.
    micros: f64,
}

/// Measures both kinds with each number of replicas and returns the table.
pub(crate) fn run(options: &Options) -> Result<String> {
    let mut text = format!(
        "resident memory of a master that wrote {} MiB which its replicas do not read, medians of {} rounds\n\n",
        options.stream, options.rounds
    );
    text += "| replicas | redis: MiB before | after | grown | ours: MiB before | after | grown | ours / redis, after | redis µs CPU | ours µs CPU |\n";
    text += "|---------:|------------------:|------:|------:|-----------------:|------:|------:|--------------------:|-------------:|------------:|\n";
    // The final memory of Redis and of our master, for each number of replicas.
    let mut ends: Vec<(u16, [f64; 2])> = Vec::new();
    for &replicas in &options.replicas {
        let found = in_turn(options.rounds, KINDS, |kind| measure(options, kind, replicas))?;
        let [redis, ours] = found.map(|runs| Stats {
            before: median(&runs, |stats| stats.before),
            after: median(&runs, |stats| stats.after),
            micros: median(&runs, |stats| stats.micros),
        });
        eprintln!("{replicas} replicas: {:.1} MiB, redis {:.1} MiB", ours.after, redis.after);
        let _ = write!(text, "| {replicas:>8} ");
        for (stats, wide) in [(&redis, 17), (&ours, 16)] {
            let _ = write!(
                text,
                "| {:>wide$.1} | {:>5.1} | {:>5.1} ",
                stats.before,
                stats.after,
                stats.after - stats.before
            );
        }
        let ratio = ours.after / redis.after;
        let _ = writeln!(text, "| {ratio:>19.2} | {:>12.2} | {:>11.2} |", redis.micros, ours.micros);
        ends.push((replicas, [redis.after, ours.after]));
    }
    let mut with_replicas = ends.iter().filter(|(replicas, _)| *replicas > 0);
    if let (Some((few, with_few)), Some((many, with_many))) =
        (with_replicas.next(), with_replicas.next_back())
    {
        let _ = write!(
            text,
            "\nWith {many} replicas as with {few}, times: redis {:.2}, ours {:.2}.",
            with_many[0] / with_few[0],
            with_many[1] / with_few[1]
        );
    }
    Ok(text + "\nA replica costs memory by itself too: its connection has buffers for what it sends.")
}

fn measure(options: &Options, kind: Kind, replicas: u16) -> Result<Stats> {
    let master = Server::start(kind, &["--client-output-buffer-limit", "replica 0 0 0"]);
    let connections: Vec<_> = (1..=replicas).map(|port| fake_replica(&master, port)).collect();

    let cpu = || cpu_time_nanos(master.pid()).context("this system does not tell the CPU time of a process");
    let (before, cpu_before) = (resident(master.pid())?, cpu()?);
    let count = (options.stream << 20) / (options.size as u64 + 40);
    let value = vec![b'x'; options.size];
    load::run(
        &master,
        (0..count).map(|nth| vec![b"SET".to_vec(), load::numbered("key:", nth % 100, 12), value.clone()]),
    );
    let (after, cpu_after) = (resident(master.pid())?, cpu()?);
    let attached = master.info("connected_slaves");
    ensure!(
        attached == replicas.to_string(),
        "{attached} of {replicas} replicas are still attached:\n{}",
        master.log()
    );
    drop(connections);
    Ok(Stats { before, after, micros: (cpu_after - cpu_before) as f64 / 1000.0 / count as f64 })
}
