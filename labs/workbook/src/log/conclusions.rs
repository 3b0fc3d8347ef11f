//! Draws the conclusions of each incident.
//!
//! Each one rests on the order within a log, or on values that two logs share, such as epochs and offsets.
//! Times across logs only decide under which incident it appears.

mod availability;
mod data;
mod links;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::context::RoleChange;
use super::event::{Cause, Cluster, Event, Sentinel, Server};
use super::failovers::Failover;
use super::finding::{Conclusion, Finding};
use super::identity::Node;
use super::outages::Outage;
use super::syncs::Sync;
use super::timeline::{Step, Timeline};

/// How many other failovers, syncs or logs are searched for one conclusion. It keeps the work linear.
const REACH: usize = 100;

pub(super) struct Incident {
    pub(super) steps: Range<usize>,
    pub(super) conclusions: Vec<Conclusion>,
}

/// What the logs as a whole say about each node.
struct Index<'t> {
    /// The failovers in which it is the old or the new master, and its syncs as a replica that got a reply.
    failovers: BTreeMap<&'t Node, Vec<&'t Failover>>,
    syncs: BTreeMap<&'t Node, Vec<&'t Sync>>,
    /// The failovers of each master that sentinels monitor.
    by_name: BTreeMap<&'t str, Vec<&'t Failover>>,
    /// For each log: its last life, its last promotion, its last line about the cluster's state, and how its
    /// link has ended.
    last_life: BTreeMap<usize, usize>,
    last_promotion: BTreeMap<usize, usize>,
    cluster_state: BTreeMap<usize, usize>,
    broken_links: BTreeMap<usize, Vec<usize>>,
}

/// One incident's part of the timeline, and its conclusions so far.
struct Analysis<'t> {
    timeline: &'t Timeline,
    index: &'t Index<'t>,
    range: Range<usize>,
    failovers: &'t [Failover],
    outages: &'t [Outage],
    syncs: &'t [Sync],
    conclusions: Vec<Conclusion>,
}

/// The items whose steps are in `range`. They must be sorted by their steps.
fn within<'t, T>(items: &'t [T], range: &Range<usize>, step: impl Fn(&T) -> usize) -> &'t [T] {
    let [from, to] = [range.start, range.end].map(|end| items.partition_point(|item| step(item) < end));
    &items[from..to.max(from)]
}

pub(super) fn draw(timeline: &Timeline, incidents: Vec<Range<usize>>) -> Vec<Incident> {
    let index = Index::new(timeline);
    let analyse = |range: Range<usize>| {
        let mut analysis = Analysis {
            timeline,
            index: &index,
            failovers: within(&timeline.failovers, &range, |failover| failover.step),
            outages: within(&timeline.outages, &range, |outage| outage.first),
            syncs: within(&timeline.syncs, &range, |sync| sync.step),
            range,
            conclusions: Vec::new(),
        };
        analysis.promotions();
        analysis.outages();
        analysis.cluster_state();
        analysis.exits();
        analysis.discarded_data();
        analysis.repeated_syncs();
        analysis.broken_links();
        analysis.other_syncs();
        analysis.unmatched();
        Incident { steps: analysis.range, conclusions: analysis.conclusions }
    };
    incidents.into_iter().map(analyse).collect()
}

impl<'t> Index<'t> {
    fn new(timeline: &'t Timeline) -> Index<'t> {
        let (mut failovers, mut syncs) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, Vec<_>>::new());
        let mut by_name = BTreeMap::<_, Vec<_>>::new();
        for failover in &timeline.failovers {
            failover.name().into_iter().for_each(|name| by_name.entry(name).or_default().push(failover));
            failover
                .old
                .iter()
                .chain([&failover.new])
                .for_each(|node| failovers.entry(node).or_default().push(failover));
        }
        for sync in timeline.syncs.iter().filter(|sync| sync.is_full().is_some()) {
            sync.replica.iter().for_each(|node| syncs.entry(node).or_default().push(sync));
        }
        let last = |is_wanted: fn(&Step) -> bool| {
            let wanted = timeline.steps.iter().zip(0..).filter(|(step, _)| is_wanted(step));
            wanted.map(|(step, at)| (step.log, at)).collect()
        };
        Index {
            failovers,
            syncs,
            last_life: timeline.lives.iter().zip(0..).map(|(life, index)| (life.log, index)).collect(),
            by_name,
            last_promotion: last(|step| matches!(step.context.change, Some(RoleChange::Promoted(_)))),
            cluster_state: last(|step| matches!(step.event(), Event::Cluster(Cluster::Down | Cluster::Up))),
            broken_links: links::broken(&timeline.steps),
        }
    }

    fn failovers_of(&self, node: &Node) -> &[&'t Failover] {
        self.failovers.get(node).map_or(&[], Vec::as_slice)
    }

    /// The syncs of a replica from this step on.
    fn syncs_of(&self, node: &Node, from: usize) -> &[&'t Sync] {
        within(self.syncs.get(node).map_or(&[], Vec::as_slice), &(from..usize::MAX), |sync| sync.step)
    }
}

impl<'t> Analysis<'t> {
    fn conclude(&mut self, finding: Finding, lines: impl IntoIterator<Item = usize>) {
        self.conclusions.push(Conclusion { finding, lines: lines.into_iter().collect() });
    }

