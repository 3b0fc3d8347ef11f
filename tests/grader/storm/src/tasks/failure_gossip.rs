//! Task 7: a hundred nodes all learn of a death, although a third of the packets are lost.

mod long;
mod stages;

use std::collections::{BTreeMap, BTreeSet};

use core_types::{Millis, Rng};
use design::Id;
use design::failure_gossip::{Dead, FailureGossip};

use crate::cost::{Evidence, Measured, Span};
use crate::disruption::sort_by_time;
use crate::targeted::{fault, harden, isolate};
use crate::{
    Act, Context, Disruption, DisruptionMix, Figure, Judged, Limits, Lost, Members, Meter, Small, Stage,
    Timed, World,
};

/// A hundred nodes, some of which die in the storm. Each death has one witness, which is replaced if it dies.
#[derive(Default)]
pub struct FailureGossipWorld {
    /// The witness of each dead node.
    deaths: BTreeMap<Id, Id>,
    /// The current reports, as (dead node, reporting node).
    reports: BTreeSet<(Id, Id)>,
    /// The reports that a crash has erased at some time, in the same form.
    erased: BTreeSet<(Id, Id)>,
    /// The violation found at the five-second deadline, if any.
    late: Option<Lost>,
    /// The bytes sent by the busiest node.
    bytes: u64,
    busiest: Id,
    /// The bytes sent by all nodes.
    all_bytes: u64,
    /// When the bytes were counted.
    counted_at: Millis,
}

const IN_TIME: Millis = Millis(5000);
/// How long the world waits for the news to spread before it gives up.
const DEADLINE: Millis = Millis(10_000);
/// The delay until a new witness notices a death.
const NOTICED: Millis = Millis(200);
/// The number of neighbouring nodes that die together in some targeted storms.
const RACK: usize = 6;
/// How long a witness is cut off in some targeted storms, and the most deaths that it notices meanwhile.
const ISOLATION: Millis = Millis(1000);
const MAX_UNTOLD: u64 = 4;
/// How long after the storm a held copy of a message can arrive.
const LAST_COPY: Millis = Millis(1000);
/// How long after the storm a run whose cost is not measured may end, if all nodes know of all deaths.
const EARLY_END: Millis = Millis(LAST_COPY.0 + 200);
/// The wake-up tokens for the deadline and the early end. Any other token is a dead node that may need a new
/// witness.
const ALL_SHOULD_KNOW: u64 = 1000;
const ALL_MAY_KNOW: u64 = 1001;

const IN_TIME_RULE: &str = "Five seconds after the storm, every live node knows which nodes have died.";
const ARRIVAL_RULE: &str = "The news of a death reaches every live node.";
const RESTART_RULE: &str = "After a restart, a node reports each death again.";

impl Judged for FailureGossip {
    type World = FailureGossipWorld;
}

impl World for FailureGossipWorld {
    type Task = FailureGossip;

    const MEMBERS: usize = 100;
    const STORM: Millis = Millis(3000);
    const CALM: Millis = DEADLINE;
    const LONG_RUNS: u64 = long::STORMS.len() as u64;
    const LONG_STORM: Millis = Millis(60_000);
    const LOSS: u64 = 33;
    const FIGURES: &'static [Figure] =
        &[Figure { name: "the busiest node sends", unit: "bytes/s", most: 330, reference: 167 }];
    const STAGES: &'static [Stage<Self>] = stages::STAGES;
    const SEARCH: Limits = Limits {
        phase: Millis(1000),
        max_delay: Self::STORM,
        has_majorities: false,
        complete: 100,
        paused: 12,
        effort: 55,
    };
    const REQUEST_TYPES: (&str, &[&str]) = ("failure_gossip", &["Dead"]);

