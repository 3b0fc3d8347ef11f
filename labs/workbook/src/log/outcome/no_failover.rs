//! Why a failure has not led to a failover.

use std::collections::{BTreeMap, BTreeSet};

use super::{Incident, MAX_LISTED, NO_CLUSTER_FAILOVER, listed};
use crate::log::messages::Kind;
use crate::log::timeline::Step;
use crate::log::{rows, symptoms};

impl Incident<'_> {
    /// Explains each failure that no failover has followed.
    pub(super) fn missing_failover(&mut self) {
        use Kind::*;
        if self.failovers.is_empty() {
            self.reasons();
            return self.recovery();
        }
        let winners = BTreeSet::from_iter(self.failovers.iter().map(|failover| &failover.new));
        let losers =
            self.of_kind(&[Election]).map(|step| &step.subject).filter(|name| !winners.contains(name));
        if let Some(losers) = listed(losers.cloned()) {
            self.say(format!("{losers} also asked for votes, and no line shows a win."));
        }
        // The new master may have failed too.
        let (all, last) = (self.steps, &self.failovers[self.failovers.len() - 1]);
        let later = &all[last.step - self.range.start..];
        let flags_it = |step: &Step| match step.kind() {
            Some(SubjectivelyDown) => self.timeline.names.of(&step.values[1]) == last.new,
            kind => kind == Some(Failed) && self.timeline.names.of(&step.values[0]) == last.new,
        };
        if let Some(start) = later.iter().position(flags_it) {
            self.say(format!("Then {} was flagged as down too, and no failover is shown.", last.new));
            self.steps = &later[start..];
            self.reasons();
            self.steps = all;
        }
    }

    /// Says whether a cluster that has stopped serves again.
    fn recovery(&mut self) {
        let states = self.of_kind(&[Kind::ClusterDown, Kind::ClusterUp]);
        let last = BTreeMap::from_iter(states.map(|step| (step.node, step.kind())));
        if self.has(&[Kind::ClusterDown]) && last.values().all(|kind| *kind == Some(Kind::ClusterUp)) {
            self.say("All nodes that had stopped serve clients again.".into());
        }
    }

    /// The logged reasons why a failure has not led to a failover.
    fn reasons(&mut self) {
        use Kind::*;
        let first_named = |kinds: &'static [Kind], index: usize| {
            self.of_kind(kinds).next().map(|step| self.timeline.names.of(&step.values[index]))
        };
        let down = first_named(&[SubjectivelyDown, ObjectivelyDown], 1).or(first_named(&[Failed], 0));
        if down.is_none() && !self.has(&[Obstacle, Election, Attempt, Vote, LeaderVote, Manual]) {
            if self.has(&[ClusterDown]) {
                self.title("Nodes stopped serving, and no failover is shown".into());
                self.say("No node flags a master as FAIL, which needs a majority of the masters.".into());
                self.refer_to(Some(NO_CLUSTER_FAILOVER));
            }
            return;
        }
        // A failed replica needs no failover.
        let is_replica = |name: &String| {
            let mut own = self.timeline.steps[..self.range.start]
                .iter()
                .rev()
                .take(10_000)
                .filter(|step| step.subject == *name && step.node.is_some());
            own.find(|step| matches!(step.kind(), Some(Connecting | Won | MasterMode)))
                .is_some_and(|step| step.kind() == Some(Connecting))
        };
        let failed =
            BTreeSet::from_iter(self.of_kind(&[Failed]).map(|step| self.timeline.names.of(&step.values[0])));
        if !failed.is_empty() && failed.iter().all(is_replica) && !self.has(&[Obstacle, Election, Manual]) {
            self.say("A failed replica needs no failover.".into());
            return self.title(format!("A replica failed: {}", listed(failed).unwrap_or_default()));
        }
        self.title(down.as_ref().map_or("No failover is shown".into(), |down| {
            format!("{down} was flagged as down, and no failover is shown")
        }));
        let obstacles = Vec::from_iter(self.of_kind(&[Obstacle]));
        let mut reasons = rows::merge(obstacles.iter().copied());
        // The last reasons are those that ended the attempts.
        let mut seen = BTreeSet::new();
        reasons.reverse();
        reasons.retain(|row| {
            seen.insert(&row.first.row) && !row.first.entry.message().contains("Waiting for votes")
        });
        reasons.truncate(MAX_LISTED);
        for row in reasons.iter().rev() {
            self.say(format!("The logged reason: {} {}.", row.subject(), row.action()));
            self.refer_to(symptoms::entry_for(row.first.entry.message()));
        }
        if !reasons.is_empty() {
            return;
        }
        let sentence = if self.has(&[Recovered]) && !self.has(&[Attempt]) {
            "It answered again before any sentinel began a failover."
        } else if self.has(&[Election, Attempt, Vote, LeaderVote, Manual]) {
            "The lines do not show how the election ended."
        } else if self.has(&[ObjectivelyDown, Failed]) {
            "No line shows an election, or a reason for not holding one."
        } else {
            "No sentinel logs +odown, so none of these found a quorum."
        };
        self.say(sentence.into());
        let sdown = self
            .of_kind(&[SubjectivelyDown])
            .next()
            .and_then(|step| symptoms::entry_for(step.entry.message()));
        self.refer_to(sdown.or(self.has(&[Failed, Election]).then_some(NO_CLUSTER_FAILOVER)));
    }
}
