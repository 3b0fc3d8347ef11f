//! How the outages of each master have ended, and why no failover has followed.

use std::collections::{BTreeMap, BTreeSet};

use super::{Analysis, REACH, within};
use crate::log::context::RoleChange;
use crate::log::event::{Cluster, Event, Sentinel, Stall};
use crate::log::failovers::Failover;
use crate::log::finding::{Finding, Stage};
use crate::log::identity::Node;
use crate::log::outages::{Attempt, End, Outage, Subject};
use crate::log::timeline::Step;

/// How many different reasons are given for one master.
const MAX_OBSTACLES: usize = 3;

/// What all logs say about one master in one incident.
struct History<'t> {
    name: Option<String>,
    node: Option<Node>,
    /// See [`Analysis::is_finally_replaced`].
    is_replaced: Option<bool>,
    outages: Vec<&'t Outage>,
}

impl<'t> Analysis<'t> {
    pub(super) fn outages(&mut self) {
        let mut subjects = BTreeMap::<_, Vec<_>>::new();
        self.outages.iter().for_each(|outage| subjects.entry(&outage.subject).or_default().push(outage));
        for (subject, outages) in subjects {
            let (name, node) = match subject {
                Subject::Monitored(master) => {
                    let node = self
                        .timeline
                        .identities
                        .of_address(&master.address, &self.timeline.steps[outages[0].first]);
                    (Some(master.name.to_string()), Some(node))
                }
                Subject::Member(node) => (None, Some(node.clone())),
                Subject::MasterOf(_) => (None, None),
            };
            let all = History { name, node, is_replaced: self.is_finally_replaced(subject), outages };
            // An earlier outage that has passed says nothing about the last one.
            let unanswered = all.outages.iter().filter(|outage| !self.is_replaced(&all, outage));
            let last = BTreeMap::from_iter(unanswered.map(|outage| (outage.log, *outage)));
            let last = History {
                name: all.name.clone(),
                node: all.node.clone(),
                is_replaced: all.is_replaced,
                outages: last.into_values().collect(),
            };
            if self.conclude_state(&last) {
                self.obstacles(&last);
            }
            self.lost_elections(&all);
        }
    }

    /// Whether a failover has answered this outage, also if its log does not know that.
    fn is_replaced(&self, history: &History<'_>, outage: &Outage) -> bool {
        let (End::Recovered(end), Some(node)) = (outage.end, &history.node) else {
            return matches!(outage.end, End::Replaced(_)) || history.is_replaced == Some(true);
        };
        let failovers = self.index.failovers_of(node);
        let from = failovers.partition_point(|failover| failover.step < outage.first).saturating_sub(1);
        let is_successor = |failover: &&Failover| {
            let is_known = failover.witnesses.get(&outage.log).is_some_and(|step| *step < outage.first);
            failover.is_agreed() && failover.old.as_ref() == Some(node) && failover.step < end && !is_known
        };
        failovers[from..].iter().take(REACH).any(is_successor)
    }

    /// Whether the failovers leave another node in this one's place. `None` if only the clocks show their
    /// order.
    fn is_finally_replaced(&self, subject: &Subject) -> Option<bool> {
        let (failovers, is_own): (_, &dyn Fn(&Failover) -> bool) = match subject {
            Subject::Monitored(master) => {
                let failovers = self.index.by_name.get(&*master.name).map_or(&[][..], Vec::as_slice);
                (failovers, &move |failover| failover.address.as_ref() == Some(&master.address))
            }
            Subject::Member(node) => (self.index.failovers_of(node), &move |failover| failover.new == *node),
            Subject::MasterOf(_) => return Some(false),
        };
        let latest = failovers.iter().rev().take(REACH).copied().filter(|failover| failover.is_agreed());
        let (own, others): (Vec<_>, Vec<_>) = latest.partition(|failover| is_own(failover));
        if others.iter().all(|other| own.iter().any(|own| other.precedes(own))) {
            return Some(false);
        }
        others.iter().any(|other| own.iter().all(|own| own.precedes(other))).then_some(true)
    }

