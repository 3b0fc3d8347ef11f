//! The commands that copy nodes to new files, because a synchronisation overwrites a node's own.

use std::path::{Path, PathBuf};

use super::data_set::{self, DataSet};
use super::steps;
use crate::nodes::node_status::{NodeStatus, Unavailable};
use crate::nodes::{client, discovery, process, programs, shell, storage};
use crate::repo::Repo;

/// How to copy each of the nodes `at_risk` that is not known to be empty.
pub(super) fn lines(repo: &Repo, at_risk: &[&NodeStatus], nodes: &[NodeStatus]) -> Vec<String> {
    let mut backup = Backup { repo, commands: Vec::new(), copies: Vec::new() };
    let (hidden, visible): (Vec<_>, Vec<_>) =
        at_risk.iter().copied().partition(|one| data_set::is_hidden(one));
    for one in visible {
        backup.copy_node(&DataSet::of(repo, one));
    }
    backup.copy_suspended(&hidden, nodes);

    let heading = "Warning: the next steps can erase keys. First copy them to files:";
    let copies = (!backup.commands.is_empty()).then(|| steps(heading, &backup.commands));
    let notes = hidden.iter().filter_map(|one| {
        Some(format!("{} {}, and may hold keys.", one.node.name, one.answer.as_ref().err()?.label()))
    });
    notes.chain(copies).collect()
}

struct Backup<'r> {
    repo: &'r Repo,
    commands: Vec<String>,
    /// The source and the destination of each copy. The servers of a section share a folder.
    copies: Vec<(PathBuf, PathBuf)>,
}

impl Backup<'_> {
    fn copy_node(&mut self, data: &DataSet<'_>) {
        if data.is_empty {
            return;
        }
        for file in &data.files {
            if self.copies.iter().all(|(from, _)| from != file) {
                self.copy_file(file);
            }
        }

        if data.files.is_empty() {
            let setting = |name| client::ask_list(data.port(), &format!("CONFIG GET {name}")).ok()?.pop();
            let snapshot =
                setting("dir").zip(setting("dbfilename")).map(|(dir, name)| Path::new(&dir).join(name));
            self.save(data.status, snapshot);
        }
    }

    /// A suspended node must run to save its keys. The other nodes are suspended meanwhile, because it might
    /// otherwise synchronise with one of them first. For the same reason, replicas resume before masters.
    fn copy_suspended(&mut self, hidden: &[&NodeStatus], nodes: &[NodeStatus]) {
        let suspended = Vec::from_iter(hidden.iter().rev().filter_map(|one| match one.answer {
            Err(Unavailable::Silent(pid)) if process::is_suspended(pid) => Some((one, pid)),
            _ => None,
        }));
        let running = nodes.iter().filter(|one| !suspended.is_empty() && one.role().is_some());
        let pids = running.filter_map(|one| discovery::process_of(self.repo, &one.node));
        let pids: String = pids.map(|pid| format!(" {pid}")).collect();
        let signal_others = |signal| (!pids.is_empty()).then(|| format!("kill -{signal}{pids}"));

        self.commands.extend(signal_others("STOP"));
        for (one, pid) in suspended {
            self.commands.push(format!("kill -CONT {pid}"));
            self.save(one, None);
        }
        self.commands.extend(signal_others("CONT"));
    }

    /// Without the path of its `snapshot`, the node is assumed to save where it did when it started.
    fn save(&mut self, one: &NodeStatus, snapshot: Option<PathBuf>) {
        self.commands.push(format!("{} -p {} SAVE", programs::client_name(self.repo), one.node.port));
        if let Some(path) = snapshot.or_else(|| storage::data_paths(self.repo, &one.node).pop()) {
            self.copy_file(&path);
        }
    }

    fn copy_file(&mut self, from: &Path) {
        let (cp, extension) = if from.is_dir() { ("cp -R", "") } else { ("cp", ".rdb") };
        let is_free = |name: &PathBuf| !name.exists() && self.copies.iter().all(|(_, to)| to != name);
        let mut names = (1..=u16::MAX).map(|number| from.with_file_name(format!("copy-{number}{extension}")));
        let Some(to) = names.find(is_free) else { return };

        self.commands.push(format!("{cp} {} {}", shell::path(self.repo, from), shell::path(self.repo, &to)));
        self.copies.push((from.to_owned(), to));
    }
}