    fn forbids(member: Id, Dead(node): &Dead, _: &[Timed<Dead>]) -> Option<&'static str> {
        (*node == member || *node >= Self::MEMBERS)
            .then_some("a node notices the death of another one, from 0 to 99")
    }

    fn schedule(rng: &mut Rng) -> Vec<Timed<Dead>> {
        let mix = DisruptionMix { crashes: 12, pauses: 8, cuts: 3, slow: 2, doubles: 2 };
        let mut storm = mix.draw(Self::MEMBERS, Self::STORM, rng);
        for _ in 0..2 {
            let node = rng.below(Self::MEMBERS as u64) as Id;
            let [witness, next] = [1, 2].map(|offset| (node + offset) % Self::MEMBERS);
            let at = Millis(rng.below(Self::STORM.0 - 1000));
            // The witness often dies or crashes too.
            match rng.below(4) {
                0 => {
                    let at = at + Millis(rng.between(2, 300));
                    storm.push(Timed { at, act: Act::Request(next, Dead(witness)) });
                }
                1 | 2 => {
                    let (steps, after) = (rng.between(1, 3) as usize, Millis(rng.between(2, 2000)));
                    let crash = Disruption::Crash { member: witness, steps, after };
                    storm.push(Timed { at, act: Act::Disruption(crash) });
                }
                _ => {}
            }
            storm.push(Timed { at, act: Act::Request(witness, Dead(node)) });
        }
        sort_by_time(&mut storm);
        storm
    }

    fn targeted(rng: &mut Rng) -> Vec<Timed<Dead>> {
        let mut storm = Self::schedule(rng);
        if rng.chance(50) {
            return harden(storm, 0..Self::MEMBERS, Self::STORM, rng);
        }
        storm.retain(|timed| matches!(timed.act, Act::Disruption(_)));
        storm.extend(if rng.chance(30) { rack_failure(rng) } else { isolated_witness(rng) });
        sort_by_time(&mut storm);
        storm
    }

    fn long(number: u64, rng: &mut Rng) -> Vec<Timed<Dead>> {
        long::STORMS[number as usize % long::STORMS.len()](rng)
    }

    /// One to three deaths. Often one node witnesses several of them, or is told of the same death twice.
    fn small(rng: &mut Rng) -> Small<Dead> {
        let mut nodes = shuffled_nodes(rng);
        let (mut witness, mut at) = (nodes.remove(0), Millis(rng.between(300, 600)));
        let mut schedule = Vec::new();
        for _ in 0..rng.between(1, 3) {
            let node = nodes.remove(0);
            schedule.push(notice(at, witness, node));
            if rng.chance(25) {
                schedule.push(notice(at + Millis(rng.below(300)), witness, node));
            }
            // The next death comes either before this news can spread, or after it has.
            at += Millis(if rng.chance(50) { rng.below(5) } else { rng.between(100, 500) });
            if rng.chance(40) {
                witness = nodes.remove(0);
            }
        }
        if rng.chance(25) {
            // Copies of the first messages arrive at any time until shortly after the storm.
            let until = Millis(rng.between(at.0, Self::STORM.0 + LAST_COPY.0));
            let hold = Disruption::Hold { from: Members::ALL, to: Members::ALL, lasts: Millis(100), until };
            schedule.push(fault(schedule[0].at, hold));
        }
        sort_by_time(&mut schedule);
        Small { schedule, faulty: Members::ALL }
    }

    /// A node is killed at the moment when its witness is notified.
    fn asked(&mut self, by: Id, Dead(node): &Dead, context: &mut Context<Dead>) {
        if self.deaths.insert(*node, by).is_some() {
            return;
        }
        context.note(format!("{} dies", Self::name(*node)));
        context.kill(*node);
        let unwatched = self.deaths.iter().filter(|(_, by)| *by == node);
        unwatched.for_each(|(dead, _)| context.wake(NOTICED, *dead as u64));
    }

    fn reported(&mut self, by: Id, Dead(member): Dead, context: &mut Context<Dead>) -> Result<(), Lost> {
        if !self.deaths.contains_key(&member) {
            let seen = format!("{} reports that {} is dead", Self::name(by), Self::name(member));
            return Err(Lost::safe("No live node is reported dead.", seen).about([by]));
        }
        self.reports.insert((member, by));
        if self.late.is_some() && self.unaware(context).is_none() {
            context.finish();
        }
        Ok(())
    }

    fn crashed(&mut self, member: Id, _: &mut Context<Dead>) {
        self.erased.extend(self.reports.extract_if(.., |(_, by)| *by == member));
    }

    fn calm(&mut self, context: &mut Context<Dead>) {
        context.wake(IN_TIME, ALL_SHOULD_KNOW);

        // Most calls of a run are idle gossip after the news has spread. The random and the long storms still
        // run to the deadline, so they find a design that takes a long silence for a death.
        if context.is_targeted && context.storm_end == Self::STORM {
            context.wake(EARLY_END, ALL_MAY_KNOW);
        }
    }

    fn woken(&mut self, token: u64, context: &mut Context<Dead>) -> Result<(), Lost> {
        if token == ALL_MAY_KNOW {
            if self.unaware(context).is_none() {
                self.count_bytes(context);
                context.finish();
            }
            return Ok(());
        }
        if token == ALL_SHOULD_KNOW {
            self.count_bytes(context);
            self.late = self.unaware(context).map(|gap| gap.violation(IN_TIME_RULE, context));
            if self.late.is_none() {
                context.finish();
            }
            return Ok(());
        }
        let dead = token as Id;
        if self.deaths.contains_key(&self.deaths[&dead]) {
            let mut others = (1..Self::MEMBERS).map(|offset| (dead + offset) % Self::MEMBERS);
            others.find(|other| context.up[*other]).into_iter().for_each(|by| context.ask(by, Dead(dead)));
            // Check again later, because the new witness may crash before it receives the request.
            context.wake(NOTICED, token);
        }
        Ok(())
    }

    fn end(&self, context: &Context<Dead>) -> Result<(), Lost> {
        match self.unaware(context) {
            Some(gap) if gap.has_restarted => Err(gap.unrepeated_report(context)),
            Some(gap) => Err(gap.violation(ARRIVAL_RULE, context)),
            None => {
                let Some(mut late) = self.late.clone() else { return Ok(()) };
                late.broken.detail += "\nthe news did reach all nodes, but only after the deadline";
                Err(late)
            }
        }
    }

    fn figures(&self, _: &Meter) -> Vec<u64> {
        vec![self.bytes * 1000 / self.counted_at.0.max(1)]
    }

    fn evidence(&self, _: usize) -> Evidence {
        let (end, name) = (self.counted_at, Self::name(self.busiest));
        let mean = self.all_bytes * 1000 / end.0 / Self::MEMBERS as u64;
        Measured::Bytes(Span::new(Millis::ZERO, end).of(self.busiest))
            .with(format!("the average node sent {mean} bytes/s; the busiest was {name}, with"))
    }
}

