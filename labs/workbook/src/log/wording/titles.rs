//! An incident's title, and its entries in Troubleshooting.

use super::replica_name;
use crate::log::conclusions::Incident;
use crate::log::event::{Cause, Event, Replica};
use crate::log::finding::{Conclusion, Emptiness, Finding, Gap};
use crate::log::identity::Node;
use crate::log::symptoms;
use crate::log::timeline::Timeline;

/// The entries of Troubleshooting for outcomes that no single line reports.
const EMPTY_MASTER: &str = "empty-master";
const NO_FAILOVER: &str = "no-failover";
const NO_CLUSTER_FAILOVER: &str = "no-cluster-failover";
const SPLIT_BRAIN: &str = "split-brain";
const CLUSTER_LOSS: &str = "unexpected-cluster-failover";
#[cfg(test)]
pub(in crate::log) const ENTRIES: [&str; 5] =
    [EMPTY_MASTER, NO_FAILOVER, NO_CLUSTER_FAILOVER, SPLIT_BRAIN, CLUSTER_LOSS];

/// What a title is about. The first that an incident has is its title.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    MasterDown,
    ClusterDown,
    LeftBehind,
    Promotion,
    Loss,
    Demotion,
    NoFailover,
    Exit,
    Stop,
    RepeatedSyncs,
    LinkDown,
}

/// The title that a finding would give its incident.
pub(super) fn of(timeline: &Timeline, finding: &Finding) -> Option<(Rank, String)> {
    use Finding::*;
    let flagged = |node| format!("{node} was flagged as down, and no failover is shown");
    Some(match finding {
        Failover { name, new, old, epoch } => {
            let name =
                name.as_ref().filter(|_| timeline.has_several_masters).map(|name| format!(" of {name}"));
            let epoch = epoch.map(|epoch| format!(" in epoch {epoch}"));
            (
                Rank::Promotion,
                format!(
                    "Failover{}{}: {}",
                    name.unwrap_or_default(),
                    epoch.unwrap_or_default(),
                    succession(new, old, true)
                ),
            )
        }
        Promotion { cause: Cause::Reset, new, old, .. } => {
            (Rank::Demotion, format!("CLUSTER RESET: {}", succession(new, old, false)))
        }
        Promotion { cause, new, old, has_replaced } => {
            let by = if *cause == Cause::Sentinel { "a sentinel" } else { "a command" };
            (Rank::Promotion, format!("Promotion by {by}: {}", succession(new, old, *has_replaced)))
        }
        Demotion { node, master } => (Rank::Demotion, format!("{node} became a replica of {master}")),
        StillDown { node, is_master: Some(false), .. } | Recovered { node, is_replica: true, .. } => {
            (Rank::NoFailover, format!("A replica failed: {node}"))
        }
        StillDown { node, may_be_replaced: true, .. } => {
            (Rank::NoFailover, format!("{node} was flagged as down"))
        }
        StillDown { node, is_master: Some(true), .. } => (Rank::MasterDown, flagged(node)),
        StillDown { node, .. } | Recovered { node, .. } => (Rank::NoFailover, flagged(node)),
        NoFailover { .. } => (Rank::NoFailover, "No failover is shown".into()),
        Stopped { is_everywhere: true, .. } => {
            (Rank::ClusterDown, "Nodes stopped serving, and have not resumed".into())
        }
        Stopped { .. } | Resumed { .. } => {
            (Rank::Stop, "Nodes stopped serving, and no failover is shown".into())
        }
        Exit { node, .. } => (Rank::Exit, format!("{node} ended with an error")),
        Diverged { master, gap: Gap::OlderFiles, .. } => {
            (Rank::Loss, format!("{master} restarted from older files"))
        }
        Diverged { replica, master, .. } => {
            (Rank::Loss, format!("{} had diverged from {master}", replica_name(replica.as_ref())))
        }
        EmptyMaster { replica, evidence, .. } => (
            Rank::Loss,
            format!(
                "{replica} copied {}",
                match evidence {
                    Emptiness::Start { keys: Some(1..), .. } => "a master that had started empty",
                    Emptiness::Size(_) => "a nearly empty master",
                    _ => "an empty master",
                }
            ),
        ),
        RepeatedSyncs { replica, .. } => {
            (Rank::RepeatedSyncs, format!("{replica} synchronises again and again"))
        }
        LinkDown { master, .. } => (
            Rank::LinkDown,
            format!("The link to {} is down", master.as_ref().map_or("the master".into(), Node::to_string)),
        ),
        _ => return None,
    })
}

fn succession(new: &Node, old: &Option<Node>, has_replaced: bool) -> String {
    match old {
        Some(old) if has_replaced => format!("{new} replaced {old}"),
        Some(old) => format!("{new} stopped following {old}"),
        None => format!("{new} became a master"),
    }
}

