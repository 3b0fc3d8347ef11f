//! `create`: builds a cluster from empty nodes.

use std::net::ToSocketAddrs;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use core_types::{Endpoint, Frame, NodeId};

use super::check;
use super::console::{self, Reported};
use super::keys::databases;
use super::layout::Layout;
use super::links::{Links, argv};
use super::member::Member;
use super::view::{View, agree};
use crate::cli::field;
use crate::clock::pause;

/// Failed polls before a warning is printed. After [`MAX_POLLS`] the command fails.
const POLLS_BEFORE_WARNING: u32 = 20;
const MAX_POLLS: u32 = 120;
const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(super) fn create(links: &mut Links, nodes: &[Endpoint], replicas: usize, yes: bool) -> Result<()> {
    let ids = nodes.iter().map(|node| empty_node(links, node)).collect::<Result<Vec<NodeId>, _>>()?;
    let Some(layout) = Layout::new(nodes, replicas) else {
        console::remark("ERROR: Invalid configuration for cluster creation.");
        console::remark("Redis Cluster requires at least 3 master nodes.");
        console::remark(format!(
            "This is not possible with {} nodes and {replicas} replicas per node.",
            nodes.len()
        ));
        console::remark(format!("At least {} nodes are required.", 3 * (replicas + 1)));
        bail!(Reported);
    };
    show(nodes, &ids, &layout, replicas);
    if !console::confirm(yes, "Can I set the above configuration?") {
        bail!("Nothing has been changed.");
    }
    links.disconnect();
    release_slots(links, nodes)?;
    assign_slots(links, nodes, &layout)?;
    console::step("Nodes configuration updated");
    console::step("Assign a different config epoch to each node");
    for (index, node) in nodes.iter().enumerate() {
        // An error reply is harmless: if a node already has an epoch, collisions are resolved later.
        links.call(node, format!("CLUSTER SET-CONFIG-EPOCH {}", index + 1))?;
    }
    console::step("Sending CLUSTER MEET messages to join the cluster");
    for node in &nodes[1..] {
        meet(links, node, &nodes[0])?;
    }
    wait_for_join(links, nodes)?;
    for (replica, master) in &layout.replicas {
        replicate(links, &nodes[*replica], ids[*master])?;
    }
    wait(
        links,
        nodes,
        |links, nodes| replicas_are_known(links, nodes, &ids, &layout),
        "the replicas to be known to all",
    )?;
    wait(links, nodes, is_up, "the cluster to take commands")?;
    let view = View::load(links, &nodes[0])?;
    let health = check::check(links, &view, false);
    if health.is_good() { Ok(()) } else { bail!(Reported) }
}

/// Checks that a node is empty and not in a cluster, and returns its ID.
pub(super) fn empty_node(links: &mut Links, node: &Endpoint) -> Result<NodeId> {
    let own = View::load_own(links, node)?;
    let info = links.text(node, "CLUSTER INFO")?;
    let known: usize =
        field(&info, "cluster_known_nodes").and_then(|number| number.parse().ok()).unwrap_or(1);
    let db = databases(links, node)?.into_keys().next();
    if known > 1 || db.is_some() {
        bail!(
            "Node {node} is not empty. Either the node already knows other nodes (check with CLUSTER NODES) or \
             contains some key in database {}.",
            db.unwrap_or(0)
        );
    }
    Ok(own.id)
}

fn show(nodes: &[Endpoint], ids: &[NodeId], layout: &Layout, replicas: usize) {
    console::step(format!("Performing hash slots allocation on {} nodes...", nodes.len()));
    for (index, (_, range)) in layout.masters.iter().enumerate() {
        outln!("Master[{index}] -> Slots {} - {}", range.first, range.last);
    }
    for (index, (replica, master)) in layout.replicas.iter().enumerate() {
        if index == layout.masters.len() * replicas {
            outln!("Adding extra replicas...");
        }
        outln!("Adding replica {} to {}", nodes[*replica], nodes[*master]);
    }
    if !layout.replicas.is_empty() {
        let affinity = layout.affinity(nodes);
        if affinity.with_master > 0 {
            console::warning("Some slaves are in the same host as their master");
        }
        if affinity.with_each_other > 0 {
            console::warning("Some slaves of the same master are in the same host");
        }
        if affinity == Default::default() {
            console::ok("Perfect anti-affinity obtained!");
        }
    }
    for (index, node) in nodes.iter().enumerate() {
        if let Some((_, range)) = layout.masters.iter().find(|(master, _)| *master == index) {
            outln!("M: {} {node}\n   slots:[{range}] ({} slots) master", ids[index], range.len());
        } else if let Some((_, master)) = layout.replicas.iter().find(|(replica, _)| *replica == index) {
            outln!("S: {} {node}\n   replicates {}", ids[index], ids[*master]);
        }
    }
}

/// Takes away the slots that an earlier attempt has left, so that `create` can be repeated. Nothing is lost,
/// because these nodes have no keys and know no other node.
fn release_slots(links: &mut Links, nodes: &[Endpoint]) -> Result<()> {
    for node in nodes {
        if !View::load_own(links, node)?.slots.is_empty() {
            console::step(format!("Releasing the slots that {node} already has"));
            links.must(node, "CLUSTER FLUSHSLOTS")?;
        }
    }
    Ok(())
}

