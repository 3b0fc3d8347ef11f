//! `add-node` and `del-node`.

use anyhow::{Context, Result, anyhow, bail, ensure};
use core_types::{Endpoint, Frame, NodeId};

use super::console;
use super::create::{empty_node, meet, replicate, wait_for_join};
use super::keys::databases;
use super::links::Links;
use super::member::Member;
use super::preflight;
use super::reshard::master;
use super::view::View;

/// Adds an empty node, as a master without slots or as a replica.
pub(super) fn add(
    links: &mut Links,
    new: &Endpoint,
    view: &View,
    as_replica: bool,
    master_id: Option<&str>,
) -> Result<()> {
    console::step(format!("Adding node {new} to cluster {}", view.entry));
    preflight::require(links, view, false, "adding a node")?;
    let chosen = match (as_replica, master_id) {
        (false, None) => None,
        (false, Some(_)) => bail!("--cluster-master-id requires --cluster-slave."),
        (true, Some(id)) => Some(master(view, id).map_err(|_| anyhow!("No such master ID {id}"))?),
        (true, None) => {
            let chosen = least_replicated(view, None).context("There is no master to follow.")?;
            outln!("Automatically selected master {}", chosen.at);
            Some(chosen)
        }
    };
    empty_node(links, new)?;
    if chosen.is_none() {
        copy_functions(links, &view.entry, new)?;
    }
    console::step(format!("Send CLUSTER MEET to node {new} to make it join the cluster."));
    meet(links, new, &view.entry)?;
    let mut all: Vec<Endpoint> = view.members.iter().map(|member| member.at.clone()).collect();
    all.push(new.clone());
    wait_for_join(links, &all)?;
    if let Some(master) = chosen {
        console::step(format!("Configure node as replica of {}.", master.at));
        replicate(links, new, master.id)?;
    }
    console::ok("New node added correctly.");
    Ok(())
}

/// The master with the fewest replicas, as if `leaving` were already gone. The first one wins a tie.
fn least_replicated(view: &View, leaving: Option<NodeId>) -> Option<&Member> {
    let staying = || view.members.iter().filter(|member| Some(member.id) != leaving);
    let replicas = |id| staying().filter(|member| member.master == Some(id)).count();
    staying().filter(|member| !member.is_replica()).min_by_key(|master| replicas(master.id))
}

/// Copies the cluster's functions to a new master, since all masters must hold the same ones. Servers without
/// `FUNCTION` are skipped.
fn copy_functions(links: &mut Links, from: &Endpoint, to: &Endpoint) -> Result<()> {
    console::step("Getting functions from cluster");
    let payload = match links.call(from, "FUNCTION DUMP")? {
        Frame::Bulk(payload) => payload,
        Frame::Error(why) if !is_unknown_command(&why) => {
            console::warning(format!("{from} refuses `FUNCTION DUMP`, so no functions are copied: {why}"));
            return Ok(());
        }
        _ => {
            outln!("Skipped: {from} does not support functions.");
            return Ok(());
        }
    };
    console::step(format!("Send FUNCTION LIST to {to} to verify there is no functions in it"));
    match links.call(to, "FUNCTION LIST")? {
        Frame::Array(list) if list.is_empty() => {}
        Frame::Array(_) => {
            bail!("{to} already has functions. Remove them with FUNCTION FLUSH and try again.")
        }
        Frame::Error(why) if !is_unknown_command(&why) => bail!("{to} refuses `FUNCTION LIST`: {why}"),
        _ => {
            console::warning(format!("{to} does not support functions, so none are copied."));
            return Ok(());
        }
    }
    console::step(format!("Send FUNCTION RESTORE to {to}"));
    let command = vec![b"FUNCTION".to_vec(), b"RESTORE".to_vec(), payload.to_vec()];
    match links.call_argv(to, command)? {
        Frame::Error(why) => bail!("{to} refused the functions: {why}"),
        _ => Ok(()),
    }
}

fn is_unknown_command(error: &str) -> bool {
    error.starts_with("ERR unknown command")
}

/// Removes a node that has no slots: all other nodes forget it, and it is reset.
pub(super) fn remove(links: &mut Links, view: &View, id: &str) -> Result<()> {
    console::step(format!("Removing node {id} from cluster {}", view.entry));
    let id: NodeId = id.parse().map_err(|_| anyhow!("No such node ID {id}"))?;
    let leaving = view.find(id).with_context(|| format!("No such node ID {id}"))?;
    ensure!(leaving.slots.is_empty(), "Node {} is not empty! Reshard data away and try again.", leaving.at);
    if !leaving.is_replica() {
        require_unused(links, view, leaving)?;
    }
    console::step("Sending CLUSTER FORGET messages to the cluster...");
    for other in view.members.iter().filter(|member| member.id != id) {
        if other.master == Some(id) {
            let new = least_replicated(view, Some(id)).context("There is no other master to follow.")?;
            console::step(format!("{} as replica of {}", other.at, new.at));
            replicate(links, &other.at, new.id)?;
        }
        match links.call(&other.at, format!("CLUSTER FORGET {id}"))? {
            // Gossip has already made this node forget the removed node.
            Frame::Error(why) if why.contains("Unknown node") => {}
            Frame::Error(why) => bail!("{} refused CLUSTER FORGET: {why}", other.at),
            _ => {}
        }
    }
    console::step("Sending CLUSTER RESET SOFT to the deleted node.");
    links.must(&leaving.at, "CLUSTER RESET SOFT")?;
    Ok(())
}

/// Fails if a master without slots still has keys or open slots from an unfinished migration, which would be
/// lost. Other cluster problems are allowed, because removing a node may be part of the repair.
fn require_unused(links: &mut Links, view: &View, leaving: &Member) -> Result<()> {
    let is_target = view.members.iter().flat_map(|member| &member.migrating).any(|(_, to)| *to == leaving.id);
    let (at, entry) = (&leaving.at, &view.entry);
    if is_target || !leaving.importing.is_empty() {
        bail!("Node {at} has open slots. Run `ha-cli --cluster fix {entry}` first.");
    }
    if !databases(links, at)?.is_empty() {
        bail!("Node {at} is not empty! It has no slots, but still holds keys.");
    }
    // A node that still assigns slots to the leaving node would end up with uncovered slots.
    view.wait_for_agreement(links, preflight::TIMEOUT);
    Ok(())
}