/// The title, and the conclusion that it stands for if it says all of it.
pub(super) fn of_incident<'i>(
    timeline: &Timeline,
    incident: &'i Incident,
) -> (String, Option<&'i Conclusion>) {
    let title = |one: &'i Conclusion| {
        let (rank, title) = of(timeline, &one.finding)?;
        // Links to a replaced master do not matter, but a replica that cannot follow the new one does.
        let is_left_behind = matches!(&one.finding, Finding::LinkDown { master: Some(master), .. }
            if last_promoted(incident) == Some(master));
        Some(((if is_left_behind { Rank::LeftBehind } else { rank }, title), one))
    };
    let titles = Vec::from_iter(incident.conclusions.iter().filter_map(title));
    let promotions = titles.iter().filter(|((rank, _), _)| *rank == Rank::Promotion).count();
    match titles.into_iter().min_by_key(|((rank, _), _)| *rank) {
        Some(((Rank::Promotion, _), _)) if promotions > 1 => {
            let is_failover = |one: &&Conclusion| matches!(one.finding, Finding::Failover { .. });
            let are_failovers = incident.conclusions.iter().filter(is_failover).count() == promotions;
            (format!("{promotions} {}", if are_failovers { "failovers" } else { "promotions" }), None)
        }
        Some(((rank, title), conclusion)) => {
            (title, matches!(rank, Rank::Promotion | Rank::Demotion).then_some(conclusion))
        }
        None => ("No change of roles is shown".into(), None),
    }
}

fn last_promoted(incident: &Incident) -> Option<&Node> {
    incident.conclusions.iter().rev().find_map(|one| match &one.finding {
        Finding::Failover { new, .. } | Finding::Promotion { new, has_replaced: true, .. } => Some(new),
        _ => None,
    })
}

/// The IDs of an incident's entries in Troubleshooting, the most important first.
pub(super) fn entries(timeline: &Timeline, incident: &Incident) -> Vec<&'static str> {
    use Finding::*;
    let quoted = |line: &usize| {
        let step = &timeline.steps[*line];
        match step.event() {
            Event::Replica(Replica::ConnectFailed { error } | Replica::Rejected { error }) => {
                symptoms::entry_for_error(step.entry.message(), error)
            }
            _ => symptoms::entry_for(step.entry.message()),
        }
    };
    let is_in_cluster = |line: usize| timeline.lives[timeline.steps[line].context.life].is_in_cluster;
    let has_sentinels = timeline.logs.iter().any(|log| log.is_sentinel);
    let has = |test: fn(&Finding) -> bool| incident.conclusions.iter().any(|one| test(&one.finding));
    let has_obstacle = has(|finding| matches!(finding, Obstacle { .. }));
    let is_flagged = has(|finding| matches!(finding, StillDown { .. } | Failover { .. }));

    let mut entries = Vec::new();
    for Conclusion { finding, lines } in &incident.conclusions {
        match finding {
            Diverged { gap: Gap::NeverReceived, .. } if is_in_cluster(lines[0]) => entries.push(CLUSTER_LOSS),
            Diverged { gap: Gap::NeverReceived, .. } if has_sentinels => entries.push(SPLIT_BRAIN),
            EmptyMaster { .. } => entries.push(EMPTY_MASTER),
            StillDown { is_master: Some(true) | None, may_be_replaced: false, .. }
            | Stopped { is_everywhere: true, .. }
                if !has_obstacle =>
            {
                entries.push(if is_in_cluster(lines[0]) { NO_CLUSTER_FAILOVER } else { NO_FAILOVER });
            }
            // Nobody can connect to a master that is down.
            LinkDown { .. }
                if is_flagged
                    && lines.iter().all(|line| {
                        !matches!(timeline.steps[*line].event(), Event::Replica(Replica::Rejected { .. }))
                    }) => {}
            // The cause of a loop comes before the general entry on full synchronisations.
            LinkBreaks { .. } => entries = lines.iter().filter_map(quoted).chain(entries).collect(),
            Obstacle { .. }
            | Exit { .. }
            | LinkDown { .. }
            | Diverged { .. }
            | RepeatedSyncs { .. }
            | Synced { .. } => {
                entries.extend(lines.iter().filter_map(quoted));
            }
            _ => {}
        }
    }
    if entries.is_empty() && !has(|finding| matches!(finding, Failover { .. })) {
        let mut warnings =
            incident.steps.clone().rev().filter(|line| timeline.steps[*line].event().is_warning());
        entries.extend(warnings.find_map(|line| quoted(&line)));
    }
    let mut seen = std::collections::BTreeSet::new();
    entries.retain(|entry| seen.insert(*entry));
    entries
}
