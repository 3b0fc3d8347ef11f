//! Replication links that break again and again, or that stay down.

use std::collections::{BTreeMap, BTreeSet};

use super::{Analysis, REACH, within};
use crate::log::event::{Event, LinkFailure, Replica, Server};
use crate::log::finding::{Finding, Reason};
use crate::log::identity::Node;
use crate::log::line::Role;
use crate::log::syncs::Sync;
use crate::log::timeline::Step;
use crate::log::timestamp::HOUR;

/// The lines about one failure are at most this many milliseconds apart.
const SAME_FAILURE: i64 = 1000;

/// For each log that ends with its link down, the lines about that link's failures.
pub(super) fn broken(steps: &[Step]) -> BTreeMap<usize, Vec<usize>> {
    let mut failures = BTreeMap::<_, Vec<_>>::new();
    for (index, step) in steps.iter().enumerate() {
        let is_over = matches!(
            step.event(),
            Event::Replica(Replica::FullSync { .. } | Replica::FullSyncDone | Replica::PartialSyncDone)
                | Event::Server(Server::Start | Server::Shutdown)
        );
        // A replica that is promoted closes the link itself.
        if step.event().is_link_failure() && step.entry.role != Role::Master {
            failures.entry(step.log).or_default().push(index);
        } else if is_over || step.context.change.is_some() {
            failures.remove(&step.log);
        }
    }
    failures
}

impl<'t> Analysis<'t> {
    /// Explains why a replica needs one full synchronisation after another.
    pub(super) fn repeated_syncs(&mut self) {
        let steps = &self.timeline.steps;
        let full = self.syncs.iter().filter(|sync| sync.is_full() == Some(true));
        let last = BTreeMap::from_iter(full.filter_map(|sync| Some((sync.replica.as_ref()?, sync))));
        let mut reported = Vec::<&Node>::new();
        for (replica, last) in last {
            let series = self.series(replica, last);
            // A replica's first synchronisation is always a full one.
            let is_first = series[0].reason() == Some(Reason::NoHistory) && series[0].done().is_some();
            let repeated = &series[usize::from(is_first || changes_history(series[0]))..];
            // The replica's log and the master's may have the same series under two names.
            let is_known = |other: &&Node| self.timeline.identities.may_be(other, replica);
            if repeated.len() < 2 || reported.iter().rev().take(REACH).any(is_known) {
                continue;
            }

            reported.push(replica);
            let time = |sync: &Sync| match last.request.is_some() {
                true => sync.request.as_ref().map(|request| steps[request.step].end()),
                false => sync.response.as_ref().map(|response| steps[response.step].time),
            };
            let times = || repeated.iter().filter_map(|sync| time(sync));
            let span = times().max().zip(times().min()).map_or(0, |(last, first)| last - first);
            let (count, reasons) =
                (repeated.len(), repeated.iter().filter_map(|sync| sync.reason()).collect());
            let finding = Finding::RepeatedSyncs {
                replica: replica.clone(),
                master: last.master.clone(),
                count,
                span,
                reasons,
            };
            self.conclude(finding, repeated.iter().flat_map(|sync| sync.lines()));

            let earlier =
                within(self.index.syncs_of(replica, 0), &(0..series[0].step), |sync| sync.step).last();
            let failures = earlier.into_iter().chain(&series).flat_map(|sync| sync.failures());
            let failures =
                Vec::from_iter(failures.filter(|line| steps[*line].time >= steps[last.step].time - HOUR));
            if !failures.is_empty() {
                self.conclude(Finding::LinkBreaks { replica: replica.clone() }, failures);
            }
        }
    }

