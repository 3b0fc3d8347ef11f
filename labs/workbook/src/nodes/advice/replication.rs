//! Repairs for nodes without automatic failover: which node to make the master, so that no keys are lost.

use std::path::Path;

use super::steps;
use crate::nodes::node_status::{NodeStatus, names};
use crate::nodes::{client, programs, shell, storage};
use crate::repo::Repo;

/// The replicas whose master is down. If it restarts without its latest writes, they copy that state.
///
/// A replica below a crashed relay is safe, because the relay first copies the master that is still running.
pub(super) fn orphans(nodes: &[NodeStatus]) -> Vec<&NodeStatus> {
    let is_orphan = |one: &&NodeStatus| {
        let shares_history = |other: &NodeStatus| other.field("master_replid") == one.field("master_replid");
        master_of(one, nodes).is_some_and(|master| master.is_down() && !master.node.is_durable)
            && !nodes.iter().any(|other| other.is_master() && shares_history(other))
    };
    nodes.iter().filter(is_orphan).collect()
}

fn master_of<'a>(one: &NodeStatus, nodes: &'a [NodeStatus]) -> Option<&'a NodeStatus> {
    nodes.iter().find(|other| Some(other.node.port) == one.master_port())
}

/// What a restart of their masters does to these [`orphans`], and how to keep their keys.
pub(super) fn restart_warning(repo: &Repo, nodes: &[NodeStatus], orphans: &[&NodeStatus]) -> String {
    let is_lost = |one: &&NodeStatus| orphans.iter().any(|other| other.master_port() == Some(one.node.port));
    let lost = Vec::from_iter(nodes.iter().filter(is_lost));
    let (masters, replicas) = (names(&lost), names(orphans));
    let warning = if lost.iter().all(|one| storage::restarts_as_empty_master(repo, &one.node)) {
        format!("Warning: `up` will empty {replicas}, because {masters} has no AOF.")
    } else {
        format!("Warning: without an AOF, restarting {masters} can erase keys on {replicas}.")
    };
    if super::has_failover(nodes) {
        return format!("{warning}\nTo keep the keys, wait for the failover.");
    }
    // The servers of a section may be several independent groups.
    let is_section = lost.iter().any(|one| one.node.process_name.is_some());
    let repair = match (is_section, lost.len()) {
        (false, _) => unite(repo, nodes),
        (true, 1) => unite_group(repo, orphans),
        (true, _) => None,
    };
    match repair {
        Some((master, commands)) => {
            let heading = format!("{warning}\nTo keep the keys, first make {master} the master:");
            steps(&heading, &commands)
        }
        None => warning,
    }
}

/// Chooses one master for all running nodes, and returns its name and the commands. `None` if there is
/// nothing to change, or if a node does not say what it holds.
pub(super) fn unite(repo: &Repo, nodes: &[NodeStatus]) -> Option<(String, Vec<String>)> {
    let running = Vec::from_iter(nodes.iter().filter(|one| !one.is_down()));
    running.iter().all(|one| one.answer.is_ok()).then(|| unite_group(repo, &running))?
}

fn unite_group(repo: &Repo, group: &[&NodeStatus]) -> Option<(String, Vec<String>)> {
    let client = programs::client_name(repo);
    let master = best(group)?;
    let mut commands = Vec::new();
    for one in group.iter().filter(|one| would_lose_writes(one, master)) {
        commands.extend(copy(repo, one)?);
    }
    let port = master.node.port;
    if !master.is_master() {
        commands.push(format!("{client} -p {port} REPLICAOF NO ONE"));
    }
    let reconfigure = |other| format!("{client} -p {other} REPLICAOF 127.0.0.1 {port}");
    commands.extend(roots(group, port).into_iter().map(reconfigure));
    (!commands.is_empty()).then(|| (master.node.name.clone(), commands))
}

/// The node whose data the others should copy. An empty node comes last, even if it is a master.
fn best<'a>(group: &[&'a NodeStatus]) -> Option<&'a NodeStatus> {
    // Among equal nodes, take the first.
    group.iter().copied().rev().max_by_key(|one| {
        let was_promoted = one.is_master() && one.number("second_repl_offset").is_some();
        (one.keys() > Some(0), one.is_master(), one.offset(), one.keys(), was_promoted, !one.is_linked())
    })
}

/// Whether this node may hold writes that `master` lacks. A connected replica only mirrors another node.
fn would_lose_writes(one: &NodeStatus, master: &NodeStatus) -> bool {
    let id = one.field("master_replid");
    let is_contained = (id == master.field("master_replid") && one.offset() <= master.offset())
        || (id == master.field("master_replid2") && one.offset() < master.number("second_repl_offset"));
    one.keys() > Some(0) && !one.is_linked() && !is_contained
}

/// The fewest ports to reconfigure so that the whole group descends from `master`.
fn roots(group: &[&NodeStatus], master: u16) -> Vec<u16> {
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

/// The commands that copy a node's keys to a new file, because a synchronisation overwrites its snapshot too.
fn copy(repo: &Repo, one: &NodeStatus) -> Option<[String; 2]> {
    let port = one.node.port;
    let setting = |name| client::ask_list(port, &format!("CONFIG GET {name}")).ok()?.pop();
    let (directory, file) = (setting("dir")?, setting("dbfilename")?);
    let directory = Path::new(&directory);
    let mut copies = (1..=u16::MAX).map(|number| directory.join(format!("copy-{number}.rdb")));
    let [from, to] = [directory.join(file), copies.find(|copy| !copy.exists())?];
    Some([
        format!("{} -p {port} SAVE", programs::client_name(repo)),
        format!("cp {} {}", shell::path(repo, &from), shell::path(repo, &to)),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::nodes::node_status::Answer;
    use crate::nodes::shape::Node;

    /// A node with a port, a master's port (0 for none), a replication ID, an offset and a number of keys.
    fn node((port, master, id, offset, keys): (u16, u16, &str, u64, u64)) -> NodeStatus {
        let role = if master == 0 { "master".into() } else { format!("slave\nmaster_port:{master}") };
        let info = format!("role:{role}\nmaster_replid:{id}\nmaster_repl_offset:{offset}\ndb0:keys={keys},");
        NodeStatus { node: Node { port, ..Node::default() }, answer: Ok(Answer::Data(info)) }
    }

    #[test]
    fn the_node_with_the_newest_keys_becomes_the_master_of_all() {
        for (nodes, master, reconfigured) in [
            // An empty master beside two replicas of a node that is down.
            ([(1, 0, "new", 900, 0), (2, 9, "old", 40, 3), (3, 9, "old", 50, 2)], 3, vec![1, 2]),
            // A cycle that includes the best node, and one that does not.
            ([(1, 2, "old", 50, 1), (2, 1, "old", 40, 1), (3, 2, "old", 40, 1)], 1, vec![]),
            ([(1, 2, "new", 0, 0), (2, 1, "new", 0, 0), (3, 2, "old", 40, 1)], 3, vec![2]),
        ] {
            let nodes = nodes.map(node);
            let group = Vec::from_iter(&nodes);
            assert_eq!(best(&group).unwrap().node.port, master);
            assert_eq!(roots(&group, master), reconfigured);
        }
    }

    #[test]
    fn only_keys_outside_the_new_masters_history_need_a_copy() {
        let master = node((1, 0, "ours", 50, 5));
        for (id, offset, keys, expected) in
            [("ours", 50, 5, false), ("ours", 51, 5, true), ("other", 10, 1, true), ("other", 10, 0, false)]
        {
            assert_eq!(would_lose_writes(&node((2, 9, id, offset, keys)), &master), expected);
        }
    }
}
