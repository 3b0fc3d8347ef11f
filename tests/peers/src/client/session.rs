//! The client and its cluster, as the user at the keyboard sees them.

use std::time::Duration;

use super::cluster::{Cluster, Seen};
use super::topology::SEED;
use crate::{Process, Result, Run};

/// The client's timers, in milliseconds.
#[derive(Clone, Copy)]
pub(super) struct Timers {
    pub(super) timeout: u64,
    pub(super) period: u64,
    pub(super) give_up_after: u64,
}

/// Nothing times out with these, however slow the machine is. A stage shortens only the timer that it tests.
pub(super) const TIMERS: Timers = Timers { timeout: 600_000, period: 20, give_up_after: 600_000 };

pub(super) struct Session {
    // Dropped first, so that the program's last output is not about the cluster's shutdown.
    process: Process,
    pub(super) cluster: Cluster,
    timers: Timers,
}

impl Session {
    pub(super) fn start(run: &Run, timers: Timers) -> Result<Session> {
        Session::join(run, Cluster::start(run)?, SEED, timers)
    }

    /// Starts the client with the address of `node`.
    pub(super) fn join(run: &Run, cluster: Cluster, node: usize, timers: Timers) -> Result<Session> {
        let node = cluster.model().topology.address(node);
        let Timers { timeout, period, give_up_after } = timers;
        let args =
            format!("--node {node} --timeout {timeout} --period {period} --give-up-after {give_up_after}");
        Ok(Session { process: run.start(&Vec::from_iter(args.split(' ')))?, cluster, timers })
    }

    /// Types a command, and returns the line that the client prints. `situation` begins the verdict.
    pub(super) fn enter(&mut self, situation: &str, command: &str) -> Result<String> {
        self.cluster.model().seen = Seen::default();
        self.process.type_line(command);
        self.process.read_line(&format!("{situation}, your client prints no line for `{command}`."))
    }

    pub(super) fn expect(&mut self, situation: &str, command: &str, expected: &str) -> Result {
        let line = self.enter(situation, command)?;
        compare(situation, command, &line, expected)
    }

    /// Repeats a read until it takes a single request. A client may reload its table in the background, so
    /// the first few may take more.
    pub(super) fn expect_cached(&mut self, command: &str, expected: &str, otherwise: &str) -> Result {
        for _ in 0..50 {
            self.expect("When a read is repeated", command, expected)?;
            let seen = &self.cluster.model().seen;
            if !seen.moved && !seen.map_request {
                return Ok(());
            }
        }
        Err(otherwise.into())
    }

    /// Whether the refused attempts of the last command span at least one period.
    pub(super) fn has_paused(&self) -> bool {
        let period = Duration::from_millis(self.timers.period);
        matches!(self.cluster.model().seen.refusals[..], [first, .., last] if last - first >= period)
    }
}

/// The verdict does not quote the line, which may contain a port. The messages show it.
pub(super) fn compare(situation: &str, command: &str, line: &str, expected: &str) -> Result {
    let printed = match line {
        _ if line == expected => return Ok(()),
        "(unknown)" => "`(unknown)`",
        _ if line.starts_with("(error)") && !expected.starts_with("(error)") => "an error",
        _ => "something else",
    };
    Err(format!("{situation}, `{command}` must print `{expected}`, but your client prints {printed}."))
}
