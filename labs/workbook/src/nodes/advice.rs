//! What `cluster status` tells the reader to type. Each command must work in the state that was observed, and
//! advice that can overwrite a node begins by copying that node, unless it is known to be empty.

mod backup;
mod data_set;
mod membership;
mod overwrite;
mod replication;
mod snapshot;
#[cfg(test)]
mod tests;

use self::data_set::DataSet;
use super::availability::{Refusal, Writes};
use super::discovery::Subject;
use super::node_status::{NodeStatus, Unavailable, clause, names};
use super::section_servers::SectionServers;
use super::shape::{Node, Plan};
use super::status_table::StatusTable;
use super::{client, cluster, process, programs, sentinels};
use crate::repo::Repo;

/// Commands that change roles, members or slots.
struct Repair {
    text: String,
    /// The port of the master that the commands keep. They may overwrite the nodes that do not follow it.
    unchanged_master: Option<u16>,
}

impl From<String> for Repair {
    fn from(text: String) -> Repair {
        Repair { text, unchanged_master: None }
    }
}

/// The problems, each with the command that repairs it. Empty if all is well.
pub(super) fn lines(
    repo: &Repo,
    subject: &Subject,
    table: &StatusTable,
    refusals: &[Refusal],
    writes: Writes,
) -> Vec<String> {
    let nodes = &table.observations;
    let is_partitioned = subject.is_partitioned();
    let at_risk = overwrite::at_risk(nodes, is_partitioned, |_| false);
    let is_safe = !at_risk.iter().any(|one| data_set::is_hidden(one));

    let mut lines = Vec::from_iter(resume_silent(nodes));
    lines.extend(restarts(repo, subject, table, is_safe));
    lines.extend(membership::restarts(nodes));
    if is_partitioned && !is_safe {
        lines.push("The network is partitioned. Once the keys are safe, `cluster heal` heals it.".into());
    } else if is_partitioned {
        lines.push("The network is partitioned. To heal it: cargo workbook cluster heal".into());
    }
    let reconnects = !lines.is_empty() || nodes.iter().any(|one| one.answer.is_err());

    // A section builds and breaks its deployment step by step, so only its page knows what comes next.
    let plan = if let Subject::Plan(plan) = subject { Some(plan) } else { None };
    let repair = plan.filter(|_| is_safe).and_then(|_| repair(repo, nodes, writes, reconnects, &at_risk));
    if let Some(repair) = &repair {
        lines.insert(0, repair.text.clone());
    }

    // Turning a safeguard off is the last resort, because the repairs above may satisfy it.
    if lines.is_empty() {
        let client = programs::client_name(repo);
        lines.extend(refusals.iter().map(|Refusal { port, remedy, .. }| {
            format!("To turn that check off:\n    {client} -p {port} CONFIG SET {remedy}")
        }));
    }
    let is_unexplained = lines.is_empty() && !matches!(writes, Writes::Accepted | Writes::Unknown);
    if let Some(plan) = plan.filter(|_| is_unexplained) {
        lines.extend(unexplained(plan, nodes));
    }
    lines.extend(nodes.iter().find_map(|one| error(repo, one, plan.is_some())));
    let locked = nodes.iter().find(|one| plan.is_some() && matches!(one.answer, Err(Unavailable::Password)));
    lines.extend(locked.map(|one| remove_password(repo, &one.node)));

    if !reconnects && repair.is_none() && writes != Writes::SplitBrain {
        return lines;
    }
    // Readers type from the top, so the copies come first.
    let is_demoted = |one: &NodeStatus| {
        repair.as_ref().is_some_and(|repair| repair.unchanged_master != Some(one.node.port))
    };
    [backup::lines(repo, &overwrite::at_risk(nodes, is_partitioned, is_demoted), nodes), lines].concat()
}

/// The commands that undo a change of roles, members or slots. While the other advice `reconnects` nodes,
/// roles are changed only to keep the newest keys.
fn repair(
    repo: &Repo,
    nodes: &[NodeStatus],
    writes: Writes,
    reconnects: bool,
    at_risk: &[&NodeStatus],
) -> Option<Repair> {
    let client = programs::client_name(repo);
    let has_no_master = writes == Writes::Refused && !nodes.iter().any(NodeStatus::is_master);
    if nodes.iter().any(|one| one.node.in_cluster) {
        membership::repair(&client, nodes).map(Repair::from)
    } else if has_failover(nodes) {
        monitor(&client, nodes).map(Repair::from)
    } else if reconnects {
        replication::before_reconnecting(repo, nodes, at_risk)
    } else if writes == Writes::SplitBrain || has_no_master || replication::has_cycle(nodes) {
        replication::repair(repo, nodes)
    } else {
        None
    }
}

/// What remains to be said if writes fail and we know no repair.
fn unexplained(plan: &Plan, nodes: &[NodeStatus]) -> Vec<String> {
    let wait = "The nodes may repair this soon: cargo workbook cluster status --watch";
    let last_resort = match nodes.iter().all(|one| one.node.watches.is_some() || one.keys() == Some(0)) {
        true => steps(
            "No node has keys. If this persists, start again:",
            &["cargo workbook cluster down".into(), plan.command()],
        ),
        false => format!("{}\nIf this persists, see the book, troubleshooting.html", super::log::POINTER),
    };
    has_failover(nodes).then(|| wait.to_owned()).into_iter().chain([last_resort]).collect()
}

