//! What `cluster status` tells the reader to type. Each command must work in the state that was observed.
//!
//! `up` and `heal` copy all nodes by themselves, and advice with any other command begins with a copy. No
//! repair makes a node without keys the master of one that has some. A state without a simple repair gets a
//! fresh start.

mod empty_master;
mod replication;
mod restart;
#[cfg(test)]
mod tests;

use repository::Repo;
use supervisor::client::local;

use self::empty_master::Forecast;
use self::restart::Restart;
use super::availability::{self, Availability, Refusal, Writes};
use super::node_status::{NodeStatus, Unavailable, clause, other_members};
use super::table::StatusTable;
use crate::client::{self, cluster_view};
use crate::discovery::section_servers::SectionServers;
use crate::discovery::{Subject, pid_files};
use crate::lifecycle::sentinels;
use crate::topology::{Node, Plan};
use crate::{process, programs};

pub(crate) const COPY: &str = "cargo workbook cluster copy";
pub(crate) const UP: &str = "cargo workbook cluster up";

/// How to restart a server that the reader has started, whose options `up` does not know.
pub(super) const BY_HAND: &str = "repeat your own command, in the same folder.";

/// What other commands print instead of advice that depends on the state of all nodes.
pub(crate) const NEXT_STEP: &str = "For the next step: cargo workbook cluster status";

const WAIT: &str = "The nodes may repair this soon: cargo workbook cluster status --watch";

const HEAL: &str = "The network is partitioned. To heal it: cargo workbook cluster heal";

enum Step {
    /// Text without a command that changes a node, or only with `up` or `heal`.
    Safe(String),
    /// Text with any other command.
    AfterCopy(String),
}

/// The problems, each with the command that repairs it. Empty if all is well.
pub(crate) fn lines(
    repo: &Repo,
    subject: &Subject,
    table: &StatusTable,
    refusals: &[Refusal],
    verdict: &Availability,
    is_after_up: bool,
) -> Vec<String> {
    let nodes = &table.observations;
    let client = programs::client_name(repo);
    // A section builds and breaks its deployment step by step, so only its page knows which roles are right.
    let plan = if let Subject::Plan(plan) = subject { Some(plan) } else { None };

    // `up` and `heal` can neither copy nor partition a node that is suspended or locked, so those come first.
    let mut steps = Vec::from_iter(resume_silent(nodes).map(Step::AfterCopy));
    if plan.is_some() {
        steps.extend(nodes.iter().find_map(|one| remove_password(&client, one)));
    }

    let forecast = Forecast::new(nodes, |one| Restart::of(repo, &one.node));
    steps.extend(plan.and_then(|_| monitor(&client, nodes, &forecast)));

    let reconnects = subject.is_partitioned() || nodes.iter().any(NodeStatus::is_down);
    let may_change_roles =
        plan.is_some() && !has_failover(nodes) && !subject.is_partitioned() && !table.has_port_conflict;
    match replication::repair(&client, nodes, &forecast).filter(|_| may_change_roles) {
        Some(repair) => {
            let heading = format!("Then make {} the only master, whose keys the others take:", repair.master);
            steps.push(Step::AfterCopy(commands(&heading, &repair.commands)));
        }
        None if reconnects && forecast.erases_keys() => {
            // If only the restart is harmful, healing may open the way to a promotion.
            let stays_down = |one: &NodeStatus| Restart { has_keys: None, ..Restart::of(repo, &one.node) };
            if subject.is_partitioned() && !Forecast::new(nodes, stays_down).erases_keys() {
                steps.push(Step::Safe(HEAL.into()));
            }
            // A node that is suspended or locked must answer first, so that its keys are known and copied.
            if steps.is_empty() {
                let may_recover = has_failover(nodes) && !subject.is_partitioned();
                return errors(nodes).chain([start_again(plan, may_recover)]).collect();
            }
            steps.push(Step::Safe(NEXT_STEP.into()));
        }
        None => {
            steps.extend(restarts(repo, plan.is_some(), table));
            steps.extend(subject.is_partitioned().then(|| Step::Safe(HEAL.into())));
        }
    }

    // Turning a safeguard off is the last resort, because the repairs above may satisfy it.
    if steps.is_empty() {
        steps.extend(refusals.iter().map(|Refusal { port, remedy, .. }| {
            Step::AfterCopy(format!("To turn that check off:\n    {client} -p {port} CONFIG SET {remedy}"))
        }));
    }
    if steps.is_empty() {
        steps.extend(
            plan.and_then(|_| nodes.iter().find_map(|one| restart_with_usual_options(repo, one, nodes))),
        );
    }
    if steps.is_empty() {
        return errors(nodes).chain(fresh_start(plan, nodes, verdict, is_after_up)).collect();
    }

    let needs_copy = steps.iter().any(|step| matches!(step, Step::AfterCopy(_)));
    let copy = needs_copy.then(|| commands("First copy all nodes:", &[COPY.into()]));
    let texts = steps.into_iter().map(|(Step::Safe(text) | Step::AfterCopy(text))| text);
    errors(nodes).chain(copy).chain(texts).collect()
}

