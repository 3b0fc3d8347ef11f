//! Finds the promotions. Several nodes report each one, and it counts once.
//!
//! Reports are matched by the master's name, the new master and the epoch. Their times only decide between
//! several promotions of the same node, so that a wrong clock does not turn one failover into two.

use std::collections::{BTreeMap, BTreeSet};

use super::context::RoleChange;
use super::event::{Cause, Cluster, Event, Monitored, Sentinel, Server};
use super::identity::{Identities, Node};
use super::peer::Address;
use super::timeline::Step;

/// Nodes that are not cut off report a promotion within this many milliseconds of each other.
const PROMPT: i64 = 60_000;
/// How many promotions of a node on each side of a report are compared with it. It keeps the work linear.
const REACH: usize = 50;

/// A replica has become a master.
pub(super) struct Failover {
    /// The first step that reports it promptly.
    pub(super) step: usize,
    pub(super) lines: Vec<usize>,
    pub(super) cause: Cause,
    /// The master as the sentinels knew it before, if they have switched to the new one.
    pub(super) monitored: Option<Monitored>,
    pub(super) new: Node,
    pub(super) old: Option<Node>,
    pub(super) epoch: Option<u64>,
    /// The steps at which the leader has confirmed it, and at which the new master has logged it.
    pub(super) confirmation: Option<usize>,
    pub(super) promotion: Option<usize>,
    /// The logs that report it.
    pub(super) witnesses: BTreeSet<usize>,
}

impl Failover {
    fn new(steps: &[Step], step: usize, cause: Cause, new: Node, old: Option<Node>) -> Failover {
        let witnesses = BTreeSet::from([steps[step].log]);
        let (monitored, epoch, confirmation, promotion) = (None, None, None, None);
        Failover {
            step,
            lines: vec![step],
            cause,
            monitored,
            new,
            old,
            epoch,
            confirmation,
            promotion,
            witnesses,
        }
    }

    /// Whether the cluster or the sentinels have made the new master the old one's successor.
    pub(super) fn is_agreed(&self) -> bool {
        self.monitored.is_some() || matches!(self.cause, Cause::Election | Cause::Takeover)
    }

    fn absorb(&mut self, report: Failover, is_prompt: bool) {
        self.step = if is_prompt { self.step.min(report.step) } else { self.step };
        self.lines.extend(report.lines);
        self.witnesses.extend(report.witnesses);
        // A node that learns late may have missed a master in between, but the promoted node has not.
        if self.old.is_none()
            || (report.promotion.is_some() && self.confirmation.is_none() && report.old.is_some())
        {
            self.old = report.old;
        }
        (self.epoch, self.promotion) = (self.epoch.or(report.epoch), self.promotion.or(report.promotion));
    }
}

/// Returns the promotions in the order of their steps. `authors` has the log that has made each stream.
pub(super) fn find(
    steps: &[Step],
    identities: &Identities,
    authors: &BTreeMap<&str, usize>,
) -> Vec<Failover> {
    let (elected, commanded) =
        own_reports(steps, identities, authors).into_iter().partition(Failover::is_agreed);
    let mut cluster: Vec<Failover> = elected;
    add_successions(&mut cluster, steps, identities);

    let (confirmed, heard) = sentinels_reports(steps, identities);
    let by_address = |(address, report): &(&Address, Failover)| {
        (report.monitored.clone().map(|old| old.name), (*address).clone())
    };
    let sentinel = merge(steps, confirmed, heard, by_address, true);
    let sentinel = Vec::from_iter(sentinel.into_iter().map(|(_, failover)| ((), failover)));
    let commanded = Vec::from_iter(Vec::into_iter(commanded).map(|report| ((), report)));
    let merged = merge(steps, sentinel, commanded, |(_, report)| report.new.clone(), false);

    let mut all = Vec::from_iter(cluster.into_iter().chain(merged.into_iter().map(|(_, failover)| failover)));
    all.sort_by_key(|failover| failover.step);
    all
}

/// The promotions that nodes have logged about themselves.
fn own_reports(steps: &[Step], identities: &Identities, authors: &BTreeMap<&str, usize>) -> Vec<Failover> {
    let (mut reports, mut latest) = (Vec::<Failover>::new(), BTreeMap::new());
    for (index, step) in steps.iter().enumerate() {
        if let Some(RoleChange::Promoted(cause)) = step.context.change {
            let old = step.context.master.as_ref().and_then(|master| identities.of_peer(master, step));
            let epoch = step.context.epoch.filter(|_| cause == Cause::Election);
            latest.insert(step.context.life, reports.len());
            let report = Failover::new(steps, index, cause, identities.of_log(step.log), old);
            reports.push(Failover { epoch, promotion: Some(index), ..report });
        }

        let Some(report) = latest.get(&step.context.life).map(|at| &mut reports[*at]) else { continue };
        match step.event() {
            Event::Cluster(Cluster::ConfigEpoch { epoch }) => report.epoch = Some(*epoch),
            Event::Cluster(Cluster::FormerMaster { master }) => report.old = identities.of_peer(master, step),
            Event::Server(Server::NewHistory { earlier: Some(earlier), .. }) if report.old.is_none() => {
                let author = authors.get(&**earlier).filter(|author| **author != step.log);
                report.old = author.map(|author| identities.of_log(*author));
            }
            _ => {}
        }
    }
    reports
}

