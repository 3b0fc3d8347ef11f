//! `#resumed`, `#lost` and `#cost`: what a procedure has cost the clients that write throughout.

use std::ops::RangeInclusive;

use anyhow::{Context, Result, ensure};

use super::Session;
use crate::session::programs::uses_library;
use crate::session::tally::{self, Cost};

impl Session<'_> {
    /// Checks how many writes the clients have lost.
    pub(super) fn count_lost(&mut self, allowed: &RangeInclusive<usize>, row: Option<&str>) -> Result<()> {
        let cost = self.stop_writers()?;
        ensure!(allowed.contains(&cost.lost), "{} acknowledged writes were lost", cost.lost);
        self.outcome.costs.extend(row.map(|row| (row.into(), cost)));
        Ok(())
    }

    /// Fails if the clients have lost more writes than in the baseline, or could not write for longer.
    pub(super) fn compare_cost(&mut self) -> Result<()> {
        let baseline = self.baseline.context("`#cost baseline` must come first")?;
        let cost = self.stop_writers()?;
        ensure!(!cost.exceeds(baseline), "{cost}; in the baseline, {baseline}");
        Ok(())
    }

    /// Whether a client is still writing.
    pub(super) fn has_writers(&self) -> bool {
        self.background.iter().any(|(command, _)| is_writer(command))
    }

    /// Waits until the writes of each client succeed again.
    pub(super) fn await_writers(&self) -> Result<()> {
        let mut writers = self.background.iter().filter(|(command, _)| is_writer(command)).peekable();
        ensure!(writers.peek().is_some(), "no client is writing");
        writers.try_for_each(|(command, process)| {
            tally::await_recovery(process, self.limit).with_context(|| format!("`{command}`"))
        })
    }

    /// Stops the clients once all their writes succeed again. Returns the sum of their lost writes, and the
    /// longest outage.
    pub(super) fn stop_writers(&mut self) -> Result<Cost> {
        self.await_writers()?;

        let mut total = Cost::default();
        for (command, process) in self.background.extract_if(.., |(command, _)| is_writer(command)) {
            let finished = tally::finish(process, self.limit, &self.disturbances);
            let (cost, stall) = finished.with_context(|| format!("`{command}`"))?;
            self.longest_stall = self.longest_stall.max(stall);
            total.lost += cost.lost;
            total.outage_ms = total.outage_ms.max(cost.outage_ms);
        }
        Ok(total)
    }
}

fn is_writer(command: &str) -> bool {
    command.contains("--tally --json") || uses_library(command)
}
