//! Finds the promotions. Several nodes report each one, and it counts once.
//!
//! Reports are matched by the master's name, the new master and the epoch. Their times only decide between
//! several promotions of the same node, so that a wrong clock does not turn one failover into two. A report
//! that may be about a known failover, but cannot be shown to be, is left out.

use std::collections::{BTreeMap, BTreeSet};

use super::clocks::MAX_ZONES;
use super::identity::{Identities, Node};
use super::index::around;
use super::steps::{LogId, RoleChange, Step, StepId};
use crate::read::{Address, Cause, Cluster, Event, Monitored, Sentinel};

/// Nodes that are not cut off report a promotion within this many milliseconds of each other.
const PROMPT: i64 = 60_000;
/// How many promotions of a node on each side of a report are compared with it. It keeps the work linear.
const MAX_PROMOTIONS: usize = 50;

/// A replica has become a master.
pub(crate) struct Failover {
    /// The first step that reports it promptly.
    pub(crate) step: StepId,
    pub(crate) lines: Vec<StepId>,
    pub(crate) cause: Cause,
    /// The master as the sentinels knew it before, if they have switched to the new one, and that one's
    /// address.
    pub(crate) monitored: Option<Monitored>,
    pub(crate) address: Option<Address>,
    pub(crate) new: Node,
    pub(crate) old: Option<Node>,
    pub(crate) epoch: Option<u64>,
    /// The step at which the new master has logged it.
    pub(crate) promotion: Option<StepId>,
    /// The logs of the other nodes that report it, each with its first such step.
    pub(crate) witnesses: BTreeMap<LogId, StepId>,
}

impl Failover {
    fn new(steps: &[Step], step: StepId, cause: Cause, new: Node, old: Option<Node>) -> Failover {
        Failover {
            step,
            lines: vec![step],
            cause,
            monitored: None,
            address: None,
            new,
            old,
            epoch: None,
            promotion: None,
            witnesses: BTreeMap::from([(steps[step].log, step)]),
        }
    }

    /// Whether the cluster or the sentinels have made the new master the old one's successor.
    pub(crate) fn is_agreed(&self) -> bool {
        self.monitored.is_some() || matches!(self.cause, Cause::Election | Cause::Takeover)
    }

    pub(crate) fn name(&self) -> Option<&str> {
        self.monitored.as_ref().map(|master| &*master.name)
    }

    /// Whether the epochs, or the order in one sentinel's log, show that this failover came first. Both must
    /// be of one master's name or shard.
    ///
    /// ```text
    /// sentinel-0  13:18:54.040  +switch-master mymaster 127.0.1.11 31030 127.0.1.12 31030
    /// sentinel-0  13:19:50.628  +switch-master mymaster 127.0.1.12 31030 127.0.1.11 31030
    /// ```
    pub(crate) fn precedes(&self, other: &Failover) -> bool {
        let is_logged_first = |(log, step)| other.witnesses.get(log).is_some_and(|later| step < later);
        match self.epoch.zip(other.epoch) {
            Some((own, later)) if own != later => own < later,
            _ => self.monitored.is_some() && self.witnesses.iter().any(is_logged_first),
        }
    }

    fn has_epoch_of(&self, other: &Failover) -> bool {
        self.epoch.is_some() && self.epoch == other.epoch
    }

    /// The milliseconds between the first reports of the two.
    fn distance(&self, other: &Failover, steps: &[Step]) -> i64 {
        (steps[self.step].time - steps[other.step].time).abs()
    }

    /// Adds another node's report. It does not change what is known, because it may be matched wrongly if
    /// the node was promoted several times.
    fn absorb(&mut self, steps: &[Step], report: Failover) {
        if steps[self.step].time - steps[report.step].time <= PROMPT {
            self.step = self.step.min(report.step);
        }
        self.lines.extend(report.lines);
        self.promotion = self.promotion.or(report.promotion);
        if report.promotion.is_none() {
            self.witnesses.extend(report.witnesses);
        }
    }
}

/// Returns the promotions in the order of their steps.
pub(crate) fn find(steps: &[Step], identities: &Identities, has_one_clock: bool) -> Vec<Failover> {
    let (mut all, commanded): (Vec<_>, Vec<_>) =
        own_reports(steps, identities).into_iter().partition(Failover::is_agreed);
    add_successions(&mut all, steps, identities);

    let mut sentinel = Vec::new();
    for reports in sentinels_reports(steps, identities) {
        sentinel.extend(reports.merge(steps));
    }
    sentinel.sort_by_key(|failover| failover.step);
    let max_skew = if has_one_clock { PROMPT } else { MAX_ZONES };
    all.extend(add_promotions(&mut sentinel, steps, identities, commanded, max_skew));

    all.extend(sentinel);
    all.sort_by_key(|failover| failover.step);
    all
}

