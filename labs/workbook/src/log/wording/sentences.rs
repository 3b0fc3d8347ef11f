//! The sentence for each conclusion.

use std::collections::BTreeSet;

use super::{by_count, listed, master_name, phrases, replica_name, titles};
use crate::log::event::{Event, LinkFailure, Replica};
use crate::log::finding::{Conclusion, Cost, Emptiness, Finding, Gap, Stage, SyncResult};
use crate::log::identity::Node;
use crate::log::timeline::Timeline;
use crate::log::timestamp::duration;

/// The length of a `PING` in the replication stream.
const PING_BYTES: u64 = 14;

pub(super) fn of(timeline: &Timeline, Conclusion { finding, lines }: &Conclusion) -> String {
    use Finding::*;
    // What a line's own row says, such as `s1 gives up: not elected`.
    let row = |line: &usize| {
        phrases::of_step(timeline, *line)
            .map(|row| format!("{} {}", replica_name(row.subject.as_ref()), row.singular))
    };
    match finding {
        Failover { .. } | Promotion { .. } | Demotion { .. } => {
            titles::of(timeline, finding).map(|(_, title)| title + ".").unwrap_or_default()
        }
        TwoMasters { old, new } => {
            format!("Until {old} was demoted, there were two masters: {old} and {new}.")
        }
        NoLeader { source: None } => "The leader's election is not in these logs.".into(),
        NoLeader { source: Some(source) } => {
            format!("The leader's election is not in these logs: the news came from {source}.")
        }
        StillDown { node, observers, is_master, may_be_replaced, .. } => {
            still_down(node, observers, *is_master, *may_be_replaced)
        }
        Recovered { node, observers, doubters, .. } if !doubters.is_empty() => {
            format!(
                "{node} answered {} again. No line shows that for {}.",
                listed(observers),
                listed(doubters)
            )
        }
        Recovered { node, .. } => format!("{node} answered again."),
        NoFailover { .. } => String::new(),
        Obstacle { .. } => format!("The logged reason: {}.", listed(lines.iter().filter_map(row))),
        Stalled(Stage::Flagged) => "No line shows a quorum (+odown), which a failover needs.".into(),
        Stalled(Stage::Agreed) => "No line shows an election, or a reason for not holding one.".into(),
        Stalled(Stage::Attempted) => "The lines do not show how the attempt ended.".into(),
        LostElections { name, attempts, votes } => {
            lost_elections(name.as_ref().filter(|_| timeline.has_several_masters), attempts, *votes)
        }
        SentinelsDown { observer, sentinels } => format!(
            "{observer} had flagged {} other {} as down: {}.",
            sentinels.len(),
            by_count(sentinels.len(), "sentinel", "sentinels"),
            listed(sentinels)
        ),
        Stopped { nodes, .. } => format!(
            "{} stopped serving clients. No line shows that {} again.",
            counted(nodes),
            by_count(nodes.len(), "it serves", "they serve")
        ),
        Resumed { .. } => "All nodes that logged a stop serve clients again.".into(),
        Exit { node, is_final } => {
            let restart = if *is_final { " No line shows a later start." } else { "" };
            format!("{node} ended with an error: {}.{restart}", timeline.steps[lines[0]].entry.message())
        }
        Diverged { replica, master, bytes, gap, is_done } => {
            diverged(timeline, &replica_name(replica.as_ref()), master, *bytes, *gap, *is_done)
        }
        Rejoined { node, master, cost } => rejoined(node, &master_name(master.as_ref()), *cost),
        NotRejoined { old, new } => {
            format!(
                "No line shows that {old} has synchronised with {new}. Doing so discards any writes that only {old} has."
            )
        }
        EmptyMaster { replica, master, evidence } => {
            format!(
                "{replica} discarded any keys that it had, and copied {}.",
                emptiness(&master_name(master.as_ref()), *evidence)
            )
        }
        OtherHistory { replica, master } => {
            format!(
                "{replica} copied {master}, with another replication ID. That discards any writes that the master lacked."
            )
        }
        RepeatedSyncs { replica, count, span, reasons, .. } => {
            let reasons = (!reasons.is_empty())
                .then(|| format!(" ({})", listed(reasons.iter().copied().map(phrases::reason_text))));
            format!(
                "{replica} needed {count} full syncs in {}{}.",
                duration(*span),
                reasons.unwrap_or_default()
            )
        }
        LinkBreaks { .. } => {
            let cause = |line: &usize| {
                let step = &timeline.steps[*line];
                match step.event() {
                    Event::Replica(Replica::LinkFailed(LinkFailure::Other)) => {
                        Some(format!("{} logs “{}”", timeline.logs[step.log].name, step.entry.message()))
                    }
                    _ => row(line),
                }
            };
            format!("The link breaks because {}.", listed(lines.iter().filter_map(cause)))
        }
        LinkDown { replicas, error, .. } => {
            let error = error.as_ref().map(|error| format!(" The last error: {error}."));
            format!(
                "No line shows that {} synchronised again.{}",
                listed(replicas),
                error.unwrap_or_default()
            )
        }
        Synced { replicas, result } => format!(
            "{} {}.",
            listed(replicas),
            match result {
                SyncResult::Partial => "continued with a partial resynchronisation",
                SyncResult::Full => "needed a full sync, which replaces a replica's data with its master's",
                SyncResult::Unfinished => "began a full sync, and no line shows that it has finished",
            }
        ),
        Unmatched { nodes, candidates } if candidates.is_empty() => {
            format!("No log could be matched to {}.", listed(nodes))
        }
        Unmatched { nodes, candidates } => format!(
            "No log could be matched to {}. {} may be {}{}.",
            listed(nodes),
            by_count(nodes.len(), "It", "Each"),
            by_count(candidates.len(), "", "one of "),
            listed(candidates)
        ),
    }
}

