//! Task 7: a hundred nodes all learn of a death, although a third of the packets are lost.

use std::collections::{BTreeMap, BTreeSet};

use core_types::{Broken, Millis, Rng};
use design::Id;
use design::failure_gossip::{Dead, FailureGossip};

use crate::cost::{Evidence, Measured, Span};
use crate::disruption::sort_by_time;
use crate::targeted::{fault, harden, isolate};
use crate::{
    Act, Context, Disruption, DisruptionMix, Figure, Judged, Limits, Lost, Members, Meter, Small, Star,
    Timed, World,
};

/// A hundred nodes, some of which die in the storm. Each death has one witness, which is replaced if it dies.
#[derive(Default)]
pub struct FailureGossipWorld {
    /// The witness of each dead node.
    deaths: BTreeMap<Id, Id>,
    /// The current reports, as (dead node, reporting node).
    reports: BTreeSet<(Id, Id)>,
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
/// The number of deaths in a long storm, one each second.
const LONG_DEATHS: usize = 20;
/// The wake-up token for the deadline. Any other token is a dead node that may need a new witness.
const ALL_SHOULD_KNOW: u64 = 1000;

impl Judged for FailureGossip {
    type World = FailureGossipWorld;
}

impl World for FailureGossipWorld {
    type Task = FailureGossip;

    const MEMBERS: usize = 100;
    const STORM: Millis = Millis(3000);
    const CALM: Millis = DEADLINE;
    const LONG_RUNS: u64 = 2;
    const LONG_STORM: Millis = Millis(60_000);
    const LOSS: u64 = 33;
    const FIGURES: &'static [Figure] =
        &[Figure { name: "the busiest node sends", unit: "bytes/s", most: 330, reference: 167 }];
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
        if rng.chance(60) {
            return harden(storm, 0..Self::MEMBERS, Self::STORM, rng);
        }
        // A rack fails instead, and the nodes of the next rack notice.
        storm.retain(|timed| matches!(timed.act, Act::Disruption(_)));
        let (first, at) = (rng.below(Self::MEMBERS as u64) as Id, Millis(rng.below(Self::STORM.0 - 1000)));
        let death = |node| Act::Request((node + RACK) % Self::MEMBERS, Dead(node % Self::MEMBERS));
        storm.extend((first..first + RACK).map(|node| Timed { at, act: death(node) }));
        sort_by_time(&mut storm);
        storm
    }

    /// One node is down or isolated until the news of many deaths is old. If it is isolated, it is also the
    /// only witness of the first death.
    fn long(number: u64, rng: &mut Rng) -> Vec<Timed<Dead>> {
        let (absent, lasts) = (rng.below(Self::MEMBERS as u64) as Id, Self::LONG_STORM);
        let mut storm = vec![match number {
            0 => fault(Millis(1), Disruption::Crash { member: absent, steps: 0, after: lasts }),
            _ => isolate(absent, Millis(1), lasts),
        }];
        for death in 1..=LONG_DEATHS {
            // The dead nodes are four apart, so no witness is among them.
            let node = (absent + 4 * death) % Self::MEMBERS;
            let witness = if number > 0 && death == 1 { absent } else { (node + 1) % Self::MEMBERS };
            storm.push(Timed { at: Millis(1000 * death as u64), act: Act::Request(witness, Dead(node)) });
        }
        storm
    }

    /// One or two deaths.
    fn small(rng: &mut Rng) -> Small<Dead> {
        let mut schedule = Vec::new();
        for number in 1..=rng.between(1, 2) {
            let node = rng.below(Self::MEMBERS as u64) as Id;
            let act = Act::Request((node + 1) % Self::MEMBERS, Dead(node));
            schedule.push(Timed { at: Millis(300 * number + rng.below(300)), act });
        }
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
            let seen = format!("{} says that {} is dead", Self::name(by), Self::name(member));
            return Err(Lost::safe("No live node is reported dead.", seen).about([by]));
        }
        self.reports.insert((member, by));
        if self.late.is_some() && self.unaware(context).is_none() {
            context.finish();
        }
        Ok(())
    }

    fn crashed(&mut self, member: Id, _: &mut Context<Dead>) {
        self.reports.retain(|(_, by)| *by != member);
    }

    fn calm(&mut self, context: &mut Context<Dead>) {
        context.wake(IN_TIME, ALL_SHOULD_KNOW);
    }

    fn woken(&mut self, token: u64, context: &mut Context<Dead>) -> Result<(), Lost> {
        if token == ALL_SHOULD_KNOW {
            self.bytes = context.lines.iter().map(|line| line.bytes).max().unwrap_or_default();
            self.busiest = context.lines.iter().position(|line| line.bytes == self.bytes).unwrap_or_default();
            self.all_bytes = context.meter.bytes;
            self.counted_at = context.now;
            self.late = self.unaware(context);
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
        match (self.unaware(context), &self.late) {
            (Some(lost), _) => {
                let rule = "No death is forgotten: sooner or later every node learns of it.".into();
                Err(Lost { star: Star::Safe, broken: Broken { rule, ..lost.broken }, ..lost })
            }
            (None, Some(late)) => Err(late.clone()),
            (None, None) => Ok(()),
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
    /// Returns a violation if some running node does not report some dead node.
    fn unaware(&self, context: &Context<Dead>) -> Option<Lost> {
        self.deaths.iter().find_map(|(dead, witness)| {
            let up = (0..Self::MEMBERS).filter(|id| context.up[*id]);
            let (know, do_not): (Vec<Id>, Vec<Id>) = up.partition(|id| self.reports.contains(&(*dead, *id)));
            let unaware = *do_not.first()?;
            let lost = |by: Id, seen: String| {
                let since = context.now.since(context.storm_end);
                Lost::live(
                    "Five seconds after the storm, every live node knows which nodes have died.",
                    format!("{since} after the storm, {seen}"),
                )
                .about([by])
            };
            let (dead, number) = (Self::name(*dead), know.len());
            // If the news has hardly spread, show the witness's events.
            Some(if number < 10 {
                let by = Self::name(*witness);
                let all = number + do_not.len();
                lost(
                    *witness,
                    format!("{number} of {all} nodes have heard that {dead} is dead; {by} had noticed it"),
                )
            } else {
                let by = Self::name(unaware);
                lost(unaware, format!("{by} does not say that {dead} is dead; {number} nodes do"))
            })
        })
    }
}
