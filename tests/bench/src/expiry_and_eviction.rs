//! Expiry and eviction under load, on both servers at the same time: constant writes of keys with a TTL of
//! one second, and a replica with a tenth of its master's memory.
//!
//! On a busy machine a reply may also be late because a process is waiting for a CPU. That time is
//! subtracted, for both the server and the probing client.

use std::fmt::Write;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{park_timeout, scope};
use std::time::Duration;

use anyhow::{Result, anyhow};
use clap::Args;
use core_types::Frame;
use system::wait::now;
use system::{Client, Kind, Server, words};

use crate::measure::{KINDS, cpu_time_nanos, median};
use crate::report;

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Keys written in a second. Each lives for a second.
    #[arg(long, default_value_t = 40_000)]
    rate: u64,
    /// The duration of each measurement.
    #[arg(long, default_value_t = 60)]
    seconds: u64,
    /// Mebibytes for the master with the replica; the replica has a tenth.
    #[arg(long, default_value_t = 100)]
    master_memory: u64,
}

/// The pause between two batches of writes, and between two latency probes.
const PAUSE: Duration = Duration::from_millis(1);
/// The interval at which the key count or the memory is sampled.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Default)]
struct Stats {
    /// Samples of the key count, or of the memory in bytes.
    size: Vec<f64>,
    /// The slowest reply, in milliseconds.
    slowest: f64,
    /// Seconds of processor time.
    cpu: f64,
    /// Thousands of keys written per second.
    written: f64,
}

impl Stats {
    fn max(&self) -> f64 {
        self.size.iter().copied().fold(0.0, f64::max)
    }

    fn median(&self) -> f64 {
        median(&self.size, |size| *size)
    }
}

pub(crate) fn run(options: &Options) -> Result<String> {
    let servers = KINDS.map(|kind| Server::start(kind, &[]));
    let expiring = concurrently(servers.each_ref(), |server| options.expire(server))?;
    drop(servers);
    let trees = KINDS.map(|kind| options.small_replica(kind));
    let replicas = concurrently(trees.each_ref(), |(master, replica)| options.overflow(master, replica))?;
    Ok(options.table(&expiring, &replicas))
}

/// Runs `act` on both sides concurrently.
fn concurrently<T: Sync>(both: [&T; 2], act: impl Fn(&T) -> Stats + Sync) -> Result<[Stats; 2]> {
    scope(|scope| {
        let running = both.map(|one| scope.spawn(|| act(one)));
        let [redis, ours] = running.map(|one| one.join().map_err(|_| anyhow!("a server stopped answering")));
        Ok([redis?, ours?])
    })
}

impl Options {
    /// Writes keys with a TTL of one second, and samples the key count.
    fn expire(&self, server: &Server) -> Stats {
        let mut sample = server.client();
        let warm = Duration::from_secs(2);
        self.watch(server, server, &["PX", "1000"], 3, |begun| {
            let Frame::Integer(keys) = sample.run("DBSIZE") else { return None };
            (begun > warm).then_some(keys as f64)
        })
    }

    fn small_replica(&self, kind: Kind) -> (Server, Server) {
        let memory = |part: u64| format!("{}kb", self.master_memory * 1024 / part);
        let policy = ["--maxmemory-policy", "allkeys-lru"];
        let master = Server::start(kind, &[&policy[..], &["--maxmemory", &memory(1)]].concat());
        let own = ["--replica-ignore-maxmemory", "no", "--maxmemory", &memory(10)];
        let replica = Server::start_replica(kind, &master, &[&policy[..], &own].concat());
        (master, replica)
    }

    /// Fills a master, and samples the memory usage of its replica.
    fn overflow(&self, master: &Server, replica: &Server) -> Stats {
        let mut sample = replica.client();
        self.watch(master, replica, &[], 200, |_| sample.info("used_memory").parse().ok())
    }

    /// Writes to `written` and measures `watched`, which may be the same server.
    fn watch(
        &self,
        written: &Server,
        watched: &Server,
        options: &[&str],
        size: usize,
        mut sample: impl FnMut(Duration) -> Option<f64> + Send,
    ) -> Stats {
        let done = AtomicBool::new(false);
        let cpu = || cpu_time_nanos(watched.pid()).unwrap_or_default() as f64 / 1e9;
        let before = cpu();
        let begun = now();
        scope(|scope| {
            let probing = scope.spawn(|| slowest_reply(watched, &done, |_| words("GET nothing")));
            let sampling = scope.spawn(|| {
                let mut size = Vec::new();
                while !done.load(Ordering::Relaxed) {
                    size.extend(sample(begun.elapsed()));
                    park_timeout(SAMPLE_INTERVAL);
                }
                size
            });
            let written = self.write(written, options, size);
            done.store(true, Ordering::Relaxed);
            let size = sampling.join().expect("the server answers");
            let slowest = probing.join().expect("the server answers");
            Stats { size, slowest, cpu: cpu() - before, written }
        })
    }