/// A few nodes by their names, and more by their number.
fn counted(nodes: &[Node]) -> String {
    if nodes.len() > 3 { format!("{} nodes", nodes.len()) } else { listed(nodes) }
}

fn lost_elections(name: Option<&String>, attempts: &[(Node, u64)], votes: Option<u64>) -> String {
    let (candidates, epochs): (BTreeSet<&Node>, BTreeSet<u64>) =
        attempts.iter().map(|(node, epoch)| (node, epoch)).unzip();
    let subject = format!("{} {}", listed(&candidates), by_count(candidates.len(), "was", "were"));
    let name = name.map(|name| format!(" for {name}")).unwrap_or_default();
    let epochs = format!("{} {}", by_count(epochs.len(), "epoch", "epochs"), listed(&epochs));
    let votes = votes.map(|votes| {
        let votes = format!(
            "{}{votes} {}",
            by_count(attempts.len(), "", "at most "),
            by_count(votes as usize, "vote", "votes")
        );
        format!(", with {votes}. A leader needs the quorum, and a majority of all sentinels that it knows")
    });
    format!("{subject} not elected{name} in {epochs}{}.", votes.unwrap_or_default())
}

fn still_down(node: &Node, observers: &[Node], is_master: Option<bool>, may_be_replaced: bool) -> String {
    let state = format!("{node} is still flagged as down by {}", counted(observers));
    match is_master {
        Some(false) => format!("{state}. It is a replica, and needs no failover."),
        _ if may_be_replaced => format!("{state}. The lines leave open whether it was replaced."),
        Some(true) => format!("{state}, and no failover is shown."),
        None => format!("{state}, and no failover is shown. No line shows whether it was a master."),
    }
}

fn diverged(
    timeline: &Timeline,
    replica: &str,
    master: &Node,
    bytes: u64,
    gap: Gap,
    is_done: bool,
) -> String {
    let (lead, verb) = if is_done {
        ("", "discarded")
    } else {
        ("No full sync is shown to finish. In one, ", "would discard")
    };
    let lack = match gap {
        Gap::NeverReceived => "never got",
        Gap::OlderFiles => "lacked after it had restarted from older files",
        Gap::Unknown => "lacked",
    };
    let caveat = match timeline.logs.iter().any(|log| log.is_sentinel) {
        true => "Besides writes, that can be the sentinels' hellos and PINGs.",
        false if bytes.is_multiple_of(PING_BYTES) => "That may be only PINGs, of 14 bytes each.",
        false => "Besides writes, that can be PINGs.",
    };
    format!("{lead}{replica} {verb} {bytes} bytes of its replication stream that {master} {lack}. {caveat}")
}

fn rejoined(node: &Node, master: &str, cost: Cost) -> String {
    let partial = format!("{node} continued with a partial resynchronisation");
    let unknown = format!("The lines do not show whether it had writes that {master} never got.");
    match cost {
        Cost::Nothing => format!("{partial}, so it discarded nothing."),
        Cost::UnknownAfterRestart => {
            format!("{partial}, but from what it had loaded at its restart. {unknown}")
        }
        Cost::UnknownAfterPartialSync => format!("{partial}, perhaps after a restart. {unknown}"),
        Cost::Copy => format!("{node} replaced its data with a copy from {master}. {unknown}"),
        Cost::UnfinishedCopy => format!("{node} is replacing its data with a copy from {master}. {unknown}"),
    }
}

fn emptiness(master: &str, evidence: Emptiness) -> String {
    match evidence {
        Emptiness::Start { age, keys: None | Some(0) } => {
            format!("{master}, which had started without data {} earlier", duration(age))
        }
        Emptiness::Start { age, keys: Some(keys) } => {
            format!("{master} ({keys} keys), which had started without data {} earlier", duration(age))
        }
        Emptiness::NoKeys => format!("{master}, which had no keys"),
        Emptiness::Size(bytes) => format!("a snapshot of only {bytes} bytes from {master}"),
    }
}
