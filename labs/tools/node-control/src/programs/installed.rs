//! Finds the reader's Redis or Valkey, and decides whether a drill can use it.
//!
//! A drill picks an installed server without being asked. A future release may refuse our flags, and that
//! must not break a lab. So the server is started once beforehand, and `ha-server` replaces it if that fails.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use repository::Repo;
use supervisor::release::Release;
use terminal::say;

use super::{build_reference, find_in_path};
use crate::discovery::pid_files::pid_path;
use crate::folders::{log_path, nodes_folder};
use crate::topology::Node;
use crate::{lifecycle, shell};

/// The name of the node that shows whether a server starts. It has its own log, which a drill leaves alone.
const TRIAL_NODE: &str = "trial";

/// The first version that can load our snapshots, and take every role beside our nodes.
const OLDEST_VERSION: [u32; 1] = [7];

/// Finds `redis-server` in `PATH`, or else `valkey-server`.
pub(super) fn find_server() -> Result<PathBuf> {
    let server = ["redis-server", "valkey-server"].into_iter().find_map(find_in_path).context(
        "--with-redis needs redis-server or valkey-server, and PATH has neither. Install Redis \
         (`apt install redis-server`, `brew install redis`), or omit the flag to run ha-server on all nodes",
    )?;
    // Each node has its own working directory.
    Ok(std::path::absolute(server)?)
}

/// The installed server and its release, if it can run these `nodes`, whose ports must be free. Otherwise
/// this says why in one line.
pub fn usable_server(repo: &Repo, nodes: &[Node]) -> Option<(PathBuf, Release)> {
    check_server(repo, nodes).inspect_err(|reason| say!("  {reason}, so the nodes run ha-server.")).ok()
}

/// The program for all these `nodes`: the `requested` one, a usable installed one, or else `ha-server`.
pub fn choose_server(repo: &Repo, requested: Option<&Path>, nodes: &[Node]) -> Result<PathBuf> {
    if let Some(server) = requested {
        return Ok(std::path::absolute(server)?);
    }
    match usable_server(repo, nodes) {
        Some((server, _)) => Ok(server),
        None => Ok(build_reference(repo)?.0),
    }
}

/// The error is a clause that says why the installed server is not usable.
fn check_server(repo: &Repo, nodes: &[Node]) -> Result<(PathBuf, Release)> {
    let server = find_server().context("Neither redis-server nor valkey-server is in PATH")?;
    let release = Release::of(&server)?;
    ensure!(release.is_at_least(&OLDEST_VERSION), "The installed {release} is older than version 7");

    // Each mode has its own flags, so one node of each is enough.
    let mut modes = nodes.to_vec();
    modes.sort_by_key(mode);
    modes.dedup_by_key(|node| mode(node));
    for node in modes {
        try_start(repo, &server, node).with_context(|| {
            let log = shell::path(repo, &log_path(repo, TRIAL_NODE));
            format!("The installed {release} does not start (see {log})")
        })?;
    }
    Ok((server, release))
}

/// Whether the node is a sentinel, and whether it is a member of a cluster.
fn mode(node: &Node) -> (bool, bool) {
    (node.watches.is_some(), node.in_cluster)
}

/// Starts the server as a drill would start this node, and kills it. Only the log of a failure is kept.
fn try_start(repo: &Repo, server: &Path, node: Node) -> Result<()> {
    // A replica would wait for its master, which is not running.
    let node = Node { name: TRIAL_NODE.into(), is_redis: true, replica_of: None, mine: Vec::new(), ..node };
    let log = log_path(repo, TRIAL_NODE);
    let _ = fs::remove_file(&log);

    let mut command = lifecycle::command(repo, server, &node)?;
    command.stdin(Stdio::null());
    let result = lifecycle::spawn(repo, command, &node).map(|mut child| {
        let _ = child.kill().and_then(|()| child.wait());
        let _ = fs::remove_file(pid_path(repo, TRIAL_NODE));
        let _ = fs::remove_file(&log);
    });
    let _ = fs::remove_dir_all(nodes_folder(repo).join(TRIAL_NODE));
    result
}
