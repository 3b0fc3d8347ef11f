//! Starts, stops and crashes nodes.

pub(crate) mod cluster_members;
pub(crate) mod copies;
pub(crate) mod sentinels;
pub(crate) mod storage;

use std::fs::{self, File};
use std::io::Write;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use log_reader::log_tail;
use processes::Signal;
use repository::Repo;
use supervisor::client::{info, local};
use supervisor::release::Release;
use supervisor::wait::wait_until;

use crate::discovery::pid_files::{orphans, pid_path, running, running_plan, write_pid_file};
use crate::folders::{log_path, nodes_folder};
use crate::logs::action_log;
use crate::output::try_say;
use crate::process::{self, Candidate};
use crate::programs::{Programs, mine};
use crate::topology::{FIRST_PORT, Node, Plan, watchers_and_data};
use crate::wait::{EXIT_LIMIT, START_LIMIT};
use crate::{client, locks, ports};

/// The command that starts a node, with its own log and working directory.
pub(crate) fn command(repo: &Repo, program: &Path, node: &Node) -> Result<Command> {
    let directory = nodes_folder(repo).join(&node.name);
    let context = || format!("cannot prepare {}", directory.display());
    fs::create_dir_all(&directory).with_context(context)?;
    // Append, to keep what the node logged before a crash.
    let log =
        File::options().create(true).append(true).open(log_path(repo, &node.name)).with_context(context)?;
    let mut command = mine::command(program, &node.mine, &node.mistakes(repo)?);
    command.current_dir(&directory);
    command.stdout(log.try_clone().with_context(context)?).stderr(log.try_clone().with_context(context)?);
    if let Some(without) = &node.without {
        writeln!(&log, "This node runs {}.", without.describe()).with_context(context)?;
    }
    if let Some(master) = node.watches {
        let file = sentinels::prepare(&directory, node, master).with_context(context)?;
        command.arg(file).arg("--sentinel");
        return Ok(command);
    }
    storage::configure(&mut command, &directory, node).with_context(context)?;
    command.args(["--port", &node.port.to_string(), "--bind", "127.0.0.1"]);
    if !node.is_redis {
        command.args(["--enable-test-partition", "yes"]);
    }
    // Skip the 5 s that a master waits for more replicas by default before it starts a snapshot.
    command.args(["--repl-diskless-sync-delay", "0"]);
    if node.in_cluster {
        command.args(cluster_members::FLAGS);
        if node.is_redis {
            command.args(Release::of(program)?.cluster_flags());
        }
    }
    Ok(command)
}

/// Waits until the node answers and, if it is a replica, has synchronised. Errors include the end of its log.
pub(crate) fn wait_until_ready(repo: &Repo, node: &Node, child: &mut Child) -> Result<()> {
    /// The node itself is running. After this time, we stop waiting for its master, which may be down.
    const SYNC_LIMIT: Duration = Duration::from_secs(5);
    let question = if node.watches.is_some() { "INFO sentinel" } else { "INFO replication" };
    let mut is_settled = |needs_link: bool| {
        let is_ready = || match local::ask(node.port, question) {
            Ok(info) => {
                !needs_link || info::field(&info, "master_link_status").is_none_or(|link| link == "up")
            }
            // The node is running, but does not tell us more, for example because it requires a password.
            Err(error) => client::is_error_reply(&error),
        };
        matches!(child.try_wait(), Ok(Some(_))) || is_ready()
    };
    let is_settled = wait_until(SYNC_LIMIT, || is_settled(true))
        || wait_until(START_LIMIT - SYNC_LIMIT, || is_settled(false));

    let tail = || log_tail(&log_path(repo, &node.name));
    if let Ok(Some(status)) = child.try_wait() {
        bail!("{} exited during startup ({status}).\n{}", node.name, tail());
    }
    ensure!(is_settled, "{} does not answer on port {}.\n{}", node.name, node.port, tail());
    Ok(())
}

/// Deletes the logs of earlier nodes with the same names, and begins a new journal.
pub(crate) fn forget_logs(repo: &Repo, nodes: &[Node]) {
    for node in nodes {
        let _ = fs::remove_file(log_path(repo, &node.name));
    }
    action_log::begin(repo, nodes);
}

/// Starts a node that keeps running after this command, and waits until it is ready.
pub(crate) fn start(repo: &Repo, program: &Path, node: &Node) -> Result<()> {
    let mut command = command(repo, program, node)?;
    command.stdin(Stdio::null());
    spawn(repo, command, node).map(drop)
}

/// Runs a node's [`command`], and waits until the node is ready. Kills it if that fails.
pub(crate) fn spawn(repo: &Repo, mut command: Command, node: &Node) -> Result<Child> {
    let spawned = processes::detach(&mut command).spawn();
    let mut child = spawned.with_context(|| format!("cannot start {}", command.get_program().display()))?;
    if let Err(error) =
        write_pid_file(repo, node, child.id()).and_then(|()| wait_until_ready(repo, node, &mut child))
    {
        let _ = child.kill();
        let _ = child.wait();
        let _ = fs::remove_file(pid_path(repo, &node.name));
        return Err(error);
    }
    Ok(child)
}

