//! Claims about who has replaced whom.

use std::collections::BTreeMap;

use log_reader::{Cause, Conclusion, Finding, Node};
use sim::HostId;

use super::{Case, Verdict, ensure};
use crate::truth::{Failover, Line, Promotion, Step};

fn has_line(lines: &[&Line], host: HostId, step: Step) -> bool {
    lines.iter().any(|line| (line.host, line.step) == (host, step))
}

impl<'a> Case<'a> {
    fn promotion_of(&self, failover: &Failover) -> Option<&'a Promotion> {
        failover.promotion.map(|index| &self.truth.promotions[index])
    }

    /// The failovers, with their indices, that one of these lines reports.
    fn failovers_at(&self, lines: &[&Line]) -> impl Iterator<Item = (usize, &'a Failover)> {
        let is_reported = |failover: &Failover| {
            let promotion = self.promotion_of(failover).map(|promotion| (promotion.new, promotion.step));
            let mut reports = failover.witnesses.iter().copied().chain(promotion);
            failover.step <= self.end && reports.any(|(host, step)| has_line(lines, host, step))
        };
        self.truth.failovers.iter().enumerate().filter(move |(_, failover)| is_reported(failover))
    }

    /// The masters that a failover can be said to have replaced. A sentinel that learns late knows only the
    /// master that it has monitored, but the leader and the promoted node know better.
    fn predecessors(&self, failover: &Failover, lines: &[&Line]) -> Vec<HostId> {
        let (leader, step) = failover.witnesses[0];
        let mut predecessors = Vec::from_iter(failover.old);
        predecessors.extend(self.promotion_of(failover).and_then(|promotion| promotion.old));
        if !has_line(lines, leader, step) {
            let witnesses = failover.witnesses.iter().filter(|(host, step)| has_line(lines, *host, *step));
            let states = witnesses.filter_map(|(host, step)| self.truth.state(*host, step - 1));
            predecessors.extend(
                states.flat_map(|state| state.views(failover.name)).filter_map(|view| view.monitored),
            );
        }
        predecessors
    }

    /// Returns the indices of the failovers that fit the claim.
    pub(super) fn failover(
        &self,
        lines: &[&Line],
        name: Option<&str>,
        new: &Node,
        old: &Option<Node>,
        epoch: Option<u64>,
    ) -> Verdict<Vec<usize>> {
        let (new, old) = (self.host(new)?, self.host_if_named(old)?);
        let fits = |(_, failover): &(usize, &Failover)| {
            (failover.name, failover.new) == (name, new)
                && epoch.is_none_or(|epoch| epoch == failover.epoch)
                && old.is_none_or(|old| self.predecessors(failover, lines).contains(&old))
        };
        let fitting = Vec::from_iter(self.failovers_at(lines).filter(fits).map(|(index, _)| index));
        let actual = || Vec::from_iter(self.failovers_at(lines).map(|(_, failover)| self.describe(failover)));
        ensure!(!fitting.is_empty(), "the lines are about {:?}", actual());
        Ok(fitting)
    }

    pub(crate) fn describe(&self, Failover { new, old, epoch, .. }: &Failover) -> String {
        let old = old.map_or("nobody", |old| self.truth.name(old));
        format!("{} replacing {old} in epoch {epoch}", self.truth.name(*new))
    }

    /// Returns the index of the promotion.
    pub(super) fn promotion(
        &self,
        lines: &[&Line],
        cause: Cause,
        new: &Node,
        old: &Option<Node>,
        has_replaced: bool,
    ) -> Verdict<usize> {
        let (new, old) = (self.host(new)?, self.host_if_named(old)?);
        let is_reported =
            |promotion: &Promotion| promotion.new == new && has_line(lines, new, promotion.step);
        let index = self.truth.promotions.iter().position(is_reported).ok_or("it was not promoted then")?;
        let promotion = &self.truth.promotions[index];
        ensure!(old.is_none() || old == promotion.old, "it had another master");

        ensure!([Cause::Unknown, promotion.cause].contains(&cause), "the cause is {:?}", promotion.cause);

        let has_followed = |old| {
            let mut later = self.truth.states(old, self.end).take_while(|(step, _)| *step >= promotion.step);
            let then = self.truth.last_state(old, promotion.step);
            later.any(|(_, state)| state.master == Some(new))
                || then.is_some_and(|state| state.master == Some(new))
        };
        let is_replacement = !promotion.was_online || old.is_some_and(has_followed);
        ensure!(!has_replaced || is_replacement, "its link was up, and its master has not followed it");
        Ok(index)
    }

    pub(super) fn promotion_delay(
        &self,
        lines: &[&Line],
        node: &Node,
        master: &Option<Node>,
        delay: i64,
    ) -> Verdict {
        let (node, master) = (self.host(node)?, self.host_if_named(master)?);
        let promotion =
            self.truth.promotions.iter().find(|one| one.new == node && has_line(lines, node, one.step));
        let promotion = promotion.ok_or("it was not promoted then")?;

        // The link was lost at the step that ended the last state in which it was online.
        let mut states = self.truth.states(node, promotion.step - 1).peekable();
        let offline = std::iter::from_fn(|| states.next_if(|(_, state)| !state.is_online));
        let (since, _) = offline.last().ok_or("its link was up")?;
        let ended = states.next().map(|(_, online)| (since, online.master));

        // A link that closes while the snapshot loads is up and lost within one step, so no state shows it.
        let syncs = self.truth.syncs.iter().filter(|sync| sync.replica == node);
        let finished = syncs.filter_map(|sync| Some((sync.done?.0, Some(sync.master))));
        let links = finished.filter(|(step, _)| *step < promotion.step).chain(ended);
        let (lost, last_master) = links.max().ok_or("it has never had a link")?;
        ensure!(master.is_none() || master == last_master, "its last link was to another master");

        let clock = |step| {
            let line = self.truth.lines.iter().find(|line| (line.host, line.step) == (node, step));
            line.map(|line| line.clock.0 as i64).ok_or("it logged nothing when it lost its link")
        };
        let actual = clock(promotion.step)? - clock(lost)?;
        ensure!(delay == actual || self.truth.hosts[&node].jump.is_some(), "it took {actual} ms");
        Ok(())
    }

    /// Assigns each conclusion about a failover to one of its own, and returns those failovers' indices.
    ///
    /// # Errors
    /// Two conclusions that are about the same event.
    pub(crate) fn reported_failovers(&self) -> Result<BTreeMap<usize, &'a Conclusion>, Vec<&'a Conclusion>> {
        let (mut failovers, mut promotions) = (Vec::new(), BTreeMap::new());
        for conclusion in self.account.conclusions() {
            let lines = || self.lines(conclusion).unwrap_or_default();
            match &conclusion.finding {
                Finding::Failover { name, new, old, epoch } => {
                    let fitting = self.failover(&lines(), name.as_deref(), new, old, *epoch);
                    failovers.push((fitting.unwrap_or_default(), conclusion));
                }
                Finding::Promotion { cause, new, old, has_replaced } => {
                    let index = self.promotion(&lines(), *cause, new, old, *has_replaced);
                    promotions.extend(index.map(|index| (index, conclusion)));
                }
                _ => {}
            }
        }

        // The conclusions with the least choice go first.
        failovers.sort_by_key(|(fitting, _)| fitting.len());
        let mut reported = BTreeMap::new();
        for (fitting, conclusion) in failovers {
            let rival = |index: &usize| {
                let promotion = self.truth.failovers[*index].promotion;
                reported.get(index).or_else(|| promotions.get(&promotion?)).copied()
            };
            match fitting.iter().find(|index| rival(index).is_none()) {
                Some(index) => _ = reported.insert(*index, conclusion),
                None => return Err(fitting.iter().filter_map(rival).chain([conclusion]).collect()),
            }
        }
        Ok(reported)
    }

    pub(super) fn demotion(&self, lines: &[&Line], node: &Node, master: &Node) -> Verdict {
        let (node, master, step) = (self.host(node)?, self.host(master)?, lines[0].step);
        let was_master = self.truth.state(node, step - 1).is_some_and(|state| state.is_master == Some(true));
        ensure!(was_master, "it was no master");
        // If it knows its new master as a replica, it turns to that one's master within the same step.
        let actual = self.truth.state(node, step).and_then(|state| state.master);
        let is_passed_on =
            self.truth.states(master, step).any(|(_, state)| state.master == actual && state.id.is_some());
        ensure!(
            actual == Some(master) || (actual.is_some() && is_passed_on),
            "it has not turned to that node"
        );
        Ok(())
    }

    pub(super) fn not_rejoined(&self, lines: &[&Line], old: &Node, new: &Node) -> Verdict {
        let has_its_log = self.has_name_in_file(self.host(old)?, old);
        let (old, new) = (self.host(old)?, self.host(new)?);
        let failovers = self.failovers_at(lines).filter(|(_, one)| one.new == new);
        let failovers = failovers.filter(|(_, one)| self.predecessors(one, lines).contains(&old));
        let promotions = self.truth.promotions.iter().filter(|one| (one.new, one.old) == (new, Some(old)));
        let promotions = promotions.filter(|one| has_line(lines, new, one.step)).map(|one| one.step);
        let since = failovers.map(|(_, one)| self.promotion_of(one).map_or(one.step, |it| it.step));
        let since = since.chain(promotions).max().ok_or("it has not replaced that node")?;

        let is_shown = self.truth.syncs.iter().any(|sync| {
            let is_logged = sync.done.is_some_and(|(step, _)| step > since && self.files.covers(old, step));
            (sync.replica, sync.master) == (old, new) && is_logged
        });
        ensure!(!is_shown || !has_its_log, "its own log shows that it has synchronised");
        Ok(())
    }
}