/// The error that this node returns. For a plan's node, the cause may be the reader's own options.
fn error(repo: &Repo, one: &NodeStatus, is_in_plan: bool) -> Option<String> {
    let Err(Unavailable::Error(text)) = &one.answer else { return None };
    let is_by_hand = is_in_plan && cluster::started(repo, &one.node).is_none();
    let name = &one.node.name;
    let kill = format!("cargo workbook cluster kill {name}");
    Some(if !is_by_hand {
        format!("{name} returns \"{text}\".")
    } else if one.node.is_durable {
        steps(
            &format!("{name} was started by hand. To restart it with the usual options:"),
            &[kill, UP.into()],
        )
    } else {
        format!("{name} was started by hand. If you can do without its keys, use `{kill}`.")
    })
}

/// How to give a sentinel its master again after `SENTINEL REMOVE`.
fn monitor(client: &str, nodes: &[NodeStatus]) -> Option<String> {
    let monitors_nothing = |one: &&NodeStatus| {
        one.node.watches.is_some()
            && matches!(one.answer, Err(Unavailable::Error(_)))
            && client::ask(one.node.port, "INFO sentinel")
                .is_ok_and(|info| sentinels::first_master(&info).is_none())
    };
    let Node { name, port, .. } = &nodes.iter().find(monitors_nothing)?.node;
    let [master] = Vec::from_iter(nodes.iter().filter(|one| one.is_master()))[..] else { return None };
    let commands =
        sentinels::monitor_commands(master.node.port).map(|text| format!("{client} -p {port} {text}"));
    Some(steps(&format!("To make {name} monitor {} again:", master.node.name), &commands))
}

fn has_failover(nodes: &[NodeStatus]) -> bool {
    nodes.iter().any(|one| one.node.in_cluster || one.node.watches.is_some())
}

/// A heading, and below it one command on each line.
fn steps(heading: &str, commands: &[String]) -> String {
    format!("{heading}\n    {}", commands.join("\n    "))
}

fn remove_password(repo: &Repo, node: &Node) -> String {
    let (client, Node { name, port, .. }) = (programs::client_name(repo), node);
    let command = match node.watches {
        Some(_) => "ACL SETUSER default nopass",
        None => "CONFIG SET requirepass \"\"",
    };
    let heading = format!("The workbook sends no password. To remove that of {name}:");
    steps(&heading, &[format!("{client} -p {port} --askpass {command}")])
}

/// Names the nodes whose keys a restart can erase. `None` if a restart is harmless.
pub(super) fn restart_warning(repo: &Repo, nodes: &[NodeStatus], is_partitioned: bool) -> Option<String> {
    let mut at_risk = overwrite::at_risk(nodes, is_partitioned, |_| false);
    at_risk.retain(|one| !DataSet::of(repo, one).is_empty);
    (!at_risk.is_empty()).then(|| format!("Warning: a restart can erase keys on {}.", names(&at_risk)))
}

/// How to copy all data nodes.
pub(super) fn copy_all(repo: &Repo, nodes: &[NodeStatus]) -> Vec<String> {
    backup::lines(repo, &overwrite::at_risk(nodes, false, |_| true), nodes)
}

/// How to restart the nodes that are down. Unless that `is_safe`, it does not read as the next step.
fn restarts(repo: &Repo, subject: &Subject, table: &StatusTable, is_safe: bool) -> Vec<String> {
    let section = SectionServers::load(repo);
    let is_known = |one: &&NodeStatus| {
        matches!(subject, Subject::Plan(_))
            || section.as_ref().is_some_and(|section| section.has(one.node.port))
    };
    let down = table.observations.iter().filter(|one| one.is_down());
    let (known, others): (Vec<_>, Vec<_>) = down.partition(is_known);
    let up = if table.has_port_conflict {
        "stop the other program (see below), then: cargo workbook cluster up"
    } else {
        UP
    };
    let groups = [(known, up), (others, BY_HAND)].into_iter().filter(|(nodes, _)| !nodes.is_empty());
    let line = |(nodes, how): (Vec<&NodeStatus>, &str)| {
        if is_safe {
            return format!(
                "{}: {how}",
                clause(&nodes, "is down. To restart it", "are down. To restart them")
            );
        }
        let how = if how == BY_HAND { how.to_owned() } else { format!("use `{UP}`.") };
        format!(
            "{} down. Once the keys are safe, or if you can do without them, {how}",
            clause(&nodes, "is", "are")
        )
    };
    groups.map(line).collect()
}

/// The two ways to restart a server. `up` does not know the options of one that the reader has started.
pub(super) const UP: &str = "cargo workbook cluster up";
pub(super) const BY_HAND: &str = "repeat your own command, in the same folder.";

/// What other commands print instead of advice that may need a copy first.
pub(super) const NEXT_STEP: &str = "For the next step: cargo workbook cluster status";

fn resume_silent(nodes: &[NodeStatus]) -> Option<String> {
    resume(nodes.iter().filter_map(|one| match one.answer {
        Err(Unavailable::Silent(pid)) => Some((one.node.name.as_str(), pid)),
        _ => None,
    }))
}

/// How to resume those of these named processes that are suspended. `None` if none is.
pub(super) fn resume<'a>(nodes: impl IntoIterator<Item = (&'a str, u32)>) -> Option<String> {
    let (names, pids): (Vec<_>, Vec<_>) =
        nodes.into_iter().filter(|(_, pid)| process::is_suspended(*pid)).unzip();
    if process::is_parent_suspended(*pids.first()?) {
        return Some("Ctrl-Z has suspended the nodes. To resume them, type in that terminal: fg".into());
    }
    let (verb, pronoun) = if names.len() == 1 { ("is", "it") } else { ("are", "them") };
    let pids = Vec::from_iter(pids.iter().map(u32::to_string)).join(" ");
    Some(format!("{} {verb} suspended. To resume {pronoun}: kill -CONT {pids}", names.join(", ")))
}
