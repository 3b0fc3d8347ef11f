//! `#lost` and `#cost`: what a procedure has cost the client that writes throughout.

use std::ops::RangeInclusive;

use anyhow::{Context, Result, ensure};

use super::Session;
use crate::session::tally::{self, Cost};

impl Session<'_> {
    /// Checks how many writes the tally has lost.
    pub(super) fn count_lost(&mut self, allowed: &RangeInclusive<usize>, row: Option<&str>) -> Result<()> {
        let cost = self.stop_tally()?;
        ensure!(allowed.contains(&cost.lost), "{} acknowledged writes were lost", cost.lost);
        self.outcome.costs.extend(row.map(|row| (row.into(), cost)));
        Ok(())
    }

    /// Fails if the tally has lost more writes than in the baseline, or could not write for longer.
    pub(super) fn compare_cost(&mut self) -> Result<()> {
        let baseline = self.baseline.context("`#cost baseline` must come first")?;
        let cost = self.stop_tally()?;
        ensure!(!cost.exceeds(baseline), "{cost}; in the baseline, {baseline}");
        Ok(())
    }

    /// Stops the tally once all its writes succeed again.
    pub(super) fn stop_tally(&mut self) -> Result<Cost> {
        let index = self.background.iter().position(|(command, _)| command.contains("--tally --json"));
        let (_, process) = self.background.remove(index.context("no `ha-cli --tally --json` is running")?);
        tally::finish(process, self.limit)
    }
}