/// The promotions that nodes have logged about themselves.
///
/// The second line is the promotion, and each of the others gives its epoch:
///
/// ```text
/// node-4  21:03:32.112  Starting a failover election for epoch 7.
/// node-4  21:03:32.113  Failover election won: I'm the new master.
/// node-4  21:03:32.113  configEpoch set to 7 after successful failover
/// ```
fn own_reports(steps: &[Step], identities: &Identities) -> Vec<Failover> {
    let mut reports = Vec::<Failover>::new();
    let mut latest = BTreeMap::new();
    for (index, step) in StepId::all(steps) {
        if let Some(RoleChange::Promoted(cause)) = step.context.change {
            let old = identities.master_of(step);
            let epoch = step.context.epoch.filter(|_| cause == Cause::Election);
            latest.insert(step.life, reports.len());
            let report = Failover::new(steps, index, cause, identities.of_log(step.log), old);
            reports.push(Failover { epoch, promotion: Some(index), ..report });
        }

        let Some(report) = latest.get(&step.life).map(|at| &mut reports[*at]) else { continue };
        match step.event() {
            Event::Cluster(Cluster::ConfigEpoch { epoch }) => report.epoch = Some(*epoch),
            Event::Cluster(Cluster::FormerMaster { master }) => report.old = identities.of_peer(master, step),
            _ => {}
        }
    }
    reports
}

/// Since Redis 7.2, every cluster node logs a failover when it sees the old master return as a replica.
///
/// The epoch shows that these lines report the same one:
///
/// ```text
/// node-6  13:30:16.697  configEpoch set to 9 after successful failover
/// node-2  13:30:16.720  A failover occurred in shard … to node 28153f5a… (…) with a config epoch of 9
/// ```
fn add_successions(failovers: &mut Vec<Failover>, steps: &[Step], identities: &Identities) {
    let mut by_epoch: BTreeMap<u64, usize> =
        failovers.iter().zip(0..).filter_map(|(one, index)| Some((one.epoch?, index))).collect();
    // A takeover's epoch is not logged, and the new master's log may not be known to be its own.
    let without_epoch: Vec<_> =
        failovers.iter().filter(|one| one.epoch.is_none()).map(|one| one.new.clone()).collect();
    for (index, step) in StepId::all(steps) {
        let Event::Cluster(Cluster::Succession { old, new, epoch }) = step.event() else { continue };
        let Some(new) = identities.of_peer(new, step) else { continue };
        let is_unsure =
            without_epoch.iter().rev().take(MAX_PROMOTIONS).any(|other| identities.may_be(other, &new));
        let report = Failover::new(steps, index, Cause::Election, new, identities.of_peer(old, step));
        match by_epoch.get(epoch) {
            Some(&at) => {
                let failover: &mut Failover = &mut failovers[at];
                failover.old = failover.old.take().or(report.old);
                failover.lines.push(index);
            }
            None if is_unsure => {}
            None => {
                by_epoch.insert(*epoch, failovers.len());
                failovers.push(Failover { epoch: Some(*epoch), ..report });
            }
        }
    }
}

/// What the sentinels report about the promotions of one node to one master's name.
#[derive(Default)]
struct Reports {
    /// The promotions that leaders have confirmed, in the order of their steps.
    confirmed: Vec<Failover>,
    /// The switches of the other sentinels.
    heard: Vec<Failover>,
}

/// What one sentinel has logged about one master's name.
#[derive(Default)]
struct Progress<'a> {
    /// The epoch of its current attempt.
    attempt: Option<u64>,
    /// The replica that it has promoted and not yet switched to, and that report's index in `confirmed`.
    pending: Option<(&'a Address, usize)>,
    /// The least epoch that its configuration can have.
    least_epoch: u64,
    /// The master to which it has last switched, and all those to which it ever has.
    latest: Option<&'a Address>,
    known: BTreeSet<&'a Address>,
}

