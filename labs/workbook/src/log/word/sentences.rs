//! The sentence for each conclusion.

use super::text::{by_count, listed, master_name, replica_name};
use super::{phrases, titles};
use crate::log::analyse::{LastRole, Node, Timeline};
use crate::log::conclude::{Conclusion, Cost, Downtime, Emptiness, Finding, Gap, Outcome};
use crate::log::read::{Event, duration};

/// The length of a `PING` in the replication stream.
const PING_BYTES: u64 = 14;

pub(crate) fn of(timeline: &Timeline, Conclusion { finding, lines }: &Conclusion) -> String {
    use Finding::*;
    match finding {
        Failover { .. } | Promotion { .. } | Demotion { .. } => {
            titles::of(timeline, finding).map(|(_, title)| title + ".").unwrap_or_default()
        }
        StillDown { node, observers, role, may_be_replaced, .. } => {
            still_down(node, observers, *role, *may_be_replaced)
        }
        Recovered { node, observers, doubters } if !doubters.is_empty() => {
            let (observers, doubters) = (listed(observers), listed(doubters));
            format!("{node} answered {observers} again, but not {doubters} in these logs.")
        }
        Recovered { node, .. } => format!("{node} answered again."),
        NoFailover { .. } => String::new(),
        Obstacle { node } => {
            let row = phrases::of_step(timeline, lines[0]);
            row.map(|row| format!("The logged reason: {node} {}.", row.singular)).unwrap_or_default()
        }
        NoQuorum => "No line shows a quorum (+odown), which a failover needs.".into(),
        Stopped { nodes, .. } => {
            let has = by_count(nodes.len(), "has", "have");
            format!("{} stopped serving clients, and {has} not resumed in these logs.", counted(nodes))
        }
        Interrupted { nodes } => format!("{} stopped serving clients.", counted(nodes)),
        Resumed { .. } => "All nodes that logged a stop serve clients again.".into(),
        Exit { node, is_final } => {
            let restart = if *is_final { " It has not started again in these logs." } else { "" };
            format!("{node} ended with an error: {}.{restart}", timeline.steps[lines[0]].entry.message())
        }
        Diverged { replica, master, bytes, gap, is_done } => {
            let loss = diverged(&replica_name(replica.as_ref()), master, *bytes, *gap, *is_done);
            format!("{loss} {}", besides_writes(timeline, *bytes))
        }
        Rejoined { node, master, cost } => rejoined(node, &master_name(master.as_ref()), *cost),
        NotRejoined { old, is_silent: true, .. } => format!("{old} has not come back in these logs."),
        NotRejoined { old, new, .. } => format!("{old} has not synchronised with {new} in these logs."),
        EmptyMaster { replica, master, evidence } => {
            let source = emptiness(&master_name(master.as_ref()), *evidence);
            format!("{replica} discarded any keys that it had, and copied {source}.")
        }
        RepeatedSyncs { replica, count, span, .. } => {
            format!("{replica} needed {count} full syncs in {}.", duration(*span))
        }
        LinkDown { replicas, master, error } => {
            let error = error.as_ref().map(|error| format!(" The last error: {error}.")).unwrap_or_default();
            let master = master_name(master.as_ref());
            format!("The link from {} to {master} has not recovered in these logs.{error}", listed(replicas))
        }
        Unmatched { nodes } => format!("No log could be matched to {}.", listed(nodes)),
    }
}

/// How long there was no master, and which warning came just before. That need not be the cause.
pub(crate) fn of_downtime(timeline: &Timeline, downtime: &Downtime, is_one_of_several: bool) -> Vec<String> {
    let (start, end) = (&timeline.steps[downtime.start], &timeline.steps[downtime.end]);
    let (bound, from) = match start.event() {
        Event::Server(_) => ("", "the exit"),
        Event::Replica(_) => ("", "the lost link"),
        // A node is flagged only after a timeout.
        _ => ("over ", "the flag"),
    };
    let (to, end) = match downtime.outcome {
        Outcome::Replaced => ("the promotion", end.time),
        Outcome::Back => ("its return", end.time),
        Outcome::StillDown => ("the last event", end.end()),
    };
    let place = if is_one_of_several { format!(" in {}'s place", downtime.master) } else { String::new() };
    let length = duration(end - start.time);
    let mut sentences =
        vec![format!("The lines show no master{place} for {bound}{length}, from {from} to {to}.")];
    if let Some(warning) = downtime.warning {
        let message = timeline.steps[warning].entry.message();
        sentences.push(format!("Just before that, {} warned: “{message}”.", timeline.author(warning)));
    }
    sentences
}

/// A few nodes by their names, and more by their number.
fn counted(nodes: &[Node]) -> String {
    if nodes.len() > 3 { format!("{} nodes", nodes.len()) } else { listed(nodes) }
}

fn still_down(node: &Node, observers: &[Node], role: LastRole, may_be_replaced: bool) -> String {
    let state = format!("{node} is still flagged as down by {}", counted(observers));
    match role {
        LastRole::Replica => format!("{state}. It is a replica, and needs no failover."),
        LastRole::Master => format!("{state}, and no failover is shown."),
        LastRole::Unknown if may_be_replaced => format!("{state}. It may have been replaced."),
        LastRole::Unknown => format!("{state}. It may be a replica, which needs no failover."),
    }
}

fn diverged(replica: &str, master: &Node, bytes: u64, gap: Gap, is_done: bool) -> String {
    let lack = match gap {
        Gap::NeverReceived => "never got",
        Gap::OlderFiles => "lacked after it had restarted from older files",
        Gap::Unknown => "lacked",
    };
    let loss = format!("{bytes} bytes of its replication stream that {master} {lack}");
    match is_done {
        true => format!("{replica} discarded {loss}."),
        false => format!("{replica} has not finished its full sync in these logs. It would discard {loss}."),
    }
}

fn besides_writes(timeline: &Timeline, bytes: u64) -> &str {
    match timeline.logs.iter().any(|log| log.is_sentinel) {
        true => "Besides writes, that can be the sentinels' hellos and PINGs.",
        false if bytes.is_multiple_of(PING_BYTES) => "That may be only PINGs, of 14 bytes each.",
        false => "Besides writes, that can be PINGs.",
    }
}

fn rejoined(node: &Node, master: &str, cost: Cost) -> String {
    let partial = format!("{node} continued with a partial resynchronisation");
    let unknown = format!("The lines do not show whether it had writes that {master} never got.");
    match cost {
        Cost::Nothing => format!("{partial}, so it discarded nothing."),
        Cost::UnknownAfterRestart => {
            format!("{partial}, but from what it had loaded at its restart. {unknown}")
        }
        Cost::Copy => format!("{node} replaced its data with a copy from {master}. {unknown}"),
        Cost::UnfinishedCopy => format!("{node} is replacing its data with a copy from {master}. {unknown}"),
    }
}

fn emptiness(master: &str, evidence: Emptiness) -> String {
    match evidence {
        Emptiness::Start { keys: None | Some(0) } => format!("{master}, which had started without data"),
        Emptiness::Start { keys: Some(keys) } => {
            format!("{master} ({keys} keys), which had started without data")
        }
        Emptiness::NoKeys => format!("{master}, which had no keys"),
        Emptiness::Size(bytes) => format!("a snapshot of only {bytes} bytes from {master}"),
    }
}
