use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Args;
use system::{Kind, redis_tool};

/// The servers being compared, in the order of all tables.
pub(crate) const KINDS: [Kind; 2] = [Kind::Redis, Kind::Ours];

/// One run of one test against one server, or the median of several.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Measurement {
    pub(crate) requests_per_second: f64,
    /// Microseconds of the server's CPU time per request, if the system reports it.
    pub(crate) cpu_micros: Option<f64>,
}

impl Measurement {
    /// The median of each field over all runs.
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
    /// Arguments for redis-benchmark.
    flags: String,
    pub(crate) requests: u64,
}

// The options of all measurements with redis-benchmark.
#[derive(Args, Debug)]
pub(crate) struct Traffic {
    /// Pipeline depths.
    #[arg(short = 'P', long, value_delimiter = ',', default_value = "1,16")]
    pub(crate) pipelines: Vec<u32>,
    /// Connections.
    #[arg(short = 'c', long, default_value_t = 50)]
    pub(crate) clients: u32,
    /// Requests per round without pipelining. Pipelined rounds get five times as many (ten for a single
    /// server), and commands with long replies or many keys get fewer.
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

    /// Plans one round, with extra arguments for redis-benchmark.
    pub(crate) fn plan(&self, pipeline: u32, requests: u64, args: &str) -> Plan {
        Plan { flags: format!("-P {pipeline} -c {} -n {requests} {args}", self.clients), requests }
    }
}

/// Measures all sides in each round. They take turns in going first, because the first run of a round may
/// find the machine still busy with the previous one.
pub(crate) fn in_turn<S: Copy, T, const N: usize>(
    rounds: usize,
    sides: [S; N],
    mut measure: impl FnMut(S) -> Result<T>,
) -> Result<[Vec<T>; N]> {
    let mut found = [const { Vec::new() }; N];
    for round in 0..rounds.max(1) {
        for side in (0..N).map(|turn| (round + turn) % N) {
            found[side].push(measure(sides[side])?);
        }
    }
    Ok(found)
}

/// The median of `value` over all runs, or zero if there are none.
pub(crate) fn median<T>(runs: &[T], value: impl Fn(&T) -> f64) -> f64 {
    let mut values: Vec<f64> = runs.iter().map(value).collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or_default()
}

/// Runs redis-benchmark once against `port`. The CPU time is the sum over the processes `pids`.
pub(crate) fn measure(port: u16, pids: &[u32], plan: &Plan) -> Result<Measurement> {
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

/// Runs redis-benchmark once and returns the requests per second.
pub(crate) fn run(port: u16, plan: &Plan) -> Result<f64> {
    let tool = redis_tool("redis-benchmark").context("redis-benchmark is not installed")?;
    let output = Command::new(tool)
        .args(["-p", &port.to_string(), "--csv"])
        .args(plan.flags.split_whitespace())
        .output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8_lossy(&output.stdout);
    rate(&text).with_context(|| format!("no result in: {text}"))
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
#[cfg(target_os = "linux")]
pub(crate) fn resident(pid: u32) -> Result<f64> {
    memory_field(pid, "status", "VmRSS:")
}

/// Resets the peak resident memory of a process: see proc_pid_clear_refs(5).
#[cfg(target_os = "linux")]
pub(crate) fn reset_peak(pid: u32) -> Result<()> {
    std::fs::write(format!("/proc/{pid}/clear_refs"), "5").context("this system does not tell peak memory")
}

/// A field of one of a process's files in `/proc`, in MiB.
#[cfg(target_os = "linux")]
pub(crate) fn memory_field(pid: u32, file: &str, name: &str) -> Result<f64> {
    let text = std::fs::read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default();
    let line = text.lines().find_map(|line| line.strip_prefix(name)?.strip_suffix("kB"));
    let kibibytes = line.and_then(|number| number.trim().parse::<f64>().ok());
    Ok(kibibytes.context("this system does not tell resident memory")? / 1024.0)
}