/// A leader confirms a promotion with the second line, so its own switch is not another report:
///
/// ```text
/// sentinel-1  13:18:52.945  +try-failover master mymaster 127.0.1.11 31030
/// sentinel-1  13:18:53.967  +promoted-slave slave 127.0.1.12:31030 … @ mymaster 127.0.1.11 31030
/// sentinel-1  13:18:54.035  +switch-master mymaster 127.0.1.11 31030 127.0.1.12 31030
/// ```
fn sentinels_reports(steps: &[Step], identities: &Identities) -> Vec<Reports> {
    let mut reports = BTreeMap::<(&str, &Address), Reports>::new();
    let mut sentinels = BTreeMap::<(LogId, &str), Progress<'_>>::new();
    for (id, step) in StepId::all(steps) {
        let Event::Sentinel(event) = step.event() else { continue };
        let Some(master) = event.master() else { continue };
        let progress = sentinels.entry((step.log, &master.name)).or_default();
        let node_at = |address| identities.of_address(address, step);
        let report = |address: &Address, epoch| {
            let new = identities.running_at(address, step);
            let report = Failover::new(steps, id, Cause::Sentinel, new, Some(node_at(&master.address)));
            Failover { monitored: Some(master.clone()), address: Some(address.clone()), epoch, ..report }
        };
        match event {
            Sentinel::Attempt(_) => progress.attempt = step.context.epoch,
            Sentinel::Promoted { replica, .. } => {
                let confirmed = &mut reports.entry((&master.name, replica)).or_default().confirmed;
                progress.least_epoch = progress.attempt.unwrap_or(progress.least_epoch);
                let report = report(replica, progress.attempt.take());
                // `SENTINEL FAILOVER` needs no votes, so an epoch can have two leaders.
                // ```text
                // s1  10:00:02.000  +promoted-slave slave 10.0.0.2:6379 … @ shop 10.0.0.1 6379
                // s2  10:00:02.000  +promoted-slave slave 10.0.0.2:6379 … @ shop 10.0.0.1 6379
                // ```
                match confirmed.last_mut() {
                    Some(known) if known.has_epoch_of(&report) => known.absorb(steps, report),
                    _ => confirmed.push(report),
                }
                progress.pending = Some((replica, confirmed.len() - 1));
            }
            Sentinel::Switch { new, .. } => {
                // A sentinel that restarts from a template goes back to an old master, and then learns again
                // what it has already reported:
                // ```text
                // s2  10:00:11.202  +switch-master shop 10.0.0.1 6379 10.0.0.2 6379
                // s2  10:00:36.202  +switch-master shop 10.0.0.1 6379 10.0.0.2 6379
                // ```
                let has_forgotten =
                    progress.latest.is_some_and(|latest| node_at(latest) != node_at(&master.address));
                let is_known = !progress.known.insert(new);
                if has_forgotten && is_known && progress.pending.is_none() {
                    continue;
                }
                progress.latest = Some(new);

                let reports = reports.entry((&master.name, new)).or_default();
                match progress.pending.take() {
                    Some((replica, index)) if replica == new => reports.confirmed[index].lines.push(id),
                    // A sentinel also logs a switch if only the epoch or the address's spelling is new.
                    _ if node_at(new) == node_at(&master.address) => {}
                    // The sentinels' epoch is that of this failover only if no other lies in between. If this
                    // is the log's first switch, it gets no epoch:
                    // ```text
                    // s1  10:00:03.000  +new-epoch 4
                    // s1  10:00:04.000  +switch-master shop 10.0.0.3 6379 10.0.0.2 6379
                    // ```
                    _ => {
                        progress.least_epoch = progress.least_epoch.saturating_add(1);
                        let is_next = step.context.epoch == Some(progress.least_epoch) && !has_forgotten;
                        let epoch = is_next.then_some(progress.least_epoch);
                        reports.heard.push(report(new, epoch));
                    }
                }
            }
            _ => {}
        }
    }
    reports.into_values().collect()
}

