//! Repairs for nodes without automatic failover: which node to make the master, so that no keys are lost.

use std::path::{Path, PathBuf};

use super::data_set::{self, Contents, DataSet};
use super::steps;
use crate::nodes::node_status::NodeStatus;
use crate::nodes::{client, programs, shell, storage};
use crate::repo::Repo;

/// How to get back to one master. `None` if there is nothing to change.
pub(super) fn repair(repo: &Repo, nodes: &[NodeStatus]) -> Option<String> {
    let data_sets = data_set::observe(repo, nodes);
    let group = Vec::from_iter(&data_sets);
    let Some(master) = data_set::best(&group) else { return Some(undecided(repo, &group)) };

    let commands = unite(repo, &group, master);
    let name = &master.status.node.name;
    let heading = format!("To make {name} the only master, whose keys replace those of the others:");
    (!commands.is_empty()).then(|| steps(&heading, &commands))
}

/// The commands after which all running nodes of the group descend from `master`.
pub(super) fn unite(repo: &Repo, group: &[&DataSet<'_>], master: &DataSet<'_>) -> Vec<String> {
    let client = programs::client_name(repo);
    let port = master.port();
    let running = Vec::from_iter(group.iter().map(|one| one.status).filter(|one| !one.is_down()));

    let promote = (!master.status.is_master()).then(|| format!("{client} -p {port} REPLICAOF NO ONE"));
    let reconfigure = |other| format!("{client} -p {other} REPLICAOF 127.0.0.1 {port}");
    promote.into_iter().chain(roots(&running, port).into_iter().map(reconfigure)).collect()
}

/// Shows the data sets of a group in which none is known to include the others, and leaves the choice to the
/// reader.
pub(super) fn undecided(repo: &Repo, group: &[&DataSet<'_>]) -> String {
    let distinct = data_set::distinct(group);
    let seen = Vec::from_iter(distinct.iter().map(|one| one.describe())).join("\n");
    let text = format!("Cannot tell which node has the best data:\n{seen}");

    // A node that answers later may settle the question.
    if distinct.iter().any(|one| one.contents == Contents::Unknown) {
        return text;
    }
    let heading = format!("{text}\nEach may have writes that another lacks. To copy them to files:");
    format!(
        "{}\nThen choose the master. Send it REPLICAOF NO ONE, and the others \
         REPLICAOF 127.0.0.1 with its port.",
        steps(&heading, &backups(repo, &distinct))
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

/// The commands that copy these data sets to new files, because a synchronisation overwrites the node's own.
pub(super) fn backups(repo: &Repo, data_sets: &[&DataSet<'_>]) -> Vec<String> {
    let mut taken = Vec::new();
    data_sets.iter().filter_map(|one| backup(repo, one.status, &mut taken)).flatten().collect()
}

/// `taken` collects the names of the copies, because the servers of a section share a folder.
fn backup(repo: &Repo, one: &NodeStatus, taken: &mut Vec<PathBuf>) -> Option<Vec<String>> {
    let port = one.node.port;
    let setting = |name| client::ask_list(port, &format!("CONFIG GET {name}")).ok()?.pop();
    let from = match one.is_down() {
        true => storage::data_path(repo, &one.node)?,
        false => Path::new(&setting("dir")?).join(setting("dbfilename")?),
    };

    let (cp, extension) = if from.is_dir() { ("cp -R", "") } else { ("cp", ".rdb") };
    let mut names = (1..=u16::MAX).map(|number| from.with_file_name(format!("copy-{number}{extension}")));
    let to = names.find(|name| !name.exists() && !taken.contains(name))?;
    let copy = format!("{cp} {} {}", shell::path(repo, &from), shell::path(repo, &to));
    taken.push(to);

    let save = (!one.is_down()).then(|| format!("{} -p {port} SAVE", programs::client_name(repo)));
    Some(save.into_iter().chain([copy]).collect())
}
