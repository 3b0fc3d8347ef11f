//! Keeps two nodes from using one `nodes.conf`, which would give both the same node ID.
//!
//! Redis locks the file itself with `flock`, so on Unix we do too. But a save may replace the file, and on
//! Windows a lock would block our own writes. So our nodes also lock `nodes.conf.lock`, which never changes.

use std::fs::{File, TryLockError};
use std::io;

use anyhow::{Result, anyhow};

use crate::files::full_path;
use crate::os_error;

/// The locks, which last until this is dropped.
pub(crate) struct ClusterLock {
    /// The path of `nodes.conf`, as the configuration has it.
    name: String,
    _lock_file: File,
    nodes_conf: Option<File>,
}

impl ClusterLock {
    pub(crate) fn acquire(name: &str) -> Result<ClusterLock> {
        let lock = |path: &str| {
            let name = full_path(name);
            open_locked(path).map_err(|error| match error {
                TryLockError::WouldBlock => anyhow!(
                    "Sorry, the cluster configuration file {name} is already used by a different Redis Cluster \
                     node. Please make sure that different nodes use different cluster configuration files."
                ),
                TryLockError::Error(error) => {
                    os_error(error).context(format!("Can't lock the cluster config file {name}"))
                }
            })
        };
        Ok(ClusterLock {
            name: name.to_owned(),
            _lock_file: lock(&format!("{name}.lock"))?,
            nodes_conf: cfg!(unix).then(|| lock(name)).transpose()?,
        })
    }

    /// Runs `rename`, which gives `new` the path `to`. If that replaces `nodes.conf`, the new file is locked
    /// before the rename, and the old one is unlocked after it.
    pub(crate) fn across_rename(
        &mut self,
        new: &File,
        to: &str,
        rename: impl FnOnce() -> io::Result<()>,
    ) -> io::Result<()> {
        let Some(locked) = self.nodes_conf.as_mut().filter(|_| to == self.name) else { return rename() };
        let new = new.try_clone()?;
        new.try_lock()?;
        rename()?;
        *locked = new;
        Ok(())
    }
}

fn open_locked(path: &str) -> Result<File, TryLockError> {
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o644);
    // Windows cannot lock a file that is open only for appending.
    let file = options.create(true).write(true).truncate(false).open(path).map_err(TryLockError::Error)?;
    file.try_lock()?;
    Ok(file)
}
