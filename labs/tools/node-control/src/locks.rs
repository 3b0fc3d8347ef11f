//! File locks, with which commands in different terminals take turns. A lock is released when its file is
//! dropped or its process exits, so none is ever stale.
//!
//! Some network drives do not support locks. The commands then continue without them.

use std::fs::{self, File, TryLockError};
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use repository::Repo;
use supervisor::wait::wait_until;

use crate::folders::nodes_folder;
use crate::output::try_say;

const NODES: &str = "nodes.lock";
const DRILL: &str = "drill.lock";

/// Held while nodes are started or stopped.
pub(crate) fn nodes(repo: &Repo) -> Result<File> {
    Ok(acquire(open(&nodes_folder(repo), NODES)?, "starting or stopping its nodes"))
}

/// Like [`nodes`], but returns `None` instead of waiting.
pub(crate) fn try_nodes(repo: &Repo) -> Option<File> {
    open(&nodes_folder(repo), NODES).ok().filter(try_acquire)
}

/// Held from the start of a build until its programs are copied, because all builds write to the same paths.
pub(crate) fn build(repo: &Repo) -> Result<File> {
    Ok(acquire(open(&repo.path("target"), "programs.lock")?, "building the nodes"))
}

/// Held for a whole drill, also while it has no nodes. Fails if another drill is running.
pub fn drill(repo: &Repo) -> Result<File> {
    let _nodes = nodes(repo)?;
    require_no_drill(repo)?;
    let file = open(&nodes_folder(repo), DRILL)?;
    let _ = file.lock_shared();
    Ok(file)
}

/// The answer stays false for as long as the caller holds [`nodes`].
pub(crate) fn is_drill_running(repo: &Repo) -> bool {
    open(&nodes_folder(repo), DRILL).is_ok_and(|file| !try_acquire(&file))
}

/// Keeps a command from replacing the nodes of a drill. The caller holds [`nodes`].
pub(crate) fn require_no_drill(repo: &Repo) -> Result<()> {
    ensure!(
        !is_drill_running(repo),
        "a drill is running, so nothing was stopped. Wait until it ends, or press Ctrl-C in its terminal"
    );
    Ok(())
}

fn open(folder: &Path, name: &str) -> Result<File> {
    let path = folder.join(name);
    let file = fs::create_dir_all(folder)
        .and_then(|()| File::options().create(true).read(true).append(true).open(&path));
    file.with_context(|| format!("cannot create {}", path.display()))
}

fn try_acquire(file: &File) -> bool {
    !matches!(file.try_lock(), Err(TryLockError::WouldBlock))
}

/// Waits for the lock. If that takes a noticeable time, says what its holder is doing.
fn acquire(file: File, activity: &str) -> File {
    const NOTICEABLE: Duration = Duration::from_millis(500);
    if !wait_until(NOTICEABLE, || try_acquire(&file)) {
        try_say(&format!("  Waiting for another `cargo workbook` command, which is {activity} …"));
        let _ = file.lock();
    }
    file
}
