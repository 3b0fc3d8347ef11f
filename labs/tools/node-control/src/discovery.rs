//! Finds out which servers the reader is working with: the nodes of `cluster up`, or those of a section.
//!
//! A section's servers have no saved plan, because the reader may start any of them by hand. So they are
//! found among the processes, and named by their ports, like their logs.

pub(crate) mod pid_files;
#[cfg(unix)]
pub(crate) mod scratch_servers;
pub(crate) mod section_servers;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use formats::files;
use repository::Repo;
use supervisor::client::{info, local};

use self::section_servers::SectionServers;
use crate::client;
use crate::folders::SCRATCH_PREFIX;
use crate::topology::{BUS_PORT_OFFSET, Node, Plan};

pub(crate) const NOTHING_RUNS: &str = "No node is running, and no server in a scratch folder.";
pub(crate) const START_SOME: &str = "To start a cluster of six: cargo workbook cluster up --shape cluster";

/// What `cluster status` shows, and `cluster kill` chooses from.
pub(crate) enum Subject {
    /// The nodes of `cluster up` or `start`, which may all be down.
    Plan(Plan),
    /// The servers in scratch folders. Empty if all servers of the current section are down.
    Scratch(Vec<Server>),
    Nothing,
}

impl Subject {
    pub(crate) fn find(repo: &Repo) -> Subject {
        match Plan::load(repo) {
            Some(plan) if pid_files::is_running(repo, &plan) => Subject::Plan(plan),
            plan => match (plan, servers(repo)) {
                (Some(plan), servers) if servers.is_empty() => Subject::Plan(plan),
                (None, servers) if servers.is_empty() && SectionServers::load(repo).is_none() => {
                    Subject::Nothing
                }
                (_, servers) => Subject::Scratch(servers),
            },
        }
    }

    pub(crate) fn is_partitioned(&self) -> bool {
        matches!(self, Subject::Plan(plan) if !plan.partition.is_empty())
    }
}

/// A server that runs in a scratch folder.
pub(crate) struct Server {
    pub(crate) pid: u32,
    program: String,
    folder: PathBuf,
    /// In ascending order, so the client port precedes the bus port. Empty if 127.0.0.1 does not reach it.
    ports: Vec<u16>,
}

impl Server {
    pub(crate) fn port(&self) -> Option<u16> {
        self.ports.first().copied()
    }

    pub(crate) fn name(&self) -> String {
        self.ports.first().map_or_else(|| self.program.clone(), u16::to_string)
    }

    pub(crate) fn is_proxy(&self) -> bool {
        self.program == "ha-proxy"
    }

    pub(crate) fn is_ticket_server(&self) -> bool {
        self.program == "ticket-server"
    }

    /// The scratch folder in or below which the server runs.
    pub(crate) fn scratch_folder(&self) -> &Path {
        let is_scratch = |folder: &&Path| {
            let number = folder.file_name().and_then(|name| name.to_str()?.strip_prefix(SCRATCH_PREFIX));
            number.is_some_and(|number| number.parse::<u16>().is_ok())
        };
        self.folder.ancestors().find(is_scratch).unwrap_or(&self.folder)
    }

    /// The node to draw. The error says why the server has no place in the topology.
    pub(crate) fn node(&self) -> Result<Node> {
        ensure!(!self.ports.is_empty(), "does not listen on 127.0.0.1");
        ensure!(!self.is_proxy(), "is a proxy");
        ensure!(!self.is_ticket_server(), "is a member of ticket-server, which does not report its role");
        let port = self.ports[0];
        // A server that is frozen or requires a password has no `INFO`, but still gets a row.
        let info = local::ask(port, "INFO").unwrap_or_default();
        ensure!(info::field(&info, "sentinel_masters") != Some("0"), "monitors no master");
        Ok(Node {
            watches: client::first_master(&info).map(|(_, port)| port),
            in_cluster: self.ports.iter().any(|other| other - port == BUS_PORT_OFFSET),
            ..node_on(port, &self.program)
        })
    }
}

pub(crate) fn node_on(port: u16, program: &str) -> Node {
    Node { name: port.to_string(), number: port, port, process_name: Some(program.into()), ..Node::default() }
}

/// The servers in scratch folders, in the order of their ports.
#[cfg(unix)]
pub(crate) fn servers(repo: &Repo) -> Vec<Server> {
    let running = crate::discovery::scratch_servers::running(repo);
    let listeners = processes::ports_of(&running);
    let mut servers = Vec::from_iter(running.into_iter().filter_map(|process| {
        let pid = process.id();
        let ports = listeners.iter().filter(|(_, owner)| owner.id() == pid).map(|(port, _)| *port).collect();
        Some(Server { pid, program: process.name, folder: processes::working_directory(pid)?, ports })
    }));
    servers.sort_by_key(|server| server.ports.first().copied());
    servers
}

/// Windows has no scratch folders.
#[cfg(windows)]
pub(crate) fn servers(_: &Repo) -> Vec<Server> {
    Vec::new()
}

/// The process of a plan's node, or that of a server in a scratch folder that has taken over its port.
pub(crate) fn process_of(repo: &Repo, node: &Node) -> Option<u32> {
    // Searching all processes is slow, so first check that anything listens.
    let replacement = || client::accepts(node.port).then(|| pid_on(&servers(repo), node.port))?;
    pid_files::running(repo, node).or_else(replacement)
}

/// The servers in scratch folders that have these client ports, as nodes.
pub(crate) fn nodes_on(repo: &Repo, ports: &[u16]) -> Vec<Node> {
    // Searching all processes is slow.
    let mut servers = if ports.is_empty() { Vec::new() } else { servers(repo) };
    servers.retain(|server| server.port().is_some_and(|port| ports.contains(&port)));
    servers.iter().filter_map(|server| server.node().ok()).collect()
}

pub(crate) fn pid_on(servers: &[Server], port: u16) -> Option<u32> {
    servers.iter().find(|server| server.ports.contains(&port)).map(|server| server.pid)
}

pub(crate) fn names(servers: &[Server]) -> String {
    Vec::from_iter(servers.iter().map(Server::name)).join(", ")
}

/// The servers' working directories.
pub(crate) fn folders(servers: &[Server]) -> BTreeSet<&Path> {
    servers.iter().map(|server| server.folder.as_path()).collect()
}

/// The ports of the servers that have exited.
pub(crate) fn exited(repo: &Repo, servers: &[Server]) -> BTreeSet<u16> {
    let mut exited = logged_ports(servers);
    exited.extend(
        SectionServers::load(repo).iter().flat_map(|section| &section.servers).map(|server| server.port),
    );
    // A port that another program has taken over must not be reported as down.
    exited.retain(|&port| pid_on(servers, port).is_none() && !client::accepts(port));
    exited
}

/// The ports that have a file such as `7100.log`, which outlives its server.
fn logged_ports(servers: &[Server]) -> BTreeSet<u16> {
    let files =
        folders(servers).into_iter().flat_map(|folder| files::sorted_entries(folder).unwrap_or_default());
    files.filter_map(|file| file.file_name()?.to_str()?.strip_suffix(".log")?.parse().ok()).collect()
}
