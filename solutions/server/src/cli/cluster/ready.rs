//! Is a cluster ready to be changed?
//!
//! Shortly after an earlier command it may not be. Gossip needs a moment, and a master that has just joined
//! answers `CLUSTERDOWN` for about two seconds. A migration that began then would stop half way, and leave
//! its slots open.

use std::time::Duration;

use core_types::Endpoint;

use super::check;
use super::console::{self, Failure};
use super::links::Links;
use super::view::{View, wait_until};
use crate::cli::field;

/// How long the nodes may take to agree, before and after a change.
pub(super) const TIMEOUT: Duration = Duration::from_secs(10);

/// Loads the view of a cluster, after waiting a while for what time alone repairs.
pub(super) fn load(links: &mut Links, entry: &Endpoint) -> Result<View, Failure> {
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

/// Checks the cluster, and refuses to go on unless it is in order and all masters serve. `quiet`: without the
/// list of nodes. `before` names what the user wants to do.
pub(super) fn require(links: &mut Links, view: &View, quiet: bool, before: &str) -> Result<(), Failure> {
    if check::check(links, view, quiet).is_good() {
        let Some(obstacle) = obstacle(links, view) else { return Ok(()) };
        console::error(obstacle);
    }
    console::remark(format!("Please fix your cluster problems before {before}"));
    Err(Failure::Reported)
}

/// Describes the first master that does not serve, or that does not know all other masters.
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