/// How to restart the nodes that are down, and the unreachable members that the reader has added.
fn restarts(repo: &Repo, is_plan: bool, table: &StatusTable) -> Vec<Step> {
    let nodes = &table.observations;
    let section = SectionServers::load(repo);
    let is_known =
        |one: &&NodeStatus| is_plan || section.as_ref().is_some_and(|section| section.has(one.node.port));
    let (known, others): (Vec<_>, Vec<_>) = nodes.iter().filter(|one| one.is_down()).partition(is_known);
    let line = |down: &[&NodeStatus], how: &str| {
        let subject = clause(down, "is down. To restart it", "are down. To restart them");
        (!down.is_empty()).then(|| format!("{subject}: {how}"))
    };

    let first = if table.has_port_conflict { "stop the other program (see below), then: " } else { "" };
    let mut steps = Vec::from_iter(line(&known, &format!("{first}{UP}")).map(Step::Safe));
    steps.extend(line(&others, BY_HAND).map(Step::AfterCopy));

    // A member that was reset has a new ID. Its old entry has no address, so no restart would help.
    let newest = cluster_view::newest(nodes.iter().filter_map(NodeStatus::view));
    let added = newest.into_iter().flat_map(|view| other_members(view, nodes));
    for row in added.filter(|row| row.trouble().is_some() && !row.is("noaddr") && !row.is("handshake")) {
        let port = row.port;
        steps.push(Step::AfterCopy(format!("Port {port} is unreachable. To restart that member: {BY_HAND}")));
    }
    steps
}

/// What remains to be said if we know no repair. Empty if nothing is wrong.
fn fresh_start(
    plan: Option<&Plan>,
    nodes: &[NodeStatus],
    verdict: &Availability,
    is_after_up: bool,
) -> Vec<String> {
    let damage = plan.and_then(|_| availability::damage(nodes));
    let writes_fail = !matches!(verdict.writes, Writes::Accepted | Writes::Unknown);
    if !writes_fail && damage.is_none() {
        return Vec::new();
    }

    // A restarted master, for example, accepts writes until the sentinels demote it some seconds later.
    let may_recover = has_failover(nodes) && damage.is_none();
    if may_recover && is_after_up {
        return vec![WAIT.into(), "If they do not, run `cargo workbook cluster status` again.".into()];
    }

    let damage = damage.filter(|damage| *damage != verdict.detail).map(|damage| format!("{damage}."));
    damage.into_iter().chain([start_again(plan, may_recover)]).collect()
}

/// The commands of a fresh start.
fn start_again(plan: Option<&Plan>, may_recover: bool) -> String {
    let Some(plan) = plan else {
        let heading = "If the section does not intend this, copy the servers, and run its first line again:";
        return commands(heading, &[COPY.into()]);
    };
    let heading = match may_recover {
        true => &format!("{WAIT}\nIf they do not, start again with empty nodes:"),
        false => "There is no simple repair. To start again with empty nodes:",
    };
    commands(heading, &[COPY.into(), "cargo workbook cluster down".into(), plan.command()])
}