/// Since Redis 7.2, every cluster node logs a failover when it sees the old master return as a replica.
fn add_successions(failovers: &mut Vec<Failover>, steps: &[Step], identities: &Identities) {
    let mut by_epoch =
        BTreeMap::from_iter(failovers.iter().zip(0..).filter_map(|(one, at)| Some((one.epoch?, at))));
    // A takeover's epoch is not logged, and the new master's log may not be known to be its own.
    let without_epoch =
        Vec::from_iter(failovers.iter().filter(|one| one.epoch.is_none()).map(|one| one.new.clone()));
    for (index, step) in steps.iter().enumerate() {
        let Event::Cluster(Cluster::Succession { old, new, epoch }) = step.event() else { continue };
        let Some(new) = identities.of_peer(new, step) else { continue };
        let is_unsure = without_epoch.iter().rev().take(REACH).any(|other| identities.may_be(other, &new));
        let report = Failover::new(steps, index, Cause::Election, new, identities.of_peer(old, step));
        match by_epoch.get(epoch) {
            Some(at) => Failover::absorb(&mut failovers[*at], report, false),
            None if is_unsure => {}
            None => {
                by_epoch.insert(*epoch, failovers.len());
                failovers.push(Failover { epoch: Some(*epoch), ..report });
            }
        }
    }
}

/// Reports, each with the address of its new master.
type Reports<'a> = Vec<(&'a Address, Failover)>;

/// The promotions that leaders have confirmed, and those that other sentinels have heard of.
fn sentinels_reports<'a>(steps: &'a [Step], identities: &Identities) -> (Reports<'a>, Reports<'a>) {
    let (mut confirmed, mut heard): (Reports<'_>, Reports<'_>) = Default::default();
    // For each log and master's name: the epoch of its attempt, its pending switch, and the master's epoch.
    let (mut attempts, mut pending, mut known) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    for (index, step) in steps.iter().enumerate() {
        let Event::Sentinel(event) = step.event() else { continue };
        let report = |master: &Monitored, new, epoch| {
            let (new, old) = (identities.running_at(new, step), identities.of_address(&master.address, step));
            let report = Failover::new(steps, index, Cause::Sentinel, new, Some(old));
            Failover { monitored: Some(master.clone()), epoch, ..report }
        };
        match event {
            Sentinel::Attempt(master) => _ = attempts.insert((step.log, &master.name), step.context.epoch),
            Sentinel::Promoted { replica, master } => {
                let key = (step.log, &master.name);
                let epoch = attempts.remove(&key).flatten();
                known.insert(key, epoch);
                pending.insert(key, (replica, confirmed.len()));
                confirmed.push((
                    replica,
                    Failover { confirmation: Some(index), ..report(master, replica, epoch) },
                ));
            }
            // A sentinel also logs a switch if only the epoch, or the spelling of the address, has changed.
            Sentinel::Switch { master, new } => match pending.remove(&(step.log, &master.name)) {
                Some((replica, at)) if replica == new => confirmed[at].1.lines.push(index),
                _ if identities.of_address(new, step) == identities.of_address(&master.address, step) => {}
                _ => {
                    // The sentinels' epoch is that of this failover only if no other lies in between.
                    let previous = known.get(&(step.log, &master.name)).copied().unwrap_or(Some(0));
                    let epoch = step
                        .context
                        .epoch
                        .filter(|epoch| previous.is_some_and(|one| epoch.checked_sub(1) == Some(one)));
                    known.insert((step.log, &master.name), epoch);
                    heard.push((new, report(master, new, epoch)));
                }
            },
            _ => {}
        }
    }
    (confirmed, heard)
}

/// Adds each report to a failover with the same key that its log has not reported yet, or else as a new one.
/// With `joins_reports`, reports can also be about the same new failover.
fn merge<T, K: Ord>(
    steps: &[Step],
    mut failovers: Vec<(T, Failover)>,
    mut reports: Vec<(T, Failover)>,
    key: impl Fn(&(T, Failover)) -> K,
    joins_reports: bool,
) -> Vec<(T, Failover)> {
    let mut by_key = BTreeMap::<K, BTreeSet<(i64, usize)>>::new();
    for (at, failover) in failovers.iter().enumerate() {
        by_key.entry(key(failover)).or_default().insert((steps[failover.1.step].time, at));
    }
    for is_first_round in [true, false] {
        for report in std::mem::take(&mut reports) {
            let (step, known) = (&steps[report.1.step], by_key.entry(key(&report)).or_default());
            let is_same = |&&(time, at): &&(i64, usize)| {
                let (failover, report) = (&failovers[at].1, &report.1);
                let is_late = !is_first_round && report.cause == Cause::Sentinel;
                let is_same_epoch = failover.epoch.zip(report.epoch).is_none_or(|(one, other)| one == other);
                (is_late || (time - step.time).abs() <= PROMPT)
                    && is_same_epoch
                    && !failover.witnesses.contains(&step.log)
            };
            let (before, after) = (known.range(..(step.time, 0)).rev(), known.range((step.time, 0)..));
            let near = before.take(REACH).chain(after.take(REACH));
            match near.filter(is_same).min_by_key(|(time, _)| (time - step.time).abs()) {
                Some(&(_, at)) => failovers[at].1.absorb(report.1, is_first_round),
                None if is_first_round => reports.push(report),
                None => {
                    known.extend(joins_reports.then_some((step.time, failovers.len())));
                    failovers.push(report);
                }
            }
        }
    }
    failovers
}
