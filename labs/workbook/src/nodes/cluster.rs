//! `cargo workbook cluster up | down | status | kill | partition | heal`: nodes that outlive the command.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand, ValueEnum};
use terminal::say;

use super::discovery::{self, Server, Subject};
use super::picture::{Aspect, DOWN, Facts, Picture};
use super::process::Signal;
use super::programs::Programs;
use super::shape::{Node, Plan, Shape, UpOptions};
use super::without::Without;
use super::{
    command, credit, drawing, end_of_input, locks, log_path, members, nodes_folder, partition, ports,
    process, report, sentinels, status, storage, talk, wait_until, wait_until_ready,
};
use crate::repo::{self, Repo};

/// The roles by which a node can be selected.
const ROLES: [&str; 2] = ["master", "replica"];

/// The `cluster` subcommands.
#[derive(Subcommand)]
pub(crate) enum Task {
    /// Start the nodes that are not running
    ///
    /// The first node listens on port 7000 (or `--port`), and the others on the following ports. Shapes:
    ///
    ///   pair           master ── replica
    ///   star           master ── replica-1, replica-2, replica-3, replica-4
    ///   tree           master ── replica-1 ── replica-3, replica-4
    ///                         └─ replica-2
    ///   chain          master ── replica-1 ── replica-2 ── replica-3 ── replica-4
    ///   sentinel       master ── replica-1, replica-2, watched by sentinel-1, sentinel-2, sentinel-3
    ///   sentinel-tree  the same, and replica-3 follows replica-1
    ///   cluster        node-0 … node-5: three masters that share the slots, and a replica of each
    ///
    /// Without an option, `up` starts the nodes of the current shape that are down, or a pair if there is no
    /// shape yet. Before you start another shape, stop the current one with `down`.
    ///
    /// In the sentinel and cluster shapes, nodes have an AOF, so they restart with their keys. The other
    /// shapes have none: a crashed master can restart empty, and its replicas then lose their keys too.
    ///
    /// `--mine 7,9` runs your code for labs 7 and 9 in all nodes except real Redis. Add `--nodes 1,3` to run
    /// it only in those two. Unwritten exercises use the reference, and the logs show which decisions your
    /// code made. A bare `--mine` selects all labs that you have started. Without `--shape`, the highest lab
    /// determines the shape.
    ///
    /// `--without "a majority of all"` starts the nodes of that promise's chapter, with a known mistake that
    /// breaks the promise. An unknown name prints the list of promises.
    #[command(verbatim_doc_comment)]
    Up(UpOptions),
    /// Stop the nodes and delete their data; also stop the servers in scratch folders
    ///
    /// The nodes' logs, and all files in scratch folders, are kept.
    Down {
        /// Wait until standard input closes first (used to clean up after a drill that is killed)
        #[arg(long, hide = true)]
        after_input: bool,
    },
    /// Show the nodes, the replication topology, and each replica's lag
    ///
    /// For a cluster, this shows roles, slots, epochs, links, lag, and how each node sees the others.
    /// If no node of `up` is running, it shows the servers in scratch folders, named by their ports.
    Status {
        #[command(flatten)]
        then: WatchOption,
    },
    /// Crash a node (`up` starts it again)
    Kill {
        /// Its name (`master`, `replica-1`, `node-2`, …), its port, or its number: 0 for port 7000, …
        ///
        /// If no node is named `master` or `replica`, that word means the first node that has the role now.
        name: String,
        #[command(flatten)]
        then: WatchOption,
    },
    /// Create a network partition between groups of nodes: `partition 0,3 1,2,4,5`
    ///
    /// Each group is a comma-separated list of names, numbers or ports. All other nodes form one more group.
    /// No traffic passes between groups: open connections stay silent, and new ones hang. In a cluster, this
    /// includes the bus. `ha-cli` and redis-cli still reach every node.
    ///
    /// This uses a test command that only ha-server has. A link between two real redis-servers cannot be
    /// cut, and is reported.
    #[command(verbatim_doc_comment)]
    Partition {
        /// The groups; a single group is cut off from all other nodes
        #[arg(required = true)]
        groups: Vec<String>,
        #[command(flatten)]
        then: WatchOption,
    },
    /// Heal the partition, and deliver the data that was held back
    Heal {
        #[command(flatten)]
        then: WatchOption,
    },
}

