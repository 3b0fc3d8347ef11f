//! Finds the promotions. Several nodes report each one, and it counts once.
//!
//! Reports are matched by the master's name, the new master and the epoch. Their times only decide between
//! several promotions of the same node, so that a wrong clock does not turn one failover into two. A report
//! that may be about a known failover, but cannot be shown to be, is left out.

use std::collections::{BTreeMap, BTreeSet};

use super::clocks::MAX_ZONES;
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
    /// The master as the sentinels knew it before, if they have switched to the new one, and that one's
    /// address.
    pub(super) monitored: Option<Monitored>,
    pub(super) address: Option<Address>,
    pub(super) new: Node,
    pub(super) old: Option<Node>,
    pub(super) epoch: Option<u64>,
    /// The steps at which the leader has confirmed it, and at which the new master has logged it.
    pub(super) confirmation: Option<usize>,
    pub(super) promotion: Option<usize>,
    /// The logs of the other nodes that report it, each with its first such step.
    pub(super) witnesses: BTreeMap<usize, usize>,
}

impl Failover {
    fn new(steps: &[Step], step: usize, cause: Cause, new: Node, old: Option<Node>) -> Failover {
        let witnesses = BTreeMap::from([(steps[step].log, step)]);
        let (monitored, address, epoch, confirmation, promotion) = Default::default();
        Failover {
            step,
            lines: vec![step],
            cause,
            monitored,
            address,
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

    pub(super) fn name(&self) -> Option<&str> {
        self.monitored.as_ref().map(|master| &*master.name)
    }

    /// Whether the epochs, or the order in one sentinel's log, show that this failover came first. Both must
    /// be of one master's name or shard.
    pub(super) fn precedes(&self, other: &Failover) -> bool {
        let is_logged_first = |(log, step)| other.witnesses.get(log).is_some_and(|later| step < later);
        match self.epoch.zip(other.epoch) {
            Some((own, later)) if own != later => own < later,
            _ => self.monitored.is_some() && self.witnesses.iter().any(is_logged_first),
        }
    }

    /// Adds another node's report. It does not change what is known, because it may be matched wrongly if
    /// the node was promoted several times.
    fn absorb(&mut self, steps: &[Step], report: Failover) {
        if steps[self.step].time - steps[report.step].time <= PROMPT {
            self.step = self.step.min(report.step);
        }
        self.lines.extend(report.lines);
        self.promotion = self.promotion.or(report.promotion);
        self.witnesses.extend(report.witnesses.into_iter().filter(|_| report.promotion.is_none()));
    }
}

/// Returns the promotions in the order of their steps. `authors` has the log that has made each stream.
pub(super) fn find(
    steps: &[Step],
    identities: &Identities,
    authors: &BTreeMap<&str, usize>,
    has_one_clock: bool,
) -> Vec<Failover> {
    let (mut all, commanded): (Vec<_>, Vec<_>) =
        own_reports(steps, identities, authors).into_iter().partition(Failover::is_agreed);
    add_successions(&mut all, steps, identities);

    let (mut sentinel, heard) = sentinels_reports(steps, identities);
    add_news(&mut sentinel, steps, heard);
    sentinel.sort_by_key(|failover| failover.step);
    let reach = if has_one_clock { PROMPT } else { MAX_ZONES };
    all.extend(add_promotions(&mut sentinel, steps, identities, commanded, reach));

    all.extend(sentinel);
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

/// The promotions that leaders have confirmed, and those that other sentinels have heard of.
fn sentinels_reports(steps: &[Step], identities: &Identities) -> (Vec<Failover>, Vec<Failover>) {
    let (mut confirmed, mut heard) = (Vec::<Failover>::new(), Vec::new());
    // For each log and master's name: the epoch of its attempt, its pending switch, and the least epoch that
    // its configuration can have.
    let (mut attempts, mut pending, mut known) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    for (index, step) in steps.iter().enumerate() {
        let Event::Sentinel(event) = step.event() else { continue };
        let Some(master) = event.master() else { continue };
        let key = (step.log, &master.name);
        let report = |address: &Address, epoch| {
            let (new, old) =
                (identities.running_at(address, step), identities.of_address(&master.address, step));
            let report = Failover::new(steps, index, Cause::Sentinel, new, Some(old));
            Failover { monitored: Some(master.clone()), address: Some(address.clone()), epoch, ..report }
        };
        match event {
            Sentinel::Attempt(_) => _ = attempts.insert(key, step.context.epoch),
            Sentinel::Promoted { replica, .. } => {
                let epoch = attempts.remove(&key).flatten();
                known.extend(epoch.map(|epoch| (key, epoch)));
                pending.insert(key, (replica, confirmed.len()));
                confirmed.push(Failover { confirmation: Some(index), ..report(replica, epoch) });
            }
            // A sentinel also logs a switch if only the epoch, or the spelling of the address, has changed.
            Sentinel::Switch { new, .. } => match pending.remove(&key) {
                Some((replica, at)) if replica == new => confirmed[at].lines.push(index),
                _ if identities.of_address(new, step) == identities.of_address(&master.address, step) => {}
                _ => {
                    // The sentinels' epoch is that of this failover only if no other lies in between.
                    let least = known.entry(key).or_insert(0u64);
                    *least = least.saturating_add(1);
                    heard.push(report(new, step.context.epoch.filter(|epoch| epoch == least)));
                }
            },
            _ => {}
        }
    }
    (confirmed, heard)
}

/// Adds what each sentinel has heard to a failover with the same name and new master that its log has not
/// reported yet, or else as a new failover.
fn add_news(failovers: &mut Vec<Failover>, steps: &[Step], mut reports: Vec<Failover>) {
    let key = |failover: &Failover| (failover.name().map(str::to_owned), failover.address.clone());
    let mut by_key = BTreeMap::<_, BTreeSet<(i64, usize)>>::new();
    for (at, failover) in failovers.iter().enumerate() {
        by_key.entry(key(failover)).or_default().insert((steps[failover.step].time, at));
    }

    // A failover keeps the epoch and the old master of its first report, so those with an epoch come first.
    // If a log has several reports for one known failover, that belongs to the nearest.
    reports.sort_by_cached_key(|report| {
        let (time, known) = (steps[report.step].time, by_key.get(&key(report)));
        let sides =
            known.map(|known| [known.range(..(time, 0)).next_back(), known.range((time, 0)..).next()]);
        let nearest = sides.into_iter().flatten().flatten().map(|(other, _)| (other - time).abs()).min();
        (report.epoch.is_none(), nearest)
    });
    for is_first_round in [true, false] {
        for report in std::mem::take(&mut reports) {
            let (step, known) = (&steps[report.step], by_key.entry(key(&report)).or_default());
            let is_same = |&&(time, at): &&(i64, usize)| {
                let failover = &failovers[at];
                let is_same_epoch = failover.epoch.zip(report.epoch).is_none_or(|(one, other)| one == other);
                let is_prompt = (time - step.time).abs() <= PROMPT;
                (is_prompt || !is_first_round) && is_same_epoch && !failover.witnesses.contains_key(&step.log)
            };
            let (before, after) = (known.range(..(step.time, 0)).rev(), known.range((step.time, 0)..));
            let near = before.take(REACH).chain(after.take(REACH));
            match near.filter(is_same).min_by_key(|(time, _)| (time - step.time).abs()) {
                Some(&(_, at)) => failovers[at].absorb(steps, report),
                None if is_first_round => reports.push(report),
                None => {
                    known.insert((step.time, failovers.len()));
                    failovers.push(report);
                }
            }
        }
    }
}

/// Adds each promotion that a node has logged to the sentinels' failover that has caused it. Returns those
/// that cannot belong to any. Clocks may differ by `reach`, and the failovers must be sorted.
fn add_promotions(
    failovers: &mut [Failover],
    steps: &[Step],
    identities: &Identities,
    promotions: Vec<Failover>,
    reach: i64,
) -> Vec<Failover> {
    let (mut pairs, mut doubtful) = (Vec::new(), BTreeSet::new());
    for (index, promotion) in promotions.iter().enumerate() {
        // A sentinel that may not name its connections looks like any other client.
        let reach = if matches!(promotion.cause, Cause::Command | Cause::Reset) { PROMPT } else { reach };
        let middle = failovers.partition_point(|failover| failover.step < promotion.step);
        for (at, failover) in failovers.iter().enumerate().skip(middle.saturating_sub(REACH)).take(2 * REACH)
        {
            let distance = (steps[failover.step].time - steps[promotion.step].time).abs();
            if distance <= reach && identities.may_be(&failover.new, &promotion.new) {
                pairs.extend((failover.new == promotion.new).then_some((distance, at, index)));
                doubtful.insert(index);
            }
        }
    }

    pairs.sort_unstable();
    let mut promotions = Vec::from_iter(promotions.into_iter().map(Some));
    for (_, at, index) in pairs {
        if let Some(promotion) = promotions[index].take_if(|_| failovers[at].promotion.is_none()) {
            failovers[at].absorb(steps, promotion);
        }
    }
    let certain = promotions.into_iter().enumerate().filter(|(index, _)| !doubtful.contains(index));
    certain.filter_map(|(_, promotion)| promotion).collect()
}