    /// Writes at the configured rate, and catches up after a delay. Returns the achieved rate in thousands of
    /// keys per second.
    fn write(&self, server: &Server, options: &[&str], size: usize) -> f64 {
        const OK: &[u8] = b"+OK\r\n";
        let mut client = server.client();
        let (begun, end) = (now(), Duration::from_secs(self.seconds));
        let mut written = 0;
        while begun.elapsed() < end {
            let due = (self.rate as f64 * begun.elapsed().as_secs_f64()) as u64;
            // A batch is small enough for a single read by either server.
            let batch = written..due.min(written + 400);
            let value = "x".repeat(size);
            let mut bytes = Vec::new();
            for key in batch.clone() {
                let name = format!("key:{key:012}");
                let words = ["SET", &name, &value].into_iter().chain(options.iter().copied());
                bytes.extend(format!("*{}\r\n", 3 + options.len()).into_bytes());
                words.for_each(|word| bytes.extend(format!("${}\r\n{word}\r\n", word.len()).into_bytes()));
            }
            written = batch.end;
            client.send(&bytes).expect("the server reads");
            let replies = client.read_exactly(batch.count() * OK.len());
            assert!(replies.chunks(OK.len()).all(|reply| reply == OK), "a write was refused");
            if written == due {
                park_timeout(PAUSE);
            }
        }
        written as f64 / begun.elapsed().as_secs_f64() / 1e3
    }

    fn table(&self, expiring: &[Stats; 2], replicas: &[Stats; 2]) -> String {
        let mut text = format!("{} keys a second, for {} seconds\n\n", self.rate, self.seconds);
        let mut rows = Vec::new();
        let mut line = |what, stats: &[Stats; 2], value: fn(&Stats) -> f64| {
            rows.push((what, stats.each_ref().map(value)));
        };
        line("keys that live for 1 s: thousands/s", expiring, |stats| stats.written);
        line("… thousands in memory", expiring, |stats| stats.median() / 1e3);
        line("… at most", expiring, |stats| stats.max() / 1e3);
        line("… slowest reply, ms", expiring, |stats| stats.slowest);
        line("… seconds of CPU time", expiring, |stats| stats.cpu);
        line("replica of a larger master: thousands/s", replicas, |stats| stats.written);
        line("… MiB in use", replicas, |stats| stats.median() / 1048576.0);
        line("… at most", replicas, |stats| stats.max() / 1048576.0);
        line("… slowest reply, ms", replicas, |stats| stats.slowest);
        line("… seconds of CPU time", replicas, |stats| stats.cpu);
        text += &report::pairs(&rows, 1);
        let _ = write!(text, "\nThe replicas may use {:.1} MiB each.", self.master_memory as f64 / 10.0);
        text
    }
}

/// Sends numbered commands until `done` is set. Returns the highest latency in milliseconds, minus the time
/// that either side waited for a CPU.
pub(crate) fn slowest_reply(
    server: &Server,
    done: &AtomicBool,
    command: impl Fn(u64) -> Vec<Vec<u8>>,
) -> f64 {
    let mut client: Client = server.client();
    let waited = || {
        let ours = waited_nanos("/proc/thread-self/schedstat");
        ours + waited_nanos(&format!("/proc/{}/schedstat", server.pid()))
    };
    let mut slowest = Duration::ZERO;
    for command in (0..).map(command).take_while(|_| !done.load(Ordering::Relaxed)) {
        let (before, asked) = (waited(), now());
        client.call(&command);
        let took = asked.elapsed();
        slowest = slowest.max(took.saturating_sub(Duration::from_nanos(waited() - before)));
        park_timeout(PAUSE);
    }
    slowest.as_secs_f64() * 1000.0
}

/// How long a thread has waited for a CPU, in nanoseconds. Zero if the system does not report it.
fn waited_nanos(path: &str) -> u64 {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    text.split(' ').nth(1).and_then(|nanos| nanos.parse().ok()).unwrap_or_default()
}