/// The `--watch` option, which several commands share.
#[derive(Args, Clone, Copy, Debug)]
pub(crate) struct WatchOption {
    /// Keep showing the status and all changes, until Ctrl-C
    #[arg(long, short)]
    watch: bool,
}

/// Runs a subcommand.
pub(crate) fn run(repo: &Repo, task: &Task) -> Result<()> {
    match task {
        Task::Up(options) => {
            let _lock = locks::nodes(repo)?;
            up(repo, options)
        }
        Task::Down { after_input } => {
            if *after_input {
                end_of_input();
            }
            let _lock = locks::nodes(repo)?;
            let stopped = down(repo);
            // The clean-up after a drill stops only the drill's nodes.
            #[cfg(unix)]
            let stopped = stopped + if *after_input { 0 } else { super::scratch::servers::stop(repo)? };
            if stopped == 0 {
                say!("  {}", report::NOTHING_RUNS);
            }
            Ok(())
        }
        Task::Status { then: WatchOption { watch: true } } => report::watch(repo),
        Task::Status { .. } => {
            report::status(repo);
            Ok(())
        }
        Task::Kill { name, then } => {
            match Subject::find(repo) {
                Subject::Plan(plan) => kill(repo, &find(repo, &plan, name)?)?,
                Subject::Scratch(servers) => kill_in_scratch(&servers, name)?,
                Subject::Nothing => {
                    bail!("cannot kill {name}.\n  {}", report::without_servers(repo).join("\n  "))
                }
            }
            watch_or_suggest(repo, *then)
        }
        Task::Partition { groups, then } => {
            let mut plan = running_plan(repo)?;
            plan.partition = partition::sides(&plan, groups, |name| find(repo, &plan, name))?;
            apply_partition(repo, &plan)?;
            watch_or_suggest(repo, *then)
        }
        Task::Heal { then } => {
            apply_partition(repo, &Plan { partition: Vec::new(), ..running_plan(repo)? })?;
            watch_or_suggest(repo, *then)
        }
    }
}

/// Like [`Plan::find`], but `master` and `replica` select by the current role if no node has that name.
fn find(repo: &Repo, plan: &Plan, name: &str) -> Result<Node> {
    let nodes = plan.nodes();
    if !ROLES.contains(&name) || nodes.iter().any(|node| node.name == name) {
        return plan.find(name);
    }
    plan.find(&first_with_role(state(repo, plan).facts, name)?)
}

/// The name of the first node that has this role now.
fn first_with_role(facts: Facts, role: &str) -> Result<String> {
    let found =
        facts.into_iter().find(|((_, aspect), text)| *aspect == Aspect::Role && text.starts_with(role));
    found.map(|((name, _), _)| name).with_context(|| {
        format!("no node answers as a {role}. To see the roles: cargo workbook cluster status")
    })
}

fn watch_or_suggest(repo: &Repo, then: WatchOption) -> Result<()> {
    if then.watch {
        return report::watch(repo);
    }
    say!("  To see the effect: cargo workbook cluster status, or status --watch\n");
    Ok(())
}

/// Applies the plan's partition to the running nodes, and saves the plan.
fn apply_partition(repo: &Repo, plan: &Plan) -> Result<()> {
    let up: Vec<Node> = plan.nodes().into_iter().filter(|node| running(repo, node).is_some()).collect();
    let notes = partition::apply(&up, &plan.partition)?;
    plan.save(repo)?;
    println!();
    for line in partition::describe(&plan.nodes(), &plan.partition).into_iter().chain(notes) {
        say!("  {line}");
    }
    println!();
    Ok(())
}

/// The plan for `partition` and `heal`, which need a setting that `up` gives its nodes.
fn running_plan(repo: &Repo) -> Result<Plan> {
    let plan = Plan::load(repo).filter(|plan| is_running(repo, plan));
    plan.context(
        "this needs nodes of `cluster up`, and none is running. Start some: cargo workbook cluster up",
    )
}

/// The saved plan, or the default one.
pub(super) fn plan(repo: &Repo) -> Plan {
    Plan::load(repo).unwrap_or_default()
}

