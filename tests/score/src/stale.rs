//! Refuses to score a build that was compiled from other code than is on disk.

use std::env;

use formats::stale_build::Build;
use regions::files::slashes;

use crate::error::Error;
use crate::{Lab, snapshot};

/// Fails if one of the learner's files has changed since it was compiled.
pub(crate) fn check(lab: &Lab) -> Result<(), Error> {
    let (Some(root), Ok(suite)) = (snapshot::root(lab.id).filter(|_| lab.is_learners()), env::current_exe())
    else {
        return Ok(());
    };
    for build in Build::in_suite(&root, &suite, lab.id) {
        let Some(file) = build.changed_file().map(slashes) else { continue };
        if !build.looks_fresh() {
            return Err(Error::EditedDuringBuild(file));
        }
        let command = match cfg!(windows) {
            true => format!("cargo clean -p {}", lab.package),
            false => format!("touch {}", slashes(build.library())),
        };
        return Err(Error::StaleBuild { file, command });
    }
    Ok(())
}