    fn steps(&self) -> impl DoubleEndedIterator<Item = (usize, &'t Step)> + use<'t> {
        self.range.clone().zip(&self.timeline.steps[self.range.clone()])
    }

    /// The node that has logged this step.
    fn author(&self, step: usize) -> Node {
        self.timeline.identities.of_log(self.timeline.steps[step].log)
    }

    fn promotions(&mut self) {
        for failover in self.failovers {
            let (new, old) = (failover.new.clone(), failover.old.clone());
            let finding = match failover.is_agreed() {
                true => {
                    let name = failover.monitored.as_ref().map(|master| master.name.to_string());
                    Finding::Failover { name, new, old, epoch: failover.epoch }
                }
                false => Finding::Promotion {
                    cause: failover.cause,
                    new,
                    old,
                    has_replaced: self.has_replaced(failover),
                },
            };
            self.conclude(finding, failover.lines.clone());
        }

        let Some(last) = self.failovers.last().filter(|last| last.monitored.is_some()) else { return };
        let sentinels = || {
            self.steps().filter_map(|(_, step)| {
                if let Event::Sentinel(event) = step.event() { Some((step, event)) } else { None }
            })
        };
        if last.confirmation.is_none()
            && !sentinels().any(|(_, event)| matches!(event, Sentinel::Elected(_) | Sentinel::Manual))
        {
            let source = sentinels().rev().find_map(|(step, event)| match event {
                Sentinel::UpdateFrom { sender }
                    if step.log == self.timeline.steps[last.lines[0]].log && self.failovers.len() == 1 =>
                {
                    self.timeline.identities.of_peer(sender, step)
                }
                _ => None,
            });
            self.conclude(Finding::NoLeader { source }, last.lines.clone());
        }
    }

    /// Whether the new master has taken the old one's place, and has not merely left it.
    fn has_replaced(&self, failover: &Failover) -> bool {
        let Some(old) = &failover.old else { return false };
        let follows = |replica, master| {
            let first = self.index.syncs_of(replica, failover.step).first();
            first.is_some_and(|sync| sync.master.as_ref() == Some(master))
        };
        let context = failover.promotion.map(|step| &self.timeline.steps[step].context);
        let was_cut_off = context.is_some_and(|context| context.is_cut_off);
        match failover.cause {
            _ if failover.is_agreed() => true,
            Cause::Handover => true,
            Cause::Reset => false,
            // It has taken its demotion back, as after an aborted `FAILOVER`. The other may never have been a
            // master.
            _ if context.is_some_and(|context| context.is_stepping_down) => false,
            _ => follows(old, &failover.new) || (was_cut_off && !follows(&failover.new, old)),
        }
    }

    fn exits(&mut self) {
        let mut seen = BTreeSet::new();
        for (index, step) in
            self.steps().rev().filter(|(_, step)| *step.event() == Event::Server(Server::Fatal))
        {
            if self.timeline.lives[step.context.life].exit == Some(index) && seen.insert(step.log) {
                let is_final = self.index.last_life[&step.log] == step.context.life;
                self.conclude(Finding::Exit { node: self.author(index), is_final }, [index]);
            }
        }
    }

    /// Names the nodes that have played a part, but whose logs are missing or cannot be told from the others.
    fn unmatched(&mut self) {
        let Timeline { steps, logs, identities, .. } = self.timeline;
        let mut nodes = BTreeMap::new();
        for (index, step) in self.steps() {
            let (node, is_sentinel) = match step.event() {
                Event::Cluster(Cluster::Failed { node, .. } | Cluster::Vote { candidate: node, .. }) => {
                    (identities.of_peer(node, step), false)
                }
                Event::Cluster(Cluster::Reconfigured { master }) => (identities.of_peer(master, step), false),
                Event::Sentinel(Sentinel::Down(master)) => {
                    (Some(identities.of_address(&master.address, step)), false)
                }
                Event::Sentinel(
                    Sentinel::Vote { candidate: id, .. } | Sentinel::VoteReceived { voter: id, .. },
                ) => (Some(identities.of_id(id)), true),
                Event::Sentinel(Sentinel::UpdateFrom { sender }) => (identities.of_peer(sender, step), true),
                event if event.is_link_failure() => (self.timeline.master_at(index), false),
                _ => continue,
            };
            nodes.extend(node.map(|node| (node, (index, is_sentinel))));
        }
        let promoted = self
            .failovers
            .iter()
            .flat_map(|one| one.old.iter().chain([&one.new]).map(|node| (node, one.step)));
        let synced = self
            .syncs
            .iter()
            .flat_map(|one| one.master.iter().chain(&one.replica).map(|node| (node, one.step)));
        nodes.extend(promoted.chain(synced).map(|(node, step)| (node.clone(), (step, false))));
        nodes.retain(|node, _| node.log().is_none());

        // A server's log does not mention its own node, but a sentinel logs the votes for itself.
        let may_be = |&log: &usize| {
            let is_other = |step: usize| steps[step].log != log || logs[log].is_sentinel;
            let mut nodes = nodes.iter().take(REACH).filter(|(_, (step, _))| is_other(*step));
            nodes.any(|(node, (_, is_sentinel))| {
                logs[log].is_sentinel == *is_sentinel && identities.may_be(&identities.of_log(log), node)
            })
        };
        let candidates = (0..logs.len().min(REACH)).filter(|log| !self.timeline.is_local && may_be(log));
        let candidates = candidates.map(|log| identities.of_log(log)).collect();
        if !nodes.is_empty() {
            let lines = Vec::from_iter(nodes.values().map(|(step, _)| *step));
            self.conclude(Finding::Unmatched { nodes: nodes.into_keys().collect(), candidates }, lines);
        }
    }
}
