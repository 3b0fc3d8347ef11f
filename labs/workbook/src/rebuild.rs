//! Makes cargo rebuild a lab whose [build is stale](formats::stale_build).

use std::path::Path;
use std::process::Output;

use anyhow::{Context, Result};
use formats::stale_build::Build;
use serde_json::Value;

use crate::repo::{self, Lab, Repo};
use crate::scoring::cargo;

/// The exit code of a harness that has not scored anything.
const HARNESS_ERROR: i32 = 2;

/// Whether a suite gave no score because its build is stale. If so, the next run rebuilds the lab.
///
/// Usually the harness has refused to run. But a stale library can also keep the suite from compiling.
pub(crate) fn is_needed(repo: &Repo, lab: &Lab, output: &Output) -> Result<bool> {
    if output.status.success() || !output.stdout.is_empty() {
        return Ok(false);
    }
    let builds = builds(repo, lab);
    // Cargo itself will notice a file that was saved during the build.
    let was_edited = || builds.iter().any(|build| build.changed_file().is_some());
    Ok(touch_if_stale(&builds)? || output.status.code() == Some(HARNESS_ERROR) && was_edited())
}

/// Makes the next run rebuild the lab if one of its builds may be stale. Otherwise records their code, so
/// that a later change of permissions does not look like a restored file.
pub(crate) fn check(repo: &Repo, lab: &Lab) -> Result<()> {
    touch_if_stale(&builds(repo, lab)).map(drop)
}

fn touch_if_stale(builds: &[Build]) -> Result<bool> {
    for build in builds {
        let context =
            || format!("the build is stale, and {} cannot be touched", repo::here().show(build.library()));
        if build.touch_if_stale().with_context(context)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The builds of a lab that `cargo test` uses. Cargo knows their folder, which the learner may have moved.
fn builds(repo: &Repo, lab: &Lab) -> Vec<Build> {
    let output =
        cargo().current_dir(&repo.root).args(["metadata", "--no-deps", "--format-version=1"]).output();
    let metadata: Value =
        output.ok().and_then(|output| serde_json::from_slice(&output.stdout).ok()).unwrap_or_default();
    let folder = metadata["build_directory"].as_str().or(metadata["target_directory"].as_str());
    folder.map_or_else(Vec::new, |folder| Build::all(&repo.root, &Path::new(folder).join("debug"), lab.id))
}