fn assign_slots(links: &mut Links, nodes: &[Endpoint], layout: &Layout) -> Result<()> {
    let commands = layout.masters.iter().map(|(master, range)| {
        let mut command = argv("CLUSTER ADDSLOTS");
        command.extend(range.slots().map(|slot| slot.to_string().into_bytes()));
        (nodes[*master].clone(), command)
    });
    let replies = links.round(commands.collect());
    for (reply, (master, _)) in replies.into_iter().zip(&layout.masters) {
        let node = &nodes[*master];
        if let Frame::Error(why) = reply.map_err(|error| error.for_node(node))? {
            bail!("Node {node} refused its slots: {why}");
        }
    }
    Ok(())
}

/// Makes `node` meet `other`. `CLUSTER MEET` takes no host names, so the name is resolved here. The bus port
/// is sent only if it is not the default.
pub(super) fn meet(links: &mut Links, node: &Endpoint, other: &Endpoint) -> Result<()> {
    let address = (other.host.as_str(), other.port).to_socket_addrs().ok().and_then(|mut found| found.next());
    let address =
        address.with_context(|| format!("Invalid IP address or hostname specified: {}", other.host))?;
    let bus =
        View::load_own(links, other)?.bus.filter(|&bus| u32::from(bus) != u32::from(other.port) + 10_000);
    let bus = bus.map(|bus| format!(" {bus}")).unwrap_or_default();
    links.must(node, format!("CLUSTER MEET {} {}{bus}", address.ip(), address.port()))?;
    Ok(())
}

/// Waits until every node knows every other one, and all agree.
pub(super) fn wait_for_join(links: &mut Links, nodes: &[Endpoint]) -> Result<()> {
    wait(
        links,
        nodes,
        |links, nodes| missing_links(links, nodes).is_empty() && agree(links, nodes),
        "the cluster to join",
    )
}

/// Makes a node a replica. Retries while the node does not know the master yet.
pub(super) fn replicate(links: &mut Links, replica: &Endpoint, master: NodeId) -> Result<()> {
    let mut polls = 0;
    loop {
        match links.call(replica, format!("CLUSTER REPLICATE {master}"))? {
            Frame::Error(why) if why.contains("Unknown node") && polls < POLLS_BEFORE_WARNING => {
                polls += 1;
                pause(POLL_INTERVAL);
            }
            Frame::Error(why) => bail!("Node {replica} refused to become a replica: {why}"),
            _ => return Ok(()),
        }
    }
}

fn wait(
    links: &mut Links,
    nodes: &[Endpoint],
    mut done: impl FnMut(&mut Links, &[Endpoint]) -> bool,
    what: &str,
) -> Result<()> {
    outln!("Waiting for {what}");
    for polls in 1..=MAX_POLLS {
        if done(links, nodes) {
            return Ok(());
        }
        if polls == POLLS_BEFORE_WARNING {
            for (node, missing) in missing_links(links, nodes) {
                console::warning(format!("{node} has no connection to {}", missing.join(", ")));
            }
            outln!(
                "The cluster bus uses a separate port, usually the node's port + 10000. Can the nodes reach it?"
            );
        }
        pause(POLL_INTERVAL);
    }
    bail!("Timed out waiting for {what}.")
}

/// For each node, lists the other nodes that it is not yet connected to.
fn missing_links(links: &mut Links, nodes: &[Endpoint]) -> Vec<(Endpoint, Vec<String>)> {
    let seen: Vec<Vec<Member>> =
        nodes.iter().map(|node| View::as_seen_by(links, node).unwrap_or_default()).collect();
    // Take each ID from the node's own `myself` line.
    let id = |members: &[Member]| members.iter().find(|member| member.has("myself")).map(|member| member.id);
    let ids: Vec<Option<NodeId>> = seen.iter().map(|members| id(members)).collect();
    let knows = |members: &[Member], other: Option<NodeId>| {
        members.iter().any(|member| Some(member.id) == other && member.linked && !member.has("handshake"))
    };
    let missing = |members: &[Member]| -> Vec<String> {
        let unknown = ids.iter().zip(nodes).filter(|(other, _)| !knows(members, **other));
        unknown.map(|(_, node)| node.to_string()).collect()
    };
    let lists = nodes.iter().cloned().zip(seen.iter().map(|members| missing(members)));
    lists.filter(|(_, missing)| !missing.is_empty()).collect()
}

/// True if every node reports `cluster_state:ok`. A node waits two seconds before it reports this state.
fn is_up(links: &mut Links, nodes: &[Endpoint]) -> bool {
    let state = |links: &mut Links, node| links.text(node, "CLUSTER INFO");
    nodes.iter().all(|node| state(links, node).is_ok_and(|info| field(&info, "cluster_state") == Some("ok")))
}

/// True if every node knows the master of every replica.
fn replicas_are_known(links: &mut Links, nodes: &[Endpoint], ids: &[NodeId], layout: &Layout) -> bool {
    nodes.iter().all(|node| {
        let Ok(members) = View::as_seen_by(links, node) else { return false };
        layout.replicas.iter().all(|(replica, master)| {
            members.iter().any(|member| member.id == ids[*replica] && member.master == Some(ids[*master]))
        })
    })
}
