//! Aimed storms: a search of small runs, which puts each fault where the design is most vulnerable.
//!
//! A design that sends a vote before saving it breaks its promise only if it crashes between the two, and
//! then meets a second candidate who has not heard of the first. Random storms almost never do both. So the
//! search runs a small storm, and sorts the design's calls into [sites](history::Site) by their effects. It
//! then adds one [fault](aim::Aim) at one call, and runs the storm again. Runs are deterministic, so the new
//! run reaches the same call, and its later calls are the sites for the next fault.
//!
//! The search always takes the pair of site and fault that it has tried least. So a site that occurs once in
//! a run gets as many faults as a heartbeat does. It never reads a message or a disk, and therefore works for
//! any design.
//!
//! Some storms also get variants, from which the search does not go on: one [with a pause](Plan::with_pause)
//! between a member's request and the replies, and a few [with a crash](Plan::with_exposed_crashes) between a
//! message or a report and a save. Nor does it go on from a [contest](contest), whose faults are all planned.

mod aim;
mod call_kind;
mod contest;
mod history;
mod plan;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::ops::Range;
use std::rc::Rc;

use core_types::{Millis, Rng};

use crate::run::mix;
use crate::runner::{AnyRequest, Storm};
use crate::{Members, Timed};
use aim::Aim;
pub(crate) use call_kind::CallKind;
pub(crate) use contest::Contest;
pub(crate) use history::History;
use history::Site;
use plan::{Plan, Stage};

/// The seeds of the aimed storms, which are numbered in the order of the search.
pub const AIMED: Range<u64> = 2_000_000..2_100_000;

/// The maximum number of aimed faults in one storm.
const DEPTH: usize = 4;
/// The number of storms that are derived from one small storm.
const STORMS_PER_ROOT: u64 = 24;
/// One in this many small storms runs to its end, whatever the task's limits, to reveal the late sites.
const ROOTS_PER_COMPLETE: u64 = 4;
/// The size of the hash table that counts tries. A collision only makes two faults share their tries.
const COUNTERS: usize = 1 << 16;

/// How a task is searched.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// How long the group gets to react to a fault. It must cover the timeouts of a lean design.
    pub phase: Millis,
    /// The longest time for which a message may be held back. If this is longer than the storm, a message can
    /// also arrive after the storm, so the task's deadlines must allow for that.
    pub max_delay: Millis,
    /// Whether it matters which majority of the members can communicate.
    pub has_majorities: bool,
    /// The percentage of storms that run to their end. The others stop after the last fault's phase, if the
    /// group has [settled](crate::World::is_settled), because that is enough to check *safe*.
    pub complete: u64,
    /// The percentage of derived storms that are repeated with a pause. A small storm always is.
    pub paused: u64,
    /// The budget of member calls, as a percentage of those in the random and targeted storms.
    pub effort: u64,
}

/// A storm with few requests, from which the search starts.
pub struct Small<R> {
    /// The requests, and any faults that the task is about. A schedule that [stops](crate::Act::Stop) by
    /// itself is run as it is, in addition to the small storms that get further faults.
    pub schedule: Vec<Timed<R>>,
    /// The members that may crash, pause or lose their links.
    pub faulty: Members,
}

/// The search space: what the search knows about a task.
#[derive(Clone, Copy)]
pub(crate) struct Space {
    pub(crate) members: usize,
    /// When the storm ends.
    pub(crate) end: Millis,
    pub(crate) limits: Limits,
    pub(crate) small: fn(&mut Rng) -> Small<AnyRequest>,
    /// Whether the task [forbids](crate::World::forbids) none of the requests in a sorted schedule.
    pub(crate) permits: fn(&[Timed<AnyRequest>]) -> bool,
}

/// A storm that has been run.
struct Node {
    plan: Plan,
    history: History,
    /// The sites at which the next fault can be aimed.
    sites: Vec<(Stage, Site)>,
}

/// The state of a search. Call [`Search::next`] and [`Search::observe`] in turn.
pub(crate) struct Search {
    space: Space,
    rng: Rng,
    /// The seed of the next storm.
    seed: u64,
    /// The number of storms so far, without the variants and those that stop by themselves.
    searched: u64,
    /// The variants of the last storm that have yet to run, each with whether it runs to its end.
    variants: Vec<(Plan, bool)>,
    /// The current small storm, and the last storm that was derived from it.
    root: Option<Rc<Node>>,
    last: Option<Rc<Node>>,
    /// The storm that is being run.
    pending: Option<Plan>,
    /// The total [cost](Aim::cost) of the tries of each fault, at each site, in each position.
    tried: Vec<u64>,
    /// The [urgent](Aim::is_urgent) faults that have been tried, each with the ID of its site.
    tried_urgent: BTreeSet<(u64, u64)>,
}

/// A fault that could be added to a storm.
struct Candidate {
    /// The candidate with the lowest rank is tried. An urgent one has `None`.
    rank: Option<u64>,
    site: u64,
    step: usize,
    aim: Aim,
    /// Its index in [`Search::tried`], and what a try adds there.
    counter: usize,
    cost: u64,
}

