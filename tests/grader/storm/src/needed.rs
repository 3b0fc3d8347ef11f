//! Finds the events that a failure needs: faults, requests, and messages that were lost, delayed or copied.
//!
//! An event is needed if the run no longer fails when it is [repeated](crate::run::variation) without that
//! one event. Messages are too many to try singly, so they are first tried in groups, and a group is divided
//! only if the failure needs it. The budget counts member calls. When it runs out, the remaining events stay
//! unmarked.

use core_types::Millis;
use trace::{Kind, Trace};

use crate::run::variation::{Original, Variation};
use crate::run::{End, Run};
use crate::runner::{AnyRequest, Runner, Storm};
use crate::summary::Delay;
use crate::{Act, Lost, Star, Timed};

/// The line that explains the mark of a needed event. Keep it equal to `formats::run::NEEDED_LEGEND`.
pub(crate) const LEGEND: &str = "● marks an event without which this failure does not happen.";

/// The budget for the repetitions of one run.
const CALLS: u64 = 150_000;
/// A safety violation that comes at most this much later counts as the same failure.
const SAME_FAILURE: Millis = Millis(250);
/// More marks would not fit on the screen.
const MAX_EVENTS: usize = 24;
/// If the failure needs more requests than this, or more messages that scheduled faults have treated alike,
/// then no single one explains it.
const FEW: usize = 4;

/// What happened to a message, in the order in which these are examined.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mishap {
    Copied,
    /// Lost at random, on the way to or from a member that the violation is about.
    LostNearby,
    Delayed,
    Cut,
    LostElsewhere,
}

/// A message's ID, and the index of the event at which it arrives or is lost, or else at which it is sent.
type Message = (u64, usize);

/// The repetitions of one failing run.
struct Experiments<'a> {
    runner: &'a Runner<'a>,
    storm: &'a Storm,
    run: &'a Run,
    lost: &'a Lost,
    original: Original,
    spent: u64,
}

/// The indexes of the events in `trace` without which `run` does not lose its star.
pub(crate) fn find(runner: &Runner<'_>, storm: &Storm, run: &Run, trace: &Trace) -> Vec<usize> {
    let End::Lost(lost) = &run.end else { return Vec::new() };
    let original = Original::new(&run.ledger, runner.names.len());
    let mut experiments = Experiments { runner, storm, run, lost, original, spent: 0 };
    let mut needed = Vec::new();

    // What the design prints in these runs would only confuse its author.
    design::prints::capture(&mut || needed = experiments.all(trace));
    needed.truncate(MAX_EVENTS);
    needed.sort_unstable();
    needed
}

