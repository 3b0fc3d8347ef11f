//! Repairs for a cluster that has lost a member or the owner of some slots.

use std::collections::BTreeSet;

use super::{BY_HAND, steps};
use crate::nodes::cluster_members::{self, SLOTS, View};
use crate::nodes::node_status::{NodeStatus, clause};

/// How to restart the unreachable members that the reader has added.
pub(super) fn restarts(nodes: &[NodeStatus]) -> Vec<String> {
    let newest = cluster_members::newest(nodes.iter().filter_map(NodeStatus::view));
    let others = newest.into_iter().flat_map(|view| view.other_members(nodes));
    // A member that was reset has a new ID. Its old entry has no address, so no restart would help.
    let lost = others.filter(|row| row.trouble().is_some() && !row.is("noaddr") && !row.is("handshake"));
    lost.map(|row| format!("Port {} is unreachable. To restart that member: {BY_HAND}", row.port)).collect()
}

/// The next repair, if the cluster needs one that the nodes cannot make by themselves.
pub(super) fn repair(client: &str, nodes: &[NodeStatus]) -> Option<String> {
    let views = Vec::from_iter(nodes.iter().filter_map(|one| Some((one, one.view()?))));
    let (contact, largest) = *views.iter().rev().max_by_key(|(_, view)| view.rows.len())?;
    let port = contact.node.port;
    let is_alone = |one: &&NodeStatus| one.view().is_some_and(|view| view.rows.len() == 1);
    let alone = Vec::from_iter(nodes.iter().filter(is_alone).filter(|one| one.node.port != port));
    if !alone.is_empty() {
        let meet = |one: &&NodeStatus| format!("{client} -p {} CLUSTER MEET 127.0.0.1 {port}", one.node.port);
        let heading = clause(&alone, "knows no other node. To add it:", "know no other node. To add them:");
        return Some(steps(&heading, &Vec::from_iter(alone.iter().map(meet))));
    }
    // A node that does not answer may own the slots that seem to be missing.
    if views.len() < nodes.len() {
        return None;
    }
    let owners = views.iter().filter_map(|(_, view)| view.own()).chain(largest.other_members(nodes));
    let claimed = BTreeSet::from_iter(cluster_members::slots(owners));
    if claimed.len() == usize::from(SLOTS) {
        return None;
    }
    let heading =
        format!("No master claims {} of the slots. To assign them:", usize::from(SLOTS) - claimed.len());
    // The others still send clients to a master that has forgotten its slots, so it should take them back.
    let reclaim = |(one, view): &(&NodeStatus, &View)| {
        let id = &view.own().filter(|own| own.is("master"))?.id;
        let rows = views.iter().flat_map(|(_, other)| &other.rows).filter(|row| row.id == *id);
        let known = BTreeSet::from_iter(cluster_members::slots(&view.rows));
        let forgotten = BTreeSet::from_iter(cluster_members::slots(rows));
        let slots = Vec::from_iter(&(&forgotten - &claimed) - &known);
        let runs = slots.chunk_by(|slot, next| slot + 1 == *next);
        let ranges: String = runs.map(|run| format!(" {} {}", run[0], run[run.len() - 1])).collect();
        (!slots.is_empty()).then(|| format!("{client} -p {} CLUSTER ADDSLOTSRANGE{ranges}", one.node.port))
    };
    // `fix` gives each slot to the master that holds its keys.
    let fix = || format!("{client} --cluster fix 127.0.0.1:{port}");
    Some(steps(&heading, &[views.iter().find_map(reclaim).unwrap_or_else(fix)]))
}
