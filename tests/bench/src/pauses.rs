//! The longest pause that a client sees while it writes to one large value during a snapshot.
//!
//! On a busy machine a reply may also be late because a process is waiting for a CPU. That time is
//! subtracted, for both the server and the probing client.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{park_timeout, scope};
use std::time::Duration;

use anyhow::{Result, anyhow};
use clap::{Args, ValueEnum};
use system::{Server, wait};

use crate::load::{self, numbered};
use crate::measure::{KINDS, in_turn, median};
use crate::report;

/// The pause between two latency probes.
const PAUSE: Duration = Duration::from_millis(1);

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Elements of the value. A string has 100 bytes for each.
    #[arg(long, default_value_t = 1_000_000)]
    members: u64,
    /// Types of values.
    #[arg(long, value_delimiter = ',', default_value = "zset,hash,set,list,string")]
    types: Vec<Type>,
    /// Rounds. The medians are shown.
    #[arg(long, default_value_t = 3)]
    rounds: usize,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Type {
    Zset,
    Hash,
    Set,
    List,
    String,
}

impl Type {
    /// The command that adds element `number`, or changes it.
    fn write(self, number: u64) -> Vec<Vec<u8>> {
        let (member, digits) = (numbered("member:", number, 9), |number| numbered("", number, 1));
        let (name, arguments) = match self {
            Type::Zset => ("ZINCRBY", vec![digits(number), member]),
            Type::Hash => ("HINCRBY", vec![member, digits(number)]),
            Type::Set => ("SADD", vec![member]),
            Type::List => ("RPUSH", vec![member]),
            Type::String => ("SETRANGE", vec![digits(100 * number), numbered("", number, 100)]),
        };
        [name.into(), "large".into()].into_iter().chain(arguments).collect()
    }
}

/// Makes a server take a snapshot, and waits for its end.
type Trigger = fn(&Server);

const TRIGGERS: [(&str, Trigger); 4] = [
    ("BGSAVE", |server| in_background(server, "BGSAVE", "rdb_bgsave_in_progress")),
    ("BGREWRITEAOF", |server| in_background(server, "BGREWRITEAOF", "aof_rewrite_in_progress")),
    ("diskless full sync", |server| full_sync(server, "yes")),
    ("disk-backed full sync", |server| full_sync(server, "no")),
];

fn in_background(server: &Server, command: &str, field: &str) {
    let mut client = server.client();
    client.run(command);
    wait::until(command, || client.info(field) == "0");
}

fn full_sync(master: &Server, diskless: &str) {
    master.configure("repl-diskless-sync", diskless);
    Server::start_replica(master.kind(), master, &[]);
}

/// Measures each type with each kind of snapshot, and returns the table.
pub(crate) fn run(options: &Options) -> Result<String> {
    let mut rows = Vec::new();
    for &kind in &options.types {
        let servers = KINDS.map(|server| Server::start(server, &[]));
        for server in &servers {
            load::run(server, (0..options.members).map(|number| kind.write(number)));
        }
        for (name, trigger) in TRIGGERS {
            let found = in_turn(options.rounds, servers.each_ref(), |server| {
                // A prime stride spreads the writes over the whole value.
                let write = |count| kind.write(count * 7919 % options.members);
                let done = AtomicBool::new(false);
                scope(|scope| {
                    let probe = scope.spawn(|| slowest_reply(server, &done, write));
                    let snapshot = scope.spawn(|| trigger(server)).join();
                    done.store(true, Ordering::Relaxed);
                    snapshot.and(probe.join()).map_err(|_| anyhow!("{name} failed:\n{}", server.log()))
                })
            })?;
            rows.push((format!("{kind:?}: {name}"), found.map(|runs| median(&runs, |slowest| *slowest))));
        }
    }
    let Options { members, rounds, .. } = options;
    let title = format!("slowest reply in ms, {members} elements in one value, medians of {rounds} rounds");
    Ok(format!("{title}\n\n{}\nRatios below 1.00 are in favour of ha-server.", report::pairs(&rows, 1)))
}

/// Sends numbered commands until `done` is set. Returns the highest latency in milliseconds, minus the time
/// that either side waited for a CPU.
fn slowest_reply(server: &Server, done: &AtomicBool, command: impl Fn(u64) -> Vec<Vec<u8>>) -> f64 {
    let mut client = server.client();
    let waited = || {
        let ours = waited_nanos("/proc/thread-self/schedstat");
        ours + waited_nanos(&format!("/proc/{}/schedstat", server.pid()))
    };
    let mut slowest = Duration::ZERO;
    for command in (0..).map(command).take_while(|_| !done.load(Ordering::Relaxed)) {
        let waited_before = waited();
        let asked = wait::now();
        client.call(&command);
        let took = asked.elapsed();
        slowest = slowest.max(took.saturating_sub(Duration::from_nanos(waited() - waited_before)));
        park_timeout(PAUSE);
    }
    slowest.as_secs_f64() * 1000.0
}

/// How long a thread has waited for a CPU, in nanoseconds. Zero if the system does not report it.
fn waited_nanos(path: &str) -> u64 {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    text.split(' ').nth(1).and_then(|nanos| nanos.parse().ok()).unwrap_or_default()
}