impl FailureGossipWorld {
    fn count_bytes(&mut self, context: &Context<Dead>) {
        self.bytes = context.lines.iter().map(|line| line.bytes).max().unwrap_or_default();
        self.busiest = context.lines.iter().position(|line| line.bytes == self.bytes).unwrap_or_default();
        self.all_bytes = context.meter.bytes;
        self.counted_at = context.now;
    }

    /// A death that some running node does not report. If possible, it is one that a node has reported
    /// before a crash, because the timeline alone would suggest that this node knows of it.
    fn unaware(&self, context: &Context<Dead>) -> Option<Gap> {
        let is_missing = |report: &(Id, Id)| context.up[report.1] && !self.reports.contains(report);
        let unrepeated = self.erased.iter().copied().find(is_missing);
        let mut all = self.deaths.keys().flat_map(|dead| (0..Self::MEMBERS).map(|node| (*dead, node)));
        let (dead, node) = unrepeated.or_else(|| all.find(is_missing))?;
        Some(Gap {
            dead,
            witness: self.deaths[&dead],
            node,
            has_restarted: unrepeated.is_some(),
            aware: self.reports.range((dead, 0)..(dead + 1, 0)).count(),
            running: context.up.iter().filter(|is_up| **is_up).count(),
        })
    }
}

