//! What `cluster status` tells the reader to type. Each command must work in the state that was observed, and
//! none may discard keys that another command could save.

mod data_set;
mod membership;
mod overwrite;
mod replication;
mod snapshot;
#[cfg(test)]
mod tests;

use super::availability::{Refusal, Writes};
use super::discovery::Subject;
use super::node_status::{NodeStatus, Unavailable, clause};
use super::section_servers::SectionServers;
use super::shape::Node;
use super::status_table::StatusTable;
use super::{client, cluster, process, programs, sentinels};
use crate::repo::Repo;

/// The problems, each with the command that repairs it. Empty if all is well.
pub(super) fn lines(
    repo: &Repo,
    subject: &Subject,
    table: &StatusTable,
    refusals: &[Refusal],
    writes: Writes,
) -> Vec<String> {
    let nodes = &table.observations;
    let client = programs::client_name(repo);
    let is_partitioned = matches!(subject, Subject::Plan(plan) if !plan.partition.is_empty());

    // Readers type from the top, so whatever protects the keys comes first.
    let needs_reconnecting = is_partitioned || nodes.iter().any(NodeStatus::is_unreachable);
    let warning = needs_reconnecting.then(|| overwrite::warning(repo, nodes)).flatten();
    let is_safe = warning.as_ref().is_none_or(|warning| warning.makes_restart_safe);
    let mut lines = Vec::from_iter(warning.map(|warning| warning.text));
    lines.extend(resume_silent(nodes));
    lines.extend(restarts(repo, subject, table, is_safe));
    lines.extend(membership::restarts(nodes));
    if is_partitioned && !is_safe {
        lines.push("The network is partitioned. Once the keys are safe, `cluster heal` heals it.".into());
    } else if is_partitioned {
        lines.push("The network is partitioned. To heal it: cargo workbook cluster heal".into());
        if writes == Writes::SplitBrain {
            lines.push("A master that is then demoted loses the writes that only it has.".into());
        }
    }
    // Turning a safeguard off is the last resort, because the repairs above may satisfy it.
    if lines.is_empty() {
        lines.extend(refusals.iter().map(|Refusal { port, remedy, .. }| {
            format!("To turn that check off:\n    {client} -p {port} CONFIG SET {remedy}")
        }));
    }
    let is_unexplained = lines.is_empty() && !matches!(writes, Writes::Accepted | Writes::Unknown);
    let error = nodes.iter().find_map(|one| match &one.answer {
        Err(Unavailable::Error(text)) => Some(format!("{} returns \"{text}\"", one.node.name)),
        _ => None,
    });
    // A section builds and breaks its deployment step by step, so only its page knows what comes next.
    let Subject::Plan(plan) = subject else {
        return lines.into_iter().chain(error.map(|text| text + ".")).collect();
    };
    let is_by_hand = |one: &&NodeStatus| {
        matches!(one.answer, Err(Unavailable::Error(_))) && cluster::started(repo, &one.node).is_none()
    };
    if let Some(one) = nodes.iter().find(is_by_hand) {
        lines.push(replace_by_hand(&one.node));
        return lines;
    }
    lines.extend(error.map(|text| text + "."));
    if let Some(repair) = repair(repo, nodes, writes, lines.is_empty()) {
        lines.push(repair);
    } else if is_unexplained {
        if has_failover(nodes) {
            lines.push("The nodes may repair this soon: cargo workbook cluster status --watch".into());
        }
        lines.push(match nodes.iter().all(|one| one.node.watches.is_some() || one.keys() == Some(0)) {
            true => steps(
                "No node has keys. If this persists, start again:",
                &["cargo workbook cluster down".into(), plan.command()],
            ),
            false => format!("{}\nIf this persists, see the book, troubleshooting.html", super::log::POINTER),
        });
    }
    let locked = nodes.iter().find(|one| matches!(one.answer, Err(Unavailable::Password)));
    lines.extend(locked.map(|one| remove_password(repo, &one.node)));
    lines
}

/// The commands that undo a change of roles, members or slots. Roles are repaired only if this
/// `is_only_problem`, because a node that is down or cut off may have the newest data.
fn repair(repo: &Repo, nodes: &[NodeStatus], writes: Writes, is_only_problem: bool) -> Option<String> {
    let client = programs::client_name(repo);
    if nodes.iter().any(|one| one.node.in_cluster) {
        return membership::repair(&client, nodes);
    }
    if has_failover(nodes) {
        return monitor(&client, nodes);
    }
    if !is_only_problem || !matches!(writes, Writes::SplitBrain | Writes::Refused) {
        return None;
    }
    replication::repair(repo, nodes)
}

/// How to get the usual options back for a node that the reader has started, and that returns an error.
fn replace_by_hand(node: &Node) -> String {
    let name = &node.name;
    let kill = format!("cargo workbook cluster kill {name}");
    if node.is_durable {
        let heading = format!("{name} was started by hand. To restart it with the usual options:");
        return steps(&heading, &[kill, UP.into()]);
    }
    // `kill` then compares the other nodes, and says whether a restart is safe.
    format!("{name} was started by hand, and may hold keys. If you can do without them, use `{kill}`.")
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

pub(super) fn remove_password(repo: &Repo, node: &Node) -> String {
    let (client, Node { name, port, .. }) = (programs::client_name(repo), node);
    let command = match node.watches {
        Some(_) => "ACL SETUSER default nopass",
        None => "CONFIG SET requirepass \"\"",
    };
    let heading = format!("The workbook sends no password. To remove that of {name}:");
    steps(&heading, &[format!("{client} -p {port} --askpass {command}")])
}

/// What to do before the crashed nodes are restarted. Empty if a restart is harmless.
pub(super) fn before_restart(repo: &Repo, nodes: &[NodeStatus]) -> Vec<String> {
    let Some(warning) = overwrite::warning(repo, nodes) else { return Vec::new() };
    [warning.text].into_iter().chain(resume_silent(nodes)).collect()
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