/// Waits until nodes that have just been started know each other. A new cluster gets this many `replicas`
/// for each master.
pub fn wait_for_discovery(repo: &Repo, programs: &Programs, nodes: &[Node], replicas: usize) -> Result<()> {
    if nodes[0].in_cluster {
        cluster_members::make_cluster(repo, programs, nodes, replicas)?;
    }
    let (watchers, data) = watchers_and_data(nodes);
    // Sentinels only know the master's direct replicas.
    let direct = data.iter().filter(|node| node.replica_of == Some(nodes[0].port)).count();
    sentinels::wait_until_met(&watchers, direct);
    Ok(())
}

/// Copies the nodes' keys, stops all nodes, including those that were restarted meanwhile, and deletes their
/// data. Returns the number of stopped nodes. If the copy fails, the nodes are left as they are.
pub(crate) fn down(repo: &Repo) -> Result<usize> {
    copies::copy_before_deleting(repo)?;

    let had_plan = Plan::load(repo).is_some();
    let stopped = stop_all(repo, try_say);
    if had_plan || stopped > 0 {
        try_say(&format!("  {}", storage::DELETED));
    }
    Ok(stopped)
}

/// Like `cluster down`, for a command that is about to replace the earlier nodes. Does nothing without any.
/// The caller holds [`locks::nodes`].
pub(crate) fn remove_earlier_nodes(repo: &Repo) -> Result<()> {
    if let Some(running) = running_plan(repo) {
        try_say(&format!("  Stopping {}, to make room for new nodes.", running.describe()));
    }
    if Plan::load(repo).is_some() || !orphans(repo).is_empty() {
        down(repo)?;
    }
    Ok(())
}

/// Stops all nodes and deletes their data without a copy, so they must be a drill's own, or be copied
/// already. Passes the line about each stopped node to `report`, and prints errors.
pub fn stop_all(repo: &Repo, report: impl Fn(&str)) -> usize {
    action_log::record(repo, "down", [""; 0]);
    let mut stopped = 0;
    let mut stop_and_report = |node: &Node, pid, is_listening| {
        let result = stop(repo, node, pid, is_listening);
        match &result {
            Ok(()) => report(&format!("  stopped {} (process {pid})", node.name)),
            Err(error) => try_say(&format!("  {}: {error:#}", node.name)),
        }
        stopped += usize::from(result.is_ok());
        result.is_ok()
    };
    // Stop replicas first, so that their logs do not end in connection errors.
    for node in Plan::load(repo).unwrap_or_default().nodes().iter().rev() {
        if running(repo, node).is_none_or(|pid| stop_and_report(node, pid, is_listening(node, pid))) {
            let _ = fs::remove_file(pid_path(repo, &node.name));
            storage::delete(repo, node);
        }
    }
    for (node, Candidate { pid, is_fork, .. }) in orphans(repo) {
        let is_stopped =
            if is_fork { stop(repo, &node, pid, false).is_ok() } else { stop_and_report(&node, pid, false) };
        if is_stopped {
            storage::delete(repo, &node);
        }
    }
    Plan::forget(repo);
    stopped
}

/// Whether this process is the one that answers on the node's port.
fn is_listening(node: &Node, pid: u32) -> bool {
    local::ask(node.port, "INFO").is_ok_and(|info| info::field(&info, "process_id") == Some(&pid.to_string()))
}

/// Stops a node with `SHUTDOWN` if it is listening, and kills it if that does not work.
fn stop(repo: &Repo, node: &Node, pid: u32, is_listening: bool) -> Result<()> {
    if is_listening {
        let _ = local::ask(node.port, "SHUTDOWN NOSAVE NOW");
    }
    if !wait_for_exit(repo, node, pid, if is_listening { EXIT_LIMIT } else { Duration::ZERO }) {
        processes::signal(pid, Signal::Kill)?;
        wait_for_exit(repo, node, pid, EXIT_LIMIT);
    }
    Ok(())
}

/// Waits for a process to exit. Returns whether it did.
fn wait_for_exit(repo: &Repo, node: &Node, pid: u32, limit: Duration) -> bool {
    wait_until(limit, || {
        process::has_exited(pid).unwrap_or_else(|| !processes::is_ours(pid, &log_path(repo, &node.name)))
    })
}

/// The error for a node that has no process.
pub(crate) fn not_running(node: &Node) -> String {
    format!("{} is not running, or is not one of this workbook's processes", node.name)
}

/// Kills a node's process, and waits until it has exited.
pub(crate) fn crash(repo: &Repo, node: &Node, pid: u32) -> Result<()> {
    processes::signal(pid, Signal::Kill)?;
    wait_for_exit(repo, node, pid, EXIT_LIMIT);
    let _ = fs::remove_file(pid_path(repo, &node.name));
    Ok(())
}

/// Removes the earlier nodes, and returns the first port of their successors: the `requested` one, or else
/// the usual or a spare one. `nodes_at` returns the nodes that begin at a port.
pub fn make_room(repo: &Repo, requested: Option<u16>, nodes_at: impl Fn(u16) -> Vec<Node>) -> Result<u16> {
    let _lock = locks::nodes(repo)?;
    remove_earlier_nodes(repo)?;
    ports::choose(repo, requested, FIRST_PORT, nodes_at)
}
