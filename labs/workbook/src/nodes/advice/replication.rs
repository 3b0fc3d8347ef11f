//! Repairs for nodes without automatic failover: which node to make the master.

use super::data_set::{self, DataSet};
use super::{Repair, UP, steps};
use crate::nodes::node_status::NodeStatus;
use crate::nodes::programs;
use crate::repo::Repo;

/// How to keep the newest keys in service, if a node `at_risk` is about to get older data from its source.
pub(super) fn before_reconnecting(
    repo: &Repo,
    nodes: &[NodeStatus],
    at_risk: &[&NodeStatus],
) -> Option<Repair> {
    let group = observe(repo, nodes);
    let is_at_risk = |one: &&DataSet<'_>| at_risk.iter().any(|other| other.node.port == one.port());
    let is_ahead =
        |one: &DataSet<'_>| source(one, &group).is_some_and(|source| !source.seems_to_include(one));
    group.iter().filter(is_at_risk).any(is_ahead).then(|| repair(repo, nodes))?
}

/// How to get back to one master. `None` if there is nothing to change.
pub(super) fn repair(repo: &Repo, nodes: &[NodeStatus]) -> Option<Repair> {
    let group = observe(repo, nodes);
    let Some(best) = data_set::best(&group) else { return Some(Repair::from(undecided(&group))) };
    let (client, name, port) = (programs::client_name(repo), &best.status.node.name, best.port());

    // A replica that is down must load its snapshot while its master cannot overwrite it.
    let mut commands = Vec::new();
    let mut running = Vec::from_iter(group.iter().map(|one| one.status).filter(|one| !one.is_down()));
    if best.status.is_down() {
        let master = running.extract_if(.., |one| Some(one.node.port) == best.master_port());
        commands.extend(master.map(|one| format!("cargo workbook cluster kill {}", one.node.name)));
        commands.push(format!("{UP} {name}"));
    }

    commands.extend(best.master_port().map(|_| format!("{client} -p {port} REPLICAOF NO ONE")));
    let reconfigure = |other| format!("{client} -p {other} REPLICAOF 127.0.0.1 {port}");
    commands.extend(roots(&running, port).into_iter().map(reconfigure));

    let text =
        steps(&format!("To make {name} the only master, whose keys replace those of the others:"), &commands);
    (!commands.is_empty()).then_some(Repair { text, unchanged_master: Some(port) })
}

/// Whether some replicas follow each other, so that no master's writes reach them.
pub(super) fn has_cycle(nodes: &[NodeStatus]) -> bool {
    let above = |one: &&NodeStatus| nodes.iter().find(|other| Some(other.node.port) == one.master_port());
    nodes.iter().any(|one| std::iter::successors(Some(one), above).nth(nodes.len()).is_some())
}

/// The data sets of the nodes that answer or are down.
fn observe<'a>(repo: &Repo, nodes: &'a [NodeStatus]) -> Vec<DataSet<'a>> {
    nodes.iter().filter(|one| !data_set::is_hidden(one)).map(|one| DataSet::of(repo, one)).collect()
}

/// The master at the top of this node's tree, whose data it has once all nodes are connected. `None` in a
/// cycle, and below a master that is not in the group.
fn source<'s, 'a>(one: &'s DataSet<'a>, group: &'s [DataSet<'a>]) -> Option<&'s DataSet<'a>> {
    let above = |one: &&DataSet<'_>| group.iter().find(|other| Some(other.port()) == one.master_port());
    std::iter::successors(Some(one), above).take(group.len()).find(|one| one.master_port().is_none())
}

/// Shows the data sets of a group in which none includes the others, and leaves the choice to the reader.
fn undecided(group: &[DataSet<'_>]) -> String {
    let seen = Vec::from_iter(group.iter().filter(|one| !one.is_empty).map(DataSet::describe)).join("\n");
    format!(
        "Cannot tell which node has the best data:\n{seen}\nCompare them, and choose the master. \
         Send it REPLICAOF NO ONE, and the others REPLICAOF 127.0.0.1 with its port."
    )
}

/// The fewest ports to reconfigure so that the whole group descends from `master`.
pub(super) fn roots(group: &[&NodeStatus], master: u16) -> Vec<u16> {
    let find = |port| group.iter().copied().find(|one| one.node.port == port);
    let mut roots = Vec::new();
    for &one in group {
        // Walk up to the top of this node's tree. The limit ends the walk at some node of a cycle.
        let is_done = |one: &NodeStatus| one.node.port == master || roots.contains(&one.node.port);
        let above = |one: &&NodeStatus| find(one.master_port().filter(|_| !is_done(one))?);
        let top = std::iter::successors(Some(one), above).take(group.len() + 1).last().unwrap_or(one);
        if !is_done(top) {
            roots.push(top.node.port);
        }
    }
    roots
}
