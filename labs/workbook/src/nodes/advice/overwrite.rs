//! Which keys are lost when the nodes reach each other again, and what to do first to keep them.
//!
//! Once all nodes run and are connected, each has the data of the master at the top of its tree: its source.
//! So a restart is safe only if each source includes the data of all nodes below it. The same holds for
//! healing a partition, and for resuming a node.

use super::data_set::{self, Contents, DataSet};
use super::{UP, has_failover, replication, steps};
use crate::nodes::cluster_members;
use crate::nodes::node_status::{NodeStatus, clause, names};
use crate::repo::Repo;

/// Advice that must precede a restart.
pub(super) struct Warning {
    pub(super) text: String,
    /// Whether the commands in the text make it safe to restart all nodes.
    pub(super) makes_restart_safe: bool,
}

/// `None` if all nodes can be restarted and reconnected without losing keys.
pub(super) fn warning(repo: &Repo, nodes: &[NodeStatus]) -> Option<Warning> {
    let data_sets = data_set::observe(repo, nodes);
    let all = Vec::from_iter(&data_sets);
    let at_risk = Vec::from_iter(all.iter().copied().filter(|one| is_at_risk(one, &all)));
    let Some(first) = at_risk.first() else { return replaced_masters(repo, nodes, &all) };

    // The nodes of `up` are one deployment, but the servers of a section may be several independent ones.
    let is_section = all.iter().all(|one| one.status.node.process_name.is_some());
    let first_source = source(first, &all).map(DataSet::port);
    let is_related = |one: &&DataSet<'_>| !is_section || source(one, &all).map(DataSet::port) == first_source;
    let group = Vec::from_iter(all.iter().copied().filter(is_related));

    let (remedy, is_complete) = match data_set::best(&group) {
        _ if has_failover(nodes) => (await_failover(repo, &at_risk), false),
        None => (replication::undecided(repo, &group), false),
        Some(best) if best.contents == Contents::Unknown => (best.describe() + &isolate(best, &all), false),
        Some(best) if best.status.is_down() => (load_snapshot(best, &all), false),
        Some(best) => {
            let commands = replication::unite(repo, &group, best);
            // Only snapshots will be overwritten, and the running master includes them.
            if commands.is_empty() {
                return None;
            }
            let heading = format!("To keep the keys, first make {} the master:", best.status.node.name);
            (steps(&heading, &commands), true)
        }
    };
    let makes_restart_safe = is_complete && at_risk.iter().all(is_related);
    Some(Warning { text: format!("{}\n{remedy}", danger(&at_risk, &all)), makes_restart_safe })
}

fn master_of<'s, 'a>(one: &DataSet<'_>, all: &[&'s DataSet<'a>]) -> Option<&'s DataSet<'a>> {
    all.iter().copied().find(|other| Some(other.port()) == one.master_port())
}

/// The master at the top of this node's tree. `None` in a cycle, where no node can synchronise, and below a
/// master that is none of these nodes.
fn source<'s, 'a>(one: &'s DataSet<'a>, all: &[&'s DataSet<'a>]) -> Option<&'s DataSet<'a>> {
    let ancestors = std::iter::successors(Some(one), |one| master_of(one, all));
    ancestors.take(all.len()).find(|one| one.master_port().is_none())
}

/// Whether this node may hold writes that its source lacks.
pub(super) fn is_at_risk(one: &DataSet<'_>, all: &[&DataSet<'_>]) -> bool {
    if one.contents == Contents::Unknown {
        return is_unknown_at_risk(one, all);
    }
    let Some(source) = source(one, all) else { return false };

    // An AOF still has what its node has sent to the replicas. So does a master that does not answer, unless
    // it has restarted, which would have closed the link.
    let has_kept_its_data = match source.contents {
        Contents::Aof => true,
        Contents::Unknown => one.status.is_linked() || source.status.node.is_durable,
        Contents::Empty | Contents::Keys { .. } => false,
    };
    // A replica's AOF has no offset to compare, but a durable master loses no keys by restarting.
    let is_durable_replica = one.contents == Contents::Aof && source.status.answer.is_ok();

    // We do not know the role in which a section's server restarts. It was a relay if a running master is
    // still writing the history of the nodes below it.
    let writes_this_history = |other: &&DataSet<'_>| {
        other.status.is_master() && other.status.field("master_replid") == one.status.field("master_replid")
    };
    let is_section_server = source.status.node.process_name.is_some();
    let is_relay = is_section_server && source.status.is_down() && all.iter().any(writes_this_history);

    !(source.includes(one) || has_kept_its_data || is_durable_replica || is_relay)
}

