//! Work that piles up, on both servers at the same time: keys that live for a second and are written all the time, and a
//! replica with a tenth of its master's memory.
//!
//! On a busy machine a reply may also be late because a process waits for a processor. The system counts that time; it is
//! taken off here, for the server and for the client that asks.

use std::fmt::Write;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{park_timeout, scope};
use std::time::Duration;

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
    /// For how long.
    #[arg(long, default_value_t = 60)]
    seconds: u64,
    /// Mebibytes for the master with the replica; the replica has a tenth.
    #[arg(long, default_value_t = 100)]
    master_memory: u64,
}

/// Between two pieces of writes, and between two questions of the client that looks for pauses.
const PAUSE: Duration = Duration::from_millis(1);
/// Between two looks at the number of keys, or at the memory.
const LOOK: Duration = Duration::from_millis(100);

/// What was seen of one server.
#[derive(Default)]
struct Seen {
    /// Keys, or bytes, at each look.
    size: Vec<f64>,
    /// The slowest reply, in milliseconds.
    slowest: f64,
    /// Seconds of processor time.
    cpu: f64,
    /// Thousands of keys that were written in a second.
    written: f64,
}

impl Seen {
    fn most(&self) -> f64 {
        self.size.iter().copied().fold(0.0, f64::max)
    }

    fn usual(&self) -> f64 {
        median(&self.size, |size| *size)
    }
}

/// Puts both servers under pressure and returns the table.
pub(crate) fn run(options: &Options) -> Result<String, String> {
    let servers = KINDS.map(|kind| Server::start(kind, &[]));
    let expiring = at_once(servers.each_ref(), |server| options.expire(server))?;
    drop(servers);
    let trees = KINDS.map(|kind| options.small_replica(kind));
    let replicas = at_once(trees.each_ref(), |(master, replica)| options.overflow(master, replica))?;
    Ok(options.table(&expiring, &replicas))
}

/// Does the same with both, at the same time.
fn at_once<T: Sync>(both: [&T; 2], act: impl Fn(&T) -> Seen + Sync) -> Result<[Seen; 2], String> {
    scope(|scope| {
        let running = both.map(|one| scope.spawn(|| act(one)));
        let [redis, ours] =
            running.map(|one| one.join().map_err(|_| "a server stopped answering".to_owned()));
        Ok([redis?, ours?])
    })
}

impl Options {
    /// Writes keys that live for a second, and looks how many there are.
    fn expire(&self, server: &Server) -> Seen {
        let mut look = server.client();
        let warm = Duration::from_secs(2);
        self.watch(server, server, &["PX", "1000"], 3, |begun| {
            let Frame::Integer(keys) = look.run("DBSIZE") else { return None };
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

    /// Fills a master, and looks how much memory its replica uses.
    fn overflow(&self, master: &Server, replica: &Server) -> Seen {
        let mut look = replica.client();
        self.watch(master, replica, &[], 200, |_| look.info("used_memory").parse().ok())
    }

    /// Writes to one server and watches another, or the same.
    fn watch(
        &self,
        written: &Server,
        watched: &Server,
        options: &[&str],
        size: usize,
        mut look: impl FnMut(Duration) -> Option<f64> + Send,
    ) -> Seen {
        let done = AtomicBool::new(false);
        let cpu = || cpu_time_nanos(watched.pid()).unwrap_or_default() as f64 / 1e9;
        let before = cpu();
        let begun = now();
        scope(|scope| {
            let probing = scope.spawn(|| slowest_reply(watched, &done, |_| words("GET nothing")));
            let looking = scope.spawn(|| {
                let mut size = Vec::new();
                while !done.load(Ordering::Relaxed) {
                    size.extend(look(begun.elapsed()));
                    park_timeout(LOOK);
                }
                size
            });
            let written = self.write(written, options, size);
            done.store(true, Ordering::Relaxed);
            let size = looking.join().expect("the server answers");
            let slowest = probing.join().expect("the server answers");
            Seen { size, slowest, cpu: cpu() - before, written }
        })
    }

    /// Writes at the wanted rate. If this falls behind, it catches up as long as there is time. Returns how many thousand
    /// keys it has written in a second.
    fn write(&self, server: &Server, options: &[&str], size: usize) -> f64 {
        const OK: &[u8] = b"+OK\r\n";
        let mut client = server.client();
        let (begun, end) = (now(), Duration::from_secs(self.seconds));
        let mut written = 0;
        while begun.elapsed() < end {
            let due = (self.rate as f64 * begun.elapsed().as_secs_f64()) as u64;
            // A piece is small enough for one read of either server.
            let piece = written..due.min(written + 400);
            let value = "x".repeat(size);
            let mut bytes = Vec::new();
            for key in piece.clone() {
                let name = format!("key:{key:012}");
                let words = ["SET", &name, &value].into_iter().chain(options.iter().copied());
                bytes.extend(format!("*{}\r\n", 3 + options.len()).into_bytes());
                words.for_each(|word| bytes.extend(format!("${}\r\n{word}\r\n", word.len()).into_bytes()));
            }
            written = piece.end;
            client.send(&bytes).expect("the server reads");
            let replies = client.read_exactly(piece.count() * OK.len());
            assert!(replies.chunks(OK.len()).all(|reply| reply == OK), "a write was refused");
            if written == due {
                park_timeout(PAUSE);
            }
        }
        written as f64 / begun.elapsed().as_secs_f64() / 1e3
    }

    fn table(&self, expiring: &[Seen; 2], replicas: &[Seen; 2]) -> String {
        let mut text = format!("{} keys a second, for {} seconds\n\n", self.rate, self.seconds);
        let mut rows = Vec::new();
        let mut line =
            |what, seen: &[Seen; 2], value: fn(&Seen) -> f64| rows.push((what, seen.each_ref().map(value)));
        line("keys that live for 1 s: thousands/s", expiring, |seen| seen.written);
        line("… thousands in memory", expiring, |seen| seen.usual() / 1e3);
        line("… at most", expiring, |seen| seen.most() / 1e3);
        line("… slowest reply, ms", expiring, |seen| seen.slowest);
        line("… seconds of CPU time", expiring, |seen| seen.cpu);
        line("replica of a larger master: thousands/s", replicas, |seen| seen.written);
        line("… MiB in use", replicas, |seen| seen.usual() / 1048576.0);
        line("… at most", replicas, |seen| seen.most() / 1048576.0);
        line("… slowest reply, ms", replicas, |seen| seen.slowest);
        line("… seconds of CPU time", replicas, |seen| seen.cpu);
        text += &report::pairs(&rows, 1);
        let _ = write!(text, "\nThe replicas may use {:.1} MiB each.", self.master_memory as f64 / 10.0);
        text
    }
}

/// Sends one numbered command after the other. How long the slowest reply took, in milliseconds, less what both sides waited for a processor.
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

/// How long a thread was ready to run and did not, in nanoseconds. Zero where the system does not tell.
fn waited_nanos(path: &str) -> u64 {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    text.split(' ').nth(1).and_then(|nanos| nanos.parse().ok()).unwrap_or_default()
}