/// The first error that a node returns.
fn errors(nodes: &[NodeStatus]) -> impl Iterator<Item = String> {
    let error = |one: &NodeStatus| match &one.answer {
        Err(Unavailable::Error(text)) => Some(format!("{} returns \"{text}\".", one.node.name)),
        _ => None,
    };
    nodes.iter().find_map(error).into_iter()
}

/// If a node that the reader has started returns an error, the cause may be the reader's own options.
fn restart_with_usual_options(repo: &Repo, one: &NodeStatus, nodes: &[NodeStatus]) -> Option<Step> {
    let has_error = matches!(one.answer, Err(Unavailable::Error(_)));
    let is_by_hand = one.node.process_name.is_none() && pid_files::started(repo, &one.node).is_none();
    let name = &one.node.name;
    let heading = format!("{name} was started by hand. To restart it with the usual options:");
    let restart = [format!("cargo workbook cluster kill {name}"), UP.into()];
    let erases_keys = || {
        let Restart { master, has_keys } = Restart::of(repo, &one.node);
        let is_empty_master = one.node.watches.is_none() && master.is_none() && has_keys == Some(false);
        is_empty_master && nodes.iter().any(|other| other.keys() > Some(0))
    };
    (has_error && is_by_hand && !erases_keys()).then(|| Step::AfterCopy(commands(&heading, &restart)))
}

/// How to give a sentinel its master again after `SENTINEL REMOVE`.
fn monitor(client: &str, nodes: &[NodeStatus], forecast: &Forecast<'_>) -> Option<Step> {
    let monitors_nothing = |one: &&NodeStatus| {
        one.node.watches.is_some()
            && matches!(one.answer, Err(Unavailable::Error(_)))
            && local::ask(one.node.port, "INFO sentinel")
                .is_ok_and(|info| client::first_master(&info).is_none())
    };
    let Node { name, port, .. } = &nodes.iter().find(monitors_nothing)?.node;
    let [master] = Vec::from_iter(nodes.iter().filter(|one| one.is_master()))[..] else { return None };
    if forecast.is_empty_unlike_another(master) {
        return None;
    }

    let heading = format!("To make {name} monitor {} again:", master.node.name);
    let monitor =
        sentinels::monitor_commands(master.node.port).map(|text| format!("{client} -p {port} {text}"));
    Some(Step::AfterCopy(commands(&heading, &monitor)))
}

fn remove_password(client: &str, one: &NodeStatus) -> Option<Step> {
    let Err(Unavailable::Password) = one.answer else { return None };
    let Node { name, port, watches, .. } = &one.node;
    let command =
        if watches.is_some() { "ACL SETUSER default nopass" } else { "CONFIG SET requirepass \"\"" };
    let heading = format!("The workbook sends no password. To remove that of {name}:");
    Some(Step::AfterCopy(commands(&heading, &[format!("{client} -p {port} --askpass {command}")])))
}

fn has_failover(nodes: &[NodeStatus]) -> bool {
    nodes.iter().any(|one| one.node.in_cluster || one.node.watches.is_some())
}

/// A heading, and below it one command on each line.
fn commands(heading: &str, commands: &[String]) -> String {
    format!("{heading}\n    {}", commands.join("\n    "))
}

fn resume_silent(nodes: &[NodeStatus]) -> Option<String> {
    resume(nodes.iter().filter_map(|one| match one.answer {
        Err(Unavailable::Silent(pid)) => Some((one.node.name.as_str(), pid)),
        _ => None,
    }))
}

/// How to resume those of these named processes that are suspended. `None` if none is.
pub(crate) fn resume<'a>(nodes: impl IntoIterator<Item = (&'a str, u32)>) -> Option<String> {
    let (names, pids): (Vec<_>, Vec<_>) =
        nodes.into_iter().filter(|(_, pid)| process::is_suspended(*pid)).unzip();
    if process::is_job_suspended(*pids.first()?) {
        return Some("Ctrl-Z has suspended the nodes. To resume them, type in that terminal: fg".into());
    }
    let (verb, pronoun) = if names.len() == 1 { ("is", "it") } else { ("are", "them") };
    let pids = Vec::from_iter(pids.iter().map(u32::to_string)).join(" ");
    Some(format!("{} {verb} suspended. To resume {pronoun}:\n    kill -CONT {pids}", names.join(", ")))
}
