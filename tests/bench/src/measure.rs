use std::process::Command;

use clap::Args;
use system::{Kind, redis_tool};

/// Who is compared, in the order of all tables.
pub(crate) const KINDS: [Kind; 2] = [Kind::Redis, Kind::Ours];

/// One run of one test against one server, or the median of several.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Measurement {
    pub(crate) requests_per_second: f64,
    /// Microseconds of the server's CPU time for one request, where the system tells.
    pub(crate) cpu_micros: Option<f64>,
}

impl Measurement {
    /// Each value's median.
    pub(crate) fn median(runs: &[Measurement]) -> Measurement {
        let has_cpu = runs.iter().all(|run| run.cpu_micros.is_some());
        Measurement {
            requests_per_second: median(runs, |run| run.requests_per_second),
            cpu_micros: has_cpu.then(|| median(runs, |run| run.cpu_micros.unwrap_or_default())),
        }
    }
}

/// What to run, and how often.
pub(crate) struct Plan {
    /// For redis-benchmark.
    flags: String,
    pub(crate) requests: u64,
}

// The options of all measurements with redis-benchmark.
#[derive(Args, Debug)]
pub(crate) struct Traffic {
    /// Numbers of commands to send at once.
    #[arg(short = 'P', long, value_delimiter = ',', default_value = "1,16")]
    pub(crate) pipelines: Vec<u32>,
    /// Connections.
    #[arg(short = 'c', long, default_value_t = 50)]
    pub(crate) clients: u32,
    /// Requests in one round without pipelining; five times as many with, and ten times at a single server. Commands with long
    /// replies or many keys get fewer.
    #[arg(short = 'n', long, default_value_t = 100_000)]
    requests: u64,
    /// Rounds. The medians are shown.
    #[arg(long, default_value_t = 5)]
    pub(crate) rounds: usize,
}

impl Traffic {
    /// The requests of one round: `factor` times as many with pipelining.
    pub(crate) fn requests(&self, pipeline: u32, factor: u64) -> u64 {
        if pipeline > 1 { self.requests * factor } else { self.requests }
    }

    /// One round, with these further words for redis-benchmark.
    pub(crate) fn plan(&self, pipeline: u32, requests: u64, words: &str) -> Plan {
        Plan { flags: format!("-P {pipeline} -c {} -n {requests} {words}", self.clients), requests }
    }
}

/// Measures both sides in each round, each of them first in every other one: the first turn of a round may meet a machine that is
/// still busy with the last one.
pub(crate) fn in_turn<S: Copy, T>(
    rounds: usize,
    sides: [S; 2],
    mut measure: impl FnMut(S) -> Result<T, String>,
) -> Result<[Vec<T>; 2], String> {
    let mut found = [Vec::new(), Vec::new()];
    for round in 0..rounds.max(1) {
        for side in [round % 2, 1 - round % 2] {
            found[side].push(measure(sides[side])?);
        }
    }
    Ok(found)
}

/// Of one value of each run, the one in the middle; zero of none.
pub(crate) fn median<T>(runs: &[T], value: impl Fn(&T) -> f64) -> f64 {
    let mut values: Vec<f64> = runs.iter().map(value).collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or_default()
}

/// Runs redis-benchmark once, with whatever listens on `port`. The CPU time is that of the processes `pids`, all together.
pub(crate) fn measure(port: u16, pids: &[u32], plan: &Plan) -> Result<Measurement, String> {
    let cpu_time = || pids.iter().map(|&pid| cpu_time_nanos(pid)).sum::<Option<u64>>();
    let before = cpu_time();
    let requests_per_second = run(port, plan)?;
    let after = cpu_time();
    let cpu = before.zip(after).map(|(before, after)| (after - before) as f64);
    Ok(Measurement {
        requests_per_second,
        cpu_micros: cpu.map(|nanos| nanos / 1000.0 / plan.requests as f64),
    })
}

/// Runs redis-benchmark once and returns how many requests it made in a second.
pub(crate) fn run(port: u16, plan: &Plan) -> Result<f64, String> {
    let tool = redis_tool("redis-benchmark").ok_or("redis-benchmark is not installed")?;
    let output = Command::new(tool)
        .args(["-p", &port.to_string(), "--csv"])
        .args(plan.flags.split_whitespace())
        .output()
        .map_err(|error| error.to_string())?;
    if !output.status.success() {
        return Err(String::from_utf8_lossy(&output.stderr).into_owned());
    }
    let text = String::from_utf8_lossy(&output.stdout);
    rate(&text).ok_or_else(|| format!("no result in: {text}"))
}

/// The second column of the last line: `"SET","123456.78",…`.
fn rate(csv: &str) -> Option<f64> {
    csv.lines().last()?.split(',').nth(1)?.trim_matches('"').parse().ok()
}

/// The CPU time that all threads of a process have used, in nanoseconds. Linux only.
pub(crate) fn cpu_time_nanos(pid: u32) -> Option<u64> {
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).ok()?;
    let of_thread = |dir: std::path::PathBuf| -> Option<u64> {
        let text = std::fs::read_to_string(dir.join("schedstat")).ok()?;
        text.split(' ').next()?.parse().ok()
    };
    threads.flatten().map(|thread| of_thread(thread.path())).sum()
}

/// The resident memory of a process in MiB. Linux only.
pub(crate) fn resident(pid: u32) -> Result<f64, String> {
    let text = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let line = text.lines().find_map(|line| line.strip_prefix("VmRSS:")?.strip_suffix("kB"));
    let kibibytes = line.and_then(|number| number.trim().parse::<f64>().ok());
    Ok(kibibytes.ok_or("this system does not tell resident memory")? / 1024.0)
}