    /// Concludes how the last outage in each log has ended. Returns whether a failover is missing.
    fn conclude_state(&mut self, history: &History<'_>) -> bool {
        let last = &history.outages;
        let open = Vec::from_iter(
            last.iter().filter(|outage| outage.end == End::Open).filter_map(|outage| outage.flag),
        );
        let recoveries = Vec::from_iter(last.iter().filter_map(|outage| match outage.end {
            End::Recovered(step) => Some(step),
            _ => None,
        }));
        let authors = |steps: &[usize]| Vec::from_iter(steps.iter().map(|step| self.author(*step)));
        let has_tried = last.iter().any(|outage| !outage.attempts.is_empty() || !outage.obstacles.is_empty());

        match history.node.clone() {
            Some(node) if open.iter().max() > recoveries.iter().max() => {
                let is_master =
                    if history.name.is_some() || has_tried { Some(true) } else { self.last_role(&node) };
                let may_be_replaced = is_master != Some(false) && self.may_be_replaced(history, &node);
                let (name, observers) = (history.name.clone(), authors(&open));
                self.conclude(Finding::StillDown { name, node, observers, is_master, may_be_replaced }, open);
                is_master == Some(true) && !may_be_replaced
            }
            Some(node) if !recoveries.is_empty() => {
                let is_replica =
                    history.name.is_none() && !has_tried && self.has_been_replica(&node, last[0].first);
                let (observers, doubters) = (authors(&recoveries), authors(&open));
                self.conclude(Finding::Recovered { node, observers, doubters, is_replica }, recoveries);
                has_tried
            }
            master if !last.is_empty() && (has_tried || history.name.is_none()) => {
                self.conclude(Finding::NoFailover { master }, last.iter().map(|outage| outage.first));
                true
            }
            _ => false,
        }
    }

    /// Whether a cluster node is a master where its log ends, or else whether a replica still waits for it.
    fn last_role(&self, node: &Node) -> Option<bool> {
        let own = node.log().and_then(|log| self.timeline.lives[*self.index.last_life.get(&log)?].is_master);
        let mut links = self.index.broken_links.values().take(REACH).filter_map(|lines| lines.last());
        own.or_else(|| {
            links.any(|line| self.timeline.master_at(*line).as_ref() == Some(node)).then_some(true)
        })
    }

    /// Whether a node's own log shows that it was a replica from before this step to the end.
    fn has_been_replica(&self, node: &Node, step: usize) -> bool {
        let is_demotion = |(_, step): (usize, &Step)| {
            Some(step.log) == node.log() && matches!(step.context.change, Some(RoleChange::Demoted(_)))
        };
        let has_synced = self.index.syncs_of(node, 0).first().is_some_and(|sync| sync.step < step);
        self.last_role(node) == Some(false)
            && has_synced
            && self.index.failovers_of(node).is_empty()
            && !self.steps().take(10 * REACH).any(is_demotion)
    }

    /// Whether a promotion could be that of this node's successor, although no line says so.
    fn may_be_replaced(&self, history: &History<'_>, node: &Node) -> bool {
        let first = history.outages.iter().map(|outage| outage.first).min().unwrap_or(self.range.start);
        let failovers = &self.timeline.failovers;
        let middle = failovers.partition_point(|failover| failover.step < first);
        let near = failovers[middle.saturating_sub(REACH)..].iter().take(2 * REACH);
        let is_by_address = |failover: &Failover| {
            let master =
                failover.promotion.and_then(|step| self.timeline.steps[step].context.master.as_ref());
            matches!(node, Node::Id { .. }) && master.is_some_and(|master| master.id.is_none())
        };
        // `is_replaced` has accounted for the failovers that are known to concern this node.
        let could_be = |failover: &Failover| match &failover.old {
            _ if failover.monitored.is_some() || failover.new == *node => false,
            Some(old) if old == node => !failover.is_agreed() && self.has_replaced(failover),
            // An address can pass to a node with a new ID before the failover.
            _ if is_by_address(failover) => true,
            old => old.as_ref().is_none_or(|old| self.timeline.identities.may_be(old, node)),
        };
        // The winner's log may be missing.
        let is_unexplained_vote = |(_, step): (usize, &Step)| match step.event() {
            Event::Cluster(Cluster::Vote { candidate, .. }) => {
                self.timeline.identities.of_peer(candidate, step).is_some_and(|candidate| {
                    candidate.log().is_none() && self.index.failovers_of(&candidate).is_empty()
                })
            }
            _ => false,
        };
        history.is_replaced.is_none()
            || near.into_iter().any(could_be)
            || self.steps().skip(first - self.range.start).take(10 * REACH).any(is_unexplained_vote)
    }

