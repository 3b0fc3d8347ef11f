use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, bail};
use core_types::{Endpoint, Frame, NodeId, SlotSet};

use super::console;
use super::links::{Links, argv};
use super::member::Member;
use crate::clock::pause;

/// The cluster's state, built from each node's own line of `CLUSTER NODES`.
pub(super) struct View {
    /// The node that the user named.
    pub(super) entry: Endpoint,
    /// The reachable nodes, starting with the entry node. Each has the slots that it claims itself.
    pub(super) members: Vec<Member>,
    /// Masters that the entry node knows, but that are unreachable.
    pub(super) unreachable: Vec<Member>,
}

impl View {
    /// Gets the node list from `entry`, then queries each node directly, even if it is flagged as failed.
    /// Reports unreachable nodes, and replicas whose master is not among the reachable ones.
    pub(super) fn load(links: &mut Links, entry: &Endpoint) -> Result<View> {
        let (own, others) = ask(links, entry)?;
        let mut view = View { entry: entry.clone(), members: vec![own], unreachable: Vec::new() };
        for other in others {
            let has_no_address = ["noaddr", "handshake"].iter().any(|flag| other.has(flag));
            let answer = (!has_no_address).then(|| ask(links, &other.at).inspect_err(|why| errln!("{why}")));
            if let Some(Ok((itself, _))) = answer {
                view.members.push(itself);
            } else if !other.is_replica() {
                view.unreachable.push(other);
            }
        }
        for member in &view.members {
            if let Some(master) = member.master.filter(|master| view.find(*master).is_none()) {
                let at = &member.at;
                console::remark(format!("WARNING: {at} claims to be slave of unknown node ID {master}."));
            }
        }
        Ok(view)
    }

    /// Returns a node's own line of `CLUSTER NODES`.
    pub(super) fn load_own(links: &mut Links, node: &Endpoint) -> Result<Member> {
        ask(links, node).map(|(own, _)| own)
    }

    /// All cluster members, as `node` reports them.
    pub(super) fn as_seen_by(links: &mut Links, node: &Endpoint) -> Result<Vec<Member>> {
        let (own, mut others) = ask(links, node)?;
        others.push(own);
        Ok(others)
    }

    pub(super) fn masters(&self) -> impl Iterator<Item = &Member> + Clone {
        self.members.iter().filter(|member| !member.is_replica())
    }

    pub(super) fn find(&self, id: NodeId) -> Option<&Member> {
        self.members.iter().find(|member| member.id == id)
    }

    /// The address of a node.
    ///
    /// # Panics
    /// If the node is not in the view.
    pub(super) fn address(&self, id: NodeId) -> &Endpoint {
        &self.find(id).expect("plans name only nodes of the view").at
    }

    /// The masters whose ID starts with `prefix`.
    pub(super) fn masters_by_prefix(&self, prefix: &str) -> Vec<&Member> {
        let prefix = prefix.to_ascii_lowercase();
        self.masters().filter(|master| master.id.as_str().starts_with(&prefix)).collect()
    }

    pub(super) fn replicas_of(&self, id: NodeId) -> usize {
        self.members.iter().filter(|member| member.master == Some(id)).count()
    }

    /// All masters except these two.
    pub(super) fn masters_but(&self, one: NodeId, other: NodeId) -> Vec<NodeId> {
        self.masters().map(|master| master.id).filter(|&id| id != one && id != other).collect()
    }

    /// The slots that at least one node claims.
    pub(super) fn covered(&self) -> SlotSet {
        self.members.iter().flat_map(|member| member.slots.iter()).collect()
    }

    /// True if every node assigns every slot to the same node.
    pub(super) fn agrees(&self, links: &mut Links) -> bool {
        agree(links, &self.members.iter().map(|member| member.at.clone()).collect::<Vec<_>>())
    }

    /// Waits until all nodes agree. Returns false on timeout.
    pub(super) fn wait_for_agreement(&self, links: &mut Links, timeout: Duration) -> bool {
        wait_until(timeout, || self.agrees(links))
    }
}

/// Polls a condition. Returns false on timeout.
pub(super) fn wait_until(timeout: Duration, mut holds: impl FnMut() -> bool) -> bool {
    let step = Duration::from_millis(100);
    for _ in 0..timeout.as_millis() / step.as_millis() {
        if holds() {
            return true;
        }
        pause(step);
    }
    holds()
}

/// True if all of these nodes assign every slot to the same node.
pub(super) fn agree(links: &mut Links, nodes: &[Endpoint]) -> bool {
    let commands = nodes.iter().map(|at| (at.clone(), argv("CLUSTER NODES"))).collect();
    let mut slot_maps = BTreeSet::new();
    for (reply, at) in links.round(commands).into_iter().zip(nodes) {
        let Ok(Frame::Bulk(text) | Frame::Verbatim(_, text)) = reply else { return false };
        slot_maps.insert(slot_map(&String::from_utf8_lossy(&text), at));
    }
    slot_maps.len() <= 1
}

/// One node's slot assignments, in a canonical form for comparison.
fn slot_map(nodes: &str, asked: &Endpoint) -> Vec<String> {
    let members = nodes.lines().filter_map(|line| Member::parse(line, asked));
    let owners = members.filter(|member| !member.slots.is_empty());
    let mut lines: Vec<String> =
        owners.map(|member| format!("{}{}", member.id, super::member::show_ranges(&member.slots))).collect();
    lines.sort();
    lines
}

/// Runs `CLUSTER NODES`. Returns the node's own line and the other lines.
fn ask(links: &mut Links, at: &Endpoint) -> Result<(Member, Vec<Member>)> {
    let text = match links.call(at, "CLUSTER NODES")? {
        Frame::Error(why) if why.contains("cluster support disabled") => {
            bail!("Node {at} is not configured as a cluster node.")
        }
        Frame::Error(why) => bail!("Node {at} refuses to describe the cluster: {why}"),
        reply => crate::cli::text(&reply),
    };
    let lines = text.lines().filter_map(|line| Member::parse(line, at));
    let (own, others): (Vec<Member>, Vec<Member>) = lines.partition(|member| member.has("myself"));
    let Some(own) = own.into_iter().next() else { bail!("Node {at} sent an invalid reply to CLUSTER NODES") };
    Ok((own, others))
}
