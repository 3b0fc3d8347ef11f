//! Write throughput of a master with replicas, and the CPU time per write on the master and on its replicas.
//! Each master has replicas of its own kind.
//!
//! CPU time is counted until the last replica has applied the last write.

use std::fmt::Write;

use anyhow::{Context, Result};
use clap::Args;
use system::{Kind, Server};

use crate::measure::{KINDS, Plan, Traffic, cpu_time_nanos, in_turn, median, run as benchmark};

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Numbers of replicas.
    #[arg(long, value_delimiter = ',', default_value = "1,2,4")]
    replicas: Vec<usize>,
    /// The test of redis-benchmark to run. It must write.
    #[arg(short = 't', long, default_value = "set")]
    test: String,
    #[command(flatten)]
    traffic: Traffic,
    /// Bytes in a value.
    #[arg(short = 'd', long, default_value_t = 64)]
    size: u32,
    /// Different keys.
    #[arg(short = 'r', long, default_value_t = 100_000)]
    keys: u64,
}

/// A master and its replicas.
struct Star {
    master: Server,
    replicas: Vec<Server>,
}

/// The result of one round, or the medians of several.
#[derive(Clone, Copy)]
struct Round {
    requests_per_second: f64,
    /// Microseconds of CPU time for one request.
    of_master: f64,
    of_replicas: f64,
}

impl Star {
    fn start(kind: Kind, replicas: usize) -> Star {
        // Never disconnect a lagging replica: lag is not what is being compared.
        let flags = ["--client-output-buffer-limit", "replica 0 0 0"];
        let master = Server::start(kind, &flags);
        Star { replicas: (0..replicas).map(|_| Server::start_replica(kind, &master, &[])).collect(), master }
    }

    fn cpu_nanos(&self) -> Option<[u64; 2]> {
        let of_replicas =
            self.replicas.iter().map(|replica| cpu_time_nanos(replica.pid())).sum::<Option<_>>();
        Some([cpu_time_nanos(self.master.pid())?, of_replicas?])
    }

    fn measure(&self, plan: &Plan) -> Result<Round> {
        let cpu = || self.cpu_nanos().context("this system does not tell the CPU time of a process");
        let before = cpu()?;
        let requests_per_second = benchmark(self.master.port(), plan)?;
        self.replicas.iter().for_each(|replica| replica.wait_for_offset_of(&self.master));
        let after = cpu()?;
        let micros = |nth: usize| (after[nth] - before[nth]) as f64 / 1000.0 / plan.requests as f64;
        Ok(Round { requests_per_second, of_master: micros(0), of_replicas: micros(1) })
    }
}

pub(crate) fn run(options: &Options) -> Result<String> {
    let mut text = format!(
        "{}: {} clients, values of {} bytes, {} keys, medians of {} rounds\n\n",
        options.test, options.traffic.clients, options.size, options.keys, options.traffic.rounds
    );
    text += "| replicas |  -P | redis req/s |  ours req/s | ratio | master: redis µs CPU | ours | ratio | replicas: redis µs CPU | ours | ratio |\n";
    text += "|---------:|----:|------------:|------------:|------:|---------------------:|-----:|------:|-----------------------:|-----:|------:|\n";
    for &replicas in &options.replicas {
        let stars = KINDS.map(|kind| Star::start(kind, replicas));
        for &pipeline in &options.traffic.pipelines {
            let args = format!("-t {} -d {} -r {}", options.test, options.size, options.keys.max(1));
            let plan = options.traffic.plan(pipeline, options.traffic.requests(pipeline, 5), &args);
            let found = in_turn(options.traffic.rounds, stars.each_ref(), |star| star.measure(&plan))?;
            let [redis, ours] = found.map(|rounds| medians(&rounds));
            eprintln!(
                "{replicas} replicas -P {pipeline}: {:.2}",
                ours.requests_per_second / redis.requests_per_second
            );
            let _ = writeln!(
                text,
                "| {replicas:>8} | {pipeline:>3} | {:>11.0} | {:>11.0} | {:>5.2} | {:>20.2} | {:>4.2} | {:>5.2} | {:>22.2} | {:>4.2} | {:>5.2} |",
                redis.requests_per_second,
                ours.requests_per_second,
                ours.requests_per_second / redis.requests_per_second,
                redis.of_master,
                ours.of_master,
                redis.of_master / ours.of_master,
                redis.of_replicas,
                ours.of_replicas,
                redis.of_replicas / ours.of_replicas,
            );
        }
    }
    Ok(text + "\nThe CPU time of all replicas together. Ratios above 1.00 are in favour of ha-server.")
}

fn medians(rounds: &[Round]) -> Round {
    Round {
        requests_per_second: median(rounds, |round| round.requests_per_second),
        of_master: median(rounds, |round| round.of_master),
        of_replicas: median(rounds, |round| round.of_replicas),
    }
}
