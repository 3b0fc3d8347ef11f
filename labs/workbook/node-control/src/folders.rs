//! Where the nodes keep their logs and data.

use std::path::PathBuf;

use super::shape::Node;
use crate::repo::Repo;

/// Tests set this variable to a folder for their own nodes, so that they leave the reader's servers alone.
pub(crate) const TEST_FOLDER: &str = "WORKBOOK_NODES";

/// The name of a scratch folder in `target`, without its number.
pub(crate) const SCRATCH_PREFIX: &str = "scratch-";

/// The folders, in the nodes' folder, in which a drill runs its experiments and its clients.
pub(crate) const EXPERIMENTS_FOLDER: &str = "experiments";

pub(crate) const CLIENTS_FOLDER: &str = "clients";

/// The folder for logs, PID files and the nodes' data.
pub(crate) fn nodes_folder(repo: &Repo) -> PathBuf {
    let chosen = repo.nodes_folder.clone().or_else(|| std::env::var_os(TEST_FOLDER).map(PathBuf::from));
    chosen.map_or_else(|| repo.path("target").join("cluster"), |folder| repo.path(folder))
}

pub(crate) fn log_path(repo: &Repo, node: &Node) -> PathBuf {
    nodes_folder(repo).join(format!("{}.log", node.name))
}
