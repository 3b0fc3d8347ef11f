//! `#repeat all`, `#repeat offsets` and `#differs`: blocks whose commands an operator reads as one result.

use anyhow::{Result, anyhow, bail, ensure};
use book_preprocessor::session::{Block, Until};
use supervisor::Deadline;

use super::Session;
use crate::session::compare;

impl Session<'_> {
    /// Repeats all commands of the block, until they show the same moment of agreement.
    pub(super) fn repeat_block(&mut self, block: &Block, until: Until) -> Result<()> {
        let deadline = Deadline::after(self.limit);
        loop {
            let difference = match until {
                Until::OutputMatches => self.first_difference(block)?,
                Until::CaughtUp => self.lagging_offsets(block)?,
            };
            let Some(difference) = difference else { return Ok(()) };
            ensure!(deadline.pause_between_programs(), difference);
        }
    }

    /// Checks that the block stops the operator, because its output has `text` where the page has not.
    pub(super) fn expect_difference(&mut self, block: &Block, text: &str) -> Result<()> {
        let difference = self.first_difference(block)?;
        let difference = difference.ok_or_else(|| anyhow!("the output matches, so the operator goes on"))?;
        if !compare::contains(&difference, text) {
            bail!("the output should differ by `{text}`, but {difference}");
        }
        Ok(())
    }

    /// Describes the first command whose output is not the page's.
    fn first_difference(&mut self, block: &Block) -> Result<Option<String>> {
        for (command, expected) in block.steps.iter().filter_map(|step| step.action.shown()) {
            let (output, _) = self.as_typed(command)?;
            if !compare::matches(expected, &output, &self.masks) {
                return Ok(Some(format!("`{command}` prints `{}`", output.join(" / "))));
            }
        }
        Ok(None)
    }

    fn lagging_offsets(&mut self, block: &Block) -> Result<Option<String>> {
        let mut lines = Vec::new();
        for (command, _) in block.steps.iter().filter_map(|step| step.action.shown()) {
            let (output, _) = self.as_typed(command)?;
            lines.push(output.join(" "));
        }
        Ok((!compare::have_caught_up(&lines)).then(|| format!("the offsets are `{}`", lines.join(" / "))))
    }
}