/// A node that does not answer may have been told to follow any other node.
fn is_unknown_at_risk(one: &DataSet<'_>, all: &[&DataSet<'_>]) -> bool {
    // A node that lists it as a replica has not restarted since the two were connected.
    if all.iter().any(|other| other.status.replicas().any(|port| port == one.port())) {
        return false;
    }
    let restarts_without_aof =
        |other: &&DataSet<'_>| other.status.is_down() && other.contents != Contents::Aof;
    let may_have_restarted =
        |master: &DataSet<'_>| master.status.answer.is_ok() && !master.status.node.is_durable;
    all.iter().any(restarts_without_aof) || master_of(one, all).is_some_and(may_have_restarted)
}

/// The first line of the warning.
fn danger(at_risk: &[&DataSet<'_>], all: &[&DataSet<'_>]) -> String {
    let replicas = names(&Vec::from_iter(at_risk.iter().map(|one| one.status)));
    let is_cause = |one: &&&DataSet<'_>| one.status.is_down() && !is_at_risk(one, all);
    let down = Vec::from_iter(all.iter().filter(is_cause).map(|one| one.status));
    let is_certain = at_risk.iter().all(|one| one.contents != Contents::Unknown);
    let restarts_empty = |source: &&DataSet<'_>| {
        source.contents == Contents::Empty && source.status.node.process_name.is_none()
    };

    match source(at_risk[0], all).filter(restarts_empty) {
        Some(master) if is_certain => {
            format!("Warning: `up` will empty {replicas}, because {} has no AOF.", master.status.node.name)
        }
        _ if down.is_empty() => format!("Warning: reconnecting to a master can erase keys on {replicas}."),
        _ => format!("Warning: without an AOF, restarting {} can erase keys on {replicas}.", names(&down)),
    }
}

/// Sentinels and cluster members would undo a `REPLICAOF`, so we only suggest copies.
fn await_failover(repo: &Repo, at_risk: &[&DataSet<'_>]) -> String {
    let commands = replication::backups(repo, &data_set::distinct(at_risk));
    match commands.is_empty() {
        true => Vec::from_iter(at_risk.iter().map(|one| one.describe())).join("\n"),
        false => steps("To keep the keys, wait for the failover, or copy them to files:", &commands),
    }
}

/// The command that stops this node's master, so that the node cannot synchronise. `None` if it is down.
fn kill_master(one: &DataSet<'_>, all: &[&DataSet<'_>]) -> Option<String> {
    let master = master_of(one, all).filter(|master| !master.status.is_down())?;
    Some(format!("cargo workbook cluster kill {}", master.status.node.name))
}

/// How to protect a node that does not answer, when all others are empty.
fn isolate(one: &DataSet<'_>, all: &[&DataSet<'_>]) -> String {
    let heading = "\nTo keep them, first stop its master, which has none:";
    kill_master(one, all).map(|command| steps(heading, &[command])).unwrap_or_default()
}

/// How to start a node whose snapshot includes the data of all others.
fn load_snapshot(one: &DataSet<'_>, all: &[&DataSet<'_>]) -> String {
    let name = &one.status.node.name;
    let commands = Vec::from_iter(kill_master(one, all).into_iter().chain([format!("{UP} {name}")]));
    steps(&format!("To keep the keys, first let {name} load its snapshot:"), &commands)
}

/// A master that a failover has replaced returns as a replica, and loses the writes that only its AOF has.
fn replaced_masters(repo: &Repo, nodes: &[NodeStatus], all: &[&DataSet<'_>]) -> Option<Warning> {
    let newest = cluster_members::newest(nodes.iter().filter_map(NodeStatus::view));
    let is_replaced = |one: &&DataSet<'_>| match newest {
        Some(view) => {
            view.rows.iter().any(|row| row.port == one.port() && row.is("master") && row.ranges().is_empty())
        }
        None => one.master_port().is_none() && nodes.iter().any(NodeStatus::is_master),
    };
    let with_aof = all.iter().copied().filter(|one| one.contents == Contents::Aof);
    let replaced = Vec::from_iter(with_aof.filter(is_replaced));
    if replaced.is_empty() {
        return None;
    }

    let statuses = Vec::from_iter(replaced.iter().map(|one| one.status));
    let heading = format!(
        "{} been replaced, and a restart discards any writes that were not replicated. To keep a copy:",
        clause(&statuses, "has", "have")
    );
    Some(Warning { text: steps(&heading, &replication::backups(repo, &replaced)), makes_restart_safe: true })
}
