//! Repeats the storm in which a design has failed after `--seed` or `STORM_SEEDS`. An ordinary score may not
//! contain that storm, so scoring the design again could show three stars instead of the failure.

use std::path::Path;
use std::process::Output;

use anyhow::Result;
use formats::files;
use formats::history::{FailedStorm, History};
use formats::report::HISTORY;
use lessons::exercises::Exercise;
use lessons::labs::Lab;
use repository::{Progress, Repo};
use terminal::say;

fn stored(repo: &Repo, lab: u32) -> Option<FailedStorm> {
    History::read(&repo.path(HISTORY), lab).failed_storm
}

/// The design task of this lab, or else of the current one, if it has failed in such a storm.
pub(super) fn design_task(repo: &Repo, lab: Option<u32>) -> Result<Option<Exercise>> {
    match lab.or(Progress::load(repo)?.current_lab) {
        Some(lab) if stored(repo, lab).is_some() => repo.design_task(repo.lab(lab)?),
        _ => Ok(None),
    }
}

/// Runs the stored storm, and has the harness write the run to `file`. Returns `None` if the exercise has no
/// such storm, or passes it by now.
pub(super) fn repeat(repo: &Repo, lab: &Lab, exercise: &Exercise, file: &Path) -> Result<Option<Output>> {
    let Some(FailedStorm { seed, storms }) = stored(repo, lab.id).filter(|_| exercise.world.is_some()) else {
        return Ok(None);
    };
    let output = repo.record_run(lab, exercise.id, &["--seed", &seed.to_string()], storms, file)?;
    if !output.status.success() {
        return Ok(Some(output));
    }

    say!("\n  The storm with seed {seed}, which failed last, passes now. Running the usual storms …");
    repo.edit_history(lab, |history| history.failed_storm = None)?;
    // The harness also writes a replay that passes.
    files::write(file, "")?;
    Ok(None)
}
