//! A full synchronisation: how long it takes from `REPLICAOF` until the replica's link is up, and how long
//! the slowest reply of the master takes meanwhile. Our master with our replica, Redis's with Redis's.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{park_timeout, scope};
use std::time::Duration;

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

/// Between two questions of the probing client: it is to notice a wait, not to be one.
const PAUSE: Duration = Duration::from_millis(1);

#[derive(Clone, Copy)]
struct Sync {
    seconds: f64,
    /// Milliseconds.
    slowest: f64,
}

/// Synchronises a fresh replica in every round and returns the table.
pub(crate) fn run(options: &Options) -> Result<String, String> {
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

/// One full synchronisation, with a client that asks the master all the time.
fn measure(master: &Server, keys: u64) -> Result<Sync, String> {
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
        let came = wait::find_within(wait::PATIENCE, up).map(|()| begun.elapsed());
        // However it went: the other thread must end.
        done.store(true, Ordering::Relaxed);
        (came, probing.join())
    });
    let seconds = seconds.ok_or_else(|| format!("no link to the master:\n{}", replica.log()))?;
    if replica.size() != keys as i64 {
        return Err(format!("the replica holds not {keys} keys but {}", replica.size()));
    }
    let slowest = slowest.map_err(|_| "the master stopped answering")?;
    Ok(Sync { seconds: seconds.as_secs_f64(), slowest: slowest.as_secs_f64() * 1000.0 })
}