/// Starts the nodes that are not running. The caller holds [`locks::nodes`].
pub(super) fn up(repo: &Repo, options: &UpOptions) -> Result<()> {
    let options = &options.resolved(repo, None)?;
    let remembered = Plan::load(repo);
    let plan = match remembered.clone() {
        Some(plan) if is_running(repo, &plan) => Plan::beside(options, plan)?,
        // All nodes are down, so either restart them or start a different plan.
        Some(plan) => Plan::beside(options, plan).or_else(|_| Plan::of(options))?,
        None => Plan::of(options)?,
    };
    let is_new = remembered.as_ref() != Some(&plan);
    if is_new {
        forget_logs(repo, &plan.nodes());
    }
    start_missing(repo, &plan, is_new)?;
    report::show_plan(repo, &plan);
    if is_new { suggest(repo, &plan) } else { Ok(()) }
}

/// Whether any node of the plan is running.
pub(super) fn is_running(repo: &Repo, plan: &Plan) -> bool {
    plan.nodes().iter().any(|node| running(repo, node).is_some())
}

/// Suggests an experiment that shows the missing promise. If the chapter has its own, this only links to it:
/// the user may be in the middle of that experiment, where the same output can mean the opposite.
fn suggest(repo: &Repo, plan: &Plan) -> Result<()> {
    let Some(without @ Without::Promise { .. }) = &plan.without else { return Ok(()) };
    let missing = without.load(repo)?;
    let is_usual = plan.shape == Shape::of_chapter(missing.chapter) && plan.mine_in == missing.nodes();
    if let Some(section) = missing.section(repo)? {
        say!("  The experiment:       the book, {section}");
    } else if missing.experiment.is_some() && is_usual && !plan.with_redis {
        say!("  Try this:\n");
        missing.print_experiment(repo, plan.port);
    }
    say!("  See the consequences: the book, {}\n", missing.address(repo)?);
    Ok(())
}

/// Deletes the logs of earlier nodes with the same names.
pub(super) fn forget_logs(repo: &Repo, nodes: &[Node]) {
    for node in nodes {
        let _ = fs::remove_file(log_path(repo, node));
    }
}

/// Starts the nodes of the plan that are not running. Those of a new plan start without data.
fn start_missing(repo: &Repo, plan: &Plan, is_new: bool) -> Result<()> {
    let nodes = plan.nodes();
    let missing: Vec<&Node> = nodes.iter().filter(|node| running(repo, node).is_none()).collect();
    ports::require_bindable(repo, plan, &missing)?;
    if !missing.is_empty() {
        let programs = Programs::make(repo, &missing)?;
        if is_new {
            storage::start_afresh(repo, &missing);
        }
        plan.save(repo)?;
        for node in &missing {
            start(repo, programs.of(node)?, node)?;
        }
        if plan.partition.is_empty() {
            wait_for_discovery(repo, &programs, &nodes)?;
        } else {
            // A restarted node stays on its side of the partition.
            let up: Vec<Node> = nodes.iter().filter(|node| running(repo, node).is_some()).cloned().collect();
            partition::apply(&up, &plan.partition)?;
        }
    }
    Ok(())
}

/// Waits until nodes that have just been started know each other.
pub(super) fn wait_for_discovery(repo: &Repo, programs: &Programs, nodes: &[Node]) -> Result<()> {
    if nodes[0].in_cluster {
        members::make_cluster(repo, programs, nodes)?;
    }
    let (watchers, data) = watchers_and_data(nodes);
    // Sentinels only know the master's direct replicas.
    let replicas = data.iter().filter(|node| node.replica_of == Some(nodes[0].port)).count();
    sentinels::wait_until_met(&watchers, replicas);
    Ok(())
}

/// Starts a node that keeps running after this command, and waits until it is ready.
pub(super) fn start(repo: &Repo, program: &Path, node: &Node) -> Result<()> {
    let mut child = process::detach(&mut command(repo, program, node)?)
        .stdin(Stdio::null())
        .spawn()
        .with_context(|| format!("cannot start {}", program.display()))?;
    write_pid_file(repo, node, child.id())?;
    wait_until_ready(repo, node, &mut child).inspect_err(|_| {
        let _ = child.kill();
        let _ = child.wait();
        let _ = fs::remove_file(pid_path(repo, &node.name));
    })
}