    /// The full syncs of the hour up to `last`. A restart or another master is reason enough for one, so the
    /// series begins after that. It counts the lines of one side, in case the other's could not be joined.
    fn series(&self, replica: &Node, last: &'t Sync) -> Vec<&'t Sync> {
        let steps = &self.timeline.steps;
        let lives = |sync: &Sync| {
            let lines = [
                sync.request.as_ref().map(|request| request.step),
                sync.response.as_ref().map(|response| response.step),
            ];
            lines.map(|line| line.map(|line| steps[line].context.life))
        };
        let is_same_link = |sync: &&&Sync| {
            let is_same_life = lives(sync)
                .into_iter()
                .zip(lives(last))
                .all(|(one, other)| one.zip(other).is_none_or(|(one, other)| one == other));
            // A master that restarts gets a new replication ID.
            let is_same_history = history(sync).zip(history(last)).is_none_or(|(one, other)| one == other);
            is_same_life
                && is_same_history
                && sync.master == last.master
                && steps[last.step].time - steps[sync.step].time <= HOUR
        };
        let is_counted = |sync: &&Sync| {
            sync.is_full() == Some(true)
                && if last.request.is_some() { sync.request.is_some() } else { sync.response.is_some() }
        };
        let all = within(self.index.syncs_of(replica, 0), &(0..last.step + 1), |sync| sync.step);
        let mut series = Vec::from_iter(
            all.iter().rev().take(36 * REACH).take_while(is_same_link).copied().filter(is_counted),
        );
        series.truncate(series.iter().position(|sync| changes_history(sync)).map_or(usize::MAX, |at| at + 1));
        series.reverse();
        series
    }

    /// The replicas that are left without a master.
    pub(super) fn broken_links(&mut self) {
        let steps = &self.timeline.steps;
        let logs = BTreeSet::from_iter(
            self.steps().filter(|(_, step)| step.event().is_link_failure()).map(|(_, step)| step.log),
        );
        let mut groups = BTreeMap::<_, (Vec<_>, Vec<_>)>::new();
        for lines in logs.iter().filter_map(|log| self.index.broken_links.get(log)) {
            let Some(&last) = lines.last().filter(|last| self.range.contains(last)) else { continue };
            // That a snapshot cannot be loaded says less than the line before it, which has the reason.
            let rank = |step: &&Step| {
                let is_summary = *step.event() == Event::Replica(Replica::LinkFailed(LinkFailure::Load));
                step.end() - if is_summary { SAME_FAILURE } else { 0 }
            };
            let errors = lines.iter().map(|line| &steps[*line]).filter(|step| error(step).is_some());
            let error = errors.max_by_key(rank).and_then(error).map(str::to_owned);
            let (replicas, evidence) = groups.entry((self.timeline.master_at(last), error)).or_default();
            replicas.push(self.author(last));
            evidence.extend(lines.iter().rev().take(REACH));
        }
        for ((master, error), (replicas, lines)) in groups {
            self.conclude(Finding::LinkDown { replicas, master, error }, lines);
        }
    }

    /// If nothing else has happened: how each replica's last synchronisation went.
    pub(super) fn other_syncs(&mut self) {
        if self.conclusions.iter().any(|conclusion| conclusion.finding.is_serious()) {
            return;
        }
        let last = BTreeMap::from_iter(
            self.syncs.iter().filter_map(|sync| Some((sync.replica.as_ref()?, (sync, sync.result()?)))),
        );
        let mut groups = BTreeMap::<_, (Vec<Node>, Vec<_>)>::new();
        for (replica, (sync, result)) in last {
            let (replicas, lines) = groups.entry(result).or_default();
            if !replicas.iter().take(REACH).any(|other| self.timeline.identities.may_be(other, replica)) {
                replicas.push(replica.clone());
                lines.extend(sync.lines());
            }
        }
        for (result, (replicas, lines)) in groups {
            self.conclude(Finding::Synced { replicas, result }, lines);
        }
    }
}

/// Whether a replica has taken on another stream, as after a failover. Only a full sync can do that.
fn changes_history(sync: &Sync) -> bool {
    let is_demotion = sync.request.as_ref().is_some_and(|request| request.demotion.is_some());
    let offered = sync.request.as_ref().and_then(|request| request.position.as_ref());
    // Only the master logs the reason, but the replica logs both IDs.
    let is_other = match sync.reason() {
        Some(reason) => matches!(reason, Reason::Ahead(_) | Reason::OtherHistory),
        None => offered.zip(history(sync)).is_some_and(|((own, _), sent)| **own != *sent),
    };
    sync.done().is_some() && (is_demotion || is_other)
}

/// The replication ID that the master has sent.
fn history(sync: &Sync) -> Option<&str> {
    sync.request.as_ref()?.history.as_deref()
}

/// The error that the system or the master has given, or the line itself if it says more than "lost".
fn error(step: &Step) -> Option<&str> {
    match step.event() {
        Event::Replica(Replica::ConnectFailed { error } | Replica::Rejected { error }) => Some(error),
        Event::Replica(Replica::LinkFailed(LinkFailure::Timeout)) => Some("timeout"),
        Event::Replica(Replica::LinkFailed(_)) => Some(step.entry.message()),
        _ => None,
    }
}
