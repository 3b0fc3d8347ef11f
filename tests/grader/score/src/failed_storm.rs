//! Remembers a storm in which the design has failed, so that `cargo workbook show` can repeat it.
//!
//! `show` scores the design again, and an ordinary score does not contain every storm that `--seed` or
//! `STORM_SEEDS` can select.

use std::fs;

use formats::history::{FailedStorm, History};
use formats::report::CURRENT_LAB;

use crate::screen::Row;
use crate::verdict::Outcome;
use crate::{Lab, settings};

/// Stores the storm of the design's verdict, if the learner has selected a `seed` or a number of `storms`. A
/// failure in the ordinary storms replaces it. A pass does not, because the storm may still fail.
pub(crate) fn remember(lab: &Lab, task: Option<&Row>, seed: Option<u64>, storms: Option<u64>) {
    let Some(Outcome::Judged(stars, Some(verdict))) = task.map(|task| &task.outcome) else { return };
    let Some(folder) = settings::history(lab.id).filter(|_| lab.is_learners() && !stars.all()) else {
        return;
    };
    let is_selected = seed.is_some() || storms.is_some();
    let failed = verdict.seed.filter(|_| is_selected).map(|seed| FailedStorm { seed, storms });
    // Ignore errors: scoring must also work in a read-only checkout.
    let _ = History::edit(&folder, lab.id, |history| {
        history.failed_storm = failed;
        if failed.is_some() {
            // Without an argument, `show` looks at this lab.
            let _ = fs::write(folder.join(CURRENT_LAB), lab.id.to_string());
        }
    });
}