pub(super) fn write_pid_file(repo: &Repo, node: &Node, pid: u32) -> Result<()> {
    Ok(repo::write(&pid_path(repo, &node.name), &format!("{pid}\n"))?)
}

/// Stops all nodes, including those that were restarted meanwhile, and deletes their data. Returns the
/// number of stopped nodes.
pub(super) fn down(repo: &Repo) -> usize {
    let had_plan = Plan::load(repo).is_some();
    let stopped = stop_all(repo, |line| say!("{line}"));
    if had_plan || stopped > 0 {
        say!("  Deleted the nodes' data. Their logs stay until new nodes start.");
    }
    stopped
}

/// Like [`down`], but passes the line about each stopped node to `report`. Errors are still printed.
pub(super) fn stop_all(repo: &Repo, report: impl Fn(&str)) -> usize {
    let mut stopped = 0;
    let mut stop_and_report = |node: &Node, pid, is_listening| {
        let result = stop(repo, node, pid, is_listening);
        match &result {
            Ok(()) => report(&format!("  stopped {} (process {pid})", node.name)),
            Err(error) => say!("  {}: {error:#}", node.name),
        }
        stopped += usize::from(result.is_ok());
        result.is_ok()
    };
    // Stop replicas first, so that their logs do not end in connection errors.
    for node in plan(repo).nodes().iter().rev() {
        if running(repo, node).is_none_or(|pid| stop_and_report(node, pid, is_listening(node, pid))) {
            let _ = fs::remove_file(pid_path(repo, &node.name));
            storage::delete(repo, node);
        }
    }
    for (node, pid) in orphans(repo) {
        if stop_and_report(&node, pid, false) {
            storage::delete(repo, &node);
        }
    }
    Plan::forget(repo);
    stopped
}

/// Finds nodes by their logs, because `cargo clean` deletes the plan and the PID files. Their ports are
/// unknown.
pub(super) fn orphans(repo: &Repo) -> Vec<(Node, u32)> {
    let nodes =
        || Shape::value_variants().iter().flat_map(|&shape| Plan { shape, ..Plan::default() }.nodes());
    let named = process::servers()
        .into_iter()
        .filter_map(|(pid, name)| Some((nodes().find(|node| node.name == name)?, pid)));
    named.filter(|(node, pid)| process::is_ours(*pid, &log_path(repo, node))).collect()
}

/// Whether this process is the one that answers on the node's port.
fn is_listening(node: &Node, pid: u32) -> bool {
    talk::ask(node.port, "INFO").is_ok_and(|info| talk::field(&info, "process_id") == Some(&pid.to_string()))
}

/// Stops a node with `SHUTDOWN` if it is listening, and kills it if that does not work.
fn stop(repo: &Repo, node: &Node, pid: u32, is_listening: bool) -> Result<()> {
    if is_listening {
        let _ = talk::ask(node.port, "SHUTDOWN NOSAVE NOW");
    }
    if !wait_for_exit(repo, node, pid, if is_listening { 40 } else { 0 }) {
        process::signal(pid, Signal::Kill)?;
        wait_for_exit(repo, node, pid, 40);
    }
    Ok(())
}

/// Waits at most `pauses` poll intervals for a process to exit. Returns whether it did.
fn wait_for_exit(repo: &Repo, node: &Node, pid: u32, pauses: u32) -> bool {
    wait_until(pauses, || !process::is_ours(pid, &log_path(repo, node)))
}

/// Kills a node, and returns its process ID.
pub(super) fn crash(repo: &Repo, node: &Node) -> Result<u32> {
    let pid = running(repo, node).with_context(|| {
        format!("{} is not running, or was not started by `cargo workbook cluster up`", node.name)
    })?;
    process::signal(pid, Signal::Kill)?;
    wait_for_exit(repo, node, pid, 40);
    let _ = fs::remove_file(pid_path(repo, &node.name));
    Ok(pid)
}