/// A death that not all running nodes report.
struct Gap {
    dead: Id,
    witness: Id,
    /// One of the nodes that do not report it.
    node: Id,
    /// Whether that node had reported the death before a crash.
    has_restarted: bool,
    /// How many of the running nodes report it.
    aware: usize,
    running: usize,
}

impl Gap {
    fn violation(&self, rule: &str, context: &Context<Dead>) -> Lost {
        let Gap { dead, witness, node, aware, running, .. } = *self;
        // If the news has hardly spread, show the witness's events.
        let (about, seen) = if aware < 10 {
            let count = format!("{aware} of {running} nodes report that node {dead} is dead");
            (witness, format!("{count}; node {witness} had noticed it"))
        } else {
            (node, format!("node {node} does not report that node {dead} is dead; {aware} nodes do"))
        };
        let since = context.now.since(context.storm_end);
        Lost::live(rule, format!("{since} after the storm, {seen}")).about([about])
    }

    fn unrepeated_report(&self, context: &Context<Dead>) -> Lost {
        let Gap { dead, node, aware, running, .. } = *self;
        let since = context.now.since(context.storm_end);
        let seen = format!(
            "node {node} reported that node {dead} is dead, and then crashed, which erases its reports\n\
             {since} after the storm, it has not reported that death again; {aware} of {running} nodes report it"
        );
        Lost::live(RESTART_RULE, seen).about([node])
    }
}

/// At this time, `node` dies and `witness` notices.
fn notice(at: Millis, witness: Id, node: Id) -> Timed<Dead> {
    Timed { at, act: Act::Request(witness, Dead(node)) }
}

/// All nodes in a random order, so that any node can be the witness of any other.
fn shuffled_nodes(rng: &mut Rng) -> Vec<Id> {
    let mut nodes: Vec<Id> = (0..FailureGossipWorld::MEMBERS).collect();
    for last in 1..nodes.len() {
        nodes.swap(last, rng.between(0, last as u64) as usize);
    }
    nodes
}

/// A rack fails. Either the nodes of the next rack notice one death each, or one of them notices all.
fn rack_failure(rng: &mut Rng) -> Vec<Timed<Dead>> {
    let members = FailureGossipWorld::MEMBERS;
    let first = rng.below(members as u64) as Id;
    let at = Millis(rng.below(FailureGossipWorld::STORM.0 - 1000));
    let has_one_witness = rng.chance(50);
    let death = |node: Id| {
        let witness = RACK + if has_one_witness { first } else { node };
        notice(at, witness % members, node % members)
    };
    (first..first + RACK).map(death).collect()
}

/// A witness notices several deaths while it is cut off, and usually restarts before it can tell anybody.
/// Then only its disk has the news, however soon the design sends it.
fn isolated_witness(rng: &mut Rng) -> Vec<Timed<Dead>> {
    let mut nodes = shuffled_nodes(rng);
    let (witness, start) = (nodes.remove(0), Millis(rng.between(500, 1000)));
    let mut storm = vec![isolate(witness, start, ISOLATION)];
    if rng.chance(50) {
        // The witness has spread other news before. The replies to that arrive again while it is cut off.
        storm.push(notice(Millis(1), witness, nodes.remove(0)));
        let until = start + Millis(rng.below(ISOLATION.0));
        let hold = Disruption::Hold { from: Members::ALL, to: Members::one(witness), lasts: start, until };
        storm.push(fault(Millis::ZERO, hold));
    }
    for node in nodes.into_iter().take(rng.between(2, MAX_UNTOLD) as usize) {
        storm.push(notice(start + Millis(rng.below(ISOLATION.0 / 2)), witness, node));
    }
    for _ in 0..rng.between(0, 2) {
        let at = start + Millis(rng.between(ISOLATION.0 / 4, ISOLATION.0 - 1));
        storm.push(fault(at, Disruption::Crash { member: witness, steps: 0, after: Millis(1) }));
    }
    storm
}
