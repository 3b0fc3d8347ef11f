//! What `cluster status` tells the reader to type. Each command must work in the state that was observed.

use super::discovery::Subject;
use super::observation::{Observation, Unavailable, clause};
use super::picture::{Aspect, Picture};
use super::section::Section;
use super::verdict::{self, Refusal, Writes};
use super::{cluster, process, programs};
use crate::repo::Repo;

/// The problems, each with the command that repairs it. Empty if all is well.
pub(super) fn lines(
    repo: &Repo,
    subject: &Subject,
    picture: &Picture,
    refusals: &[Refusal],
    writes: Writes,
) -> Vec<String> {
    let nodes = &picture.observations;
    let client = programs::client_name(repo);
    let mut lines = restarts(repo, subject, picture);
    lines.extend(resume(nodes.iter().filter_map(|one| match one.answer {
        Err(Unavailable::Silent(pid)) => Some((one.node.name.as_str(), pid)),
        _ => None,
    })));
    if matches!(subject, Subject::Plan(plan) if !plan.partition.is_empty()) {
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
    let is_by_hand = |one: &&Observation| {
        matches!(one.answer, Err(Unavailable::Error(_))) && cluster::started(repo, &one.node).is_none()
    };
    if let Some(name) = nodes.iter().find(is_by_hand).map(|one| &one.node.name) {
        lines.push(format!(
            "{name} was started by hand. To restart it with the usual options:\n    \
             cargo workbook cluster kill {name}\n    {UP}"
        ));
        return lines;
    }
    // The verdict names the damage only if it stops writes.
    let damage = verdict::damage(nodes);
    let has_failover = nodes.iter().any(|one| one.node.in_cluster || one.node.watches.is_some());
    if is_unexplained && has_failover && damage.is_none() && error.is_none() {
        lines.push("The nodes may repair this soon: cargo workbook cluster status --watch".into());
    }
    let needs_new_start = is_unexplained || error.is_some() || damage.is_some();
    lines.extend(error.or(damage.filter(|_| !is_unexplained)).map(|text| text + "."));
    if needs_new_start {
        lines.push(format!(
            "If this persists, start again, which deletes the data:\n    cargo workbook cluster down\n    {}",
            plan.command()
        ));
    }
    lines
}

/// How to restart the nodes that are down.
fn restarts(repo: &Repo, subject: &Subject, picture: &Picture) -> Vec<String> {
    let section = Section::load(repo);
    let is_known = |one: &&Observation| {
        matches!(subject, Subject::Plan(_))
            || section.as_ref().is_some_and(|section| section.has(one.node.port))
    };
    let down = picture.observations.iter().filter(|one| matches!(one.answer, Err(Unavailable::Down)));
    let (known, others): (Vec<_>, Vec<_>) = down.partition(is_known);
    let is_blocked = picture.facts.keys().any(|(_, aspect)| *aspect == Aspect::ProcessOnPort);
    let up =
        if is_blocked { "stop the other program (see below), then: cargo workbook cluster up" } else { UP };
    let groups = [(known, up), (others, BY_HAND)].into_iter().filter(|(nodes, _)| !nodes.is_empty());
    groups
        .map(|(nodes, how)| {
            format!("{}: {how}", clause(&nodes, "is down. To restart it", "are down. To restart them"))
        })
        .collect()
}

/// The two ways to restart a server. `up` does not know the options of one that the reader has started.
pub(super) const UP: &str = "cargo workbook cluster up";
pub(super) const BY_HAND: &str = "repeat your own command, in the same folder.";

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