    /// The logged reasons why no failover has followed, or else how far it has got.
    fn obstacles(&mut self, history: &History<'_>) {
        let steps = &self.timeline.steps;
        let mut obstacles =
            Vec::from_iter(history.outages.iter().flat_map(|outage| &outage.obstacles).copied());
        obstacles.sort_unstable();
        // The last reasons are those that ended the attempts.
        let mut reasons = Vec::<usize>::new();
        for step in obstacles
            .into_iter()
            .rev()
            .filter(|step| *steps[*step].event() != Event::Cluster(Cluster::Stalled(Stall::Votes)))
        {
            if reasons.len() < MAX_OBSTACLES
                && reasons.iter().all(|other| steps[*other].event() != steps[step].event())
            {
                reasons.push(step);
            }
        }
        for &step in reasons.iter().rev() {
            self.conclude(Finding::Obstacle { node: self.author(step) }, [step]);
        }

        let stage = |outage: &&Outage| match outage.attempts.last() {
            Some(attempt) => (Stage::Attempted, attempt.step),
            None if outage.flag.is_none() => (Stage::Attempted, outage.first),
            None if history.name.is_none() => (Stage::Agreed, outage.first),
            None => outage.quorum.map_or((Stage::Flagged, outage.first), |step| (Stage::Agreed, step)),
        };
        let is_vote =
            |(_, step): &(usize, &Step)| matches!(step.event(), Event::Sentinel(Sentinel::Vote { .. }));
        let Some((stage, line)) = history.outages.iter().map(stage).max().filter(|_| reasons.is_empty())
        else {
            return self.absent_sentinels(history);
        };
        // A sentinel's vote names no master, so it may belong to this one.
        let has_vote = stage < Stage::Attempted
            && self.steps().skip(line - self.range.start).take(10 * REACH).any(|step| is_vote(&step));
        if !has_vote {
            self.conclude(Finding::Stalled(stage), [line]);
        }
        self.absent_sentinels(history);
    }

    fn absent_sentinels(&mut self, history: &History<'_>) {
        let Some(outage) = history.outages.iter().max_by_key(|outage| outage.absent.len()) else { return };
        let sentinels = Vec::from_iter(outage.absent.iter().filter_map(|line| {
            let step = &self.timeline.steps[*line];
            let Event::Sentinel(Sentinel::PeerDown { peer, .. }) = step.event() else { return None };
            self.timeline.identities.of_peer(peer, step)
        }));
        if !sentinels.is_empty() {
            self.conclude(
                Finding::SentinelsDown { observer: self.author(outage.first), sentinels },
                outage.absent.clone(),
            );
        }
    }

    /// The elections that have failed, except those that another sentinel has won for the same master.
    fn lost_elections(&mut self, history: &History<'_>) {
        let failovers = history.node.as_ref().map_or(&[][..], |node| self.index.failovers_of(node));
        let failovers = within(failovers, &self.range, |failover| failover.step);
        let won =
            BTreeSet::from_iter(failovers.iter().filter(|one| one.monitored.is_some()).map(|one| one.epoch));
        // A rival's attempt that ends after the failover has delayed nothing.
        let is_lost = |attempt: &&Attempt| {
            let is_before = failovers.first().is_none_or(|failover| attempt.lost < Some(failover.step));
            attempt.lost.is_some() && attempt.epoch.is_some() && !won.contains(&attempt.epoch) && is_before
        };
        let lost = Vec::from_iter(history.outages.iter().flat_map(|outage| &outage.attempts).filter(is_lost));
        if !lost.is_empty() {
            let attempts =
                lost.iter().filter_map(|attempt| Some((self.author(attempt.step), attempt.epoch?))).collect();
            let votes = lost.iter().map(|attempt| attempt.votes).collect::<Option<Vec<_>>>();
            let (name, votes) = (history.name.clone(), votes.and_then(|votes| votes.into_iter().max()));
            self.conclude(
                Finding::LostElections { name, attempts, votes },
                lost.iter().filter_map(|attempt| attempt.lost),
            );
        }
    }

    /// Says whether the nodes of a cluster that have stopped serve again.
    pub(super) fn cluster_state(&mut self) {
        let steps = &self.timeline.steps;
        let is_down = |step: &usize| *steps[*step].event() == Event::Cluster(Cluster::Down);
        let logs = BTreeSet::from_iter(self.range.clone().filter(is_down).map(|step| steps[step].log));
        let (down, up): (Vec<_>, Vec<_>) =
            logs.iter().map(|log| self.index.cluster_state[log]).partition(is_down);
        let (stopped, later): (Vec<_>, Vec<_>) = down.into_iter().partition(|step| self.range.contains(step));
        let authors = |lines: &[usize]| Vec::from_iter(lines.iter().map(|step| self.author(*step)));
        // A failover alone says that service has resumed.
        let has_recovery =
            self.conclusions.iter().any(|one| matches!(one.finding, Finding::Recovered { .. }));

        if !stopped.is_empty() {
            let nodes = authors(&stopped);
            // A master that is cut off stops too, and the others replace it.
            let is_replaced =
                |node: &Node| self.index.failovers_of(node).last().is_some_and(|last| last.new != *node);
            let is_everywhere = up.is_empty() && !nodes.iter().all(is_replaced);
            self.conclude(Finding::Stopped { nodes, is_everywhere }, stopped);
        } else if !up.is_empty() && later.is_empty() && (self.failovers.is_empty() || has_recovery) {
            self.conclude(Finding::Resumed { nodes: authors(&up) }, up);
        }
    }
}