impl Reports {
    /// Returns one failover for each promotion.
    ///
    /// ```text
    /// sentinel-1  13:18:53.967  +promoted-slave slave 127.0.1.12:31030 … @ mymaster 127.0.1.11 31030
    /// sentinel-0  13:18:54.040  +switch-master mymaster 127.0.1.11 31030 127.0.1.12 31030
    /// ```
    fn merge(self, steps: &[Step]) -> Vec<Failover> {
        let Reports { confirmed: mut failovers, mut heard } = self;

        // If a sentinel has several reports for one confirmed failover, the one with its epoch gets it, or
        // else the nearest one.
        heard.sort_by_cached_key(|report| {
            let neighbours = &failovers[around(&failovers, MAX_PROMOTIONS, |known| known.step < report.step)];
            neighbours.iter().map(|known| (!known.has_epoch_of(report), known.distance(report, steps))).min()
        });

        // Prompt reports choose first, or a sentinel's late report could take the failover of its next one.
        let mut unmatched = Vec::new();
        for report in heard {
            match find_same(&mut failovers, &report, steps) {
                Some(known) if known.distance(&report, steps) <= PROMPT => known.absorb(steps, report),
                _ => unmatched.push(report),
            }
        }

        // The others come from a sentinel that was cut off, or they are about a leader whose log is missing.
        // A failover keeps the epoch and the old master of its first report, so those with an epoch come
        // first. These two reports are one failover:
        // ```text
        // s1  10:00:03.000  +switch-master shop 10.0.0.1 6379 10.0.0.2 6379
        // s2  10:08:20.000  +switch-master shop 10.0.0.1 6379 10.0.0.2 6379
        // ```
        unmatched.sort_by_key(|report| report.epoch.is_none());
        for report in unmatched {
            match find_same(&mut failovers, &report, steps) {
                Some(known) => known.absorb(steps, report),
                None => failovers.insert(failovers.partition_point(|known| known.step < report.step), report),
            }
        }
        failovers
    }
}

/// The nearest failover that a sentinel's report can be about. A sentinel reports each one only once.
///
/// The third line takes the promotion by s2, so the first must be about an earlier one:
///
/// ```text
/// s1  10:00:02.000  +switch-master shop 10.0.0.1 6379 10.0.0.3 6379
/// s2  10:00:09.000  +promoted-slave slave 10.0.0.3:6379 10.0.0.3 6379 @ shop 10.0.0.2 6379
/// s1  10:00:09.000  +switch-master shop 10.0.0.2 6379 10.0.0.3 6379
/// ```
fn find_same<'f>(
    failovers: &'f mut [Failover],
    report: &Failover,
    steps: &[Step],
) -> Option<&'f mut Failover> {
    let can_be_same = |known: &&mut Failover| {
        let is_other_epoch = known.epoch.is_some() && report.epoch.is_some() && known.epoch != report.epoch;
        !is_other_epoch && !known.witnesses.contains_key(&steps[report.step].log)
    };
    let near = around(failovers, MAX_PROMOTIONS, |known| known.step < report.step);
    failovers[near].iter_mut().filter(can_be_same).min_by_key(|known| known.distance(report, steps))
}

/// A node's own report, and a sentinels' failover that may have caused it. The nearest pair sorts first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Pair {
    distance: i64,
    failover: usize,
    promotion: StepId,
}

/// Adds each promotion that a node has logged to the sentinels' failover that has caused it. Returns those
/// that cannot belong to any. Clocks may differ by `max_skew`, and the failovers must be sorted.
///
/// ```text
/// redis-1     13:18:53.171  MASTER MODE enabled (… laddr=127.0.1.12:31030 … name=sentinel-adef8b61-cmd …)
/// sentinel-1  13:18:53.967  +promoted-slave slave 127.0.1.12:31030 … @ mymaster 127.0.1.11 31030
/// ```
fn add_promotions(
    failovers: &mut [Failover],
    steps: &[Step],
    identities: &Identities,
    promotions: Vec<Failover>,
    max_skew: i64,
) -> Vec<Failover> {
    let mut pairs = Vec::new();
    let mut undecided = BTreeMap::new();
    let mut independent = Vec::new();
    for promotion in promotions {
        // A sentinel that may not name its connections looks like any other client.
        let limit = if matches!(promotion.cause, Cause::Command | Cause::Reset) { PROMPT } else { max_skew };
        let mut may_have_cause = false;
        for index in around(failovers, MAX_PROMOTIONS, |failover| failover.step < promotion.step) {
            let failover = &failovers[index];
            let distance = failover.distance(&promotion, steps);
            may_have_cause |= distance <= limit && identities.may_be(&failover.new, &promotion.new);
            if distance <= limit && failover.new == promotion.new {
                pairs.push(Pair { distance, failover: index, promotion: promotion.step });
            }
        }
        if may_have_cause {
            undecided.insert(promotion.step, promotion);
        } else {
            independent.push(promotion);
        }
    }

    pairs.sort_unstable();
    for pair in pairs {
        let failover = &mut failovers[pair.failover];
        if failover.promotion.is_none()
            && let Some(promotion) = undecided.remove(&pair.promotion)
        {
            failover.absorb(steps, promotion);
        }
    }
    independent
}