fn kill(repo: &Repo, node: &Node) -> Result<()> {
    let pid = crash(repo, node)?;
    say!("  {} (process {pid}) has crashed. To restart it: cargo workbook cluster up", node.name);
    // A process that has just exited may hold its sockets a moment longer.
    if !wait_until(ports::RELEASE_POLLS, || !ports::accepts(node.port)) {
        say!("  Meanwhile, {}. {STRAY_CONNECTIONS}", other_listener(node));
    }
    Ok(())
}

/// Kills the server in a scratch folder that has this port or role.
fn kill_in_scratch(servers: &[Server], name: &str) -> Result<()> {
    let port = match ROLES.contains(&name) {
        true => first_with_role(discovery::picture(servers).facts, name)?,
        false => name.to_owned(),
    };
    let server = servers.iter().find(|server| server.name() == port).with_context(|| {
        format!("there is no server \"{name}\". The servers are: {}", discovery::names(servers))
    })?;
    process::signal(server.pid, Signal::Kill)?;
    say!("  {port} (process {}) has crashed.", server.pid);
    Ok(())
}

/// The nodes and their replication topology.
pub(super) fn state(repo: &Repo, plan: &Plan) -> Picture {
    probe(&plan.nodes(), |node| discovery::process_of(repo, node))
}

/// Draws cluster members, other data nodes and sentinels. `running` returns a node's process ID.
/// A node without a process is not asked, because a reply on its port would be another server's.
pub(super) fn probe(nodes: &[Node], running: impl Fn(&Node) -> Option<u32> + Sync) -> Picture {
    let (members, others): (Vec<_>, Vec<_>) = nodes.iter().cloned().partition(|node| node.in_cluster);
    let (watchers, data) = watchers_and_data(&others);
    let mut picture =
        if members.is_empty() { Picture::default() } else { drawing::probe(&members, &running) };
    picture.extend(status::probe(&data, &running));
    picture.extend(sentinels::probe(&watchers, &data, &running));
    picture
}

/// Why it matters that another program listens on the port of a node that is down.
const STRAY_CONNECTIONS: &str = "Clients and nodes that connect there may wait for a timeout.";

fn other_listener(node: &Node) -> String {
    format!("another program accepts connections on port {}", node.port)
}

/// Reports other programs that listen on the ports of nodes that are down.
fn port_conflicts(repo: &Repo, nodes: &[Node], facts: &Facts) -> Picture {
    let mut picture = Picture::default();
    let is_down =
        |node: &&Node| facts.get(&(node.name.clone(), Aspect::Process)).is_some_and(|state| state == DOWN);
    for node in nodes.iter().filter(is_down) {
        // A suspended node does not answer either, but its own socket still accepts connections.
        if ports::accepts(node.port) && discovery::process_of(repo, node).is_none() {
            let conflict = other_listener(node);
            picture.notes.push(format!("{} is down, but {conflict}. {STRAY_CONNECTIONS}", node.name));
            picture.facts.insert((node.name.clone(), Aspect::ProcessOnPort), conflict);
        }
    }
    picture
}

/// The complete status: the topology, port conflicts, the learner's code, and any partition.
pub(super) fn picture(repo: &Repo, plan: &Plan) -> Picture {
    let nodes = plan.nodes();
    let mut picture = state(repo, plan);
    picture.extend(port_conflicts(repo, &nodes, &picture.facts));
    picture.extend(credit::probe(&nodes, |node| running(repo, node)));
    if plan.without.is_some() {
        picture.notes.extend([String::new(), format!("This is {}.", plan.describe())]);
    }
    if !plan.partition.is_empty() {
        picture.notes.push(String::new());
        picture.notes.extend(partition::describe(&nodes, &plan.partition));
    }
    picture
}

fn watchers_and_data(nodes: &[Node]) -> (Vec<Node>, Vec<Node>) {
    nodes.iter().cloned().partition(|node| node.watches.is_some())
}

fn pid_path(repo: &Repo, name: &str) -> PathBuf {
    nodes_folder(repo).join(format!("{name}.pid"))
}

/// The ID of the process that `up` started for this node, if it is still running.
pub(super) fn running(repo: &Repo, node: &Node) -> Option<u32> {
    let pid = fs::read_to_string(pid_path(repo, &node.name)).ok()?.trim().parse().ok()?;
    process::is_ours(pid, &log_path(repo, node)).then_some(pid)
}
