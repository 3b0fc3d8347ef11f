//! Sentinel failover time as a client sees it: from `kill -9` of the master to the first successful write.
//! Our nodes use our sentinels and Redis uses its own, with the same settings.
//!
//! Each round starts a master, two replicas and three sentinels with Redis's default periods. Once the
//! sentinels have discovered all nodes, the master is killed. Like a Sentinel-aware client after an error,
//! the client then asks each sentinel for the master and tries to write there, until it succeeds.

use std::thread::park_timeout;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use system::reply::ok;
use system::{Kind, Sentinel, Server, WATCHED, ask, wait};

use crate::failovers;

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Rounds, each with a group of either kind.
    #[arg(long, default_value_t = 10)]
    rounds: usize,
    /// `down-after-milliseconds`.
    #[arg(long, default_value_t = 1000)]
    down_after: u64,
    /// `failover-timeout`, in milliseconds. An election without a winner is repeated after twice that time.
    #[arg(long, default_value_t = 10_000)]
    failover_timeout: u64,
}

/// The pause between two attempts of the client.
const PAUSE: Duration = Duration::from_millis(5);

pub(crate) fn run(options: &Options) -> Result<String> {
    let settings = format!("down-after {} ms", options.down_after);
    failovers::compare(options.rounds, &settings, |kind| fail_over(kind, options))
}

/// Measures one failover, in milliseconds.
fn fail_over(kind: Kind, options: &Options) -> Result<f64> {
    let mut master = Server::start(kind, &[]);
    let _replicas = [(); 2].map(|()| Server::start_replica(kind, &master, &[]));
    let lines = format!(
        "sentinel monitor {WATCHED} 127.0.0.1 {} 2\nsentinel down-after-milliseconds {WATCHED} {}\n\
         sentinel failover-timeout {WATCHED} {}\n",
        master.port(),
        options.down_after,
        options.failover_timeout
    );
    let sentinels = [(); 3].map(|()| Sentinel::with_lines(kind, &lines));
    sentinels.iter().for_each(|sentinel| sentinel.wait_until_it_knows(2, 2));
    let dead = master.port();
    let killed = wait::now();
    master.kill();
    let written = wait::find_within(wait::TIMEOUT, || {
        let port = sentinels.iter().filter_map(Sentinel::master_port).find(|port| *port != dead);
        let written = port.is_some_and(|port| ask(port, "SET after 1") == Some(ok()));
        if !written {
            park_timeout(PAUSE);
        }
        written.then(|| killed.elapsed())
    });
    let written = written.with_context(|| {
        let logs: Vec<String> = sentinels.iter().map(Sentinel::log).collect();
        format!("nobody takes writes:\n{}", logs.join("\n----\n"))
    })?;
    Ok(written.as_secs_f64() * 1000.0)
}
