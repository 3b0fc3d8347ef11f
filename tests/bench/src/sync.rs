//! A full sync: the time from `REPLICAOF` until the link is up, and the master's highest latency meanwhile.
//! Each master has a replica of its own kind.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{park_timeout, scope};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use clap::Args;
use system::wait::now;
use system::{Server, wait};

use crate::measure::{KINDS, in_turn, median};
use crate::{load, report};

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Keys of 16 bytes with values of 32.
    #[arg(long, default_value_t = 1_000_000)]
    keys: u64,
    /// Rounds. The medians are shown.
    #[arg(long, default_value_t = 5)]
    rounds: usize,
}

/// The pause between two probes, so that probing adds little load.
const PAUSE: Duration = Duration::from_millis(1);

#[derive(Clone, Copy)]
struct Sync {
    seconds: f64,
    /// The master's highest latency, in milliseconds.
    slowest: f64,
}

/// Synchronises a fresh replica in every round and returns the table.
pub(crate) fn run(options: &Options) -> Result<String> {
    let masters = KINDS.map(|kind| Server::start(kind, &[]));
    masters.iter().for_each(|master| load::strings(master, options.keys));
    let found = in_turn(options.rounds, masters.each_ref(), |master| {
        let sync = measure(master, options.keys)?;
        eprintln!("{:?}: {:.2} s, slowest reply {:.1} ms", master.kind(), sync.seconds, sync.slowest);
        Ok(sync)
    })?;
    let medians = |value: fn(&Sync) -> f64| found.each_ref().map(|runs| median(runs, value));
    let rows = [
        ("seconds", medians(|sync| sync.seconds)),
        ("master's slowest reply, ms", medians(|sync| sync.slowest)),
    ];
    let title = format!("full sync of {} keys, medians of {} rounds", options.keys, options.rounds);
    Ok(format!("{title}\n\n{}\nRatios below 1.00 are in favour of ha-server.", report::pairs(&rows, 2)))
}

/// Measures one full sync, while a client probes the master's latency.
fn measure(master: &Server, keys: u64) -> Result<Sync> {
    let replica = Server::start(master.kind(), &[]);
    let mut probe = master.client();
    let done = AtomicBool::new(false);
    let (seconds, slowest) = scope(|scope| {
        let probing = scope.spawn(|| {
            let mut slowest = Duration::ZERO;
            while !done.load(Ordering::Relaxed) {
                let asked = now();
                probe.run("GET key:000000000000");
                slowest = slowest.max(asked.elapsed());
                park_timeout(PAUSE);
            }
            slowest
        });
        let begun = now();
        replica.run(&format!("REPLICAOF 127.0.0.1 {}", master.port()));
        let mut client = replica.client();
        let up = || (client.info("master_link_status") == "up").then_some(());
        let elapsed = wait::find_within(wait::TIMEOUT, up).map(|()| begun.elapsed());
        // Stop the probing thread even after a timeout.
        done.store(true, Ordering::Relaxed);
        (elapsed, probing.join())
    });
    let seconds = seconds.with_context(|| format!("no link to the master:\n{}", replica.log()))?;
    ensure!(replica.size() == keys as i64, "the replica holds not {keys} keys but {}", replica.size());
    let slowest = slowest.map_err(|_| anyhow!("the master stopped answering"))?;
    Ok(Sync { seconds: seconds.as_secs_f64(), slowest: slowest.as_secs_f64() * 1000.0 })
}
