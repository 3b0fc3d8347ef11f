//! Which nodes our advice can overwrite.
//!
//! Any replica that connects to a master may need a full synchronisation, which replaces its keys and its
//! files. So we look only at roles and links. Offsets cannot show that a node has nothing to lose, because a
//! master without a backlog does not count its writes, and neither does a writable replica.

use crate::nodes::node_status::NodeStatus;

/// The data nodes that may synchronise when all nodes run and reach each other again. A node is exempt only
/// if it is a master that keeps its role, or stays connected to one. `is_demoted` selects the masters that
/// the advice itself may reconfigure.
pub(super) fn at_risk(
    nodes: &[NodeStatus],
    is_partitioned: bool,
    is_demoted: impl Fn(&NodeStatus) -> bool,
) -> Vec<&NodeStatus> {
    // A partition hides failovers, and a link across it still seems to be up.
    let keeps_role = |master: &NodeStatus| {
        let may_be_replaced = is_contested(master, nodes) || (is_partitioned && super::has_failover(nodes));
        master.is_master() && !may_be_replaced && !is_demoted(master)
    };
    let is_exempt = |one: &NodeStatus| keeps_role(if is_partitioned { one } else { top(one, nodes) });
    nodes.iter().filter(|one| one.node.watches.is_none() && !is_exempt(one)).collect()
}

/// The highest node that this one reaches over links that are up. The limit ends a replication cycle.
fn top<'a>(one: &'a NodeStatus, nodes: &'a [NodeStatus]) -> &'a NodeStatus {
    let above = |one: &&NodeStatus| {
        let is_its_master = |other: &&NodeStatus| match one.answer {
            Ok(_) => one.is_linked() && one.master_port() == Some(other.node.port),
            Err(_) => !one.is_down() && other.replicas().any(|port| port == one.node.port),
        };
        nodes.iter().find(is_its_master)
    };
    std::iter::successors(Some(one), above).take(nodes.len()).last().unwrap_or(one)
}

/// Whether some node may have a configuration in which this master has been replaced.
fn is_contested(master: &NodeStatus, nodes: &[NodeStatus]) -> bool {
    let disagrees = |one: &NodeStatus| match one.node.watches {
        Some(_) => one.configuration().is_none_or(|(_, port)| port != master.node.port),
        // A section's server that does not answer may be a sentinel.
        None => one.node.process_name.is_some() && one.answer.is_err(),
    };

    let id = master.view().and_then(|view| view.own()).map(|own| &own.id);
    let rows = nodes.iter().filter_map(NodeStatus::view).flat_map(|view| &view.rows);
    let mut replicas = rows.filter(|row| id.is_some() && row.master.as_ref() == id);
    let answers = |port| nodes.iter().any(|one| one.node.port == port && one.answer.is_ok());

    nodes.iter().any(disagrees) || replicas.any(|row| !answers(row.port))
}