impl Search {
    pub(crate) fn new(space: Space) -> Search {
        let (seed, tried) = (AIMED.start, vec![0; COUNTERS]);
        Search {
            space,
            rng: Rng::new(seed),
            seed,
            searched: 0,
            variants: Vec::new(),
            root: None,
            last: None,
            pending: None,
            tried,
            tried_urgent: BTreeSet::new(),
        }
    }

    /// The next storm to run.
    pub(crate) fn next(&mut self) -> Storm {
        let storm = match self.variants.pop() {
            Some((plan, is_complete)) => plan.storm(self.seed, is_complete),
            None => self.advance(),
        };
        self.seed += 1;
        storm
    }

    /// A new small storm, or an earlier storm with one more fault.
    fn advance(&mut self) -> Storm {
        if self.searched.is_multiple_of(STORMS_PER_ROOT) {
            (self.root, self.last) = (None, None);
        }
        let parent = self.last.take().or_else(|| self.root.clone());
        let plan = parent.and_then(|parent| self.extend(&parent));
        let plan = plan.unwrap_or_else(|| Plan::new(self.space, &mut self.rng));
        if plan.stops_by_itself() {
            return plan.storm(self.seed, true);
        }
        let is_complete = self.rng.chance(self.space.limits.complete)
            || self.searched.is_multiple_of(STORMS_PER_ROOT * ROOTS_PER_COMPLETE);
        let storm = plan.storm(self.seed, is_complete);
        self.pending = Some(plan);
        self.searched += 1;
        storm
    }

    /// Takes the calls of the storm that [`Search::next`] has returned.
    pub(crate) fn observe(&mut self, history: History) {
        let Some(plan) = self.pending.take() else { return };
        let depth = plan.depth;
        let sites = if depth < DEPTH { sites(&plan, &history) } else { Vec::new() };
        // Variants have their own random numbers, so that they do not change which other faults are tried.
        let mut rng = Rng::new(self.seed);
        let mut variants = Vec::new();
        if depth == 0 {
            variants = plan.with_exposed_crashes(&history, &mut rng);
        }
        if depth == 0 || depth < DEPTH && rng.chance(self.space.limits.paused) {
            variants.extend(plan.with_pause(&history, &mut rng));
        }
        let complete = self.space.limits.complete;
        self.variants = variants.into_iter().map(|variant| (variant, rng.chance(complete))).collect();
        let node = (!sites.is_empty()).then(|| Rc::new(Node { plan, history, sites }));
        if depth == 0 { self.root = node } else { self.last = node }
    }

    /// Adds the fault that has been tried least, among those that are possible in the parent's run.
    fn extend(&mut self, parent: &Node) -> Option<Plan> {
        let mut candidates = self.candidates(parent);
        loop {
            let best = (0..candidates.len()).min_by_key(|index| candidates[*index].rank)?;
            let Candidate { site, step, aim, counter, cost, .. } = candidates.swap_remove(best);
            self.tried[counter] += cost;
            if let Some(plan) = parent.plan.with(aim, &parent.history, step, &mut self.rng) {
                if aim.is_urgent() {
                    self.tried_urgent.insert((site, aim.id()));
                }
                return Some(plan);
            }
        }
    }

    /// The possible faults at one call of each site.
    fn candidates(&mut self, Node { plan, history, sites }: &Node) -> Vec<Candidate> {
        let mut candidates = Vec::new();
        for (stage, site) in sites {
            let step = site.pick(&mut self.rng);
            let position = plan.position(history.member(step), *stage);
            let first = mix(&[site.id, position as u64, u64::from(*stage == Stage::AfterStorm)]);
            for aim in Aim::all(plan, history, step, *stage) {
                let counter = first.wrapping_add(aim.id()) as usize % COUNTERS;
                let cost = aim.cost(position, *stage, history, step);
                let is_urgent = aim.is_urgent() && !self.tried_urgent.contains(&(site.id, aim.id()));
                // A random fraction of the cost breaks ties, and lets cheap faults go first.
                let rank = (!is_urgent).then(|| self.tried[counter] + self.rng.below(cost));
                candidates.push(Candidate { rank, site: site.id, step, aim, counter, cost });
            }
        }
        candidates
    }
}

/// The sites of a run at which the next fault can be aimed. Faults that follow each other closely reveal the
/// most, so a later call counts only if the reaction to the last fault lacks its site.
fn sites(plan: &Plan, history: &History) -> Vec<(Stage, Site)> {
    let mut sites: Vec<(Stage, Site)> = Vec::new();
    for stage in [Stage::Reaction, Stage::Later, Stage::AfterStorm] {
        for site in history.sites(plan.window(stage)) {
            if stage != Stage::Later || sites.iter().all(|(_, known)| known.id != site.id) {
                sites.push((stage, site));
            }
        }
    }
    sites
}