impl Experiments<'_> {
    fn all(&mut self, trace: &Trace) -> Vec<usize> {
        // If even an unchanged repetition differs, a changed one proves nothing.
        if !self.repeat(None, &[]).is_some_and(|control| control.repeats(self.run)) {
            return Vec::new();
        }

        let (mut faults, mut requests) = (Vec::new(), Vec::new());
        for &(index, event) in &self.run.causes.actions {
            match self.storm.schedule[index].act {
                Act::Request(..) => requests.push((index, event)),
                _ => faults.push((index, event)),
            }
        }
        let mut needed = self.needed_actions(&faults);
        if requests.len() <= FEW {
            needed.extend(self.needed_actions(&requests));
        }

        for mishap in
            [Mishap::Copied, Mishap::LostNearby, Mishap::Delayed, Mishap::Cut, Mishap::LostElsewhere]
        {
            // The row of a scheduled fault can stand for its messages, but random loss has no such row.
            let limit = if mishap == Mishap::LostNearby { MAX_EVENTS } else { FEW };
            let mut found = Vec::new();
            self.divide(&self.messages(trace, mishap), limit, &mut found);
            if found.len() <= limit || matches!(mishap, Mishap::LostNearby | Mishap::LostElsewhere) {
                needed.extend(found);
            }
        }
        needed
    }

    /// The events of those actions that are needed. Each action is given as its index and its event.
    fn needed_actions(&mut self, actions: &[(usize, usize)]) -> Vec<usize> {
        let mut needed = Vec::new();
        for &(index, event) in actions {
            if self.is_prevented(Some(index), &[]) {
                needed.push(event);
            }
        }
        needed
    }

    /// The messages to which this has happened, in the order of their events.
    fn messages(&self, trace: &Trace, wanted: Mishap) -> Vec<Message> {
        let mut messages: Vec<Message> = Vec::new();
        for (index, event) in trace.events.iter().enumerate() {
            let (id, mishap) = match &event.kind {
                // A delayed message may still be in transit at the end. If not, its arrival replaces this.
                Kind::Send { id, .. } if self.run.delays.get(id) == Some(&Delay::Late) => {
                    (*id, Mishap::Delayed)
                }
                // A message that is lost with a reason has reached a member that is down.
                Kind::Drop { id, why } if why.is_empty() => (*id, self.loss(trace, *id)),
                Kind::Receive { id } | Kind::Drop { id, .. } => match self.run.delays.get(id) {
                    Some(Delay::Copy) => (*id, Mishap::Copied),
                    Some(Delay::Late) => (*id, Mishap::Delayed),
                    None => continue,
                },
                _ => continue,
            };
            if mishap == wanted {
                let is_arrival = mishap == Mishap::Delayed && id != index as u64;
                if is_arrival && let Some(sent) = messages.iter().rposition(|(other, _)| *other == id) {
                    messages.remove(sent);
                }
                messages.push((id, index));
            }
        }
        messages
    }

    fn loss(&self, trace: &Trace, id: u64) -> Mishap {
        if self.run.causes.random_losses.binary_search(&id).is_err() {
            return Mishap::Cut;
        }
        let Kind::Send { from, to, .. } = &trace.events[id as usize].kind else {
            unreachable!("a message's ID is the index of its first event")
        };
        let is_on_link = |member: &usize| [from, to].contains(&&self.runner.names[*member]);
        let is_nearby = self.lost.about.is_empty() || self.lost.about.iter().any(is_on_link);
        if is_nearby { Mishap::LostNearby } else { Mishap::LostElsewhere }
    }

    /// Adds the events of the needed `messages` to `found`, the latest first, until it has more than `limit`.
    fn divide(&mut self, messages: &[Message], limit: usize, found: &mut Vec<usize>) {
        if messages.is_empty() || found.len() > limit || !self.is_prevented(None, messages) {
            return;
        }
        if let [(_, event)] = messages {
            return found.push(*event);
        }
        let (earlier, later) = messages.split_at(messages.len() / 2);
        self.divide(later, limit, found);
        self.divide(earlier, limit, found);
    }

    /// Whether the failure is shown not to happen without the action with this index and these mishaps.
    fn is_prevented(&mut self, action: Option<usize>, messages: &[Message]) -> bool {
        let Some(run) = self.repeat(action, messages) else { return false };
        match &run.end {
            End::Kept | End::Stopped => true,
            // Another failure proves nothing if it ends the run before this one was due.
            End::Lost(lost) => lost.broken.rule != self.lost.broken.rule && run.ended_at > self.run.ended_at,
            End::Panicked(_) => false,
        }
    }

    /// Repeats the run without this action and these mishaps, if the budget allows that.
    fn repeat(&mut self, action: Option<usize>, messages: &[Message]) -> Option<Run> {
        if self.spent + self.run.effort() > CALLS {
            return None;
        }
        let mut spared: Vec<u64> = Vec::new();
        for (id, _) in messages {
            spared.insert(spared.partition_point(|other| other < id), *id);
        }

        // A deadline may depend on the run, so a run that missed one is repeated to its end.
        let end = (self.lost.star == Star::Safe).then(|| self.run.ended_at + SAME_FAILURE);
        let until = CALLS - self.spent + self.run.calls;
        let variation =
            Variation { end, until: Some(until), original: Some(&self.original), spared: &spared };
        let run = (self.runner.vary)(self.storm.run_seed, &self.schedule_without(action), variation);
        self.spent += run.effort().max(1);

        // A run that was stopped for its length proves nothing.
        (run.calls + 1 < until).then_some(run)
    }

    /// The schedule also loses what the storm's printed test lacks, so that the test marks the same events.
    fn schedule_without(&self, action: Option<usize>) -> Vec<Timed<AnyRequest>> {
        let mut schedule = Vec::new();
        for (index, timed) in self.storm.schedule.iter().enumerate() {
            let has_missed = self.run.misses.iter().any(|miss| miss.index == index && miss.fault.is_crash());
            if Some(index) != action && !has_missed && !matches!(timed.act, Act::Stop) {
                schedule.push(timed.clone());
            }
        }
        schedule
    }
}
