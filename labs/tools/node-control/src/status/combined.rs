//! Combines what the data nodes, sentinels and cluster members of a plan report into one picture.

use repository::Repo;

use super::advice::BY_HAND;
use super::node_status::NodeStatus;
use super::table::StatusTable;
use super::{cluster_table, exercise_calls, replication_tree, sentinel_table};
use crate::discovery::pid_files::running;
use crate::discovery::{self, Server, exited, node_on, pid_on};
use crate::lifecycle::storage;
use crate::topology::{Node, Plan, watchers_and_data};
use crate::{client, partition};

/// The nodes and their replication topology, with the servers in scratch folders that have joined them.
pub fn state(repo: &Repo, plan: &Plan) -> StatusTable {
    let configured = |node: Node| Node { replica_of: storage::configured_master(repo, &node), ..node };
    let mut nodes = Vec::from_iter(plan.nodes().into_iter().map(configured));
    loop {
        let table = probe(&nodes, |node| discovery::process_of(repo, node));
        let peers = table.observations.iter().flat_map(NodeStatus::peers);
        let unknown = Vec::from_iter(peers.filter(|port| nodes.iter().all(|node| node.port != *port)));
        let joined = discovery::nodes_on(repo, &unknown);
        if joined.is_empty() {
            return table;
        }
        nodes.extend(joined);
    }
}

/// Draws cluster members, other data nodes and sentinels. `running` returns a node's process ID.
pub(crate) fn probe(nodes: &[Node], running: impl Fn(&Node) -> Option<u32> + Sync) -> StatusTable {
    let (members, others): (Vec<_>, Vec<_>) = nodes.iter().cloned().partition(|node| node.in_cluster);
    let (watchers, data) = watchers_and_data(&others);
    let mut table =
        if members.is_empty() { StatusTable::default() } else { cluster_table::probe(&members, &running) };
    table.extend(replication_tree::probe(&data, &running));
    table.extend(sentinel_table::probe(&watchers, &data, &running));
    table
}

/// Why it matters that another program listens on the port of a node that is down.
pub(crate) const STRAY_CONNECTIONS: &str = "Clients and nodes that connect there may wait for a timeout.";

pub(crate) fn other_listener(node: &Node) -> String {
    format!("another program accepts connections on port {}", node.port)
}

/// Reports other programs that listen on the ports of nodes that are down.
fn port_conflicts(repo: &Repo, nodes: &[NodeStatus]) -> StatusTable {
    let mut table = StatusTable::default();
    for NodeStatus { node, .. } in nodes.iter().filter(|one| one.is_down()) {
        // The node itself may have been restarted since it was probed.
        if client::accepts(node.port) && discovery::process_of(repo, node).is_none() {
            let conflict = other_listener(node);
            table.notes.push(format!("{} is down, but {conflict}. {STRAY_CONNECTIONS}", node.name));
            table.has_port_conflict = true;
        }
    }
    table
}

/// The complete status: the topology, port conflicts, the learner's code, and any partition.
pub(crate) fn table(repo: &Repo, plan: &Plan) -> StatusTable {
    let nodes = plan.nodes();
    let mut table = state(repo, plan);
    table.extend(port_conflicts(repo, &table.observations));
    table.extend(exercise_calls::probe(&nodes, |node| running(repo, node)));
    if plan.without.is_some() {
        table.notes.extend([String::new(), format!("This is {}.", plan.describe())]);
    }
    if !plan.partition.is_empty() {
        table.notes.push(String::new());
        table.notes.extend(partition::describe(&nodes, &plan.partition));
    }
    table
}

/// Draws the servers, and those that have exited in the same folders.
pub(crate) fn scratch_table(repo: &Repo, servers: &[Server]) -> StatusTable {
    let (mut nodes, mut notes) = (Vec::new(), Vec::new());
    for server in servers {
        match server.node() {
            Ok(node) => nodes.push(node),
            Err(reason) => notes.push(format!("{} (process {}) {reason}.", server.name(), server.pid)),
        }
    }
    let pid = |port| pid_on(servers, port);
    let in_cluster = nodes.iter().any(|node| node.in_cluster);
    for port in exited(repo, servers) {
        // This may have been a member of `ticket-server` too, whose loss says nothing about any master.
        if servers.iter().any(Server::is_ticket_server) {
            notes.push(format!("{port} is down. To restart it: {BY_HAND}"));
        } else {
            nodes.push(Node { in_cluster, ..node_on(port, "") });
        }
    }
    nodes.sort_by_key(|node| node.port);
    let mut table = probe(&nodes, |node| pid(node.port));
    table.notes.extend(notes);
    table
}
