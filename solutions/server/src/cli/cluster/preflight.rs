//! Checks that a cluster is ready to be changed.
//!
//! A cluster may not be ready shortly after an earlier command: gossip takes time, and a master that has just
//! joined replies `CLUSTERDOWN` for about two seconds. A migration started in that period would fail halfway
//! and leave slots open.

use std::time::Duration;

use anyhow::{Result, bail};
use core_types::Endpoint;

use super::check;
use super::console::{self, Reported};
use super::links::Links;
use super::view::{View, wait_until};
use crate::cli::field;

/// How long the nodes may take to agree, before and after a change.
pub(super) const TIMEOUT: Duration = Duration::from_secs(10);

/// Loads the view of a cluster, after waiting up to [`TIMEOUT`] for it to converge.
pub(super) fn load(links: &mut Links, entry: &Endpoint) -> Result<View> {
    let view = View::load(links, entry)?;
    // With uncovered slots a cluster stays down, however long we wait.
    let is_covered = view.covered().len() == usize::from(core_types::Slot::COUNT);
    let is_settled =
        |links: &mut Links| view.agrees(links) && (!is_covered || obstacle(links, &view).is_none());
    if is_settled(links) {
        return Ok(view);
    }
    wait_until(TIMEOUT, || is_settled(links));
    View::load(links, entry)
}

/// Waits up to [`TIMEOUT`] until all masters are serving. If one is not, its next reply will say so.
pub(super) fn wait_until_serving(links: &mut Links, view: &View) {
    wait_until(TIMEOUT, || obstacle(links, view).is_none());
}

/// Waits until `target` knows the epoch of `source`, which an earlier repair may just have raised. Otherwise
/// the target's new epoch might not exceed it, and a late packet could take the slot back and delete its
/// keys.
pub(super) fn wait_for_epoch(links: &mut Links, source: &Endpoint, target: &Endpoint) -> Result<()> {
    let mut epoch = |at, name| field(&links.text(at, "CLUSTER INFO").ok()?, name)?.parse::<u64>().ok();
    if wait_until(TIMEOUT, || epoch(source, "cluster_my_epoch") <= epoch(target, "cluster_current_epoch")) {
        return Ok(());
    }
    bail!("{target} has not learned the epoch of {source}. Check the cluster bus.")
}

/// Fails unless the cluster passes the check and all masters are serving. `quiet` omits the list of nodes.
/// `before` names the operation in the error message.
pub(super) fn require(links: &mut Links, view: &View, quiet: bool, before: &str) -> Result<()> {
    if check::check(links, view, quiet).is_good() {
        let Some(obstacle) = obstacle(links, view) else { return Ok(()) };
        console::error(obstacle);
    }
    console::remark(format!("Please fix your cluster problems before {before}"));
    bail!(Reported)
}

/// Describes the first master that is not serving, or that does not know all other masters.
fn obstacle(links: &mut Links, view: &View) -> Option<String> {
    view.masters().find_map(|master| {
        let at = &master.at;
        let info = links.text(at, "CLUSTER INFO").unwrap_or_default();
        if field(&info, "cluster_state") != Some("ok") {
            return Some(format!("Node {at} does not report cluster_state:ok."));
        }
        let known = View::as_seen_by(links, at).unwrap_or_default();
        let is_known = |id| known.iter().any(|member| member.id == id && !member.is_replica());
        let unknown = view.masters().find(|other| !is_known(other.id))?;
        Some(format!("Node {at} does not know {} as a master.", unknown.at))
    })
}
